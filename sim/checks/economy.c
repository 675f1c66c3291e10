/* SPDX-License-Identifier: Apache-2.0 */
#include "checks/economy.h"

#include <inttypes.h>
#include <string.h>

#include "cluster.h"
#include "ledger/epochs/validators.h"
#include "ledger/staking/amounts.h"
#include "ledger/staking/invariants.h"
#include "ledger/staking/replacement.h"
#include "ledger/staking/stake.h"

enum {
    LEAST_CHARGE_BPS = 500,
    /* A member is live with a vertex in the last eighth of the rounds, within these bounds. */
    LIVE_ROUNDS_LEAST = 4,
    LIVE_ROUNDS_MOST = 64,
};

/* The state after one commit. */
struct audit {
    struct cr_sim *sim;
    const struct cr_state *state;
    uint64_t index, epoch;
    bool is_epoch_new; /* the commit has closed the epoch before */
    struct cr_economy economy;
    uint32_t seats;
    uint32_t protocol; /* of the commit */
};

static struct cr_sim_epoch *epoch_at(struct cr_sim *sim, uint64_t epoch)
{
    struct cr_sim_economy *all = &sim->economy;
    CR_ASSERT(epoch < UINT32_MAX);
    all->epochs =
        cr_run_grow(all->epochs, &all->epochs_max, (uint32_t)epoch + 1, sizeof *all->epochs);
    return &all->epochs[epoch];
}

static void require(const struct audit *audit, bool holds, uint32_t seat, const char *what)
{
    if (holds) return;
    cr_run_fail("ECONOMY: node %" PRIu32 " after commit %" PRIu64 ", in epoch %" PRIu64 ": %s",
                seat, audit->index, audit->epoch, what);
}

/* ---- what the run has seen ---- */

void cr_sim_economy_on_commit(struct cr_sim *sim, const struct cr_commit *commit)
{
    struct cr_sim_economy *all = &sim->economy;
    struct cr_sim_epoch *epoch = epoch_at(sim, commit->epoch);
    for (uint32_t i = 0; i < commit->vertices_count; i++) {
        const struct cr_ref *vertex = &commit->vertices[i];
        uint32_t *last = &all->committed[vertex->author][vertex->round % CR_ROUND_WINDOW];
        epoch->seen[vertex->author] += *last != vertex->round;
        *last = vertex->round;
        all->heard_ms[vertex->author] = commit->timestamp_ms;
        epoch->last_seen[vertex->author] =
            cr_max32(epoch->last_seen[vertex->author], vertex->round);
    }
    if (!commit->closing) return;
    epoch->closing_round = commit->leader_round;
    for (uint32_t seat = 0; seat < sim->nodes_count; seat++)
        epoch->unheard_ms[seat] = commit->timestamp_ms - all->heard_ms[seat];
    memset(all->committed, 0, sim->nodes_count * sizeof all->committed[0]);
}

void cr_sim_economy_on_result(struct cr_sim *sim, const struct cr_ledger_tx_result *result)
{
    struct cr_op op;
    size_t position = 0;
    for (uint32_t i = 0; result->ops && cr_tx_op_next(result->tx, &position, &op); i++) {
        if (result->ops[i] != CR_RESULT_OK) continue;
        sim->economy.totals.operations += op.type >= CR_OP_GROUP;
        sim->economy.totals.returns += op.type == CR_OP_UNJAIL;
        sim->economy.totals.joins += op.type == CR_OP_JOIN;
        const bool is_draft =
            sim->economy.protocol == CR_PROTOCOL_DRAFT; /* there a grant pardons */
        if (op.type != CR_OP_PARDON && !(op.type == CR_OP_VALIDATOR && is_draft)) continue;
        for (uint32_t seat = 0; seat < sim->nodes_count; seat++) {
            const struct cr_hash id = cr_sim_validator_id(sim, seat);
            if (cr_hash_equal(&id, &op.to)) sim->economy.pardoned |= 1u << seat;
        }
    }
}

