/* SPDX-License-Identifier: Apache-2.0 */
#include "store/log/hole_walk.h"

#include <inttypes.h>
#include <stdlib.h>

/* The failed read has made its segment a suspect. That may be a later one than the position
 * names. */
static enum cr_err restore_sizes(struct cr_log *log, struct cr_store_failure *failure)
{
    uint32_t suspects[CR_LOG_SUSPECTS_MAX];
    const uint32_t count = cr_log_suspects(log, suspects);
    enum cr_err err = CR_OK;
    for (uint32_t i = 0; err == CR_OK && i < count; i++)
        err = cr_log_restore_size(log, suspects[i], failure);
    return err;
}

static enum cr_err seek_hole(struct cr_log *log, struct cr_log_position from, uint64_t last,
                             uint8_t *buffer, struct cr_log_hole *out,
                             struct cr_store_failure *failure)
{
    for (uint64_t retried = 0; from.sequence <= last;) {
        enum cr_log_kind kind;
        size_t count;
        enum cr_err err = cr_log_next(log, &from, &kind, buffer, CR_LOG_RECORD_BYTES_MAX, &count);
        if (err == CR_OK) continue;
        if (err == CR_ERR_NOT_FOUND) break;
        err = cr_log_find_hole(log, &from, out, failure);
        if (err != CR_ERR_NOT_FOUND) return err;
        if (retried == from.sequence) {
            return cr_store_fail(
                failure, CR_ERR_IO,
                "record %" PRIu64
                " of the log could not be read once: check its disk, and start again",
                from.sequence);
        }
        retried = from.sequence;
        err = restore_sizes(log, failure); /* a cut may have taken only zeros of the record */
        if (err != CR_OK) return err;
    }
    return CR_ERR_NOT_FOUND;
}

enum cr_err cr_log_seek_hole(struct cr_log *log, struct cr_log_position from, uint64_t last,
                             struct cr_log_hole *out, struct cr_store_failure *failure)
{
    uint8_t *buffer = malloc(CR_LOG_RECORD_BYTES_MAX);
    if (buffer == NULL) return cr_store_fail(failure, CR_ERR_FULL, "out of memory");
    const enum cr_err err = seek_hole(log, from, last, buffer, out, failure);
    free(buffer);
    return err;
}

enum cr_err cr_log_find_lost(struct cr_log *log, uint32_t segment, uint64_t sequence,
                             struct cr_store_failure *failure)
{
    struct cr_log_hole hole = {.next = cr_log_segment_start(log, segment)};
    for (;;) {
        const enum cr_err err = cr_log_seek_hole(log, hole.next, sequence, &hole, failure);
        if (err != CR_OK || sequence < hole.next.sequence) return err;
    }
}
