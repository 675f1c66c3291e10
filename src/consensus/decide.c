/* SPDX-License-Identifier: Apache-2.0 */
#include "consensus/decide.h"

#include <string.h>

#include "base/cover.h"

/* Rounds from a leader to the first round whose leaders can be its anchor (docs/spec/decisions.md
 * 5.3). */
enum { WAVE = 3 };

void cr_decider_init(struct cr_decider *decider, struct cr_arena *arena, struct cr_dag *dag,
                     const struct cr_committee *committee, const struct cr_schedule *schedule)
{
    *decider = (struct cr_decider){
        .dag = dag,
        .committee = committee,
        .schedule = schedule,
        .rounds = cr_arena_take(arena, dag->window, sizeof *decider->rounds),
    };
}

static struct cr_leader_round *at(const struct cr_decider *decider, uint32_t round)
{
    CR_ASSERT(cr_dag_in_window(decider->dag, round));
    return &decider->rounds[round & (decider->dag->window - 1)];
}

/* A new round, or one decided under another schedule, begins with nothing decided. */
static void prepare(struct cr_decider *decider, uint32_t round)
{
    struct cr_leader_round *leaders = at(decider, round);
    if (leaders->round == round && leaders->schedule == decider->schedule->number) return;
    if (leaders->round == round) CR_COVER(decisions_dropped_by_new_schedule);
    leaders->round = round;
    leaders->schedule = decider->schedule->number;
    leaders->count = cr_schedule_leaders(decider->schedule, round, leaders->order);
    memset(leaders->slots, 0, leaders->count * sizeof leaders->slots[0]);
}

static bool quorum(const struct cr_decider *decider, const struct cr_authors *set)
{
    return cr_committee_stake_of(decider->committee, set) >= decider->committee->quorum;
}

/* ---- certificates ---- */

static bool votes_for(const struct cr_dag *dag, const struct cr_dag_vertex *p,
                      const struct cr_dag_vertex *b)
{
    return cr_authors_has(&p->parents, b->author) && cr_dag_ref(dag, p, b->author) == b;
}

/* Whether the parents of x vote for two copies of b's slot. */
static bool exposes(const struct cr_dag *dag, const struct cr_dag_vertex *x,
                    const struct cr_dag_vertex *b)
{
    if (cr_dag_slot(dag, b->round, b->author)->held < 2) return false;
    const struct cr_dag_vertex *seen = NULL;
    for (uint32_t a = cr_authors_next(&x->parents, 0); a < CR_VALIDATORS_MAX;
         a = cr_authors_next(&x->parents, a + 1)) {
        const struct cr_dag_vertex *p = cr_dag_ref(dag, x, a);
        if (p == NULL || !cr_authors_has(&p->parents, b->author)) continue;
        const struct cr_dag_vertex *copy = cr_dag_ref(dag, p, b->author);
        if (copy == NULL || copy == seen) continue;
        if (seen != NULL) return true;
        seen = copy;
    }
    return false;
}

/* The leader clause: x exposes an equivocator, and still has its next vertex among its parents
 * (docs/spec/dag.md 3.4). */
static bool breaks_clause(const struct cr_dag *dag, const struct cr_dag_vertex *x,
                          const struct cr_dag_vertex *b)
{
    if (!cr_authors_has(&x->parents, b->author) || !exposes(dag, x, b)) return false;
    CR_COVER(leader_clause_broken);
    return true;
}

/* The stake of the parents of x that vote for b. The masks are exact unless an author equivocated
 * in the round between. In that case each parent is checked. */
static uint64_t count_votes(const struct cr_decider *decider, const struct cr_dag_vertex *x,
                            const struct cr_dag_vertex *b)
{
    const struct cr_dag *dag = decider->dag;
    CR_ASSERT(x->round == b->round + 2);
    struct cr_authors votes = cr_authors_and(x->parents, &b->voters);
    if (cr_dag_round(dag, b->round + 1)->variants) {
        CR_COVER(votes_counted_one_by_one);
        const struct cr_authors candidates = votes;
        for (uint32_t a = cr_authors_next(&candidates, 0); a < CR_VALIDATORS_MAX;
             a = cr_authors_next(&candidates, a + 1)) {
            const struct cr_dag_vertex *p = cr_dag_ref(dag, x, a);
            if (p == NULL || !votes_for(dag, p, b)) cr_authors_remove(&votes, a);
        }
    }
    return cr_committee_stake_of(decider->committee, &votes);
}

