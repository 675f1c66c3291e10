/* SPDX-License-Identifier: Apache-2.0 */
/* history_upkeep.c: checks pieces before the log gives way to them, verifies them again from time
 * to time, and deletes those that the operator does not keep. */
#include <inttypes.h>
#include <stdlib.h>

#include "store/history/history_internal.h"
#include "store/history/merge.h"
#include "store/history/tiles.h"

enum { CUT_MS = 2 * 60 * 60 * 1000 }; /* a piece is cut when its beginning is so much too old */

/* ---- checking ---- */

/* Also restores the tiles, which a backup or an older program may have left out. */
static enum cr_err verify(struct cr_history *h, struct cr_commit_range range,
                          struct cr_piece_check *check)
{
    struct cr_subtrees subtrees = {0};
    check->subtrees = &subtrees;
    const enum cr_err err = cr_piece_verify(&h->folder, range, check);
    check->subtrees = NULL;
    if (err == CR_OK && check->is_proven) cr_tiles_keep(h, &subtrees);
    free(subtrees.list);
    return err;
}

/* Pieces in the log come first, from the oldest on, because pruning waits for them. The others
 * follow from the newest down, because each is compared with its successor. */
static bool find_unchecked(struct cr_history *h, uint64_t commit, uint64_t executed,
                           struct cr_piece_entry *out)
{
    const uint64_t log_floor = cr_log_floor(h->log).commit;
    const struct cr_piece_entry *found = NULL;
    pthread_mutex_lock(&h->lock);
    for (size_t i = 0; i < h->count; i++) {
        const struct cr_piece_entry *entry = &h->entries[i];
        const bool is_due = entry->range.first <= cr_max(commit, log_floor) ||
                            (entry->was_ahead && entry->range.last <= executed);
        if (entry->is_checked || !is_due) continue;
        found = entry;
        if (found->range.last > log_floor) break;
    }
    if (found) *out = *found;
    pthread_mutex_unlock(&h->lock);
    return found != NULL;
}

struct ids {
    struct cr_history *history;
    bool out_of_memory;
};

static void put_id(void *context, const struct cr_history_item *item)
{
    struct ids *ids = context;
    if (!cr_history_put_id(ids->history, item)) ids->out_of_memory = true;
}

/* With a piece that has its ids, its neighbours can be merged, and the one before it confirmed. */
static void set_checked(struct cr_history *h, const struct cr_piece_entry *copy, bool has_ids)
{
    pthread_mutex_lock(&h->lock);
    struct cr_piece_entry *entry = cr_history_entry_of(h, copy);
    if (entry) {
        entry->is_checked = true;
        entry->has_ids = has_ids;
        if (has_ids && entry > h->entries && !entry[-1].has_ids &&
            entry[-1].health == CR_PIECE_INTACT)
            entry[-1].is_checked = false;
        cr_history_recount(h);
    }
    pthread_mutex_unlock(&h->lock);
    const uint64_t reach = cr_min(copy->range.first, h->options.merge_commits);
    if (has_ids) h->merged = cr_min(h->merged, copy->range.first - reach);
}

static enum cr_err check_piece(struct cr_history *h, struct cr_state_reader *reader,
                               const struct cr_piece_entry *copy)
{
    struct ids ids = {.history = h};
    struct cr_piece_check check = {.each = put_id, .context = &ids};
    struct cr_hash anchor;
    enum cr_err err = cr_history_anchor(h, reader, copy->range.last, &anchor);
    if (err != CR_OK) return err;
    /* Beyond a gap, a piece that nothing confirms may be of an abandoned branch. */
    if (cr_hash_is_zero(&anchor) && !copy->is_fetched && copy->range.last <= cr_history_floor(h)) {
        set_checked(h, copy, false);
        return CR_OK;
    }
    err = verify(h, copy->range, &check);
    if (err == CR_OK && !cr_hash_is_zero(&anchor) && !cr_hash_equal(&anchor, &check.after))
        err = CR_ERR_MISMATCH;
    if (ids.out_of_memory || (err == CR_OK && !cr_history_put_piece(h, copy))) return CR_ERR_FULL;
    err = cr_history_blame(h, copy, err);
    if (err != CR_OK && err != CR_ERR_CORRUPT) return err;
    set_checked(h, copy, err == CR_OK);
    h->has_new_marks |= copy->is_fetched;
    return CR_OK;
}

