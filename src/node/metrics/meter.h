/* SPDX-License-Identifier: Apache-2.0 */
/* meter.h: the values of the metrics of reputation, stake and rewards; metric_table.c names
 * them. They have three sources: samples of the state, the results of transactions, and the
 * core. A meter begins as all zeros, has no pointers, and is copied for other threads. */
#ifndef CR_NODE_METRICS_METER_H
#define CR_NODE_METRICS_METER_H

#include "base/histogram.h"
#include "core/core.h"
#include "node/metrics/sample.h"

struct cr_series {
    uint64_t value;  /* ratios are fractions of 2^32, tokens are units */
    uint64_t source; /* of a counter that follows a running total: the last value of that */
    bool is_shown;   /* it has differed from 0 */
};

/* The values of labels; the last member of each enum is their count. */
enum cr_slot_outcome { CR_SLOT_COMMITTED, CR_SLOT_SKIPPED, CR_SLOT_OUTCOMES };
enum cr_money_state {
    CR_MONEY_LIQUID,
    CR_MONEY_BONDED,
    CR_MONEY_UNBONDING,
    CR_MONEY_PENDING,
    CR_MONEY_TREASURY,
    CR_MONEY_STATES
};
enum cr_stake_op {
    CR_STAKE_OP_BOND,
    CR_STAKE_OP_UNBOND,
    CR_STAKE_OP_WITHDRAW,
    CR_STAKE_OP_REGISTER,
    CR_STAKE_OP_EXIT,
    CR_STAKE_OP_UNJAIL,
    CR_STAKE_OPS
};
enum cr_stake_queue { CR_QUEUE_JOIN, CR_QUEUE_LEAVE, CR_STAKE_QUEUES };
enum cr_evidence_fate {
    CR_FATE_ACCEPTED,
    CR_FATE_DUPLICATE,
    CR_FATE_EXPIRED,
    CR_FATE_INVALID,
    CR_EVIDENCE_FATES
};
enum cr_burn { CR_BURN_FEES, CR_BURN_SLASHES, CR_BURNS };
enum { CR_COMPONENT_TREASURY = CR_REWARD_PARTS, CR_REWARD_COMPONENTS };

enum { CR_SEAT_LABEL_BYTES = CR_NAME_BYTES_MAX + sizeof "#127" };

struct cr_seat_meter {
    struct cr_hash id;
    /* The name. Seats without votes can repeat one: then all but one have the form "name#seat". */
    char label[CR_SEAT_LABEL_BYTES];
    struct cr_series reputation, performance, penalty, penalties[CR_VIOLATIONS];
    struct cr_series score, timely, voted, uptime, bad, slots[CR_SLOT_OUTCOMES];
    struct cr_series bonded, unbonding, power, standby, slashed[CR_VIOLATIONS];
    struct cr_series distributed, pending, claimed, share, commission;
};

struct cr_meter {
    uint32_t seats_count; /* 0: there has been no sample yet */
    uint32_t decimals;
    bool has_economy;
    bool is_stale; /* an operation of staking or governance has succeeded since the last sample */

    struct cr_series windows, schedule_changes, bad_stake, median;
    struct cr_series money[CR_MONEY_STATES], quorum, validators[CR_SEAT_STATES], epoch;
    struct cr_series operations[CR_STAKE_OPS][CR_RESULTS_END], queue[CR_STAKE_QUEUES];
    struct cr_series slashes[CR_VIOLATIONS], evidence[CR_VIOLATIONS][CR_EVIDENCE_FATES];
    struct cr_series failures[CR_INVARIANTS];
    struct cr_series components[CR_REWARD_COMPONENTS], claims[CR_RESULTS_END], pool, fees, emission;
    struct cr_series burned[CR_BURNS], eligible, bonus, standbys_ready;
    struct cr_histogram scoring_us, distribution_us;
    struct cr_seat_meter seats[CR_VALIDATORS_MAX];
};

/* Counters count what the running totals of the state have gained since the first sample. */
void cr_meter_add_sample(struct cr_meter *meter, const struct cr_economy_sample *sample);
void cr_meter_add_result(struct cr_meter *meter, const struct cr_ledger_tx_result *result);
/* Moves what cr_meter_add_result has counted in `from`. */
void cr_meter_take_results(struct cr_meter *meter, struct cr_meter *from);
/* A commit that ends an epoch was executed in this time. */
void cr_meter_add_closing(struct cr_meter *meter, uint64_t us);
void cr_meter_add_core(struct cr_meter *meter, const struct cr_reputation_stats *stats);
/* The next core begins its totals at 0. */
void cr_meter_end_core(struct cr_meter *meter);

#endif
