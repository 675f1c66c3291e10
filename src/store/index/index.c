/* SPDX-License-Identifier: Apache-2.0 */
/* index.c: the rows of the index (docs/spec/rows.md), and searches in them. */
#include "store/index/index_internal.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "os/clock.h"
#include "os/report.h"
#include "os/thread.h"
#include "store/budget.h"
#include "store/history/history_internal.h"
#include "store/index/index_keys.h"
#include "store/index/replaced.h"
#include "wire/applied.h"
#include "wire/cursor.h"

enum {
    VERSION_BYTES = 16 + 4 + 2 + 1, /* the id follows if a proposal has written it */
    /* A GIVE: those of a PUT in the same commit, or zeros; then the commit of the value, the new
     * owner and the id of the transaction. */
    GIVEN_BYTES = VERSION_BYTES + CR_HASH_BYTES + 8 + 2 * CR_HASH_BYTES,
    ACCOUNT_TX_BYTES = CR_HASH_BYTES + 1,
    MONEY_EXTENT_BYTES = 4 * 8,
    SEARCHED_GIVES_MAX = 4,     /* of a commit, for which all runs are searched */
    WAIT_US = 300 * 1000,       /* how long a search waits for new commits */
    IMPATIENT_US = 2000 * 1000, /* after a wait times out, searches do not wait for this long */
};

/* Of the versions up to the floor, the newest one stays unless it is a deletion. */
static enum cr_row_age age_of(const struct cr_batch_record *row,
                              const struct cr_batch_record *previous, uint64_t floor)
{
    if (row->key[0] == ROWS_EXTENT) return CR_ROW_YOUNG;
    if (row->key[0] == ROWS_CHANGES)
        return ~read_order(row) >> POSITION_BITS <= floor ? CR_ROW_OBSOLETE : CR_ROW_YOUNG;
    if (row->key[0] == ROWS_ACCOUNTS || row->key[0] == ROWS_SUMS)
        return read_order(row) >> POSITION_BITS <= floor ? CR_ROW_OBSOLETE : CR_ROW_YOUNG;
    if (row->key[0] == ROWS_REPLACED) {
        struct cr_written_record copy;
        return cr_replaced_decode(row, &copy) <= floor ? CR_ROW_OBSOLETE : CR_ROW_YOUNG;
    }
    if (read_order(row) > floor || row->value_bytes < VERSION_BYTES) return CR_ROW_YOUNG;
    const bool is_replaced = previous->key_bytes == row->key_bytes &&
                             memcmp(previous->key, row->key, row->key_bytes - ORDER_BYTES) == 0 &&
                             read_order(previous) <= floor;
    const bool deletes = row->value[VERSION_BYTES - 1] != 0;
    return is_replaced || deletes ? CR_ROW_OBSOLETE : CR_ROW_OLD;
}

/* A version ends with the next one. A deletion is in no list. */
static uint64_t end_of(const struct cr_batch_record *row, const struct cr_batch_record *previous)
{
    const bool is_version = row->key[0] == ROWS_RECORDS || row->key[0] == ROWS_OWNERS;
    if (!is_version || row->value_bytes < VERSION_BYTES || row->key_bytes < ORDER_BYTES)
        return UINT64_MAX;
    if (row->value[VERSION_BYTES - 1] != 0) return 0;
    const bool is_replaced = previous->key_bytes == row->key_bytes &&
                             memcmp(previous->key, row->key, row->key_bytes - ORDER_BYTES) == 0;
    return is_replaced ? read_order(previous) : UINT64_MAX;
}

/* ---- reading ---- */

/* The first row from `key` on, if it shares the first `shared` bytes and its value has
 * at least `value_bytes` bytes. */
static enum cr_err seek(struct cr_index_search *search, const struct row_key *key, uint32_t shared,
                        uint32_t value_bytes, struct cr_batch_record *out)
{
    enum cr_err err = cr_rows_cursor_seek(search->cursor, key->bytes, key->count, out);
    if (err == CR_OK && (out->key_bytes < shared || memcmp(out->key, key->bytes, shared) != 0))
        return CR_ERR_NOT_FOUND;
    if (err == CR_OK && out->value_bytes < value_bytes) err = CR_ERR_CORRUPT;
    if (err == CR_ERR_CORRUPT) cr_index_condemn(search->index);
    return err;
}

