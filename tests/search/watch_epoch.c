/* SPDX-License-Identifier: Apache-2.0 */
/* watch_epoch.c: the oracles that look at the end of each epoch, and what becomes of the
 * nodes there. */
#include "ledger/staking/invariants.h"
#include "tests/search/search.h"

/* The epoch that has ended. Until the last step h->net.votes is its table. */
struct ended {
    struct cr_settings promised;
    struct cr_economy economy;
    uint64_t epoch;
};

/* ---- time ---- */

static void check_emission(struct history *h, const struct ended *ended)
{
    const struct cr_economy economy = economy_of(h->world);
    const uint64_t minted = economy.emitted - ended->economy.emitted;
    const uint64_t elapsed_ms = h->net.now_ms - h->net.began_ms;
    const cr_u128 due =
        (cr_u128)ended->promised.emission * elapsed_ms / ended->promised.emission_ms;
    const bool is_exhausted =
        cr_economy_genesis_money(&h->world->genesis) + economy.minted == CR_BALANCE_MAX;
    if (ended->promised.economy && (minted > due + 1 || (minted < due && !is_exhausted))) {
        violate(h, ORACLE_EMISSION,
                "%" PRIu64 " units are minted in %" PRIu64 " ms, at %" PRIu64 " in %" PRIu64 " ms",
                minted, elapsed_ms, ended->promised.emission, ended->promised.emission_ms);
    }
}

/* By invariant I6 the money behind a vote stays while its epoch is punishable. An epoch before a
 * changeover keeps the period of its own protocol. */
static void check_unbonding(struct history *h, const struct ended *ended)
{
    const struct cr_economy economy = economy_of(h->world);
    const uint64_t first = cr_economy_first_punishable(&economy, &h->view.settings, epoch_of(h));
    const uint64_t promised_ms = cr_min(ended->promised.unbonding_ms, h->promised.unbonding_ms);
    h->ended_ms[ended->epoch] = h->net.now_ms;
    if (!is_judged(h)) h->first_punishable = epoch_of(h);
    if (first <= h->first_punishable) return;
    h->first_punishable = first;
    const uint64_t waited_ms = h->net.now_ms - h->ended_ms[first - 1];
    if (economy.since > 0 && first > economy.since && waited_ms < promised_ms) {
        violate(h, ORACLE_PERIOD,
                "the money of epoch %" PRIu64 " is free after %" PRIu64 " of %" PRIu64 " ms",
                first - 1, waited_ms, promised_ms);
    }
}

static void check_takeover(struct history *h, const struct ended *ended)
{
    if (!cr_hash_equal(&ended->promised.decider, &h->promised.decider) && !h->has_appointed &&
        h->net.now_ms < h->takeover_due_ms)
        violate(h, ORACLE_PERIOD, "a takeover holds %" PRIu64 " ms early",
                h->takeover_due_ms - h->net.now_ms);
    h->has_appointed = false;
}

static void check_theft(struct history *h)
{
    struct theft *theft = &h->theft;
    theft->deadline_ms = cr_min(theft->deadline_ms, h->net.now_ms + h->promised.recovery_ms);
    if (theft->stage != THEFT_LOCKED || epoch_of(h) < theft->new_key_epoch) return;
    const struct cr_hash guardian = cr_account_keys_guardian(&h->view.context, &theft->victim);
    if (signing_key(h, &theft->victim) != theft->new_key ||
        cr_account_keys_is_locked(&h->view.context, &theft->victim) ||
        !cr_hash_equal(&guardian, &theft->guardian))
        violate(h, ORACLE_GUARDIAN, "%s has not got %s back, though it has reacted in time",
                name_of(h, &theft->guardian).text, name_of(h, &theft->victim).text);
    theft->stage = THEFT_NONE;
    h->tally->passed[ORACLE_GUARDIAN] += is_judged(h);
}

/* ---- seats ---- */

static void check_jail(struct history *h, const struct ended *ended, uint32_t seat)
{
    struct node *node = &h->net.nodes[seat];
    const struct cr_stake stake = stake_at(h->world, seat);
    const uint64_t limit = ended->promised.absent_epochs;
    const bool is_member = h->net.votes.stake[seat] > 0;
    const uint64_t absences = stake.totals.penalties[CR_VIOLATION_ABSENT];
    node->absent_epochs =
        is_member && node->seen == 0 && is_judged(h) ? node->absent_epochs + !h->net.ends_early : 0;
    if (limit > 0 && !h->net.ends_early && node->absent_epochs >= limit &&
        !cr_stake_is_barred(&stake))
        violate(h, ORACLE_JAIL, "v%u is not jailed after %" PRIu64 " epochs of absence",
                node->identity.name, node->absent_epochs);
    if (absences > node->absences && (!is_member || node->seen == h->net.rounds))
        violate(h, ORACLE_JAIL, "v%u is jailed, and was not absent", node->identity.name);
    node->absences = absences;
}

