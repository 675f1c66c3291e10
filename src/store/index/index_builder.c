/* SPDX-License-Identifier: Apache-2.0 */
/* index_builder.c: the thread that adds commits to the index, from the log or else from the
 * history. If neither has the next commit, it begins again with the records of the state. */
#include <inttypes.h>
#include <stdlib.h>

#include "os/clock.h"
#include "os/report.h"
#include "os/thread.h"
#include "store/history/history_internal.h"
#include "store/history/replay.h"
#include "store/index/index_internal.h"
#include "store/index/replaced.h"

enum {
    PART_US = 5 * 1000, /* of work under one snapshot of the state */
    RETRY_US = 10 * 1000 * 1000,
    PROGRESS_US = 10 * 1000 * 1000,
    LOOK_US = 100 * 1000, /* between two looks for commits before a gap */
    WRITE_US = 5 * 1000 * 1000,
    UNWRITTEN_COPIES_US = 60 * 1000 * 1000,
    UNWRITTEN_COMMITS_MAX = 8192,
    UNWRITTEN_DELETIONS_MAX = 512,
};

struct cr_index_builder {
    struct cr_index *index;
    struct cr_log *log;
    struct cr_state_reader *reader;
    uint64_t executed; /* the last commit of the state */
    struct {
        uint64_t floor;  /* versions up to this one are taken; 0: there is no scan */
        uint32_t bucket; /* the next one */
        bool out_of_memory;
    } scan;
    struct {
        uint64_t us, commit, deletions, copies;
    } written; /* when rows last left the memory early */
    uint64_t told_us;
    uint64_t money_us;   /* when to try again to add older balances */
    uint64_t earlier_us; /* when to look for commits before a gap */
    bool earlier_failed; /* that has been reported */
    bool failed;         /* a failure has been reported */
    struct cr_replaced replaced;
    struct cr_history_cursor cursor;
    struct cr_commit_walk walk;
};

/* ---- one commit ---- */

static enum cr_err put_item(void *context, const struct cr_history_item *item,
                            const struct cr_tx_place *place)
{
    struct cr_index *index = context;
    const struct cr_ledger_tx_result result = {.tx = &item->tx,
                                               .commit_index = item->commit,
                                               .position = item->position,
                                               .result = item->result,
                                               .ops = item->ops,
                                               .trace = item->trace};
    const bool done = cr_index_put_tx(index, &result, place) &&
                      cr_index_put_movements(index, &result, item->movements);
    const enum cr_err err = done ? cr_money_put(index, item) : CR_ERR_FULL;
    return err == CR_OK && index->replaced != NULL ? cr_replaced_add(index->replaced, item) : err;
}

/* Such a row has no place in the log, and the position as its number. */
static enum cr_err add_from_history(struct cr_index_builder *b, struct cr_index *index,
                                    uint64_t commit)
{
    const struct cr_history_item *item = &b->cursor.item;
    for (uint32_t position = 0;; position = item->position + 1) {
        const enum cr_err err = cr_history_seek(&b->cursor, commit, position);
        if (err != CR_OK || !item->is_tx) return err;
        if (put_item(index, item, &(struct cr_tx_place){.number = item->position}) != CR_OK)
            return CR_ERR_FULL;
    }
}

static enum cr_err add_commit(struct cr_index_builder *b, uint64_t commit)
{
    if (commit <= cr_log_floor(b->log).commit) return add_from_history(b, b->index, commit);
    b->walk.log = b->log;
    b->walk.reader = b->reader;
    struct cr_handover_visit visit = {
        .reader = CR_HANDOVER_INDEX, .each = put_item, .context = b->index, .commit.index = commit};
    const enum cr_err err = cr_commit_walk_items(&b->walk, b->index->options.handover, &visit);
    /* If it was pruned meanwhile, results may have been missing. */
    if (commit <= cr_log_floor(b->log).commit) return add_from_history(b, b->index, commit);
    return err == CR_OK || add_from_history(b, b->index, commit) == CR_OK ? CR_OK : err;
}

/* ---- records whose commits are forgotten ---- */

