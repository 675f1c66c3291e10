/* SPDX-License-Identifier: Apache-2.0 */
/* trials.c: after the steps the honest side tries to lock a key, to reach its money and to
 * change a setting, under the settings and quotas that the history has left. The hostile side keeps
 * its habits, and nodes that are down stay down. */
#include "ledger/governance/admission.h"
#include "ledger/governance/decider.h"
#include "tests/search/search.h"

enum {
    STILL_EPOCHS_MAX = 10, /* in a row in which the votes do not change */
    EPOCHS_MAX = 400,      /* votes move by a third in an epoch, and have 63 bits */
    TAKEOVER_EPOCHS_MAX = 40,
};

/* The history has left no honest majority, so the trials get one: hostile and lost keys become
 * honest, and guardians lift their locks. */
static void reconcile(struct history *h, const char *reason)
{
    note(h, "  all keys become honest: %s", reason);
    h->tally->reconciled += !h->is_reconciled;
    h->is_reconciled = true;
    h->habits_count = 0;
    for (uint32_t key = 0; key < h->keys_count; key++)
        h->holders[key] = HONEST;
    for (uint32_t i = 0; i < h->persons_count; i++) {
        const struct cr_op unlock = {.type = CR_OP_KEY, .to = h->persons[i].id, .flags = {0, true}};
        if (cr_account_keys_is_locked(&h->view.context, &unlock.to))
            (void)act_honestly(h, cr_account_keys_guardian(&h->view.context, &unlock.to), &unlock);
    }
}

static bool has_hostile_third(const struct history *h)
{
    uint64_t votes = 0;
    for (uint32_t seat = 0; seat < h->net.votes.count; seat++)
        if (can_act(h, HOSTILE, &h->net.nodes[seat].owner)) votes += h->net.votes.stake[seat];
    return votes > faulty_of(&h->net.votes);
}

void pursue(struct history *h, enum oracle oracle, const char *goal,
            bool (*push)(struct history *h, void *context), void *context)
{
    note(h, "trial: %s", goal);
    for (uint32_t epochs = 0, still = 0; !push(h, context); epochs++) {
        const struct cr_entry_committee before = h->net.votes;
        if (still == STILL_EPOCHS_MAX || epochs == EPOCHS_MAX) {
            if (h->habits_count == 0 || !has_hostile_third(h))
                violate(h, oracle, "the honest side fails for %u epochs to %s", epochs, goal);
            reconcile(h, "the hostile side owns more than F, and could stop the chain anyway");
            epochs = still = 0;
        }
        finish_epoch(h, PACE_IDLE);
        bool has_moved = false;
        for (uint32_t seat = 0; seat < h->net.votes.count; seat++)
            has_moved |= h->net.votes.stake[seat] != (seat < before.count ? before.stake[seat] : 0);
        still = has_moved ? 0 : still + 1;
    }
    h->tally->passed[oracle]++;
}

/* ---- the way to the deciding account ---- */

static _Noreturn void give_up(struct history *h)
{
    note(h, "no verdict: no set of keys can decide soon");
    h->tally->undecided++;
    longjmp(h->end, 1);
}

static bool is_takeover_pending(const struct history *h)
{
    const struct cr_hash heir = account_of_key(RESERVE);
    struct cr_takeover takeover;
    return cr_decider_find_takeover(state_of(h), &takeover) &&
           cr_hash_equal(&takeover.decider, &heir);
}

static void reach_decider(struct history *h)
{
    const struct cr_hash *decider = &h->view.settings.decider, validators = cr_validators_group();
    const struct cr_op takeover = {
        .type = CR_OP_DECIDER, .to = account_of_key(RESERVE), .other = account_of_key(RESERVE)};
    for (uint32_t epochs = 0, overdue = 0; !can_rely_on(h, decider); epochs++) {
        if (can_act(h, HOSTILE, decider) || !can_rely_on(h, &validators)) {
            if (h->is_reconciled && epochs > 2) give_up(h);
            reconcile(h, "the honest side controls neither the deciding account nor a takeover");
        } else if (!is_takeover_pending(h)) {
            (void)act_honestly(h, validators, &takeover);
        } else if (epochs >= TAKEOVER_EPOCHS_MAX) {
            if (h->is_reconciled) give_up(h);
            reconcile(h, "the takeover is pending, but takes too many epochs for the search");
        }
        overdue += !is_takeover_pending(h) || h->net.now_ms >= h->takeover_due_ms;
        if (overdue > STILL_EPOCHS_MAX)
            violate(h, ORACLE_DECIDE, "the validators cannot replace a lost deciding account");
        finish_epoch(h, PACE_IDLE);
    }
}

enum cr_result decide(struct history *h, const struct cr_op *op)
{
    reach_decider(h);
    return act_honestly(h, h->view.settings.decider, op);
}

/* ---- trials ---- */

static bool push_decimals(struct history *h, void *context)
{
    const uint64_t *wanted = context;
    struct action a = {.op.type = CR_OP_SETTINGS};
    if (h->view.settings.token_decimals == *wanted) return true;
    add_setting(&a, cr_setting_named("token_decimals"), *wanted);
    (void)decide(h, &a.op);
    return false;
}

