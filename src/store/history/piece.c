/* SPDX-License-Identifier: Apache-2.0 */
#include "store/history/piece.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "store/direct_buffer.h"

enum {
    VERSION = 1,
    VERSION_WITH_MOVEMENTS = 2,
    VERSION_WITH_CONTRACTS = 3, /* and perhaps with movements */
    CHECK_BYTES = 16,
    HEADER_FIELDS = 8 + 4 + CR_HASH_BYTES + 8 + 8 + 8 + 4,
    HEADER_BYTES = HEADER_FIELDS + CHECK_BYTES,
    /* An entry of the directory: commit u64, position u32, offset u64, bytes u32, check. */
    AT_POSITION = 8,
    AT_OFFSET = 12,
    AT_BYTES = 20,
    ENTRY_FIELDS = 24,
    ENTRY_BYTES = ENTRY_FIELDS + CHECK_BYTES,
    BLOCKS_MAX = 1 << 20,
    CHUNK_BYTES = 1024 * 1024,
    OVERHANG_BYTES = (CR_BLOCK_BYTES_MAX / CR_FILES_DIRECT_BYTES + 1) * CR_FILES_DIRECT_BYTES,
};
_Static_assert(CR_BLOCK_BYTES_MAX < CHUNK_BYTES, "a block completes at most one chunk");

static const uint8_t magic[8] = {'C', 'R', 'E', 'T', 'O', 'H', 'I', 'S'};

void cr_piece_name(struct cr_commit_range range, char out[CR_PIECE_NAME_BYTES])
{
    (void)snprintf(out, CR_PIECE_NAME_BYTES, "%012" PRIu64 "-%012" PRIu64 ".piece", range.first,
                   range.last);
}

bool cr_piece_parse_name(const char *name, struct cr_commit_range *out)
{
    char expected[CR_PIECE_NAME_BYTES], *end;
    out->first = strtoull(name, &end, 10);
    if (*end != '-') return false;
    out->last = strtoull(end + 1, NULL, 10);
    cr_piece_name(*out, expected);
    return out->first > 0 && out->first <= out->last && out->last < INT64_MAX &&
           strcmp(name, expected) == 0;
}

static struct cr_hash check_of(const uint8_t *entry, const uint8_t *block, size_t count)
{
    struct cr_hasher hasher;
    cr_hasher_init(&hasher);
    cr_hasher_add(&hasher, block, count); /* first, so that it is hashed in whole chunks */
    cr_hasher_add(&hasher, entry, ENTRY_FIELDS);
    return cr_hasher_end(&hasher);
}

/* ---- writing ---- */

struct cr_piece_writer *cr_piece_create(const struct cr_piece_folder *folder, const char *name,
                                        const struct cr_summaries *start)
{
    struct cr_piece_writer *w = calloc(1, sizeof *w);
    if (w) w->chunk = cr_direct_buffer_new(CHUNK_BYTES + OVERHANG_BYTES);
    if (!w || !w->chunk) {
        free(w);
        return NULL;
    }
    memset(w->chunk, 0, HEADER_BYTES);
    w->folder = folder;
    w->name = name;
    w->first = start->last.index + 1;
    w->bytes = HEADER_BYTES;
    w->chain = *start;
    w->chain.is_broken = false;
    w->fd = cr_files_open(folder->io, folder->fd, name, O_WRONLY | O_CREAT | O_TRUNC);
    if (w->fd < 0) w->error = errno;
    return w;
}

static void write_at(struct cr_piece_writer *w, const uint8_t *bytes, size_t count, uint64_t at)
{
    if (w->error == 0 && !cr_files_write(w->folder->io, w->fd, bytes, count, at)) w->error = errno;
}

static uint8_t *end_of_chunk(const struct cr_piece_writer *w)
{
    return w->chunk + w->bytes % CHUNK_BYTES;
}

/* Takes the bytes that were put at the end of the chunk. A full one goes past the page cache, whose
 * pages would cost as much as all other work. */
static void advance(struct cr_piece_writer *w, size_t count)
{
    const uint64_t chunk_at = w->bytes - w->bytes % CHUNK_BYTES;
    w->bytes += count;
    if (w->bytes < chunk_at + CHUNK_BYTES) return;
    if (w->error == 0 &&
        !cr_files_write_direct(w->folder->io, w->fd, w->chunk, CHUNK_BYTES, chunk_at))
        w->error = errno;
    memcpy(w->chunk, w->chunk + CHUNK_BYTES, w->bytes % CHUNK_BYTES);
}

