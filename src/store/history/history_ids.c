/* SPDX-License-Identifier: Apache-2.0 */
/* history_ids.c: finds transactions by id. The rows are derived from the pieces, and have no
 * filter, so that memory does not grow with them. A row is only a hint: the piece has the whole
 * id. */
#include "os/report.h"
#include "store/budget.h"
#include "store/history/history_internal.h"

/* A key is a prefix of the id, the commit and the position, all big-endian. A row with a prefix of
 * zeros and no position says that all ids of the piece that ends at this commit were put. */
enum {
    PREFIX_BYTES = 7,
    COMMIT_BYTES = 5,
    PIECE_KEY_BYTES = PREFIX_BYTES + COMMIT_BYTES,
    KEY_BYTES = PIECE_KEY_BYTES + 4,
};

static void store_be(uint8_t *bytes, uint64_t value, size_t count)
{
    for (; count > 0; value >>= 8)
        bytes[--count] = (uint8_t)value;
}

static uint64_t load_be(const uint8_t *bytes, size_t count)
{
    uint64_t value = 0;
    for (size_t i = 0; i < count; i++)
        value = value << 8 | bytes[i];
    return value;
}

static void copy_prefix(uint8_t *key, const struct cr_hash *id)
{
    memcpy(key, id->bytes, PREFIX_BYTES);
    key[0] |= 0x80; /* never that of a piece */
}

static enum cr_row_age age_of(const struct cr_batch_record *row,
                              const struct cr_batch_record *previous, uint64_t floor)
{
    (void)previous;
    if (row->key_bytes < PIECE_KEY_BYTES) return CR_ROW_OBSOLETE;
    return load_be(row->key + PREFIX_BYTES, COMMIT_BYTES) <= floor ? CR_ROW_OBSOLETE : CR_ROW_YOUNG;
}

/* ---- writing ---- */

bool cr_history_put_id(struct cr_history *h, const struct cr_history_item *item)
{
    uint8_t key[KEY_BYTES];
    copy_prefix(key, &item->tx.id);
    store_be(key + PREFIX_BYTES, item->commit, COMMIT_BYTES);
    store_be(key + PIECE_KEY_BYTES, item->position, 4);
    const struct cr_batch_record row = {
        .kind = CR_BATCH_ROW, .key = key, .key_bytes = sizeof key, .value = key};
    return cr_rows_put(h->ids, &row);
}

/* The row names the file, because it may outlive the ids of a piece that is deleted. */
bool cr_history_put_piece(struct cr_history *h, const struct cr_piece_entry *entry)
{
    uint8_t key[PIECE_KEY_BYTES] = {0}, file[8];
    store_be(key + PREFIX_BYTES, entry->range.last, COMMIT_BYTES);
    cr_store_le(file, entry->file, sizeof file);
    const struct cr_batch_record row = {.kind = CR_BATCH_ROW,
                                        .key = key,
                                        .key_bytes = sizeof key,
                                        .value = file,
                                        .value_bytes = sizeof file};
    return cr_rows_put(h->ids, &row);
}

uint64_t cr_history_piece_of_row(const struct cr_batch_record *row)
{
    return row->key_bytes == PIECE_KEY_BYTES ? load_be(row->key + PREFIX_BYTES, COMMIT_BYTES) : 0;
}

/* ---- opening ---- */

/* Moves `key` past the next row with its prefix. */
static enum cr_err next_row(struct cr_rows_cursor *cursor, uint8_t key[KEY_BYTES + 1],
                            struct cr_batch_record *row)
{
    const enum cr_err err = cr_rows_cursor_seek(cursor, key, KEY_BYTES + 1, row);
    if (err != CR_OK) return err;
    if (row->key_bytes != PIECE_KEY_BYTES && row->key_bytes != KEY_BYTES) return CR_ERR_CORRUPT;
    if (memcmp(row->key, key, PREFIX_BYTES) != 0) return CR_ERR_NOT_FOUND;
    memset(key, 0, KEY_BYTES + 1);
    memcpy(key, row->key, row->key_bytes);
    return CR_OK;
}

