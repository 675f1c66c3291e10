/* SPDX-License-Identifier: Apache-2.0 */
#include "store/state/state_fetcher.h"

#include "store/budget.h"
#include "store/state/state_internal.h"

enum { CHANGES_BYTES_MAX = 64 * 1024 * 1024 };

bool cr_state_db_is_cold(const struct cr_state_db *db)
{
    return db->executions < atomic_load_explicit(&db->cold_until, memory_order_relaxed);
}

uint64_t cr_state_db_slow_reads(const struct cr_state_db *db)
{
    return atomic_load_explicit(&db->slow_reads, memory_order_relaxed);
}

uint32_t cr_state_db_expiring(const struct cr_state_db *db, uint64_t commit)
{
    return cr_expiries_count_at(db->expiries, commit - 1);
}

static bool is_full(const struct cr_state_db *db)
{
    return cr_changes_bytes(&db->changes) >
           cr_budget_limit(db->options.budget_bytes, CR_SHARE_CHANGES, CHANGES_BYTES_MAX);
}

static bool is_cold(void *db)
{
    return cr_state_db_is_cold(db);
}

static void request_page(void *context, const struct cr_hash *key)
{
    const struct cr_state_db *db = context;
    CR_ASSERT(db->executing);
    if (db->failed.err != CR_OK) return;
    const struct cr_tree_view now = cr_tree_now(db->tree);
    const uint64_t page = cr_tree_page_needed(&now, key);
    if (page != 0) cr_page_files_prefetch(db->pages.files, page);
}

static bool try_fetch(void *context, const struct cr_hash *key)
{
    struct cr_state_db *db = context;
    CR_ASSERT(db->executing);
    return db->failed.err != CR_OK || (!is_full(db) && cr_state_try_guess(db, key));
}

static void fetch(void *context, const struct cr_hash *keys, uint32_t count)
{
    struct cr_state_db *db = context;
    CR_ASSERT(db->executing);
    if (db->failed.err == CR_OK && !is_full(db)) cr_state_read_guesses(db, keys, count);
}

/* Six bytes of a payload can name an entry of 8 KiB, and any number of ids can expire together. */
static void make_room(void *context)
{
    struct cr_state_db *db = context;
    CR_ASSERT(db->executing);
    if (db->failed.err != CR_OK || !is_full(db)) return;
    (void)db->keeper.top(db); /* applies the changes, and hashes them while they are in memory */
    cr_changes_clear(&db->changes);
    cr_state_trim_pages(db);
    if (db->failed.err == CR_OK)
        (void)!cr_batch_files_flush(db->files, db->head.index + 1, &db->failed);
}

struct cr_fetcher cr_state_db_fetcher(struct cr_state_db *db)
{
    return (struct cr_fetcher){db, is_cold, request_page, try_fetch, fetch, make_room};
}
