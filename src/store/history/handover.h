/* SPDX-License-Identifier: Apache-2.0 */
/* handover.h: commits on their way from the executor to the history and the index. Their
 * transactions stay decoded, and in the memory in which they have arrived.
 *
 * It is only a cache over log and state, so the executor never waits for it. A reader that does not
 * find its commit here walks the log (commit_walk.h). */
#ifndef CR_STORE_HISTORY_HANDOVER_H
#define CR_STORE_HISTORY_HANDOVER_H

#include "store/history/block.h"
#include "wire/log_record.h"

enum {
    CR_HANDOVER_BYTES = 32 * 1024 * 1024,
    CR_HANDOVER_US = 10 * 1000 * 1000, /* a commit waits no longer for its readers */
};

enum cr_handover_reader { CR_HANDOVER_HISTORY, CR_HANDOVER_INDEX, CR_HANDOVER_READERS };

/* Where a transaction lies: in the log, or in the state if it is a proposal. */
struct cr_tx_place {
    struct cr_log_position vertex;
    uint32_t number;         /* in the payload, from 0 */
    struct cr_hash proposal; /* its id; zero: it is not one */
};

/* Any answer but CR_OK ends the commit, and is the result. */
typedef enum cr_err cr_each_item(void *context, const struct cr_history_item *item,
                                 const struct cr_tx_place *place);

struct cr_handed_commit {
    uint64_t index, epoch, timestamp_ms;
    bool closing;
};

struct cr_handover;

/* `release` gets back the memory of cr_handover_hold, but only in cr_handover_trim and
 * cr_handover_free. NULL: out of memory. */
struct cr_handover *cr_handover_new(bool has_index, void (*release)(void *memory));
void cr_handover_free(struct cr_handover *handover); /* NULL is allowed */

/* ---- writing: one thread at a time ---- */

/* Commits ascend, but may be left out. False: there is no room for this one, and the calls up to
 * cr_handover_end do nothing. */
bool cr_handover_begin(struct cr_handover *handover, const struct cr_handed_commit *commit,
                       uint32_t payloads_count, uint64_t txs_count);
/* Takes over the memory of a payload, which the views of its transactions point into. Only after a
 * cr_handover_begin that has succeeded. `is_own`: it is of this node's clients. */
void cr_handover_hold(struct cr_handover *handover, void *memory, size_t bytes, bool is_own);
/* A transaction whose operations have run. */
void cr_handover_add(struct cr_handover *handover, const struct cr_ledger_tx_result *result,
                     const struct cr_tx_place *place);
/* These two take what the ledger tells its host. */
void cr_handover_add_tips(struct cr_handover *handover, uint64_t size, const struct cr_hash *tips,
                          uint32_t count);
void cr_handover_add_movements(struct cr_handover *handover, uint32_t position,
                               struct cr_movements movements);
void cr_handover_end(struct cr_handover *handover, uint64_t now_us);

/* Forgets what both readers have passed, and what is beyond the limits. */
void cr_handover_trim(struct cr_handover *handover, uint64_t now_us);

/* ---- reading: one thread for each reader ---- */

/* Visits the transactions of a commit that the state has, and fills *out. The reader gives up all
 * older commits. False: it is not here. NULL is allowed for `handover`. */
struct cr_handover_visit {
    enum cr_handover_reader reader;
    cr_each_item *each;
    void *context;
    struct cr_handed_commit commit; /* the caller sets the index */
    enum cr_err err;
};
bool cr_handover_read(struct cr_handover *handover, struct cr_handover_visit *visit);

/* The reader will not come for a while. Until it does, nothing is kept for it. NULL is allowed. */
void cr_handover_leave(struct cr_handover *handover, enum cr_handover_reader reader);

/* ---- from any thread ---- */

/* The bytes that wait for a reader. 0 unless its next commit is here. */
uint64_t cr_handover_backlog(struct cr_handover *handover, enum cr_handover_reader reader);
/* Whether the index is more than a second behind, and this node's clients have a large part in
 * that. So no peer can make a node refuse a small load. An index that has failed, or is being made
 * again, does not count: it has left, or its next commit is not here. */
bool cr_handover_awaits_index(struct cr_handover *handover, uint64_t now_us);

#endif
