/* SPDX-License-Identifier: Apache-2.0 */
/* backfill_serve.c: answers the requests of a peer that fetches history. */
#include "store/history/backfill.h"
#include "store/history/history_internal.h"
#include "store/history/tiles.h"

enum { REPLACED_US = 60 * 1000 * 1000 }; /* longer than a transfer takes */

static bool write_end_before(struct cr_history *h, uint64_t commit, struct cr_writer *out)
{
    pthread_mutex_lock(&h->lock);
    size_t end = cr_history_place(h, commit);
    while (end > 0 &&
           (h->entries[end - 1].health != CR_PIECE_INTACT || !h->entries[end - 1].has_ids))
        end--;
    if (end > 0) cr_write_le(out, h->entries[end - 1].range.last, 8);
    pthread_mutex_unlock(&h->lock);
    return end > 0;
}

/* A transfer that began before a merge counts the blocks of another file, and would look forged. An
 * unconfirmed piece must not confirm the provider that it came from. */
static bool may_send(struct cr_history_cursor *cursor, uint32_t block, bool takes_unconfirmed)
{
    struct cr_history *h = cursor->history;
    const uint64_t now_us = h->options.io->now_us(h->options.io->context);
    const struct cr_piece_entry copy = {.range = cursor->piece->range, .file = cursor->file};
    pthread_mutex_lock(&h->lock);
    const struct cr_piece_entry *entry = cr_history_entry_of(h, &copy);
    const bool is_new =
        entry && entry->replaced_us > 0 && now_us < entry->replaced_us + REPLACED_US;
    const bool may =
        entry && (block == 0 || !is_new) && (takes_unconfirmed || !entry->is_unconfirmed);
    pthread_mutex_unlock(&h->lock);
    return may && block < cursor->piece->blocks;
}

bool cr_backfill_serve(struct cr_history *history, uint64_t commit, struct cr_reader request,
                       struct cr_writer *out)
{
    uint32_t block = (uint32_t)cr_read_le(&request, 4);
    const bool knows_movements = cr_read_le(&request, 1) == CR_BACKFILL_KNOWS_MOVEMENTS;
    const bool takes_unconfirmed = cr_read_le(&request, 1) == 1;
    struct cr_history_cursor cursor = {.history = history};
    if (block == CR_BACKFILL_RIM) return cr_tiles_write_rim(history, commit, out);
    if (block == CR_BACKFILL_BEFORE) return write_end_before(history, commit, out);
    if (cr_history_cursor_open(&cursor, commit) != CR_OK) return false;
    struct cr_piece *piece = cursor.piece;
    const size_t head = out->position;
    enum cr_err err = may_send(&cursor, block, takes_unconfirmed) ? CR_OK : CR_ERR_NOT_FOUND;
    if (piece->has_movements && !knows_movements) err = CR_ERR_NOT_FOUND; /* it would look forged */
    cr_write_le(out, 0, 4);
    while (err == CR_OK && block < piece->blocks &&
           out->count_max - out->position >= 4 + CR_BLOCK_BYTES_MAX &&
           (err = cr_piece_load(piece, block++)) == CR_OK) {
        cr_write_le(out, piece->block.in.count, 4);
        cr_write_bytes(out, piece->buffer, piece->block.in.count);
    }
    cr_store_le(out->bytes + head, block < piece->blocks ? block : 0, 4);
    err = cr_history_cursor_fail(&cursor, err);
    cr_history_cursor_close(&cursor);
    return err == CR_OK;
}
