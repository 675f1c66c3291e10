/* SPDX-License-Identifier: Apache-2.0 */
#include "dag/dag.h"

#include <string.h>

#include "base/cover.h"
#include "dag/table.h"

/* For each author the pool holds one vertex per round of the window, `extra` further copies and
 * `missing` placeholders. Copies are needed because correct authors can each reference a different
 * one, for the two or three rounds until all know of the equivocation. Two full rounds of
 * placeholders are enough: when the missing vertices of one round arrive, their placeholders are
 * refunded, and together they add at most the round below. */
void cr_dag_init(struct cr_dag *dag, struct cr_arena *arena, uint32_t validators_count,
                 uint32_t window, uint64_t key)
{
    CR_ASSERT(validators_count > 0 && validators_count <= CR_VALIDATORS_MAX);
    CR_ASSERT(window >= 8 && (window & (window - 1)) == 0);
    const uint32_t extra = cr_max32(window, validators_count);
    const uint32_t missing = cr_max32(64, 2 * validators_count);
    const uint32_t pool = 1 + validators_count * (window + extra + missing);
    CR_ASSERT(pool <= UINT32_C(1) << CR_DAG_INDEX_BITS);

    uint32_t table = 1;
    while (table < 2 * pool)
        table *= 2;
    const size_t slots = (size_t)window * validators_count;
    const size_t refs = (size_t)pool * validators_count;
    *dag = (struct cr_dag){
        .validators_count = validators_count,
        .window = window,
        .pool_max = pool,
        .pool_end = 1,
        .extra_max = extra,
        .missing_max = missing,
        .key = key,
        .pool = cr_arena_take_raw(arena, pool, sizeof *dag->pool),
        .refs = cr_arena_take_raw(arena, refs, sizeof *dag->refs),
        .links = cr_arena_take_raw(arena, refs, sizeof *dag->links),
        .rounds = cr_arena_take(arena, window, sizeof *dag->rounds),
        .slots = cr_arena_take(arena, slots, sizeof *dag->slots),
        .table = cr_arena_take(arena, table, sizeof *dag->table),
        .table_mask = table - 1,
        .ready = cr_arena_take_raw(arena, pool, sizeof *dag->ready),
        .stack = cr_arena_take_raw(arena, pool, sizeof *dag->stack),
    };
}

void cr_dag_start_at(struct cr_dag *dag, uint32_t gc_round)
{
    CR_ASSERT(dag->accepted + dag->suspended + dag->missing == 0);
    dag->gc_round = gc_round;
    dag->highest = cr_max32(dag->highest, gc_round);
}

/* ---- the pool ---- */

static struct cr_dag_vertex *take_free(struct cr_dag *dag)
{
    if (dag->free_first != 0) {
        struct cr_dag_vertex *v = &dag->pool[dag->free_first];
        dag->free_first = v->round_next;
        return v;
    }
    CR_ASSERT(dag->pool_end < dag->pool_max); /* the quotas add up to the pool */
    struct cr_dag_vertex *v = &dag->pool[dag->pool_end];
    v->id = dag->pool_end++;
    return v;
}

static struct cr_dag_vertex *take(struct cr_dag *dag, uint32_t round, uint32_t author,
                                  const struct cr_hash *digest)
{
    struct cr_dag_vertex *v = take_free(dag);
    struct cr_dag_round *in = cr_dag_round(dag, round);
    *v = (struct cr_dag_vertex){.id = v->id,
                                .digest = *digest,
                                .round = round,
                                .author = author,
                                .state = CR_DAG_MISSING,
                                .round_next = in->first};
    in->first = cr_dag_index(v->id);
    cr_dag_table_add(dag, v);
    const size_t row = (size_t)cr_dag_index(v->id) * dag->validators_count;
    memset(&dag->refs[row], 0, dag->validators_count * sizeof dag->refs[0]);
    return v;
}

/* Frees the entry and advances its generation, so that stale ids resolve to NULL. */
static void give_back(struct cr_dag *dag, struct cr_dag_vertex *v)
{
    cr_dag_table_remove(dag, v);
    v->state = CR_DAG_FREE;
    v->id += UINT32_C(1) << CR_DAG_INDEX_BITS;
    v->round_next = dag->free_first;
    dag->free_first = cr_dag_index(v->id);
}

/* ---- missing vertices ---- */

static void enlist(struct cr_dag *dag, uint32_t *first, struct cr_dag_vertex *v)
{
    v->missing_next = *first;
    v->missing_prev = 0;
    if (*first != 0) dag->pool[*first].missing_prev = cr_dag_index(v->id);
    *first = cr_dag_index(v->id);
}

