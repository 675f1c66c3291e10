/* SPDX-License-Identifier: Apache-2.0 */
/* state_entry.c: reads one entry from its place, for any thread. */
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

static enum cr_err read_and_check(const struct cr_state_db *db, uint64_t place,
                                  const struct cr_hash *digest, struct cr_state_entry *entry)
{
    static const struct cr_hash zeros;
    const enum cr_err err =
        entry->place == place ? CR_OK : cr_state_read_record(db, place, true, entry);
    if (err != CR_OK || entry->is_checked || cr_hash_equal(digest, &zeros)) return err;
    const struct cr_hash pair[2] = {entry->key, cr_state_digest_value(&entry->value)};
    const uint8_t *const pairs[] = {pair[0].bytes};
    struct cr_hash found;
    cr_state_digest_leaves(pairs, 1, &found);
    entry->is_checked = cr_hash_equal(&found, digest);
    return entry->is_checked ? CR_OK : CR_ERR_CORRUPT;
}

enum cr_err cr_state_read(const struct cr_state_db *db, uint64_t place,
                          const struct cr_hash *digest, struct cr_state_entry *entry)
{
    const enum cr_err err = read_and_check(db, place, digest, entry);
    if (!cr_state_mend_entry(db, err, place, digest)) return err;
    entry->place = 0;
    return read_and_check(db, place, digest, entry);
}
