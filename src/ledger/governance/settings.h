/* SPDX-License-Identifier: Apache-2.0 */
/* settings.h: the agreed parameters of an epoch of protocol 2 (docs/spec/governance.md).
 *
 *   SETTINGS 16   name: u8, 0 for the running epoch and 1 for the next; version 2
 *     protocol u32 | deciding account[32] | registrar[32]
 *     | count u16 | count x {id u16 | value u64}, by id: the settings of that protocol
 *
 * Version 1, of the draft, has no protocol. Without the entry of the next epoch nothing changes;
 * without that of the running one the genesis holds. Pure. */
#ifndef CR_LEDGER_GOVERNANCE_SETTINGS_H
#define CR_LEDGER_GOVERNANCE_SETTINGS_H

#include "ledger/genesis.h"
#include "ledger/state.h"
#include "wire/features.h"
#include "wire/silence.h"

#define CR_DAY_MS  UINT64_C(86400000)
#define CR_YEAR_MS (366 * CR_DAY_MS)

/* Name, id, bounds, default, first protocol, successor.
 *
 * Settings up to id 8 have their defaults in the genesis, and other periods with the default 0 get
 * theirs from the length of its epochs. A setting with a successor is a period in epochs or
 * commits. Protocol 2 does not store it, but converts it from and to the successor. */
#define CR_SETTINGS(X)                                                          \
    X(protocol, 1, 1, UINT32_MAX, 0, DRAFT, 0)                                  \
    X(epoch_ms, 2, 10000, 604800000, 0, DRAFT, 0)                               \
    X(epoch_rounds, 3, 0, 1 << 30, 0, DRAFT, 0)                                 \
    X(round_delay_us, 4, 500, 10000000, 0, DRAFT, 0)                            \
    X(idle_delay_us, 5, 1000, 60000000, 0, DRAFT, 0)                            \
    X(score_window, 6, 4, 10000, 0, DRAFT, 0)                                   \
    X(tx_ttl_max, 7, 16, CR_TX_TTL_MAX, 0, DRAFT, 0)                            \
    X(payload_bytes_max, 8, CR_TX_BYTES_MAX, CR_PAYLOAD_BYTES_MAX, 0, DRAFT, 0) \
    X(admission, 16, 0, 1, 0, DRAFT, 0)                                         \
    X(quota_window, 17, 16, 65536, 1024, DRAFT, 20)                             \
    X(proposal_ttl_max, 18, 65536, 1 << 27, 1 << 26, DRAFT, 21)                 \
    X(quota_window_ms, 20, 400, CR_YEAR_MS, 60000, 2, 0)                        \
    X(proposal_ttl_ms, 21, 1200000, CR_YEAR_MS, 14 * CR_DAY_MS, 2, 0)           \
    X(takeover_ms, 22, 5000, 90 * CR_DAY_MS, 0, 2, 0)                           \
    X(recovery_ms, 23, 5000, CR_YEAR_MS, 7 * CR_DAY_MS, 2, 0)                   \
    X(economy, 32, 0, 1, 0, DRAFT, 0)                                           \
    X(vote_value, 33, 1, UINT64_C(1) << 32, 1, DRAFT, 0)                        \
    X(min_stake, 34, 1, UINT64_C(1) << 62, 1, DRAFT, 0)                         \
    X(committee_max, 35, 4, CR_VALIDATORS_MAX, CR_VALIDATORS_MAX, DRAFT, 0)     \
    X(unbonding_epochs, 36, 2, 65535, 504, DRAFT, 48)                           \
    X(jail_epochs, 37, 1, 65535, 1, DRAFT, 49)                                  \
    X(slash_cap_bps, 38, 3000, 10000, 3000, DRAFT, 0)                           \
    X(absent_epochs, 39, 0, 1000, 4, DRAFT, 0)                                  \
    X(half_life, 40, 1000, 1 << 28, 1 << 18, DRAFT, 50)                         \
    X(emission, 41, 0, UINT64_C(1) << 48, 0, DRAFT, 0)                          \
    X(burn_bps, 42, 0, 10000, 0, DRAFT, 0)                                      \
    X(fee_transaction, 43, 0, UINT64_C(1) << 32, 0, DRAFT, 0)                   \
    X(fee_operation, 44, 0, UINT64_C(1) << 32, 0, DRAFT, 0)                     \
    X(fee_kib, 45, 0, UINT64_C(1) << 32, 0, DRAFT, 0)                           \
    X(token_decimals, 46, 0, 9, 0, DRAFT, 0)                                    \
    X(open_joining, 47, 0, 1, 0, 2, 0)                                          \
    X(unbonding_ms, 48, 5000, CR_YEAR_MS, 0, 2, 0)                              \
    X(jail_ms, 49, 1, CR_YEAR_MS, 0, 2, 0)                                      \
    X(half_life_ms, 50, 1000, CR_YEAR_MS, CR_DAY_MS / 4, 2, 0)                  \
    X(emission_ms, 51, 1, CR_YEAR_MS, 0, 2, 0)                                  \
    X(replace_ms, 52, 0, CR_SILENCE_MS_MAX, 30000, 2, 0)                        \
    X(fast_commits, 53, 0, 1, 1, 2, 0)                                          \
    X(fuel_per_second, 64, 0, 100000000, 50000000, 3, 0)                        \
    X(deployers, 65, 0, 1, 0, 3, 0)                                             \
    X(reads_per_second, 66, 0, 10000000, 0, 4, 0)