bool cr_decider_certifies(const struct cr_decider *decider, const struct cr_dag_vertex *x,
                          const struct cr_dag_vertex *b)
{
    if (count_votes(decider, x, b) < decider->committee->quorum) return false;
    return !breaks_clause(decider->dag, x, b);
}

bool cr_decider_accept(struct cr_decider *decider, const struct cr_dag_vertex *v)
{
    const struct cr_dag *dag = decider->dag;
    bool clean = true;
    if (v->round < 3 || !cr_dag_in_window(dag, v->round - 2)) return clean;
    const bool copies = cr_dag_round(dag, v->round - 2)->variants;
    for (uint32_t a = 0; a < dag->validators_count; a++) {
        struct cr_dag_vertex *b = cr_dag_slot_first(dag, v->round - 2, a);
        if (copies && b != NULL && breaks_clause(dag, v, b)) clean = false;
        for (; b != NULL; b = cr_dag_slot_next(dag, b)) {
            if (b->state != CR_DAG_ACCEPTED) continue;
            if (cr_decider_certifies(decider, v, b)) cr_authors_add(&b->certifiers, v->author);
        }
    }
    return clean;
}

/* ---- the row `fast` ---- */

static bool is_fast(const struct cr_decider *decider)
{
    return decider->committee->row == CR_ROW_FAST;
}

/* P: the stake whose votes a fast commit of b can do without. */
static uint64_t spare_stake(const struct cr_committee *committee, const struct cr_dag_vertex *b)
{
    return cr_min(committee->stake[b->author], committee->faulty);
}

static bool has_fast_commit(const struct cr_committee *committee, const struct cr_dag_vertex *b)
{
    const uint64_t votes = cr_committee_stake_of(committee, &b->voters);
    return votes >= committee->total - spare_stake(committee, b);
}

/* False: the parents of x prove that b has no fast commit at any node. */
static bool supports(const struct cr_decider *decider, const struct cr_dag_vertex *x,
                     const struct cr_dag_vertex *b)
{
    const struct cr_committee *committee = decider->committee;
    const uint64_t nonvotes =
        cr_committee_stake_of(committee, &x->parents) - count_votes(decider, x, b);
    if (breaks_clause(decider->dag, x, b)) return true;
    if (exposes(decider->dag, x, b)) return nonvotes <= committee->faulty;
    return nonvotes <= committee->faulty + spare_stake(committee, b);
}

struct sides {
    struct cr_authors supporters, opponents; /* an equivocator may be in both */
};

/* Among the vertices two rounds above b that have this stamp; 0: among all. */
static struct sides find_sides(const struct cr_decider *decider, const struct cr_dag_vertex *b,
                               uint32_t stamp)
{
    const struct cr_dag *dag = decider->dag;
    struct sides sides = {0};
    for (uint32_t a = 0; a < dag->validators_count; a++) {
        const struct cr_dag_vertex *x = cr_dag_slot_first(dag, b->round + 2, a);
        for (; x != NULL; x = cr_dag_slot_next(dag, x)) {
            if (x->state != CR_DAG_ACCEPTED || (stamp != 0 && x->stamp != stamp)) continue;
            cr_authors_add(supports(decider, x, b) ? &sides.supporters : &sides.opponents, a);
        }
    }
    return sides;
}

/* Whether no anchor can find a quorum of support for any copy, known or not. */
static bool is_unsupported(const struct cr_decider *decider, uint32_t round, uint32_t author)
{
    const struct cr_dag *dag = decider->dag;
    if (!cr_dag_in_window(dag, round + 2)) return false;
    if (!quorum(decider, &cr_dag_round(dag, round + 2)->present)) return false;
    const struct cr_dag_vertex *b = cr_dag_slot_first(dag, round, author);
    for (; b != NULL; b = cr_dag_slot_next(dag, b)) {
        if (b->state != CR_DAG_ACCEPTED) continue;
        const struct sides sides = find_sides(decider, b, 0);
        if (quorum(decider, &sides.opponents)) continue;
        CR_COVER(skip_prevented_by_support);
        return false;
    }
    return true;
}