static void append(struct cr_piece_writer *w, const uint8_t *bytes, size_t count)
{
    for (size_t part; count > 0; bytes += part, count -= part) {
        part = cr_min(count, OVERHANG_BYTES);
        memcpy(end_of_chunk(w), bytes, part);
        advance(w, part);
    }
}

static void begin_block(struct cr_piece_writer *w)
{
    cr_block_begin(&w->block, end_of_chunk(w), &w->chain);
    if (w->error != 0) return;
    const size_t at = (size_t)w->blocks * ENTRY_BYTES;
    uint8_t *grown = w->blocks < BLOCKS_MAX ? realloc(w->directory, at + ENTRY_BYTES) : NULL;
    if (!grown) {
        w->error = ENOMEM;
        return;
    }
    w->directory = grown;
    cr_store_le(grown + at, w->chain.last.index + 1, 8);
    cr_store_le(grown + at + AT_POSITION, w->position, 4);
}

static void end_block(struct cr_piece_writer *w)
{
    const size_t count = w->block.out.position;
    w->block.out.position = 0;
    if (count == 0 || w->error != 0) return;
    uint8_t *entry = w->directory + (size_t)w->blocks++ * ENTRY_BYTES;
    cr_store_le(entry + AT_OFFSET, w->bytes, 8);
    cr_store_le(entry + AT_BYTES, count, 4);
    memcpy(entry + ENTRY_FIELDS, check_of(entry, end_of_chunk(w), count).bytes, CHECK_BYTES);
    advance(w, count);
}

void cr_piece_add(struct cr_piece_writer *w, const struct cr_history_item *item)
{
    if (w->block.out.position == 0) begin_block(w);
    cr_subtrees_add(&w->subtrees, &w->chain, item);
    cr_block_add(&w->block, &w->chain, item);
    w->has_movements |= item->movements.count > 0;
    w->has_contracts |= item->is_tx && item->tx.needs_budget;
    w->position = item->is_tx ? item->position + 1 : 0;
    if (w->block.out.position >= CR_BLOCK_BYTES) end_block(w);
}

struct cr_hash cr_piece_digest(struct cr_piece_writer *w)
{
    end_block(w);
    return cr_hash_of(w->directory, (size_t)w->blocks * ENTRY_BYTES);
}

enum cr_err cr_piece_finish(struct cr_piece_writer *w, struct cr_store_failure *failure)
{
    const struct cr_files *io = w->folder->io;
    const struct cr_commit_range range = {w->first, w->chain.last.index};
    uint8_t header[HEADER_BYTES];
    char name[CR_PIECE_NAME_BYTES];
    CR_ASSERT(w->position == 0 && range.first <= range.last);
    end_block(w);
    struct cr_writer out = cr_writer_of(header, sizeof header);
    cr_write_bytes(&out, magic, sizeof magic);
    const uint32_t version = w->has_movements ? VERSION_WITH_MOVEMENTS : VERSION;
    cr_write_le(&out, w->has_contracts ? VERSION_WITH_CONTRACTS : version, 4);
    cr_write_hash(&out, &w->folder->genesis_id);
    cr_write_le(&out, range.first, 8);
    cr_write_le(&out, range.last, 8);
    cr_write_le(&out, w->bytes, 8);
    cr_write_le(&out, w->blocks, 4);
    cr_write_bytes(&out, cr_hash_of(header, HEADER_FIELDS).bytes, CHECK_BYTES);
    append(w, w->directory, (size_t)w->blocks * ENTRY_BYTES);
    append(w, header, sizeof header); /* a copy, because all blocks depend on it */
    write_at(w, w->chunk, w->bytes % CHUNK_BYTES, w->bytes - w->bytes % CHUNK_BYTES);
    write_at(w, header, sizeof header, 0);
    cr_piece_name(range, name);
    errno = w->error;
    if (w->error != 0 || !cr_files_sync(io, w->fd) ||
        io->rename(io->context, w->folder->fd, w->name, name) != 0 ||
        !cr_files_sync_folder(io, w->folder->fd))
        return cr_store_fail_errno(failure, "write a piece into", w->folder->path);
    io->forget(io->context, w->fd, 0); /* the state has better use for the page cache */
    w->name = NULL;
    return CR_OK;
}