static void delist(struct cr_dag *dag, uint32_t *first, const struct cr_dag_vertex *v)
{
    if (v->missing_next != 0) dag->pool[v->missing_next].missing_prev = v->missing_prev;
    if (v->missing_prev != 0)
        dag->pool[v->missing_prev].missing_next = v->missing_next;
    else
        *first = v->missing_next;
}

static struct cr_dag_vertex *add_missing(struct cr_dag *dag, const struct cr_ref *ref,
                                         const struct cr_dag_arrival *arrival, uint32_t payer)
{
    struct cr_dag_vertex *v = take(dag, ref->round, ref->author, &ref->digest);
    v->charged = payer;
    v->source = arrival->source;
    v->ask_at_us = arrival->ask_at_us;

    struct cr_dag_round *round = cr_dag_round(dag, ref->round);
    enlist(dag, &round->missing, v);
    round->missing_count++;
    dag->missing_by[v->charged]++;
    dag->missing++;
    return v;
}

static void remove_missing(struct cr_dag *dag, struct cr_dag_vertex *v)
{
    struct cr_dag_round *round = cr_dag_round(dag, v->round);
    delist(dag, &round->missing, v);
    CR_ASSERT(round->missing_count > 0);
    CR_ASSERT(dag->missing_by[v->charged] > 0);
    round->missing_count--;
    dag->missing_by[v->charged]--;
    dag->missing--;
}

/* ---- arrival ---- */

/* The header's parent from `author`; false if there is none. */
static bool reference(const struct cr_header *header, uint32_t author, struct cr_ref *out)
{
    if (!cr_authors_has(&header->parents, author)) return false;
    *out = (struct cr_ref){header->round - 1, author, header->parent_digests[author]};
    return true;
}

static uint32_t new_missing(const struct cr_dag *dag, const struct cr_header *header)
{
    uint32_t count = 0;
    struct cr_ref ref;
    for (uint32_t a = 0; a < dag->validators_count; a++) {
        if (!reference(header, a, &ref) || ref.round <= dag->gc_round) continue;
        if (cr_dag_find(dag, ref.round, ref.author, &ref.digest) == NULL) count++;
    }
    for (uint32_t i = 0; i < header->old_count; i++) {
        const struct cr_ref *old = &header->old[i];
        if (old->round <= dag->gc_round) continue;
        if (cr_dag_find(dag, old->round, old->author, &old->digest) == NULL) count++;
    }
    return count;
}

struct claim {
    const struct cr_dag_vertex *missing; /* its entry, when something references it */
    uint32_t brings_up;                  /* missing vertices that it would add */
    bool copy;                           /* not the first of its slot */
    bool many;                           /* the slot already holds CR_VARIANTS_MAX copies */
    bool wanted;
    bool returning;
};

/* What an equivocator plants here must fit into our quota at a peer that needs it from us. */
static uint32_t copies_max(const struct cr_dag *dag, uint32_t payer, const struct claim *claim)
{
    if (dag->equivocal[payer] > dag->gc_round && !claim->returning) return dag->extra_max / 4;
    return claim->wanted ? dag->extra_max : dag->extra_max / 2;
}

static bool can_pay(const struct cr_dag *dag, uint32_t author, const struct claim *claim)
{
    const uint32_t missing = claim->wanted ? dag->missing_max : dag->missing_max / 2;
    const bool refund = claim->missing != NULL && claim->missing->charged == author;
    if (claim->copy && dag->extra[author] >= copies_max(dag, author, claim)) {
        CR_COVER(copies_of_an_author_at_their_limit);
        return false;
    }
    return dag->missing_by[author] + claim->brings_up - (refund ? 1 : 0) <= missing;
}

/* Returns validators_count if nobody can pay. */
static uint32_t payer_of(const struct cr_dag *dag, const struct cr_dag_arrival *arrival,
                         const struct claim *claim)
{
    const uint32_t n = dag->validators_count;
    const uint32_t author = arrival->header->author;
    for (uint32_t i = 0; i < n && claim->returning; i++) {
        if (can_pay(dag, (author + i) % n, claim)) return (author + i) % n;
    }
    if (claim->missing == NULL) {
        if (claim->many) CR_COVER(copies_of_a_slot_at_their_limit);
        if (!claim->many && can_pay(dag, author, claim)) return author;
        const bool other = arrival->source != author;
        return other && can_pay(dag, arrival->source, claim) ? arrival->source : n;
    }
    for (uint32_t i = 0; i < n; i++) {
        const uint32_t payer = (author + i) % n;
        const bool backs = payer == author || cr_authors_has(&claim->missing->backers, payer);
        if (backs && can_pay(dag, payer, claim)) return payer;
    }
    return n;
}

