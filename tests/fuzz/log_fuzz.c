/* SPDX-License-Identifier: Apache-2.0 */
#include "fuzz.h"

#include <string.h>

#include "store/backup/backup_internal.h"

/* Valid segment and record headers encode to the same bytes. The whole input is also read as a
 * segment, whose records must end within it. */
int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t bytes_count)
{
    if (bytes_count >= CR_SEGMENT_HEADER_BYTES) {
        struct cr_segment_header header;
        uint8_t again[CR_SEGMENT_HEADER_BYTES];
        if (cr_segment_header_decode(bytes, &header) == CR_SEGMENT_VALID) {
            cr_segment_header_encode(&header, again);
            CR_ASSERT(memcmp(bytes, again, sizeof again) == 0);
        }
    }
    if (bytes_count >= CR_RECORD_HEADER_BYTES) {
        static const struct cr_hash genesis_id = {{1}};
        const struct cr_hasher hasher = cr_record_hasher(&genesis_id);
        const size_t body_bytes = bytes_count - CR_RECORD_HEADER_BYTES;
        const uint8_t *body = bytes + CR_RECORD_HEADER_BYTES;
        struct cr_record_header header;
        uint8_t again[CR_RECORD_HEADER_BYTES];
        if (cr_record_decode(bytes, &header) && header.bytes == body_bytes) {
            const bool valid = cr_record_is_valid(&hasher, &header, body);
            if (valid) header.salt = cr_record_salt(&hasher, &header, body);
            cr_record_encode(&hasher, &header, body, NULL, 0, again);
            CR_ASSERT(valid == (memcmp(bytes, again, sizeof again) == 0));
        }
    }
    static const struct cr_hash example = {{1, 2, 3}}; /* as in docs/spec/log.md, and the seed */
    const struct cr_hasher of_example = cr_record_hasher(&example);
    if (bytes_count >= CR_SEGMENT_HEADER_BYTES) {
        const struct cr_segment_scan scan = cr_segment_scan(&of_example, bytes, bytes_count, 1);
        CR_ASSERT(scan.end >= CR_SEGMENT_HEADER_BYTES && scan.end <= bytes_count);
        CR_ASSERT((scan.sequence_next > 1) == (scan.end > CR_SEGMENT_HEADER_BYTES));
        struct cr_log_position next = {.sequence = scan.sequence_next, .offset = scan.end};
        if (cr_segment_resume(&of_example, bytes, bytes_count, &next))
            CR_ASSERT(next.sequence > scan.sequence_next && next.offset < bytes_count);
    }
    struct cr_segment_walk walk = cr_segment_walk_begin(&example, bytes, bytes_count);
    for (size_t end = walk.end; cr_segment_walk_next(&walk); end = walk.end)
        CR_ASSERT(walk.end <= bytes_count && (walk.at == end || walk.hole != 0));
    return 0;
}
