/* SPDX-License-Identifier: Apache-2.0 */
/* index_internal.h: the index, for the thread that adds commits to it. Internal to store/. */
#ifndef CR_STORE_INDEX_INDEX_INTERNAL_H
#define CR_STORE_INDEX_INDEX_INTERNAL_H

#include <limits.h>

#include "ledger/entry.h"
#include "os/thread.h"
#include "store/history/commit_set.h"
#include "store/index/index.h"
#include "store/index/money.h"
#include "store/rows/rows.h"

#define CR_INDEX_NO_FLOOR UINT64_MAX

/* The commits before a gap. The builder owns it. Other threads read `served` with the lock of the
 * main index, and `index` while `served` is not empty. */
struct cr_earlier {
    struct cr_index *index; /* without a builder of its own; NULL: it is not open */
    struct cr_commit_set added, served;
    uint64_t pruned; /* merges delete rows up to this commit */
    bool is_deleted; /* its folder is known to have no runs */
};

struct cr_index {
    struct cr_index_options options;
    struct cr_hash genesis_id;
    char *path;
    struct cr_earlier earlier;
    struct cr_replaced *replaced; /* the builder's, if it makes copies for this index */
    uint64_t unbroken_from;       /* since this commit, all commits were put in their order */
    uint64_t deletions;           /* of records, that the builder has put */
    struct {
        uint64_t commit;
        uint32_t run;   /* the newest one before its first row */
        uint32_t gives; /* so far */
    } adding;           /* the commit whose rows the builder puts */
    struct {
        struct cr_money_writer *writer; /* NULL: this index gets no such rows */
        struct cr_money_extent added;
        struct cr_money_extent served; /* with the lock */
    } money;

    struct cr_thread thread; /* of the builder; its lock protects the members below */
    struct cr_rows *rows;    /* NULL: they could not be opened again */
    uint64_t newest;         /* the last commit that was added */
    uint64_t complete_from;  /* cr_index_complete_from */
    uint64_t floor; /* cr_index_floor; CR_INDEX_NO_FLOOR: an older version has written the rows */
    struct cr_history *history; /* NULL: no builder runs */
    uint32_t searches;
    bool damaged;         /* a search has found damage */
    bool executed;        /* for the builder: there may be new commits */
    uint64_t given_up_us; /* when the wait of a search last timed out */
};

struct cr_index_search {
    struct cr_index *index;
    struct cr_rows_cursor *cursor;
    struct cr_rows_cursor *records; /* beside a list by owner; NULL: not opened yet */
    struct cr_rows_cursor *scout;   /* ahead of a list, once that has met a deleted record */
    struct cr_rows_cursor *copies;  /* of replaced versions; NULL: not opened yet */
    uint32_t deleted;               /* records that the list has visited in vain */
    uint64_t floor, complete_from;
    struct cr_money_extent money;
    struct cr_rows *rows; /* they stay open until the search ends */
};

/* Adds a transaction whose operations were executed. One thread only. False: out of memory. */
CR_MUST_CHECK bool cr_index_put_tx(struct cr_index *index, const struct cr_ledger_tx_result *result,
                                   const struct cr_tx_place *place);
/* Lists the transaction for the accounts whose money it has moved. */
bool cr_index_put_movements(struct cr_index *index, const struct cr_ledger_tx_result *result,
                            struct cr_movements movements);
/* A record of the state whose version is not in the log. */
CR_MUST_CHECK bool cr_index_put_record(struct cr_index *index,
                                       const struct cr_entry_record *record);
/* All transactions of this commit were put. The next one is commit + 1. */
CR_MUST_CHECK bool cr_index_put_commit(struct cr_index *index, uint64_t commit);

/* After an error: begins again with what is on the disk, or with nothing if that is damaged. Waits
 * for all searches. */
CR_MUST_CHECK enum cr_err cr_index_reopen(struct cr_index *index, struct cr_store_failure *failure);

/* Whether the history has gained commits that the rows do not have, and gains no more for now. With
 * the lock, or from the builder. */
bool cr_index_is_outgrown(const struct cr_index *index);

/* Marks the rows as damaged, so that they are rebuilt. */
void cr_index_condemn(struct cr_index *index);

struct cr_earlier_path {
    char text[PATH_MAX];
};
/* For these two, `path` is the folder of the main index. */
struct cr_earlier_path cr_earlier_path(const char *path);
CR_MUST_CHECK enum cr_err cr_index_delete_earlier(const struct cr_files *io, const char *path,
                                                  struct cr_store_failure *failure);

/* ---- index_earlier.c, for the builder ---- */

/* Opens, prunes or deletes the earlier rows, to match the history. *missing: the commits to put
 * next; zeros if there are none. After an error, close the rows. */
CR_MUST_CHECK enum cr_err cr_earlier_follow_history(struct cr_index *index,
                                                    struct cr_commit_range *missing);
/* All transactions of these commits were put. False: out of memory. */
CR_MUST_CHECK bool cr_earlier_put_range(struct cr_earlier *earlier, struct cr_commit_range range);
/* Waits for their searches. */
void cr_earlier_close(struct cr_index *index);

#endif
