/* SPDX-License-Identifier: Apache-2.0 */
/* state_space.c: reclaims the space of old versions. While more than half of all bytes are dead,
 * each execution also copies live entries of the emptiest file, about as many bytes as it writes
 * itself. A file without live entries is deleted when no save, snapshot or reader needs it. */
#include <string.h>

#include "store/state_internal.h"

enum {
    TOGETHER = 64,    /* entries that are looked up in the tree at a time */
    READ_FACTOR = 16, /* an execution reads at most so many times what it may copy */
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
    *save_bytes = atomic_load_explicit(&db->index_bytes, memory_order_relaxed);
    uint32_t saves = 2;
    for (uint32_t i = 0; i < db->snapshots.count; i++)
        saves += db->snapshots.items[i].head.index < db->saved[1].commit;
    return bytes_of_files(db, true) + cr_rows_bytes(db->rows) + saves * *save_bytes;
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
    uint64_t places[TOGETHER];
};

/* Returns the bytes that it has read. */
static uint64_t read_candidates(struct cr_state_space *space, struct candidates *out)
{
    uint64_t bytes = 0;
    out->count = 0;
    while (out->count < TOGETHER && bytes < CR_BATCH_RECORD_BYTES_MAX) {
        struct cr_batch_record record;
        uint64_t place;
        if (cr_batch_cursor_next(&space->cursor, &place, &record) != CR_OK) {
            /* The end, or damage. In both cases another file comes next. */
            space->skipped[slot_of(space->cursor.file)] = true;
            space->compacting = false;
            break;
        }
        bytes += cr_place_bytes(place);
        if (record.kind != CR_BATCH_ENTRY || record.key_bytes != CR_HASH_BYTES) continue;
        memcpy(out->keys[out->count].bytes, record.key, CR_HASH_BYTES);
        out->places[out->count++] = place;
    }
    return bytes;
}

static void clear_place(void *context, uint64_t place, const struct cr_hash *digest)
{
    uint64_t *missing = context;
    (void)digest;
    if (*missing == place) *missing = 0;
}

/* Makes the execution write those entries again whose place is in the tree. */
static enum cr_err move_live(struct cr_state_db *db, struct candidates *some, uint64_t *moved)
{
    const struct cr_tree_view now = cr_tree_now(db->tree);
    uint32_t live = 0;
    cr_tree_prefetch(&now, some->keys, some->count);
    for (uint32_t i = 0; i < some->count; i++) {
        uint64_t missing = some->places[i];
        cr_tree_scan(&now, &some->keys[i], 64, clear_place, &missing);
        if (missing != 0) continue;
        some->keys[live++] = some->keys[i];
        *moved += cr_place_bytes(some->places[i]);
    }
    const enum cr_err err = cr_state_read_ahead(db, some->keys, live);
    for (uint32_t i = 0; err == CR_OK && i < live; i++) {
        bool found;
        struct cr_change *change = cr_changes_at(&db->changes, &some->keys[i], &found);
        if (change == NULL) return CR_ERR_FULL;
        if (!found) return CR_ERR_CORRUPT; /* two reads of its key differ */
        cr_changes_write(&db->changes, change);
    }
    return err;
}

/* What the execution is going to write. */
static uint64_t bytes_of_changes(const struct cr_state_db *db)
{
    uint64_t bytes = cr_batch_files_added_bytes(db->files);
    for (uint32_t i = 0; i < db->changes.written_count; i++) {
        const struct cr_change *change = &db->changes.items[db->changes.written[i]];
        if (change->bytes != NULL) bytes += cr_batch_record_bytes(CR_HASH_BYTES, change->count);
    }
    return bytes;
}

static bool is_sparse(const struct cr_state_db *db)
{
    return bytes_of_files(db, false) >
           2 * db->space.live_total + 4 * (uint64_t)db->options.file_bytes;
}

enum cr_err cr_state_compact(struct cr_state_db *db)
{
    struct cr_state_space *space = &db->space;
    if (!is_sparse(db) && !is_oldest_due(db)) return CR_OK;
    if (!space->compacting && !choose_file(db)) return CR_OK;
    const uint64_t budget = bytes_of_changes(db) + CR_BATCH_RECORD_BYTES_MAX;
    uint64_t read = 0, moved = 0;
    enum cr_err err = CR_OK;
    space->cursor.files = db->files;
    while (err == CR_OK && space->compacting && moved < budget && read < READ_FACTOR * budget) {
        struct candidates some;
        read += read_candidates(space, &some);
        err = move_live(db, &some, &moved);
    }
    if (!space->compacting) cr_batch_files_forget(db->files, space->cursor.file);
    return err;
}

/* ---- removal ---- */

static bool is_in_snapshot(const struct cr_snapshots *snapshots, uint32_t slot)
{
    const uint64_t reading = atomic_load(&snapshots->reading);
    bool reads_older = reading != 0; /* a peer may be reading a snapshot that was just replaced */
    for (uint32_t i = 0; i < snapshots->count; i++) {
        if (snapshots->items[i].needs[slot / 8] >> slot % 8 & 1) return true;
        if (snapshots->items[i].head.index == reading) reads_older = false;
    }
    return reads_older;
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
        cr_batch_files_remove(db->files, file);
        space->skipped[slot] = false;
        space->changed[slot] = 0;
    }
}