/* What an anchor decides whose stamped history has no certificate. Copies ascend by digest. */
static struct cr_leader_slot judge_support(const struct cr_decider *decider, uint32_t round,
                                           uint32_t author, uint32_t stamp)
{
    const struct cr_dag_vertex *b = cr_dag_slot_first(decider->dag, round, author);
    for (; b != NULL; b = cr_dag_slot_next(decider->dag, b)) {
        if (b->state != CR_DAG_ACCEPTED) continue;
        const struct sides sides = find_sides(decider, b, stamp);
        if (!quorum(decider, &sides.supporters)) continue;
        CR_COVER(commit_by_support);
        return (struct cr_leader_slot){.decision = CR_DECISION_COMMIT, .vertex = b->id};
    }
    return (struct cr_leader_slot){.decision = CR_DECISION_SKIP};
}

/* ---- decisions ---- */

static void conflict(struct cr_decider *decider, const char *why)
{
    if (decider->conflict == NULL) decider->conflict = why;
}

/* The direct decision rule (docs/spec/decisions.md 5.2). The next round must have a quorum. */
static struct cr_leader_slot judge_direct(struct cr_decider *decider, uint32_t round,
                                          uint32_t author)
{
    const struct cr_dag *dag = decider->dag;
    struct cr_leader_slot verdict = {.direct = true};
    bool skip = true;

    const struct cr_dag_vertex *b = cr_dag_slot_first(dag, round, author);
    for (; b != NULL; b = cr_dag_slot_next(dag, b)) {
        if (b->state != CR_DAG_ACCEPTED) continue;
        if (skip && !quorum(decider, &b->nonvoters)) skip = false;
        const bool fast = is_fast(decider) && has_fast_commit(decider->committee, b);
        if (!fast && !quorum(decider, &b->certifiers)) continue;
        if (verdict.decision == CR_DECISION_COMMIT)
            conflict(decider, "two copies of one leader vertex are committed");
        verdict.decision = CR_DECISION_COMMIT;
        verdict.fast = fast;
        verdict.vertex = b->id;
    }
    if (skip && verdict.decision == CR_DECISION_COMMIT)
        conflict(decider, "one leader slot is both committed and skipped");
    if (skip && is_fast(decider)) skip = is_unsupported(decider, round, author);
    if (skip) verdict.decision = CR_DECISION_SKIP;
    return verdict;
}

static void decide_direct(struct cr_decider *decider, uint32_t round)
{
    const struct cr_dag *dag = decider->dag;
    struct cr_leader_round *leaders = at(decider, round);
    /* Both a certificate and a skip need a quorum in the next round. */
    if (!cr_dag_in_window(dag, round + 1)) return;
    if (!quorum(decider, &cr_dag_round(dag, round + 1)->present)) return;
    for (uint32_t i = 0; i < leaders->count; i++) {
        struct cr_leader_slot *slot = &leaders->slots[i];
        const struct cr_leader_slot now = judge_direct(decider, round, leaders->order[i]);
        if (now.decision == CR_DECISION_NONE) continue;
        if (slot->decision == CR_DECISION_NONE) {
            *slot = now;
            if (now.fast) CR_COVER(fast_commit);
            if (now.decision == CR_DECISION_COMMIT) CR_COVER(direct_commit);
            if (now.decision == CR_DECISION_SKIP) CR_COVER(direct_skip);
            continue;
        }
        if (slot->decision != now.decision || slot->vertex != now.vertex)
            conflict(decider, "a decision about a leader slot has changed");
    }
}

/* Is there a certificate for b among the stamped vertices two rounds up? */
static bool certified_in_history(const struct cr_decider *decider, const struct cr_dag_vertex *b,
                                 uint32_t stamp)
{
    const struct cr_dag *dag = decider->dag;
    for (uint32_t a = cr_authors_next(&b->certifiers, 0); a < CR_VALIDATORS_MAX;
         a = cr_authors_next(&b->certifiers, a + 1)) {
        const struct cr_dag_vertex *x = cr_dag_slot_first(dag, b->round + 2, a);
        for (; x != NULL; x = cr_dag_slot_next(dag, x)) {
            if (x->state != CR_DAG_ACCEPTED || x->stamp != stamp) continue;
            if (cr_decider_certifies(decider, x, b)) return true;
        }
    }
    return false;
}

