/* SPDX-License-Identifier: Apache-2.0 */
#include "client/shared/records.h"

#include <search.h>
#include <stdlib.h>
#include <string.h>

static int compare_keys(const void *first, const void *second)
{
    const struct cr_shared_record *a = first, *b = second;
    if (a->key_bytes != b->key_bytes) return a->key_bytes < b->key_bytes ? -1 : 1;
    return memcmp(a->key, b->key, a->key_bytes);
}

struct cr_shared_record *cr_shared_records_take(struct cr_shared_records *records,
                                                const uint8_t *key, uint32_t key_bytes)
{
    struct cr_shared_record *fresh = malloc(sizeof *fresh + key_bytes);
    if (!fresh) return NULL;
    *fresh =
        (struct cr_shared_record){.key = memcpy(fresh + 1, key, key_bytes), .key_bytes = key_bytes};
    struct cr_shared_record **place = tsearch(fresh, &records->root, compare_keys);
    struct cr_shared_record *record = place ? *place : NULL;
    if (record != fresh) free(fresh);
    if (record) record->references++;
    return record; /* NOLINT(clang-analyzer-unix.Malloc): the tree owns it */
}

void cr_shared_records_give(struct cr_shared_records *records, struct cr_shared_record *record)
{
    CR_ASSERT(record->references > 0);
    if (--record->references > 0) return;
    CR_ASSERT(record->holder == NULL);
    (void)tdelete(record, &records->root, compare_keys);
    free(record);
}