void cr_piece_writer_free(struct cr_piece_writer *w)
{
    if (!w) return;
    if (w->fd >= 0) cr_files_close(w->folder->io, w->fd);
    if (w->name) (void)cr_files_remove(w->folder->io, w->folder->fd, w->name);
    free(w->subtrees.list);
    free(w->directory);
    cr_direct_buffer_free(w->chunk);
    free(w);
}

/* ---- reading ---- */

static enum cr_err error_of_errno(void)
{
    return errno == EIO || errno == ENOENT || errno == EBADMSG ? CR_ERR_CORRUPT : CR_ERR_IO;
}

static enum cr_err read_at(const struct cr_piece *p, uint8_t *bytes, size_t count, uint64_t at)
{
    if (at > INT64_MAX / 2) return CR_ERR_CORRUPT;
    const ssize_t got = cr_files_read(p->folder->io, p->fd, bytes, count, at);
    if (got < 0) return error_of_errno();
    return (size_t)got == count ? CR_OK : CR_ERR_CORRUPT;
}

static enum cr_err read_header(const struct cr_piece *p, bool copy, uint8_t out[HEADER_BYTES])
{
    const int64_t end = copy ? cr_files_size(p->folder->io, p->fd) : HEADER_BYTES;
    if (end < 0) return error_of_errno();
    const enum cr_err err = read_at(p, out, HEADER_BYTES, (uint64_t)end - HEADER_BYTES);
    if (err != CR_OK) return err;
    const bool is_intact =
        memcmp(out, magic, sizeof magic) == 0 &&
        memcmp(out + HEADER_FIELDS, cr_hash_of(out, HEADER_FIELDS).bytes, CHECK_BYTES) == 0;
    return is_intact ? CR_OK : CR_ERR_CORRUPT;
}

static enum cr_err read_directory(struct cr_piece *p)
{
    uint8_t header[HEADER_BYTES];
    enum cr_err err = read_header(p, false, header);
    if (err == CR_ERR_CORRUPT) err = read_header(p, true, header);
    if (err != CR_OK) return err;
    struct cr_reader in = cr_reader_of(header + sizeof magic, HEADER_FIELDS - sizeof magic);
    const uint64_t version = cr_read_le(&in, 4);
    p->has_movements = version != VERSION;
    if (version < VERSION || version > VERSION_WITH_CONTRACTS) return CR_ERR_VERSION;
    const struct cr_hash genesis_id = cr_read_hash(&in);
    if (!cr_hash_equal(&genesis_id, &p->folder->genesis_id)) return CR_ERR_MISMATCH;
    if (cr_read_le(&in, 8) != p->range.first || cr_read_le(&in, 8) != p->range.last)
        return CR_ERR_MISMATCH;
    const uint64_t at = cr_read_le(&in, 8);
    p->blocks = (uint32_t)cr_read_le(&in, 4);
    if (p->blocks == 0 || p->blocks > BLOCKS_MAX) return CR_ERR_CORRUPT;
    p->directory = malloc((size_t)p->blocks * ENTRY_BYTES);
    if (!p->directory) return CR_ERR_FULL;
    return read_at(p, p->directory, (size_t)p->blocks * ENTRY_BYTES, at);
}

enum cr_err cr_piece_open(const struct cr_piece_folder *folder, struct cr_commit_range range,
                          struct cr_piece **out)
{
    char name[CR_PIECE_NAME_BYTES];
    struct cr_piece *p = calloc(1, sizeof *p);
    if (!p) return CR_ERR_FULL;
    cr_piece_name(range, name);
    p->folder = folder;
    p->range = range;
    p->fd = cr_files_open(folder->io, folder->fd, name, O_RDONLY);
    const enum cr_err err = p->fd < 0 ? error_of_errno() : read_directory(p);
    if (err == CR_OK)
        *out = p;
    else
        cr_piece_close(p);
    return err;
}

void cr_piece_close(struct cr_piece *p)
{
    if (!p) return;
    if (p->fd >= 0) cr_files_close(p->folder->io, p->fd);
    free(p->directory);
    free(p->buffer);
    free(p);
}

struct cr_hash cr_piece_stored_digest(const struct cr_piece *p)
{
    return cr_hash_of(p->directory, (size_t)p->blocks * ENTRY_BYTES);
}

