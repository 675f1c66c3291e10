/* SPDX-License-Identifier: Apache-2.0 */
#include "ledger/staking/epoch_end.h"

#include <string.h>

#include "ledger/epochs/clock.h"
#include "ledger/epochs/validators.h"
#include "ledger/governance/seats.h"
#include "ledger/staking/amounts.h"
#include "ledger/staking/goals.h"
#include "ledger/staking/movements.h"
#include "ledger/staking/offences.h"
#include "ledger/staking/rewards.h"

enum {
    /* A member is live if it has a committed vertex in the last eighth of the epoch's rounds. */
    LIVE_SHARE = 8,
    LIVE_ROUNDS_LEAST = 4,
    LIVE_ROUNDS_MOST = 64,
    ABSENT_BELOW_BPS = 500,
};

static struct cr_stake stake_of(const struct cr_context *context, uint32_t seat)
{
    return cr_stake_get(context->genesis, context->state, context->epoch->number, seat);
}

/* ---- service and reputation ---- */

/* The SERVICE entry also lists the seats that were taken in this epoch. */
bool cr_closing_begin(struct cr_closing *closing, const struct cr_context *context,
                      const struct cr_epoch_counts *counts)
{
    struct cr_service *out = &closing->service;
    const uint64_t epoch = context->epoch->number;
    struct cr_entry_committee now, next;
    if (!cr_validators_stakes(context->genesis, context->state, epoch, &now) ||
        !cr_validators_stakes(context->genesis, context->state, epoch + 1, &next))
        return false;
    *closing =
        (struct cr_closing){.context = context, .slashing = cr_slashing_begin(context, next.count)};
    *out = (struct cr_service){.epoch = epoch,
                               .commits = context->commit_index - context->epoch->index,
                               .rounds = counts->rounds,
                               .windows = counts->windows,
                               .count = next.count};
    for (uint32_t seat = 0; seat < now.count; seat++) {
        struct cr_service_seat *own = &out->seats[seat];
        if (now.stake[seat] == 0) continue;
        own->votes = now.stake[seat];
        own->seen = counts->seen[seat];
        if (counts->windows > 0)
            own->score = cr_min(CR_REPUTATION_ONE, counts->score_sums[seat] / counts->windows);
    }
    return true;
}

static void charge_again(const struct cr_context *context, struct cr_slashing *slashing,
                         uint32_t seat, struct cr_stake *stake)
{
    const struct cr_violation *gravest = &stake->gravest;
    const uint64_t amount = cr_slashing_charge_again(slashing, stake);
    struct cr_seat holder;
    struct cr_entry_offence entry;
    cr_movements_note_slash(context, seat, amount);
    if (amount == 0 ||
        !cr_seats_find(context->genesis, context->state, gravest->epoch, seat, &holder) ||
        !cr_offences_find(context->state, &holder.id, gravest->epoch,
                          (enum cr_conflict)gravest->conflict, &entry))
        return;
    entry.is_by_kind = true;
    cr_total_add(&entry.charged, amount);
    cr_offences_put(context->state, &entry);
}

/* An epoch that ends early adds no other absence. A member can choose the moment of that end by
 * falling silent, and could have another one jailed that is just restarting. */
static void judge_absence(const struct cr_closing *c, uint32_t seat, struct cr_stake *stake)
{
    const bool is_absent = cr_authors_has(&c->absent, seat);
    if (cr_authors_has(&c->early.replaced, seat))
        cr_slashing_jail_silent(&c->slashing, stake);
    else if (!is_absent || cr_authors_is_empty(&c->early.silent))
        cr_slashing_judge_absence(&c->slashing, stake, is_absent);
}