static void add_entry(void *context, const struct cr_hash *key, const struct cr_state_value *value)
{
    struct cr_index_builder *b = context;
    struct cr_entry_record record;
    (void)key;
    if (cr_entry_decode_record(value->bytes, value->count, &record) != CR_OK) return;
    if (record.version <= b->scan.floor && !cr_index_put_record(b->index, &record))
        b->scan.out_of_memory = true;
}

/* Each call sees a newer state. What was written meanwhile is in the log, and is added later. */
static enum cr_err add_buckets(struct cr_index_builder *b, uint64_t end_us, uint64_t *newest)
{
    const struct cr_state *state = cr_state_reader_state(b->reader);
    if (b->executed < b->scan.floor) return CR_ERR_BUSY;
    for (; b->scan.bucket < CR_BUCKETS; b->scan.bucket++) {
        if (cr_now_us() >= end_us) return CR_OK;
        if (!cr_rows_has_room(b->index->rows)) return CR_ERR_BUSY;
        state->scan(state->context, b->scan.bucket, add_entry, b);
        if (b->scan.out_of_memory) return CR_ERR_FULL;
    }
    cr_thread_lock(&b->index->thread);
    b->index->complete_from = b->executed;
    cr_thread_unlock(&b->index->thread);
    *newest = b->scan.floor;
    b->scan.floor = 0;
    return CR_OK;
}

static void raise_floor(struct cr_index *index, uint64_t floor)
{
    cr_thread_lock(&index->thread);
    index->floor = cr_max(index->floor, floor);
    cr_thread_unlock(&index->thread);
}

/* The commit after which all can be added. Damage that no peer repairs costs the older ones. */
static uint64_t find_floor(const struct cr_index *index, uint64_t newest)
{
    struct cr_history_stats stats;
    cr_history_stats(index->history, &stats);
    const uint64_t lost = stats.is_settled && newest < stats.lost ? stats.lost : 0;
    return cr_max(cr_history_floor(index->history), lost);
}

/* After a state sync, peers fill the gap that follows the index. */
static bool awaits_backfill(const struct cr_index *index, uint64_t floor)
{
    struct cr_history_stats stats;
    cr_history_stats(index->history, &stats);
    return index->newest > 0 && index->newest < floor && stats.awaits_peers;
}

/* Whether a confirmed piece has replaced one whose movements, which may be false, have rows. */
static bool has_superseded_movements(const struct cr_index *index)
{
    const uint64_t commit = index->money.added.unconfirmed;
    struct cr_piece_entry entry;
    return commit > index->floor && cr_history_find(index->history, commit, &entry) &&
           !entry.is_unconfirmed;
}

/* Lets old rows go. If commits are missing, all rows go: their records may have been deleted. They
 * also go if the history has gained older commits, because commits are added in their order. */
static enum cr_err follow_floor(struct cr_index_builder *b)
{
    struct cr_index *index = b->index;
    struct cr_store_failure failure;
    const uint64_t newest = cr_max(index->newest, b->scan.floor), floor = find_floor(index, newest);
    if (awaits_backfill(index, floor)) return CR_ERR_BUSY;
    if (newest >= floor && !cr_index_is_outgrown(index) && !has_superseded_movements(index)) {
        raise_floor(index, floor);
        if (b->scan.floor == 0) cr_rows_prune(index->rows, index->floor);
        return CR_OK;
    }
    b->scan.floor = find_floor(index, 0);
    b->scan.bucket = 0;
    b->scan.out_of_memory = false;
    cr_index_condemn(index);
    const enum cr_err err = cr_index_reopen(index, &failure);
    raise_floor(index, b->scan.floor);
    return err;
}

/* ---- commits before a gap ---- */