/* A damaged entry leads to its own block or to an earlier one, so no item is skipped unnoticed. */
uint32_t cr_piece_find(const struct cr_piece *p, uint64_t commit, uint32_t position)
{
    uint32_t found = 0;
    for (uint32_t later = p->blocks; found + 1 < later;) {
        const uint32_t middle = found + (later - found) / 2;
        const uint8_t *entry = p->directory + (size_t)middle * ENTRY_BYTES;
        const uint64_t begins = cr_load_le(entry, 8);
        if (begins < commit || (begins == commit && cr_load_le(entry + AT_POSITION, 4) <= position))
            found = middle;
        else
            later = middle;
    }
    return found;
}

enum cr_err cr_piece_load(struct cr_piece *p, uint32_t block)
{
    if (block >= p->blocks) return CR_ERR_NOT_FOUND;
    const uint8_t *entry = p->directory + (size_t)block * ENTRY_BYTES;
    const size_t count = cr_load_le(entry + AT_BYTES, 4);
    p->block = (struct cr_block_reader){0};
    p->next = block + 1;
    if (count == 0 || count > CR_BLOCK_BYTES_MAX) return CR_ERR_CORRUPT;
    free(p->buffer);
    p->buffer = malloc(count);
    if (!p->buffer) return CR_ERR_FULL;
    const enum cr_err err = read_at(p, p->buffer, count, cr_load_le(entry + AT_OFFSET, 8));
    if (err != CR_OK) return err;
    if (memcmp(entry + ENTRY_FIELDS, check_of(entry, p->buffer, count).bytes, CHECK_BYTES) != 0)
        return CR_ERR_CORRUPT;
    return cr_block_open(&p->block, p->buffer, count, &p->start) ? CR_OK : CR_ERR_CORRUPT;
}

enum cr_err cr_piece_next(struct cr_piece *p, struct cr_history_item *out)
{
    if (p->block.in.position == p->block.in.count) {
        const enum cr_err err = cr_piece_load(p, p->next);
        if (err != CR_OK) return err;
    }
    if (cr_block_next(&p->block, out) == CR_OK) return CR_OK;
    p->block = (struct cr_block_reader){0};
    return CR_ERR_CORRUPT;
}

/* ---- verifying ---- */

static bool is_same_point(const struct cr_summaries *a, const struct cr_summaries *b)
{
    return memcmp(&a->last, &b->last, sizeof a->last) == 0 &&
           cr_hash_equal(&a->effects, &b->effects) && memcmp(&a->log, &b->log, sizeof a->log) == 0;
}

static enum cr_err verify_block(struct cr_piece *p, uint32_t block, struct cr_summaries *chain,
                                struct cr_piece_check *check)
{
    struct cr_history_item item;
    enum cr_err err = cr_piece_load(p, block);
    if (err != CR_OK) return err;
    if (block == 0) {
        *chain = p->start;
        check->before = chain->effects;
        check->is_start_whole = cr_summaries_are_whole(chain);
    }
    const bool continues =
        block == 0 ? chain->last.index + 1 == p->range.first : is_same_point(chain, &p->start);
    if (!continues) *chain = p->start;
    while ((err = cr_block_next(&p->block, &item)) == CR_OK) {
        if (check->subtrees) cr_subtrees_add(check->subtrees, chain, &item);
        cr_summaries_add(chain, &item);
        if (item.is_tx && check->each) check->each(check->context, &item);
    }
    return err == CR_ERR_NOT_FOUND && continues ? CR_OK : CR_ERR_CORRUPT;
}

enum cr_err cr_piece_verify(const struct cr_piece_folder *folder, struct cr_commit_range range,
                            struct cr_piece_check *check)
{
    uint8_t header[HEADER_BYTES];
    struct cr_summaries chain = {0};
    struct cr_piece *p;
    enum cr_err err = cr_piece_open(folder, range, &p);
    if (err != CR_OK) return err;
    folder->io->forget(folder->io->context, p->fd, 0);
    err = read_header(p, false, header);
    if (err == CR_OK) err = read_header(p, true, header);
    for (uint32_t i = 0; i < p->blocks && (err == CR_OK || err == CR_ERR_CORRUPT); i++) {
        const enum cr_err of_block = verify_block(p, i, &chain, check);
        if (of_block != CR_OK) err = of_block;
    }
    folder->io->forget(folder->io->context, p->fd, 0);
    cr_piece_close(p);
    check->after = chain.effects;
    check->is_proven = !chain.is_broken;
    return err == CR_OK && chain.last.index != range.last ? CR_ERR_CORRUPT : err;
}
