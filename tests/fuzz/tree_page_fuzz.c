/* SPDX-License-Identifier: Apache-2.0 */
#include "fuzz.h"

#include "ledger/testing/tree_audit.h"
#include "tree_samples.h"

/* Makes the page that of a bottom node. Its groups must leave the memory as they came. */
static void load_and_store(const struct cr_tree_page *page, const struct cr_hash *digest)
{
    struct cr_tree *tree = sample_tree();
    struct cr_tree_inner *root = cr_tree_own_root(tree);
    const struct cr_tree_view view = cr_tree_now(tree);
    const struct cr_hash key = sample_key(5);
    struct cr_tree_page again = {0};
    root->children[0] = CR_TREE_STORED_NODE | disk_put_page(NULL, page);
    root->digests[0] = *digest;
    const uint64_t place = cr_tree_find(&view, &key, NULL);
    CR_ASSERT(cr_tree_renew(tree, &key));
    CR_ASSERT(cr_tree_find(&view, &key, NULL) == place);
    audit_tree(tree);
    CR_ASSERT(disk_unload_all(tree) && disk.pages_count == 2);
    CR_ASSERT(disk_read_page(NULL, cr_tree_page_needed(&view, &key), digest, &again));
    CR_ASSERT(memcmp(again.counts, page->counts, sizeof again.counts) == 0);
    const size_t bytes = (size_t)cr_tree_page_leaves(page) * CR_TREE_UNIT_BYTES;
    CR_ASSERT(memcmp((const uint8_t *)again.leaves, (const uint8_t *)page->leaves, bytes) == 0);
}

/* Each input as a page, with a corrected check. */
int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t bytes_count)
{
    static const struct cr_hash digest = {{1}}, other = {{2}};
    struct cr_tree_page page = {0};
    const size_t count = cr_min(bytes_count, sizeof page);
    memcpy(&page, bytes, count);
    disk_set_check(&page, count, &digest);
    CR_ASSERT(!cr_tree_page_is_intact(&page, bytes_count, &other));
    if (!cr_tree_page_is_intact(&page, bytes_count, &digest)) return 0;
    CR_ASSERT(cr_tree_page_bytes(&page) == count);
    if (cr_tree_page_leaves(&page) > 0) load_and_store(&page, &digest);
    return 0;
}
