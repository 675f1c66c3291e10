/* SPDX-License-Identifier: Apache-2.0 */
#include "node/metrics/metric_table.h"

#include <inttypes.h>
#include <string.h>

#include "ledger/staking/invariants.h"
#include "node/metrics/metrics_text.h"

/* ---- labels ---- */

static const char *conflict_name(uint32_t at)
{
    return at == CR_CONFLICT_NONE ? "unknown" : cr_conflict_name((enum cr_conflict)at);
}

static const char *seat_state_name(uint32_t at)
{
    return cr_seat_state_name((enum cr_seat_state)at);
}

static const char *result_name(uint32_t at)
{
    return cr_result_label((enum cr_result)at);
}

static const char *invariant_name(uint32_t at)
{
    return cr_invariant_name((enum cr_invariant)at);
}

/* clang-format off */
#define LIST(count, ...) count, (const char *const[count]){__VA_ARGS__}, NULL
static const struct cr_label
    validator = {"validator", CR_VALIDATORS_MAX, NULL, NULL},
    violation = {"kind", CR_VIOLATIONS, NULL, cr_violation_name},
    conflict = {"kind", CR_VIOLATIONS, NULL, conflict_name},
    seat_state = {"state", CR_SEAT_STATES, NULL, seat_state_name},
    result = {"result", CR_RESULTS_END, NULL, result_name},
    invariant = {"invariant", CR_INVARIANTS, NULL, invariant_name},
    outcome = {"outcome", LIST(CR_SLOT_OUTCOMES, "committed", "skipped")},
    money_state = {"state",
                   LIST(CR_MONEY_STATES, "liquid", "bonded", "unbonding", "pending", "treasury")},
    operation = {"kind",
                 LIST(CR_STAKE_OPS, "bond", "unbond", "withdraw", "register", "exit", "unjail")},
    direction = {"direction", LIST(CR_STAKE_QUEUES, "join", "leave")},
    fate = {"result", LIST(CR_EVIDENCE_FATES, "accepted", "duplicate", "expired", "invalid")},
    component = {"component",
                 LIST(CR_REWARD_COMPONENTS, "reputation", "stake", "bonus", "treasury")},
    reason = {"reason", LIST(CR_BURNS, "fees", "slashes")};

/* ---- the table ---- */

#define AT(member)   offsetof(struct cr_meter, member)
#define SEAT(member) AT(seats[0].member)
static const struct cr_metric metrics[] = {
    {"creto_reputation_ratio", SEAT(reputation), {&validator},
     "Reputation R, 0 to 1."},
    {"creto_reputation_performance_ratio", SEAT(performance), {&validator},
     "Decayed performance p."},
    {"creto_reputation_penalty_ratio", SEAT(penalty), {&validator},
     "Decayed penalty q."},
    {"creto_reputation_window_score_ratio", SEAT(score), {&validator},
     "Score of the last scored window."},
    {"creto_reputation_timely_support_ratio", SEAT(timely), {&validator},
     "Quorum-capped support in the last window."},
    {"creto_reputation_vote_ratio", SEAT(voted), {&validator},
     "Committed leaders voted for in the last window."},
    {"creto_reputation_uptime_ratio", SEAT(uptime), {&validator},
     "Rounds of this epoch with a committed vertex."},
    {"creto_reputation_leader_bad", SEAT(bad), {&validator},
     "1 while it may not lead because it is bad."},
    {"creto_reputation_leader_slots_total", SEAT(slots), {&validator, &outcome},
     "Leader slots, committed or skipped."},
    {"creto_reputation_penalties_total", SEAT(penalties), {&validator, &violation},
     "Penalties by kind of violation."},
    {"creto_reputation_windows_total", AT(windows), {0},
     "Windows scored."},
    {"creto_reputation_schedule_changes_total", AT(schedule_changes), {0},
     "Windows that changed the bad set."},
    {"creto_reputation_bad_stake_ratio", AT(bad_stake), {0},
     "Stake share of the bad set."},
    {"creto_reputation_median_ratio", AT(median), {0},
     "Stake-weighted median window score."},
    {"creto_reputation_update_seconds", AT(scoring_us), {0},
     "Time of a step of the core that scores a window."},

    {"creto_stake_bonded_tokens", SEAT(bonded), {&validator},
     "Bonded stake; the votes while the economy is off."},
    {"creto_stake_unbonding_tokens", SEAT(unbonding), {&validator},
     "Stake that may be withdrawn later."},
    {"creto_stake_power_ratio", SEAT(power), {&validator},
     "Share of the votes of this epoch."},
    {"creto_stake_total_tokens", AT(money), {&money_state},
     "All money but the pool, by where it is."},
    {"creto_stake_quorum_tokens", AT(quorum), {0},
     "Quorum Q."},
    {"creto_stake_validators", AT(validators), {&seat_state},
     "Validators by state."},
    {"creto_stake_epoch", AT(epoch), {0},
     "Running epoch."},
    {"creto_stake_operations_total", AT(operations), {&operation, &result},
     "Executed operations on stake."},
    {"creto_stake_queue_tokens", AT(queue), {&direction},
     "Stake that waits to get or to lose its votes."},
    {"creto_stake_slashed_tokens_total", SEAT(slashed), {&validator, &violation},
     "Tokens slashed."},
    {"creto_stake_slashes_total", AT(slashes), {&conflict},
     "Offences recorded, whatever they cost."},
    {"creto_stake_evidence_total", AT(evidence), {&conflict, &fate},
     "Executed EVIDENCE operations."},
    {"creto_stake_invariant_failures_total", AT(failures), {&invariant},
     "Epochs that ended with an invariant broken. Must stay 0."},

    {"creto_rewards_distributed_tokens_total", SEAT(distributed), {&validator},
     "Reward credited, commission included."},
    {"creto_rewards_component_tokens_total", AT(components), {&component},
     "Rewards by component."},
    {"creto_rewards_pending_tokens", SEAT(pending), {&validator},
     "Unclaimed rewards, commission included."},
    {"creto_rewards_claimed_tokens_total", SEAT(claimed), {&validator},
     "Rewards claimed."},
    {"creto_rewards_claims_total", AT(claims), {&result},
     "Executed CLAIM operations."},
    {"creto_rewards_share_ratio", SEAT(share), {&validator},
     "Share of the pool of the last epoch."},
    {"creto_rewards_pool_tokens", AT(pool), {0},
     "Pool of the running epoch."},
    {"creto_rewards_fees_tokens_total", AT(fees), {0},
     "Fees collected, the burned part included."},
    {"creto_rewards_emission_tokens_total", AT(emission), {0},
     "Tokens emitted."},
    {"creto_rewards_burned_tokens_total", AT(burned), {&reason},
     "Tokens burned."},
    {"creto_rewards_eligible_validators", AT(eligible), {0},
     "Validators that were eligible in the last epoch."},
    {"creto_rewards_bonus_validators", AT(bonus), {0},
     "Validators that earned the uptime bonus in the last epoch."},
    {"creto_rewards_commission_tokens_total", SEAT(commission), {&validator},
     "Commission credited."},
    {"creto_rewards_distribution_seconds", AT(distribution_us), {0},
     "Time of a commit that ends an epoch and distributes its rewards."},
};
/* clang-format on */