/* A seat that was taken in this epoch has had no time for READY. */
static void check_ready(struct history *h, uint32_t seat)
{
    enum { RECENT_MS_MAX = 5 * 60 * 1000 };
    const struct network *net = &h->net;
    const struct node *node = &net->nodes[seat];
    struct cr_seat holder;
    if (!has_feature(h, CR_FEATURE_LIVE_SEATS) || net->votes.stake[seat] > 0 ||
        votes_in(h->world, epoch_of(h)).stake[seat] == 0 || !find_holder(h, seat, false, &holder) ||
        !cr_hash_equal(&holder.id, &node->id))
        return;
    const uint64_t now_ms = net->agreed_ms == net->began_agreed_ms ? net->began_ms : net->now_ms;
    if (node->ready_ms == 0 || node->ready_ms + RECENT_MS_MAX <= now_ms)
        violate(h, ORACLE_READY, "v%u gets votes without a recent READY", node->identity.name);
    h->tally->passed[ORACLE_READY]++;
}

/* A new machine runs only if it was made ready. For keys or an address that the owner has not
 * named, the model assumes that it is not. Returns whether the seat has changed hands. */
static bool move_node(struct history *h, struct node *node, const struct cr_seat *holder)
{
    const struct identity identity = identity_of(&holder->profile);
    const bool is_new = !cr_hash_equal(&node->id, &holder->id);
    const bool moves = memcmp(&identity, &node->identity, sizeof identity) != 0;
    const bool changes = moves || !cr_hash_equal(&node->owner, &holder->owner);
    if (is_new) {
        *node = (struct node){.id = holder->id, .runs = h->has_node[identity.consensus]};
    } else if (moves && node->is_taken) {
        node->runs = node->may_return = false;
    } else if (identity.consensus != node->identity.consensus && !h->has_node[identity.consensus]) {
        node->may_return = node->is_owner_at_risk && (node->runs || node->may_return);
        node->runs = false;
    }
    node->identity = identity;
    node->owner = holder->owner;
    add_person(h, account_of_key(identity.consensus), identity.consensus);
    return changes && node->is_taken;
}

static void move_nodes(struct history *h, const struct cr_entry_committee *next)
{
    const struct cr_entry_committee *before = &h->net.votes;
    uint64_t handed = 0;
    uint32_t seats = 0;
    for (uint32_t seat = 0; seat < next->count; seat++) {
        struct cr_seat holder;
        const bool found = find_holder(h, seat, false, &holder);
        CR_ASSERT(found);
        if (!move_node(h, &h->net.nodes[seat], &holder) || seat >= before->count) continue;
        handed += before->stake[seat];
        seats += before->stake[seat] > 0;
    }
    if (cr_votes_members(before) < CR_VALIDATORS_LEAST ? seats > 1 : handed > faulty_of(before))
        violate(h, ORACLE_HANDOVER, "%" PRIu64 " of %" PRIu64 " votes change hands in one epoch",
                handed, cr_votes_total(before));
}

/* Starts nodes until a quorum runs: those that may return, or with `any` all. */
static bool gather_quorum(struct history *h, const struct cr_entry_committee *next, bool any)
{
    uint64_t down = 0;
    for (uint32_t seat = 0; seat < next->count; seat++)
        down += h->net.nodes[seat].runs ? 0 : next->stake[seat];
    for (uint32_t seat = 0; seat < next->count && down > faulty_of(next); seat++) {
        struct node *node = &h->net.nodes[seat];
        if (node->runs || next->stake[seat] == 0 || !(any || node->may_return)) continue;
        note(h, "  v%u is started, because the chain needs it", node->identity.name);
        node->runs = true;
        down -= next->stake[seat];
    }
    return down <= faulty_of(next);
}

void read_nodes(struct history *h)
{
    const struct cr_entry_committee next = votes_in(h->world, epoch_of(h));
    move_nodes(h, &next);
    if (!gather_quorum(h, &next, false)) {
        for (uint32_t seat = 0; seat < next.count; seat++)
            note(h, "    v%u has %" PRIu64 " votes%s", h->net.nodes[seat].identity.name,
                 next.stake[seat], h->net.nodes[seat].runs ? "" : ", and is down");
        violate(h, ORACLE_COMMIT, "epoch %" PRIu64 " has no quorum", epoch_of(h));
        (void)gather_quorum(h, &next, true);
    }
    if (h->net.votes.count > 0 && next.protocol != h->net.votes.protocol) h->tally->changeovers++;
    h->net.votes = next;
}

/* ---- all of it ---- */

static void renew_counts(struct history *h, const struct ended *ended)
{
    for (uint32_t i = 0; i < h->persons_count; i++) {
        struct person *person = &h->persons[i];
        person->free_bytes = person->free_count = 0;
        if (ended->promised.quota_window_ms != h->promised.quota_window_ms)
            person->counted_work = 0;
    }
}

void watch_closing(struct history *h)
{
    const struct ended ended = {h->promised, economy_of(h->world), epoch_of(h)};
    h->world->closing = true;
    watch_signals(h);
    commit_now(h);
    h->tally->epochs++;
    const uint32_t broken =
        is_protocol(h, CR_PROTOCOL_1)
            ? 0
            : cr_invariants_broken(&h->world->genesis, state_of(h), epoch_of(h));
    if (broken != 0)
        violate(h, ORACLE_CHECKS, "invariant %s is broken",
                cr_invariant_name((enum cr_invariant)__builtin_ctz(broken)));
    check_emission(h, &ended);
    check_unbonding(h, &ended);
    check_takeover(h, &ended);
    check_theft(h);
    check_contracts(h, false);
    for (uint32_t seat = 0; seat < h->net.votes.count; seat++) {
        check_jail(h, &ended, seat);
        check_ready(h, seat);
    }
    renew_counts(h, &ended);
    read_nodes(h);
}
