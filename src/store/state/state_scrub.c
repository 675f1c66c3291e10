/* SPDX-License-Identifier: Apache-2.0 */
/* state_scrub.c: compares the pages and entries on the disk with the tree. The node keeps them in
 * the page cache on purpose, so other reads would meet damage only after a reboot. */
#include <string.h>

#include "store/state/state_internal.h"

struct scrub {
    struct cr_state_db *db;
    struct cr_tree_view view;
    uint64_t end; /* above the places of its entries, when it began */
    uint32_t damaged;
    struct cr_tree_page page;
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

static bool read_page(void *context, uint64_t place, const struct cr_hash *digest,
                      struct cr_tree_page *out)
{
    struct scrub *s = context;
    const enum cr_err err = cr_state_read_stored_page(s->db, place, digest, true, out);
    if (err == CR_ERR_CORRUPT) {
        s->damaged = cr_max32(s->damaged, 1); /* also if the page begins in another bucket */
        cr_state_db_condemn(s->db);
    }
    return err == CR_OK;
}

/* False: compaction has changed it meanwhile, so the next save will not need the old one. */
static bool copy_loaded(struct scrub *s, const struct cr_tree_stored *page)
{
    cr_tree_copy_page(&s->view, page, &s->page);
    for (uint32_t i = 0; i < cr_tree_page_leaves(&s->page); i++)
        if (s->page.leaves[i].place >= s->end) return false;
    return true;
}

static void scrub_page(void *context, const struct cr_tree_stored *page)
{
    struct scrub *s = context;
    struct cr_page_files *files = s->db->pages.files;
    const enum cr_err err = cr_page_files_check_disk(files, page->place, &page->digest);
    if (err == CR_OK || err == CR_ERR_UNAVAILABLE) return;
    s->damaged++;
    const bool has_copy =
        page->loaded ? copy_loaded(s, page) : read_page(s, page->place, &page->digest, &s->page);
    if (!has_copy)
        cr_state_db_renew_saves(s->db);
    else if (err == CR_ERR_NOT_FOUND || !cr_page_files_rewrite(files, page->place, &s->page))
        cr_state_db_condemn(s->db);
}

uint32_t cr_state_db_scrub(struct cr_state_db *db, uint32_t bucket)
{
    const struct cr_hash first = cr_state_bucket_first(bucket);
    struct scrub scrub = {.db = db};
    if (atomic_load_explicit(&db->condemned, memory_order_relaxed)) return 0;
    pthread_mutex_lock(&db->publishing);
    const bool has_view = cr_tree_reader_begin(db->tree, &scrub.view);
    scrub.end = cr_place(db->point.file, 0, 0) + cr_place(0, db->point.offset, 0);
    pthread_mutex_unlock(&db->publishing);
    if (!has_view) return 0;
    const uint64_t mended = cr_mender_count(db->mender);
    scrub.view.source = (struct cr_tree_source){.context = &scrub, .read_page = read_page};
    cr_tree_scan_pages(&scrub.view, bucket, CR_BUCKETS_LOG2, scrub_page, &scrub);
    cr_tree_scan(&scrub.view, &first, CR_BUCKETS_LOG2, scrub_entry, &scrub);
    cr_tree_reader_end(db->tree, &scrub.view);
    return cr_max32(scrub.damaged, (uint32_t)(cr_mender_count(db->mender) - mended));
}
