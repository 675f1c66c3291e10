/* SPDX-License-Identifier: Apache-2.0 */
/* state_page_space.c: reclaims the space of old pages (docs/spec/pages.md).
 *
 * A save passes all pages, so it counts what lives in each file. Executions then go round the tree,
 * and move the pages out of sparse files. */
#include <stdlib.h>

#include "store/state/state_internal.h"

enum {
    SPARSE_SHARE = 4,     /* less than a quarter of a sparse file lives */
    SPARSE_FILES_MAX = 2, /* are left alone: each start begins a file */
    SLICE_ENTRIES = 512,
    SLICE_BYTES = 1024, /* that the search of a slice counts as */
    STEP_BYTES = 32 * 1024,
    TOGETHER = 64,
    LEAF_BYTES = 64, /* with its share of the rest of a page */
};

/* ---- compaction ---- */

/* Returns the files that are in use. */
static struct cr_page_file_set plan(struct cr_state_db *db, const struct cr_page_use *use,
                                    uint64_t clock)
{
    struct cr_state_pages *pages = &db->pages;
    struct cr_page_file_set used = {0};
    uint32_t sparse = 0;
    pages->sparse = (struct cr_page_file_set){0};
    for (uint32_t number = 0; number < use->end; number++) {
        const uint32_t live = use->files[number].live;
        if (live == 0) continue;
        cr_page_file_set_add(&used, number);
        if (live >= db->options.file_bytes / SPARSE_SHARE) continue;
        if (cr_page_files_is_newer(pages->files, number, clock)) continue;
        cr_page_file_set_add(&pages->sparse, number);
        sparse++;
    }
    pages->slice_bits = 1;
    while (cr_tree_entries(db->tree) >> pages->slice_bits > SLICE_ENTRIES)
        pages->slice_bits++;
    pages->slices_left = sparse > SPARSE_FILES_MAX ? UINT64_C(1) << pages->slice_bits : 0;
    return used;
}

void cr_state_plan_pages(struct cr_state_db *db, const struct cr_page_use *use, uint64_t clock)
{
    db->saved[0].page_files = plan(db, use, clock);
    db->saved[0].page_clock = clock;
    db->pages.may_remove = true;
}

struct slice {
    const struct cr_state_pages *pages;
    uint32_t count;
    struct cr_tree_stored leaving[TOGETHER];
};

static void note_page(void *context, const struct cr_tree_stored *page)
{
    struct slice *slice = context;
    if (!cr_page_file_set_has(&slice->pages->sparse, cr_place_file(page->place))) return;
    if (slice->count == TOGETHER) return;
    if (page->loaded == NULL) cr_page_files_prefetch(slice->pages->files, page->place);
    slice->leaving[slice->count++] = *page;
}

void cr_state_compact_pages(struct cr_state_db *db)
{
    struct cr_state_pages *pages = &db->pages;
    const uint64_t most = STEP_BYTES + pages->written_bytes - pages->written_before;
    for (uint64_t bytes = 0; pages->slices_left > 0 && bytes < most; bytes += SLICE_BYTES) {
        const struct cr_tree_view now = cr_tree_now(db->tree);
        struct slice slice = {.pages = pages};
        cr_tree_scan_pages(&now, pages->slice, pages->slice_bits, note_page, &slice);
        for (uint32_t i = 0; i < slice.count; i++) {
            const struct cr_tree_stored *page = &slice.leaving[i];
            if (!cr_state_may_change(db, 0) || !cr_tree_renew(db->tree, &page->key)) return;
            if (page->loaded == NULL) (void)cr_state_unload(db, &page->key);
            bytes += cr_place_bytes(page->place);
        }
        if (slice.count == TOGETHER) continue; /* it may have more */
        pages->slice++;
        pages->slices_left--;
    }
}

/* ---- removal ---- */

