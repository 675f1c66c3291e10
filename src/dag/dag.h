/* SPDX-License-Identifier: Apache-2.0 */
/* dag.h: the vertices above the horizon: their references, missing ancestors and votes.
 *
 * The DAG knows authors and rounds, but neither stake nor time nor messages: consensus/ decides on
 * it, core/ feeds and cleans it. A vertex is *missing* (somebody referenced it), then *suspended*
 * (we hold it, some reference is not accepted), then *accepted* (its history above the horizon is
 * complete). A vertex keeps its pool entry and id in all three states, so that a reference is never
 * redirected.
 *
 * An id is an index and a generation: an id whose vertex has been dropped resolves to NULL, which
 * every reader takes as "below the horizon".
 *
 * Pure; all memory comes from the arena. docs/spec/dag.md 3 and 4.
 *
 * Invariants:
 *   an accepted vertex has every reference accepted or at or below the horizon at its acceptance;
 *   `voters` and `nonvoters` are exactly what a recomputation from the references gives;
 *   whatever arrives, the missing vertices are at most one for each held one, and the reserves.
 */
#ifndef CR_DAG_DAG_H
#define CR_DAG_DAG_H

#include "base/arena.h"
#include "base/authors.h"
#include "wire/vertex.h"

enum {
    CR_DAG_NONE = 0,
    CR_DAG_INDEX_BITS = 18,
};

enum cr_dag_state {
    CR_DAG_FREE = 0,
    CR_DAG_MISSING,
    CR_DAG_SUSPENDED,
    CR_DAG_ACCEPTED,
};

struct cr_dag_vertex {
    struct cr_hash digest;
    uint32_t id;
    uint32_t round;
    uint32_t author;
    enum cr_dag_state state;

    /* Valid for suspended and accepted vertices. */
    uint32_t body;          /* the host's handle of the bytes, or of the head if `has_head` */
    uint32_t payload_bytes; /* 0: no transactions, or size unknown */
    uint32_t memory_bytes;  /* charged to its author's budget while it is suspended */
    bool header_only;       /* suspended without its bytes: see cr_dag_strip */
    bool has_head;          /* header_only, and the host still has header and signature */
    bool unlisted;          /* one of its holds: no list names it yet (docs/spec/copies.md) */
    bool came_first;        /* into its slot, from a peer */
    uint64_t timestamp_ms;
    struct cr_authors parents; /* authors referenced at round - 1 */
    struct cr_authors old;     /* authors referenced below round - 1 */
    uint32_t slot_next;        /* index: next held copy of this author and round, by digest */
    uint32_t waits;            /* references not yet accepted, plus holds */
    uint32_t own_missing;      /* id of the one missing vertex for which it needs no reserve */
    uint32_t unlinked_round;   /* of its highest reference that has got no entry; 0: none */
    bool committed;
    bool in_own_history; /* an ancestor of a vertex of ours, or ours */
    bool payload;        /* has transactions */
    bool gap;            /* an ancestor is missing; see gap_round */
    bool stored;         /* came from the log, or a STORE was ordered */
    bool told;           /* a HAVE of ours has named it */

    /* Accepted: authors with a vertex of the next round that references this one, or does not
     * (an equivocator may be in both), and authors of certificates two rounds up. */
    struct cr_authors voters, nonvoters, certifiers;

    /* Until it is committed (core/holders.c): the authors of accepted vertices that have it in
     * their history, and the peers whose HAVE has named it. */
    struct cr_authors builders, holders;

    /* The authors of this vertex and of all its descendants: a correct one of them can deliver it.
     * For an accepted vertex the set is complete only if an ancestor is missing. */
    struct cr_authors backers;

    /* Fetch state of a missing vertex. Except for `reserve`, also of one in dag->refetch. */
    uint32_t reserve;                    /* author whose reserve it uses; CR_VALIDATORS_MAX: none */
    uint32_t source;                     /* peer that sent the first reference to it */
    uint32_t asks;                       /* requests sent so far */
    struct cr_authors asked;             /* peers asked so far; accepted: peers served */
    uint64_t ask_at_us;                  /* when to ask next */
    uint32_t missing_next, missing_prev; /* indices; list of the round, or of dag->refetch */

    uint32_t waiting;    /* link + 1 of the first child that waits for this one */
    uint32_t round_next; /* index: all vertices of the round */
    uint32_t stamp;      /* marks of graph walks */

    /* By author: the ids of its references. Then, again by author, the link + 1 of the next child
     * that waits for the same reference. A link is the index of a child and an author. */
    uint32_t refs[];
};

/* One author in one round. */
struct cr_dag_slot {
    uint32_t first; /* index: held copies (suspended or accepted), ascending digest */
    uint32_t held;
    bool evidence; /* an equivocation here has been reported */
};

struct cr_dag_round {
    struct cr_authors present; /* authors with an accepted vertex */
    bool variants;             /* some slot holds two copies */
    uint32_t first;            /* index of its first vertex; round_next links them */
    uint32_t missing;          /* the same for missing vertices, with missing_next */
    uint32_t missing_count;
};

