/* SPDX-License-Identifier: Apache-2.0 */
#include "store/log/correct.h"

#include <stdlib.h>

#include "store/log/log_internal.h"

enum { BYTES_MAX = CR_RECORD_HEADER_BYTES + CR_LOG_RECORD_BYTES_MAX };

static bool read_header(const struct cr_log_patch *patch, size_t room, struct cr_record_header *out)
{
    return cr_record_decode(patch->bytes, out) && out->sequence == patch->position.sequence &&
           out->bytes <= room - CR_RECORD_HEADER_BYTES;
}

bool cr_log_flip_wrong_bit(const struct cr_hasher *hasher, struct cr_log_patch *patch, size_t room)
{
    struct cr_record_header header;
    if (room < CR_RECORD_HEADER_BYTES) return false;
    const bool is_short =
        read_header(patch, room, &header) && header.bytes <= CR_LOG_CORRECT_BYTES_MAX;
    const uint32_t count = CR_RECORD_HEADER_BYTES + (is_short ? header.bytes : 0);
    for (uint32_t bit = 0; bit < 8 * count; bit++) {
        const uint8_t mask = (uint8_t)(1u << bit % 8);
        patch->bytes[bit / 8] ^= mask;
        if (read_header(patch, room, &header) &&
            cr_record_is_valid(hasher, &header, cr_log_patch_body(patch))) {
            patch->kind = header.kind;
            patch->count = header.bytes;
            return true;
        }
        patch->bytes[bit / 8] ^= mask;
    }
    return false;
}

enum cr_err cr_log_correct(struct cr_log *log, const struct cr_log_hole *hole,
                           struct cr_store_failure *failure)
{
    struct cr_log_patch patch = {.position = hole->first, .bytes = malloc(BYTES_MAX)};
    if (patch.bytes == NULL) return cr_store_fail(failure, CR_ERR_FULL, "out of memory");
    const size_t room = cr_min(BYTES_MAX, log->options.segment_bytes - patch.position.offset);
    cr_log_read_remains(log, &patch.position, patch.bytes, room);
    const enum cr_err err = cr_log_flip_wrong_bit(&log->hasher, &patch, room)
                                ? cr_log_fill(log, hole, &patch, failure)
                                : CR_ERR_NOT_FOUND;
    free(patch.bytes);
    return err == CR_ERR_MISMATCH ? CR_ERR_NOT_FOUND : err;
}