const struct cr_metric *cr_metric_at(uint32_t i)
{
    return i < CR_COUNT_OF(metrics) ? &metrics[i] : NULL;
}

static bool ends_with(const char *name, const char *end)
{
    return strcmp(name + strlen(name) - strlen(end), end) == 0;
}

const char *cr_metric_type(const struct cr_metric *metric)
{
    if (ends_with(metric->name, "_seconds")) return "histogram";
    return ends_with(metric->name, "_total") ? "counter" : "gauge";
}

/* ---- printing ---- */

enum { FIRST_BUCKET_US = 16 };

static const char *label_value(const struct cr_meter *meter, const struct cr_label *label,
                               uint32_t at)
{
    if (label == &validator) return meter->seats[at].label;
    return label->values ? label->values[at] : label->value(at);
}

/* Tokens keep all their digits. */
static void print_value(const struct cr_meter *meter, const struct cr_metric *metric,
                        uint64_t value, struct cr_text *out)
{
    uint64_t token = 1;
    for (uint32_t i = 0; i < meter->decimals; i++)
        token *= 10;
    if (ends_with(metric->name, "_ratio")) {
        cr_text_print(out, " %.9g\n", (double)value / (double)CR_REPUTATION_ONE);
    } else if (token > 1 && strstr(metric->name, "_tokens")) {
        cr_text_print(out, " %" PRIu64 ".%0*" PRIu64 "\n", value / token, (int)meter->decimals,
                      value % token);
    } else {
        cr_text_print(out, " %" PRIu64 "\n", value);
    }
}

/* Prints the series whose first label has the value number `at`. */
static void print_row(const struct cr_meter *meter, const struct cr_metric *metric, uint32_t at,
                      struct cr_text *out)
{
    const struct cr_label *first = metric->labels[0], *second = metric->labels[1];
    const uint32_t count = second ? second->count : 1;
    const size_t row_bytes =
        first == &validator ? sizeof(struct cr_seat_meter) : count * sizeof(struct cr_series);
    const void *place = (const uint8_t *)meter + metric->offset + at * row_bytes;
    const struct cr_series *row = place;
    for (uint32_t i = 0; i < count; i++) {
        if (!row[i].is_shown) continue;
        cr_text_print(out, "%s{%s=\"%s\"", metric->name, first->name,
                      label_value(meter, first, at));
        if (second) cr_text_print(out, ",%s=\"%s\"", second->name, label_value(meter, second, i));
        cr_text_print(out, "}");
        print_value(meter, metric, row[i].value, out);
    }
}

static void print_metric(const struct cr_meter *meter, const struct cr_metric *metric,
                         struct cr_text *out)
{
    const void *place = (const uint8_t *)meter + metric->offset;
    const struct cr_label *first = metric->labels[0];
    cr_metrics_head(out, metric->name, cr_metric_type(metric), metric->help);
    if (ends_with(metric->name, "_seconds")) {
        cr_metrics_histogram(out, metric->name, "", place, FIRST_BUCKET_US);
    } else if (!first) {
        const struct cr_series *series = place;
        cr_text_print(out, "%s", metric->name);
        print_value(meter, metric, series->value, out);
    } else {
        const uint32_t rows = first == &validator ? meter->seats_count : first->count;
        for (uint32_t at = 0; at < rows; at++)
            print_row(meter, metric, at, out);
    }
}

void cr_meter_print(const struct cr_meter *meter, struct cr_text *out)
{
    for (size_t i = 0; i < CR_COUNT_OF(metrics); i++)
        print_metric(meter, &metrics[i], out);
}