struct cr_dag {
    uint32_t validators_count;
    uint32_t window;      /* rounds gc_round + 1 .. gc_round + window - 1 can be held */
    uint32_t pool_max;    /* index 0 is not used */
    uint32_t pool_end;    /* indices from here on were never taken, and their memory not touched */
    uint32_t entry_bytes; /* of the pool: a vertex with its `refs` */
    uint32_t copies_max;  /* held vertices that are not the first of their slot */
    uint32_t reserve_max; /* for each author: missing vertices beyond one for each vertex of it */
    uint64_t key;

    uint32_t gc_round;
    uint32_t highest;                       /* round of the highest accepted vertex */
    uint32_t gap_round;                     /* highest round of a gap below an accepted vertex */
    uint32_t last_round[CR_VALIDATORS_MAX]; /* highest accepted round, per author */
    uint32_t equivocal[CR_VALIDATORS_MAX];  /* highest round of an equivocation, per author */
    uint32_t reserve_used[CR_VALIDATORS_MAX];
    uint64_t memory_by[CR_VALIDATORS_MAX]; /* sums of memory_bytes */
    uint32_t accepted, suspended, missing, copies;
    uint32_t refetch; /* index: list of the vertices that must arrive again (cr_dag_is_wanted) */

    uint8_t *pool;               /* [pool_max][entry_bytes] */
    struct cr_dag_round *rounds; /* [window] */
    struct cr_dag_slot *slots;   /* [window][validators_count] */
    uint32_t *table;             /* open addressing: indices */
    uint32_t table_mask;
    uint32_t *ready; /* [pool_max] ring of ids that are ready to be accepted */
    uint32_t ready_head, ready_count;
    uint32_t *stack; /* [pool_max] of graph walks */
    uint32_t free_first;
    uint32_t stamp;
};

struct cr_dag_size {
    uint32_t validators_count;
    uint32_t equivocators; /* so many authors may each have a copy for each validator in a slot */
    uint32_t window;       /* a power of 2 */
};
/* With a measuring arena the DAG is only sized and must not be used. What it takes from the arena
 * after the pool has no meaning between two calls. */
void cr_dag_init(struct cr_dag *dag, struct cr_arena *arena, const struct cr_dag_size *size,
                 uint64_t key);

static inline uint32_t cr_dag_held_max(const struct cr_dag *dag)
{
    return dag->validators_count * dag->window + dag->copies_max;
}

static inline struct cr_dag_vertex *cr_dag_at(const struct cr_dag *dag, uint32_t index)
{
    return (struct cr_dag_vertex *)(void *)(dag->pool + (size_t)index * dag->entry_bytes);
}

static inline uint32_t cr_dag_index(uint32_t id)
{
    return id & ((UINT32_C(1) << CR_DAG_INDEX_BITS) - 1);
}

/* NULL: CR_DAG_NONE, or the vertex has been dropped. */
static inline struct cr_dag_vertex *cr_dag_get(const struct cr_dag *dag, uint32_t id)
{
    struct cr_dag_vertex *v = cr_dag_at(dag, cr_dag_index(id));
    return id != CR_DAG_NONE && v->state != CR_DAG_FREE && v->id == id ? v : NULL;
}

/* The vertex of `author` that `v` references; NULL: none, or below the horizon. */
static inline struct cr_dag_vertex *cr_dag_ref(const struct cr_dag *dag,
                                               const struct cr_dag_vertex *v, uint32_t author)
{
    return cr_dag_get(dag, v->refs[author]);
}

static inline bool cr_dag_in_window(const struct cr_dag *dag, uint32_t round)
{
    return round > dag->gc_round && round - dag->gc_round < dag->window;
}

static inline struct cr_dag_round *cr_dag_round(const struct cr_dag *dag, uint32_t round)
{
    CR_ASSERT(cr_dag_in_window(dag, round));
    return &dag->rounds[round & (dag->window - 1)];
}

static inline struct cr_dag_slot *cr_dag_slot(const struct cr_dag *dag, uint32_t round,
                                              uint32_t author)
{
    CR_ASSERT(cr_dag_in_window(dag, round));
    CR_ASSERT(author < dag->validators_count);
    return &dag->slots[(size_t)(round & (dag->window - 1)) * dag->validators_count + author];
}

/* The held copies of a slot, ascending digest: for (v = first; v; v = next). */
static inline struct cr_dag_vertex *cr_dag_slot_first(const struct cr_dag *dag, uint32_t round,
                                                      uint32_t author)
{
    const uint32_t index = cr_dag_slot(dag, round, author)->first;
    return index != 0 ? cr_dag_at(dag, index) : NULL;
}

static inline struct cr_dag_vertex *cr_dag_slot_next(const struct cr_dag *dag,
                                                     const struct cr_dag_vertex *v)
{
    return v->slot_next != 0 ? cr_dag_at(dag, v->slot_next) : NULL;
}

/* Round, author and digest must all match. A reference with a false round names a different vertex,
 * which never arrives. */
struct cr_dag_vertex *cr_dag_find(const struct cr_dag *dag, uint32_t round, uint32_t author,
                                  const struct cr_hash *digest);

