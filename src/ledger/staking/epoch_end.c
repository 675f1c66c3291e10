/* SPDX-License-Identifier: Apache-2.0 */
/* epoch_end.c: what the closing commit does to reputation, money and votes. */
#include "ledger/governance/seats.h"
#include "ledger/staking/amounts.h"
#include "ledger/staking/invariants.h"
#include "ledger/staking/offences.h"
#include "ledger/staking/rewards.h"
#include "ledger/staking/slashing.h"
#include "ledger/staking/staking.h"
#include "ledger/staking/votes.h"
#include "ledger/validators.h"

static struct cr_stake stake_of(const struct cr_context *context, uint32_t seat)
{
    return cr_stake_get(context->genesis, context->state, context->epoch->number, seat);
}

/* ---- service and reputation ---- */

/* Also lists the seats that were taken in this epoch. False: the backend has failed. */
static bool begin_service(const struct cr_context *context, const struct cr_epoch_counts *counts,
                          struct cr_service *out)
{
    const uint64_t epoch = context->epoch->number;
    struct cr_entry_committee now, next;
    if (!cr_validators_stakes(context->genesis, context->state, epoch, &now) ||
        !cr_validators_stakes(context->genesis, context->state, epoch + 1, &next))
        return false;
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
    if (amount == 0 ||
        !cr_seats_find(context->genesis, context->state, gravest->epoch, seat, &holder) ||
        !cr_offences_find(context->state, &holder.id, gravest->epoch,
                          (enum cr_conflict)gravest->conflict, &entry))
        return;
    entry.is_by_kind = true;
    cr_total_add(&entry.charged, amount);
    cr_offences_put(context->state, &entry);
}

static void rate_seat(const struct cr_context *context, struct cr_slashing *slashing,
                      struct cr_service *service, uint32_t seat)
{
    const uint64_t half_life = context->settings->half_life;
    struct cr_service_seat *own = &service->seats[seat];
    struct cr_stake stake = stake_of(context, seat);
    if (own->votes == 0) {
        cr_reputation_add_score(&stake.reputation, CR_REPUTATION_NEW, service->commits, half_life);
    } else if (service->windows > 0) {
        cr_slashing_judge_absence(slashing, &stake, own->score);
        cr_reputation_add_score(&stake.reputation, own->score, service->commits, half_life);
    }
    cr_reputation_add_penalty(&stake.reputation, stake.new_penalty, service->commits, half_life);
    stake.new_penalty = 0;
    charge_again(context, slashing, seat, &stake);
    cr_stake_put(context->state, seat, &stake);
    own->reputation = cr_reputation_value(&stake.reputation);
    cr_rewards_qualify(service, seat, stake.is_tombstoned);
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
static void emit(const struct cr_context *context, struct cr_economy *economy)
{
    const cr_u128 money = cr_economy_genesis_money(context->genesis) + economy->minted;
    const uint64_t room = money < CR_BALANCE_MAX ? CR_BALANCE_MAX - (uint64_t)money : 0;
    const uint64_t emission = cr_min(context->settings->emission, room);
    economy->minted += emission;
    economy->emitted += emission;
    economy->pool += emission;
}

static void pay_rewards(const struct cr_context *context, struct cr_economy *economy,
                        struct cr_service *service)
{
    emit(context, economy);
    service->pool = economy->pool;
    economy->pool = cr_rewards_split(service);
    for (uint32_t seat = 0; seat < service->count; seat++) {
        const struct cr_service_seat *own = &service->seats[seat];
        if (own->is_eligible) credit_reward(context, seat, cr_service_reward(own));
        for (uint32_t part = 0; part < CR_REWARD_PARTS; part++)
            cr_total_add(&economy->rewards[part], own->reward[part]);
    }
    /* Without a deciding account that exists, the rest stays in the pool. */
    if (cr_economy_credit(economy, context->state, &context->settings->decider, economy->pool) !=
        CR_RESULT_OK)
        return;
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
        total += service->seats[seat].votes;
        stake.bonded = service->seats[seat].votes * vote_value;
        stake.granted = 0;
        stake.is_standby = false;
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

/* What is leaving begins to unbond as far as no vote of the next epoch needs it. */
static void settle_seat(const struct cr_context *context, uint32_t seat, uint64_t next_votes)
{
    const uint64_t epoch = context->epoch->number;
    struct cr_stake stake = stake_of(context, seat);
    const uint64_t freed = cr_min(stake.leaving, stake.bonded - cr_min(stake.bonded, next_votes));
    if (freed > 0) add_unbonding(&stake, epoch, freed);
    stake.bonded -= freed;
    stake.leaving -= freed;
    stake.most_votes = cr_max(stake.most_votes, next_votes);
    if (next_votes > 0 || !cr_stake_is_empty(&stake)) stake.last_used = epoch + 1;
    cr_stake_put(context->state, seat, &stake);
}

static void fix_votes(const struct cr_context *context)
{
    const uint64_t epoch = context->epoch->number;
    struct cr_entry_committee next;
    cr_votes_update(context->genesis, context->state, epoch);
    if (!cr_validators_stakes(context->genesis, context->state, epoch + 1, &next))
        return; /* the backend has failed */
    for (uint32_t seat = 0; seat < next.count; seat++)
        settle_seat(context, seat, next.stake[seat]);
}

/* ---- all of it ---- */

/* A failure is counted, not asserted: a failed read of the state looks the same. */
static void count_broken_invariants(const struct cr_context *context, struct cr_economy *economy)
{
    const uint32_t broken =
        cr_invariants_broken(context->genesis, context->state, context->epoch->number + 1);
    if (broken == 0) return;
    for (uint32_t i = 0; i < CR_INVARIANTS; i++)
        cr_total_add(&economy->failures[i], broken >> i & 1);
    cr_economy_put(context->state, economy);
}

void cr_staking_close_epoch(const struct cr_context *context, const struct cr_epoch_counts *counts)
{
    const struct cr_settings next = cr_settings_next(context->genesis, context->state);
    struct cr_service service;
    if (!begin_service(context, counts, &service)) return;
    struct cr_slashing slashing = cr_slashing_begin(context, service.count);
    struct cr_economy *economy = &slashing.economy;
    for (uint32_t seat = 0; seat < service.count; seat++)
        rate_seat(context, &slashing, &service, seat);
    if (context->settings->economy)
        pay_rewards(context, economy, &service);
    else if (next.economy)
        start_economy(context, economy, &service, next.vote_value);
    economy->closed_below = slashing.first_punishable;
    cr_service_put(context->state, &service);
    cr_economy_put(context->state, economy);
    fix_votes(context);
    count_broken_invariants(context, economy);
}
