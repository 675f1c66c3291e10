/* SPDX-License-Identifier: Apache-2.0 */
/* state_space.c: reclaims the space of old versions. While too many bytes are dead, each execution
 * also copies live entries of the emptiest file, about as many bytes as it writes itself. A file
 * without live entries is deleted when no save, snapshot or reader needs it. */
#include <stdlib.h>
#include <string.h>

#include "store/state/state_internal.h"

enum {
    TOGETHER = 64,    /* entries that are looked up in the tree at a time */
    READ_FACTOR = 16, /* an execution reads at most so many times what it may copy */
    SPARE_FILES_MAX = 16,
    SAVED_ENTRY_BYTES = 4, /* in a saved index, rounded up */
};

static uint32_t slot_of(uint32_t file)
{
    return file % CR_STATE_FILES_MAX;
}

/* ---- compaction ---- */

/* `dead_too`: also counts files without live entries. They only wait for their deletion, so
 * compaction does not help with them. */
static uint64_t bytes_of_files(const struct cr_state_db *db, bool dead_too)
{
    const struct cr_batch_point end = cr_batch_files_point(db->files);
    uint64_t bytes = end.offset;
    for (uint32_t file = cr_batch_files_first(db->files); file < end.file; file++)
        if (dead_too ? cr_batch_files_has(db->files, file) : db->space.live[slot_of(file)] > 0)
            bytes += db->options.file_bytes;
    return bytes;
}

uint64_t cr_state_db_bytes(struct cr_state_db *db, uint64_t *save_bytes)
{
    const uint64_t index = atomic_load_explicit(&db->index_bytes, memory_order_relaxed);
    const uint64_t written = atomic_load_explicit(&db->saving_bytes, memory_order_relaxed);
    const uint64_t in_pages = atomic_load_explicit(&db->saving_page_bytes, memory_order_relaxed);
    const uint64_t next = cr_max(index, cr_tree_entries(db->tree) * SAVED_ENTRY_BYTES) +
                          cr_tree_bytes_loaded(db->tree, false);
    *save_bytes = next - cr_min(next, written + in_pages);
    uint32_t saves = 2;
    for (uint32_t i = 0; i < db->snapshots.count; i++)
        saves += db->snapshots.items[i].head.index < db->saved[1].commit;
    return bytes_of_files(db, true) + cr_page_files_bytes(db->pages.files) +
           cr_rows_bytes(db->rows) + saves * index + written;
}

struct cr_state_figures cr_state_db_figures(const struct cr_state_db *db)
{
    return (struct cr_state_figures){
        .entries = cr_tree_entries(db->tree),
        .loaded_bytes = cr_tree_bytes_loaded(db->tree, true),
        .budget_bytes = cr_state_budget(db),
        .read_bytes = atomic_load_explicit(&db->pages.read_bytes, memory_order_relaxed),
        .written_bytes = cr_page_files_added_bytes(db->pages.files)};
}

/* Slots are reused, so the oldest file must go in time, even if all its entries are live. */
static bool is_oldest_due(const struct cr_state_db *db)
{
    const uint32_t max = db->options.files_max > 0 ? db->options.files_max : CR_STATE_FILES_MAX / 2;
    return cr_batch_files_point(db->files).file - cr_batch_files_first(db->files) > max;
}

static bool choose_file(struct cr_state_db *db)
{
    struct cr_state_space *space = &db->space;
    const uint32_t end = cr_batch_files_point(db->files).file;
    const bool oldest = is_oldest_due(db);
    uint64_t least = UINT64_MAX;
    for (uint32_t file = cr_batch_files_first(db->files); file < end; file++) {
        const uint64_t live = space->live[slot_of(file)];
        if (oldest && least != UINT64_MAX) break;
        if (live == 0 || live >= least || (space->skipped[slot_of(file)] && !oldest)) continue;
        least = live;
        space->cursor.file = file;
    }
    space->cursor.offset = space->cursor.batch_end = space->cursor.buffered = 0;
    space->compacting = least != UINT64_MAX;
    return space->compacting;
}

/* Entries of the file that is compacted. */
struct candidates {
    uint32_t count;
    struct cr_hash keys[TOGETHER];
    struct cr_batch_record records[TOGETHER];
    struct cr_tree_match matches[TOGETHER];
    uint8_t values[2 * CR_BATCH_RECORD_BYTES_MAX];
};

/* Returns the bytes that it has read. */
static uint64_t read_candidates(struct cr_state_space *space, struct candidates *out)
{
    uint64_t bytes = 0;
    out->count = 0;
    while (out->count < TOGETHER && bytes < CR_BATCH_RECORD_BYTES_MAX) {
        const uint32_t i = out->count;
        struct cr_batch_record *record = &out->records[i];
        uint8_t *value = out->values + bytes;
        if (cr_batch_cursor_next(&space->cursor, &out->matches[i].place, record) != CR_OK) {
            /* The end, or damage. In both cases another file comes next. */
            space->skipped[slot_of(space->cursor.file)] = true;
            space->compacting = false;
            break;
        }
        bytes += cr_place_bytes(out->matches[i].place);
        if (record->kind != CR_BATCH_ENTRY || record->key_bytes != CR_HASH_BYTES) continue;
        if (cr_state_is_known_dead(space, out->matches[i].place)) continue;
        record->key = memcpy(out->keys[i].bytes, record->key, CR_HASH_BYTES);
        record->value = memcpy(value, record->value, record->value_bytes);
        record->replaces = true;
        out->count++;
    }
    return bytes;
}

