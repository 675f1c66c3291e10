/* SPDX-License-Identifier: Apache-2.0 */
#include "node/metrics/meter.h"

#include <stdio.h>
#include <string.h>

#include "wire/epoch_cert.h"
#include "wire/features.h"

static void set(struct cr_series *series, uint64_t value)
{
    series->value = value;
    series->is_shown |= value != 0;
}

static void count(struct cr_series *series)
{
    set(series, series->value + 1);
}

/* Adds what a running total has gained. Without `counts` it only remembers the total. */
static void follow(struct cr_series *series, uint64_t total, bool counts)
{
    if (counts && total > series->source) set(series, series->value + (total - series->source));
    series->source = total;
}

static uint64_t ratio(uint64_t part, uint64_t whole)
{
    return whole > 0 ? (uint64_t)((cr_u128)part * CR_REPUTATION_ONE / whole) : 0;
}

/* ---- the state ---- */

/* Of the seats with one name, the one with votes keeps it, or else the last one. */
static bool keeps_name(const struct cr_economy_sample *sample, uint32_t seat)
{
    const struct cr_seat_sample *own = &sample->seats[seat];
    for (uint32_t i = 0; i < sample->seats_count; i++) {
        const struct cr_seat_sample *other = &sample->seats[i];
        const bool precedes = other->votes != own->votes ? other->votes > own->votes : i > seat;
        if (precedes && strcmp(other->name, own->name) == 0) return false;
    }
    return true;
}

static void label_seat(struct cr_seat_meter *meter, const struct cr_economy_sample *sample,
                       uint8_t seat)
{
    const char *name = sample->seats[seat].name;
    if (keeps_name(sample, seat))
        (void)snprintf(meter->label, sizeof meter->label, "%s", name);
    else
        (void)snprintf(meter->label, sizeof meter->label, "%s#%u", name, seat);
}

static void set_reputation(struct cr_seat_meter *meter, const struct cr_reputation *reputation)
{
    set(&meter->reputation, cr_reputation_value(reputation));
    set(&meter->performance, reputation->performance);
    set(&meter->penalty, reputation->penalty);
    /* It began above 0, and an alert must see it at 0 after a restart, too. */
    meter->reputation.is_shown = true;
}

static void follow_seat(struct cr_seat_meter *meter, const struct cr_stake_totals *totals,
                        bool counts)
{
    for (uint32_t kind = 0; kind < CR_VIOLATIONS; kind++) {
        follow(&meter->penalties[kind], totals->penalties[kind], counts);
        follow(&meter->slashed[kind], totals->slashed[kind], counts);
    }
    follow(&meter->distributed, totals->rewards, counts);
    follow(&meter->claimed, totals->claimed, counts);
    follow(&meter->commission, totals->commission, counts);
}

/* A validator that has left stays in jail for ever, but no longer needs anybody's attention. */
static enum cr_seat_state state_of(const struct cr_seat_sample *seat)
{
    const struct cr_stake *stake = &seat->stake;
    const enum cr_seat_state state = cr_seat_state_of(stake, seat->votes);
    const bool has_left =
        stake->is_expelled || (stake->granted == 0 && stake->bonded == stake->leaving);
    return state == CR_SEAT_JAILED && has_left ? CR_SEAT_EXITING : state;
}

static void sample_seat(struct cr_seat_meter *meter, const struct cr_economy_sample *sample,
                        uint32_t i, bool counts)
{
    const struct cr_seat_sample *seat = &sample->seats[i];
    const struct cr_stake *stake = &seat->stake;
    const struct cr_service *paid = &sample->paid;
    if (!cr_hash_equal(&meter->id, &seat->id)) *meter = (struct cr_seat_meter){.id = seat->id};
    label_seat(meter, sample, (uint8_t)i);
    if (cr_protocol_has(sample->protocol, CR_FEATURE_REPUTATION))
        set_reputation(meter, &stake->reputation);
    follow_seat(meter, &stake->totals, counts);
    set(&meter->bonded, sample->economy.since > 0 ? stake->bonded : seat->votes);
    set(&meter->unbonding, cr_stake_unbonding(stake, 0));
    set(&meter->power, ratio(seat->votes, sample->total));
    set(&meter->standby, state_of(seat) == CR_SEAT_STANDBY && !stake->is_expelled);
    set(&meter->pending, stake->pending + stake->pending_commission);
    set(&meter->share, i < paid->count ? ratio(cr_service_reward(&paid->seats[i]), paid->pool) : 0);
}