static void rate_seat(struct cr_closing *c, uint32_t seat)
{
    struct cr_service_seat *own = &c->service.seats[seat];
    struct cr_stake stake = stake_of(c->context, seat);
    if (own->votes == 0) {
        cr_reputation_add_score(&stake.reputation, CR_REPUTATION_NEW, c->elapsed, c->half_life);
    } else if (c->has_scores) {
        judge_absence(c, seat, &stake);
        cr_reputation_add_score(&stake.reputation, own->score, c->elapsed, c->half_life);
    }
    cr_reputation_add_penalty(&stake.reputation, stake.new_penalty, c->elapsed, c->half_life);
    stake.new_penalty = 0;
    charge_again(c->context, &c->slashing, seat, &stake);
    cr_stake_put(c->context->state, seat, &stake);
    own->reputation = cr_reputation_value(&stake.reputation);
    cr_rewards_qualify(&c->service, seat, stake.is_tombstoned);
}

void cr_closing_rate_seats(struct cr_closing *closing)
{
    for (uint32_t seat = 0; seat < closing->service.count; seat++)
        rate_seat(closing, seat);
}

/* Returns the members that are live. A quiet epoch may have no scored window; then the uptime is
 * the score. */
static struct cr_authors judge_members(struct cr_closing *c, const struct cr_epoch_counts *counts)
{
    const uint64_t recent =
        cr_max(LIVE_ROUNDS_LEAST, cr_min(counts->rounds / LIVE_SHARE, LIVE_ROUNDS_MOST));
    struct cr_authors live = {0};
    for (uint32_t seat = 0; seat < c->service.count; seat++) {
        struct cr_service_seat *own = &c->service.seats[seat];
        const uint64_t uptime_bps = cr_service_uptime_bps(&c->service, seat);
        const bool is_live = own->seen > 0 && counts->last_seen[seat] + recent > counts->rounds;
        if (is_live) cr_authors_add(&live, seat);
        if (!is_live || uptime_bps < ABSENT_BELOW_BPS) cr_authors_add(&c->absent, seat);
        if (counts->windows == 0) own->score = cr_bps_of(CR_REPUTATION_ONE, uptime_bps);
    }
    c->has_scores = true;
    return live;
}

/* ---- money ---- */

static void credit_reward(const struct cr_context *context, uint32_t seat, uint64_t reward)
{
    struct cr_stake stake = stake_of(context, seat);
    const uint64_t commission = cr_bps_of(reward, stake.commission_bps);
    stake.pending += reward - commission;
    stake.pending_commission += commission;
    cr_total_add(&stake.totals.rewards, reward);
    cr_total_add(&stake.totals.commission, commission);
    cr_stake_put(context->state, seat, &stake);
}

/* Emission ends when all money reaches 2^63 - 1. */
static void emit(const struct cr_context *context, struct cr_economy *economy, uint64_t wanted)
{
    const cr_u128 money = cr_economy_genesis_money(context->genesis) + economy->minted;
    const uint64_t room = money < CR_BALANCE_MAX ? CR_BALANCE_MAX - (uint64_t)money : 0;
    const uint64_t emission = cr_min(wanted, room);
    economy->minted += emission;
    economy->emitted += emission;
    economy->pool += emission;
}

/* What is due by the end of the epoch less what was due by its beginning, so no fraction is
 * lost. */
static uint64_t emission_between(const struct cr_settings *settings, uint64_t from_ms,
                                 uint64_t to_ms)
{
    const cr_u128 units = (cr_u128)settings->emission * to_ms / settings->emission_ms -
                          (cr_u128)settings->emission * from_ms / settings->emission_ms;
    return units < CR_BALANCE_MAX ? (uint64_t)units : CR_BALANCE_MAX;
}