static bool make_room_for_moves(struct cr_state_db *db)
{
    if (db->moves_max - db->moves_count >= TOGETHER) return true;
    const uint32_t max = 2 * db->moves_max + TOGETHER;
    struct cr_state_move *moves = realloc(db->moves, max * sizeof *moves);
    if (moves == NULL) return false;
    db->moves = moves;
    db->moves_max = max;
    return true;
}

/* Unlike a move in place, this takes effect at once, so the page can leave again. */
static void replace_leaf(struct cr_state_db *db, const struct cr_hash *key,
                         const struct cr_tree_match *match, uint64_t place)
{
    struct cr_tree_change change = {.key = *key,
                                    .place = place,
                                    .fingerprint = match->fingerprint,
                                    .exists = true,
                                    .digest = match->digest};
    cr_tree_apply(db->tree, &change, 1);
}

/* Adds copies of those entries whose place is in the tree. They are checked first, because a start
 * takes the digest of a copy from its bytes. */
static enum cr_err copy_live(struct cr_state_db *db, struct candidates *some, bool in_place,
                             uint64_t *moved)
{
    const uint64_t read_before = db->pages.read_bytes;
    enum cr_err err = cr_state_match(db, some->keys, some->count, some->matches, true);
    if (err == CR_OK) err = cr_state_check_records(db, some->records, some->matches, some->count);
    if (err != CR_OK) return err;
    if (!make_room_for_moves(db) || !cr_state_may_change(db, 0)) return CR_ERR_FULL;
    for (uint32_t i = 0; i < some->count; i++) {
        const struct cr_tree_match *match = &some->matches[i];
        if (match->place == 0) continue;
        const uint64_t place = cr_batch_files_add(db->files, &some->records[i]);
        if (place == 0) return CR_ERR_FULL;
        if (in_place) {
            cr_tree_prepare_move(db->tree, &some->keys[i]);
            db->moves[db->moves_count++] = (struct cr_state_move){match->leaf, place};
        } else {
            replace_leaf(db, &some->keys[i], match, place);
        }
        cr_state_space_replace(db, match->place, place);
        *moved += cr_place_bytes(place);
    }
    (void)cr_tree_top(db->tree);
    for (uint32_t i = 0; !in_place && i < some->count; i++)
        cr_state_release_page(db, &some->keys[i]);
    *moved += db->pages.read_bytes - read_before;
    return db->failed.err;
}

void cr_state_use_copies(struct cr_state_db *db)
{
    for (uint32_t i = 0; i < db->moves_count; i++)
        cr_tree_move(db->moves[i].leaf, db->moves[i].place);
    db->moves_count = 0;
}

/* With random writes, a fifth of the emptiest file lives if the files have twice the live bytes,
 * and a sixteenth at three times. So a small state trades disk for time. Two files are always
 * allowed, or entries that never change would be copied into each new file. */
static bool is_sparse(const struct cr_state_db *db)
{
    const uint64_t live = db->space.live_total, file = db->options.file_bytes;
    const uint64_t limit = 2 * live + cr_min(live, SPARE_FILES_MAX * file);
    return bytes_of_files(db, false) > cr_max(limit, 2 * file);
}

enum cr_err cr_state_compact(struct cr_state_db *db)
{
    struct cr_state_space *space = &db->space;
    /* The save would get the places of copies that lie behind its end of the files. */
    if (atomic_load_explicit(&db->saving_tree, memory_order_acquire)) return CR_OK;
    if (!is_sparse(db) && !is_oldest_due(db)) return CR_OK;
    if (!space->compacting && !choose_file(db)) return CR_OK;
    const uint64_t budget = cr_batch_files_added_bytes(db->files) + CR_BATCH_RECORD_BYTES_MAX +
                            db->pages.read_bytes - db->pages.read_before;
    const bool in_place = cr_tree_bytes_loaded(db->tree, true) < cr_state_budget(db) / 4 * 3;
    uint64_t read = 0, moved = 0;
    enum cr_err err = CR_OK;
    space->cursor.files = db->files;
    while (err == CR_OK && space->compacting && moved < budget && read < READ_FACTOR * budget) {
        struct candidates some __attribute__((uninitialized)); /* as far as it is counted */
        read += read_candidates(space, &some);
        err = copy_live(db, &some, in_place, &moved);
        if (in_place && cr_state_is_over_budget(db)) break;
    }
    return err;
}

/* ---- removal ---- */

static bool is_in_snapshot(const struct cr_snapshots *snapshots, uint32_t slot)
{
    for (uint32_t i = 0; i < snapshots->count; i++)
        if (snapshots->items[i].needs[slot / 8] >> slot % 8 & 1) return true;
    return cr_snapshots_reads_replaced(snapshots);
}

void cr_state_remove_files(struct cr_state_db *db)
{
    struct cr_state_space *space = &db->space;
    const struct cr_state_saved *older = &db->saved[1];
    if (older->execution == 0 || db->saver != NULL) return;
    const uint64_t oldest = cr_tree_oldest_read(db->tree);
    for (uint32_t file = cr_batch_files_first(db->files); file < older->file; file++) {
        const uint32_t slot = slot_of(file);
        if (space->live[slot] != 0 || !cr_batch_files_has(db->files, file)) continue;
        if (space->changed[slot] > older->execution || space->changed[slot] > oldest) continue;
        if (is_in_snapshot(&db->snapshots, slot)) continue;
        if (cr_past_needs(&db->past, space->changed[slot])) continue;
        cr_batch_files_remove(db->files, file);
        space->skipped[slot] = false;
        space->changed[slot] = 0;
    }
}