static struct cr_version read_version(const struct cr_batch_record *row)
{
    struct cr_reader reader = cr_reader_of(row->value, row->value_bytes);
    struct cr_version version = {.commit = read_order(row)};
    version.place.vertex.sequence = cr_read_le(&reader, 8);
    version.place.vertex.segment = (uint32_t)cr_read_le(&reader, 4);
    version.place.vertex.offset = (uint32_t)cr_read_le(&reader, 4);
    version.place.number = (uint32_t)cr_read_le(&reader, 4);
    version.operation = (uint32_t)cr_read_le(&reader, 2);
    version.deleted = cr_read_le(&reader, 1) != 0;
    version.value_commit = version.commit;
    if (reader.position < reader.count) version.place.proposal = cr_read_hash(&reader);
    if (reader.count != GIVEN_BYTES) return version;
    version.value_commit = cr_read_le(&reader, 8);
    version.given_to = cr_read_hash(&reader);
    version.given_by_tx = cr_read_hash(&reader);
    return version;
}

static enum cr_err find_version(struct cr_index_search *search, const struct row_key *key,
                                struct cr_version *out)
{
    struct cr_batch_record row;
    const enum cr_err err = seek(search, key, key->count - ORDER_BYTES, VERSION_BYTES, &row);
    if (err == CR_OK) *out = read_version(&row);
    return err;
}

/* ---- writing ---- */

static bool put_row(struct cr_index *index, const struct row_key *key, const uint8_t *bytes,
                    uint32_t count)
{
    const struct cr_batch_record row = {.kind = CR_BATCH_ROW,
                                        .key = key->bytes,
                                        .key_bytes = key->count,
                                        .value = bytes,
                                        .value_bytes = count};
    return cr_rows_put(index->rows, &row);
}

/* Puts the rows of both tables. The key of the one ends with nearly all of the other's. */
static bool put_both(struct cr_index *index, const struct cr_hash *owner,
                     struct cr_batch_record row, uint64_t commit)
{
    struct row_key key __attribute__((uninitialized));
    key.count = 0;
    add_bytes(&key, &(uint8_t){ROWS_OWNERS}, 1);
    add_bytes(&key, owner->bytes, sizeof owner->bytes);
    add_name(&key, row.key, row.key_bytes);
    add_order(&key, commit);
    row.kind = CR_BATCH_ROW;
    row.key = key.bytes;
    row.key_bytes = key.count;
    if (!cr_rows_put(index->rows, &row)) return false;
    key.bytes[sizeof owner->bytes] = ROWS_RECORDS;
    row.key += sizeof owner->bytes;
    row.key_bytes -= (uint32_t)sizeof owner->bytes;
    return cr_rows_put(index->rows, &row);
}

static bool put_version(struct cr_index *index, const struct cr_hash *owner, const struct cr_op *op,
                        const struct cr_version *version)
{
    const struct cr_tx_place *place = &version->place;
    const bool is_given = !cr_hash_is_zero(&version->given_to);
    uint8_t bytes[GIVEN_BYTES];
    struct cr_writer writer = cr_writer_of(bytes, sizeof bytes);
    cr_write_le(&writer, place->vertex.sequence, 8);
    cr_write_le(&writer, place->vertex.segment, 4);
    cr_write_le(&writer, place->vertex.offset, 4);
    cr_write_le(&writer, place->number, 4);
    cr_write_le(&writer, version->operation, 2);
    cr_write_le(&writer, version->deleted, 1);
    if (is_given || !cr_hash_is_zero(&place->proposal)) cr_write_hash(&writer, &place->proposal);
    if (is_given) {
        cr_write_le(&writer, version->value_commit, 8);
        cr_write_hash(&writer, &version->given_to);
        cr_write_hash(&writer, &version->given_by_tx);
    }
    const struct cr_batch_record row = {.key = op->key,
                                        .key_bytes = op->key_bytes,
                                        .value = bytes,
                                        .value_bytes = (uint32_t)writer.position};
    return put_both(index, owner, row, version->commit);
}

/* The version before a GIVE. A search of all runs takes much longer than the execution of a GIVE,
 * so most see only the newest rows, which include those of their own commit. */
static enum cr_err find_given(struct cr_index *index, const struct row_key *key,
                              struct cr_version *out)
{
    struct cr_index_search search = {.index = index};
    const uint32_t run = index->adding.gives++ < SEARCHED_GIVES_MAX ? 0 : index->adding.run;
    enum cr_err err = cr_rows_cursor_open_after(index->rows, run, &search.cursor);
    if (err == CR_OK) err = find_version(&search, key, out);
    cr_rows_cursor_close(search.cursor);
    return err;
}

