/* SPDX-License-Identifier: Apache-2.0 */
#include "dag/dag.h"

#include <string.h>

#include "base/cover.h"
#include "dag/table.h"

/* The pool has an entry for each held vertex, one for a missing reference of each, and the
 * reserves. Two full rounds are enough for a reserve: when the missing vertices of one round
 * arrive, their entries are refunded, and together they add at most the round below. */
void cr_dag_init(struct cr_dag *dag, struct cr_arena *arena, const struct cr_dag_size *size,
                 uint64_t key)
{
    const uint32_t n = size->validators_count, window = size->window, slots = n * window;
    CR_ASSERT(n > 0 && n <= CR_VALIDATORS_MAX);
    CR_ASSERT(window >= 8 && window <= CR_ROUND_WINDOW && (window & (window - 1)) == 0);
    const uint32_t held =
        (uint32_t)cr_min(slots * (UINT64_C(1) + size->equivocators), CR_HELD_VERTICES_MAX);
    const uint32_t reserve = cr_max32(64, 2 * n);
    const uint32_t pool = 1 + 2 * held + n * reserve;
    CR_ASSERT(pool <= UINT32_C(1) << CR_DAG_INDEX_BITS);

    uint32_t table = 1;
    while (table < 2 * pool)
        table *= 2;
    *dag = (struct cr_dag){
        .validators_count = n,
        .window = window,
        .pool_max = pool,
        .pool_end = 1,
        .entry_bytes = (uint32_t)(sizeof(struct cr_dag_vertex) + 2 * sizeof(uint32_t) * n),
        .copies_max = held - slots,
        .reserve_max = reserve,
        .key = key,
        .table_mask = table - 1,
    };
    dag->rounds = cr_arena_take(arena, window, sizeof *dag->rounds);
    dag->slots = cr_arena_take(arena, slots, sizeof *dag->slots);
    dag->table = cr_arena_take(arena, table, sizeof *dag->table);
    dag->ready = cr_arena_take_raw(arena, pool, sizeof *dag->ready);
    dag->pool = cr_arena_take_raw(arena, pool, dag->entry_bytes);
    dag->stack = cr_arena_take_raw(arena, pool, sizeof *dag->stack);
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
        struct cr_dag_vertex *v = cr_dag_at(dag, dag->free_first);
        dag->free_first = v->round_next;
        return v;
    }
    CR_ASSERT(dag->pool_end < dag->pool_max); /* see cr_dag_init */
    struct cr_dag_vertex *v = cr_dag_at(dag, dag->pool_end);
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
    memset(v->refs, 0, dag->validators_count * sizeof v->refs[0]);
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
    if (*first != 0) cr_dag_at(dag, *first)->missing_prev = cr_dag_index(v->id);
    *first = cr_dag_index(v->id);
}

static void delist(struct cr_dag *dag, uint32_t *first, const struct cr_dag_vertex *v)
{
    if (v->missing_next != 0) cr_dag_at(dag, v->missing_next)->missing_prev = v->missing_prev;
    if (v->missing_prev != 0)
        cr_dag_at(dag, v->missing_prev)->missing_next = v->missing_next;
    else
        *first = v->missing_next;
}

static struct cr_dag_vertex *add_missing(struct cr_dag *dag, const struct cr_ref *ref,
                                         const struct cr_dag_arrival *arrival, uint32_t reserve)
{
    struct cr_dag_vertex *v = take(dag, ref->round, ref->author, &ref->digest);
    v->reserve = reserve;
    v->source = arrival->source;
    v->ask_at_us = arrival->ask_at_us;

    struct cr_dag_round *round = cr_dag_round(dag, ref->round);
    enlist(dag, &round->missing, v);
    round->missing_count++;
    if (reserve != CR_VALIDATORS_MAX) dag->reserve_used[reserve]++;
    dag->missing++;
    return v;
}

