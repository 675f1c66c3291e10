/* SPDX-License-Identifier: Apache-2.0 */
#include "store/state/correct.h"

#include <string.h>

#include "store/batch.h"

bool cr_record_is_entry(const uint8_t *bytes, uint32_t count, const uint8_t *digest)
{
    struct cr_batch_record record = {0};
    struct cr_hash pair[2], found;
    if (cr_batch_record_read(bytes, count, &record) != count || record.kind != CR_BATCH_ENTRY ||
        record.key_bytes != CR_HASH_BYTES)
        return false;
    memcpy(pair[0].bytes, record.key, CR_HASH_BYTES);
    pair[1] = cr_state_digest_value(&(struct cr_state_value){record.value, record.value_bytes});
    cr_state_digest_leaves(&(const uint8_t *){pair[0].bytes}, 1, &found);
    return memcmp(found.bytes, digest, CR_LEAF_CHECK_BYTES) == 0;
}

static bool is_page(const uint8_t *bytes, uint32_t count, const uint8_t *digest)
{
    return cr_tree_page_is_intact((const void *)bytes, count, (const void *)digest);
}

static bool correct(uint8_t *bytes, uint32_t count, const uint8_t *digest,
                    bool (*is_right)(const uint8_t *bytes, uint32_t count, const uint8_t *digest))
{
    if (is_right(bytes, count, digest)) return true;
    for (uint32_t bit = 0; bit < 8 * count; bit++) {
        const uint8_t mask = (uint8_t)(1U << bit % 8);
        bytes[bit / 8] ^= mask;
        if (is_right(bytes, count, digest)) return true;
        bytes[bit / 8] ^= mask;
    }
    return false;
}

bool cr_correct_entry(uint8_t *bytes, uint32_t count, const uint8_t *digest)
{
    return correct(bytes, count, digest, cr_record_is_entry);
}

bool cr_correct_page(struct cr_tree_page *page, uint32_t count, const struct cr_hash *digest)
{
    return count <= sizeof *page && correct((uint8_t *)page, count, digest->bytes, is_page);
}