/* The operation does not name the former owner, so its row stays; lists skip it (drop_if_given).
 * The row has no place of an earlier commit, because places change when commits are added again. */
static bool put_given(struct cr_index *index, const struct cr_ledger_tx_result *result,
                      const struct cr_op *op)
{
    const struct row_key key = record_key(NULL, op->key, op->key_bytes, result->commit_index);
    struct cr_version version = {.value_commit = result->commit_index - 1}; /* see find_value */
    const enum cr_err err = find_given(index, &key, &version);
    if (err != CR_OK && err != CR_ERR_NOT_FOUND) return false;
    if (version.commit < index->unbroken_from) version.value_commit = result->commit_index - 1;
    if (version.value_commit != result->commit_index)
        version = (struct cr_version){.value_commit = version.value_commit};
    version.commit = result->commit_index;
    version.given_to = op->to;
    version.given_by_tx = result->tx->id;
    return put_version(index, &op->to, op, &version);
}

bool cr_index_put_record(struct cr_index *index, const struct cr_entry_record *record)
{
    static const uint8_t bytes[VERSION_BYTES];
    const struct cr_batch_record row = {.key = record->key,
                                        .key_bytes = record->key_bytes,
                                        .value = bytes,
                                        .value_bytes = sizeof bytes};
    return put_both(index, &record->owner, row, record->version);
}

static bool put_account(struct cr_index *index, const struct cr_ledger_tx_result *result,
                        const struct cr_hash *account)
{
    uint8_t bytes[ACCOUNT_TX_BYTES];
    struct row_key key = begin_key(ROWS_ACCOUNTS, account);
    add_order(&key, result->commit_index << POSITION_BITS | result->position);
    memcpy(bytes, result->tx->id.bytes, CR_HASH_BYTES);
    bytes[CR_HASH_BYTES] = (uint8_t)result->result;
    return put_row(index, &key, bytes, sizeof bytes);
}

bool cr_index_put_tx(struct cr_index *index, const struct cr_ledger_tx_result *result,
                     const struct cr_tx_place *place)
{
    struct cr_applied applied;
    CR_ASSERT(result->tx != NULL && result->ops != NULL && result->position <= CR_POSITION_MAX);
    if (index->adding.commit != result->commit_index) {
        index->adding.commit = result->commit_index;
        index->adding.run = cr_rows_newest_run(index->rows);
        index->adding.gives = 0;
    }
    bool done = put_account(index, result, &result->tx->account);
    for (cr_applied_begin(&applied, result->tx, result->ops, result->trace);
         done && cr_applied_next(&applied);) {
        const struct cr_op *op = &applied.op;
        const struct cr_version version = {.commit = result->commit_index,
                                           .deleted = op->type == CR_OP_DELETE,
                                           .place = *place,
                                           .operation = applied.number};
        index->deletions += version.deleted;
        if (op->type == CR_OP_PUT || op->type == CR_OP_DELETE)
            done = put_version(index, &applied.account, op, &version);
        else if (op->type == CR_OP_TRANSFER || op->type == CR_OP_START || op->type == CR_OP_UPGRADE)
            done = put_account(index, result, &op->to);
        else if (op->type == CR_OP_GIVE)
            done = put_given(index, result, op) && put_account(index, result, &op->to);
    }
    return done;
}

bool cr_index_put_movements(struct cr_index *index, const struct cr_ledger_tx_result *result,
                            struct cr_movements movements)
{
    for (uint32_t i = 0; i < movements.count; i++) {
        const struct cr_hash account = cr_movement_at(movements, i).account;
        if (!cr_hash_equal(&account, &result->tx->account) && !put_account(index, result, &account))
            return false;
    }
    return true;
}

static struct row_key floor_key(void)
{
    return (struct row_key){{ROWS_EXTENT, 1}, 2};
}

static bool put_extent(struct cr_index *index, uint64_t commit)
{
    uint8_t bytes[16];
    const struct row_key key = begin_key(ROWS_EXTENT, NULL), of_floor = floor_key();
    cr_store_le(bytes, commit, 8);
    cr_store_le(bytes + 8, index->floor, 8);
    if (!put_row(index, &of_floor, bytes, sizeof bytes)) return false;
    cr_store_le(bytes + 8, index->complete_from, 8);
    return put_row(index, &key, bytes, sizeof bytes);
}

static struct row_key money_key(void)
{
    return (struct row_key){{ROWS_EXTENT, 3}, 2};
}

