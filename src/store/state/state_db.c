/* SPDX-License-Identifier: Apache-2.0 */
/* state_db.c: opening and closing the state, and replacing one that cannot be trusted. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>

#include "os/machine.h"
#include "os/report.h"
#include "store/budget.h"
#include "store/state/aside.h"
#include "store/state/state_internal.h"
#include "store/state/state_on.h"

enum { DEAD_SHARE = 16 }; /* of the budget, on top of it: for the bits of dead records */

/* ---- throwing away ---- */

static bool is_old_or_foreign(const char *name)
{
    return strstr(name, ".mdb") != NULL || strcmp(name, "mark") == 0 || cr_state_is_foreign(name);
}

/* `all`: also the files of version 0.1. */
static enum cr_err discard(struct cr_state_db *db, bool all, struct cr_store_failure *failure)
{
    const struct cr_files *io = db->options.io;
    const enum cr_err err =
        cr_files_empty_folder(io, db->folder, "history", cr_state_is_foreign, failure);
    if (err != CR_OK) return err;
    return cr_files_empty_folder(io, CR_NO_FOLDER, db->path,
                                 all ? cr_state_is_foreign : is_old_or_foreign, failure);
}

enum { HOT_BYTES_MAX = 48 << 20 }; /* about 35,000 accounts */

static void close_parts(struct cr_state_db *db)
{
    cr_state_save_cancel(db);
    for (uint32_t slot = 0; slot < CR_STATE_FILES_MAX; slot++)
        cr_state_forget_dead(&db->space, slot);
    free(db->space.cursor.buffer);
    db->space.cursor.buffer = NULL;
    cr_past_clear(&db->past);
    cr_rows_close(db->rows);
    cr_batch_files_close(db->files);
    cr_page_files_close(db->pages.files);
    db->pages = (struct cr_state_pages){0};
    cr_expiries_free(db->expiries);
    cr_hot_entries_free(&db->hot);
    cr_state_free_tree(db);
    db->rows = NULL;
    db->files = NULL;
    db->expiries = NULL;
}

static enum cr_err open_rows(struct cr_state_db *db, struct cr_store_failure *failure)
{
    const struct cr_rows_options rows = {
        .io = db->options.io,
        .memory_bytes =
            cr_budget_limit(db->options.budget_bytes, CR_SHARE_NEW_ROWS, db->options.rows_bytes),
        .budget_bytes = db->options.budget_bytes,
        .weigh = cr_row_weigh,
        .age = cr_row_age,
        .repairs = &db->damaged_runs,
        .no_thread = db->options.no_threads};
    char path[4096];
    if (snprintf(path, sizeof path, "%s/history", db->path) >= (int)sizeof path)
        return cr_store_fail(failure, CR_ERR_CONFIG, "the path '%s' is too long", db->path);
    return cr_rows_open(path, &db->genesis_id, &rows, &db->rows, failure);
}

static enum cr_err open_pages(struct cr_state_db *db, struct cr_store_failure *failure)
{
    db->pages.files = cr_page_files_open(db->options.io, db->folder, db->options.file_bytes);
    return db->pages.files != NULL ? CR_OK
                                   : cr_store_fail_errno(failure, "open files in", db->path);
}

static enum cr_err open_parts(struct cr_state_db *db, uint64_t newest,
                              struct cr_store_failure *failure)
{
    const struct cr_tree_source source = cr_state_tree_source(db);
    db->head = (struct cr_ledger_head){.index = 0};
    db->has_head = false;
    db->read.place = 0;
    db->scan.count = 0;
    db->fingerprints = (struct cr_fingerprints){.secret = db->options.secret};
    const bool has_secret =
        cr_fingerprints_load_secret(&db->fingerprints, db->options.io, db->folder);
    memset(db->saved, 0, sizeof db->saved);
    memset(db->buckets.since, 0, sizeof db->buckets.since);
    memset(&db->space, 0, sizeof db->space);
    db->space.dead_bytes_left = cr_state_budget(db) / DEAD_SHARE;
    db->hot.bytes_max = cr_budget_limit(db->options.budget_bytes, CR_SHARE_HOT, HOT_BYTES_MAX);
    db->failed.err = CR_OK;
    db->expiries = cr_expiries_new(db->options.io, db->folder,
                                   cr_budget_share(db->options.budget_bytes, CR_SHARE_EXPIRIES));
    db->space.cursor.buffer = malloc(CR_BATCH_CURSOR_BYTES);
    if (db->expiries == NULL || db->space.cursor.buffer == NULL || !cr_state_make_tree(db, &source))
        return cr_state_fail_memory(db, failure);
    enum cr_err err = cr_batch_files_open(db->options.io, db->folder, db->path, &db->genesis_id,
                                          db->options.file_bytes, &db->files, failure);
    if (err == CR_OK) err = open_pages(db, failure);
    if (err == CR_OK) err = open_rows(db, failure);
    if (err == CR_OK) err = cr_state_load(db, newest, failure);
    if (db->hindered.err != CR_OK) {
        *failure = db->hindered;
        return failure->err;
    }
    if (err == CR_OK && !has_secret)
        cr_fingerprints_save_secret(&db->fingerprints, db->options.io, db->folder);
    return err == CR_OK ? cr_snapshots_load(db, failure) : err;
}