/* In the units of the running epoch. */
static uint64_t votes_in(const struct audit *audit, uint64_t epoch, uint32_t seat)
{
    const uint64_t units = cr_economy_vote_units(&audit->economy, epoch);
    return epoch_at(audit->sim, epoch)->votes[seat] * units;
}

/* ---- after each commit ---- */

/* I7, with the knowledge of who is correct. */
static void check_correct(const struct audit *audit, uint32_t seat, const struct cr_stake *stake)
{
    bool is_clean = !stake->is_tombstoned && stake->charged == 0 && stake->last_offence == 0;
    for (uint32_t kind = 0; kind < CR_VIOLATIONS; kind++) {
        if (stake->totals.slashed[kind] > 0) is_clean = false;
        if (kind != CR_VIOLATION_ABSENT && stake->totals.penalties[kind] > 0) is_clean = false;
    }
    require(audit, is_clean, seat, "it is correct, but was punished for an offence (I7)");
}

static void check_seat(const struct audit *audit, uint32_t seat, const struct cr_stake *stake)
{
    struct cr_sim_economy *all = &audit->sim->economy;
    const uint32_t bit = 1u << seat;
    const bool is_jailed = stake->jailed_until > 0;
    if (!cr_sim_byz_is_liar(audit->sim, seat)) check_correct(audit, seat, stake);
    require(audit, stake->is_tombstoned || !(all->tombstoned & ~all->pardoned & bit), seat,
            "its tombstone is gone without a pardon (I5)");
    if (is_jailed && !(all->jailed & bit) && stake->jailed_for == CR_VIOLATION_ABSENT)
        all->totals.absences++;
    all->tombstoned = stake->is_tombstoned ? all->tombstoned | bit : all->tombstoned & ~bit;
    all->jailed = is_jailed ? all->jailed | bit : all->jailed & ~bit;
    if (!is_jailed) all->staying_in_jail &= ~bit;
}

/* The commit that records an offence also jails and charges. A validator pays the largest of its
 * charges, so it has paid at least the least base for each. */
static void check_punished(const struct audit *audit, const struct cr_offence *offence)
{
    const uint32_t seat = offence->author;
    const struct cr_stake stake =
        cr_stake_get(audit->sim->genesis, audit->state, audit->epoch, seat);
    require(audit, cr_stake_is_barred(&stake) || (audit->sim->economy.pardoned >> seat & 1), seat,
            "its offence is on record, but it is not jailed");
    if (audit->economy.since == 0 || offence->epoch < audit->economy.since) return;
    require(audit,
            stake.charged >= cr_bps_of(votes_in(audit, offence->epoch, seat), LEAST_CHARGE_BPS),
            seat, "its offence is on record, but it has not paid");
    audit->sim->economy.totals.slashes++;
}

/* ---- after each epoch ---- */

static uint64_t quorum_of(uint64_t total)
{
    return total - (total - 1) / 3;
}

/* I3, if the earlier votes are multiplied by `factor`. */
static bool stays_quorum(const struct audit *audit, uint64_t factor)
{
    uint64_t before = 0, after = 0, staying = 0;
    for (uint32_t seat = 0; seat < audit->seats; seat++) {
        const uint64_t old = factor * votes_in(audit, audit->epoch - 1, seat);
        const uint64_t now = votes_in(audit, audit->epoch, seat);
        before += old;
        after += now;
        staying += cr_min(old, now);
    }
    return staying >= quorum_of(before) && staying >= quorum_of(after);
}

static void check_change(const struct audit *audit)
{
    if (stays_quorum(audit, 1)) return;
    for (uint32_t seat = 0; seat < audit->seats; seat++) {
        const uint64_t old = votes_in(audit, audit->epoch - 1, seat);
        const uint64_t now = votes_in(audit, audit->epoch, seat);
        if (old > 0 && now >= 2 * old && stays_quorum(audit, now / old)) return;
    }
    cr_run_fail("ECONOMY: the votes that stay in epoch %" PRIu64 " are no quorum of both (I3)",
                audit->epoch);
}

