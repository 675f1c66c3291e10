/* SPDX-License-Identifier: Apache-2.0 */
/* log.h: the append-only segment log: a node's source of truth. Everything else is derived from it.
 *
 * A log is a folder of preallocated segment files of CR_LOG_SEGMENT_BYTES, numbered from 0 without
 * gaps ("00000007.seg"): so a file can be made before the sequence number of its first record is
 * known. Every segment begins with {magic, version, genesis id, first sequence}; every record is
 * {checksum, sequence, length, kind} + body, and never spans two segments. The checksum (BLAKE3, 16
 * bytes) covers kind, length, sequence, the genesis id and the body, so that a record of another
 * place or another chain is not taken for ours. Every byte: docs/spec/log.md.
 *
 * Recovery: the log ends with the valid records of the last segment that has a header. What follows
 * them is a torn tail and is cut off, unless it was durable: then the damage is a hole (hole.h).
 * Older segments are not read; every read checks its record.
 *
 * Thread rule: one thread appends and syncs; any thread may read (pread), and ask for
 * cr_log_durable and cr_log_stats.
 * A failed write or fdatasync is final: the log is `failed`, every later append, write and sync
 * returns its error; what is durable stays readable. Only a new process may open it again.
 */
#ifndef CR_STORE_LOG_LOG_H
#define CR_STORE_LOG_LOG_H

#include "store/files.h"
#include "wire/log_record.h"

enum { CR_LOG_SEGMENT_BYTES = 16 * 1024 * 1024 };

struct cr_log;

/* Opens or creates the log in folder `path` (created with mode 0700), takes a lock on it
 * (CR_ERR_BUSY), finds its end, cuts a torn tail; what it then holds is durable.
 * `durable_sequence`: what the guard says was durable (0: nothing). If that is not 0 and the folder
 * is missing, returns CR_ERR_NOT_FOUND and creates nothing; a node that starts anew, because
 * somebody moved the folder away, calls again with 0. CR_ERR_CORRUPT: the log ends before
 * `durable_sequence`, or damaged. CR_ERR_MISMATCH: it belongs to another genesis. CR_ERR_VERSION:
 * written by a newer program. After any error but a failed write nothing has been changed. */
CR_MUST_CHECK enum cr_err cr_log_open(const char *path, const struct cr_hash *genesis_id,
                                      uint64_t durable_sequence, struct cr_log **out,
                                      struct cr_store_failure *failure);
/* Reports a durable record that is unreadable or has the wrong content: appends recovery advice for
 * the operator to the message `what`. Returns CR_ERR_CORRUPT. */
enum cr_err cr_log_refuse(const struct cr_log *log, const char *what,
                          struct cr_store_failure *failure);
/* Does not sync: what was appended since the last cr_log_sync may be gone. NULL is allowed. */
void cr_log_close(struct cr_log *log);

/* Appends to the write buffer; *position is final at once. The record can be read by its position
 * after cr_log_write. The body may come in two parts (either may be empty), together at most
 * CR_LOG_RECORD_BYTES_MAX. Writes when the buffer (8 MiB) is full, and syncs when a segment is. */
CR_MUST_CHECK enum cr_err cr_log_append(struct cr_log *log, enum cr_log_kind kind,
                                        const uint8_t *body, size_t body_bytes, const uint8_t *more,
                                        size_t more_bytes, struct cr_log_position *position,
                                        struct cr_store_failure *failure);
/* Writes what was appended (no sync): it survives a process crash, but not a power loss. */
CR_MUST_CHECK enum cr_err cr_log_write(struct cr_log *log, struct cr_store_failure *failure);
/* cr_log_write and one fdatasync: everything appended is durable. Also prepares the next segment, a
 * slice at a time, once the current one is half full. */
CR_MUST_CHECK enum cr_err cr_log_sync(struct cr_log *log, struct cr_store_failure *failure);

/* The position the next record will get, unless it does not fit into the segment (only the sequence
 * number is certain); the number of the last durable record. */
struct cr_log_position cr_log_end(const struct cr_log *log);
uint64_t cr_log_durable(const struct cr_log *log);

/* Reads the record at `position` into `buffer`. *count is the body's length also when the buffer is
 * too small (CR_ERR_TOO_BIG). CR_ERR_NOT_FOUND: no such record; CR_ERR_CHECKSUM: damaged. */
CR_MUST_CHECK enum cr_err cr_log_read(struct cr_log *log, const struct cr_log_position *position,
                                      enum cr_log_kind *kind, uint8_t *buffer, size_t buffer_bytes,
                                      size_t *count);
/* Walks forward through what is durable: reads the record at *position and moves *position to the
 * next one; on an error it stays. CR_ERR_NOT_FOUND at the end, and only there: a record that is
 * not in its place is CR_ERR_CHECKSUM. Start with {.sequence = 1} (segment 0, offset 0 mean "the
 * first"). The position before the call names the record for cr_log_read too, even when it is
 * behind the last record of one segment and the record is the first of the next. */
CR_MUST_CHECK enum cr_err cr_log_next(struct cr_log *log, struct cr_log_position *position,
                                      enum cr_log_kind *kind, uint8_t *buffer, size_t buffer_bytes,
                                      size_t *count);

/* cr_log_next without the checksum: reads at most the first `buffer_bytes` of the body, which is
 * *count long. For a search: a record that matters is read again by cr_log_read. */
CR_MUST_CHECK enum cr_err cr_log_peek(struct cr_log *log, struct cr_log_position *position,
                                      enum cr_log_kind *kind, uint8_t *buffer, size_t buffer_bytes,
                                      size_t *count);

/* Reads and checks the durable records of a segment, as far as they are not pruned. `buffer`
 * holds CR_LOG_RECORD_BYTES_MAX. */
bool cr_log_segment_is_intact(struct cr_log *log, uint32_t segment, uint8_t *buffer);

/* From any thread. The floor never decreases. */
struct cr_log_floor cr_log_floor(struct cr_log *log);
/* Raises the floor durably, and then deletes the segments below it. Their records are
 * CR_ERR_NOT_FOUND. All records before the position must be durable. One thread at a time, beside
 * the one that appends. A failure leaves the log usable. */
CR_MUST_CHECK enum cr_err cr_log_prune(struct cr_log *log, const struct cr_log_floor *floor,
                                       struct cr_store_failure *failure);
/* Durably makes the preview of 0.2.0 refuse this log, and so the data beside it, as a newer format.
 * Only the first call writes. One thread at a time, beside those that append and prune. */
CR_MUST_CHECK enum cr_err cr_log_fence(struct cr_log *log, struct cr_store_failure *failure);
/* Starts a new segment, so that all records so far can be pruned. */
CR_MUST_CHECK enum cr_err cr_log_begin_segment(struct cr_log *log,
                                               struct cr_store_failure *failure);

struct cr_log_stats {
    uint64_t records;         /* durable ones */
    uint64_t bytes, segments; /* pruned ones included */
    uint64_t syncs, torn_bytes_cut;
    uint64_t sync_us_last, sync_us_max;
    uint64_t unreadable;       /* reads that failed with a checksum or I/O error */
    uint64_t prepare_failures; /* rises when there is no space for the next segment: a warning while
                                  the current one can still be filled */
};
void cr_log_stats(const struct cr_log *log, struct cr_log_stats *out);

#endif
