/* SPDX-License-Identifier: Apache-2.0 */
#include "store/log/hole_walk.h"

#include <inttypes.h>
#include <stdlib.h>

enum cr_err cr_log_seek_hole(struct cr_log *log, struct cr_log_position from, uint64_t last,
                             struct cr_log_hole *out, struct cr_store_failure *failure)
{
    uint8_t *buffer = malloc(CR_LOG_RECORD_BYTES_MAX);
    if (buffer == NULL) return cr_store_fail(failure, CR_ERR_FULL, "out of memory");
    enum cr_err err = CR_OK;
    while (err == CR_OK && from.sequence <= last) {
        enum cr_log_kind kind;
        size_t count;
        err = cr_log_next(log, &from, &kind, buffer, CR_LOG_RECORD_BYTES_MAX, &count);
    }
    free(buffer);
    if (err == CR_OK || err == CR_ERR_NOT_FOUND) return CR_ERR_NOT_FOUND;
    err = cr_log_find_hole(log, &from, out, failure);
    if (err != CR_ERR_NOT_FOUND) return err;
    return cr_store_fail(failure, CR_ERR_IO,
                         "record %" PRIu64
                         " of the log could not be read once: check its disk, and start again",
                         from.sequence);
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
