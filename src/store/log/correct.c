/* SPDX-License-Identifier: Apache-2.0 */
#include "store/log/correct.h"

#include <stdlib.h>

#include "store/log/log_internal.h"

enum { BYTES_MAX = CR_RECORD_HEADER_BYTES + CR_LOG_CORRECT_BYTES_MAX };

static bool read_header(const struct cr_log_patch *patch, struct cr_record_header *out)
{
    return cr_record_decode(patch->bytes, out) && out->sequence == patch->position.sequence &&
           out->bytes <= CR_LOG_CORRECT_BYTES_MAX;
}

static bool flip_wrong_bit(const struct cr_hasher *hasher, struct cr_log_patch *patch)
{
    struct cr_record_header header;
    const uint32_t count =
        CR_RECORD_HEADER_BYTES + (read_header(patch, &header) ? header.bytes : 0);
    for (uint32_t bit = 0; bit < 8 * count; bit++) {
        const uint8_t mask = (uint8_t)(1u << bit % 8);
        patch->bytes[bit / 8] ^= mask;
        if (read_header(patch, &header) &&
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
    cr_log_read_remains(log, &patch.position, patch.bytes, BYTES_MAX);
    const enum cr_err err = flip_wrong_bit(&log->hasher, &patch)
                                ? cr_log_fill(log, hole, &patch, failure)
                                : CR_ERR_NOT_FOUND;
    free(patch.bytes);
    return err == CR_ERR_MISMATCH ? CR_ERR_NOT_FOUND : err;
}
