/* SPDX-License-Identifier: Apache-2.0 */
/* history_builder.c: the thread that adds commits to the history. Their transactions are in the
 * log, and the results of these in the state. If the log does not have the next commit, it begins
 * again with the records of the state. */
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "os/clock.h"
#include "os/report.h"
#include "os/thread.h"
#include "store/history/commit_walk.h"
#include "store/history/history_internal.h"

enum {
    PART_US = 5 * 1000,      /* work between two checks for CPU contention */
    RESTS = 200,             /* under contention, pause this many times the work time */
    WANTED_US = 1000 * 1000, /* no such pauses for this long after a search had to wait */
    RETRY_US = 10 * 1000 * 1000,
    PROGRESS_US = 10 * 1000 * 1000,
};

/* The kernel's scheduler statistics for this thread, in nanoseconds. */
struct use {
    uint64_t worked, waited; /* time running; time waiting for a processor */
};

struct cr_history_builder {
    struct cr_history *history;
    struct cr_log *log;
    struct cr_state_reader *reader;
    int use_fd;
    struct use use;    /* at the last check for contention */
    uint64_t executed; /* the last commit of the state */
    struct {
        uint64_t floor;  /* versions up to this one are taken; 0: there is no scan */
        uint32_t bucket; /* the next one */
        bool out_of_memory;
    } scan;
    uint64_t told_us;
    bool failed; /* a failure has been reported */
    struct cr_commit_walk walk;
};

/* ---- one commit ---- */

static enum cr_err add_tx(struct cr_commit_walk *walk, const struct cr_tx *tx,
                          const struct cr_tx_place *place)
{
    const struct cr_tx_row *row = &walk->row;
    const enum cr_err err = cr_commit_walk_results(walk, tx);
    if (err != CR_OK) return err == CR_ERR_NOT_FOUND ? CR_OK : err;
    const struct cr_ledger_tx_result result = {.tx = tx,
                                               .commit_index = row->commit_index,
                                               .position = row->position,
                                               .result = row->result,
                                               .authentic = true,
                                               .ops_count = row->ops_count,
                                               .ops = row->ops};
    return cr_history_put_tx(walk->context, &result, place) ? CR_OK : CR_ERR_FULL;
}

static enum cr_err add_commit(struct cr_history_builder *b, uint64_t index)
{
    b->walk.log = b->log;
    b->walk.reader = b->reader;
    b->walk.visit = add_tx;
    b->walk.context = b->history;
    return cr_commit_walk(&b->walk, index);
}

/* ---- records whose commits are not in the log ---- */

static void add_entry(void *context, const struct cr_hash *key, const struct cr_state_value *value)
{
    struct cr_history_builder *b = context;
    struct cr_entry_record record;
    (void)key;
    if (cr_entry_decode_record(value->bytes, value->count, &record) != CR_OK) return;
    if (record.version <= b->scan.floor && !cr_history_put_record(b->history, &record))
        b->scan.out_of_memory = true;
}

/* Each call sees a newer state. What was written meanwhile is in the log, and is added later. */
static enum cr_err add_buckets(struct cr_history_builder *b, uint64_t end_us, uint64_t *newest)
{
    const struct cr_state *state = cr_state_reader_state(b->reader);
    if (b->executed < b->scan.floor) return CR_ERR_BUSY;
    for (; b->scan.bucket < CR_BUCKETS; b->scan.bucket++) {
        if (cr_now_us() >= end_us) return CR_OK;
        if (!cr_rows_has_room(b->history->rows)) return CR_ERR_BUSY;
        state->scan(state->context, b->scan.bucket, add_entry, b);
        if (b->scan.out_of_memory) return CR_ERR_FULL;
    }
    cr_thread_lock(&b->history->thread);
    b->history->complete_from = b->executed;
    cr_thread_unlock(&b->history->thread);
    *newest = b->scan.floor;
    b->scan.floor = 0;
    return CR_OK;
}

/* Lets old rows go. If commits are missing, all rows go: their records may have been deleted. */
static enum cr_err follow_floor(struct cr_history_builder *b)
{
    struct cr_store_failure failure;
    const uint64_t floor = cr_log_floor(b->log).commit;
    if (b->history->newest >= floor) {
        cr_rows_prune(b->history->rows, floor);
        return CR_OK;
    }
    if (b->scan.floor == floor) return CR_OK;
    b->scan.floor = floor;
    b->scan.bucket = 0;
    b->scan.out_of_memory = false;
    cr_history_condemn(b->history);
    return cr_history_reopen(b->history, &failure);
}

/* ---- the thread ---- */

static enum cr_err add_commits(struct cr_history_builder *b, uint64_t end_us, uint64_t *newest)
{
    enum cr_err err = CR_OK;
    while (err == CR_OK && *newest < b->executed && cr_now_us() < end_us) {
        err = cr_rows_has_room(b->history->rows) ? add_commit(b, *newest + 1) : CR_ERR_BUSY;
        *newest += err == CR_OK;
    }
    if (cr_log_floor(b->log).commit <= b->history->newest) return err;
    *newest = b->history->newest; /* they were pruned meanwhile, so results may have been missing */
    return CR_OK;
}

