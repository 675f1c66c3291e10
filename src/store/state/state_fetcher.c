/* SPDX-License-Identifier: Apache-2.0 */
#include "store/state/state_fetcher.h"

#include "store/state/state_internal.h"

bool cr_state_db_is_cold(const struct cr_state_db *db)
{
    return db->executions < atomic_load_explicit(&db->cold_until, memory_order_relaxed);
}

uint64_t cr_state_db_slow_reads(const struct cr_state_db *db)
{
    return atomic_load_explicit(&db->slow_reads, memory_order_relaxed);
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
    return db->failed.err != CR_OK || cr_state_try_guess(db, key);
}

static void fetch(void *context, const struct cr_hash *keys, uint32_t count)
{
    struct cr_state_db *db = context;
    CR_ASSERT(db->executing);
    if (db->failed.err == CR_OK) cr_state_read_guesses(db, keys, count);
}

struct cr_fetcher cr_state_db_fetcher(struct cr_state_db *db)
{
    return (struct cr_fetcher){db, is_cold, request_page, try_fetch, fetch};
}