/* ---- opening and closing ---- */

/* Opens an empty state. `all`: deletes files of version 0.1, too. */
static enum cr_err start_again(struct cr_state_db *db, bool all, struct cr_store_failure *failure)
{
    close_parts(db);
    atomic_store_explicit(&db->condemned, false, memory_order_relaxed);
    const enum cr_err err = discard(db, all, failure);
    return err == CR_OK ? open_parts(db, UINT64_MAX, failure) : err;
}

static enum cr_err drop_damaged_rows(struct cr_state_db *db, uint64_t commit,
                                     struct cr_store_failure *failure)
{
    struct cr_snapshot snapshot;
    enum cr_err err = cr_state_index_describe(db, commit, &snapshot, failure);
    if (err != CR_OK) return err;
    err = open_rows(db, failure);
    if (err == CR_OK)
        err = cr_rows_newest_run(db->rows) < snapshot.newest_run ? CR_ERR_CORRUPT
                                                                 : cr_rows_verify(db->rows);
    if (err == CR_ERR_FULL) (void)cr_state_fail_memory(db, failure);
    if (err == CR_ERR_UNAVAILABLE) err = cr_store_fail_errno(failure, "read files in", db->path);
    close_parts(db);
    if (err != CR_ERR_CORRUPT) return err;
    db->rows_dropped = true;
    return cr_files_empty_folder(db->options.io, db->folder, "history", cr_state_is_foreign,
                                 failure);
}

/* CR_ERR_CORRUPT: this snapshot is damaged, too. The state stays condemned until the whole snapshot
 * was read. */
static enum cr_err open_snapshot(struct cr_state_db *db, uint64_t commit,
                                 struct cr_store_failure *failure)
{
    close_parts(db);
    cr_state_db_condemn(db);
    atomic_store_explicit(&db->condemned, false, memory_order_relaxed);
    struct cr_saves saves;
    enum cr_err err = cr_saves_list(db, CR_STATE_SAVE, &saves, failure);
    if (err == CR_OK) err = cr_saves_delete(db, &saves, 0, saves.count, failure);
    if (err == CR_OK && !cr_save_link(db, commit, CR_STATE_SNAPSHOT, CR_STATE_SAVE))
        err = errno == ENOENT ? CR_ERR_CORRUPT
                              : cr_store_fail_errno(failure, "link a file in", db->path);
    if (err == CR_OK) err = drop_damaged_rows(db, commit, failure);
    if (err == CR_OK) err = open_parts(db, commit, failure);
    db->rows_dropped = false;
    if (err == CR_OK) err = cr_state_verify(db, failure);
    if (db->hindered.err != CR_OK) return err;
    if (atomic_load_explicit(&db->condemned, memory_order_relaxed)) return CR_ERR_CORRUPT;
    if (err == CR_OK) err = cr_state_save(db, failure);
    if (err == CR_OK && cr_files_remove(db->options.io, db->folder, CR_STATE_CONDEMNED))
        (void)!cr_files_sync_folder(db->options.io, db->folder); /* else a start goes back again */
    return err;
}

/* The log may be pruned, so a state that cannot be used goes back only as far as it has to: to an
 * intact snapshot up to commit `newest`, or else to nothing. */