/* The rows of pieces that were merged stay, so only those of the list are read. */
static enum cr_err mark_pieces(struct cr_history *h)
{
    struct cr_rows_cursor *cursor = NULL;
    struct cr_batch_record row;
    enum cr_err err = cr_rows_cursor_open(h->ids, &cursor);
    for (uint64_t commit = 0; err == CR_OK;) {
        uint8_t key[KEY_BYTES + 1] = {0};
        pthread_mutex_lock(&h->lock);
        const size_t place = cr_history_place(h, commit + 1);
        commit = place < h->count ? h->entries[place].range.last : 0;
        pthread_mutex_unlock(&h->lock);
        if (commit == 0) break;
        store_be(key + PREFIX_BYTES, commit - 1, COMMIT_BYTES);
        err = next_row(cursor, key, &row);
        if (err != CR_OK || row.value_bytes != 8) continue;
        const struct cr_piece_entry named = {.range.last =
                                                 load_be(key + PREFIX_BYTES, COMMIT_BYTES),
                                             .file = cr_load_le(row.value, 8)};
        pthread_mutex_lock(&h->lock);
        struct cr_piece_entry *entry = cr_history_entry_of(h, &named);
        if (entry) entry->has_ids = entry->is_checked = true;
        pthread_mutex_unlock(&h->lock);
    }
    cr_rows_cursor_close(cursor);
    return err == CR_ERR_NOT_FOUND ? CR_OK : err;
}

static void close_rows(struct cr_history *h)
{
    cr_rows_close(h->ids);
    h->ids = NULL;
    pthread_mutex_lock(&h->lock);
    for (size_t i = 0; i < h->count; i++)
        h->entries[i].has_ids = h->entries[i].is_checked = false;
    pthread_mutex_unlock(&h->lock);
}

static enum cr_err open_rows(struct cr_history *h, struct cr_store_failure *failure)
{
    const uint64_t budget = h->options.budget_bytes;
    const struct cr_rows_options options = {
        .io = h->options.io,
        .memory_bytes = cr_budget_limit(budget, CR_SHARE_NEW_IDS, h->options.memory_bytes),
        .budget_bytes = budget,
        .age = age_of};
    enum cr_err err = cr_rows_open(h->ids_path, &h->genesis->id, &options, &h->ids, failure);
    if (err != CR_OK) return err;
    err = mark_pieces(h);
    if (err == CR_OK) return CR_OK;
    close_rows(h);
    return cr_store_fail(failure, err, "cannot read '%s': %s", h->ids_path, cr_err_text(err));
}

enum cr_err cr_history_open_ids(struct cr_history *h, struct cr_store_failure *failure)
{
    pthread_mutex_lock(&h->ids_lock);
    const bool is_retry = h->ids_are_damaged && !h->ids;
    close_rows(h);
    enum cr_err err = h->ids_are_damaged ? CR_ERR_CORRUPT : open_rows(h, failure);
    if (err == CR_ERR_CORRUPT && !is_retry) {
        cr_report(CR_LOG_LEVEL_WARN, "store", "index-rebuilt",
                  "text=\"the ids of the history are damaged; they are made again from it\"");
    }
    if (err == CR_ERR_CORRUPT) {
        err =
            cr_files_empty_folder(h->options.io, h->folder.fd, "ids", cr_rows_is_foreign, failure);
        if (err == CR_OK) err = open_rows(h, failure);
    }
    if (err == CR_OK) h->ids_are_damaged = false;
    pthread_mutex_lock(&h->lock);
    cr_history_recount(h);
    pthread_mutex_unlock(&h->lock);
    pthread_mutex_unlock(&h->ids_lock);
    return err;
}

/* ---- searching ---- */

static enum cr_err read_row(struct cr_history *h, const uint8_t key[KEY_BYTES],
                            const struct cr_hash *id, struct cr_tx_row *out)
{
    struct cr_history_cursor cursor = {.history = h};
    const struct cr_history_item *item = &cursor.item;
    enum cr_err err = cr_history_seek(&cursor, load_be(key + PREFIX_BYTES, COMMIT_BYTES),
                                      (uint32_t)load_be(key + PIECE_KEY_BYTES, 4));
    if (err == CR_OK && !(item->is_tx && cr_hash_equal(&item->tx.id, id))) err = CR_ERR_NOT_FOUND;
    if (err == CR_OK) {
        *out = (struct cr_tx_row){.commit_index = item->commit,
                                  .position = item->position,
                                  .result = item->result,
                                  .ops_count = item->tx.ops_count,
                                  .ops_results_count = item->tx.ops_count};
        memcpy(out->ops, item->ops, item->tx.ops_count);
    }
    cr_history_cursor_close(&cursor);
    return err;
}