static void count_validators(struct cr_meter *meter, const struct cr_economy_sample *sample)
{
    uint64_t states[CR_SEAT_STATES] = {0}, eligible = 0, bonus = 0, ready = 0;
    for (uint32_t i = 0; i < sample->seats_count; i++)
        ready += sample->seats[i].is_ready;
    set(&meter->standbys_ready, ready);
    for (uint32_t i = 0; i < sample->seats_count; i++)
        states[state_of(&sample->seats[i])]++;
    for (uint32_t state = 0; state < CR_SEAT_STATES; state++)
        set(&meter->validators[state], states[state]);
    for (uint32_t i = 0; i < sample->paid.count; i++) {
        eligible += sample->paid.seats[i].is_eligible;
        bonus += sample->paid.seats[i].has_bonus;
    }
    set(&meter->eligible, eligible);
    set(&meter->bonus, bonus);
}

static void sum_money(struct cr_meter *meter, const struct cr_economy_sample *sample)
{
    const uint64_t vote_units = cr_economy_vote_units(&sample->economy, sample->epoch);
    uint64_t money[CR_MONEY_STATES] = {0}, queue[CR_STAKE_QUEUES] = {0};
    money[CR_MONEY_LIQUID] = sample->economy.liquid - sample->treasury;
    money[CR_MONEY_TREASURY] = sample->treasury;
    for (uint32_t i = 0; meter->has_economy && i < sample->seats_count; i++) {
        const uint64_t now = sample->seats[i].votes * vote_units, goal = sample->seats[i].goal;
        money[CR_MONEY_BONDED] += meter->seats[i].bonded.value;
        money[CR_MONEY_UNBONDING] += meter->seats[i].unbonding.value;
        money[CR_MONEY_PENDING] += meter->seats[i].pending.value;
        queue[CR_QUEUE_JOIN] += goal - cr_min(goal, now);
        queue[CR_QUEUE_LEAVE] += now - cr_min(goal, now);
    }
    for (uint32_t state = 0; state < CR_MONEY_STATES; state++)
        set(&meter->money[state], money[state]);
    for (uint32_t direction = 0; direction < CR_STAKE_QUEUES; direction++)
        set(&meter->queue[direction], queue[direction]);
    set(&meter->quorum, sample->quorum * vote_units);
    set(&meter->pool, sample->economy.pool);
}

static void follow_economy(struct cr_meter *meter, const struct cr_economy *economy, bool counts)
{
    for (uint32_t part = 0; part < CR_REWARD_PARTS; part++)
        follow(&meter->components[part], economy->rewards[part], counts);
    follow(&meter->components[CR_COMPONENT_TREASURY], economy->treasury, counts);
    follow(&meter->fees, economy->fees, counts);
    follow(&meter->emission, economy->emitted, counts);
    follow(&meter->burned[CR_BURN_FEES], economy->burned_fees, counts);
    follow(&meter->burned[CR_BURN_SLASHES], economy->burned_slashes, counts);
}

void cr_meter_add_sample(struct cr_meter *meter, const struct cr_economy_sample *sample)
{
    const bool counts = meter->seats_count > 0;
    meter->seats_count = sample->seats_count;
    meter->decimals = sample->decimals;
    meter->has_economy = sample->economy.since > 0;
    meter->is_stale = false;
    for (uint32_t invariant = 0; invariant < CR_INVARIANTS; invariant++)
        if (sample->epoch != meter->epoch.value && (sample->broken >> invariant & 1) != 0)
            count(&meter->failures[invariant]);
    set(&meter->epoch, sample->epoch);
    for (uint32_t i = 0; i < sample->seats_count; i++)
        sample_seat(&meter->seats[i], sample, i, counts);
    count_validators(meter, sample);
    sum_money(meter, sample);
    follow_economy(meter, &sample->economy, counts);
}

/* ---- transactions ---- */

/* CR_CONFLICT_NONE: it cannot be decoded. */
static enum cr_conflict kind_of_evidence(const struct cr_op *op)
{
    struct cr_evidence vertices;
    struct cr_epoch_evidence votes;
    if (cr_evidence_decode(op->value, op->value_bytes, &vertices) == CR_OK)
        return cr_header_conflict(&vertices.vertices[0].header, &vertices.vertices[1].header);
    const bool of_epoch = cr_epoch_evidence_decode(op->value, op->value_bytes, &votes) == CR_OK;
    return of_epoch ? CR_CONFLICT_EPOCH : CR_CONFLICT_NONE;
}

static enum cr_evidence_fate fate_of(enum cr_result result)
{
    if (result == CR_RESULT_OK) return CR_FATE_ACCEPTED;
    if (result == CR_RESULT_KNOWN_OFFENCE) return CR_FATE_DUPLICATE;
    return result == CR_RESULT_WRONG_EPOCH ? CR_FATE_EXPIRED : CR_FATE_INVALID;
}