static struct cr_page_file_set files_of_newest_save_and_snapshots(const struct cr_state_db *db)
{
    const struct cr_snapshots *snapshots = &db->snapshots;
    struct cr_page_file_set needed = db->saved[0].page_files;
    for (uint32_t i = 0; i < snapshots->count; i++)
        cr_page_file_set_join(&needed, &snapshots->items[i].page_files);
    return needed;
}

/* Since the newest save began, the tree has only had pages of that save, and newer ones. */
void cr_state_remove_page_files(struct cr_state_db *db)
{
    const struct cr_snapshots *snapshots = &db->snapshots;
    if (!db->pages.may_remove || db->saver != NULL || db->saved[1].execution == 0) return;
    if (cr_tree_oldest_read(db->tree) < db->saved[0].execution) return;
    if (cr_snapshots_reads_replaced(snapshots)) return;
    struct cr_page_file_set needed = files_of_newest_save_and_snapshots(db);
    cr_page_file_set_join(&needed, &db->saved[1].page_files);
    cr_page_files_remove(db->pages.files, &needed, db->saved[0].page_clock);
    db->pages.may_remove = false;
}

/* No file is deleted before there are two saves. */
static bool older_save_holds_files(const struct cr_state_db *db)
{
    const struct cr_page_file_set needed = files_of_newest_save_and_snapshots(db);
    if (db->saved[1].execution == 0) return db->pages.written_counted > 0;
    for (size_t i = 0; i < sizeof needed.bits; i++)
        if (db->saved[1].page_files.bits[i] & ~needed.bits[i]) return true;
    return false;
}

void cr_state_db_free_pages_early(struct cr_state_db *db)
{
    const uint64_t index_bytes = atomic_load_explicit(&db->index_bytes, memory_order_relaxed);
    const uint64_t new_bytes = db->pages.written_bytes - db->pages.written_counted;
    if (db->saver != NULL || db->save_failures.last.err != CR_OK) return;
    if (new_bytes > cr_max(db->options.file_bytes, index_bytes) || older_save_holds_files(db))
        atomic_store(&db->wants_save, true);
}

/* ---- without a save ---- */

/* Dead pages stay for about three saves, so a small state must not wait as long as a large one. */
bool cr_state_has_many_new_pages(const struct cr_state_db *db)
{
    const uint64_t index_bytes = atomic_load_explicit(&db->index_bytes, memory_order_relaxed);
    const uint64_t live = cr_max(cr_tree_entries(db->tree) * LEAF_BYTES, CR_BATCH_FILE_BYTES);
    return db->pages.written_bytes - db->pages.written_counted >
           cr_max(cr_min(live, db->options.saved_bytes), 8 * index_bytes);
}

static void count_page(void *use, const struct cr_tree_stored *page)
{
    cr_page_use_add(use, page->place);
}

void cr_state_tidy_pages(struct cr_state_db *db)
{
    struct cr_state_pages *pages = &db->pages;
    struct cr_page_use *use = cr_state_has_many_new_pages(db) ? calloc(1, sizeof *use) : NULL;
    if (use == NULL) return;
    (void)cr_tree_top(db->tree);
    const struct cr_tree_view now = cr_tree_now(db->tree);
    const uint64_t clock = cr_page_files_clock(pages->files);
    for (uint64_t half = 0; half < 2; half++)
        cr_tree_scan_pages(&now, half, 1, count_page, use);
    struct cr_page_file_set needed = plan(db, use, clock);
    free(use);
    cr_page_file_set_join(&needed, &db->saved[0].page_files); /* it may have been converted */
    for (uint32_t number = 0; number < CR_PAGE_FILES_MAX; number++)
        if (!cr_page_files_is_newer(pages->files, number, 0)) cr_page_file_set_add(&needed, number);
    cr_page_files_remove(pages->files, &needed, clock);
    cr_state_compact_pages(db);
    pages->written_counted = pages->written_bytes;
    atomic_store(&db->wants_save, true); /* so that no start does this work again */
}