/* With the lock of the ids. */
static enum cr_err search(struct cr_history *h, const struct cr_hash *id, struct cr_tx_row *out)
{
    struct cr_rows_cursor *cursor = NULL;
    struct cr_batch_record row;
    uint8_t key[KEY_BYTES + 1] = {0};
    enum cr_err found = CR_ERR_NOT_FOUND;
    copy_prefix(key, id);
    enum cr_err err = h->ids ? cr_rows_cursor_open(h->ids, &cursor) : CR_ERR_IO;
    while (err == CR_OK && found == CR_ERR_NOT_FOUND &&
           (err = next_row(cursor, key, &row)) == CR_OK)
        found = read_row(h, key, id, out);
    cr_rows_cursor_close(cursor);
    if (err == CR_ERR_CORRUPT) h->ids_are_damaged = true;
    return err == CR_OK ? found : err;
}

/* All transactions after the commit that this returns have a row here or in the state. */
static uint64_t ids_floor(struct cr_history *h, uint64_t log_floor)
{
    struct cr_piece_entry entry;
    return cr_history_find(h, log_floor, &entry) ? cr_min(log_floor, entry.ids_floor) : log_floor;
}

void cr_history_look_up(struct cr_history *h, struct cr_state_reader *reader,
                        const struct cr_hash *id, uint64_t valid_until_commit,
                        struct cr_tx_lookup *out)
{
    out->found = cr_state_reader_tx(reader, id, &out->row);
    out->floor = h ? cr_log_floor(h->log).commit : 0; /* rows go after it has risen */
    out->was_searched = out->is_unavailable = false;
    if (out->floor == 0) return;
    if (valid_until_commit >= out->floor ||
        (out->found && cr_tx_row_is_outcome(&out->row, out->floor)))
        return;
    pthread_mutex_lock(&h->ids_lock);
    uint64_t floor = ids_floor(h, out->floor);
    const enum cr_err err = search(h, id, &out->row);
    floor = cr_max(floor, ids_floor(h, out->floor)); /* pieces may have been deleted meanwhile */
    pthread_mutex_unlock(&h->ids_lock);
    out->was_searched = true;
    out->found = out->found || err == CR_OK;
    out->is_unavailable = err != CR_OK && (err != CR_ERR_NOT_FOUND || floor > cr_history_floor(h));
    /* A transaction that was executed up to the floor can have been valid for long after it. */
    if (err == CR_ERR_NOT_FOUND)
        out->floor = floor == 0 ? 0 : cr_min(out->floor, floor + CR_TX_TTL_MAX + 1);
}

/* ---- the first digits of an id ---- */

/* A row may be of another id with the same first bytes, or of a piece that was deleted. */
static enum cr_err add_candidate(struct cr_history *h, const uint8_t key[KEY_BYTES],
                                 struct cr_id_prefix *prefix)
{
    struct cr_history_cursor cursor = {.history = h};
    const enum cr_err err = cr_history_seek(&cursor, load_be(key + PREFIX_BYTES, COMMIT_BYTES),
                                            (uint32_t)load_be(key + PIECE_KEY_BYTES, 4));
    if (err == CR_OK && cursor.item.is_tx) (void)cr_id_prefix_add(prefix, cursor.item.tx.id.bytes);
    cr_history_cursor_close(&cursor);
    return err == CR_ERR_NOT_FOUND ? CR_OK : err;
}

enum cr_err cr_history_complete_tx(struct cr_history *h, struct cr_id_prefix *prefix)
{
    const size_t shared = cr_min(prefix->digits / 2, PREFIX_BYTES);
    struct cr_rows_cursor *cursor = NULL;
    struct cr_batch_record row;
    uint8_t key[KEY_BYTES + 1] = {0};
    copy_prefix(key, &prefix->least);
    pthread_mutex_lock(&h->ids_lock);
    enum cr_err err = h->ids ? cr_rows_cursor_open(h->ids, &cursor) : CR_ERR_IO;
    for (uint32_t i = 0; err == CR_OK && i < 2 * CR_PREFIX_IDS_MAX; i++) {
        err = cr_rows_cursor_seek(cursor, key, sizeof key, &row);
        if (err == CR_ERR_CORRUPT) h->ids_are_damaged = true;
        if (err != CR_OK || row.key_bytes != KEY_BYTES || memcmp(row.key, key, shared) != 0) break;
        memcpy(key, row.key, KEY_BYTES);
        err = add_candidate(h, key, prefix);
    }
    cr_rows_cursor_close(cursor);
    pthread_mutex_unlock(&h->ids_lock);
    return err == CR_ERR_NOT_FOUND ? CR_OK : err;
}
