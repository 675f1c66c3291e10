/* SPDX-License-Identifier: Apache-2.0 */
#include "store/state/state_check.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "ledger/summary.h"
#include "ledger/tree/tree_save.h"
#include "os/machine.h"
#include "store/state/correct.h"
#include "store/state/patches.h"
#include "store/state/state_internal.h"

enum {
    /* The tree is ordered by hash. So many leaves are collected, and their entries are read in the
     * order of the disk. They get a share of the free memory, because the node may be running. */
    LEAVES_MIN = 1 << 16,
    LEAVES_MAX = 1 << 21,
    LEAVES_SHARE = 8,
    OPEN_PAGE_FILES = 64,
};

struct leaf {
    uint64_t place;
    uint8_t digest[CR_LEAF_CHECK_BYTES];
};

struct open_file {
    bool is_open;
    uint32_t number;
    int fd;
};

struct file_name {
    char text[CR_STATE_FILE_NAME_BYTES];
};

struct cr_saved_state {
    struct cr_state state;
    const struct cr_files *io;
    struct cr_state_patches *patches; /* NULL: it makes none */
    int folder, index;
    struct open_file entries, pages[OPEN_PAGE_FILES];
    uint64_t unread; /* bytes of the index: a tree has no node twice */
    struct cr_snapshot save;
    struct cr_state_entry entry;
    uint64_t nodes[UINT8_MAX / CR_SUBTREE_LEVELS + 2][CR_TREE_NODE_BYTES_MAX / 8];

    /* During a check. */
    bool is_damaged, lacks_patch;
    struct file_name damaged;
    size_t leaves_count, leaves_max;
    struct leaf *leaves;
    uint32_t *shared_bytes; /* with the basis, for each file of pages */
};

/* ---- reading ---- */

static struct file_name name_of(uint32_t number, const char *suffix)
{
    struct file_name name;
    (void)snprintf(name.text, sizeof name.text, "%08" PRIu32 "%s", number, suffix);
    return name;
}

static void close_file(const struct cr_saved_state *c, const struct open_file *file)
{
    if (file->is_open) cr_files_close(c->io, file->fd);
}

static bool open_file(const struct cr_saved_state *c, struct open_file *file, uint32_t number,
                      const char *suffix)
{
    if (file->is_open && file->number == number) return true;
    close_file(c, file);
    const int fd = cr_files_open(c->io, c->folder, name_of(number, suffix).text, O_RDONLY);
    *file = (struct open_file){.is_open = fd >= 0, .number = number, .fd = fd};
    return file->is_open;
}

static bool patch_entry(struct cr_saved_state *c, uint64_t place, const uint8_t *digest)
{
    const struct file_name file = name_of(cr_place_file(place), ".dat");
    const uint32_t count = cr_place_bytes(place);
    uint8_t *bytes = c->entry.buffer;
    if (cr_state_patches_find(c->patches, file.text, place, bytes))
        return cr_record_is_entry(bytes, count, digest);
    return (cr_correct_entry(bytes, count, digest) ||
            (cr_state_patches_read_backup(c->patches, file.text, place, bytes) &&
             cr_record_is_entry(bytes, count, digest))) &&
           cr_state_patches_add(c->patches, file.text, place, bytes);
}

/* A patch does not make a file longer. */
static bool may_patch(const struct cr_saved_state *c, int fd, uint64_t place)
{
    return c->patches != NULL &&
           cr_files_size(c->io, fd) >= (int64_t)cr_place_offset(place) + cr_place_bytes(place);
}

