/* SPDX-License-Identifier: Apache-2.0 */
/* commit_walk.h: visits the transactions of an executed commit in their order. They are in the
 * vertices in the log. An executed proposal is in the state, and takes the position after the
 * transaction that approved it. */
#ifndef CR_STORE_HISTORY_COMMIT_WALK_H
#define CR_STORE_HISTORY_COMMIT_WALK_H

#include "ledger/governance/approvals.h"
#include "store/history/handover.h"
#include "store/state/state.h"

/* Has megabytes of buffers. The caller sets the first four members. */
struct cr_commit_walk {
    struct cr_log *log;
    struct cr_state_reader *reader; /* with a snapshot */
    /* Also called for copies and for refused transactions. The views of `tx` are valid until the
     * walk goes on. Any answer but CR_OK ends the walk, and is its result. */
    enum cr_err (*visit)(struct cr_commit_walk *walk, const struct cr_tx *tx,
                         const struct cr_tx_place *place);
    void *context;

    uint64_t commit;
    uint32_t position;     /* of the transaction that is visited */
    struct cr_hash digest; /* of the commit */
    bool has_movements;    /* the same */
    uint8_t movements[CR_MOVEMENTS_BYTES_MAX], trace[CR_TRACE_BYTES_MAX];
    struct cr_tx_row row;
    struct cr_vertex vertex;
    struct cr_approved approved;
    uint8_t proposal_bytes[CR_PROPOSAL_BYTES_MAX];
    uint8_t commit_bytes[CR_LOG_RECORD_BYTES_MAX], vertex_bytes[CR_VERTEX_BYTES_MAX];
};

/* CR_ERR_CORRUPT: a row is missing. Other errors are those of cr_log_read. Pruning causes both. */
CR_MUST_CHECK enum cr_err cr_commit_walk(struct cr_commit_walk *walk, uint64_t commit);

/* Visits only the transactions whose operations ran, as items: from the handover if that has the
 * commit, else by a walk, for which `log` and `reader` are set. For the history it fills
 * `visit->commit`. */
CR_MUST_CHECK enum cr_err cr_commit_walk_items(struct cr_commit_walk *walk,
                                               struct cr_handover *handover,
                                               struct cr_handover_visit *visit);

/* Of the end of this commit. They are valid until the walk goes on. */
struct cr_movements cr_commit_walk_closing_movements(struct cr_commit_walk *walk,
                                                     const struct cr_commit_row *row);

/* Reads only the record of a commit. Its lists are valid until the next walk. */
CR_MUST_CHECK enum cr_err cr_commit_walk_record(struct cr_commit_walk *walk,
                                                const struct cr_commit_row *row,
                                                struct cr_commit_view *out);

/* Loads the results of the visited transaction into walk->row. CR_ERR_NOT_FOUND: its operations did
 * not run at this position. CR_ERR_CORRUPT: its result is lost. */
CR_MUST_CHECK enum cr_err cr_commit_walk_results(struct cr_commit_walk *walk,
                                                 const struct cr_tx *tx);
/* The same, as an item of the history. */
CR_MUST_CHECK enum cr_err cr_commit_walk_item(struct cr_commit_walk *walk, const struct cr_tx *tx,
                                              uint64_t timestamp_ms, struct cr_history_item *out);

#endif