static enum cr_err fall_back(struct cr_state_db *db, uint64_t newest,
                             struct cr_store_failure *failure)
{
    struct cr_saves snapshots;
    close_parts(db);
    enum cr_err err = cr_saves_list(db, CR_STATE_SNAPSHOT, &snapshots, failure);
    if (err == CR_OK) err = cr_aside_make(db, NULL, failure);
    if (err != CR_OK) return err;
    err = CR_ERR_CORRUPT;
    for (uint32_t i = 0; err == CR_ERR_CORRUPT && i < snapshots.count; i++)
        if (snapshots.commits[i] <= newest) err = open_snapshot(db, snapshots.commits[i], failure);
    return err == CR_ERR_CORRUPT ? start_again(db, true, failure) : err;
}

/* Makes version 0.1 refuse this folder as a newer format, instead of building a second state in it.
 * A failure is no reason to keep this program from starting. */
static void mark_as_converted(const struct cr_state_db *db)
{
    static const char text[] = "creto state cache 2\n";
    const struct cr_files *io = db->options.io;
    const int fd = cr_files_open(io, db->folder, "mark", O_WRONLY | O_CREAT | O_EXCL);
    if (fd < 0) return;
    if (cr_files_write(io, fd, text, sizeof text - 1, 0) && cr_files_sync(io, fd))
        (void)!cr_files_sync_folder(io, db->folder);
    cr_files_close(io, fd);
}

static enum cr_err open_all(struct cr_state_db *db, bool *rebuilt, struct cr_store_failure *failure)
{
    bool has_old = false, condemned = false;
    enum cr_err err = cr_aside_open(db, failure);
    if (err == CR_OK) err = cr_state_has_file(db, "data.mdb", &has_old, failure);
    if (err == CR_OK) err = cr_state_has_file(db, CR_STATE_CONDEMNED, &condemned, failure);
    if (err != CR_OK) return err;
    (void)cr_files_remove(db->options.io, db->folder, CR_STATE_SAVING); /* left by a kill */
    if (has_old) {
        err = cr_aside_make(db, NULL, failure);
        if (err == CR_OK) err = start_again(db, false, failure);
        if (err == CR_OK) err = cr_state_convert(db, failure);
    } else {
        err = condemned ? CR_ERR_CORRUPT : open_parts(db, UINT64_MAX, failure);
    }
    *rebuilt = err == CR_ERR_CORRUPT;
    if (*rebuilt) err = fall_back(db, UINT64_MAX, failure);
    if (err == CR_OK && has_old) mark_as_converted(db);
    return err;
}

static void free_db(struct cr_state_db *db)
{
    close_parts(db);
    if (db->folder >= 0) cr_files_close(db->options.io, db->folder); /* releases the lock */
    pthread_mutex_destroy(&db->buckets.lock);
    pthread_mutex_destroy(&db->publishing);
    cr_past_deinit(&db->past);
    cr_changes_free(&db->changes);
    cr_changes_free(&db->row_room);
    cr_mender_free(db->mender);
    free(db->new_rows);
    free(db->moves);
    (void)cr_state_db_use_team(db, NULL);
    free(db->path);
    free(db);
}

enum cr_err cr_state_db_open_with(const char *path, const struct cr_hash *genesis_id,
                                  const struct cr_state_options *options, struct cr_state_db **out,
                                  struct cr_ledger_head *head, bool *rebuilt,
                                  struct cr_store_failure *failure)
{
    struct cr_state_db *db = calloc(1, sizeof *db);
    if (db != NULL) db->path = strdup(path);
    if (db != NULL) db->mender = cr_mender_new(db);
    if (db == NULL || db->path == NULL || db->mender == NULL) {
        if (db != NULL) cr_mender_free(db->mender);
        if (db != NULL) free(db->path);
        free(db);
        return cr_store_fail(failure, CR_ERR_FULL, "out of memory");
    }
    db->options = *options;
    db->genesis_id = *genesis_id;
    db->folder = -1;
    pthread_mutex_init(&db->buckets.lock, NULL);
    pthread_mutex_init(&db->publishing, NULL);
    cr_past_init(&db->past,
                 cr_budget_limit(options->budget_bytes, CR_SHARE_PAST, CR_PAST_BYTES_MAX));
    cr_state_writer_init(db);
    bool was_rebuilt = false;
    enum cr_err err = cr_files_open_folder(options->io, path, &db->folder, failure);
    if (err == CR_OK) err = open_all(db, &was_rebuilt, failure);
    if (err != CR_OK) {
        free_db(db);
        return err;
    }
    *out = db;
    *head = db->head;
    *rebuilt = was_rebuilt;
    return CR_OK;
}