static enum cr_err add_earlier_range(struct cr_index_builder *b, struct cr_commit_range range)
{
    struct cr_earlier *earlier = &b->index->earlier;
    const uint64_t end_us = cr_now_us() + PART_US;
    uint64_t commit = range.first;
    enum cr_err err;
    if (!cr_rows_has_room(earlier->index->rows)) return CR_ERR_BUSY;
    earlier->index->unbroken_from = range.first;
    do {
        err = add_from_history(b, earlier->index, commit);
        commit += err == CR_OK;
    } while (err == CR_OK && commit <= range.last && cr_now_us() < end_us);
    cr_history_cursor_close(&b->cursor);
    range.last = commit - 1;
    if (!cr_earlier_put_range(earlier, range)) return CR_ERR_FULL;
    /* The next look leaves out a piece that is damaged or gone. */
    return err == CR_ERR_CORRUPT || err == CR_ERR_NOT_FOUND ? CR_ERR_BUSY : err;
}

/* New commits come first, and a failure here does not concern them. */
static void add_earlier(struct cr_index_builder *b)
{
    struct cr_commit_range missing;
    if (b->index->newest < b->executed || cr_now_us() < b->earlier_us) return;
    enum cr_err err = cr_earlier_follow_history(b->index, &missing);
    if (err == CR_OK && missing.last > 0) err = add_earlier_range(b, missing);
    const bool has_failed = err != CR_OK && err != CR_ERR_BUSY;
    if (has_failed && !b->earlier_failed) {
        cr_report(CR_LOG_LEVEL_ERROR, "store", "index-incomplete",
                  "commit=%" PRIu64 " text=\"%s; searches end at this gap of the history\"",
                  b->index->floor, cr_err_text(err));
    }
    b->earlier_failed = has_failed;
    if (has_failed) cr_earlier_close(b->index);
    if (err == CR_OK && missing.last > 0)
        cr_index_wake(b->index);
    else
        b->earlier_us = cr_now_us() + (has_failed ? RETRY_US : LOOK_US);
}

/* ---- balances ---- */

/* Puts the end of a commit whose transactions were put. If that fails, add_older_money goes on. */
static void end_money(struct cr_index_builder *b, uint64_t commit)
{
    struct cr_history_item end = {.commit = commit};
    struct cr_commit_row row;
    if (b->index->money.added.newest + 1 != commit) return;
    const bool has_row = cr_state_reader_commit(b->reader, commit, &row);
    if (has_row) {
        b->walk.reader = b->reader;
        end.timestamp_ms = row.timestamp_ms;
        end.movements = cr_commit_walk_closing_movements(&b->walk, &row);
    }
    if (!has_row || commit <= cr_log_floor(b->log).commit) {
        const bool is_there = b->cursor.piece != NULL && b->cursor.has_item &&
                              b->cursor.item.commit == commit && !b->cursor.item.is_tx;
        if (!is_there) return;
        end = b->cursor.item;
    }
    (void)!cr_money_put(b->index, &end);
}

static bool put_money(void *index, const struct cr_history_item *item)
{
    return cr_money_put(index, item) == CR_OK;
}

/* Adds the commits that have only the other rows, as version 0.4.0 leaves them. A commit that
 * cannot be read delays nothing but statements. */
static void add_older_money(struct cr_index_builder *b)
{
    struct cr_index *index = b->index;
    struct cr_money_extent *added = &index->money.added;
    const uint64_t end_us = cr_now_us() + PART_US;
    added->floor = cr_max(added->floor, index->floor);
    if (added->newest < index->newest)
        added->floor = cr_max(added->floor, find_floor(index, added->newest));
    added->newest = cr_max(added->newest, added->floor);
    if (added->newest >= index->newest || cr_now_us() < b->money_us) return;
    struct cr_replay *replay = calloc(1, sizeof *replay);
    if (replay == NULL) return;
    replay->cursor.history = index->history;
    replay->walk.log = b->log;
    replay->walk.reader = b->reader;
    enum cr_err err;
    do {
        err = cr_replay_commit(replay, (struct cr_place){added->newest + 1, 0}, put_money, index);
    } while (err == CR_OK && added->newest < index->newest && cr_now_us() < end_us);
    cr_history_cursor_close(&replay->cursor);
    free(replay);
    if (err != CR_OK) b->money_us = cr_now_us() + RETRY_US;
}