void cr_closing_pay_rewards(struct cr_closing *closing, uint64_t emission)
{
    const struct cr_context *context = closing->context;
    struct cr_economy *economy = &closing->slashing.economy;
    struct cr_service *service = &closing->service;
    emit(context, economy, emission);
    service->pool = economy->pool;
    economy->pool = cr_rewards_split(service);
    for (uint32_t seat = 0; seat < service->count; seat++) {
        const struct cr_service_seat *own = &service->seats[seat];
        if (own->is_eligible) credit_reward(context, seat, cr_service_reward(own));
        for (uint32_t part = 0; part < CR_REWARD_PARTS; part++)
            cr_total_add(&economy->rewards[part], own->reward[part]);
    }
    /* Without a deciding account that exists, the rest stays in the pool. */
    const struct cr_movement rest = {CR_MOVEMENT_TREASURY, context->settings->decider,
                                     economy->pool};
    if (cr_economy_credit(economy, context, rest) != CR_RESULT_OK) return;
    service->treasury = economy->pool;
    cr_total_add(&economy->treasury, economy->pool);
    economy->pool = 0;
}

static void start_economy(const struct cr_context *context, struct cr_economy *economy,
                          const struct cr_service *service, uint64_t vote_value)
{
    uint64_t total = 0;
    for (uint32_t seat = 0; seat < service->count; seat++) {
        struct cr_stake stake = stake_of(context, seat);
        cr_stake_convert(&stake, service->seats[seat].votes, vote_value);
        total += stake.bonded / vote_value;
        cr_stake_put(context->state, seat, &stake);
    }
    cr_economy_start(economy, context->genesis, service->epoch + 1, total, vote_value);
}

/* ---- votes ---- */

/* When all places are taken, the newest unbonding grows and waits longer. */
static void add_unbonding(struct cr_stake *stake, uint64_t epoch, uint64_t amount)
{
    if (stake->unbondings_count == CR_UNBONDINGS_MAX)
        amount += stake->unbondings[--stake->unbondings_count].amount;
    stake->unbondings[stake->unbondings_count++] = (struct cr_unbonding){epoch, amount};
}

static void settle_seat(const struct cr_context *context, uint32_t seat, uint64_t next_votes)
{
    const uint64_t epoch = context->epoch->number;
    struct cr_stake stake = stake_of(context, seat);
    const uint64_t freed = cr_min(stake.leaving, stake.bonded - cr_min(stake.bonded, next_votes));
    if (freed > 0) add_unbonding(&stake, epoch, freed);
    stake.bonded -= freed;
    stake.leaving -= freed;
    stake.most_votes = cr_max(stake.most_votes, next_votes);
    if (next_votes > 0) stake.last_used = epoch + 1;
    cr_stake_put(context->state, seat, &stake);
}

void cr_closing_fix_votes(const struct cr_context *context, const struct cr_entry_committee *next)
{
    cr_validators_put(context->state, next);
    for (uint32_t seat = 0; seat < next->count; seat++)
        settle_seat(context, seat, next->stake[seat]);
}

static bool is_same_node(const struct cr_profile *a, const struct cr_profile *b)
{
    return strcmp(a->address, b->address) == 0 &&
           memcmp(a->consensus_key, b->consensus_key, CR_MLDSA65_KEY_BYTES) == 0 &&
           memcmp(a->transport_key, b->transport_key, CR_MLDSA65_KEY_BYTES) == 0;
}

static void find_handed(const struct cr_election *e, uint32_t seat, struct cr_vote_seats *out)
{
    const uint64_t epoch = e->now.epoch;
    struct cr_seat now, next;
    if (!cr_seats_find(e->genesis, e->state, epoch + 1, seat, &next) || next.since_epoch <= epoch ||
        !next.is_limited || !cr_seats_find(e->genesis, e->state, epoch, seat, &now))
        return;
    const bool moves = !is_same_node(&now.profile, &next.profile);
    if (moves) cr_authors_add(&out->moved, seat);
    if (moves || !cr_hash_equal(&now.owner, &next.owner)) cr_authors_add(&out->handed, seat);
}

