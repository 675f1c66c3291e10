/* SPDX-License-Identifier: Apache-2.0 */
/* An input is a saved tree of either form. It begins with the reference to its root. Its pages lie
 * among its nodes, with their offsets as places, and get corrected checks. */
#include "fuzz.h"

#include "tree_samples.h"

enum { INPUT_BYTES_MAX = 64 * 1024 };

static uint64_t unread; /* like the store, a walk reads no more nodes than the file can have */

/* What a file shows to its readers. */
static struct cr_hasher shown;

static const void *read_node(void *context, uint32_t depth, uint64_t offset, size_t count)
{
    CR_ASSERT(depth <= UINT8_MAX && count <= CR_TREE_NODE_BYTES_MAX);
    if (count > unread) return NULL;
    unread -= count;
    return disk_read(context, depth, offset, count);
}

static bool read_page(void *context, uint64_t place, const struct cr_hash *digest,
                      struct cr_tree_page *out)
{
    (void)context;
    if (place + offsetof(struct cr_tree_page, leaves) > disk.saved_bytes) return false;
    size_t count = cr_min(disk.saved_bytes - place, sizeof *out);
    memcpy(out, disk.saved + place, count);
    count = cr_min(count, cr_tree_page_bytes(out));
    disk_set_check(out, count, digest);
    return cr_tree_page_is_intact(out, count, digest);
}

static void show_leaf(void *context, uint64_t place, const struct cr_hash *digest)
{
    (void)context;
    cr_hasher_add(&shown, &place, sizeof place);
    cr_hasher_add(&shown, digest, sizeof *digest);
}

static void show_path(const struct cr_tree_file *file, const struct cr_hash *key, bool divide)
{
    static uint8_t bytes[CR_SUBTREE_BYTES_MAX];
    struct cr_subtree_path path = {.divide = divide};
    unread = UINT64_MAX;
    const struct cr_tree_entry entry = cr_tree_file_find(file, key);
    CR_ASSERT(entry.key == NULL || cr_hash_equal(entry.key, key));
    if (entry.key) cr_hasher_add(&shown, key, sizeof *key);
    for (; path.depth < 80; path = cr_subtree_half(path, cr_state_key_bit(key, path.depth))) {
        struct cr_writer out = cr_writer_of(bytes, sizeof bytes);
        if (path.depth > 6 && path.depth % 25 != 0) continue;
        if (cr_tree_file_subtree(file, &path, &out)) cr_hasher_add(&shown, bytes, out.position);
    }
}

/* A hash of all answers of the file. False: it is damaged. */
static bool show(const struct cr_tree_file *file, struct cr_hash *out)
{
    static const uint64_t places[] = {0x05, 0x21, 0x121, 0xe0};
    struct cr_hash top = {{0}};
    cr_hasher_init(&shown);
    unread = disk.saved_bytes;
    const bool is_intact = cr_tree_file_check(file, show_leaf, &top);
    cr_hasher_add(&shown, &top, sizeof top);
    for (uint32_t i = 0; i < CR_COUNT_OF(places); i++) {
        const struct cr_hash key = sample_key(places[i]);
        show_path(file, &key, i % 2 == 0);
    }
    *out = cr_hasher_end(&shown);
    return is_intact;
}

/* Keeps the new nodes behind the input, where the conversion cannot read them. */
static bool write_node(void *context, const void *bytes, size_t count)
{
    const struct cr_tree_sink *sink = context;
    memcpy(disk.saved + sink->at - count, bytes, count);
    return true;
}

/* If an intact file can be converted, the new one must give the same answers. */
int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t bytes_count)
{
    if (bytes_count < 8 || bytes_count > INPUT_BYTES_MAX) return 0;
    const struct cr_tree_file file = {
        {NULL, sample_entry, read_page}, read_node, cr_load_le(bytes, 8)};
    struct cr_tree_file converted = {{NULL, sample_entry, disk_read_page}, read_node, 0};
    struct cr_tree_sink sink = disk_sink(bytes_count / 8 * 8);
    struct cr_hash before, after;
    disk_clear();
    memcpy(disk.saved, bytes, bytes_count);
    const bool is_intact = show(&file, &before);
    sink.context = &sink;
    sink.write = write_node;
    unread = disk.saved_bytes;
    if (!cr_tree_file_convert(&file, &sink, &converted.root)) return 0;
    disk.saved_bytes = sink.at;
    CR_ASSERT(disk.needed == disk.pages_count);
    CR_ASSERT(show(&converted, &after) || !is_intact);
    CR_ASSERT(!is_intact || cr_hash_equal(&before, &after));
    CR_ASSERT(disk.mismatches == 0);
    return 0;
}
