/* SPDX-License-Identifier: Apache-2.0 */
/* state_pages.c: keeps the loaded pages of the tree within the budget (docs/spec/pages.md).
 *
 * Each execution leaves an eighth of the budget free for the next one. If that is not enough, a
 * page leaves again as soon as it has been used. */
#include <stdlib.h>

#include "store/state/state_internal.h"

enum {
    FREE_SHARE = 8,
    JOIN_SHARE = 2, /* of the tree's memory is read or written between two joins */
};

uint64_t cr_state_budget(const struct cr_state_db *db)
{
    if (db->options.budget_bytes == 0) return UINT64_MAX;
    return db->options.budget_bytes;
}

bool cr_state_is_over_budget(const struct cr_state_db *db)
{
    return cr_tree_bytes_loaded(db->tree, true) > cr_state_budget(db);
}

/* ---- unloading ---- */

static uint64_t put_page(void *context, const struct cr_tree_page *page)
{
    struct cr_state_db *db = context;
    const uint64_t place = cr_page_files_add(db->pages.files, page);
    if (place == 0) (void)cr_store_fail_errno(&db->failed, "write pages of the state in", db->path);
    db->pages.written_bytes += cr_place_bytes(place);
    return place;
}

bool cr_state_unload(struct cr_state_db *db, const struct cr_hash *key)
{
    const struct cr_tree_store store = {db, put_page};
    return cr_state_may_change(db, 0) && cr_tree_unload(db->tree, &store, key);
}

void cr_state_release_page(struct cr_state_db *db, const struct cr_hash *key)
{
    if (cr_state_is_over_budget(db)) (void)cr_state_unload(db, key);
}

static void join_free_memory(struct cr_state_db *db)
{
    struct cr_state_pages *pages = &db->pages;
    const uint64_t passed = pages->read_bytes + pages->written_bytes;
    const uint64_t used = cr_tree_bytes_used(db->tree);
    if (used < cr_state_budget(db) || passed - pages->joined_at < used / JOIN_SHARE) return;
    uint8_t *bits = calloc(cr_tree_join_bytes(db->tree), 1);
    if (bits != NULL) cr_tree_join_free(db->tree, bits);
    free(bits);
    pages->joined_at = passed;
}

void cr_state_trim_pages(struct cr_state_db *db)
{
    const uint64_t budget = cr_state_budget(db);
    struct cr_hash *cursor = &db->pages.cursor;
    if (budget == UINT64_MAX) return;
    join_free_memory(db);
    while (cr_tree_bytes_loaded(db->tree, false) > budget - budget / FREE_SHARE) {
        const bool has_page = cr_tree_next_loaded(db->tree, cursor);
        CR_ASSERT(has_page);
        if (!cr_state_unload(db, cursor)) return;
    }
}

/* ---- loading ---- */

bool cr_state_read_page(struct cr_state_db *db, uint64_t place, const struct cr_hash *digest,
                        bool may_wait, struct cr_tree_page *out)
{
    enum cr_err err = cr_state_read_stored_page(db, place, digest, false, out);
    cr_state_count_slow_read(db, err == CR_ERR_BUSY);
    if (err == CR_ERR_BUSY && may_wait)
        err = cr_state_read_stored_page(db, place, digest, true, out);
    if (err == CR_ERR_BUSY) return false;
    if (err == CR_ERR_UNAVAILABLE) cr_state_hinder(db, err);
    if (err != CR_OK) cr_state_db_condemn(db);
    atomic_fetch_add_explicit(&db->pages.read_bytes, cr_place_bytes(place), memory_order_relaxed);
    return err == CR_OK;
}

static bool read_if_cached(void *db, uint64_t place, const struct cr_hash *digest,
                           struct cr_tree_page *out)
{
    return cr_state_read_page(db, place, digest, false, out);
}

/* Returns how many stay unknown. */
static uint32_t match_unknown(struct cr_state_db *db, const struct cr_tree_source *source,
                              const struct cr_hash *keys, uint32_t count,
                              struct cr_tree_match *matches, bool keeps)
{
    uint32_t unknown = 0;
    for (uint32_t i = 0; i < count; i++) {
        if (!matches[i].is_unknown) continue;
        if (!cr_state_may_change(db, 0) || !cr_tree_load(db->tree, source, &keys[i])) {
            unknown++;
            continue;
        }
        cr_tree_match(db->tree, &keys[i], 1, &matches[i]);
        if (!keeps) cr_state_release_page(db, &keys[i]);
    }
    return unknown;
}

enum cr_err cr_state_match(struct cr_state_db *db, const struct cr_hash *keys, uint32_t count,
                           struct cr_tree_match *matches, bool keeps)
{
    const struct cr_tree_source cache = {.context = db, .read_page = read_if_cached};
    const struct cr_tree_source disk = cr_tree_now(db->tree).source;
    cr_tree_match(db->tree, keys, count, matches);
    if (match_unknown(db, &cache, keys, count, matches, keeps) == 0) return CR_OK;
    if (match_unknown(db, &disk, keys, count, matches, keeps) == 0) return CR_OK;
    return db->failed.err != CR_OK ? db->failed.err : CR_ERR_CORRUPT;
}

bool cr_state_try_match(struct cr_state_db *db, const struct cr_hash *key,
                        struct cr_tree_match *match)
{
    const struct cr_tree_source cache = {.context = db, .read_page = read_if_cached};
    cr_tree_match(db->tree, key, 1, match);
    return match_unknown(db, &cache, key, 1, match, false) == 0;
}

uint64_t cr_state_find(struct cr_state_db *db, const struct cr_hash *key, struct cr_hash *digest)
{
    struct cr_tree_view now = cr_tree_now(db->tree);
    if (cr_tree_page_needed(&now, key) != 0 && !cr_state_is_over_budget(db) &&
        cr_state_may_change(db, 0)) {
        (void)cr_tree_load(db->tree, &now.source, key);
        now = cr_tree_now(db->tree);
    }
    return cr_tree_find(&now, key, digest);
}
