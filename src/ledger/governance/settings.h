/* SPDX-License-Identifier: Apache-2.0 */
/* settings.h: the agreed parameters of an epoch of protocol 2 (docs/governance.md).
 *
 *   SETTINGS 16   name: u8, 0 for the running epoch and 1 for the next
 *     deciding account[32] | registrar[32] | count u16 | count x {id u16 | value u64}, by id
 *
 * Without the entry of the next epoch nothing changes; without that of the running one the genesis
 * holds. Pure. */
#ifndef CR_LEDGER_GOVERNANCE_SETTINGS_H
#define CR_LEDGER_GOVERNANCE_SETTINGS_H

#include "ledger/genesis.h"
#include "ledger/state.h"

/* Name, id, bounds and default. Settings up to id 8 have their defaults in the genesis. */
#define CR_SETTINGS(X)                                                \
    X(protocol, 1, 1, UINT32_MAX, 0)                                  \
    X(epoch_ms, 2, 10000, 604800000, 0)                               \
    X(epoch_rounds, 3, 0, 1 << 30, 0)                                 \
    X(round_delay_us, 4, 500, 10000000, 0)                            \
    X(idle_delay_us, 5, 1000, 60000000, 0)                            \
    X(score_window, 6, 4, 10000, 0)                                   \
    X(tx_ttl_max, 7, 16, CR_TX_TTL_MAX, 0)                            \
    X(payload_bytes_max, 8, CR_TX_BYTES_MAX, CR_PAYLOAD_BYTES_MAX, 0) \
    X(admission, 16, 0, 1, 0)                                         \
    X(quota_window, 17, 16, 65536, 1024)                              \
    X(proposal_ttl_max, 18, 65536, 1 << 27, 1 << 26)                  \
    X(economy, 32, 0, 1, 0)                                           \
    X(vote_value, 33, 1, UINT64_C(1) << 32, 1)                        \
    X(min_stake, 34, 1, UINT64_C(1) << 62, 1)                         \
    X(committee_max, 35, 4, CR_VALIDATORS_MAX, CR_VALIDATORS_MAX)     \
    X(unbonding_epochs, 36, 2, 65535, 504)                            \
    X(jail_epochs, 37, 1, 65535, 1)                                   \
    X(slash_cap_bps, 38, 3000, 10000, 3000)                           \
    X(absent_epochs, 39, 0, 1000, 4)                                  \
    X(half_life, 40, 1000, 1 << 28, 1 << 18)                          \
    X(emission, 41, 0, UINT64_C(1) << 48, 0)                          \
    X(burn_bps, 42, 0, 10000, 0)                                      \
    X(fee_transaction, 43, 0, UINT64_C(1) << 32, 0)                   \
    X(fee_operation, 44, 0, UINT64_C(1) << 32, 0)                     \
    X(fee_kib, 45, 0, UINT64_C(1) << 32, 0)                           \
    X(token_decimals, 46, 0, 9, 0)

enum {
    CR_SETTINGS_OF_PARAMS = 8, /* the first rows: `protocol`, and those of struct cr_params */
    CR_EPOCH_ROUNDS_LEAST = 8, /* of `epoch_rounds`, unless it is 0 */
};

/* The built-in group of the validators' owners: its name in files and commands, and its id. */
#define CR_VALIDATORS_GROUP_NAME "validators"
struct cr_hash cr_validators_group(void);

#define CR_SETTINGS_MEMBER(name, id, least, most, preset) uint64_t name;
struct cr_settings {
    struct cr_hash decider;   /* zero: nobody decides */
    struct cr_hash registrar; /* the same */
    CR_SETTINGS(CR_SETTINGS_MEMBER)
};

struct cr_setting {
    const char *name;
    uint32_t id;
    uint64_t least, most, preset;
    size_t offset; /* in struct cr_settings */
};

/* By ascending id; NULL behind the last one. */
const struct cr_setting *cr_setting_at(uint32_t i);
const struct cr_setting *cr_setting_find(uint32_t id);
const struct cr_setting *cr_setting_named(const char *name);
uint64_t cr_setting_get(const struct cr_settings *settings, const struct cr_setting *setting);
void cr_setting_set(struct cr_settings *settings, const struct cr_setting *setting, uint64_t value);

bool cr_setting_allows(const struct cr_setting *setting, uint64_t value);
/* Says why `next` cannot follow `running`, though each value is within its bounds; NULL: it can. */
const char *cr_settings_conflict(const struct cr_settings *running, const struct cr_settings *next);

/* A length of epochs that is outside its bounds counts as the nearest bound. */
struct cr_settings cr_settings_of_genesis(const struct cr_genesis *genesis);
/* In an epoch of protocol 1 these are the settings of the genesis. */
struct cr_settings cr_settings_running(const struct cr_genesis *genesis,
                                       const struct cr_state *state);
/* The parameters of the running epoch, which has this protocol. */
struct cr_params cr_settings_params(const struct cr_genesis *genesis, const struct cr_state *state,
                                    uint32_t protocol);
/* The settings of the next epoch, if it began now. */
struct cr_settings cr_settings_next(const struct cr_genesis *genesis, const struct cr_state *state);
void cr_settings_put_next(const struct cr_state *state, const struct cr_settings *settings);
/* At the end of an epoch: those of the next one become the running ones. */
void cr_settings_advance(const struct cr_state *state);
/* BLAKE3 of "CST1" and the body of the entry. The table of an epoch contains it. */
struct cr_hash cr_settings_hash(const struct cr_settings *settings);

#endif
