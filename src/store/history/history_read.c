/* SPDX-License-Identifier: Apache-2.0 */
/* history_read.c: finds transactions and commits by their place. */
#include "store/history/history_internal.h"

void cr_history_cursor_close(struct cr_history_cursor *cursor)
{
    cr_piece_close(cursor->piece);
    cursor->piece = NULL;
    cursor->has_item = false;
}

enum cr_err cr_history_cursor_open(struct cr_history_cursor *cursor, uint64_t commit)
{
    struct cr_history *h = cursor->history;
    struct cr_piece_entry entry;
    if (cursor->piece && cursor->piece->range.first <= commit &&
        commit <= cursor->piece->range.last)
        return CR_OK;
    cr_history_cursor_close(cursor);
    if (!h || !cr_history_find(h, commit, &entry)) return CR_ERR_NOT_FOUND;
    if (entry.health == CR_PIECE_FOREIGN) return CR_ERR_CORRUPT;
    cursor->file = entry.file;
    cursor->is_unconfirmed = entry.is_unconfirmed;
    const enum cr_err err = cr_piece_open(&h->folder, entry.range, &cursor->piece);
    struct cr_piece_entry now;
    if (err == CR_ERR_CORRUPT && cr_history_find(h, commit, &now) && now.file != entry.file)
        return cr_history_cursor_open(cursor, commit); /* it was merged meanwhile */
    return cr_history_blame(h, &entry, err);
}

enum cr_err cr_history_cursor_fail(struct cr_history_cursor *cursor, enum cr_err err)
{
    const struct cr_piece_entry entry = {.range = cursor->piece->range, .file = cursor->file};
    if (err != CR_OK) cr_history_cursor_close(cursor);
    return cr_history_blame(cursor->history, &entry, err);
}

static bool is_before(const struct cr_history_item *item, uint64_t commit, uint32_t position)
{
    if (item->commit != commit) return item->commit < commit;
    return item->is_tx && item->position < position;
}

enum cr_err cr_history_seek(struct cr_history_cursor *cursor, uint64_t commit, uint32_t position)
{
    enum cr_err err = cr_history_cursor_open(cursor, commit);
    if (err != CR_OK) return err;
    struct cr_piece *piece = cursor->piece;
    const uint32_t block = cr_piece_find(piece, commit, position);
    if (!cursor->has_item || block + 1 != piece->next ||
        !is_before(&cursor->item, commit, position)) {
        err = cr_piece_load(piece, block);
        if (cursor->chain) *cursor->chain = piece->start;
    }
    while (err == CR_OK && (err = cr_piece_next(piece, &cursor->item)) == CR_OK) {
        if (cursor->chain) cr_summaries_add(cursor->chain, &cursor->item);
        if (!is_before(&cursor->item, commit, position)) break;
    }
    cursor->has_item = true;
    cursor->item.is_unconfirmed = cursor->is_unconfirmed;
    if (err == CR_ERR_NOT_FOUND || (err == CR_OK && cursor->item.commit != commit))
        err = CR_ERR_CORRUPT; /* its name promises this commit */
    return cr_history_cursor_fail(cursor, err);
}

bool cr_history_summary(struct cr_history *h, struct cr_state_reader *reader, uint64_t commit,
                        struct cr_summary *out)
{
    struct cr_ledger_head head;
    struct cr_summaries chain;
    struct cr_history_cursor cursor = {.history = h, .chain = &chain};
    if (cr_state_reader_old_head(reader, commit, &head)) return cr_summary_of(&head, out);
    const bool is_found =
        cr_history_seek(&cursor, commit, CR_COMMIT_END) == CR_OK && cr_summaries_are_whole(&chain);
    cr_history_cursor_close(&cursor);
    if (is_found) *out = chain.last;
    return is_found;
}

/* The first commit of a state has no row. */
struct cr_hash cr_history_effects(struct cr_history *h, struct cr_state_reader *reader,
                                  uint64_t commit)
{
    struct cr_commit_row row;
    struct cr_summary summary;
    if (cr_state_reader_commit(reader, commit, &row)) return row.effects_digest;
    return cr_history_summary(h, reader, commit, &summary) ? cr_summary_digest(&summary)
                                                           : (struct cr_hash){{0}};
}

/* The piece of the next commit begins with it, or has the commit, too. */
static enum cr_err read_anchor(struct cr_history *h, uint64_t commit, struct cr_hash *out)
{
    struct cr_summaries chain;
    struct cr_history_cursor cursor = {.history = h, .chain = &chain};
    enum cr_err err = cr_history_cursor_open(&cursor, commit + 1);
    if (err != CR_OK) return err;
    if (cursor.piece->range.first <= commit) {
        err = cr_history_seek(&cursor, commit, CR_COMMIT_END);
    } else {
        err = cr_piece_load(cursor.piece, 0);
        chain = cursor.piece->start;
        err = cr_history_cursor_fail(&cursor, err);
    }
    if (err == CR_OK) *out = chain.effects;
    cr_history_cursor_close(&cursor);
    return err;
}

enum cr_err cr_history_anchor(struct cr_history *h, struct cr_state_reader *reader, uint64_t commit,
                              struct cr_hash *out)
{
    struct cr_commit_row row;
    struct cr_ledger_head head;
    *out = (struct cr_hash){{0}};
    enum cr_err err = cr_state_reader_begin(reader);
    if (err != CR_OK) return err;
    if (cr_state_reader_commit(reader, commit, &row))
        *out = row.effects_digest;
    else if (cr_state_reader_old_head(reader, commit, &head))
        *out = head.effects_digest;
    err = cr_state_reader_end(reader);
    if (err != CR_OK || !cr_hash_is_zero(out) || !cr_history_has(h, commit + 1)) return err;
    err = read_anchor(h, commit, out);
    return err == CR_ERR_NOT_FOUND || err == CR_ERR_CORRUPT ? CR_OK : err;
}

bool cr_history_contradicts(struct cr_history *h, uint64_t commit, const struct cr_hash *effects)
{
    struct cr_summaries chain;
    struct cr_history_cursor cursor = {.history = h, .chain = &chain};
    struct cr_piece_entry entry;
    if (cr_hash_is_zero(effects) || !cr_history_find(h, commit, &entry)) return false;
    const bool differs = cr_history_seek(&cursor, commit, CR_COMMIT_END) == CR_OK &&
                         !cr_hash_equal(&chain.effects, effects);
    cr_history_cursor_close(&cursor);
    if (differs) (void)cr_history_blame(h, &entry, CR_ERR_MISMATCH);
    return differs;
}

uint64_t cr_history_executed(struct cr_state_reader *reader)
{
    struct cr_ledger_head head;
    if (cr_state_reader_begin(reader) != CR_OK) return 0;
    const bool has_head = cr_state_reader_head(reader, &head);
    return cr_state_reader_end(reader) == CR_OK && has_head ? head.index : 0;
}
