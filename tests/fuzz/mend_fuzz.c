/* SPDX-License-Identifier: Apache-2.0 */
#include "fuzz.h"

#include "store/batch.h"
#include "store/state/mend_message.h"

/* A request is followed by an answer to it. Leaves that pass make an intact page, or none. */
int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t bytes_count)
{
    enum { HEAD_BYTES = 8 + CR_MEND_REQUEST_BYTES };
    static uint8_t record[CR_BATCH_RECORD_BYTES_MAX];
    static struct cr_tree_page page;
    uint8_t again[CR_MEND_REQUEST_BYTES];
    if (bytes_count < HEAD_BYTES) return 0;
    const struct cr_reader request = cr_reader_of(bytes + 8, CR_MEND_REQUEST_BYTES);
    const struct cr_reader answer = cr_reader_of(bytes + HEAD_BYTES, bytes_count - HEAD_BYTES);
    if (!cr_mend_is_request(request)) return 0;
    const uint64_t number = cr_load_le(bytes, 8) >> 1;
    const struct cr_tree_part part = cr_mend_read_request(number, request);
    CR_ASSERT(cr_mend_write_request(&part, again) == number);
    CR_ASSERT(memcmp(again, request.bytes, sizeof again) == 0);
    const uint32_t record_bytes = cr_batch_record_bytes(0, (uint32_t)cr_min(answer.count, 8000));
    (void)cr_mend_read_entry(answer, &part, record, record_bytes);
    const uint32_t count = cr_mend_read_leaves(answer, &part, page.leaves, CR_TREE_PAGE_LEAVES_MAX);
    if (count > 0 && part.bits + CR_TREE_LEVELS <= CR_TREE_PART_BITS_MAX &&
        cr_tree_complete_page(&page, count, part.bits, &part.digest))
        CR_ASSERT(cr_tree_page_is_intact(&page, cr_tree_page_bytes(&page), &part.digest));
    return 0;
}