struct cr_dag_arrival {
    const struct cr_header *header; /* valid by itself (consensus/validity.h) */
    const struct cr_hash *digest;
    uint32_t body;
    uint32_t memory_bytes; /* charged to its author while it is suspended */
    uint32_t source;       /* peer that sent it: asked first for what is missing */
    uint64_t ask_at_us;    /* when to request its missing references */
    uint32_t wait_above;   /* wait only for references above this round, >= gc_round */
    uint32_t holds;        /* extra reasons to wait, each ended by cr_dag_unhold */
};
/* Whether a vertex of the window fits: as the first of its slot it always does. */
static inline bool cr_dag_has_room(const struct cr_dag *dag, uint32_t round, uint32_t author)
{
    return cr_dag_slot(dag, round, author)->held == 0 || dag->copies < dag->copies_max;
}
/* Inserts a vertex that has room and is not held yet. It becomes ready once it waits for nothing.
 *
 * Its highest missing reference always gets an entry, and the others do while the reserve of its
 * author lasts. So invented references cost only their author. The vertex has to arrive again for
 * the rest: if `unlinked_round` is above `wait_above`, the caller must strip it. */
struct cr_dag_vertex *cr_dag_insert(struct cr_dag *dag, const struct cr_dag_arrival *arrival);
void cr_dag_unhold(struct cr_dag *dag, struct cr_dag_vertex *v);

/* Keeps only the header of a suspended vertex. Its references are still fetched. Once they are
 * accepted, the vertex joins dag->refetch. */
void cr_dag_strip(struct cr_dag *dag, struct cr_dag_vertex *v);
/* A header-only vertex, or an accepted one with `unlinked_round`, has arrived again. Returns
 * whether it takes the new body. A header-only one does, unless it must arrive once more, or would
 * wait although there is no memory for that (`may_wait`). */
bool cr_dag_refill(struct cr_dag *dag, struct cr_dag_vertex *v,
                   const struct cr_dag_arrival *arrival, bool may_wait);
/* Whether the host holds the bytes of the vertex under `body`. */
static inline bool cr_dag_has_bytes(const struct cr_dag_vertex *v)
{
    return (v->state == CR_DAG_SUSPENDED || v->state == CR_DAG_ACCEPTED) && !v->header_only;
}
/* The same, or at least its head. */
static inline bool cr_dag_has_body(const struct cr_dag_vertex *v)
{
    return cr_dag_has_bytes(v) || (v->state == CR_DAG_SUSPENDED && v->has_head);
}
/* Whether a held vertex must arrive again now: it waits for nothing but its bytes, or it was
 * accepted with a gap that has no entry. */
static inline bool cr_dag_is_wanted(const struct cr_dag_vertex *v)
{
    if (v->state == CR_DAG_ACCEPTED) return v->unlinked_round != 0;
    return v->header_only && v->waits == 1;
}
static inline bool cr_dag_is_equivocator(const struct cr_dag *dag, uint32_t author)
{
    return dag->equivocal[author] > dag->gc_round;
}

/* Children stop waiting for vertices of the rounds `from` to `to`, inclusive. */
void cr_dag_stop_waiting(struct cr_dag *dag, uint32_t from, uint32_t to);

/* The next vertex to accept; NULL: none. */
struct cr_dag_vertex *cr_dag_next_ready(struct cr_dag *dag);
/* Accepts a ready vertex, counts its votes and unblocks its children. */
void cr_dag_accept(struct cr_dag *dag, struct cr_dag_vertex *v);

/* Raises the horizon by one round. Every vertex of the new gc_round must have been released. */
void cr_dag_raise_horizon(struct cr_dag *dag);
/* Drops a vertex of round gc_round + 1 and unblocks its children. */
void cr_dag_release(struct cr_dag *dag, struct cr_dag_vertex *v);
/* Moves an empty DAG to a horizon (restart). */
void cr_dag_start_at(struct cr_dag *dag, uint32_t gc_round);

/* Begins a graph walk: returns a stamp that no vertex has. */
uint32_t cr_dag_new_stamp(struct cr_dag *dag);
/* Stamps the accepted history of `from` (itself too) down to round `lowest`. What is stamped
 * already is not entered again. */
void cr_dag_stamp_history(struct cr_dag *dag, struct cr_dag_vertex *from, uint32_t lowest,
                          uint32_t stamp);

/* Marks the history of our vertex: `in_own_history`. Each vertex is visited once in its life. */
void cr_dag_mark_own(struct cr_dag *dag, struct cr_dag_vertex *own);

/* Sets `gap` on each accepted vertex that has an unaccepted ancestor above the horizon. Needed only
 * while gap_round > gc_round; otherwise there are no gaps, and the flags may be stale. */
void cr_dag_mark_gaps(struct cr_dag *dag);

/* Recomputes everything from the references and asserts that it is the same; votes only above
 * `votes_above` (below it, sync may accept out of order). */
void cr_dag_check(const struct cr_dag *dag, uint32_t votes_above);

#endif
