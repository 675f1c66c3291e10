/* SPDX-License-Identifier: Apache-2.0 */
/* hole.h: finds damaged records of a log, and writes records in their place (docs/spec/log.md,
 * "Holes"). No position changes. Any thread may search; only one at a time may write. */
#ifndef CR_STORE_LOG_HOLE_H
#define CR_STORE_LOG_HOLE_H

#include "store/log/record.h"

/* Durable records in a row that cannot be read. */
struct cr_log_hole {
    struct cr_log_position first;
    /* Where reading goes on. That may be the end of the log, or another hole at the start of a
     * segment. */
    struct cr_log_position next;
    uint32_t bytes;     /* that its records may take; 0: they lie in several segments */
    bool is_open_ended; /* it ends its segment, so they need not take all of these bytes */
};

/* Finds the hole that begins at `at`, where cr_log_next has failed. CR_ERR_NOT_FOUND: the record is
 * intact after all, pruned, or not durable. Other errors say nothing about it. */
CR_MUST_CHECK enum cr_err cr_log_find_hole(struct cr_log *log, const struct cr_log_position *at,
                                           struct cr_log_hole *out,
                                           struct cr_store_failure *failure);

/* A record as it is to lie in the log: CR_RECORD_HEADER_BYTES, then `count` bytes of its body. */
struct cr_log_patch {
    struct cr_log_position position;
    enum cr_log_kind kind;
    uint8_t *bytes;
    uint32_t count;
};

static inline uint8_t *cr_log_patch_body(const struct cr_log_patch *patch)
{
    return patch->bytes + CR_RECORD_HEADER_BYTES;
}

/* Computes its header. If the position is the end of a segment, it becomes the start of the
 * next. */
void cr_log_patch_seal(struct cr_log *log, struct cr_log_patch *patch);
/* Reads bytes without any check. What cannot be read is zero. */
void cr_log_read_remains(struct cr_log *log, const struct cr_log_position *at, uint8_t *out,
                         size_t count);
/* Durably writes a sealed record into a hole. CR_ERR_MISMATCH: it does not fit there. The log may
 * be appended to meanwhile, unless the hole reaches its last page: then open it again first. */
CR_MUST_CHECK enum cr_err cr_log_fill(struct cr_log *log, const struct cr_log_hole *hole,
                                      const struct cr_log_patch *patch,
                                      struct cr_store_failure *failure);
/* Fills a segment that was cut short with zeros. A record that has lost only zeros is no hole, but
 * cannot be read until then. */
CR_MUST_CHECK enum cr_err cr_log_restore_size(struct cr_log *log, uint32_t segment,
                                              struct cr_store_failure *failure);
/* Writes the header of a segment again if it is damaged, and the first record is intact or below
 * the floor. */
CR_MUST_CHECK enum cr_err cr_log_restore_header(struct cr_log *log, uint32_t segment,
                                                struct cr_store_failure *failure);
/* The same for a segment that begins with a hole that stays. Without a header, the records behind
 * that hole would look like a torn tail. */
CR_MUST_CHECK enum cr_err cr_log_restore_header_before(struct cr_log *log,
                                                       const struct cr_log_hole *hole,
                                                       struct cr_store_failure *failure);

/* ---- log_open.c ---- */

/* Opens any remains of a log, only for cr_log_read and cr_log_floor. It takes no lock and changes
 * nothing. A damaged floor counts as none. */
CR_MUST_CHECK enum cr_err cr_log_open_to_read(const struct cr_files *io, const char *path,
                                              const struct cr_hash *genesis_id, struct cr_log **out,
                                              struct cr_store_failure *failure);
/* Returns what cr_log_open would, but takes no lock and changes nothing. */
CR_MUST_CHECK enum cr_err cr_log_try_open(const struct cr_files *io, const char *path,
                                          const struct cr_hash *genesis_id,
                                          uint64_t durable_sequence,
                                          struct cr_store_failure *failure);
/* For a log whose guard loses its log sequence: notes its length, and marks the newest segments if
 * intact records follow damage in them, so that no start cuts these off. It leaves errors for that
 * start to report. */
void cr_log_mark_holes(const char *path, const struct cr_hash *genesis_id);
void cr_log_mark_holes_on(const struct cr_files *io, const char *path,
                          const struct cr_hash *genesis_id);
/* Like cr_log_open, for a log that no peer makes up for. If it was cut short, it ends with a hole.
 * Records behind damage stay, unless a loss of power may have torn them. */
CR_MUST_CHECK enum cr_err cr_log_open_remains(const struct cr_files *io, const char *path,
                                              const struct cr_hash *genesis_id,
                                              uint64_t durable_sequence, struct cr_log **out,
                                              struct cr_store_failure *failure);

/* ---- log_read.c ---- */

/* The start of a segment; or an earlier position if its header is damaged. It is not below the
 * floor. */
struct cr_log_position cr_log_segment_start(struct cr_log *log, uint32_t segment);

/* The log remembers the last segments in which a read has failed. An empty file with the name of a
 * segment and this suffix makes it a suspect at each start, until it is acquitted. */
#define CR_LOG_SUSPECT ".suspect"
enum { CR_LOG_SUSPECTS_MAX = 64 };
void cr_log_suspect(struct cr_log *log, uint32_t segment);
void cr_log_acquit(struct cr_log *log, uint32_t segment);
/* Leaves that file, so that a start without a guard takes no known hole for a torn tail. */
void cr_log_mark(struct cr_log *log, uint32_t segment);
bool cr_log_is_marked(const struct cr_log *log, uint32_t segment);
uint32_t cr_log_suspects(struct cr_log *log, uint32_t out[CR_LOG_SUSPECTS_MAX]);

#endif