/* Lets searches see what add_older_money has added, and the thread go on with it. */
static bool serve_money(struct cr_index_builder *b)
{
    struct cr_index *index = b->index;
    const uint64_t added = index->money.added.newest;
    if (added < index->newest && cr_now_us() >= b->money_us) cr_index_wake(index);
    return added == index->money.served.newest || index->newest == 0 ||
           cr_index_put_commit(index, index->newest);
}

/* ---- the thread ---- */

static enum cr_err add_commits(struct cr_index_builder *b, uint64_t end_us, uint64_t *newest)
{
    enum cr_err err = CR_OK;
    while (err == CR_OK && *newest < b->executed && cr_now_us() < end_us) {
        cr_replaced_begin(&b->replaced, b->index->rows, *newest + 1, b->index->floor);
        err = cr_rows_has_room(b->index->rows) ? add_commit(b, *newest + 1) : CR_ERR_BUSY;
        cr_replaced_end(&b->replaced);
        if (err == CR_OK) end_money(b, ++*newest);
    }
    cr_history_cursor_close(&b->cursor);
    return *newest < cr_history_floor(b->index->history) ? CR_OK
                                                         : err; /* it was pruned meanwhile */
}

/* At a small load the memory for rows lasts for years. But a list visits each record that is
 * deleted there, and a start after a crash adds all these commits again. It can make copies
 * again only while a snapshot has their versions. */
static void write_early(struct cr_index_builder *b)
{
    const struct cr_index *index = b->index;
    const bool is_due = index->newest >= b->written.commit + UNWRITTEN_COMMITS_MAX ||
                        index->deletions >= b->written.deletions + UNWRITTEN_DELETIONS_MAX ||
                        (b->replaced.count > b->written.copies &&
                         cr_now_us() >= b->written.us + UNWRITTEN_COPIES_US);
    if (!is_due || index->newest < b->executed || cr_now_us() < b->written.us + WRITE_US) return;
    cr_rows_write_soon(index->rows);
    b->written.us = cr_now_us();
    b->written.commit = index->newest;
    b->written.deletions = index->deletions;
    b->written.copies = b->replaced.count;
}

/* Adds rows for a while. */
static enum cr_err add_some(struct cr_index_builder *b)
{
    struct cr_index *index = b->index;
    struct cr_store_failure failure;
    struct cr_ledger_head head;
    if (index->rows == NULL) return CR_ERR_IO;
    enum cr_err err = cr_rows_failure(index->rows, &failure);
    if (err == CR_ERR_CORRUPT) cr_index_condemn(index);
    if (err == CR_OK) err = follow_floor(b);
    if (err == CR_OK) err = cr_state_reader_begin(b->reader);
    if (err != CR_OK) return err;
    uint64_t newest = index->newest; /* only this thread changes it */
    if (cr_state_reader_head(b->reader, &head)) b->executed = head.index;
    add_older_money(b);
    const uint64_t end_us = cr_now_us() + PART_US;
    err = b->scan.floor > 0 ? add_buckets(b, end_us, &newest) : add_commits(b, end_us, &newest);
    const enum cr_err read = cr_state_reader_end(b->reader);
    if (read != CR_OK) return read;
    if (newest > index->newest && !cr_index_put_commit(index, newest)) return CR_ERR_FULL;
    if (!serve_money(b)) return CR_ERR_FULL;
    write_early(b);
    return err;
}

/* Waits, but not when the node ends or rows are damaged. With the lock. */
static void pause_for(struct cr_index *index, uint64_t us)
{
    const uint64_t end_us = cr_now_us() + us;
    while (!index->thread.stopping && !index->damaged && cr_now_us() < end_us)
        (void)cr_thread_wait_until(&index->thread, end_us);
}

static void report_progress(struct cr_index_builder *b)
{
    const uint64_t now_us = cr_now_us(), newest = b->index->newest;
    if (newest < b->executed && now_us < b->told_us + PROGRESS_US) return;
    b->told_us = now_us;
    if (newest >= b->executed) return;
    cr_report(CR_LOG_LEVEL_INFO, "store", "index-built", "commit=%" PRIu64 " commits=%" PRIu64,
              newest, b->executed);
}

