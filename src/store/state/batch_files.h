/* SPDX-License-Identifier: Apache-2.0 */
/* batch_files.h: the files with the entries of the state, "00000007.dat". One thread appends and
 * removes; any thread reads records by their places.
 *
 * What an execution adds counts from cr_batch_files_write on. That is atomic and does not sync: the
 * log can produce it again. Internal to store/. */
#ifndef CR_STORE_STATE_BATCH_FILES_H
#define CR_STORE_STATE_BATCH_FILES_H

#include "store/batch.h"
#include "store/files.h"

/* The place of a record: file (30 bits), offset / 8 (23), bytes / 8 (11). Never 0. */
static inline uint64_t cr_place(uint32_t file, uint32_t offset, uint32_t bytes)
{
    return (uint64_t)file << 34 | (uint64_t)(offset / 8) << 11 | bytes / 8;
}
static inline uint32_t cr_place_file(uint64_t place)
{
    return (uint32_t)(place >> 34);
}
static inline uint32_t cr_place_offset(uint64_t place)
{
    return (uint32_t)(place >> 11 & 0x7fffff) * 8;
}
static inline uint32_t cr_place_bytes(uint64_t place)
{
    return (uint32_t)(place & 0x7ff) * 8;
}

/* End of an execution. */
struct cr_batch_point {
    uint32_t file, offset;
    uint8_t check[CR_BATCH_CHECK_BYTES]; /* of the batch before */
};

struct cr_batch_files;

/* In place of `file_bytes`: nothing may be added, and a replay deletes nothing. */
enum { CR_BATCH_FILES_READ_ONLY = 0 };

/* Opens the files in this folder; there may be none. A file has at most `file_bytes`,
 * which is at most CR_BATCH_FILE_BYTES. CR_ERR_VERSION (a newer program), CR_ERR_MISMATCH (another
 * genesis): nothing was changed. */
CR_MUST_CHECK enum cr_err cr_batch_files_open(const struct cr_files *io, int folder,
                                              const char *path, const struct cr_hash *genesis_id,
                                              uint32_t file_bytes, struct cr_batch_files **out,
                                              struct cr_store_failure *failure);
void cr_batch_files_close(struct cr_batch_files *files); /* NULL is allowed */

/* Calls `each` for the records of every complete execution after `point` (NULL: of all files) up to
 * commit `newest`. Deletes what follows, so the next execution is written there. `each` returns
 * false for a damaged record. */
typedef bool cr_batch_each(void *context, uint64_t place, const struct cr_batch_record *record);
CR_MUST_CHECK enum cr_err cr_batch_files_replay(struct cr_batch_files *files,
                                                const struct cr_batch_point *point, uint64_t newest,
                                                cr_batch_each *each, void *context,
                                                struct cr_store_failure *failure);

/* ---- writing ---- */

/* The place that the record will have. 0: out of memory. */
uint64_t cr_batch_files_add(struct cr_batch_files *files, const struct cr_batch_record *record);
/* The same in two steps. Several threads may fill places while none is reserved. */
uint64_t cr_batch_files_reserve(struct cr_batch_files *files, const struct cr_batch_record *record);
void cr_batch_files_fill(const struct cr_batch_files *files, uint64_t place,
                         const struct cr_batch_record *record);
uint64_t cr_batch_files_added_bytes(const struct cr_batch_files *files); /* also flushed ones */
bool cr_batch_files_is_added(const struct cr_batch_files *files, uint64_t place);
/* A view of a record that was added and not written yet. */
struct cr_batch_record cr_batch_files_added(const struct cr_batch_files *files, uint64_t place);
/* Moves the added records to the files. They can be read there, but do not count yet. */
CR_MUST_CHECK enum cr_err cr_batch_files_flush(struct cr_batch_files *files, uint64_t commit,
                                               struct cr_store_failure *failure);
/* Writes all added records as one execution. On an error none takes effect. */
CR_MUST_CHECK enum cr_err cr_batch_files_write(struct cr_batch_files *files, uint64_t commit,
                                               struct cr_store_failure *failure);
void cr_batch_files_cancel(struct cr_batch_files *files); /* forgets what was added */
/* Where the next execution will begin. */
struct cr_batch_point cr_batch_files_point(const struct cr_batch_files *files);
uint32_t cr_batch_files_first(const struct cr_batch_files *files); /* the oldest file */
bool cr_batch_files_has(const struct cr_batch_files *files, uint32_t number);
/* Makes the files `from` to `to->file` durable; from any thread. */
CR_MUST_CHECK enum cr_err cr_batch_files_sync(struct cr_batch_files *files, uint32_t from,
                                              const struct cr_batch_point *to,
                                              struct cr_store_failure *failure);
/* Deletes a file that is not the newest, nor in use. */
void cr_batch_files_remove(struct cr_batch_files *files, uint32_t number);

/* ---- reading ---- */

/* Reads the record at this place into `buffer`; `out` points into it. The caller must compare an
 * entry with its digest: it is not checked here. */
CR_MUST_CHECK enum cr_err cr_batch_files_read(struct cr_batch_files *files, uint64_t place,
                                              uint8_t buffer[CR_BATCH_RECORD_BYTES_MAX],
                                              struct cr_batch_record *out);

/* The same without waiting for the disk. CR_ERR_BUSY: call cr_batch_files_read later. */
CR_MUST_CHECK enum cr_err cr_batch_files_try_read(struct cr_batch_files *files, uint64_t place,
                                                  uint8_t buffer[CR_BATCH_RECORD_BYTES_MAX],
                                                  struct cr_batch_record *out);

/* The bytes of a record as the disk has them, whatever the page cache has. CR_ERR_NOT_FOUND: its
 * file was deleted. Other errors as for cr_files_read_all. */
CR_MUST_CHECK enum cr_err cr_batch_files_read_disk(struct cr_batch_files *files, uint64_t place,
                                                   uint8_t buffer[CR_BATCH_RECORD_BYTES_MAX]);
/* The same for any file. */
CR_MUST_CHECK enum cr_err cr_place_read_disk(const struct cr_files *io, int folder,
                                             const char *name, uint64_t place, void *buffer);
/* Durably writes the same bytes to a place again; from any thread. */
CR_MUST_CHECK bool cr_batch_files_rewrite(struct cr_batch_files *files, uint64_t place,
                                          const uint8_t *record);

/* All records of a file that is no longer written, in order. What the cursor has passed leaves the
 * page cache. */
struct cr_batch_cursor {
    struct cr_batch_files *files;
    uint32_t file, offset; /* of the next record */
    uint32_t batch_end;    /* end of the batch that has it */
    uint8_t *buffer;       /* CR_BATCH_CURSOR_BYTES, from `buffer_at` on */
    uint32_t buffer_at, buffered;
};
enum { CR_BATCH_CURSOR_BYTES = 256 * 1024 };
/* CR_ERR_NOT_FOUND: the end. `out` points into the buffer. */
CR_MUST_CHECK enum cr_err cr_batch_cursor_next(struct cr_batch_cursor *cursor, uint64_t *place,
                                               struct cr_batch_record *out);

#endif