static void decide_indirect(struct cr_decider *decider, uint32_t round,
                            struct cr_dag_vertex *anchor)
{
    struct cr_dag *dag = decider->dag;
    struct cr_leader_round *leaders = at(decider, round);
    uint32_t stamp = 0;
    for (uint32_t i = 0; i < leaders->count; i++) {
        struct cr_leader_slot *slot = &leaders->slots[i];
        if (slot->decision != CR_DECISION_NONE) continue;
        if (anchor->round > round + WAVE) CR_COVER(anchor_above_the_first_round);
        if (stamp == 0) {
            stamp = cr_dag_new_stamp(dag);
            cr_dag_stamp_history(dag, anchor, round + 2, stamp);
        }
        *slot = (struct cr_leader_slot){.decision = CR_DECISION_SKIP};
        const struct cr_dag_vertex *b = cr_dag_slot_first(dag, round, leaders->order[i]);
        for (; b != NULL; b = cr_dag_slot_next(dag, b)) {
            if (b->state != CR_DAG_ACCEPTED || !certified_in_history(decider, b, stamp)) continue;
            if (slot->decision == CR_DECISION_COMMIT)
                conflict(decider, "two copies of one leader vertex have certificates");
            *slot = (struct cr_leader_slot){.decision = CR_DECISION_COMMIT, .vertex = b->id};
        }
        if (slot->decision == CR_DECISION_SKIP && is_fast(decider))
            *slot = judge_support(decider, round, leaders->order[i], stamp);
        if (slot->decision == CR_DECISION_COMMIT) CR_COVER(indirect_commit);
        if (slot->decision == CR_DECISION_SKIP) CR_COVER(indirect_skip);
    }
}

/* The first slot of a round that is not skipped; NULL: all are. */
static const struct cr_leader_slot *first_open(const struct cr_decider *decider, uint32_t round)
{
    const struct cr_leader_round *leaders = at(decider, round);
    for (uint32_t i = 0; i < leaders->count; i++) {
        if (leaders->slots[i].decision != CR_DECISION_SKIP) return &leaders->slots[i];
    }
    return NULL;
}

/* Downward, so that the anchor of a round is decided before the round. The anchor of round r is the
 * first slot from round r + 3 on that is not skipped; where all of round r + 3 is skipped it is the
 * anchor of round r + 1. */
static void decide_all_indirect(struct cr_decider *decider, uint32_t lowest, uint32_t highest)
{
    uint32_t anchor = CR_DAG_NONE;
    for (uint32_t round = highest; round >= lowest; round--) {
        if (round + WAVE > highest) continue;
        const struct cr_leader_slot *open = first_open(decider, round + WAVE);
        if (open != NULL) anchor = open->vertex; /* none while undecided */
        if (anchor == CR_DAG_NONE) continue;
        struct cr_dag_vertex *v = cr_dag_get(decider->dag, anchor);
        CR_ASSERT(v != NULL);
        decide_indirect(decider, round, v);
    }
}

/* Coverage marks for the number of rounds above the lowest undecided round. */
static void note_depth(uint32_t depth)
{
    if (depth < WAVE - 1) return; /* nothing could be decided yet */
    if (depth == WAVE - 1) CR_COVER(undecided_depth_2);
    if (depth == WAVE) CR_COVER(undecided_depth_3);
    if (depth > WAVE && depth < 2 * WAVE) CR_COVER(undecided_depth_4);
    if (depth >= 2 * WAVE) CR_COVER(undecided_depth_6);
    if (depth >= 4 * WAVE) CR_COVER(undecided_depth_12);
}

/* The lowest round with a committed leader, when everything up to it is decided. */
static uint32_t deliverable(const struct cr_decider *decider, uint32_t lowest, uint32_t highest)
{
    for (uint32_t round = lowest; round <= highest; round++) {
        const struct cr_leader_round *leaders = at(decider, round);
        bool committed = false;
        for (uint32_t i = 0; i < leaders->count; i++) {
            if (leaders->slots[i].decision == CR_DECISION_NONE) {
                note_depth(highest - round);
                return 0;
            }
            if (leaders->slots[i].decision == CR_DECISION_COMMIT) committed = true;
        }
        if (committed) return round;
    }
    return 0;
}

uint32_t cr_decider_run(struct cr_decider *decider)
{
    const uint32_t lowest = decider->delivered + 1;
    const uint32_t highest = decider->dag->highest;
    if (decider->conflict != NULL) return 0;
    for (uint32_t round = lowest; round <= highest; round++) {
        prepare(decider, round);
        decide_direct(decider, round);
    }
    decide_all_indirect(decider, lowest, highest);
    if (decider->conflict != NULL) return 0;
    return deliverable(decider, lowest, highest);
}

