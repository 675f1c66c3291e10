/* SPDX-License-Identifier: Apache-2.0 */
/* parents.c: chooses the vertices that our next one references (docs/spec/proposing.md 4.4). */
#include "base/cover.h"
#include "core/core_internal.h"

enum { DRIFT_ROUNDS = 8 }; /* the age at which a heavy vertex needs slower rounds to be in time */

/* A reference promises the whole causal history of a vertex. Sync accepts vertices with gaps in it
 * (protocol 8.3). They must not be referenced: if no node has the missing vertices any more, every
 * commit that contains them would wait for ever. */
static bool is_complete(const struct cr_core *core, const struct cr_dag_vertex *v)
{
    if (core->dag.gap_round <= core->dag.gc_round || !v->gap) return true;
    CR_COVER(gap_not_referenced);
    return false;
}

/* The vertex of a slot. After an equivocation the one with most votes, then the lowest digest: the
 * list is in that order. */
static const struct cr_dag_vertex *find_vertex(const struct cr_core *core, uint32_t round,
                                               uint32_t author)
{
    const struct cr_dag_vertex *best = NULL;
    uint64_t best_stake = 0;
    const struct cr_dag_vertex *v = cr_dag_slot_first(&core->dag, round, author);
    for (; v != NULL; v = cr_dag_slot_next(&core->dag, v)) {
        if (v->state != CR_DAG_ACCEPTED || !is_complete(core, v)) continue;
        const uint64_t stake = cr_committee_stake_of(core->committee, &v->voters);
        if (best != NULL && stake <= best_stake) continue;
        if (best != NULL) CR_COVER(copy_with_more_votes);
        best = v;
        best_stake = stake;
    }
    return best;
}

struct parents {
    struct cr_authors authors;
    const struct cr_dag_vertex *of[CR_VALIDATORS_MAX]; /* NULL: not among them */
    struct cr_authors too_heavy;
    struct cr_load load;
};

static void set_parent(struct parents *parents, uint32_t author, const struct cr_dag_vertex *v)
{
    parents->of[author] = v;
    if (v != NULL)
        cr_authors_add(&parents->authors, author);
    else
        cr_authors_remove(&parents->authors, author);
}

static void try_parent(struct cr_core *core, struct parents *parents, uint32_t author,
                       const struct cr_dag_vertex *v, uint64_t growth)
{
    const bool is_taken = cr_load_take(core, &parents->load, v, growth);
    set_parent(parents, author, is_taken ? v : NULL);
    cr_authors_remove(&parents->too_heavy, author);
    if (!is_taken) cr_authors_add(&parents->too_heavy, author);
}

static bool vote_for_two_copies(const struct cr_core *core, const struct parents *parents,
                                uint32_t leader)
{
    const struct cr_dag_vertex *seen = NULL;
    for (uint32_t a = 0; a < core->validators_count; a++) {
        const struct cr_dag_vertex *p = parents->of[a];
        if (p == NULL || !cr_authors_has(&p->parents, leader)) continue;
        const struct cr_dag_vertex *copy = cr_dag_ref(&core->dag, p, leader);
        if (seen != NULL && seen != copy) return true;
        seen = copy;
    }
    return false;
}

/* The row `fast` is safe only if correct validators keep the leader clause (docs/spec/fast.md). If
 * our own key has signed two copies, we do not count as correct. */
static bool keep_clause(const struct cr_core *core, uint32_t round, const struct parents *parents)
{
    if (core->committee->row != CR_ROW_FAST || round < 3) return true;
    if (!cr_dag_round(&core->dag, round - 2)->variants) return true;
    for (uint32_t a = 0; a < core->validators_count; a++) {
        if (a != core->self && parents->of[a] != NULL && vote_for_two_copies(core, parents, a))
            return false;
    }
    return true;
}

static bool are_usable(const struct cr_core *core, uint32_t round, const struct parents *parents)
{
    return cr_core_quorum(core, &parents->authors) && keep_clause(core, round, parents);
}

/* Takes the parents of another vertex of this round. If a correct validator has skipped the round
 * before, they may be the only quorum that keeps the clause. */
static bool borrow_parents(struct cr_core *core, uint32_t round, struct parents *out)
{
    for (uint32_t author = 0; author < core->validators_count; author++) {
        const struct cr_dag_vertex *x = find_vertex(core, round, author);
        if (x == NULL) continue;
        cr_load_begin(core, round, &out->load);
        for (uint32_t a = 0; a < core->validators_count; a++) {
            try_parent(core, out, a,
                       cr_authors_has(&x->parents, a) ? cr_dag_ref(&core->dag, x, a) : NULL,
                       cr_load_growth(core, round));
        }
        if (are_usable(core, round, out)) return true;
    }
    return false;
}

/* The vertices of the round before that are within the limits, without those of equivocators. */
static void take_usual_parents(struct cr_core *core, uint32_t round, struct parents *out)
{
    cr_load_begin(core, round, &out->load);
    for (uint32_t i = 0; i < core->validators_count; i++) {
        const uint32_t a = (round + i) % core->validators_count; /* each comes first in turn */
        if (cr_dag_is_equivocator(&core->dag, a) && a != core->self) continue;
        try_parent(core, out, a, find_vertex(core, round - 1, a), 0);
    }
}