/* Counting missing references costs a lookup each, so first try assuming that all are missing. */
static uint32_t find_payer(const struct cr_dag *dag, const struct cr_dag_arrival *arrival)
{
    const struct cr_header *header = arrival->header;
    const struct cr_dag_vertex *v =
        cr_dag_find(dag, header->round, header->author, arrival->digest);
    const struct cr_dag_slot *slot = cr_dag_slot(dag, header->round, header->author);
    struct claim claim = {.missing = v,
                          .brings_up = cr_authors_count(&header->parents) + header->old_count,
                          .copy = slot->held > 0,
                          .many = slot->held >= CR_VARIANTS_MAX,
                          .wanted = v != NULL || arrival->returning,
                          .returning = arrival->returning};
    uint32_t payer = payer_of(dag, arrival, &claim);
    if (payer < dag->validators_count) return payer;
    claim.brings_up = new_missing(dag, header);
    payer = payer_of(dag, arrival, &claim);
    if (payer < dag->validators_count || !arrival->may_close) return payer;
    claim.wanted = true;
    return can_pay(dag, arrival->source, &claim) ? arrival->source : payer;
}

bool cr_dag_has_room(const struct cr_dag *dag, const struct cr_dag_arrival *arrival)
{
    const struct cr_header *header = arrival->header;
    if (!cr_dag_in_window(dag, header->round)) return false;
    return find_payer(dag, arrival) < dag->validators_count;
}

static void enter_slot(struct cr_dag *dag, struct cr_dag_vertex *v)
{
    struct cr_dag_slot *slot = cr_dag_slot(dag, v->round, v->author);
    uint32_t *at = &slot->first;
    while (*at != 0 && cr_hash_compare(&dag->pool[*at].digest, &v->digest) < 0)
        at = &dag->pool[*at].slot_next;
    v->slot_next = *at;
    *at = cr_dag_index(v->id);
    if (slot->held++ == 0) return;

    CR_COVER(second_copy_held);
    v->spare = true;
    dag->extra[v->payer]++;
    dag->equivocal[v->author] = cr_max32(dag->equivocal[v->author], v->round);
    cr_dag_round(dag, v->round)->variants = true;
}

/* If the only known source of a missing vertex was its author, which may withhold it for ever,
 * switch to another peer that has sent a child of it. */
static void retell(struct cr_dag_vertex *to, const struct cr_dag_arrival *arrival)
{
    if (to->state != CR_DAG_MISSING) return;
    if (to->source != to->author || arrival->source == to->author) return;
    to->source = arrival->source;
    to->asks = 0;
    to->ask_at_us = arrival->ask_at_us;
}

static void refer(struct cr_dag *dag, struct cr_dag_vertex *v, const struct cr_ref *ref,
                  const struct cr_dag_arrival *arrival)
{
    if (ref->round <= dag->gc_round) return;
    struct cr_dag_vertex *to = cr_dag_find(dag, ref->round, ref->author, &ref->digest);
    if (to == NULL)
        to = add_missing(dag, ref, arrival, v->payer);
    else
        retell(to, arrival);

    const uint32_t link = cr_dag_index(v->id) * dag->validators_count + ref->author; /* < 2^25 */
    dag->refs[link] = to->id;
    if (to->state == CR_DAG_ACCEPTED || ref->round <= arrival->wait_above) return;
    dag->links[link] = to->waiting;
    to->waiting = link + 1;
    v->waits++;
}

/* The authors that pay for the new vertex also pay for the missing vertices of its history, even
 * for those below a vertex that was accepted with a gap (sim/plans/gap-unpaid.plan). If a vertex
 * has these backers, all below it have them: each is entered at most once per backer. */
static void spread_backers(struct cr_dag *dag, const struct cr_dag_vertex *from)
{
    const struct cr_authors *backers = &from->backers;
    const bool gaps = dag->gap_round > dag->gc_round && dag->missing > 0;
    uint32_t depth = 0;
    dag->stack[depth++] = from->id;
    while (depth > 0) {
        const struct cr_dag_vertex *v = &dag->pool[cr_dag_index(dag->stack[--depth])];
        for (uint32_t a = 0; a < dag->validators_count; a++) {
            struct cr_dag_vertex *to = cr_dag_ref(dag, v, a);
            if (to == NULL || (to->state == CR_DAG_ACCEPTED && !gaps)) continue;
            const struct cr_authors more = cr_authors_without(*backers, &to->backers);
            if (cr_authors_is_empty(&more)) continue;
            to->backers = cr_authors_or(to->backers, backers);
            if (to->state == CR_DAG_MISSING) continue;
            CR_ASSERT(depth < dag->pool_max); /* each vertex once */
            dag->stack[depth++] = to->id;
        }
    }
}

