/* SPDX-License-Identifier: Apache-2.0 */
/* state_save.c: saves the index on a thread of its own, while executions go on. */
#include <stdlib.h>

#include "ledger/tree/tree_save.h"
#include "os/thread.h"
#include "store/state/state_internal.h"

enum { UNWRITTEN_COMMITS_MAX = 4096 };

struct cr_state_saver {
    struct cr_state_db *db;
    pthread_t thread;
    _Atomic bool done;
    struct cr_store_failure failure, snapshot_failure;
    struct cr_state_capture capture;
    struct cr_page_use page_use;
    bool is_snapshot;
    struct cr_snapshot snapshot;
};

static void *work(void *context)
{
    struct cr_state_saver *saver = context;
    struct cr_state_db *db = saver->db;
    const struct cr_state_capture *capture = &saver->capture;
    /* First the tree: the nodes that executions replace meanwhile take memory. */
    struct cr_index_file *file =
        cr_state_index_begin(db, capture, &saver->page_use, &saver->failure);
    cr_tree_reader_end(db->tree, &capture->view);
    atomic_store_explicit(&db->saving_tree, false, memory_order_release);
    /* Everything that the index refers to must be durable before it: start-up does not replay rows
     * from before the save. */
    enum cr_err err = file == NULL ? saver->failure.err : cr_rows_flush(db->rows, &saver->failure);
    if (err == CR_OK) {
        err = cr_batch_files_sync(db->files, capture->first_unsynced, &capture->point,
                                  &saver->failure);
        /* The kernel reports lost pages once: the next save would succeed without them. */
        if (err != CR_OK) cr_state_db_condemn(db);
    }
    if (err == CR_OK) err = cr_state_index_end(db, capture, file, &saver->failure);
    cr_state_index_close(file);
    saver->is_snapshot = saver->is_snapshot && err == CR_OK &&
                         cr_snapshot_make(db, capture->head.index, &saver->snapshot,
                                          &saver->snapshot_failure) == CR_OK;
    saver->failure.err = err;
    atomic_store_explicit(&saver->done, true, memory_order_release);
    return NULL;
}

void cr_state_save_work(struct cr_state_db *db)
{
    CR_ASSERT(db->options.no_threads);
    if (db->saver != NULL && !db->saver->done) (void)work(db->saver);
}

static void capture_state(struct cr_state_db *db, struct cr_state_capture *out)
{
    out->entries = cr_tree_entries(db->tree);
    out->execution = db->executions;
    out->page_clock = cr_page_files_clock(db->pages.files);
    out->head = db->head;
    out->point = cr_batch_files_point(db->files);
    out->first_file = cr_batch_files_first(db->files);
    out->first_unsynced = db->saved[0].execution > 0 ? db->saved[0].file : out->first_file;
    memcpy(out->digests, db->buckets.digests, sizeof out->digests);
    for (uint32_t bucket = 0; bucket < CR_BUCKETS; bucket++)
        if (db->buckets.since[bucket] != 0) cr_bucket_set_add(&out->has_digest, bucket);
    memcpy(out->live, db->space.live, sizeof out->live);
}

static enum cr_err begin_save(struct cr_state_db *db, struct cr_store_failure *failure)
{
    struct cr_state_saver *saver = calloc(1, sizeof *saver);
    if (saver == NULL || !cr_tree_save_begin(db->tree, &saver->capture.view)) {
        free(saver);
        return cr_store_fail(failure, CR_ERR_FULL, "cannot save the state: out of memory");
    }
    saver->db = db;
    const bool is_snapshot = db->importing || cr_snapshot_is_due(db);
    saver->is_snapshot = is_snapshot;
    capture_state(db, &saver->capture);
    atomic_store_explicit(&db->saving_tree, true, memory_order_relaxed);
    const bool begun = cr_expiries_begin_save(db->expiries);
    if (begun &&
        (db->options.no_threads || cr_thread_create(&saver->thread, "cr-save", work, saver))) {
        db->saver = saver;
        db->unsaved_bytes = 0;
        db->pages.written_counted = db->pages.written_bytes;
        atomic_store(&db->wants_save, false);
        if (is_snapshot) atomic_store(&db->wants_snapshot, false);
        db->is_staggered = !is_snapshot;
        return CR_OK;
    }
    if (begun) cr_expiries_end_save(db->expiries);
    atomic_store_explicit(&db->saving_tree, false, memory_order_relaxed);
    cr_tree_reader_end(db->tree, &saver->capture.view);
    free(saver);
    return cr_store_fail(failure, CR_ERR_FULL, "cannot save the state: out of memory");
}

