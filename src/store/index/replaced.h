/* SPDX-License-Identifier: Apache-2.0 */
/* replaced.h: copies of the versions that commits have replaced (docs/spec/rows.md).
 *
 * A version can outlive the commit that wrote it. Then only the state has its value, until the next
 * write. With a copy, a node that prunes can show the records after each commit of its history.
 * Only the builder's thread makes them. Internal to store/index. */
#ifndef CR_STORE_INDEX_REPLACED_H
#define CR_STORE_INDEX_REPLACED_H

#include "store/index/index.h"
#include "store/rows/rows.h"

/* Set `db`, `genesis` and `reader`, which are borrowed, and zero the rest. */
struct cr_replaced {
    struct cr_state_db *db;
    const struct cr_genesis *genesis;
    struct cr_state_reader *reader;
    uint64_t count; /* of all copies */

    struct cr_rows *rows;
    uint64_t commit, floor;
    uint64_t bytes;                      /* copied for this commit */
    const struct cr_state *before;       /* the state before the commit; NULL: not opened */
    struct cr_snapshot_reader *snapshot; /* if `before` is that */
    bool is_missing;                     /* the node has no such state, or no time for it */
    uint32_t read_cost;                  /* what each record adds to `late_reads` */
    uint64_t late_reads, period_end_us;
};

void cr_replaced_begin(struct cr_replaced *replaced, struct cr_rows *rows, uint64_t commit,
                       uint64_t floor);
/* Copies what a transaction of that commit has replaced. */
CR_MUST_CHECK enum cr_err cr_replaced_add(struct cr_replaced *replaced,
                                          const struct cr_history_item *tx);
void cr_replaced_end(struct cr_replaced *replaced);

/* Views the row of a copy. Returns the commit that has replaced it; 0: the row is malformed. */
uint64_t cr_replaced_decode(const struct cr_batch_record *row, struct cr_written_record *out);

#endif