static bool put_money_extent(struct cr_index *index)
{
    const struct row_key key = money_key();
    uint8_t bytes[MONEY_EXTENT_BYTES];
    cr_store_le(bytes, index->money.added.floor, 8);
    cr_store_le(bytes + 8, index->money.added.newest, 8);
    cr_store_le(bytes + 16, index->money.added.first_movement, 8);
    cr_store_le(bytes + 24, index->money.added.unconfirmed, 8);
    return index->money.writer == NULL || put_row(index, &key, bytes, sizeof bytes);
}

bool cr_index_put_commit(struct cr_index *index, uint64_t commit)
{
    if (!put_extent(index, commit) || !put_money_extent(index)) return false;
    cr_thread_lock(&index->thread);
    index->money.served = index->money.added;
    index->newest = commit;
    cr_thread_wake(&index->thread);
    cr_thread_unlock(&index->thread);
    return true;
}

void cr_index_wake(struct cr_index *index)
{
    cr_thread_lock(&index->thread);
    index->executed = true;
    cr_thread_wake(&index->thread);
    cr_thread_unlock(&index->thread);
}

/* ---- opening ---- */

/* The row has the extent, too, because an older version may have gone on without it. */
static enum cr_err read_floor(struct cr_index *index, struct cr_rows_cursor *cursor,
                              uint64_t extent)
{
    const struct row_key key = floor_key();
    struct cr_batch_record row;
    const enum cr_err err = cr_rows_cursor_seek(cursor, key.bytes, key.count, &row);
    const bool is_current = err == CR_OK && row.key[0] == ROWS_EXTENT && row.value_bytes == 16 &&
                            cr_load_le(row.value, 8) >= extent;
    index->floor = is_current ? cr_load_le(row.value + 8, 8) : CR_INDEX_NO_FLOOR;
    return err;
}

/* Version 0.4.0 has no such row. */
static enum cr_err read_money_extent(struct cr_rows_cursor *cursor, struct cr_money_extent *out)
{
    const struct row_key key = money_key();
    struct cr_batch_record row;
    const enum cr_err err = cr_rows_cursor_seek(cursor, key.bytes, key.count, &row);
    if (err != CR_OK || cr_row_compare(row.key, row.key_bytes, key.bytes, key.count) != 0)
        return err;
    if (row.value_bytes != MONEY_EXTENT_BYTES) return CR_ERR_CORRUPT;
    *out = (struct cr_money_extent){cr_load_le(row.value, 8), cr_load_le(row.value + 8, 8),
                                    cr_load_le(row.value + 16, 8), cr_load_le(row.value + 24, 8)};
    return CR_OK;
}

static enum cr_err read_extent(struct cr_index *index, uint64_t *commit)
{
    const struct row_key key = begin_key(ROWS_EXTENT, NULL);
    struct cr_rows_cursor *cursor;
    struct cr_batch_record row;
    *commit = index->floor = index->complete_from = 0;
    index->money.added = (struct cr_money_extent){0};
    enum cr_err err = cr_rows_cursor_open(index->rows, &cursor);
    if (err != CR_OK) return err;
    err = cr_rows_cursor_seek(cursor, key.bytes, key.count, &row);
    if (err == CR_OK && row.key[0] == ROWS_EXTENT && row.key_bytes == key.count) {
        struct cr_reader reader = cr_reader_of(row.value, row.value_bytes);
        *commit = cr_read_le(&reader, 8);
        if (row.value_bytes > 8) index->complete_from = cr_read_le(&reader, 8);
        err = cr_reader_end(&reader) == CR_OK ? read_floor(index, cursor, *commit) : CR_ERR_CORRUPT;
        if (err == CR_OK) err = read_money_extent(cursor, &index->money.added);
    }
    cr_rows_cursor_close(cursor);
    return err == CR_ERR_NOT_FOUND ? CR_OK : err;
}

/* Opens the rows, and forgets commits after `newest`. */
static enum cr_err open_rows(struct cr_index *index, uint64_t newest,
                             struct cr_store_failure *failure)
{
    const uint64_t budget = index->options.budget_bytes;
    const struct cr_rows_options options = {
        .io = index->options.io,
        .memory_bytes =
            cr_budget_limit(budget, CR_SHARE_NEW_INDEX_ROWS, index->options.memory_bytes),
        .budget_bytes = budget,
        .age = age_of,
        .end = end_of};
    enum cr_err err =
        cr_rows_open(index->path, &index->genesis_id, &options, &index->rows, failure);
    if (err != CR_OK) {
        index->rows = NULL;
        return err;
    }
    err = read_extent(index, &index->newest);
    if (err != CR_OK)
        (void)cr_store_fail(failure, err, "cannot read '%s': %s", index->path, cr_err_text(err));
    if (err == CR_OK && index->newest > newest) {
        index->newest = newest;
        err = put_extent(index, newest) ? cr_rows_flush(index->rows, failure)
                                        : cr_store_fail(failure, CR_ERR_FULL, "out of memory");
    }
    index->money.added.newest = cr_min(index->money.added.newest, index->newest);
    index->money.served = index->money.added;
    return err;
}