static bool push_protocol(struct history *h, void *context)
{
    struct action a = {.op.type = CR_OP_SETTINGS};
    (void)context;
    if (is_protocol(h, h->plan->protocol)) return true;
    h->signals = true;
    add_setting(&a, cr_setting_named("protocol"), h->plan->protocol);
    (void)decide(h, &a.op);
    return false;
}

/* A new epoch renews what the honest side has used of its own allowance. */
static void try_lock(struct history *h)
{
    note(h, "trial: lock a stolen key");
    if (h->theft.stage == THEFT_NONE) finish_epoch(h, PACE_IDLE);
    for (uint32_t i = 0, first = draw(h, h->persons_count);
         i < h->persons_count && h->theft.stage == THEFT_NONE; i++)
        (void)steal_key(h, h->persons[(first + i) % h->persons_count].id, true);
    for (uint32_t i = draw(h, 3); i > 0 && h->theft.stage == THEFT_OPEN; i--) {
        defend_before(h, h->net.rounds - h->net.round, 0);
        finish_epoch(h, PACE_IDLE);
    }
    defend_victim(h);
    while (h->theft.stage == THEFT_LOCKED)
        finish_epoch(h, PACE_IDLE);
}

/* Whatever they do, these transactions must get past fees and quotas. */
static void try_protected(struct history *h)
{
    const struct node *node = &h->net.nodes[draw(h, h->net.votes.count)];
    const struct cr_op claim = {.type = one_in(h, 2) ? CR_OP_CLAIM : CR_OP_WITHDRAW,
                                .to = node->id};
    const struct cr_hash user = own_account(h, HONEST);
    struct action lock = {.op = {.type = CR_OP_KEY, .to = user, .flags = {true}}};
    struct cr_seat next;
    note(h, "trial: reach one's own money and lock one's own key");
    if (can_rely_on(h, &node->owner) && find_holder(h, seat_of(h, &node->id), true, &next) &&
        cr_hash_equal(&next.owner, &node->owner)) {
        const enum cr_result result = act_honestly(h, node->owner, &claim);
        if (cr_result_leaves_id_usable(result) && !has_spent_allowance(h))
            violate(h, ORACLE_WITHDRAW, "the owner of v%u gets %s", node->identity.name,
                    cr_result_label(result));
    }
    if (signing_key(h, &user) == NO_KEY || !cr_accounts_has(state_of(h), &user) ||
        !can_rely_on(h, &user))
        return;
    set_new_key(h, &lock, new_key(h, HONEST), &user);
    const enum cr_result result = act_honestly(h, user, &lock.op);
    if (cr_result_leaves_id_usable(result) && !has_spent_allowance(h))
        violate(h, ORACLE_GUARDIAN, "%s locks itself and gets %s", name_of(h, &user).text,
                cr_result_label(result));
}

static uint32_t count_proposals(const struct history *h, const struct cr_hash *proposer)
{
    struct cr_group_proposal proposal;
    uint32_t count = 0;
    for (uint64_t slot = 0; cr_proposals_find_open(state_of(h), slot, &proposal); slot++)
        count += cr_hash_equal(&proposal.proposer, proposer);
    return count;
}

/* A member whose places are all taken withdraws what it has proposed. */
static void try_propose(struct history *h)
{
    for (uint32_t i = 0; i < h->persons_count; i++) {
        const struct cr_hash *member = &h->persons[i].id;
        if (cr_proposals_count_open(state_of(h)) < CR_OPEN_PER_PROPOSER_MAX) return;
        if (count_proposals(h, member) < CR_OPEN_PER_PROPOSER_MAX || !can_rely_on(h, member))
            continue;
        note(h, "trial: %s makes room for a proposal", name_of(h, member).text);
        if (!withdraw_proposals(h, member)) continue;
        if (count_proposals(h, member) == CR_OPEN_PER_PROPOSER_MAX)
            violate(h, ORACLE_PROPOSE, "%s has withdrawn all its proposals, and has no place",
                    name_of(h, member).text);
        h->tally->passed[ORACLE_PROPOSE]++;
    }
}

bool run_account_trials(struct history *h)
{
    begin_part(h, PARTS + 2);
    if (!is_judged(h)) {
        h->signals = true;
        for (uint32_t i = 0; i < STILL_EPOCHS_MAX && !is_judged(h); i++)
            finish_epoch(h, PACE_IDLE);
        if (!is_judged(h)) violate(h, ORACLE_CHECKS, "the chain does not change over");
    }
    try_lock(h);
    try_protected(h);
    try_propose(h);
    finish_epoch(h, PACE_IDLE); /* a key that has locked itself is replaced then */
    if (cr_hash_is_zero(&h->view.settings.decider)) return false;
    uint64_t decimals = (h->view.settings.token_decimals + 1) % 9;
    pursue(h, ORACLE_DECIDE, "change a setting", push_decimals, &decimals);
    if (!is_protocol(h, h->plan->protocol))
        pursue(h, ORACLE_DECIDE, "change the protocol", push_protocol, NULL);
    return true;
}