static void remove_missing(struct cr_dag *dag, struct cr_dag_vertex *v)
{
    struct cr_dag_round *round = cr_dag_round(dag, v->round);
    delist(dag, &round->missing, v);
    CR_ASSERT(round->missing_count > 0);
    round->missing_count--;
    if (v->reserve != CR_VALIDATORS_MAX) dag->reserve_used[v->reserve]--;
    dag->missing--;
}

/* ---- arrival ---- */

static void enter_slot(struct cr_dag *dag, struct cr_dag_vertex *v)
{
    struct cr_dag_slot *slot = cr_dag_slot(dag, v->round, v->author);
    uint32_t *at = &slot->first;
    while (*at != 0 && cr_hash_compare(&cr_dag_at(dag, *at)->digest, &v->digest) < 0)
        at = &cr_dag_at(dag, *at)->slot_next;
    v->slot_next = *at;
    *at = cr_dag_index(v->id);
    if (slot->held++ == 0) return;

    CR_COVER(second_copy_held);
    dag->copies++;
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

static void refer(struct cr_dag *dag, struct cr_dag_vertex *v, struct cr_dag_vertex *to,
                  uint32_t wait_above)
{
    v->refs[to->author] = to->id;
    if (to->state == CR_DAG_ACCEPTED || to->round <= wait_above) return;
    v->refs[dag->validators_count + to->author] = to->waiting;
    to->waiting = cr_dag_index(v->id) * CR_VALIDATORS_MAX + to->author + 1; /* < 2^25 */
    v->waits++;
}

/* The references of a vertex that have no entry, highest round first. */
struct absent {
    uint32_t count;
    struct cr_ref refs[CR_VALIDATORS_MAX];
};

static void link_known(struct cr_dag *dag, struct cr_dag_vertex *v, const struct cr_ref *ref,
                       const struct cr_dag_arrival *arrival, struct absent *absent)
{
    if (ref->round <= dag->gc_round || v->refs[ref->author] != CR_DAG_NONE) return;
    struct cr_dag_vertex *to = cr_dag_find(dag, ref->round, ref->author, &ref->digest);
    if (to != NULL) {
        retell(to, arrival);
        refer(dag, v, to, arrival->wait_above);
        return;
    }
    uint32_t at = absent->count++;
    for (; at > 0 && absent->refs[at - 1].round < ref->round; at--)
        absent->refs[at] = absent->refs[at - 1];
    absent->refs[at] = *ref;
}

/* The highest reference comes first. If that one is invented, the vertex waits, or has a gap, for
 * as long as it would with all of them. */
static void link_absent(struct cr_dag *dag, struct cr_dag_vertex *v, const struct absent *absent,
                        const struct cr_dag_arrival *arrival)
{
    v->unlinked_round = 0;
    for (uint32_t i = 0; i < absent->count; i++) {
        const struct cr_dag_vertex *own = cr_dag_get(dag, v->own_missing);
        const bool is_own = own == NULL || own->state != CR_DAG_MISSING;
        if (!is_own && dag->reserve_used[v->author] == dag->reserve_max) {
            CR_COVER(reserve_used_up);
            v->unlinked_round = absent->refs[i].round;
            return;
        }
        struct cr_dag_vertex *to =
            add_missing(dag, &absent->refs[i], arrival, is_own ? CR_VALIDATORS_MAX : v->author);
        if (is_own) v->own_missing = to->id;
        refer(dag, v, to, arrival->wait_above);
    }
}

/* An author can withhold a vertex until the requests for it have become rare, and then show it to
 * one node. So each new backer is asked soon, whatever it has answered before. */
static void add_backers(const struct cr_dag *dag, struct cr_dag_vertex *to,
                        const struct cr_authors *more, uint64_t ask_at_us)
{
    to->backers = cr_authors_or(to->backers, more);
    if (cr_dag_has_bytes(to)) return;
    to->asked = cr_authors_without(to->asked, more);
    if (to->asks <= dag->validators_count) return;
    CR_COVER(new_backer_asked_soon);
    to->asks = dag->validators_count - 1;
    to->ask_at_us = cr_min(to->ask_at_us, ask_at_us);
}

/* The backers of a new vertex also back the missing vertices of its history, even those below a
 * vertex that was accepted with a gap. If a vertex has these backers, all below it have them: each
 * is entered at most once per backer. */
static void spread_backers(struct cr_dag *dag, const struct cr_dag_vertex *from, uint64_t ask_at_us)
{
    const struct cr_authors *backers = &from->backers;
    const bool gaps = dag->gap_round > dag->gc_round && dag->missing > 0;
    uint32_t depth = 0;
    dag->stack[depth++] = from->id;
    while (depth > 0) {
        const struct cr_dag_vertex *v = cr_dag_at(dag, cr_dag_index(dag->stack[--depth]));
        for (uint32_t a = 0; a < dag->validators_count; a++) {
            struct cr_dag_vertex *to = cr_dag_ref(dag, v, a);
            if (to == NULL || (to->state == CR_DAG_ACCEPTED && !gaps)) continue;
            const struct cr_authors more = cr_authors_without(*backers, &to->backers);
            if (cr_authors_is_empty(&more)) continue;
            add_backers(dag, to, &more, ask_at_us);
            if (to->state == CR_DAG_MISSING) continue;
            CR_ASSERT(depth < dag->pool_max); /* each vertex once */
            dag->stack[depth++] = to->id;
        }
    }
}

static void link_references(struct cr_dag *dag, struct cr_dag_vertex *v,
                            const struct cr_dag_arrival *arrival)
{
    const struct cr_header *header = arrival->header;
    struct absent absent;
    absent.count = 0;
    for (uint32_t a = 0; a < dag->validators_count; a++) {
        if (!cr_authors_has(&header->parents, a)) continue;
        const struct cr_ref parent = {header->round - 1, a, header->parent_digests[a]};
        link_known(dag, v, &parent, arrival, &absent);
    }
    for (uint32_t i = 0; i < header->old_count; i++)
        link_known(dag, v, &header->old[i], arrival, &absent);
    link_absent(dag, v, &absent, arrival);
    spread_backers(dag, v, arrival->ask_at_us);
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
    CR_ASSERT(cr_dag_has_room(dag, header->round, header->author));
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
    v->source = arrival->source;
    dag->suspended++;
    enter_slot(dag, v);
    for (uint32_t i = 0; i < header->old_count; i++)
        cr_authors_add(&v->old, header->old[i].author);
    cr_authors_add(&v->backers, v->author);
    link_references(dag, v, arrival);
    if (v->waits == 0) push_ready(dag, v);
    return v;
}

static void waited(struct cr_dag *dag, struct cr_dag_vertex *v)
{
    CR_ASSERT(v->state == CR_DAG_SUSPENDED);
    CR_ASSERT(v->waits > 0);
    if (--v->waits == 0) push_ready(dag, v);
    if (cr_dag_is_wanted(v)) enlist(dag, &dag->refetch, v);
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

void cr_dag_strip(struct cr_dag *dag, struct cr_dag_vertex *v)
{
    CR_ASSERT(v->state == CR_DAG_SUSPENDED && !v->header_only && v->waits > 0);
    free_memory(dag, v);
    v->header_only = true;
    v->asks = 0;
    v->asked = (struct cr_authors){0};
    v->ask_at_us = 0;
    v->waits++;
}

/* A gap that has no entry ends when the horizon passes it. */
static void note_gaps(struct cr_dag *dag, struct cr_dag_vertex *v)
{
    if (v->unlinked_round <= dag->gc_round) v->unlinked_round = 0;
    if (v->unlinked_round != 0) CR_COVER(gap_without_an_entry);
    dag->gap_round = cr_max32(dag->gap_round, v->unlinked_round);
    for (uint32_t a = 0; a < dag->validators_count; a++) {
        const struct cr_dag_vertex *to = cr_dag_ref(dag, v, a);
        if (to == NULL || to->state == CR_DAG_ACCEPTED) continue;
        CR_COVER(gap);
        dag->gap_round = cr_max32(dag->gap_round, to->round);
    }
    if (cr_dag_is_wanted(v)) enlist(dag, &dag->refetch, v);
}

bool cr_dag_refill(struct cr_dag *dag, struct cr_dag_vertex *v,
                   const struct cr_dag_arrival *arrival, bool may_wait)
{
    if (cr_dag_is_wanted(v)) delist(dag, &dag->refetch, v);
    if (v->state == CR_DAG_ACCEPTED) {
        struct cr_dag_arrival patient = *arrival;
        patient.wait_above = v->round; /* it waits for nothing any more */
        link_references(dag, v, &patient);
        note_gaps(dag, v);
        return false;
    }
    CR_ASSERT(v->header_only);
    if (v->unlinked_round != 0) link_references(dag, v, arrival);
    if (v->unlinked_round > arrival->wait_above || (v->waits > 1 && !may_wait)) {
        if (cr_dag_is_wanted(v)) enlist(dag, &dag->refetch, v);
        return false;
    }
    v->header_only = v->has_head = false;
    v->body = arrival->body;
    v->memory_bytes = arrival->memory_bytes;
    dag->memory_by[v->author] += v->memory_bytes;
    waited(dag, v);
    return true;
}

static void let_children_go(struct cr_dag *dag, struct cr_dag_vertex *v)
{
    while (v->waiting != 0) {
        const uint32_t link = v->waiting - 1;
        struct cr_dag_vertex *child = cr_dag_at(dag, link / CR_VALIDATORS_MAX);
        v->waiting = child->refs[dag->validators_count + link % CR_VALIDATORS_MAX];
        waited(dag, child);
    }
}

void cr_dag_stop_waiting(struct cr_dag *dag, uint32_t from, uint32_t to)
{
    if (from <= dag->gc_round) from = dag->gc_round + 1;
    for (uint32_t round = from; round <= to; round++) {
        for (uint32_t i = cr_dag_round(dag, round)->first; i != 0;
             i = cr_dag_at(dag, i)->round_next)
            let_children_go(dag, cr_dag_at(dag, i));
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

    if (cr_dag_is_wanted(v)) delist(dag, &dag->refetch, v);
    switch (v->state) {
    case CR_DAG_MISSING: remove_missing(dag, v); break;
    case CR_DAG_SUSPENDED:
        free_memory(dag, v);
        dag->suspended--;
        break;
    case CR_DAG_ACCEPTED: dag->accepted--; break;
    case CR_DAG_FREE: CR_UNREACHABLE();
    }
    let_children_go(dag, v);
    give_back(dag, v);
}

void cr_dag_raise_horizon(struct cr_dag *dag)
{
    struct cr_dag_round *round = cr_dag_round(dag, dag->gc_round + 1);
    CR_ASSERT(round->first == 0);
    CR_ASSERT(round->missing_count == 0);
    for (uint32_t a = 0; a < dag->validators_count; a++) {
        struct cr_dag_slot *slot = cr_dag_slot(dag, dag->gc_round + 1, a);
        if (slot->held > 1) dag->copies -= slot->held - 1;
        *slot = (struct cr_dag_slot){0};
    }
    *round = (struct cr_dag_round){0};
    dag->gc_round++;
    dag->highest = cr_max32(dag->highest, dag->gc_round);
    for (uint32_t i = dag->refetch; i != 0; i = cr_dag_at(dag, i)->missing_next) {
        struct cr_dag_vertex *v = cr_dag_at(dag, i);
        if (v->state != CR_DAG_ACCEPTED || v->unlinked_round > dag->gc_round) continue;
        delist(dag, &dag->refetch, v);
        v->unlinked_round = 0;
    }
}