/* With the lock. */
static void recover(struct cr_index_builder *b, enum cr_err err)
{
    struct cr_index *index = b->index;
    struct cr_store_failure failure;
    if (index->damaged) {
        cr_report(CR_LOG_LEVEL_WARN, "store", "index-rebuilt",
                  "text=\"the index of storage.index is damaged; it is made again from the log\"");
    } else if (!b->failed) {
        b->failed = true;
        cr_report(CR_LOG_LEVEL_ERROR, "store", "index-incomplete",
                  "commit=%" PRIu64 " text=\"%s; index and lists of records are not available\"",
                  index->newest + 1, cr_err_text(err));
    }
    b->scan.floor = 0; /* its rows are lost */
    cr_handover_leave(index->options.handover, CR_HANDOVER_INDEX);
    pause_for(index, RETRY_US);
    if (index->thread.stopping) return;
    cr_thread_unlock(&index->thread);
    (void)!cr_index_reopen(index, &failure); /* the next turn finds the same error */
    cr_thread_lock(&index->thread);
}

static void *work(void *context)
{
    struct cr_index_builder *b = context;
    struct cr_index *index = b->index;
    b->told_us = cr_now_us();
    cr_thread_lock(&index->thread);
    while (!index->thread.stopping) {
        while (!index->executed && index->newest == b->executed && !index->thread.stopping &&
               !index->damaged)
            cr_thread_wait(&index->thread);
        index->executed = false;
        cr_thread_unlock(&index->thread);
        const enum cr_err err = add_some(b);
        if (err == CR_OK) add_earlier(b);
        report_progress(b);
        cr_thread_lock(&index->thread);
        if (err == CR_ERR_BUSY)
            pause_for(index, PART_US); /* files are being written or fetched */
        else if (err != CR_OK || index->damaged)
            recover(b, err);
        b->failed = b->failed && err != CR_OK;
    }
    cr_thread_unlock(&index->thread);
    return NULL;
}

/* Rows may have been pruned beyond the floor that is on the disk. That is recorded before the floor
 * of the history can fall. */
static void settle_floor(struct cr_index_builder *b)
{
    struct cr_index *index = b->index;
    struct cr_store_failure failure;
    const uint64_t stored = index->floor;
    const uint64_t floor = cr_history_floor(index->history);
    if (stored == CR_INDEX_NO_FLOOR) index->floor = cr_log_floor(b->log).commit;
    if (!awaits_backfill(index, floor)) raise_floor(index, floor);
    if (index->floor == stored || index->newest == 0) return;
    if (!cr_index_put_commit(index, index->newest) || cr_rows_flush(index->rows, &failure) != CR_OK)
        cr_index_condemn(index);
}

static void free_builder(struct cr_index_builder *b)
{
    free(b->index->money.writer);
    b->index->money.writer = NULL;
    b->index->replaced = NULL;
    cr_state_reader_close(b->replaced.reader);
    cr_state_reader_close(b->reader);
    free(b);
}

struct cr_index_builder *cr_index_builder_start(struct cr_index *index, struct cr_history *history,
                                                struct cr_log *log, struct cr_state_db *db)
{
    struct cr_index_builder *b = calloc(1, sizeof *b);
    if (b == NULL) return NULL;
    b->index = index;
    b->log = log;
    b->written.commit = index->newest;
    b->cursor.history = index->history = history;
    settle_floor(b);
    index->executed = true;
    index->money.writer = cr_money_writer_new();
    b->replaced = (struct cr_replaced){.db = db, .genesis = history->genesis};
    index->replaced = index->options.keeps_replaced ? &b->replaced : NULL;
    if (index->money.writer != NULL && cr_state_reader_open(db, &b->reader) == CR_OK &&
        (index->replaced == NULL || cr_state_reader_open(db, &b->replaced.reader) == CR_OK) &&
        cr_thread_start(&index->thread, "cr-index", work, b))
        return b;
    free_builder(b);
    return NULL;
}

void cr_index_builder_stop(struct cr_index_builder *b)
{
    if (b == NULL) return;
    cr_thread_stop(&b->index->thread);
    cr_earlier_close(b->index);
    free_builder(b);
}