/* Parents of the round before. Heavy ones and equivocators only if there is no quorum without. */
static bool choose_parents(struct cr_core *core, uint32_t round, struct parents *out)
{
    const uint64_t growth = cr_load_growth(core, round);
    take_usual_parents(core, round, out);
    for (uint32_t a = 0; a < core->validators_count && !cr_core_quorum(core, &out->authors); a++) {
        if (!cr_authors_has(&out->too_heavy, a)) continue;
        try_parent(core, out, a, find_vertex(core, round - 1, a), growth);
        if (out->of[a] != NULL) CR_COVER(heavy_parent_needed_for_the_quorum);
    }
    for (uint32_t a = 0; a < core->validators_count && !cr_core_quorum(core, &out->authors); a++) {
        if (out->of[a] != NULL || !cr_dag_is_equivocator(&core->dag, a)) continue;
        try_parent(core, out, a, find_vertex(core, round - 1, a), growth);
        if (out->of[a] != NULL) CR_COVER(equivocator_needed_for_the_quorum);
        if (!keep_clause(core, round, out)) set_parent(out, a, NULL);
    }
    return are_usable(core, round, out) || borrow_parents(core, round, out);
}

static void add_old(struct cr_header *header, const struct cr_dag_vertex *v)
{
    CR_ASSERT(header->old_count < CR_OLD_PARENTS_MAX);
    header->old[header->old_count++] = (struct cr_ref){v->round, v->author, v->digest};
}

/* Vertices just above the horizon might fall below it before our vertex is committed. Early in an
 * epoch it stays at 0 for a gc depth of rounds. */
static uint32_t lowest_old_round(const struct cr_core *core)
{
    const uint32_t depth = core->config.gc_depth, leader_round = core->chain.leader_round;
    if (core->dag.gc_round > 0) return core->dag.gc_round + depth / 4 + 1;
    return leader_round + depth / 4 > depth ? leader_round + depth / 4 - depth + 1 : 1;
}

/* The highest vertex of an author below round - 1 that is not too heavy, unless it is in the
 * history of our vertices already, or too low. */
static const struct cr_dag_vertex *find_unreferenced(struct cr_core *core, uint32_t round,
                                                     uint32_t author, struct cr_load *load)
{
    const uint32_t lowest = lowest_old_round(core);
    uint32_t r = core->dag.last_round[author];
    if (r > round - 2) r = round - 2;
    for (; r >= lowest; r--) {
        const struct cr_dag_vertex *v = find_vertex(core, r, author);
        if (v == NULL) continue;
        if (cr_load_take(core, load, v, 0)) return v->in_own_history ? NULL : v;
        core->credit.holds_back |= r + DRIFT_ROUNDS <= round;
    }
    return NULL;
}

/* Our highest vertex below round - 1 without gaps. A vertex of an earlier run that sync has brought
 * back may have gaps until they are fetched or fall below the horizon. */
static const struct cr_dag_vertex *find_own(const struct cr_core *core, uint32_t round)
{
    for (uint32_t r = round - 2; r > core->dag.gc_round; r--) {
        const struct cr_dag_vertex *v = find_vertex(core, r, core->self);
        if (v != NULL) return v;
    }
    return NULL;
}

bool cr_parents_have_quorum(struct cr_core *core, uint32_t round)
{
    struct parents parents = {0};
    return choose_parents(core, round, &parents);
}

struct cr_authors cr_parents_too_heavy(struct cr_core *core, uint32_t round)
{
    struct parents parents = {0};
    take_usual_parents(core, round, &parents);
    return parents.too_heavy;
}

/* The highest timestamp that parents of a quorum have reached. */
static uint64_t time_of_quorum(const struct cr_core *core, const struct parents *parents)
{
    uint64_t highest_ms = 0;
    for (uint32_t a = 0; a < core->validators_count; a++) {
        if (parents->of[a] == NULL || parents->of[a]->timestamp_ms <= highest_ms) continue;
        const uint64_t ms = parents->of[a]->timestamp_ms;
        struct cr_authors reached = {0};
        for (uint32_t b = 0; b < core->validators_count; b++)
            if (parents->of[b] && parents->of[b]->timestamp_ms >= ms) cr_authors_add(&reached, b);
        if (cr_core_quorum(core, &reached)) highest_ms = ms;
    }
    return highest_ms;
}

bool cr_parents_choose(struct cr_core *core, uint32_t round, struct cr_header *header,
                       uint64_t *parents_ms)
{
    if (round == 1) {
        *parents_ms = core->chain.timestamp_ms;
        for (uint32_t a = 0; a < core->validators_count; a++) {
            cr_authors_add(&header->parents, a);
            header->parent_digests[a] = cr_committee_genesis_digest(core->committee, a);
        }
        return true;
    }
    struct parents parents = {0};
    if (!choose_parents(core, round, &parents)) return false;
    header->parents = parents.authors;
    *parents_ms = time_of_quorum(core, &parents);
    for (uint32_t a = 0; a < core->validators_count; a++)
        if (parents.of[a] != NULL) header->parent_digests[a] = parents.of[a]->digest;
    core->credit.holds_back = false;
    bool own = cr_authors_has(&header->parents, core->self);
    for (uint32_t a = 0; a < core->validators_count && round > 2; a++) {
        if (cr_authors_has(&header->parents, a)) continue;
        const struct cr_dag_vertex *v = NULL;
        if (a == core->self)
            v = find_own(core, round);
        else if (!cr_dag_is_equivocator(&core->dag, a))
            v = find_unreferenced(core, round, a, &parents.load);
        if (v != NULL) CR_COVER(old_parent);
        if (v != NULL) add_old(header, v);
        if (v != NULL && a == core->self) own = true;
    }
    if (!own) { /* valid with the horizon right below the parents (protocol 3.1) */
        CR_COVER(no_own_parent);
        header->gc_round = round - 2;
        header->old_count = 0;
    }
    return true;
}
