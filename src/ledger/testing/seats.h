/* SPDX-License-Identifier: Apache-2.0 */
/* seats.h: changes of profiles, for tests. Keys are named by the test validator that has
 * them. */
#ifndef CR_LEDGER_TESTING_SEATS_H
#define CR_LEDGER_TESTING_SEATS_H

#include "ledger/testing/staking.h"

/* Name and address of `validator`, with the keys of `keys`. Valid until the next call. */
static inline struct cr_profile profile_with_keys(uint32_t validator, uint32_t keys)
{
    struct cr_profile profile = test_validator(validator);
    const struct cr_profile other = test_validator(keys);
    profile.consensus_key = other.consensus_key;
    profile.transport_key = other.transport_key;
    return profile;
}

static inline struct cr_op op_profile(const struct world *world, uint32_t validator,
                                      struct cr_profile profile)
{
    struct cr_op op = op_with_profile(world, CR_OP_PROFILE, profile, test_validator_id(validator));
    op.to = test_validator_id(validator);
    return op;
}

/* Sent by the first owner of a genesis validator. */
static inline enum cr_result rotate(struct world *world, uint32_t validator, uint32_t keys)
{
    return run_as(world, node_key(validator),
                  op_profile(world, validator, profile_with_keys(validator, keys)));
}

#endif