static void note_outcome(struct cr_state_db *db, const struct cr_store_failure *outcome)
{
    db->save_failures.count += outcome->err != CR_OK;
    db->save_failures.last = *outcome;
}

const struct cr_save_failures *cr_state_db_save_failures(const struct cr_state_db *db)
{
    return &db->save_failures;
}

void cr_state_db_renew_saves(struct cr_state_db *db)
{
    atomic_store(&db->wants_save, true);
    atomic_store(&db->wants_snapshot, true);
}

static enum cr_err end_save(struct cr_state_db *db, struct cr_store_failure *failure)
{
    struct cr_state_saver *saver = db->saver;
    CR_ASSERT(saver != NULL);
    if (db->options.no_threads)
        cr_state_save_work(db);
    else
        pthread_join(saver->thread, NULL);
    cr_expiries_end_save(db->expiries);
    if (saver->is_snapshot) cr_snapshots_add(db, &saver->snapshot);
    const enum cr_err err = saver->failure.err;
    if (err == CR_OK) {
        /* A save of the same commit replaces the newest save and keeps the older one. */
        if (db->saved[0].commit != saver->capture.head.index) db->saved[1] = db->saved[0];
        db->saved[0] = (struct cr_state_saved){.execution = saver->capture.execution,
                                               .commit = saver->capture.head.index,
                                               .file = saver->capture.point.file};
        cr_state_plan_pages(db, &saver->page_use, saver->capture.page_clock);
    } else {
        *failure = saver->failure;
    }
    note_outcome(db, err == CR_OK ? &saver->snapshot_failure : &saver->failure);
    free(saver);
    db->saver = NULL;
    return err;
}

void cr_snapshots_poll(struct cr_state_db *db)
{
    struct cr_store_failure failure;
    if (db->saver != NULL && atomic_load_explicit(&db->saver->done, memory_order_acquire))
        (void)!end_save(db, &failure);
}

void cr_state_db_stagger_saves(struct cr_state_db *db, uint32_t seat)
{
    db->early_bytes = db->options.saved_bytes / 4 * (seat % 4);
}

/* Each commit has rows, also an empty one. A quiet chain saves rarely, so its rows would fill all
 * the memory that is meant for full load. */
static void write_rows_early(struct cr_state_db *db)
{
    if (db->rows_commit == 0) db->rows_commit = db->head.index;
    if (db->head.index < db->rows_commit + UNWRITTEN_COMMITS_MAX) return;
    const bool is_quiet = db->head.txs_count <= db->rows_txs + UNWRITTEN_COMMITS_MAX;
    if (is_quiet) cr_rows_write_soon(db->rows);
    db->rows_txs = db->head.txs_count;
    db->rows_commit = db->head.index;
}

/* A snapshot that is due during another save is taken at the end of the next epoch. */
void cr_state_save_now_and_then(struct cr_state_db *db)
{
    struct cr_store_failure failure;
    write_rows_early(db);
    cr_snapshots_poll(db);
    cr_state_remove_files(db);
    cr_state_remove_page_files(db);
    const uint64_t bytes = db->unsaved_bytes + (db->is_staggered ? 0 : db->early_bytes);
    if (db->saver != NULL || atomic_load_explicit(&db->condemned, memory_order_relaxed)) return;
    const bool is_due = bytes >= db->options.saved_bytes || cr_state_has_many_new_pages(db) ||
                        cr_snapshot_is_due(db) || atomic_load(&db->wants_save);
    if (is_due && begin_save(db, &failure) != CR_OK) note_outcome(db, &failure);
}

void cr_state_save_cancel(struct cr_state_db *db)
{
    struct cr_store_failure failure;
    if (db->saver != NULL) (void)!end_save(db, &failure); /* the older one remains */
}

enum cr_err cr_state_save(struct cr_state_db *db, struct cr_store_failure *failure)
{
    CR_ASSERT(!db->executing);
    cr_state_save_cancel(db);
    const enum cr_err err = begin_save(db, failure);
    return err == CR_OK ? end_save(db, failure) : err;
}
