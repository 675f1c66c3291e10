/* SPDX-License-Identifier: Apache-2.0 */
/* run.h: an immutable file of rows, sorted by key (docs/spec/rows.md): blocks of records, an index
 * of the blocks, and a Bloom filter of the keys. Any thread reads. Internal to store/. */
#ifndef CR_STORE_ROWS_RUN_H
#define CR_STORE_ROWS_RUN_H

#include "store/batch.h"
#include "store/files.h"

enum {
    CR_RUN_BLOCK_BYTES = 16 * 1024, /* a block ends with the record that reaches this */
    CR_RUN_BLOCK_BYTES_MAX = CR_RUN_BLOCK_BYTES + CR_BATCH_RECORD_BYTES_MAX,
    CR_ROW_KEY_BYTES_MAX = 560,
};

/* From which commit on the row is of no interest to lists; 0: it is a deletion; UINT64_MAX: never.
 * `previous` has only the key of the row before it in the run, or an empty key if that is not
 * known. */
typedef uint64_t cr_end_of_row(const struct cr_batch_record *row,
                               const struct cr_batch_record *previous);

/* ---- writing: rows ascending by key, each key once ---- */

struct cr_run_writer;

struct cr_run_counts {
    uint64_t rows;
    uint64_t filtered; /* cr_run_find finds only this many leading rows: the filter costs memory */
};

/* `name`: in this folder, a new file. `most`: how many rows there will be at most. */
CR_MUST_CHECK enum cr_err cr_run_create(const struct cr_files *io, int folder, const char *name,
                                        const struct cr_hash *genesis_id,
                                        const struct cr_run_counts *most,
                                        struct cr_run_writer **out,
                                        struct cr_store_failure *failure);
/* Before the first row. In place of a filter, the run gets the latest end of each block. Its blocks
 * get the quicker check. */
void cr_run_keep_ends(struct cr_run_writer *writer, cr_end_of_row *end_of);
CR_MUST_CHECK bool cr_run_add(struct cr_run_writer *writer, const struct cr_batch_record *row);
/* Writes the rest and syncs the file, but not its folder. Frees the writer in any case. */
CR_MUST_CHECK enum cr_err cr_run_finish(struct cr_run_writer *writer,
                                        struct cr_store_failure *failure);

/* Abandons the run and frees the writer. */
void cr_run_give_up(struct cr_run_writer *writer);

/* ---- reading ---- */

struct cr_run;

/* CR_ERR_CORRUPT (also when the disk cannot read it), CR_ERR_VERSION, CR_ERR_MISMATCH */
CR_MUST_CHECK enum cr_err cr_run_open(const struct cr_files *io, int folder, const char *name,
                                      const struct cr_hash *genesis_id, struct cr_run **out,
                                      struct cr_store_failure *failure);
/* The same for many searches: its tail (tail.h) stays in memory if it has at most so many bytes. */
CR_MUST_CHECK enum cr_err cr_run_open_with(const struct cr_files *io, int folder, const char *name,
                                           const struct cr_hash *genesis_id,
                                           uint64_t kept_bytes_max, struct cr_run **out,
                                           struct cr_store_failure *failure);
/* From now on a read that meets damage counts it, and tries cr_run_mend. `folder` is borrowed. */
void cr_run_repair_in_place(struct cr_run *run, int folder, const char *name,
                            _Atomic uint64_t *repairs);
void cr_run_close(struct cr_run *run);
/* Opens a run, and reads all of it. The same errors. */
CR_MUST_CHECK enum cr_err cr_run_verify(const struct cr_files *io, int folder, const char *name,
                                        const struct cr_hash *genesis_id,
                                        struct cr_store_failure *failure);
uint64_t cr_run_bytes(const struct cr_run *run);
uint64_t cr_run_tail_bytes(const struct cr_run *run);
uint64_t cr_run_kept_bytes(const struct cr_run *run); /* of its tail: all or none */
uint32_t cr_run_blocks(const struct cr_run *run);
struct cr_run_counts cr_run_counts(const struct cr_run *run);

/* CR_ERR_NOT_FOUND; CR_ERR_CORRUPT: the block is damaged. `buffer` has CR_RUN_BLOCK_BYTES_MAX, and
 * `out` points into it. */
CR_MUST_CHECK enum cr_err cr_run_find(const struct cr_run *run, const uint8_t *key,
                                      uint32_t key_bytes, uint8_t *buffer,
                                      struct cr_batch_record *out);

/* All rows from `block` on, ascending. */
struct cr_run_cursor {
    const struct cr_run *run;
    uint8_t *buffer; /* CR_RUN_BLOCK_BYTES_MAX */
    uint32_t block, at, bytes;
    struct cr_batch_record row;   /* after cr_run_next has returned CR_OK */
    struct cr_run_window *window; /* of a stream; it has the buffer */
};
/* A cursor for cr_run_next alone, which reads large pieces of the run's file. Close it also after
 * an error. */
CR_MUST_CHECK enum cr_err cr_run_stream_open(const struct cr_run *run, int folder, const char *name,
                                             struct cr_run_cursor *out);
void cr_run_stream_close(struct cr_run_cursor *cursor);
CR_MUST_CHECK enum cr_err cr_run_next(struct cr_run_cursor *cursor); /* CR_ERR_NOT_FOUND: the end */
/* Moves forward to the first row whose key is >= `key`. Do not mix with cr_run_next. */
CR_MUST_CHECK enum cr_err cr_run_seek(struct cr_run_cursor *cursor, const uint8_t *key,
                                      uint32_t key_bytes);

/* The same, but it passes over rows that have ended by `commit`. It may stop at such a row, to
 * bound its time. */
CR_MUST_CHECK enum cr_err cr_run_seek_current(struct cr_run_cursor *cursor, const uint8_t *key,
                                              uint32_t key_bytes, cr_end_of_row *end_of,
                                              uint64_t commit);

static inline int cr_row_compare(const uint8_t *a, uint32_t a_bytes, const uint8_t *b,
                                 uint32_t b_bytes)
{
    const uint32_t common = a_bytes < b_bytes ? a_bytes : b_bytes;
    uint32_t i = 0;
    for (; i + 8 <= common; i += 8) { /* most keys differ in their first word */
        const uint64_t x = cr_load_le(a + i, 8), y = cr_load_le(b + i, 8);
        if (x != y) return __builtin_bswap64(x) < __builtin_bswap64(y) ? -1 : 1;
    }
    for (; i < common; i++)
        if (a[i] != b[i]) return a[i] < b[i] ? -1 : 1;
    return a_bytes < b_bytes ? -1 : a_bytes > b_bytes;
}

#endif
