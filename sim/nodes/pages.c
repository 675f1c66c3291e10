/* SPDX-License-Identifier: Apache-2.0 */
#include "pages.h"

#include <string.h>

#include "ledger/tree/tree_page.h"
#include "threads.h"

enum { PLACES = 1021 };

/* The places of pages that a node has evicted since it has opened its state. A start loads each
 * page once, which proves nothing. */
static uint64_t evicted[CR_MACHINES][PLACES];

uint64_t cr_pages_draw_budget(void)
{
    /* 0 is no limit, and with 1 no page stays loaded. The least ballast takes 96,000 bytes. */
    static const uint64_t small[] = {0, 1, 2048}, large[] = {1, 12288, 49152};
    memset(evicted[cr_threads_process()->machine], 0, sizeof evicted[0]);
    return (cr_world.setup.ballast_batches > 0 ? large : small)[cr_draw(CR_COUNT_OF(small))];
}

void cr_pages_judge(void)
{
    if (cr_world.setup.ballast_batches > 0 && cr_world.counts.reloads == 0)
        cr_world_fail("BUDGET: no page has left the memory and returned");
}

/* 0: the page of this key is loaded. */
static uint64_t place_of(struct cr_tree *tree, const struct cr_hash *key)
{
    const struct cr_tree_view now = cr_tree_now(tree);
    return cr_tree_page_needed(&now, key);
}

static uint64_t *slot_of(uint64_t place)
{
    return &evicted[cr_threads_process()->machine][place % PLACES];
}

CR_ORIGINAL(cr_tree_unload, cr_original_tree_unload);
static bool watch_unload(struct cr_tree *tree, const struct cr_tree_store *store,
                         const struct cr_hash *key)
{
    const bool was_loaded = place_of(tree, key) == 0;
    const bool is_done = cr_original_tree_unload(tree, store, key);
    const uint64_t place = place_of(tree, key);
    if (was_loaded && place != 0) {
        *slot_of(place) = place;
        cr_world.counts.evictions++;
    }
    return is_done;
}
CR_REPLACE(cr_tree_unload, watch_unload);

CR_ORIGINAL(cr_tree_load, cr_original_tree_load);
static bool watch_load(struct cr_tree *tree, const struct cr_tree_source *source,
                       const struct cr_hash *key)
{
    const uint64_t place = place_of(tree, key);
    const bool is_loaded = cr_original_tree_load(tree, source, key);
    cr_world.counts.reloads += is_loaded && place != 0 && *slot_of(place) == place;
    return is_loaded;
}
CR_REPLACE(cr_tree_load, watch_load);
