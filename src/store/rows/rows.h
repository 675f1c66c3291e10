/* SPDX-License-Identifier: Apache-2.0 */
/* rows.h: an LSM tree of rows that are written once and kept for years: commits, results of
 * transactions, versions of records. New rows are in memory. A thread writes them to runs (run.h)
 * and merges runs. After a restart the caller puts again what was only in memory.
 *
 * One thread puts; any thread reads. Internal to store/. */
#ifndef CR_STORE_ROWS_ROWS_H
#define CR_STORE_ROWS_ROWS_H

#include "store/rows/memtable.h"
#include "store/rows/run.h"

struct cr_rows;

enum cr_row_age {
    CR_ROW_YOUNG,
    CR_ROW_OLD,      /* below the floor, but still needed; it may make older rows obsolete */
    CR_ROW_OBSOLETE, /* can be deleted, together with the obsolete rows that were put before it */
};
/* `previous` has only the key of the row before this one, or an empty key. */
typedef enum cr_row_age cr_age_of_row(const struct cr_batch_record *row,
                                      const struct cr_batch_record *previous, uint64_t floor);

struct cr_rows_options {
    const struct cr_files *io;
    uint32_t memory_bytes;     /* of new rows, before they become a run */
    uint64_t budget_bytes;     /* of which it takes shares (store/budget.h); 0: no limit */
    cr_weigh_row *weigh;       /* NULL: rows are ordered, all plain, and found with cursors */
    cr_age_of_row *age;        /* for cr_rows_prune */
    cr_end_of_row *end;        /* for cr_rows_cursor_seek_current */
    _Atomic uint64_t *repairs; /* see cr_run_repair_in_place. Only with `weigh` */
    bool no_thread;            /* a simulation calls cr_rows_work instead */
};

CR_MUST_CHECK enum cr_err cr_rows_open(const char *path, const struct cr_hash *genesis_id,
                                       const struct cr_rows_options *options, struct cr_rows **out,
                                       struct cr_store_failure *failure);
/* Whether a file in such a folder is none of its own, and so must never be deleted. */
bool cr_rows_is_foreign(const char *name);
/* Forgets what is only in memory. NULL is allowed. */
void cr_rows_close(struct cr_rows *rows);

/* It waits for the thread if the rows in memory have used up their share. False: out of memory. */
CR_MUST_CHECK bool cr_rows_put(struct cr_rows *rows, const struct cr_batch_record *row);
/* Unordered rows only. `buffer` has CR_RUN_BLOCK_BYTES_MAX bytes, and `out` points into it.
 * CR_ERR_NOT_FOUND: no such row. */
CR_MUST_CHECK enum cr_err cr_rows_find(struct cr_rows *rows, const uint8_t *key, uint32_t key_bytes,
                                       uint8_t *buffer, struct cr_batch_record *out);

/* ---- cursors: the rows as they were when it was opened, and perhaps newer ones ----
 * Of unordered rows only the keys count, and each seek reads all rows that are in memory. */

struct cr_rows_cursor;
/* CR_ERR_FULL: out of memory. */
CR_MUST_CHECK enum cr_err cr_rows_cursor_open(struct cr_rows *rows, struct cr_rows_cursor **out);
/* The same, but it may leave out the runs up to number `run` (cr_rows_newest_run). */
CR_MUST_CHECK enum cr_err cr_rows_cursor_open_after(struct cr_rows *rows, uint32_t run,
                                                    struct cr_rows_cursor **out);
void cr_rows_cursor_close(struct cr_rows_cursor *cursor); /* NULL is allowed */
/* Finds the first row whose key is not less than this one. Each key must be greater than the one
 * before. `out` is valid until the next call. CR_ERR_NOT_FOUND; CR_ERR_CORRUPT: a damaged block. */
CR_MUST_CHECK enum cr_err cr_rows_cursor_seek(struct cr_rows_cursor *cursor, const uint8_t *key,
                                              uint32_t key_bytes, struct cr_batch_record *out);
/* The same, but it may pass over rows that have ended by `commit`. A row that has not is never
 * passed. Use one of the two with a cursor, and one commit. */
CR_MUST_CHECK enum cr_err cr_rows_cursor_seek_current(struct cr_rows_cursor *cursor,
                                                      const uint8_t *key, uint32_t key_bytes,
                                                      uint64_t commit, struct cr_batch_record *out);

/* Waits until all rows that were put before are durable; from any thread. */
CR_MUST_CHECK enum cr_err cr_rows_flush(struct cr_rows *rows, struct cr_store_failure *failure);
/* Lets the thread write the rows in memory, unless it is still busy with older ones. */
void cr_rows_write_soon(struct cr_rows *rows);
/* With `no_thread`: writes or merges one run, if that is due. */
void cr_rows_work(struct cr_rows *rows);
/* False: the thread is still writing older rows, so new rows would pile up in memory. */
bool cr_rows_has_room(struct cr_rows *rows);
/* A search has visited rows that have ended in another run. The newest runs are merged when that
 * costs no more than such steps have. From any thread; it does not wait. */
void cr_rows_note_waste(struct cr_rows *rows, uint32_t steps);
/* Ends a merge that is under way, and begins no other one: a flush is quick then. */
void cr_rows_end_merges(struct cr_rows *rows);
/* Reads all runs. CR_ERR_CORRUPT: one is damaged. */
CR_MUST_CHECK enum cr_err cr_rows_verify(struct cr_rows *rows);
/* Lets the thread delete rows that are obsolete at this floor, when there are enough of them. From
 * any thread; it does not wait. */
void cr_rows_prune(struct cr_rows *rows, uint64_t floor);
typedef bool cr_match_row(const struct cr_batch_record *row, uint64_t commit);
/* Reads all runs, and durably deletes the rows that match. From the thread that puts. */
CR_MUST_CHECK enum cr_err cr_rows_delete(struct cr_rows *rows, cr_match_row *matches,
                                         uint64_t commit, struct cr_store_failure *failure);
/* The error that stopped the thread. */
enum cr_err cr_rows_failure(struct cr_rows *rows, struct cr_store_failure *failure);
uint64_t cr_rows_bytes(struct cr_rows *rows); /* on the disk */
/* The number of the newest durable run; 0: none. Opening cannot notice that this one is missing. */
uint32_t cr_rows_newest_run(struct cr_rows *rows);

#endif
