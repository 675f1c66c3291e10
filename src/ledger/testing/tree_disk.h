/* SPDX-License-Identifier: Apache-2.0 */
/* tree_disk.h: the stored pages and one saved tree of a test, in memory. Any thread may store and
 * read pages. The callbacks ignore their context, so it is free for the test. */
#ifndef CR_LEDGER_TESTING_TREE_DISK_H
#define CR_LEDGER_TESTING_TREE_DISK_H

#include <stdlib.h>

#include "ledger/tree/tree_internal.h"

enum {
    DISK_PAGES_MAX = 1 << 18,
    DISK_HEADER_BYTES = CR_TREE_UNIT_BYTES + 16, /* not whole units, like that of a saved index */
};

static struct {
    struct {
        void *bytes;
        uint32_t count;
    } pages[DISK_PAGES_MAX];
    _Atomic uint32_t pages_count, reads;
    _Atomic uint32_t calls;      /* that could have failed */
    uint32_t failing_call;       /* from 1 on; 0: none */
    _Atomic uint32_t mismatches; /* reads of a page that is not there, or has another digest */
    uint32_t needed;             /* pages of the saved tree */
    uint64_t saved_bytes;
    _Alignas(8) uint8_t saved[2 << 20];
} disk;

static inline void disk_clear(void)
{
    for (uint32_t i = 0; i < disk.pages_count; i++)
        free(disk.pages[i].bytes);
    disk.pages_count = 0;
    disk.reads = 0;
    disk.calls = 0;
    disk.failing_call = 0;
    disk.mismatches = 0;
}

/* Relaxed, so that the disk hides no race of the tree from a sanitizer. */
static inline uint32_t disk_count(_Atomic uint32_t *counter)
{
    return atomic_fetch_add_explicit(counter, 1, memory_order_relaxed) + 1;
}

static inline bool disk_works(void)
{
    return disk_count(&disk.calls) != disk.failing_call;
}

/* ---- pages ---- */

/* Gives any bytes of a page the check that docs/spec/pages.md defines. */
static inline void disk_set_check(void *page, size_t bytes, const struct cr_hash *digest)
{
    struct cr_hash parts[8];
    if (bytes < 16) return;
    const size_t each = (bytes - 16) / 8;
    for (size_t i = 0; i < 8; i++)
        parts[i] = cr_hash_of((uint8_t *)page + 16 + i * each, each);
    memcpy(page, cr_hash_keyed(digest->bytes, parts, sizeof parts).bytes, 16);
}

/* Places count down from the highest, so that they use all their bits. This is its own inverse. */
static inline uint64_t disk_page_number(uint64_t place)
{
    return cr_tree_place(~place);
}

static inline uint64_t disk_put_page(void *context, const struct cr_tree_page *page)
{
    (void)context;
    if (!disk_works()) return 0;
    const uint32_t number = disk_count(&disk.pages_count) - 1, count = cr_tree_page_bytes(page);
    void *bytes = malloc(count);
    CR_ASSERT(number < DISK_PAGES_MAX && bytes != NULL);
    disk.pages[number].bytes = memcpy(bytes, page, count);
    disk.pages[number].count = count;
    return disk_page_number(number);
}

static const struct cr_tree_store disk_store = {.put = disk_put_page};

static inline bool disk_read_page(void *context, uint64_t place, const struct cr_hash *digest,
                                  struct cr_tree_page *out)
{
    const uint64_t number = disk_page_number(place);
    (void)context;
    (void)disk_count(&disk.reads);
    if (!disk_works()) {
        memset(out, 0xff, sizeof *out);
        return false;
    }
    if (number < atomic_load_explicit(&disk.pages_count, memory_order_relaxed)) {
        memcpy(out, disk.pages[number].bytes, disk.pages[number].count);
        if (cr_tree_page_is_intact(out, disk.pages[number].count, digest)) return true;
    }
    (void)disk_count(&disk.mismatches);
    return false;
}

/* False: a page cannot be stored. */
static inline bool disk_unload_all(struct cr_tree *tree)
{
    struct cr_hash cursor = {{0x9c, 0x71}};
    for (uint32_t paths = 0; cr_tree_next_loaded(tree, &cursor); paths++) {
        CR_ASSERT(paths <= cr_tree_entries(tree) + CR_TREE_FANOUT);
        if (!cr_tree_unload(tree, &disk_store, &cursor)) return false;
    }
    CR_ASSERT(cr_tree_bytes_loaded(tree, false) == 0);
    return true;
}

/* ---- the saved tree ---- */

static inline bool disk_write(void *context, const void *bytes, size_t count)
{
    (void)context;
    CR_ASSERT(count <= sizeof disk.saved - disk.saved_bytes);
    memcpy(disk.saved + disk.saved_bytes, bytes, count);
    disk.saved_bytes += count;
    return disk_works();
}

static inline const void *disk_read(void *context, uint32_t depth, uint64_t offset, size_t count)
{
    (void)context, (void)depth;
    return disk_works() && offset + count <= disk.saved_bytes ? disk.saved + offset : NULL;
}

static inline void disk_needs(void *context, uint64_t place)
{
    (void)context;
    CR_ASSERT(disk_page_number(place) < disk.pages_count);
    disk.needed++;
}

/* Writes behind the first `at` bytes of the file. */
static inline struct cr_tree_sink disk_sink(uint64_t at)
{
    disk.saved_bytes = at;
    disk.needed = 0;
    return (struct cr_tree_sink){
        .write = disk_write, .at = at, .store = disk_store, .needs = disk_needs};
}

static inline uint64_t disk_append_node(const void *node, uint32_t leaves)
{
    const uint64_t reference = disk.saved_bytes / CR_TREE_ALIGN | (uint64_t)leaves << 56;
    CR_ASSERT(disk_write(NULL, node, cr_tree_node_bytes(reference)));
    return reference;
}

static inline uint64_t disk_append_subtree(const struct cr_tree *tree, uint64_t reference)
{
    CR_ASSERT(!cr_tree_is_stored(reference));
    if (reference == 0) return 0;
    const struct cr_tree_inner *node = cr_tree_at(tree, reference);
    if (!cr_tree_is_inner(reference)) return disk_append_node(node, cr_tree_count(reference));
    struct {
        struct cr_hash digests[CR_TREE_FANOUT];
        uint64_t zeros[2], children[CR_TREE_FANOUT];
    } saved = {0};
    memcpy(saved.digests, node->digests, sizeof saved.digests);
    for (uint32_t child = 0; child < CR_TREE_FANOUT; child++)
        saved.children[child] = disk_append_subtree(tree, node->children[child]);
    return disk_append_node(&saved, 0);
}

/* Saves a hashed tree whose pages are all loaded, as in version 3 of docs/spec/state.md. */
static inline struct cr_tree_file disk_save_without_pages(const struct cr_tree *tree)
{
    disk.saved_bytes = DISK_HEADER_BYTES;
    return (struct cr_tree_file){tree->writer.source, disk_read,
                                 disk_append_subtree(tree, tree->root)};
}

/* Publishes and saves the tree. False: the disk has failed. */
static inline bool disk_save(struct cr_tree *tree, struct cr_tree_file *out)
{
    struct cr_tree_sink sink = disk_sink(DISK_HEADER_BYTES);
    struct cr_tree_view view;
    cr_tree_publish(tree);
    CR_ASSERT(cr_tree_save_begin(tree, &view));
    *out = (struct cr_tree_file){.source = view.source, .read = disk_read};
    const bool is_saved = cr_tree_save(tree, &view, &sink, &out->root);
    cr_tree_reader_end(tree, &view);
    return is_saved;
}

#endif