enum {
    CR_SETTINGS_OF_PARAMS = 8, /* the first rows: `protocol`, and those of struct cr_params */
    CR_EPOCH_ROUNDS_LEAST = 8, /* of `epoch_rounds`, unless it is 0 */
    CR_COMMIT_MS = 25,         /* what a commit stands for in a period that is given in commits */
    /* Unless it is 0. With less, the transaction that raises it again could wait for hours. */
    CR_READS_PER_SECOND_LEAST = 100,
};

/* The built-in group of the validators' owners: its name in files and commands, and its id. */
#define CR_VALIDATORS_GROUP_NAME "validators"
struct cr_hash cr_validators_group(void);

#define CR_SETTINGS_MEMBER(name, ...) uint64_t name;
struct cr_settings {
    uint64_t rules;           /* the protocol to which they belong; what it does not have is 0 */
    struct cr_hash decider;   /* zero: nobody decides */
    struct cr_hash registrar; /* the same */
    CR_SETTINGS(CR_SETTINGS_MEMBER)
};

static inline bool cr_settings_are_draft(const struct cr_settings *settings)
{
    return cr_protocol_is_draft((uint32_t)settings->rules);
}

struct cr_setting {
    const char *name;
    uint32_t id;
    uint64_t least, most, preset;
    uint32_t since;     /* enum cr_protocol */
    uint32_t successor; /* an id; 0: none */
    size_t offset;      /* in struct cr_settings */
};

/* By ascending id; NULL behind the last one. */
const struct cr_setting *cr_setting_at(uint32_t i);
const struct cr_setting *cr_setting_find(uint32_t id);
const struct cr_setting *cr_setting_named(const char *name);
/* Whether the protocol of these settings knows the name, and whether it stores the value. */
bool cr_settings_know(const struct cr_settings *settings, const struct cr_setting *setting);
bool cr_settings_store(const struct cr_settings *settings, const struct cr_setting *setting);
uint64_t cr_setting_get(const struct cr_settings *settings, const struct cr_setting *setting);
void cr_setting_set(struct cr_settings *settings, const struct cr_setting *setting, uint64_t value);

/* The table has the bounds of a setting's first protocol. A later one may allow more. */
uint64_t cr_setting_most(const struct cr_setting *setting, uint32_t protocol);
bool cr_setting_allows(const struct cr_setting *setting, uint32_t protocol, uint64_t value);
/* Says why `next` cannot follow `running`, though each value is within its bounds; NULL: it can. */
const char *cr_settings_conflict(const struct cr_settings *running, const struct cr_settings *next);

/* How long an epoch of an idle chain takes; above 0. */
uint64_t cr_settings_idle_epoch_ms(const struct cr_settings *settings);
/* The same settings in a later protocol. Those that it adds have their defaults. */
struct cr_settings cr_settings_carry_over(const struct cr_settings *earlier, uint32_t protocol);
/* The settings of protocol 2 that follow those of `protocol`. The periods of the draft are
 * converted; after protocol 1 they have their defaults. */
struct cr_settings cr_settings_upgrade(const struct cr_settings *earlier, uint32_t protocol);

/* A length of epochs that is outside its bounds counts as the nearest bound. A genesis of protocol
 * 1 gives settings of the draft. */
struct cr_settings cr_settings_of_genesis(const struct cr_genesis *genesis);
/* In an epoch of protocol 1 these are the settings of the genesis. */
struct cr_settings cr_settings_running(const struct cr_genesis *genesis,
                                       const struct cr_state *state);
/* The parameters of the running epoch, which has this protocol. */
struct cr_params cr_settings_params(const struct cr_genesis *genesis, const struct cr_state *state,
                                    uint32_t protocol);
/* The settings of the next epoch, if it began now. */
struct cr_settings cr_settings_next(const struct cr_genesis *genesis, const struct cr_state *state);
void cr_settings_put_running(const struct cr_state *state, const struct cr_settings *settings);
void cr_settings_put_next(const struct cr_state *state, const struct cr_settings *settings);
/* At the end of an epoch: those of the next one become the running ones. */
void cr_settings_advance(const struct cr_state *state);
/* BLAKE3 of "CST", the version as a digit, and the body of the entry. The table of an epoch
 * contains it. */
struct cr_hash cr_settings_hash(const struct cr_settings *settings);

#endif
