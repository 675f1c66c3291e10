/* SPDX-License-Identifier: Apache-2.0 */
/* backfill.h: fetches missing and damaged pieces of the history from peers, the newest first
 * (docs/spec/history.md). No peer is trusted: a piece must lead to a digest that this node has. */
#ifndef CR_STORE_HISTORY_BACKFILL_H
#define CR_STORE_HISTORY_BACKFILL_H

#include "base/authors.h"
#include "store/history/history.h"

/* How far the signatures of some transactions can be checked. Their ids do not cover them. */
enum cr_signatures {
    CR_SIGNATURES_VALID,
    CR_SIGNATURES_UNKNOWN, /* the key of an account has changed since */
    CR_SIGNATURES_FORGED,
};

struct cr_backfill_io {
    void *context;
    /* Requests the piece that has `commit`, from this block on. An earlier request is forgotten. */
    void (*request)(void *context, uint32_t peer, uint64_t commit, uint32_t block,
                    bool takes_unconfirmed);
    /* Waits for the answer, which is valid until the next wait. False: none came in time. */
    bool (*await)(void *context, uint64_t until_us, struct cr_reader *answer);
    struct cr_authors (*peers)(void *context);                          /* that can be asked now */
    bool (*has_correct)(void *context, const struct cr_authors *peers); /* more than F stake */
    enum cr_signatures (*verify)(void *context, const struct cr_tx *txs, uint32_t count);
    void (*on_forged)(void *context, uint32_t peer);
};

struct cr_backfill;

/* NULL: out of memory. It borrows `reader`, which has no snapshot when `io` is called. */
struct cr_backfill *cr_backfill_new(struct cr_history *history, struct cr_state_reader *reader,
                                    const struct cr_backfill_io *io);
void cr_backfill_free(struct cr_backfill *backfill); /* NULL is allowed */

struct cr_backfill_result {
    uint64_t pieces, bytes;         /* fetched */
    uint64_t unconfirmed;           /* of these pieces */
    struct cr_commit_range missing; /* the newest gap that no peer has filled; zeros: none */
};
/* Tries each gap once. An error is one of this node. */
CR_MUST_CHECK enum cr_err cr_backfill_run(struct cr_backfill *backfill,
                                          struct cr_backfill_result *out,
                                          struct cr_store_failure *failure);

/* Whether a run would try to lower the floor of the history. Any thread. */
bool cr_backfill_wants_older(struct cr_history *history);
/* This node is the only member, so a gap that a run has left stays. */
void cr_backfill_await_nobody(struct cr_backfill *backfill);

/* A request is `block u32 | 1 u8 | takes_unconfirmed u8`. Version 0.3.0 sends only the block. */
enum { CR_BACKFILL_KNOWS_MOVEMENTS = 1 };
/* With this block, `commit` is the size of a tree, and the answer is its rim (tiles.h). */
#define CR_BACKFILL_RIM UINT32_MAX
/* With this one, the answer is the end u64 of the newest piece that ends before `commit`. */
#define CR_BACKFILL_BEFORE (UINT32_MAX - 1)
/* The provider's side. `out` has room for a frame. False: the blocks are not available. */
bool cr_backfill_serve(struct cr_history *history, uint64_t commit, struct cr_reader request,
                       struct cr_writer *out);

#endif
