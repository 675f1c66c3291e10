/* SPDX-License-Identifier: Apache-2.0 */
/* tiles.c: a hash that cannot be written is missing like any other, and a peer supplies it. */
#include "store/history/tiles.h"

#include <fcntl.h>

#include "store/history/history_internal.h"

#define NAME "tiles"

enum {
    TOP_HEIGHT = 64 - CR_TILE_HEIGHT,
    SIZE_LOG2_MAX = 56, /* keeps offsets in range */
};

/* ---- the file: hashes in the order in which they are completed; zeros: not known ---- */

static uint64_t offset_of(uint32_t height, uint64_t index)
{
    CR_ASSERT(height > 0 && height % CR_TILE_HEIGHT == 0);
    const uint64_t last_leaf = ((index + 1) << height) - 1;
    uint64_t before = height / CR_TILE_HEIGHT - 1;
    for (uint32_t h = CR_TILE_HEIGHT; h <= TOP_HEIGHT; h += CR_TILE_HEIGHT)
        before += last_leaf >> h;
    return before * CR_HASH_BYTES;
}

static bool read_hash(struct cr_history *h, int fd, uint32_t height, uint64_t index,
                      struct cr_hash *out)
{
    return fd >= 0 &&
           cr_files_read_all(h->options.io, fd, out, sizeof *out, offset_of(height, index)) ==
               CR_OK &&
           !cr_hash_is_zero(out);
}

bool cr_tiles_get(struct cr_history *h, uint32_t height, uint64_t index, struct cr_hash *out)
{
    const int fd = cr_files_open(h->options.io, h->folder.fd, NAME, O_RDONLY);
    const bool is_known = read_hash(h, fd, height, index, out);
    if (fd >= 0) cr_files_close(h->options.io, fd);
    return is_known;
}

void cr_tiles_keep(struct cr_history *h, const struct cr_subtrees *subtrees)
{
    const struct cr_subtree_root *list = subtrees->list;
    const size_t count = subtrees->count;
    const struct cr_files *io = h->options.io;
    const int fd = count > 0 ? cr_files_open(io, h->folder.fd, NAME, O_RDWR | O_CREAT) : -1;
    bool is_changed = false;
    if (fd < 0) return;
    for (const struct cr_subtree_root *new = list; new < list + count; new ++) {
        struct cr_hash old;
        if (read_hash(h, fd, new->height, new->index, &old) && cr_hash_equal(&old, &new->hash))
            continue;
        is_changed |=
            cr_files_write(io, fd, &new->hash, CR_HASH_BYTES, offset_of(new->height, new->index));
    }
    if (is_changed && cr_files_sync(io, fd)) (void)!cr_files_sync_folder(io, h->folder.fd);
    cr_files_close(io, fd);
}

/* ---- rims ---- */

static uint64_t first_of_rim(uint64_t size, uint32_t height)
{
    return (size >> height) - (size >> height) % CR_TILE_WIDTH;
}

bool cr_tiles_write_rim(struct cr_history *h, uint64_t size, struct cr_writer *out)
{
    const int fd = cr_files_open(h->options.io, h->folder.fd, NAME, O_RDONLY);
    bool is_known = size >> SIZE_LOG2_MAX == 0;
    for (uint32_t height = TOP_HEIGHT; height > 0; height -= CR_TILE_HEIGHT) {
        for (uint64_t i = first_of_rim(size, height); i < size >> height && is_known; i++) {
            struct cr_hash hash = {{0}};
            is_known = read_hash(h, fd, height, i, &hash);
            cr_write_hash(out, &hash);
        }
    }
    if (fd >= 0) cr_files_close(h->options.io, fd);
    return is_known;
}

bool cr_rim_fits(const struct cr_tlog *edge, struct cr_reader rim)
{
    const struct cr_hash *roots = edge->roots;
    for (uint32_t height = TOP_HEIGHT; height > 0; height -= CR_TILE_HEIGHT) {
        struct cr_hash completed[CR_TLOG_ROOTS_MAX];
        struct cr_tlog tile = {0};
        while (tile.size < (edge->size >> height) % CR_TILE_WIDTH)
            (void)cr_tlog_push(&tile, cr_read_hash(&rim), completed);
        const uint32_t count = cr_tlog_roots_count(tile.size);
        if (memcmp(tile.roots, roots, count * sizeof *roots) != 0) return false;
        roots += count;
    }
    return cr_reader_end(&rim) == CR_OK;
}

void cr_tiles_keep_rim(struct cr_history *h, uint64_t size, struct cr_reader rim)
{
    for (uint32_t height = TOP_HEIGHT; height > 0; height -= CR_TILE_HEIGHT) {
        struct cr_subtree_root roots[CR_TILE_WIDTH];
        struct cr_subtrees tile = {.list = roots};
        for (uint64_t i = first_of_rim(size, height); i < size >> height; i++)
            roots[tile.count++] = (struct cr_subtree_root){height, i, cr_read_hash(&rim)};
        cr_tiles_keep(h, &tile);
    }
    CR_ASSERT(cr_reader_end(&rim) == CR_OK);
}