/* Three members or fewer cannot wait for a newcomer that does not run, so it has to say READY. */
static bool is_ready(const struct cr_election *e, uint32_t seat, const struct cr_stake *stake)
{
    return e->now.stake[seat] == 0 && cr_votes_members(&e->now) < CR_VALIDATORS_LEAST &&
           stake->ready_epoch == e->now.epoch;
}

static struct cr_authors elect(const struct cr_election *e, struct cr_authors live,
                               struct cr_entry_committee *next, struct cr_vote_goals *goals)
{
    struct cr_vote_seats seats = {.live = live};
    for (uint32_t seat = 0; seat < e->now.count; seat++)
        if (e->now.stake[seat] > 0) find_handed(e, seat, &seats);
    cr_election_find_goals(e, goals);
    return cr_votes_move(&e->now, goals, &seats, next);
}

bool cr_staking_next_votes(const struct cr_genesis *genesis, const struct cr_state *state,
                           uint64_t epoch, uint64_t now_ms, struct cr_entry_committee *next,
                           struct cr_vote_goals *goals)
{
    struct cr_election e;
    struct cr_authors live = {0};
    if (!cr_election_begin(&e, genesis, state, epoch, next)) return false;
    for (uint32_t seat = 0; seat < e.now.count; seat++) {
        const struct cr_stake stake = cr_stake_get(genesis, state, epoch, seat);
        if (e.now.stake[seat] > 0 ? stake.absent_epochs == 0 : is_ready(&e, seat, &stake))
            cr_authors_add(&live, seat);
    }
    cr_election_find_unready(&e, now_ms);
    (void)elect(&e, live, next, goals);
    return true;
}

static void fix_votes(const struct cr_context *context, struct cr_authors live,
                      const struct cr_early_end *early, uint64_t commit_ms)
{
    const uint64_t epoch = context->epoch->number;
    struct cr_election e;
    struct cr_entry_committee next;
    struct cr_vote_goals goals;
    if (!cr_election_begin(&e, context->genesis, context->state, epoch, &next))
        return; /* the backend has failed */
    e.passed_over = early->passed_over;
    cr_election_find_unready(&e, commit_ms);
    live = cr_authors_without(live, &early->silent);
    for (uint32_t seat = 0; seat < e.now.count; seat++) {
        const struct cr_stake stake = stake_of(context, seat);
        if (is_ready(&e, seat, &stake)) cr_authors_add(&live, seat);
    }
    const struct cr_authors waiting = elect(&e, live, &next, &goals);
    for (uint32_t seat = 0; seat < e.now.count; seat++)
        if (cr_authors_has(&waiting, seat)) cr_seats_postpone(context->state, epoch, seat);
    cr_closing_fix_votes(context, &next);
}

/* ---- all of it ---- */

void cr_staking_close_epoch(const struct cr_context *context, const struct cr_epoch_counts *counts,
                            uint64_t commit_ms)
{
    const struct cr_settings *settings = context->settings;
    const struct cr_settings next = cr_settings_next(context->genesis, context->state);
    const uint64_t began_ms = cr_clock_at_end(context->state, context->epoch->number - 1);
    struct cr_closing closing;
    struct cr_economy *economy = &closing.slashing.economy;
    if (!cr_closing_begin(&closing, context, counts)) return;
    closing.elapsed = context->now_ms - began_ms;
    closing.half_life = settings->half_life_ms;
    closing.early = cr_replacement_decide(context, &counts->silence);
    const struct cr_authors live = judge_members(&closing, counts);
    cr_closing_rate_seats(&closing);
    if (settings->economy)
        cr_closing_pay_rewards(&closing, emission_between(settings, began_ms, context->now_ms));
    else if (next.economy)
        start_economy(context, economy, &closing.service, next.vote_value);
    cr_economy_close_epochs(economy, context);
    cr_service_put(context->state, &closing.service);
    cr_economy_put(context->state, economy);
    fix_votes(context, live, &closing.early, commit_ms);
    cr_replacement_close_epoch(context, &counts->silence, &closing.early);
}