static bool was_live(const struct audit *audit, uint32_t seat)
{
    const struct cr_sim_epoch *ended = epoch_at(audit->sim, audit->epoch - 1);
    const uint32_t rounds = ended->closing_round - 1;
    const uint64_t recent = cr_min(cr_max(rounds / 8, LIVE_ROUNDS_LEAST), LIVE_ROUNDS_MOST);
    return ended->last_seen[seat] > 0 && ended->last_seen[seat] + recent > rounds;
}

/* Unless the table stays as it is, the members that were live are a quorum of it. */
static void check_live_quorum(const struct audit *audit)
{
    uint64_t total = 0, live = 0;
    bool has_changed = false;
    for (uint32_t seat = 0; seat < audit->seats; seat++) {
        const uint64_t votes = votes_in(audit, audit->epoch, seat);
        has_changed |= votes != votes_in(audit, audit->epoch - 1, seat);
        total += votes;
        if (was_live(audit, seat)) live += votes;
    }
    if (!has_changed || live >= quorum_of(total)) return;
    cr_run_fail("ECONOMY: live members have %" PRIu64 " of the %" PRIu64 " votes of epoch %" PRIu64
                ", no quorum",
                live, total, audit->epoch);
}

/* While all others are live, those that are jailed, tombstoned or expelled lose votes or their
 * share in each epoch, down to the few that a table of four needs. The table 2 2 2 1 may stay: the
 * only smaller one is 1 1 1 1, and that takes more than F at once. They also stay if no third
 * member of about their size would be left. */
static void check_removal(const struct audit *audit)
{
    uint64_t before = 0, after = 0, total = 0, next_total = 0, large = 0;
    struct cr_stake stakes[CR_VALIDATORS_MAX];
    for (uint32_t seat = 0; seat < audit->seats; seat++) {
        stakes[seat] = cr_stake_get(audit->sim->genesis, audit->state, audit->epoch, seat);
        const uint64_t votes = votes_in(audit, audit->epoch - 1, seat);
        total += votes;
        next_total += votes_in(audit, audit->epoch, seat);
        if (cr_stake_is_barred(&stakes[seat]) || stakes[seat].is_expelled) {
            before += votes;
            after += votes_in(audit, audit->epoch, seat);
        } else if (votes > 0 && !was_live(audit, seat)) {
            return;
        }
    }
    for (uint32_t seat = 0; seat < audit->seats; seat++) {
        const struct cr_stake *stake = &stakes[seat];
        const uint64_t goal = stake->granted + cr_stake_staying(stake);
        large += !cr_stake_is_barred(stake) &&
                 3 * cr_min(goal, votes_in(audit, audit->epoch, seat)) >= before;
    }
    if (before <= CR_VALIDATORS_LEAST || total == 2 + 2 + 2 + 1 || after < before || large < 3 ||
        (cr_u128)after * total < (cr_u128)before * next_total)
        return;
    cr_run_fail("ECONOMY: barred members keep their %" PRIu64 " votes in epoch %" PRIu64, before,
                audit->epoch);
}

/* I4 and I6, for all epochs of the run. */
static void check_money(const struct audit *audit, uint32_t seat, const struct cr_stake *stake)
{
    uint64_t most_votes = 0, slashed = 0;
    for (uint32_t kind = 0; kind < CR_VIOLATIONS; kind++)
        slashed += stake->totals.slashed[kind];
    for (uint64_t epoch = audit->economy.since; epoch <= audit->epoch; epoch++) {
        const uint64_t votes = votes_in(audit, epoch, seat);
        most_votes = cr_max(most_votes, votes);
        if (epoch < audit->sim->economy.first_punishable) continue;
        require(audit, slashed + stake->bonded + cr_stake_unbonding(stake, epoch) >= votes, seat,
                "the money behind a vote that can be punished is gone (I6)");
    }
    require(audit, stake->charged <= cr_bps_of(most_votes, stake->highest_cap_bps), seat,
            "it was charged more than the cap (I4)");
}

