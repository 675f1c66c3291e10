/* SPDX-License-Identifier: Apache-2.0 */
#include "store/state/state_check.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "ledger/summary.h"
#include "ledger/tree/tree_save.h"
#include "store/state/state_internal.h"

/* The tree is ordered by hash. So many entries are collected, and read in the order of the disk. */
enum { LEAVES_MAX = 1 << 21 };

struct leaf {
    uint64_t place;
    struct cr_hash digest;
};

struct cr_saved_state {
    struct cr_state state;
    const struct cr_files *io;
    int folder, index, entries; /* `entries` is the file with this number: */
    uint32_t number;
    bool is_damaged;
    uint64_t unread; /* bytes of the index: a tree has no node twice */
    struct cr_snapshot save;
    struct cr_state_entry entry;
    uint64_t nodes[UINT8_MAX / CR_SUBTREE_LEVELS + 2][CR_TREE_NODE_BYTES_MAX / 8];
    uint32_t leaves_count;
    struct leaf *leaves; /* LEAVES_MAX, during a check */
};

static bool open_entries(struct cr_saved_state *c, uint32_t number)
{
    char name[16];
    if (c->entries >= 0 && c->number == number) return true;
    if (c->entries >= 0) cr_files_close(c->io, c->entries);
    (void)snprintf(name, sizeof name, "%08" PRIu32 ".dat", number);
    c->number = number;
    c->entries = cr_files_open(c->io, c->folder, name, O_RDONLY);
    return c->entries >= 0;
}

static bool load_entry(struct cr_saved_state *c, uint64_t place, const struct cr_hash *digest)
{
    const uint32_t bytes = cr_place_bytes(place);
    struct cr_state_entry *entry = &c->entry;
    struct cr_batch_record record = {0};
    if (!open_entries(c, cr_place_file(place)) ||
        cr_files_read_all(c->io, c->entries, entry->buffer, bytes, cr_place_offset(place)) != CR_OK)
        return false;
    if (cr_batch_record_read(entry->buffer, bytes, &record) != bytes ||
        record.kind != CR_BATCH_ENTRY || record.key_bytes != CR_HASH_BYTES)
        return false;
    memcpy(entry->key.bytes, record.key, CR_HASH_BYTES);
    entry->value = (struct cr_state_value){.bytes = record.value, .count = record.value_bytes};
    const struct cr_hash pair[2] = {entry->key, cr_state_digest_value(&entry->value)};
    const uint8_t *input = pair[0].bytes;
    struct cr_hash found;
    cr_state_digest_leaves(&input, 1, &found);
    return cr_hash_equal(&found, digest);
}

static struct cr_tree_entry read_entry(void *context, uint64_t place, const struct cr_hash *digest)
{
    struct cr_saved_state *c = context;
    if (!load_entry(c, place, digest)) return (struct cr_tree_entry){.key = NULL};
    return (struct cr_tree_entry){.key = &c->entry.key, .value = c->entry.value};
}

static bool read_page(void *context, uint64_t place, const struct cr_hash *digest,
                      struct cr_tree_page *out)
{
    const struct cr_saved_state *c = context;
    const int fd =
        cr_files_open(c->io, c->folder, cr_page_file_name(cr_place_file(place)).text, O_RDONLY);
    const enum cr_err err = cr_page_read(c->io, fd, place, digest, out);
    if (fd >= 0) cr_files_close(c->io, fd);
    return err == CR_OK;
}

static const void *read_node(void *context, uint32_t depth, uint64_t offset, size_t count)
{
    struct cr_saved_state *c = context;
    void *node = c->nodes[depth / CR_SUBTREE_LEVELS];
    if (c->is_damaged || count > c->unread) return NULL;
    c->unread -= count;
    return cr_files_read_all(c->io, c->index, node, count, offset) == CR_OK ? node : NULL;
}

static int compare_places(const void *left, const void *right)
{
    const struct leaf *a = left, *b = right;
    return (a->place > b->place) - (a->place < b->place);
}

