/* SPDX-License-Identifier: Apache-2.0 */
/* past.h: what the recent commits have replaced, so that a snapshot can show an earlier state.
 *
 * Each execution leaves a layer, which never changes afterwards. It has an undo for each write: the
 * place and digest of the replaced entry, or its bytes if it has never reached the files. An entry
 * after commit N is what the first later undo says, or else what the snapshot has. So the past
 * holds no nodes of the tree, and its size depends only on the rate of writes.
 *
 * The writer never fails or waits here: without memory, the past begins anew with the next
 * execution. Internal to store/. */
#ifndef CR_STORE_STATE_PAST_H
#define CR_STORE_STATE_PAST_H

#include <pthread.h>

#include "ledger/state.h"

enum {
    CR_PAST_MS = 10 * 1000,   /* of the agreed time */
    CR_PAST_COMMITS_MIN = 16, /* however old they are */
    CR_PAST_COMMITS_MAX = 4096,
    CR_PAST_BYTES_MAX = 64 * 1024 * 1024, /* twice that with the layers that are still in use */
};

struct cr_undo {
    struct cr_hash key, digest;
    uint64_t place; /* 0: there was no entry. If `size` > 0: an offset in the layer's values */
    uint16_t size;  /* of a value in the layer, plus one */
    uint16_t step;  /* the commit that has replaced it, from 0 in its execution */
    uint32_t next;  /* in its chain, plus one */
};

struct cr_past_execution {
    uint64_t number;
    uint64_t from, to; /* the last commit before it, and its own last one */
    uint64_t timestamp_ms;
    uint64_t first_place; /* entries before it are older */
};

struct cr_past {
    pthread_mutex_t lock;         /* for `oldest`, `after` and the readers of a layer */
    struct cr_past_layer *oldest; /* from which on there is no gap; NULL: there is no past */
    struct cr_past_layer *after[CR_PAST_COMMITS_MAX]; /* by commit: the layer with the next one */
    /* Owned by the writer. */
    struct cr_past_layer *first, *last; /* those before `oldest` wait for readers */
    struct cr_past_layer *open;         /* of the execution; NULL: it has no undo */
    uint64_t bytes, offered_bytes;      /* of all layers; from `oldest` to `last` */
    uint64_t bytes_max;
    uint16_t step;
    bool is_lost; /* an undo of the execution is missing */
};

void cr_past_init(struct cr_past *past, uint64_t bytes_max);
void cr_past_clear(struct cr_past *past); /* there must be no readers */
void cr_past_deinit(struct cr_past *past);

/* ---- the writer ---- */

/* Undos that any threads fill in before the next call. NULL: none are kept. */
struct cr_undo *cr_past_reserve(struct cr_past *past, uint32_t count);
/* The running commit replaces this value, which is copied. Without bytes: there was no entry. */
void cr_past_add_value(struct cr_past *past, const struct cr_hash *key,
                       struct cr_state_value value);
void cr_past_end_commit(struct cr_past *past);
/* Call it before readers get the new state. Unless each commit was ended, it leaves a gap. */
void cr_past_keep(struct cr_past *past, const struct cr_past_execution *execution);
void cr_past_cancel(struct cr_past *past);
/* Whether readers may need the places that this execution has replaced. */
bool cr_past_needs(const struct cr_past *past, uint64_t execution);

/* ---- readers: any thread ---- */

uint64_t cr_past_oldest(struct cr_past *past); /* UINT64_MAX: there is no past */

struct cr_past_view {
    struct cr_past_layer *layer; /* NULL: the view is closed */
    uint64_t commit, newest;
};
/* For a snapshot after commit `newest`. False: `commit` is not in its past. */
CR_MUST_CHECK bool cr_past_open(struct cr_past *past, uint64_t commit, uint64_t newest,
                                struct cr_past_view *out);
void cr_past_close(struct cr_past *past, struct cr_past_view *view); /* it may be closed already */

/* A value, or else a place with its digest, or neither if there is no entry. */
struct cr_past_entry {
    struct cr_state_value value; /* valid until the view is closed */
    uint64_t place;
    struct cr_hash digest;
};
/* The entry after the view's commit, if the next execution has written it. That needs no tree. */
bool cr_past_find_next(const struct cr_past_view *view, const struct cr_hash *key,
                       struct cr_past_entry *out);
/* Turns the entry of the snapshot into that after the view's commit. */
void cr_past_undo(const struct cr_past_view *view, const struct cr_hash *key,
                  struct cr_past_entry *entry);

#endif