static void close_rows(struct cr_index *index)
{
    cr_rows_close(index->rows);
    index->rows = NULL;
}

static void report_damage(const struct cr_store_failure *failure)
{
    char quoted[sizeof failure->text];
    cr_report(
        CR_LOG_LEVEL_WARN, "store", "index-rebuilt",
        "cause=%s text=\"the index of storage.index is damaged; it is made again from the log\"",
        cr_report_quote(failure->text, quoted, sizeof quoted));
}

static enum cr_err delete_runs(const struct cr_files *io, const char *path,
                               struct cr_store_failure *failure)
{
    enum cr_err err = cr_files_empty_folder(io, CR_NO_FOLDER, path, cr_rows_is_foreign, failure);
    const int folder = cr_files_open(io, CR_NO_FOLDER, path, O_RDONLY | O_DIRECTORY);
    if (folder < 0) return err;
    if (err == CR_OK && !cr_files_sync_folder(io, folder))
        err = cr_store_fail_errno(failure, "sync", path);
    cr_files_close(io, folder);
    return err;
}

/* An empty state makes all rows useless. They may even be wrong, if that is why it was removed. */
static enum cr_err open_or_replace(struct cr_index *index, uint64_t newest,
                                   struct cr_store_failure *failure)
{
    enum cr_err err = newest == 0 ? CR_ERR_CORRUPT : open_rows(index, newest, failure);
    if (err == CR_ERR_CORRUPT) {
        if (newest > 0) report_damage(failure);
        close_rows(index);
        err = delete_runs(index->options.io, index->path, failure);
        if (err == CR_OK) err = open_rows(index, newest, failure);
    }
    if (err != CR_OK) close_rows(index);
    return err;
}

struct cr_earlier_path cr_earlier_path(const char *path)
{
    struct cr_earlier_path out;
    const int count = snprintf(out.text, sizeof out.text, "%s/earlier", path);
    CR_ASSERT(count < (int)sizeof out.text); /* configured paths are shorter */
    return out;
}

enum cr_err cr_index_delete_earlier(const struct cr_files *io, const char *path,
                                    struct cr_store_failure *failure)
{
    return delete_runs(io, cr_earlier_path(path).text, failure);
}

enum cr_err cr_index_delete(const struct cr_files *io, const char *path,
                            struct cr_store_failure *failure)
{
    const enum cr_err err = cr_index_delete_earlier(io, path, failure);
    return err == CR_OK ? delete_runs(io, path, failure) : err;
}

enum cr_err cr_index_open(const char *path, const struct cr_hash *genesis_id,
                          const struct cr_index_options *options, uint64_t newest,
                          struct cr_index **out, struct cr_store_failure *failure)
{
    struct cr_index *index = calloc(1, sizeof *index);
    if (index != NULL) index->path = strdup(path);
    if (index == NULL || index->path == NULL) {
        free(index);
        return cr_store_fail(failure, CR_ERR_FULL, "out of memory");
    }
    index->options = *options;
    index->genesis_id = *genesis_id;
    cr_thread_init(&index->thread);
    enum cr_err err = open_or_replace(index, newest, failure);
    /* After a restore or a repair, earlier rows may be those of an abandoned branch. */
    if (err == CR_OK && index->newest == 0)
        err = cr_index_delete_earlier(options->io, path, failure);
    if (err == CR_OK)
        *out = index;
    else
        cr_index_close(index);
    return err;
}

/* Uses the disk without the lock, because the main loop takes it. */
enum cr_err cr_index_reopen(struct cr_index *index, struct cr_store_failure *failure)
{
    struct cr_index next = {
        .options = index->options, .genesis_id = index->genesis_id, .path = index->path};
    cr_thread_lock(&index->thread);
    struct cr_rows *old = index->rows;
    index->rows = NULL;
    while (index->searches > 0)
        cr_thread_wait(&index->thread);
    if (index->damaged) index->newest = 0;
    index->damaged = false;
    cr_thread_unlock(&index->thread);
    cr_rows_close(old);
    index->adding.commit = 0; /* the numbers of runs may begin again */
    const enum cr_err err = open_or_replace(&next, index->newest, failure);
    if (err != CR_OK) return err;
    cr_thread_lock(&index->thread);
    index->rows = next.rows;
    index->money.added = index->money.served = next.money.added;
    index->newest = next.newest;
    if (next.newest == 0) index->floor = 0; /* else it stays: the one on the disk may be older */
    index->complete_from = next.complete_from;
    cr_thread_unlock(&index->thread);
    return CR_OK;
}

