/* SPDX-License-Identifier: Apache-2.0 */
/* tree_seeds.c: the seeds of tree_page_fuzz and tree_file_fuzz. */
#include <stdio.h>

#include "seeds.h"
#include "tree_samples.h"

static void add_entries(struct cr_tree *tree, uint64_t first, uint64_t step, uint32_t count)
{
    for (uint64_t place = first; place < first + count * step; place += step)
        cr_tree_apply(tree, &(struct cr_tree_change){.key = sample_key(place), .place = place}, 1);
    cr_tree_publish(tree);
}

static uint64_t put_among_nodes(void *context, const struct cr_tree_page *page)
{
    struct cr_tree_sink *sink = context;
    const uint64_t place = sink->at;
    char name[32];
    (void)snprintf(name, sizeof name, "leaves-%u", cr_tree_page_leaves(page));
    cr_seeds_write("tree_page_fuzz", name, (const uint8_t *)page, cr_tree_page_bytes(page));
    CR_ASSERT(disk_write(NULL, page, cr_tree_page_bytes(page)));
    sink->at = disk.saved_bytes;
    return place;
}

static void ignore_page(void *context, uint64_t place)
{
    (void)context, (void)place;
}

static void write_file(const char *name, uint64_t root)
{
    cr_store_le(disk.saved, root, 8);
    cr_seeds_write("tree_file_fuzz", name, disk.saved, disk.saved_bytes);
}

static void write_forms(struct cr_tree *tree, const char *with_pages, const char *without_pages)
{
    const struct cr_tree_view view = cr_tree_now(tree);
    struct cr_tree_sink sink = disk_sink(DISK_HEADER_BYTES);
    uint64_t root;
    sink.store = (struct cr_tree_store){&sink, put_among_nodes};
    sink.needs = ignore_page;
    CR_ASSERT(cr_tree_save(tree, &view, &sink, &root));
    write_file(with_pages, root);
    write_file(without_pages, disk_save_without_pages(tree).root);
}

void cr_seeds_write_trees(void)
{
    struct cr_tree *tree = sample_tree();
    add_entries(tree, 0x01, 1, 18);
    add_entries(tree, 0x21, 0x100, 2);
    add_entries(tree, 0xe0, 1, 1);
    write_forms(tree, "flat", "flat-without-pages");

    tree = sample_tree();
    add_entries(tree, 0x21, 0x100, 17);
    add_entries(tree, 0x30, 1, 1);
    write_forms(tree, "chain", "chain-without-pages");

    const struct cr_tree_page page = {.counts = {CR_TREE_GROUP_MAX + 1}};
    cr_seeds_write("tree_page_fuzz", "group-too-large", (const uint8_t *)&page,
                   cr_tree_page_bytes(&page));
}
