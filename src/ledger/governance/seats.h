/* SPDX-License-Identifier: Apache-2.0 */
/* seats.h: who holds a seat in an epoch: id, owner and profile (docs/validator-keys.md).
 *
 *   SEAT 28      name: seat u16                  count u32, of its PROFILE entries
 *   PROFILE 29   name: seat u16 | number u32     first epoch u64 | id[32] | owner[32] | profile
 *
 * The PROFILE entries of a seat are numbered from 0, by ascending first epoch, and stay for ever.
 * Before the first one, the genesis or the VALIDATOR entry of protocol 1 holds; there id and owner
 * are the account of the consensus key. Seats without stake may repeat a name. Pure. */
#ifndef CR_LEDGER_GOVERNANCE_SEATS_H
#define CR_LEDGER_GOVERNANCE_SEATS_H

#include "ledger/context.h"
#include "wire/profile.h"

struct cr_seat {
    struct cr_hash id;         /* the account of the validator's first consensus key */
    struct cr_hash owner;      /* an account, which need not be registered yet */
    uint64_t since_epoch;      /* the first epoch with this id, owner and profile */
    struct cr_profile profile; /* the next write invalidates its views */
};

/* False: the seat does not exist in that epoch. Seats have no gaps. A seat that was taken in the
 * running epoch is found from the next one on. */
bool cr_seats_find(const struct cr_genesis *genesis, const struct cr_state *state, uint64_t epoch,
                   uint32_t seat, struct cr_seat *out);
/* The owner for rules of the running `epoch`: that of this epoch, or of the next one if the
 * validator has only just taken the seat. Zero: there is no such seat. */
struct cr_hash cr_seats_owner(const struct cr_genesis *genesis, const struct cr_state *state,
                              uint64_t epoch, uint32_t seat);
/* The account of a consensus or transport key of a profile. */
struct cr_hash cr_seats_key_account(const uint8_t *key);
/* Writes without checks. `holder->since_epoch` is the next epoch; a second call for it replaces
 * the first. */
void cr_seats_put(const struct cr_state *state, uint32_t seat, const struct cr_seat *holder);

/* ---- for rules: these use context->cache ---- */

/* cr_seats_put in a transaction. */
void cr_seats_change(const struct cr_context *context, uint32_t seat, const struct cr_seat *holder);
/* The seat that the validator with this id has in the next epoch. */
bool cr_seats_find_id(const struct cr_context *context, const struct cr_hash *id, uint32_t *seat);
/* The seat whose consensus key in that epoch has this account. */
bool cr_seats_find_signer(const struct cr_context *context, uint64_t epoch,
                          const struct cr_hash *account, uint32_t *seat);

/* ---- profile_rule.c ---- */

/* Gives a seat to a new validator from the next epoch on, with the profile in `op->value`. `seat`
 * is an unused one, or the count of the next epoch's seats: then it is appended to the COMMITTEE
 * entry of the next epoch, without stake. `owner` NULL: the id. Checks no proof.
 * CR_RESULT_KNOWN_VALIDATOR (name, address), CR_RESULT_KNOWN_KEY, CR_RESULT_VALIDATORS_LIMIT. */
enum cr_result cr_seats_take(const struct cr_context *context, uint32_t seat,
                             const struct cr_op *op, const struct cr_hash *owner);
/* Whether `op->proof` shows possession of the consensus key of the profile in `op->value`. */
bool cr_seats_is_proven(const struct cr_context *context, const struct cr_op *op,
                        const struct cr_hash *holder);
cr_rule cr_rule_profile;

#endif