/* The ledger has got the counts that the commits of the epoch show. */
static void check_service(const struct audit *audit)
{
    struct cr_service service;
    const struct cr_sim_epoch *ended = epoch_at(audit->sim, audit->epoch - 1);
    require(audit, cr_service_find(audit->state, audit->epoch - 1, &service), 0,
            "the epoch before has no SERVICE entry");
    require(audit, service.rounds == ended->closing_round - 1, 0,
            "the epoch before had another number of rounds");
    for (uint32_t seat = 0; seat < service.count; seat++)
        require(audit, service.seats[seat].seen == ended->seen[seat], seat,
                "it had a committed vertex in another number of rounds");
    cr_gain_on_service(audit->sim, &service);
}

static void check_replacement(const struct audit *audit)
{
    const struct cr_replacement entry = cr_replacement_get(audit->state);
    const struct cr_sim_epoch *ended = epoch_at(audit->sim, audit->epoch - 1);
    for (uint32_t seat = 0; seat < audit->seats; seat++) {
        if (!cr_authors_has(&entry.silent, seat)) continue;
        require(audit, ended->replace_ms > 0 && ended->unheard_ms[seat] >= ended->replace_ms, seat,
                "it counts as silent, but had a committed vertex within replace_ms");
    }
}

static void check_new_epoch(const struct audit *audit)
{
    struct cr_sim *sim = audit->sim;
    check_change(audit);
    if (cr_protocol_has(audit->protocol, CR_FEATURE_REVISED_RULES)) {
        check_live_quorum(audit);
        check_removal(audit);
        check_replacement(audit);
    }
    check_service(audit);
    for (uint32_t seat = 0; seat < audit->seats; seat++) {
        const struct cr_stake stake = cr_stake_get(sim->genesis, audit->state, audit->epoch, seat);
        const bool gains =
            votes_in(audit, audit->epoch, seat) > votes_in(audit, audit->epoch - 1, seat);
        require(audit, !gains || !cr_stake_is_barred(&stake), seat,
                "it is jailed or tombstoned, and gets more votes (I5)");
        if (audit->economy.since > 0) check_money(audit, seat, &stake);
        epoch_at(sim, audit->epoch)->reputation[seat] = cr_reputation_value(&stake.reputation);
        epoch_at(sim, audit->epoch)->holders |= (uint32_t)!cr_stake_is_empty(&stake) << seat;
    }
    sim->economy.totals.epochs++;
}

/* ---- all of it ---- */

/* Notes the votes of an epoch, and returns its protocol. */
static uint32_t note_votes(struct audit *audit, uint64_t epoch)
{
    struct cr_entry_committee committee;
    CR_ASSERT(cr_validators_stakes(audit->sim->genesis, audit->state, epoch, &committee));
    CR_ASSERT(committee.count <= audit->sim->nodes_count);
    memcpy(epoch_at(audit->sim, epoch)->votes, committee.stake, committee.count * sizeof(uint64_t));
    if (committee.count > audit->seats) audit->seats = committee.count;
    return committee.protocol;
}

static void check_ledger(const struct audit *audit)
{
    const uint32_t broken = cr_invariants_broken(audit->sim->genesis, audit->state, audit->epoch);
    for (uint32_t i = 0; i < CR_INVARIANTS; i++) {
        if (!(broken >> i & 1) && audit->economy.failures[i] == 0) continue;
        cr_run_fail("ECONOMY: %s is broken after commit %" PRIu64,
                    cr_invariant_name((enum cr_invariant)i), audit->index);
    }
}

