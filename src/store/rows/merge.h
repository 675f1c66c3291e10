/* SPDX-License-Identifier: Apache-2.0 */
/* merge.h: reads several runs as one. Internal to store/. */
#ifndef CR_STORE_ROWS_MERGE_H
#define CR_STORE_ROWS_MERGE_H

#include "store/rows/memtable.h"
#include "store/rows/run.h"

enum { CR_MERGED_RUNS_MAX = 8 };

/* The caller sets the first three members, and zeros the rest. */
struct cr_run_merge {
    cr_weigh_row *weigh; /* NULL: all rows are plain */
    uint32_t count;
    struct cr_run_cursor cursors[CR_MERGED_RUNS_MAX]; /* the newest run last */

    bool has_begun;
    uint32_t open_count;
    struct cr_run_cursor *open[CR_MERGED_RUNS_MAX]; /* in the order of their rows */
};

/* The next row, which is valid until the next call. Of those with one key it is the heaviest, then
 * the newest. CR_ERR_NOT_FOUND: the end. Other errors are those of cr_run_next. */
CR_MUST_CHECK enum cr_err cr_run_merge_next(struct cr_run_merge *merge,
                                            const struct cr_batch_record **out);

#endif
