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
 *   counts per author stay within their quota, whatever arrives.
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
    uint32_t body;          /* the host's handle of the bytes; invalid if `header_only` */
    uint32_t payload_bytes; /* 0: no transactions, or size unknown */
    uint32_t memory_bytes;  /* charged to its author's budget while it is suspended */
    bool header_only;       /* suspended without its bytes: see cr_dag_strip */
    uint64_t timestamp_ms;
    struct cr_authors parents; /* authors referenced at round - 1 */
    struct cr_authors old;     /* authors referenced below round - 1 */
    uint32_t slot_next;        /* index: next held copy of this author and round, by digest */
    uint32_t waits;            /* references not yet accepted, plus holds */
    uint32_t payer;            /* author charged for this vertex and its missing references */
    bool spare;                /* not the first copy of its slot: counts in extra[payer] */
    bool committed;
    bool in_own_history; /* an ancestor of a vertex of ours, or ours */
    bool payload;        /* has transactions */
    bool gap;            /* an ancestor is missing; see gap_round */
    bool stored;         /* came from the log, or a STORE was ordered */

    /* Accepted: authors with a vertex of the next round that references this one, or does not
     * (an equivocator may be in both), and authors of certificates two rounds up. */
    struct cr_authors voters, nonvoters, certifiers;

    /* The payers and authors of this vertex and of all its descendants. For an accepted vertex the
     * set is complete only if an ancestor is missing. */
    struct cr_authors backers;

    /* Fetch state of a missing vertex. Except for `charged`, also used by a header-only vertex that
     * waits only for its bytes. */
    uint32_t charged;                    /* payer of the first vertex that referenced this one */
    uint32_t source;                     /* peer that sent that vertex */
    uint32_t asks;                       /* requests sent so far */
    struct cr_authors asked;             /* peers asked so far; accepted: peers served */
    uint64_t ask_at_us;                  /* when to ask next */
    uint32_t missing_next, missing_prev; /* indices; list of the round, or of dag->refetch */

    uint32_t waiting;    /* link + 1 of the first child that waits for this one */
    uint32_t round_next; /* index: all vertices of the round */
    uint32_t stamp;      /* marks of graph walks */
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
    uint32_t pool_end;    /* indices from here on were never taken */
    uint32_t extra_max;   /* quota per payer: second and later copies */
    uint32_t missing_max; /* quota per payer: missing vertices */
    uint64_t key;

    uint32_t gc_round;
    uint32_t highest;                       /* round of the highest accepted vertex */
    uint32_t gap_round;                     /* highest round of a gap below an accepted vertex */
    uint32_t last_round[CR_VALIDATORS_MAX]; /* highest accepted round, per author */
    uint32_t equivocal[CR_VALIDATORS_MAX];  /* highest round with two copies seen, per author */
    uint32_t extra[CR_VALIDATORS_MAX];
    uint32_t missing_by[CR_VALIDATORS_MAX];
    uint64_t memory_by[CR_VALIDATORS_MAX]; /* sums of memory_bytes */
    uint32_t accepted, suspended, missing;
    uint32_t refetch; /* index: list of the header-only vertices whose references are all here */

    struct cr_dag_vertex *pool;
    uint32_t *refs;              /* [pool_max][validators_count]: ids by author */
    uint32_t *links;             /* the same shape: next child that waits for the same parent */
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

/* With a measuring arena the DAG is only sized and must not be used. `window` is a power of 2. */
void cr_dag_init(struct cr_dag *dag, struct cr_arena *arena, uint32_t validators_count,
                 uint32_t window, uint64_t key);

static inline uint32_t cr_dag_index(uint32_t id)
{
    return id & ((UINT32_C(1) << CR_DAG_INDEX_BITS) - 1);
}

/* NULL: CR_DAG_NONE, or the vertex has been dropped. */
static inline struct cr_dag_vertex *cr_dag_get(const struct cr_dag *dag, uint32_t id)
{
    struct cr_dag_vertex *v = &dag->pool[cr_dag_index(id)];
    return id != CR_DAG_NONE && v->state != CR_DAG_FREE && v->id == id ? v : NULL;
}

/* The vertex of `author` that `v` references; NULL: none, or below the horizon. */
static inline struct cr_dag_vertex *cr_dag_ref(const struct cr_dag *dag,
                                               const struct cr_dag_vertex *v, uint32_t author)
{
    return cr_dag_get(dag, dag->refs[(size_t)cr_dag_index(v->id) * dag->validators_count + author]);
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
    return index != 0 ? &dag->pool[index] : NULL;
}

static inline struct cr_dag_vertex *cr_dag_slot_next(const struct cr_dag *dag,
                                                     const struct cr_dag_vertex *v)
{
    return v->slot_next != 0 ? &dag->pool[v->slot_next] : NULL;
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
    bool returning;        /* it was held before a restart */
    bool may_close;        /* it can decide a slot, and its source has left the epoch */
};
/* Whether the vertex is within the window and can be charged to the quotas of some validator, its
 * payer. Reads only header, digest, source, returning and may_close.
 *
 * An unreferenced vertex is charged to its author or, failing that, to its sender, up to half of
 * their quotas. (A correct peer sends only committed, requested or its own vertices.) A vertex with
 * a held descendant is charged to its author or to a backer, up to the full quotas. So
 * Byzantine validators pay for whatever only they reference and send, and cannot keep out a vertex
 * that a correct validator references or sends.
 *
 * A peer that has left the epoch builds on nothing more, so its full quotas pay for what may have
 * closed it. For a vertex that was held before a restart, any validator may be charged. */
bool cr_dag_has_room(const struct cr_dag *dag, const struct cr_dag_arrival *arrival);
/* Inserts a vertex that has room and is not held yet. It becomes ready once it waits for
 * nothing. */
struct cr_dag_vertex *cr_dag_insert(struct cr_dag *dag, const struct cr_dag_arrival *arrival);
void cr_dag_unhold(struct cr_dag *dag, struct cr_dag_vertex *v);

/* Keeps only the header of a suspended vertex that came from `source`. Its references are still
 * fetched. Once they are accepted, the vertex joins dag->refetch so that its bytes are
 * requested. */
void cr_dag_strip(struct cr_dag *dag, struct cr_dag_vertex *v, uint32_t source);
/* Restores the bytes of a header-only vertex. */
void cr_dag_refill(struct cr_dag *dag, struct cr_dag_vertex *v, uint32_t body,
                   uint32_t memory_bytes);
/* Whether the host holds the bytes of the vertex under `body`. */
static inline bool cr_dag_has_bytes(const struct cr_dag_vertex *v)
{
    return (v->state == CR_DAG_SUSPENDED || v->state == CR_DAG_ACCEPTED) && !v->header_only;
}
/* Whether a header-only vertex waits for nothing but its bytes. */
static inline bool cr_dag_wants_bytes(const struct cr_dag_vertex *v)
{
    return v->header_only && v->waits == 1;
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