void cr_sim_economy_check(const struct cr_sim_executor *executor)
{
    struct cr_sim *sim = executor->sim;
    struct cr_sim_economy *all = &sim->economy;
    const struct cr_ledger_head *head = cr_ledger_head(executor->ledger);
    struct audit audit = {.sim = sim,
                          .state = &executor->host.state,
                          .index = head->index,
                          .epoch = head->epoch.number,
                          .is_epoch_new = head->index > 0 && head->index == head->epoch.index};
    if (head->index > 0 && !audit.is_epoch_new && head->txs_count == all->txs_count)
        return; /* nothing has changed */
    all->txs_count = head->txs_count;
    audit.protocol = note_votes(&audit, audit.epoch - audit.is_epoch_new);
    all->running = audit.epoch;
    all->protocol = audit.is_epoch_new ? note_votes(&audit, audit.epoch) : audit.protocol;
    all->totals.upgrades = all->protocol != sim->genesis->protocol;
    epoch_at(sim, audit.epoch)->replace_ms =
        cr_settings_running(sim->genesis, audit.state).replace_ms;
    if (!cr_protocol_has(audit.protocol, CR_FEATURE_GOVERNANCE)) return;

    const struct cr_settings settings = cr_settings_running(sim->genesis, audit.state);
    audit.economy = cr_economy_get(sim->genesis, audit.state);
    all->first_punishable = cr_economy_first_punishable(&audit.economy, &settings, audit.epoch);
    check_ledger(&audit);
    for (uint32_t seat = 0; seat < audit.seats; seat++) {
        const struct cr_stake stake = cr_stake_get(sim->genesis, audit.state, audit.epoch, seat);
        check_seat(&audit, seat, &stake);
    }
    for (uint32_t i = 0; i < sim->accusations.offences_count; i++) {
        const struct cr_offence *offence = &sim->accusations.offences[i];
        if (offence->commit_index == audit.index) check_punished(&audit, offence);
    }
    if (audit.is_epoch_new) check_new_epoch(&audit);
    if (audit.is_epoch_new && audit.economy.since > 0) cr_ledger_check(executor->ledger);
    all->pardoned = 0;
}

void cr_sim_economy_check_free(const struct cr_sim_executor *executor, uint32_t seat,
                               enum cr_result result)
{
    if (result != CR_RESULT_FEE_UNPAID && result != CR_RESULT_NOT_ADMITTED &&
        result != CR_RESULT_OVER_QUOTA && result != CR_RESULT_ABOVE_QUOTA)
        return;
    const struct cr_sim_epoch *epoch =
        epoch_at(executor->sim, cr_ledger_head(executor->ledger)->epoch.number);
    const bool has_left = epoch->votes[seat] == 0 && !(epoch->holders >> seat & 1);
    if (has_left && cr_sim_executor_protocol(executor) == CR_PROTOCOL_DRAFT) return;
    cr_run_fail("a transaction of node %" PRIu32 " must be free, and gets %s", seat,
                cr_result_label(result));
}

void cr_sim_economy_check_core(const struct cr_sim_node *node)
{
    if (cr_sim_byz_is_liar(node->sim, node->self) || node->forked) return;
    if (node->sim->plan.expect != CR_EXPECT_HELD) return;
    const struct cr_sim_epoch *epoch = epoch_at(node->sim, node->config.epoch.number);
    if (memcmp(node->config.reputation, epoch->reputation, sizeof epoch->reputation) == 0) return;
    cr_run_fail("node %" PRIu32 " begins epoch %" PRIu64 " with other reputations than the ledger",
                node->self, node->config.epoch.number);
}

uint32_t cr_sim_economy_staying_in_jail(struct cr_sim *sim, bool is_first)
{
    if (is_first) sim->economy.staying_in_jail = sim->economy.jailed & ~sim->liars;
    return sim->economy.staying_in_jail;
}