static void check_leaves(struct cr_saved_state *c)
{
    qsort(c->leaves, c->leaves_count, sizeof *c->leaves, compare_places);
    for (uint32_t i = 0; !c->is_damaged && i < c->leaves_count; i++) {
        const struct leaf *leaf = &c->leaves[i];
        c->is_damaged = !load_entry(c, leaf->place, &leaf->digest);
    }
    c->leaves_count = 0;
}

static void add_leaf(void *context, uint64_t place, const struct cr_hash *digest)
{
    struct cr_saved_state *c = context;
    c->leaves[c->leaves_count++] = (struct leaf){place, *digest};
    if (c->leaves_count == LEAVES_MAX) check_leaves(c);
}

static struct cr_tree_file file_of(struct cr_saved_state *c)
{
    return (struct cr_tree_file){
        .source = {c, read_entry, read_page}, .read = read_node, .root = c->save.root};
}

static bool is_intact(struct cr_saved_state *c)
{
    const struct cr_tree_file file = file_of(c);
    struct cr_summary summary;
    struct cr_hash top;
    c->unread = (uint64_t)cr_files_size(c->io, c->index);
    if (!cr_tree_file_check(&file, add_leaf, &top)) return false;
    check_leaves(c);
    if (c->is_damaged || !open_entries(c, c->save.point.file)) return false;
    if (!cr_summary_of(&c->save.head, &summary)) return true; /* protocol 1 has no top digest */
    summary.top = top;
    const struct cr_hash effects = cr_summary_digest(&summary);
    return cr_hash_equal(&effects, &c->save.head.effects_digest);
}

static bool get(void *context, const struct cr_hash *key, struct cr_state_value *out)
{
    struct cr_saved_state *c = context;
    const struct cr_tree_file file = file_of(c);
    c->unread = UINT64_MAX;
    const struct cr_tree_entry entry = cr_tree_file_find(&file, key);
    *out = entry.value;
    return entry.key != NULL;
}

enum cr_err cr_saved_state_open(const struct cr_files *io, int folder, const char *name,
                                const struct cr_hash *genesis_id, struct cr_saved_state **out)
{
    struct cr_saved_state *c = calloc(1, sizeof *c);
    if (c == NULL) return CR_ERR_FULL;
    c->state = (struct cr_state){.context = c, .get = get};
    c->io = io;
    c->folder = folder;
    c->entries = -1;
    c->index = cr_files_open(io, folder, name, O_RDONLY);
    const enum cr_err err = cr_state_index_check(io, c->index, genesis_id, &c->save);
    if (err == CR_OK)
        *out = c;
    else
        cr_saved_state_close(c);
    return err;
}

void cr_saved_state_close(struct cr_saved_state *saved)
{
    if (saved->entries >= 0) cr_files_close(saved->io, saved->entries);
    if (saved->index >= 0) cr_files_close(saved->io, saved->index);
    free(saved->leaves);
    free(saved);
}

const struct cr_ledger_head *cr_saved_state_head(const struct cr_saved_state *saved)
{
    return &saved->save.head;
}

const struct cr_batch_point *cr_saved_state_point(const struct cr_saved_state *saved)
{
    return &saved->save.point;
}

const struct cr_state *cr_saved_state_entries(const struct cr_saved_state *saved)
{
    return &saved->state;
}

enum cr_err cr_state_check_save(const struct cr_files *io, int folder, const char *name,
                                const struct cr_hash *genesis_id, struct cr_checked_save *out)
{
    struct cr_saved_state *c;
    enum cr_err err = cr_saved_state_open(io, folder, name, genesis_id, &c);
    if (err != CR_OK) return err;
    c->leaves = malloc(LEAVES_MAX * sizeof *c->leaves);
    if (c->leaves == NULL) err = CR_ERR_FULL;
    if (err == CR_OK && !is_intact(c)) err = CR_ERR_CORRUPT;
    if (err == CR_OK) *out = (struct cr_checked_save){c->save.head, c->save.newest_run};
    cr_saved_state_close(c);
    return err;
}
