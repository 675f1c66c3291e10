/* SPDX-License-Identifier: Apache-2.0 */
/* state_record.c: reads the record of an entry as it is stored. It repairs nothing. */
#include <string.h>

#include "store/state/state_internal.h"

enum cr_err cr_state_read_record(const struct cr_state_db *db, uint64_t place, bool may_wait,
                                 struct cr_state_entry *entry)
{
    struct cr_batch_record record;
    entry->place = 0;
    entry->is_checked = false;
    const enum cr_err err = may_wait
                                ? cr_batch_files_read(db->files, place, entry->buffer, &record)
                                : cr_batch_files_try_read(db->files, place, entry->buffer, &record);
    if (err != CR_OK) return err;
    if (record.kind != CR_BATCH_ENTRY || record.key_bytes != CR_HASH_BYTES) return CR_ERR_CORRUPT;
    memcpy(entry->key.bytes, record.key, CR_HASH_BYTES);
    entry->value = (struct cr_state_value){.bytes = record.value, .count = record.value_bytes};
    entry->place = place;
    return CR_OK;
}