static void push_ready(struct cr_dag *dag, const struct cr_dag_vertex *v)
{
    CR_ASSERT(dag->ready_count < dag->pool_max);
    dag->ready[(dag->ready_head + dag->ready_count++) % dag->pool_max] = v->id;
}

struct cr_dag_vertex *cr_dag_insert(struct cr_dag *dag, const struct cr_dag_arrival *arrival)
{
    const struct cr_header *header = arrival->header;
    CR_ASSERT(arrival->wait_above >= dag->gc_round);
    const uint32_t payer = find_payer(dag, arrival);
    CR_ASSERT(payer < dag->validators_count); /* the caller has checked cr_dag_has_room */
    struct cr_dag_vertex *v = cr_dag_find(dag, header->round, header->author, arrival->digest);
    if (v == NULL) {
        v = take(dag, header->round, header->author, arrival->digest);
    } else {
        CR_ASSERT(v->state == CR_DAG_MISSING);
        remove_missing(dag, v);
    }
    v->state = CR_DAG_SUSPENDED;
    v->body = arrival->body;
    v->timestamp_ms = header->timestamp_ms;
    v->parents = header->parents;
    v->payload = header->payload_count > 0;
    v->payload_bytes = header->payload_bytes;
    v->memory_bytes = arrival->memory_bytes;
    dag->memory_by[v->author] += v->memory_bytes;
    v->waits = arrival->holds;
    v->payer = payer;
    v->spare = false;
    dag->suspended++;
    enter_slot(dag, v);

    struct cr_ref ref;
    for (uint32_t a = 0; a < dag->validators_count; a++) {
        if (reference(header, a, &ref)) refer(dag, v, &ref, arrival);
    }
    for (uint32_t i = 0; i < header->old_count; i++) {
        cr_authors_add(&v->old, header->old[i].author);
        refer(dag, v, &header->old[i], arrival);
    }
    cr_authors_add(&v->backers, payer);
    cr_authors_add(&v->backers, v->author);
    spread_backers(dag, v);
    if (v->waits == 0) push_ready(dag, v);
    return v;
}

static void waited(struct cr_dag *dag, struct cr_dag_vertex *v)
{
    CR_ASSERT(v->state == CR_DAG_SUSPENDED);
    CR_ASSERT(v->waits > 0);
    if (--v->waits == 0) push_ready(dag, v);
    if (cr_dag_wants_bytes(v)) enlist(dag, &dag->refetch, v);
}

void cr_dag_unhold(struct cr_dag *dag, struct cr_dag_vertex *v)
{
    waited(dag, v);
}

/* Refunds the memory of a suspended vertex to its author. */
static void free_memory(struct cr_dag *dag, struct cr_dag_vertex *v)
{
    CR_ASSERT(dag->memory_by[v->author] >= v->memory_bytes);
    dag->memory_by[v->author] -= v->memory_bytes;
    v->memory_bytes = 0;
}

void cr_dag_strip(struct cr_dag *dag, struct cr_dag_vertex *v, uint32_t source)
{
    CR_ASSERT(v->state == CR_DAG_SUSPENDED && !v->header_only && v->waits > 0);
    free_memory(dag, v);
    v->header_only = true;
    v->source = source;
    v->asks = 0;
    v->ask_at_us = 0;
    v->waits++;
}

void cr_dag_refill(struct cr_dag *dag, struct cr_dag_vertex *v, uint32_t body,
                   uint32_t memory_bytes)
{
    CR_ASSERT(v->state == CR_DAG_SUSPENDED && v->header_only);
    if (cr_dag_wants_bytes(v)) delist(dag, &dag->refetch, v);
    v->header_only = false;
    v->body = body;
    v->memory_bytes = memory_bytes;
    dag->memory_by[v->author] += memory_bytes;
    waited(dag, v);
}

static void let_children_go(struct cr_dag *dag, struct cr_dag_vertex *v)
{
    while (v->waiting != 0) {
        const uint32_t link = v->waiting - 1;
        v->waiting = dag->links[link];
        waited(dag, &dag->pool[link / dag->validators_count]);
    }
}

