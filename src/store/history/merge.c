/* SPDX-License-Identifier: Apache-2.0 */
#include "store/history/merge.h"

static const char temporary[] = "merging";

/* ---- planning ---- */

static uint64_t stretch_of(const struct cr_merge *merge, struct cr_commit_range range)
{
    return (range.last - 1) / merge->commits;
}

bool cr_merge_is_due(const struct cr_merge *merge, struct cr_commit_range range)
{
    return stretch_of(merge, range) < merge->until / merge->commits;
}

bool cr_merge_add(struct cr_merge *merge, struct cr_commit_range range, uint64_t bytes)
{
    if (merge->count > 0) {
        const struct cr_commit_range before = merge->parts[merge->count - 1];
        if (merge->count == CR_MERGE_PIECES_MAX || range.first != before.last + 1 ||
            stretch_of(merge, range) != stretch_of(merge, before) ||
            merge->bytes + bytes > merge->bytes_max)
            return false;
    }
    merge->parts[merge->count++] = range;
    merge->bytes += bytes;
    return true;
}

/* ---- writing ---- */

/* Adds the wanted items of a piece. The first one begins *writer. */
static enum cr_err copy_items(const struct cr_piece_folder *folder, struct cr_commit_range range,
                              struct cr_commit_range wanted, struct cr_piece_writer **writer)
{
    struct cr_history_item item;
    struct cr_piece *piece;
    enum cr_err err = cr_piece_open(folder, range, &piece);
    if (err != CR_OK) return err;
    err = cr_piece_load(piece, 0);
    struct cr_summaries chain = piece->start;
    while (err == CR_OK && (err = cr_piece_next(piece, &item)) == CR_OK &&
           item.commit <= wanted.last) {
        if (item.commit < wanted.first) {
            cr_summaries_add(&chain, &item);
            continue;
        }
        if (!*writer) *writer = cr_piece_create(folder, temporary, &chain);
        if (*writer)
            cr_piece_add(*writer, &item);
        else
            err = CR_ERR_FULL;
    }
    cr_piece_close(piece);
    return err == CR_ERR_NOT_FOUND ? CR_OK : err;
}

static bool remove_piece(const struct cr_piece_folder *folder, struct cr_commit_range range)
{
    char name[CR_PIECE_NAME_BYTES];
    cr_piece_name(range, name);
    return cr_files_remove(folder->io, folder->fd, name);
}

static enum cr_err fail(const struct cr_piece_folder *folder, enum cr_err err,
                        struct cr_store_failure *failure)
{
    return cr_store_fail(failure, err, "cannot merge pieces in '%s': %s", folder->path,
                         cr_err_text(err));
}

/* Frees the writer. The piece stays only if it leads to `effects` when it is read back. */
static enum cr_err finish(struct cr_piece_writer *writer, const struct cr_hash *effects,
                          struct cr_store_failure *failure)
{
    const struct cr_piece_folder *folder = writer->folder;
    const struct cr_commit_range range = {writer->first, writer->chain.last.index};
    struct cr_piece_check check = {0};
    enum cr_err err = cr_piece_finish(writer, failure);
    cr_piece_writer_free(writer);
    if (err != CR_OK) return err;
    err = cr_piece_verify(folder, range, &check);
    if (err == CR_OK && cr_hash_equal(&check.after, effects)) return CR_OK;
    (void)remove_piece(folder, range);
    return fail(folder, err == CR_OK ? CR_ERR_CORRUPT : err, failure);
}

/* Lowers the count to the parts that can be merged. *effects: after the last of them. */
static enum cr_err check_parts(const struct cr_piece_folder *folder, struct cr_merge *merge,
                               struct cr_hash *effects)
{
    uint32_t count = 0;
    for (; count < merge->count; count++) {
        struct cr_piece_check check = {0};
        const enum cr_err err = cr_piece_verify(folder, merge->parts[count], &check);
        if (err != CR_OK && err != CR_ERR_CORRUPT && err != CR_ERR_MISMATCH) return err;
        if (err != CR_OK || !check.is_proven || !check.is_start_whole) break;
        if (count > 0 && !cr_hash_equal(&check.before, effects)) break;
        *effects = check.after;
    }
    merge->count = (uint32_t)cr_max(count, 1);
    return CR_OK;
}