/* Opens the rows of ids again if they have failed, and waits until they have room. */
static enum cr_err prepare_ids(struct cr_history *h, struct cr_store_failure *failure)
{
    enum cr_err err = h->ids ? cr_rows_failure(h->ids, failure) : CR_ERR_IO;
    pthread_mutex_lock(&h->ids_lock);
    if (err == CR_ERR_CORRUPT) h->ids_are_damaged = true;
    const bool is_damaged = h->ids_are_damaged;
    pthread_mutex_unlock(&h->ids_lock);
    if (err != CR_OK || is_damaged) err = cr_history_open_ids(h, failure);
    if (err != CR_OK) return err;
    const uint64_t bytes = cr_rows_bytes(h->ids);
    pthread_mutex_lock(&h->lock);
    h->ids_bytes = bytes;
    pthread_mutex_unlock(&h->lock);
    return cr_rows_has_room(h->ids) ? CR_OK : cr_rows_flush(h->ids, failure);
}

enum cr_err cr_history_check(struct cr_history *h, struct cr_state_reader *reader, uint64_t commit,
                             struct cr_store_failure *failure)
{
    struct cr_piece_entry entry;
    char name[CR_PIECE_NAME_BYTES];
    enum cr_err err = prepare_ids(h, failure);
    if (err != CR_OK) return err;
    if (!find_unchecked(h, commit, cr_history_executed(reader), &entry)) return CR_ERR_NOT_FOUND;
    err = check_piece(h, reader, &entry);
    if (err == CR_OK) return CR_OK;
    cr_piece_name(entry.range, name);
    return cr_store_fail(failure, err, "cannot check '%s/%s': %s", h->path, name, cr_err_text(err));
}

uint64_t cr_history_secured(struct cr_history *h)
{
    uint64_t commit = cr_log_floor(h->log).commit;
    struct cr_piece_entry entry;
    pthread_mutex_lock(&h->lock);
    const uint64_t unreadable = h->unreadable;
    pthread_mutex_unlock(&h->lock);
    for (;;) {
        const bool has_piece = cr_history_find(h, commit + 1, &entry);
        if (has_piece && entry.has_ids && entry.health == CR_PIECE_INTACT)
            commit = entry.range.last;
        else if (!has_piece && commit < unreadable)
            commit++; /* the log has lost it, too */
        else
            return commit;
    }
}

/* ---- scrubbing ---- */

/* The turn follows from the time of day, so that restarts do not favour some pieces. */
bool cr_history_scrub(struct cr_history *h, uint64_t now_ms, uint64_t period_ms)
{
    struct cr_piece_entry entry = {0};
    struct cr_piece_check check = {0};
    pthread_mutex_lock(&h->lock);
    const uint64_t turns = h->count + 1; /* the last one is that of the ids */
    const uint64_t due = now_ms % period_ms / 1000 * turns / cr_max(period_ms / 1000, 1);
    if (h->next_turn == 0 || h->next_turn > due + 1) h->next_turn = due;
    const uint64_t turn = h->next_turn;
    if (turn < h->count) entry = h->entries[turn];
    pthread_mutex_unlock(&h->lock);
    if (turn > due) return false;
    h->next_turn++;
    if (entry.file != 0) {
        (void)cr_history_blame(h, &entry, verify(h, entry.range, &check));
    } else if (h->ids && cr_rows_verify(h->ids) == CR_ERR_CORRUPT) {
        pthread_mutex_lock(&h->ids_lock);
        h->ids_are_damaged = true;
        pthread_mutex_unlock(&h->ids_lock);
    }
    return true;
}

/* ---- deleting ---- */

/* The next commit tells the age of a piece whose end is damaged. */
bool cr_history_is_older(struct cr_history *h, uint64_t commit, uint64_t since_ms)
{
    struct cr_history_cursor cursor = {.history = h};
    const bool is_known =
        since_ms > 0 && (cr_history_seek(&cursor, commit, CR_COMMIT_END) == CR_OK ||
                         cr_history_seek(&cursor, commit + 1, 0) == CR_OK);
    cr_history_cursor_close(&cursor);
    return is_known && cursor.item.timestamp_ms < since_ms;
}

/* The first commit that is not older; `last` at most. */
static uint64_t find_first_since(struct cr_history *h, uint64_t first, uint64_t last,
                                 uint64_t since_ms)
{
    while (first < last) {
        const uint64_t middle = first + (last - first) / 2;
        if (cr_history_is_older(h, middle, since_ms))
            first = middle + 1;
        else
            last = middle;
    }
    return first;
}

/* 0: not known. */
static uint64_t time_of(struct cr_history *h, uint64_t commit)
{
    struct cr_history_cursor cursor = {.history = h};
    const bool is_known = cr_history_seek(&cursor, commit, CR_COMMIT_END) == CR_OK;
    cr_history_cursor_close(&cursor);
    return is_known ? cursor.item.timestamp_ms : 0;
}