/* The extent does not tell: runs can be ahead of it, and a start lowers it to the state. */
static enum cr_err find_row_after(struct cr_index *index, uint64_t commit)
{
    struct row_key key = begin_key(ROWS_EXTENT + 1, NULL);
    struct cr_rows_cursor *cursor = NULL;
    struct cr_batch_record row;
    enum cr_err err = cr_rows_cursor_open(index->rows, &cursor);
    while (err == CR_OK) {
        err = cr_rows_cursor_seek(cursor, key.bytes, key.count, &row);
        if (err != CR_OK || age_of(&row, &row, commit) == CR_ROW_YOUNG) break;
        key.count = 0;
        add_bytes(&key, row.key, row.key_bytes);
        add_bytes(&key, (const uint8_t[]){0}, 1);
    }
    cr_rows_cursor_close(cursor);
    return err;
}

enum cr_err cr_index_abandon(struct cr_index *index, uint64_t kept,
                             struct cr_store_failure *failure)
{
    const enum cr_err err = find_row_after(index, kept);
    if (err == CR_ERR_NOT_FOUND) return CR_OK;
    if (err != CR_OK && err != CR_ERR_CORRUPT)
        return cr_store_fail(failure, err, "cannot read '%s': %s", index->path, cr_err_text(err));
    cr_index_condemn(index);
    return cr_index_reopen(index, failure);
}

void cr_index_close(struct cr_index *index)
{
    struct cr_store_failure failure;
    if (index == NULL) return;
    CR_ASSERT(index->searches == 0);
    if (index->rows != NULL) {
        cr_rows_end_merges(index->rows);
        (void)!cr_rows_flush(index->rows, &failure); /* what is missing is added again */
    }
    cr_rows_close(index->rows);
    cr_thread_deinit(&index->thread);
    free(index->path);
    free(index);
}

void cr_index_stats(struct cr_index *index, struct cr_index_stats *out)
{
    cr_thread_lock(&index->thread);
    *out = (struct cr_index_stats){.newest = index->newest};
    if (index->rows != NULL) out->bytes = cr_rows_bytes(index->rows);
    if (index->earlier.served.count > 0) out->bytes += cr_rows_bytes(index->earlier.index->rows);
    cr_thread_unlock(&index->thread);
}

void cr_index_condemn(struct cr_index *index)
{
    cr_thread_lock(&index->thread);
    index->damaged = true;
    cr_thread_wake(&index->thread);
    cr_thread_unlock(&index->thread);
}

bool cr_index_is_outgrown(const struct cr_index *index)
{
    struct cr_history_stats stats;
    if (index->floor == 0 || !index->history) return false;
    const uint64_t floor = cr_history_floor(index->history);
    cr_history_stats(index->history, &stats);
    if (cr_max(floor, stats.lost) >= index->floor || (!stats.is_settled && floor > 0)) return false;
    /* A start forgets which commits the log has lost, so a piece must have this one. */
    return cr_history_find(index->history, index->floor, &(struct cr_piece_entry){0});
}

/* ---- searches ---- */

/* With the lock. */
static bool wait_for(struct cr_index *index, uint64_t commit)
{
    const uint64_t now_us = cr_now_us();
    if (index->newest >= commit) return true;
    index->executed = true; /* the node says so only now and then */
    if (now_us < index->given_up_us + IMPATIENT_US) return false;
    cr_thread_wake(&index->thread);
    while (index->newest < commit)
        if (!cr_thread_wait_until(&index->thread, now_us + WAIT_US)) break;
    if (index->newest < commit) index->given_up_us = cr_now_us();
    return index->newest >= commit;
}