enum cr_err cr_state_db_open(const char *path, const struct cr_hash *genesis_id,
                             struct cr_state_db **out, struct cr_ledger_head *head, bool *rebuilt,
                             struct cr_store_failure *failure)
{
    const struct cr_state_machine machine = {&cr_files_system, 0};
    return cr_state_db_open_on(machine, path, genesis_id, out, head, rebuilt, failure);
}

uint64_t cr_state_memory_budget(uint64_t memory_bytes)
{
    return memory_bytes > 0 ? memory_bytes : cr_machine_memory_bytes() / 4;
}

enum cr_err cr_state_db_open_on(struct cr_state_machine machine, const char *path,
                                const struct cr_hash *genesis_id, struct cr_state_db **out,
                                struct cr_ledger_head *head, bool *rebuilt,
                                struct cr_store_failure *failure)
{
    struct cr_state_options options = {.io = machine.io,
                                       .file_bytes = CR_BATCH_FILE_BYTES,
                                       .rows_bytes = 64 * 1024 * 1024,
                                       .saved_bytes = UINT64_C(1) << 30,
                                       .budget_bytes = cr_state_memory_budget(machine.memory_bytes),
                                       .sets_aside = true};
    if (getentropy(options.secret.bytes, sizeof options.secret.bytes) != 0)
        return cr_store_fail_errno(failure, "get random bytes for", path);
    return cr_state_db_open_with(path, genesis_id, &options, out, head, rebuilt, failure);
}

enum cr_err cr_state_db_go_back(struct cr_state_db *db, uint64_t commit,
                                struct cr_ledger_head *head, struct cr_store_failure *failure)
{
    CR_ASSERT(!db->executing && db->readers == 0);
    close_parts(db);
    const bool condemned = atomic_load_explicit(&db->condemned, memory_order_relaxed);
    enum cr_err err = cr_aside_make(db, NULL, failure);
    if (err == CR_OK)
        err = commit == 0 || condemned ? CR_ERR_CORRUPT : open_parts(db, commit, failure);
    if (err == CR_ERR_CORRUPT) err = fall_back(db, commit, failure);
    if (err != CR_OK) close_parts(db);
    *head = db->head;
    return err;
}

enum cr_err cr_state_db_set_aside(struct cr_state_db *db, const struct cr_commit_row *head,
                                  struct cr_store_failure *failure)
{
    const struct cr_batch_point end = cr_batch_files_point(db->files);
    enum cr_err err = cr_batch_files_sync(db->files, db->saved[0].file, &end, failure);
    close_parts(db); /* no thread may merge runs meanwhile */
    if (err == CR_OK) err = cr_aside_make(db, head, failure);
    if (err == CR_OK) err = open_parts(db, UINT64_MAX, failure);
    if (err != CR_OK) close_parts(db);
    return err;
}

enum cr_err cr_state_db_put_back(struct cr_state_db *db, struct cr_ledger_head *head,
                                 struct cr_store_failure *failure)
{
    bool rebuilt;
    CR_ASSERT(!db->executing && db->readers == 0);
    close_parts(db);
    atomic_store_explicit(&db->condemned, false, memory_order_relaxed);
    enum cr_err err = cr_aside_recall(db, failure);
    if (err == CR_OK) err = open_all(db, &rebuilt, failure);
    if (err != CR_OK) close_parts(db);
    *head = db->head;
    return err;
}

void cr_state_db_close(struct cr_state_db *db)
{
    struct cr_store_failure failure;
    if (db == NULL) return;
    CR_ASSERT(db->readers == 0);
    if (db->executing) cr_state_db_cancel(db);
    if (db->files != NULL && !db->importing &&
        !atomic_load_explicit(&db->condemned, memory_order_relaxed)) {
        cr_rows_end_merges(db->rows);
        if (cr_state_save(db, &failure) != CR_OK) { /* the next start replays more */
            char quoted[sizeof failure.text];
            cr_report(CR_LOG_LEVEL_ERROR, "store", "not-saved", "text=%s",
                      cr_report_quote(failure.text, quoted, sizeof quoted));
        }
    }
    free_db(db);
}
