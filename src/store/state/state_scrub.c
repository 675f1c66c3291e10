/* SPDX-License-Identifier: Apache-2.0 */
/* state_scrub.c: compares the entries on the disk with the tree. The node keeps entries in the page
 * cache on purpose, so other reads would meet damage only after a reboot. */
#include <string.h>

#include "store/state/state_internal.h"

struct scrub {
    struct cr_state_db *db;
    uint32_t damaged;
    struct cr_state_entry cached;
    uint8_t stored[CR_BATCH_RECORD_BYTES_MAX];
};

static void scrub_entry(void *context, uint64_t place, const struct cr_hash *digest)
{
    struct scrub *s = context;
    enum cr_err err = cr_state_read(s->db, place, digest, &s->cached);
    if (err == CR_ERR_UNAVAILABLE) return;
    bool repaired = false;
    if (err == CR_OK) {
        err = cr_batch_files_read_disk(s->db->files, place, s->stored);
        if (err == CR_ERR_UNAVAILABLE) return;
        if (err == CR_OK && memcmp(s->stored, s->cached.buffer, cr_place_bytes(place)) == 0) return;
        repaired = err != CR_ERR_NOT_FOUND &&
                   cr_batch_files_rewrite(s->db->files, place, s->cached.buffer);
    }
    s->damaged++;
    if (!repaired) cr_state_db_condemn(s->db);
}

uint32_t cr_state_db_scrub(struct cr_state_db *db, uint32_t bucket)
{
    const struct cr_hash first = cr_state_bucket_first(bucket);
    struct scrub scrub = {.db = db};
    struct cr_tree_view view;
    if (atomic_load_explicit(&db->condemned, memory_order_relaxed)) return 0;
    if (!cr_tree_reader_begin(db->tree, &view)) return 0;
    cr_tree_scan(&view, &first, CR_BUCKETS_LOG2, scrub_entry, &scrub);
    cr_tree_reader_end(db->tree, &view);
    return scrub.damaged;
}