void cr_decider_adopt(struct cr_decider *decider, const struct cr_ref *leaders, uint32_t count)
{
    uint32_t ids[CR_VALIDATORS_MAX] = {CR_DAG_NONE}; /* by author */
    CR_ASSERT(count > 0);
    const uint32_t last = leaders[0].round;
    for (uint32_t i = 0; i < count; i++) {
        const struct cr_dag_vertex *v =
            cr_dag_find(decider->dag, last, leaders[i].author, &leaders[i].digest);
        if (v == NULL || v->state != CR_DAG_ACCEPTED) return;
        ids[v->author] = v->id;
    }
    for (uint32_t round = decider->delivered + 1; round <= last; round++) {
        prepare(decider, round);
        struct cr_leader_round *in = at(decider, round);
        for (uint32_t i = 0; i < in->count; i++) {
            const uint32_t id = round == last ? ids[in->order[i]] : CR_DAG_NONE;
            if (in->slots[i].decision != CR_DECISION_NONE) continue;
            CR_COVER(slot_adopted);
            in->slots[i] = (struct cr_leader_slot){
                .decision = id != CR_DAG_NONE ? CR_DECISION_COMMIT : CR_DECISION_SKIP,
                .vertex = id};
        }
    }
}

uint32_t cr_decider_leaders(const struct cr_decider *decider, uint32_t round,
                            uint32_t ids[CR_VALIDATORS_MAX])
{
    const struct cr_leader_round *leaders = at(decider, round);
    CR_ASSERT(leaders->round == round);
    uint32_t count = 0;
    for (uint32_t i = 0; i < leaders->count; i++) {
        if (leaders->slots[i].decision == CR_DECISION_COMMIT)
            ids[count++] = leaders->slots[i].vertex;
    }
    CR_ASSERT(count > 0);
    return count;
}

void cr_decider_deliver(struct cr_decider *decider, uint32_t round)
{
    CR_ASSERT(round > decider->delivered);
    for (uint32_t r = decider->delivered + 1; r <= round; r++) {
        const struct cr_leader_round *leaders = at(decider, r);
        for (uint32_t i = 0; i < leaders->count; i++) {
            const struct cr_leader_slot *slot = &leaders->slots[i];
            CR_ASSERT(slot->decision != CR_DECISION_NONE);
            if (slot->decision == CR_DECISION_SKIP) {
                decider->skipped++;
                decider->skipped_by[leaders->order[i]]++;
                continue;
            }
            decider->committed_by[leaders->order[i]]++;
            decider->fast += slot->fast;
            if (slot->direct)
                decider->direct++;
            else
                decider->indirect++;
        }
    }
    decider->delivered = round;
}

enum cr_decision cr_decider_slot(const struct cr_decider *decider, uint32_t round, uint32_t author)
{
    if (!cr_dag_in_window(decider->dag, round)) return CR_DECISION_NONE;
    const struct cr_leader_round *leaders = at(decider, round);
    if (leaders->round != round || leaders->schedule != decider->schedule->number)
        return CR_DECISION_NONE;
    for (uint32_t i = 0; i < leaders->count; i++) {
        if (leaders->order[i] == author) return leaders->slots[i].decision;
    }
    return CR_DECISION_NONE;
}

static void check_certifiers(const struct cr_decider *decider, const struct cr_dag_vertex *b)
{
    const struct cr_dag *dag = decider->dag;
    struct cr_authors certifiers = {0};
    for (uint32_t a = 0; a < dag->validators_count; a++) {
        if (!cr_dag_in_window(dag, b->round + 2)) continue;
        const struct cr_dag_vertex *x = cr_dag_slot_first(dag, b->round + 2, a);
        for (; x != NULL; x = cr_dag_slot_next(dag, x)) {
            if (x->state == CR_DAG_ACCEPTED && cr_decider_certifies(decider, x, b))
                cr_authors_add(&certifiers, a);
        }
    }
    for (uint32_t i = 0; i < CR_AUTHOR_WORDS; i++)
        CR_ASSERT(certifiers.words[i] == b->certifiers.words[i]);
}

void cr_decider_check(const struct cr_decider *decider)
{
    const struct cr_dag *dag = decider->dag;
    for (uint32_t r = decider->delivered + 1; r <= dag->highest; r++) {
        for (uint32_t a = 0; a < dag->validators_count; a++) {
            const struct cr_dag_vertex *b = cr_dag_slot_first(dag, r, a);
            for (; b != NULL; b = cr_dag_slot_next(dag, b)) {
                if (b->state == CR_DAG_ACCEPTED) check_certifiers(decider, b);
            }
        }
    }
}