void cr_dag_stop_waiting(struct cr_dag *dag, uint32_t from, uint32_t to)
{
    if (from <= dag->gc_round) from = dag->gc_round + 1;
    for (uint32_t round = from; round <= to; round++) {
        for (uint32_t i = cr_dag_round(dag, round)->first; i != 0; i = dag->pool[i].round_next)
            let_children_go(dag, &dag->pool[i]);
    }
}

struct cr_dag_vertex *cr_dag_next_ready(struct cr_dag *dag)
{
    while (dag->ready_count > 0) {
        const uint32_t id = dag->ready[dag->ready_head];
        dag->ready_head = (dag->ready_head + 1) % dag->pool_max;
        dag->ready_count--;
        struct cr_dag_vertex *v = cr_dag_get(dag, id);
        if (v != NULL) return v;
        CR_COVER(horizon_took_what_was_ready);
    }
    return NULL;
}

/* ---- acceptance ---- */

/* Vertices of the next round that were accepted before `v` count as not voting for it. */
static void count_votes(struct cr_dag *dag, struct cr_dag_vertex *v)
{
    if (cr_dag_in_window(dag, v->round + 1))
        v->nonvoters = cr_dag_round(dag, v->round + 1)->present;
    if (!cr_dag_in_window(dag, v->round - 1)) return;

    CR_ASSERT(dag->pool != NULL); /* for clang's analyzer */
    for (uint32_t a = 0; a < dag->validators_count; a++) {
        const struct cr_dag_vertex *choice =
            cr_authors_has(&v->parents, a) ? cr_dag_ref(dag, v, a) : NULL;
        struct cr_dag_vertex *b = cr_dag_slot_first(dag, v->round - 1, a);
        for (; b != NULL; b = cr_dag_slot_next(dag, b)) {
            if (b->state != CR_DAG_ACCEPTED) continue;
            cr_authors_add(b == choice ? &b->voters : &b->nonvoters, v->author);
        }
    }
}

static void note_gaps(struct cr_dag *dag, const struct cr_dag_vertex *v)
{
    for (uint32_t a = 0; a < dag->validators_count; a++) {
        const struct cr_dag_vertex *to = cr_dag_ref(dag, v, a);
        if (to == NULL || to->state == CR_DAG_ACCEPTED) continue;
        CR_COVER(gap);
        dag->gap_round = cr_max32(dag->gap_round, to->round);
    }
}

void cr_dag_accept(struct cr_dag *dag, struct cr_dag_vertex *v)
{
    CR_ASSERT(v->state == CR_DAG_SUSPENDED);
    CR_ASSERT(v->waits == 0);
    CR_ASSERT(v->round > dag->gc_round);
    free_memory(dag, v); /* from here on it is in the log, or on its way */
    v->state = CR_DAG_ACCEPTED;
    dag->suspended--;
    dag->accepted++;
    v->asked = (struct cr_authors){0};
    count_votes(dag, v);
    note_gaps(dag, v);
    cr_authors_add(&cr_dag_round(dag, v->round)->present, v->author);
    dag->highest = cr_max32(dag->highest, v->round);
    dag->last_round[v->author] = cr_max32(dag->last_round[v->author], v->round);
    let_children_go(dag, v);
}

/* ---- the horizon ---- */

void cr_dag_release(struct cr_dag *dag, struct cr_dag_vertex *v)
{
    struct cr_dag_round *round = cr_dag_round(dag, v->round);
    CR_ASSERT(v->round == dag->gc_round + 1);
    CR_ASSERT(round->first == cr_dag_index(v->id)); /* from the front of the list */
    round->first = v->round_next;

    switch (v->state) {
    case CR_DAG_MISSING: remove_missing(dag, v); break;
    case CR_DAG_SUSPENDED:
        if (cr_dag_wants_bytes(v)) delist(dag, &dag->refetch, v);
        free_memory(dag, v);
        dag->suspended--;
        break;
    case CR_DAG_ACCEPTED: dag->accepted--; break;
    case CR_DAG_FREE: CR_UNREACHABLE();
    }
    if (v->state != CR_DAG_MISSING && v->spare) dag->extra[v->payer]--;
    let_children_go(dag, v);
    give_back(dag, v);
}

void cr_dag_raise_horizon(struct cr_dag *dag)
{
    struct cr_dag_round *round = cr_dag_round(dag, dag->gc_round + 1);
    CR_ASSERT(round->first == 0);
    CR_ASSERT(round->missing_count == 0);
    for (uint32_t a = 0; a < dag->validators_count; a++)
        *cr_dag_slot(dag, dag->gc_round + 1, a) = (struct cr_dag_slot){0};
    *round = (struct cr_dag_round){0};
    dag->gc_round++;
    dag->highest = cr_max32(dag->highest, dag->gc_round);
}