static bool load_entry(struct cr_saved_state *c, uint64_t place, const uint8_t *digest)
{
    const uint32_t bytes = cr_place_bytes(place), offset = cr_place_offset(place);
    struct cr_state_entry *entry = &c->entry;
    struct cr_batch_record record = {0};
    if (!open_file(c, &c->entries, cr_place_file(place), ".dat")) return false;
    const bool is_sound =
        cr_files_read_all(c->io, c->entries.fd, entry->buffer, bytes, offset) == CR_OK &&
        cr_record_is_entry(entry->buffer, bytes, digest);
    if (!is_sound && !may_patch(c, c->entries.fd, place)) return false;
    if (!is_sound && !patch_entry(c, place, digest)) {
        c->lacks_patch = true;
        return false;
    }
    (void)cr_batch_record_read(entry->buffer, bytes, &record);
    memcpy(entry->key.bytes, record.key, CR_HASH_BYTES);
    entry->value = (struct cr_state_value){.bytes = record.value, .count = record.value_bytes};
    return true;
}

static struct cr_tree_entry read_entry(void *context, uint64_t place, const struct cr_hash *digest)
{
    struct cr_saved_state *c = context;
    if (!load_entry(c, place, digest->bytes)) return (struct cr_tree_entry){.key = NULL};
    return (struct cr_tree_entry){.key = &c->entry.key, .value = c->entry.value};
}

/* The backup of another node may have the same page with other places. */
static bool is_own_page(struct cr_saved_state *c, const struct cr_tree_page *page, uint64_t place,
                        const struct cr_hash *digest)
{
    const struct cr_files *backup = c->patches->backup;
    bool is_own = cr_tree_page_is_intact(page, cr_place_bytes(place), digest);
    c->patches->backup = NULL; /* a wrong place must not get the other node's entry */
    for (uint32_t i = 0; is_own && i < cr_tree_page_leaves(page); i++) {
        const struct cr_tree_leaf *leaf = &page->leaves[i];
        is_own = load_entry(c, leaf->place, leaf->digest.bytes) &&
                 cr_tree_prefix_of(c->entry.key.bytes) == leaf->prefix;
    }
    c->patches->backup = backup;
    return is_own;
}

static bool patch_page(struct cr_saved_state *c, uint64_t place, const struct cr_hash *digest,
                       struct cr_tree_page *page)
{
    const struct file_name file = name_of(cr_place_file(place), CR_STATE_PAGES);
    if (cr_place_bytes(place) > sizeof *page) return false;
    if (cr_state_patches_find(c->patches, file.text, place, page))
        return cr_tree_page_is_intact(page, cr_place_bytes(place), digest);
    return (cr_correct_page(page, cr_place_bytes(place), digest) ||
            (cr_state_patches_read_backup(c->patches, file.text, place, page) &&
             is_own_page(c, page, place, digest))) &&
           cr_state_patches_add(c->patches, file.text, place, page);
}

static bool read_page(void *context, uint64_t place, const struct cr_hash *digest,
                      struct cr_tree_page *out)
{
    struct cr_saved_state *c = context;
    const uint32_t number = cr_place_file(place);
    struct open_file *file = &c->pages[number % OPEN_PAGE_FILES];
    const bool is_open = open_file(c, file, number, CR_STATE_PAGES);
    if (is_open && cr_page_read(c->io, file->fd, place, digest, out) == CR_OK) return true;
    if (is_open && may_patch(c, file->fd, place)) {
        if (patch_page(c, place, digest, out)) return true;
        c->lacks_patch = true;
    }
    c->damaged = name_of(number, CR_STATE_PAGES);
    return false;
}

static const void *read_node(void *context, uint32_t depth, uint64_t offset, size_t count)
{
    struct cr_saved_state *c = context;
    void *node = c->nodes[depth / CR_SUBTREE_LEVELS];
    if (c->is_damaged || count > c->unread) return NULL;
    c->unread -= count;
    return cr_files_read_all(c->io, c->index, node, count, offset) == CR_OK ? node : NULL;
}

static struct cr_tree_file begin_walk(struct cr_saved_state *c, uint64_t bytes_max)
{
    c->unread = bytes_max;
    return (struct cr_tree_file){
        .source = {c, read_entry, read_page}, .read = read_node, .root = c->save.root};
}