enum cr_err cr_merge_write(const struct cr_piece_folder *folder, struct cr_merge *merge,
                           struct cr_store_failure *failure)
{
    struct cr_piece_writer *writer = NULL;
    struct cr_hash effects = {{0}};
    CR_ASSERT(merge->count > 0);
    enum cr_err err = merge->count > 1 ? check_parts(folder, merge, &effects) : CR_OK;
    if (merge->count == 1) return CR_ERR_NOT_FOUND;
    for (uint32_t i = 0; err == CR_OK && i < merge->count; i++)
        err = copy_items(folder, merge->parts[i], merge->parts[i], &writer);
    if (err == CR_OK && writer) return finish(writer, &effects, failure);
    cr_piece_writer_free(writer);
    return fail(folder, err == CR_OK ? CR_ERR_CORRUPT : err, failure);
}

enum cr_err cr_merge_write_part(const struct cr_piece_folder *folder, struct cr_commit_range range,
                                struct cr_commit_range part, struct cr_store_failure *failure)
{
    struct cr_piece_writer *writer = NULL;
    uint32_t provider;
    CR_ASSERT(range.first <= part.first && part.first <= part.last && part.last <= range.last);
    CR_ASSERT(range.first < part.first || part.last < range.last);
    if (cr_piece_read_mark(folder, range, &provider) && !cr_piece_mark(folder, part, provider))
        return cr_store_fail_errno(failure, "write a piece into", folder->path);
    enum cr_err err = cr_piece_verify(folder, range, &(struct cr_piece_check){0});
    if (err == CR_OK) err = copy_items(folder, range, part, &writer);
    if (err != CR_OK || !writer) {
        cr_piece_writer_free(writer);
        return CR_ERR_NOT_FOUND;
    }
    const struct cr_hash effects = writer->chain.effects;
    return finish(writer, &effects, failure);
}

/* ---- deleting ---- */

static bool are_same_bytes(const void *a, size_t a_count, const void *b, size_t b_count)
{
    return a_count == b_count && (a_count == 0 || memcmp(a, b, a_count) == 0);
}

/* No digest covers signatures and movements, so the items themselves are compared. */
static bool is_same_item(const struct cr_history_item *a, const struct cr_history_item *b)
{
    if (a->commit != b->commit || a->is_tx != b->is_tx || a->timestamp_ms != b->timestamp_ms ||
        !are_same_bytes(a->movements.bytes, cr_movements_bytes(a->movements), b->movements.bytes,
                        cr_movements_bytes(b->movements)))
        return false;
    if (!a->is_tx)
        return cr_hash_equal(&a->digest, &b->digest) &&
               cr_hash_equal(&a->state_root, &b->state_root);
    return a->position == b->position && a->result == b->result &&
           are_same_bytes(a->ops, a->tx.ops_count, b->ops, b->tx.ops_count) &&
           are_same_bytes(a->trace.bytes, a->trace.count, b->trace.bytes, b->trace.count) &&
           are_same_bytes(cr_tx_bytes(&a->tx), a->tx.bytes_count, cr_tx_bytes(&b->tx),
                          b->tx.bytes_count);
}

static bool has_items(struct cr_piece *whole, struct cr_piece *part)
{
    struct cr_history_item ours = {0}, theirs;
    enum cr_err err = cr_piece_load(whole, cr_piece_find(whole, part->range.first, 0));
    while (err == CR_OK && ours.commit < part->range.first)
        err = cr_piece_next(whole, &ours);
    while (err == CR_OK && cr_piece_next(part, &theirs) == CR_OK && is_same_item(&ours, &theirs)) {
        if (!ours.is_tx && ours.commit == part->range.last) return true;
        err = cr_piece_next(whole, &ours);
    }
    return false;
}

bool cr_merge_absorb(const struct cr_piece_folder *folder, struct cr_commit_range whole,
                     struct cr_commit_range part)
{
    struct cr_piece *large = NULL, *small = NULL;
    CR_ASSERT(whole.first <= part.first && part.last <= whole.last);
    CR_ASSERT(whole.first < part.first || part.last < whole.last);
    const bool is_spare = cr_piece_open(folder, whole, &large) == CR_OK &&
                          cr_piece_open(folder, part, &small) == CR_OK && has_items(large, small);
    cr_piece_close(large);
    cr_piece_close(small);
    if (!is_spare || !remove_piece(folder, part)) return false;
    cr_piece_unmark(folder, part);
    return true;
}
