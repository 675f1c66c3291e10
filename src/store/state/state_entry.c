/* SPDX-License-Identifier: Apache-2.0 */
/* state_entry.c: reads one entry, checks it and has it repaired, for any thread. */
#include "store/state/state_internal.h"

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