enum cr_err cr_index_begin(struct cr_index *index, uint64_t commit, struct cr_index_search **out)
{
    struct cr_index_search *search = calloc(1, sizeof *search);
    if (search == NULL) return CR_ERR_FULL;
    search->index = index;
    cr_thread_lock(&index->thread);
    enum cr_err err = CR_ERR_BUSY;
    if (wait_for(index, commit) && index->rows != NULL && !index->damaged &&
        !cr_index_is_outgrown(index))
        err = cr_rows_cursor_open(index->rows, &search->cursor);
    index->searches += err == CR_OK;
    search->complete_from = index->complete_from;
    search->rows = index->rows;
    search->money = index->money.served;
    search->floor = index->floor;
    cr_thread_unlock(&index->thread);
    if (err == CR_OK)
        *out = search;
    else
        free(search);
    return err;
}

void cr_index_end(struct cr_index_search *search)
{
    if (search == NULL) return;
    struct cr_index *index = search->index;
    cr_rows_cursor_close(search->cursor);
    cr_rows_cursor_close(search->records);
    cr_rows_cursor_close(search->scout);
    cr_rows_cursor_close(search->copies);
    if (search->deleted > 1)
        cr_rows_note_waste(search->rows, search->deleted); /* one calls the scout */
    cr_thread_lock(&index->thread);
    index->searches--;
    cr_thread_wake(&index->thread);
    cr_thread_unlock(&index->thread);
    free(search);
}

uint64_t cr_index_floor(const struct cr_index_search *search)
{
    return search->floor;
}

uint64_t cr_index_complete_from(const struct cr_index_search *search)
{
    return search->complete_from;
}

/* Sets the place of a version that a GIVE has made to that of its value. Its row names a commit
 * at which the record had that value; the version at that commit may be another GIVE. */
static enum cr_err find_value(struct cr_index_search *search, const uint8_t *key,
                              uint32_t key_bytes, struct cr_version *version)
{
    if (version->value_commit == version->commit) return CR_OK;
    struct cr_index_search aside = {.index = search->index};
    struct cr_version value = *version;
    enum cr_err err = cr_rows_cursor_open(search->rows, &aside.cursor);
    while (err == CR_OK && value.value_commit < value.commit) {
        const struct row_key wanted = record_key(NULL, key, key_bytes, value.value_commit);
        err = find_version(&aside, &wanted, &value);
    }
    cr_rows_cursor_close(aside.cursor);
    if (err != CR_OK || value.deleted) value = (struct cr_version){.commit = 0}; /* pruned */
    version->value_commit = value.commit;
    version->place = value.place;
    version->operation = value.operation;
    return err == CR_ERR_NOT_FOUND ? CR_OK : err;
}

static bool is_same_write(const struct cr_version *a, const struct cr_version *b)
{
    return a->commit == b->commit && a->operation == b->operation &&
           a->place.vertex.sequence == b->place.vertex.sequence &&
           a->place.number == b->place.number &&
           cr_hash_equal(&a->place.proposal, &b->place.proposal) &&
           cr_hash_equal(&a->given_to, &b->given_to);
}

/* Clears the last version of an owner if the record was given away after it. */
static enum cr_err drop_if_given(struct cr_index_search *search, const struct cr_index_key *key,
                                 uint64_t newest, struct cr_version *version)
{
    const struct row_key wanted = record_key(NULL, key->bytes, key->count, newest);
    struct cr_version current = {0};
    enum cr_err err = search->records ? CR_OK : cr_rows_cursor_open(search->rows, &search->records);
    struct cr_index_search beside = {.index = search->index, .cursor = search->records};
    if (err == CR_OK) err = find_version(&beside, &wanted, &current);
    if (!is_same_write(&current, version)) *version = (struct cr_version){.commit = 0};
    return err == CR_ERR_NOT_FOUND ? CR_OK : err;
}

enum cr_err cr_index_version(struct cr_index_search *search, const uint8_t *key, uint32_t key_bytes,
                             uint64_t newest, struct cr_version *out)
{
    const struct row_key wanted = record_key(NULL, key, key_bytes, newest);
    const enum cr_err err = find_version(search, &wanted, out);
    return err == CR_OK ? find_value(search, key, key_bytes, out) : err;
}

/* Advances `key` over records that were deleted up to commit `newest`. Each record that exists has
 * a row that has not ended in its own run, so the runs need not be compared for that. */
static enum cr_err pass_deleted(struct cr_index_search *search, const struct cr_hash *owner,
                                struct cr_index_key *key, uint64_t newest)
{
    const struct row_key from = record_key(owner, key->bytes, key->count, UINT64_MAX);
    const uint32_t shared = owner != NULL ? 1 + CR_HASH_BYTES : 1;
    struct cr_batch_record row;
    const enum cr_err err =
        cr_rows_cursor_seek_current(search->scout, from.bytes, from.count, newest, &row);
    if (err == CR_ERR_CORRUPT) cr_index_condemn(search->index);
    if (err != CR_OK) return err;
    if (row.key_bytes < shared || memcmp(row.key, from.bytes, shared) != 0) return CR_ERR_NOT_FOUND;
    read_name(&row, shared, key);
    return CR_OK;
}