/* Adds rows for a while. */
static enum cr_err add_some(struct cr_history_builder *b)
{
    struct cr_history *history = b->history;
    const uint64_t end_us = cr_now_us() + PART_US;
    struct cr_store_failure failure;
    struct cr_ledger_head head;
    if (history->rows == NULL) return CR_ERR_IO;
    enum cr_err err = cr_rows_failure(history->rows, &failure);
    if (err == CR_ERR_CORRUPT) cr_history_condemn(history);
    if (err == CR_OK) err = follow_floor(b);
    if (err == CR_OK) err = cr_state_reader_begin(b->reader);
    if (err != CR_OK) return err;
    uint64_t newest = history->newest; /* only this thread changes it */
    if (cr_state_reader_head(b->reader, &head)) b->executed = head.index;
    err = b->scan.floor > 0 ? add_buckets(b, end_us, &newest) : add_commits(b, end_us, &newest);
    const enum cr_err read = cr_state_reader_end(b->reader);
    if (read != CR_OK) return read;
    if (newest > history->newest && !cr_history_put_commit(history, newest)) return CR_ERR_FULL;
    return err;
}

static bool is_wanted(const struct cr_history *history)
{
    return cr_now_us() < history->asked_us + WANTED_US;
}

/* Waits, but not when the node ends or rows are damaged. With the lock. */
static void pause_for(struct cr_history *history, uint64_t us, bool unless_wanted)
{
    const uint64_t end_us = cr_now_us() + us;
    while (!history->thread.stopping && !history->damaged && cr_now_us() < end_us &&
           !(unless_wanted && is_wanted(history)))
        (void)cr_thread_wait_until(&history->thread, end_us);
}

static struct use read_use(const struct cr_history_builder *b)
{
    char text[64] = "", *behind = text;
    (void)!pread(b->use_fd, text, sizeof text - 1, 0); /* on failure both stay 0 */
    const uint64_t worked = strtoull(behind, &behind, 10);
    return (struct use){.worked = worked, .waited = strtoull(behind, NULL, 10)};
}

/* Payments come first: under CPU contention this thread uses only 0.5 % of a processor,
 * unless a search is waiting for it. With the lock. */
static void make_way(struct cr_history_builder *b)
{
    const struct use use = read_use(b);
    const uint64_t worked = use.worked - b->use.worked, waited = use.waited - b->use.waited;
    if (worked < PART_US * UINT64_C(1000)) return;
    b->use = use;
    if (waited > worked / 4) pause_for(b->history, RESTS * worked / 1000, true);
}

static void report_progress(struct cr_history_builder *b)
{
    const uint64_t now_us = cr_now_us(), newest = b->history->newest;
    if (newest < b->executed && now_us < b->told_us + PROGRESS_US) return;
    b->told_us = now_us;
    if (newest == b->executed) return;
    cr_report(CR_LOG_LEVEL_INFO, "store", "index-built", "commit=%" PRIu64 " commits=%" PRIu64,
              newest, b->executed);
}

/* With the lock. */
static void recover(struct cr_history_builder *b, enum cr_err err)
{
    struct cr_history *history = b->history;
    struct cr_store_failure failure;
    if (history->damaged) {
        cr_report(CR_LOG_LEVEL_WARN, "store", "index-rebuilt",
                  "text=\"the index of storage.index is damaged; it is made again from the log\"");
    } else if (!b->failed) {
        b->failed = true;
        cr_report(CR_LOG_LEVEL_ERROR, "store", "index-incomplete",
                  "commit=%" PRIu64 " text=\"%s; history and lists of records are not available\"",
                  history->newest + 1, cr_err_text(err));
    }
    b->scan.floor = 0; /* its rows are lost */
    pause_for(history, RETRY_US, false);
    if (history->thread.stopping) return;
    cr_thread_unlock(&history->thread);
    (void)!cr_history_reopen(history, &failure); /* the next turn finds the same error */
    cr_thread_lock(&history->thread);
}

static void *work(void *context)
{
    struct cr_history_builder *b = context;
    struct cr_history *history = b->history;
    b->use_fd = open("/proc/thread-self/schedstat", O_RDONLY | O_CLOEXEC);
    b->told_us = cr_now_us();
    cr_thread_lock(&history->thread);
    while (!history->thread.stopping) {
        while (!history->executed && history->newest == b->executed && !history->thread.stopping &&
               !history->damaged)
            cr_thread_wait(&history->thread);
        history->executed = false;
        cr_thread_unlock(&history->thread);
        const enum cr_err err = add_some(b);
        report_progress(b);
        cr_thread_lock(&history->thread);
        if (err == CR_ERR_BUSY)
            pause_for(history, PART_US, false); /* files are being written */
        else if (err != CR_OK || history->damaged)
            recover(b, err);
        else
            make_way(b);
        b->failed = b->failed && err != CR_OK;
    }
    cr_thread_unlock(&history->thread);
    if (b->use_fd >= 0) close(b->use_fd);
    return NULL;
}

struct cr_history_builder *cr_history_builder_start(struct cr_history *history, struct cr_log *log,
                                                    struct cr_state_db *db)
{
    struct cr_history_builder *b = calloc(1, sizeof *b);
    if (b == NULL) return NULL;
    b->history = history;
    b->log = log;
    history->executed = true;
    if (cr_state_reader_open(db, &b->reader) == CR_OK &&
        cr_thread_start(&history->thread, "cr-index", work, b))
        return b;
    cr_state_reader_close(b->reader);
    free(b);
    return NULL;
}

void cr_history_builder_stop(struct cr_history_builder *b)
{
    if (b == NULL) return;
    cr_thread_stop(&b->history->thread);
    cr_state_reader_close(b->reader);
    free(b);
}