struct cr_history_growth cr_history_growth_since(struct cr_history *h, uint64_t since_ms)
{
    struct cr_history_growth growth = {0};
    pthread_mutex_lock(&h->lock);
    const struct cr_piece_entry newest =
        h->count > 0 ? h->entries[h->count - 1] : (struct cr_piece_entry){0};
    pthread_mutex_unlock(&h->lock);
    uint64_t first = find_first_since(h, newest.floor + 1, newest.range.last, since_ms);
    pthread_mutex_lock(&h->lock);
    for (size_t i = cr_history_place(h, first); i < h->count; i++) {
        if (h->entries[i].range.last > newest.range.last) break;
        first = cr_min(first, h->entries[i].range.first);
        growth.bytes += h->entries[i].bytes;
        growth.pieces++;
    }
    pthread_mutex_unlock(&h->lock);
    const uint64_t began_ms = time_of(h, first), ended_ms = time_of(h, newest.range.last);
    growth.ms = ended_ms - began_ms;
    return began_ms > 0 && began_ms <= ended_ms ? growth : (struct cr_history_growth){0};
}

/* Deletes the file of a piece that is not listed any more, and the ids up to `commit`. */
static void forget(struct cr_history *h, struct cr_commit_range range, uint64_t commit)
{
    char name[CR_PIECE_NAME_BYTES];
    pthread_mutex_lock(&h->lock);
    /* The next piece may have some of these commits, too. */
    const uint64_t kept = h->count > 0 ? h->entries[0].range.first : UINT64_MAX;
    pthread_mutex_unlock(&h->lock);
    cr_piece_name(range, name);
    (void)cr_files_remove(h->options.io, h->folder.fd, name); /* else the next start lists it */
    cr_piece_unmark(&h->folder, range);
    if (h->ids) cr_rows_prune(h->ids, cr_min(commit, kept - 1));
}

/* A merged piece can span weeks, which must not prolong the life of its first commits. Returns the
 * first commit that stays. */
static uint64_t find_cut(struct cr_history *h, const struct cr_piece_entry *oldest,
                         uint64_t since_ms)
{
    const struct cr_commit_range range = oldest->range;
    const bool is_due = oldest->has_ids && oldest->health == CR_PIECE_INTACT && since_ms > CUT_MS &&
                        cr_history_is_older(h, range.first, since_ms - CUT_MS);
    return is_due ? find_first_since(h, range.first, range.last, since_ms) : range.first;
}

static bool cut(struct cr_history *h, const struct cr_piece_entry *oldest, uint64_t first)
{
    const struct cr_commit_range rest = {first, oldest->range.last};
    struct cr_store_failure failure;
    if (first == oldest->range.first ||
        cr_merge_write_part(&h->folder, oldest->range, rest, &failure) != CR_OK)
        return false;
    pthread_mutex_lock(&h->lock);
    h->forgotten = cr_max(h->forgotten, first - 1);
    pthread_mutex_unlock(&h->lock);
    if (cr_history_replace(h, rest, oldest->is_unconfirmed, &failure) != CR_OK) return false;
    forget(h, oldest->range, first - 1);
    return true;
}

bool cr_history_trim(struct cr_history *h, struct cr_history_limits limits)
{
    struct cr_piece_entry oldest = {.range.last = UINT64_MAX};
    pthread_mutex_lock(&h->lock);
    h->limits = limits;
    h->has_limits = true;
    if (h->count > 0) oldest = h->entries[0];
    const uint64_t next = h->count > 1 ? h->entries[1].range.first : UINT64_MAX;
    const bool is_too_large = h->bytes > limits.bytes;
    pthread_mutex_unlock(&h->lock);
    if (oldest.range.last > cr_log_floor(h->log).commit) return false;
    if (!is_too_large && !cr_history_is_older(h, oldest.range.last, limits.since_ms)) {
        const uint64_t first = find_cut(h, &oldest, limits.since_ms);
        if (first < next) return cut(h, &oldest, first); /* else the next piece has the rest */
    }
    pthread_mutex_lock(&h->lock);
    const bool is_oldest = cr_history_entry_of(h, &oldest) == h->entries;
    if (is_oldest) {
        h->forgotten = cr_max(h->forgotten, oldest.range.last);
        memmove(h->entries, h->entries + 1, --h->count * sizeof oldest);
        cr_history_recount(h);
    }
    pthread_mutex_unlock(&h->lock);
    if (is_oldest) forget(h, oldest.range, oldest.range.last);
    return true;
}