static void count_evidence(struct cr_meter *meter, const struct cr_op *op, enum cr_result result)
{
    if (result == CR_RESULT_ABORTED) return;
    const enum cr_conflict kind = kind_of_evidence(op);
    count(&meter->evidence[kind][fate_of(result)]);
    if (result == CR_RESULT_OK) count(&meter->slashes[kind]);
}

/* CR_STAKE_OPS: it is none of them. */
static enum cr_stake_op stake_op_of(const struct cr_op *op)
{
    if (op->type == CR_OP_JOIN) return CR_STAKE_OP_REGISTER;
    if (op->type == CR_OP_BOND) return CR_STAKE_OP_BOND;
    if (op->type == CR_OP_UNBOND) return op->flags[0] ? CR_STAKE_OP_EXIT : CR_STAKE_OP_UNBOND;
    if (op->type == CR_OP_WITHDRAW) return CR_STAKE_OP_WITHDRAW;
    return op->type == CR_OP_UNJAIL ? CR_STAKE_OP_UNJAIL : CR_STAKE_OPS;
}

static void count_op(struct cr_meter *meter, const struct cr_op *op, enum cr_result result)
{
    const enum cr_stake_op kind = stake_op_of(op);
    if (kind != CR_STAKE_OPS) count(&meter->operations[kind][result]);
    if (op->type == CR_OP_CLAIM) count(&meter->claims[result]);
    if (op->type == CR_OP_EVIDENCE) count_evidence(meter, op, result);
    meter->is_stale |= result == CR_RESULT_OK;
}

void cr_meter_add_result(struct cr_meter *meter, const struct cr_ledger_tx_result *result)
{
    struct cr_op op __attribute__((uninitialized));
    size_t position = 0;
    for (uint32_t i = 0; result->ops && cr_tx_op_next(result->tx, &position, &op); i++)
        if (op.type >= CR_OP_EVIDENCE && op.type < CR_OP_CODE)
            count_op(meter, &op, (enum cr_result)result->ops[i]);
}

static void move(struct cr_series *to, struct cr_series *from, size_t length)
{
    for (size_t i = 0; i < length; i++) {
        set(&to[i], to[i].value + from[i].value);
        from[i].value = 0;
    }
}

void cr_meter_take_results(struct cr_meter *meter, struct cr_meter *from)
{
    for (uint32_t kind = 0; kind < CR_STAKE_OPS; kind++)
        move(meter->operations[kind], from->operations[kind], CR_RESULTS_END);
    for (uint32_t kind = 0; kind < CR_VIOLATIONS; kind++)
        move(meter->evidence[kind], from->evidence[kind], CR_EVIDENCE_FATES);
    move(meter->claims, from->claims, CR_RESULTS_END);
    move(meter->slashes, from->slashes, CR_VIOLATIONS);
    meter->is_stale |= from->is_stale;
    from->is_stale = false;
}

void cr_meter_add_closing(struct cr_meter *meter, uint64_t us)
{
    if (meter->has_economy) cr_histogram_add(&meter->distribution_us, us);
}

/* ---- the core ---- */

/* The last window stays until a new core has scored one. */
void cr_meter_add_core(struct cr_meter *meter, const struct cr_reputation_stats *stats)
{
    follow(&meter->windows, stats->windows_total, true);
    follow(&meter->schedule_changes, stats->bad_changes_total, true);
    set(&meter->bad_stake, stats->bad_stake);
    if (stats->scored) set(&meter->median, stats->median);
    for (uint32_t i = 0; i < stats->validators_count; i++) {
        const struct cr_reputation_seat *of_core = &stats->seats[i];
        struct cr_seat_meter *seat = &meter->seats[i];
        follow(&seat->slots[CR_SLOT_COMMITTED], of_core->slots_committed, true);
        follow(&seat->slots[CR_SLOT_SKIPPED], of_core->slots_skipped, true);
        set(&seat->uptime, of_core->uptime);
        set(&seat->bad, cr_authors_has(&stats->bad, i));
        if (!stats->scored) continue;
        set(&seat->score, of_core->score);
        set(&seat->timely, of_core->timely);
        set(&seat->voted, of_core->voted);
    }
}

void cr_meter_end_core(struct cr_meter *meter)
{
    meter->windows.source = meter->schedule_changes.source = 0;
    for (uint32_t i = 0; i < CR_VALIDATORS_MAX; i++)
        for (uint32_t outcome = 0; outcome < CR_SLOT_OUTCOMES; outcome++)
            meter->seats[i].slots[outcome].source = 0;
}