enum cr_err cr_index_next_record(struct cr_index_search *search, const struct cr_hash *owner,
                                 struct cr_index_key *key, uint64_t newest, struct cr_version *out)
{
    struct cr_batch_record row;
    const uint32_t shared = owner != NULL ? 1 + CR_HASH_BYTES : 1;
    enum cr_err err = search->scout != NULL ? pass_deleted(search, owner, key, newest) : CR_OK;
    if (err != CR_OK) return err;
    struct row_key wanted = record_key(owner, key->bytes, key->count, UINT64_MAX);
    err = seek(search, &wanted, shared, VERSION_BYTES, &row);
    if (err != CR_OK) return err;
    read_name(&row, shared, key);
    *out = read_version(&row);
    if (out->commit > newest) {
        wanted = record_key(owner, key->bytes, key->count, newest);
        err = find_version(search, &wanted, out);
    }
    if (err == CR_ERR_NOT_FOUND) *out = (struct cr_version){.commit = 0};
    if (err != CR_OK) return err == CR_ERR_NOT_FOUND ? CR_OK : err;
    search->deleted += out->deleted;
    if (out->deleted && search->scout == NULL)
        err = cr_rows_cursor_open(search->rows, &search->scout);
    if (owner != NULL && !out->deleted) err = drop_if_given(search, key, newest, out);
    return err == CR_OK ? find_value(search, key->bytes, key->count, out) : err;
}

enum cr_err cr_index_replaced(struct cr_index_search *search, const uint8_t *key,
                              uint32_t key_bytes, uint64_t version, struct cr_written_record *out)
{
    const struct row_key wanted = replaced_key(key, key_bytes, version);
    struct cr_batch_record row;
    enum cr_err err = search->copies ? CR_OK : cr_rows_cursor_open(search->rows, &search->copies);
    struct cr_index_search beside = {.index = search->index, .cursor = search->copies};
    if (err == CR_OK) err = seek(&beside, &wanted, wanted.count - ORDER_BYTES, 0, &row);
    return err == CR_OK && cr_replaced_decode(&row, out) == 0 ? CR_ERR_CORRUPT : err;
}

void cr_index_key_succeed(struct cr_index_key *key)
{
    CR_ASSERT(key->count < sizeof key->bytes);
    key->bytes[key->count++] = 0;
}

enum cr_err cr_index_account_tx(struct cr_index_search *search, const struct cr_hash *account,
                                uint64_t commit, uint32_t position, struct cr_account_tx *out)
{
    struct cr_batch_record row;
    struct row_key key = begin_key(ROWS_ACCOUNTS, account);
    const uint32_t shared = key.count;
    add_order(&key, commit << POSITION_BITS | position);
    const enum cr_err err = seek(search, &key, shared, ACCOUNT_TX_BYTES, &row);
    if (err != CR_OK) return err;
    const uint64_t order = read_order(&row);
    out->commit = order >> POSITION_BITS;
    out->position = (uint32_t)(order & CR_POSITION_MAX);
    memcpy(out->id.bytes, row.value, CR_HASH_BYTES);
    out->result = (enum cr_result)row.value[CR_HASH_BYTES];
    return CR_OK;
}

enum cr_err cr_index_complete_account(struct cr_index_search *search, struct cr_id_prefix *prefix)
{
    struct row_key key = begin_key(ROWS_ACCOUNTS, &prefix->least);
    for (;;) {
        struct cr_batch_record row;
        struct cr_hash account;
        const enum cr_err err = seek(search, &key, 1, ACCOUNT_TX_BYTES, &row);
        if (err != CR_OK) return err == CR_ERR_NOT_FOUND ? CR_OK : err;
        if (row.key_bytes != 1 + CR_HASH_BYTES + ORDER_BYTES) return CR_ERR_CORRUPT;
        if (!cr_id_prefix_add(prefix, row.key + 1)) return CR_OK;
        memcpy(account.bytes, row.key + 1, CR_HASH_BYTES);
        key = begin_key(ROWS_ACCOUNTS, &account);
        add_order(&key, 0);
        add_bytes(&key, (const uint8_t[]){0}, 1); /* after all rows of this account */
    }
}