static bool get(void *context, const struct cr_hash *key, struct cr_state_value *out)
{
    struct cr_saved_state *c = context;
    const struct cr_tree_file file = begin_walk(c, UINT64_MAX);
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
    if (saved == NULL) return;
    close_file(saved, &saved->entries);
    for (uint32_t i = 0; i < OPEN_PAGE_FILES; i++)
        close_file(saved, &saved->pages[i]);
    if (saved->index >= 0) cr_files_close(saved->io, saved->index);
    free(saved);
}

void cr_saved_state_use_patches(struct cr_saved_state *saved, struct cr_state_patches *patches)
{
    saved->patches = patches;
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

bool cr_saved_state_needs_pages(const struct cr_saved_state *saved, uint32_t number)
{
    return cr_page_file_set_has(&saved->save.page_files, number);
}

/* ---- the entries of a check ---- */

/* In place, unlike qsort. Each step divides them at the highest bit in which their places
 * differ. */
static void sort_leaves(struct leaf *leaves, size_t count)
{
    uint64_t differences = 0;
    size_t lower = 0;
    for (size_t i = 1; i < count; i++)
        differences |= leaves[i].place ^ leaves[0].place;
    if (differences == 0) return;
    const uint64_t bit = UINT64_C(1) << (63 - __builtin_clzll(differences));
    for (size_t i = 0; i < count; i++) {
        const struct leaf leaf = leaves[i];
        leaves[i] = leaves[lower];
        leaves[lower] = leaf;
        lower += (leaf.place & bit) == 0;
    }
    sort_leaves(leaves, lower);
    sort_leaves(leaves + lower, count - lower);
}

static void blame_entries(struct cr_saved_state *c, uint32_t number)
{
    c->is_damaged = true;
    c->damaged = name_of(number, ".dat");
}

static void check_leaves(struct cr_saved_state *c)
{
    sort_leaves(c->leaves, c->leaves_count);
    for (size_t i = 0; !c->is_damaged && i < c->leaves_count; i++) {
        const struct leaf *leaf = &c->leaves[i];
        CR_ASSERT(i == 0 || leaf[-1].place <= leaf->place);
        if (!load_entry(c, leaf->place, leaf->digest)) blame_entries(c, cr_place_file(leaf->place));
    }
    c->leaves_count = 0;
}

static void add_leaf(void *context, uint64_t place, const struct cr_hash *digest)
{
    struct cr_saved_state *c = context;
    struct leaf *leaf = &c->leaves[c->leaves_count++];
    leaf->place = place;
    memcpy(leaf->digest, digest->bytes, sizeof leaf->digest);
    if (c->leaves_count == c->leaves_max) check_leaves(c);
}

/* ---- the basis of a check ---- */

static uint64_t count_shared(const struct cr_saved_basis *basis, uint32_t number,
                             const char *suffix)
{
    if (basis->shared_bytes == NULL) return UINT64_MAX;
    return basis->shared_bytes(basis->context, name_of(number, suffix).text);
}

static bool needs_entries(const struct cr_saved_state *c, uint32_t number)
{
    return c->save.needs[number % CR_STATE_FILES_MAX / 8] >> number % 8 & 1;
}

/* A page that is not read may have its entries in any file that both states need. */
static bool shares_entries(const struct cr_saved_state *c, const struct cr_saved_basis *basis)
{
    const struct cr_batch_point *end = &basis->state->save.point;
    for (uint32_t age = 0; age < cr_min(end->file, CR_STATE_FILES_MAX); age++) {
        const uint32_t number = end->file - age;
        const uint64_t needed = age == 0 ? end->offset : UINT64_MAX;
        if (!needs_entries(c, number) || !needs_entries(basis->state, number)) continue;
        if (count_shared(basis, number, ".dat") < needed) return false;
    }
    return true;
}

static void compare_page_files(struct cr_saved_state *c, const struct cr_saved_basis *basis)
{
    for (uint32_t number = 1; number < CR_PAGE_FILES_MAX; number++) {
        if (!cr_saved_state_needs_pages(c, number)) continue;
        if (!cr_saved_state_needs_pages(basis->state, number)) continue;
        c->shared_bytes[number] =
            (uint32_t)cr_min(count_shared(basis, number, CR_STATE_PAGES), UINT32_MAX);
    }
}

static bool is_page_shared(void *context, uint64_t place)
{
    const struct cr_saved_state *c = context;
    const uint32_t end = cr_place_offset(place) + cr_place_bytes(place);
    return end <= c->shared_bytes[cr_place_file(place) % CR_PAGE_FILES_MAX];
}

/* ---- a check ---- */

static bool check_tree(struct cr_saved_state *c, const struct cr_saved_basis *basis,
                       struct cr_hash *top)
{
    const struct cr_tree_file file = begin_walk(c, (uint64_t)cr_files_size(c->io, c->index));
    if (basis->state == NULL || !shares_entries(c, basis))
        return cr_tree_file_check(&file, add_leaf, top);
    const struct cr_tree_basis old = {begin_walk(basis->state, UINT64_MAX), is_page_shared};
    compare_page_files(c, basis);
    return cr_tree_file_check_changes(&file, &old, add_leaf, top);
}

static bool is_intact(struct cr_saved_state *c, const struct cr_saved_basis *basis)
{
    const uint32_t last_file = c->save.point.file;
    struct cr_summary summary;
    struct cr_hash top;
    if (!check_tree(c, basis, &top)) return false;
    check_leaves(c);
    if (!open_file(c, &c->entries, last_file, ".dat")) blame_entries(c, last_file);
    if (c->is_damaged) return false;
    if (!cr_summary_of(&c->save.head, &summary)) return true; /* protocol 1 has no top digest */
    summary.top = top;
    const struct cr_hash effects = cr_summary_digest(&summary);
    return cr_hash_equal(&effects, &c->save.head.effects_digest);
}

enum cr_err cr_saved_state_check(struct cr_saved_state *saved, const struct cr_saved_basis *basis,
                                 struct cr_checked_save *out)
{
    const uint64_t room = cr_machine_memory_room() / LEAVES_SHARE / sizeof *saved->leaves;
    CR_ASSERT(saved->leaves_max == 0);
    saved->leaves_max = cr_max(LEAVES_MIN, cr_min(room, LEAVES_MAX));
    saved->leaves = malloc(saved->leaves_max * sizeof *saved->leaves);
    saved->shared_bytes = calloc(CR_PAGE_FILES_MAX, sizeof *saved->shared_bytes);
    enum cr_err err = saved->leaves != NULL && saved->shared_bytes != NULL ? CR_OK : CR_ERR_FULL;
    if (err == CR_OK && !is_intact(saved, basis)) err = CR_ERR_CORRUPT;
    free(saved->leaves);
    free(saved->shared_bytes);
    if (err == CR_ERR_CORRUPT) memcpy(out->damaged, saved->damaged.text, sizeof out->damaged);
    out->lacks_patch = saved->lacks_patch;
    if (err == CR_OK)
        *out = (struct cr_checked_save){.head = saved->save.head,
                                        .newest_run = saved->save.newest_run};
    return err;
}

enum cr_err cr_state_check_save(const struct cr_files *io, int folder, const char *name,
                                const struct cr_hash *genesis_id, struct cr_checked_save *out)
{
    struct cr_saved_state *c;
    enum cr_err err = cr_saved_state_open(io, folder, name, genesis_id, &c);
    if (err != CR_OK) return err;
    err = cr_saved_state_check(c, &(struct cr_saved_basis){0}, out);
    cr_saved_state_close(c);
    return err;
}
