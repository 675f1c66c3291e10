/* SPDX-License-Identifier: Apache-2.0 */
#include "repair/rescue.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>

#include "repair/state_overlay.h"
#include "store/history/merge.h"
#include "store/history/transcriber.h"
#include "store/log/hole.h"
#include "store/state/state_on.h"

/* ---- a disk that changes nothing ---- */

static int fail_with(int error)
{
    errno = error;
    return -1;
}

static int open_to_read(void *context, int folder, const char *name, int flags)
{
    if ((flags & O_ACCMODE) != O_RDONLY) return fail_with(EROFS);
    return cr_files_system.open(context, folder, name, flags);
}

static int skip_folder(void *context, const char *path)
{
    (void)context, (void)path;
    return fail_with(EEXIST); /* if it does not exist, opening it fails */
}

static int refuse_rename(void *context, int folder, const char *from, const char *to)
{
    (void)context, (void)folder, (void)from, (void)to;
    return fail_with(EROFS);
}

static int refuse_link(void *context, const char *from, const char *to)
{
    (void)context, (void)from, (void)to;
    return fail_with(EROFS);
}

static int refuse_removal(void *context, int folder, const char *name)
{
    (void)context, (void)folder, (void)name;
    return fail_with(EROFS);
}

static struct cr_files make_read_only_disk(void)
{
    struct cr_files io = cr_files_system;
    io.open = open_to_read;
    io.make_folder = io.remove_folder = skip_folder;
    io.rename = refuse_rename;
    io.link = refuse_link;
    io.remove = refuse_removal;
    return io;
}

/* ---- the three parts ---- */

struct rescue {
    struct cr_repair_job job; /* a copy, because a failure does not end the repair */
    const struct cr_genesis *genesis;
    struct cr_files read_only;
    struct cr_log *log;
    struct cr_overlay *overlay;
    struct cr_state_db *db;
    struct cr_history *history;
    char path[PATH_MAX];
};

static const char *path_of(struct rescue *r, const char *part)
{
    (void)snprintf(r->path, sizeof r->path, "%s/%s", r->job.config->data, part);
    return r->path;
}

/* A state that goes back to a snapshot does not have the newest commits. */
static enum cr_err open_state(struct rescue *r, struct cr_store_failure *failure)
{
    bool is_damaged = cr_repair_has(&r->job, path_of(r, "state/condemned"));
    const char *path = path_of(r, "state");
    r->overlay = cr_state_overlay_new(&r->job);
    *failure = r->job.failure;
    enum cr_err err = failure->err;
    if (err == CR_OK && !is_damaged) {
        err = cr_state_db_open_on(
            (struct cr_state_machine){cr_overlay_files(r->overlay), r->job.config->memory_bytes},
            path, &r->genesis->id, &r->db, &(struct cr_ledger_head){0}, &is_damaged, failure);
    }
    if (err != CR_OK || !is_damaged) return err;
    return cr_store_fail(failure, CR_ERR_CORRUPT, "the state in '%s' is damaged", path);
}

static enum cr_err write_pieces(struct rescue *r, struct cr_store_failure *failure)
{
    const struct cr_history_options options = {.io = &cr_files_system,
                                               .piece_bytes = CR_PIECE_BYTES,
                                               .memory_bytes = 4 * 1024 * 1024,
                                               .merge_commits = CR_MERGE_COMMITS};
    enum cr_err err =
        cr_history_open(path_of(r, "history"), r->genesis, &options, r->log, &r->history, failure);
    if (err != CR_OK) return err;
    struct cr_transcriber *transcriber = cr_transcriber_new(r->history, r->db);
    if (transcriber == NULL) return cr_store_fail(failure, CR_ERR_FULL, "out of memory");
    err = cr_transcriber_rescue(transcriber, failure);
    cr_transcriber_free(transcriber);
    return err;
}

enum cr_err cr_rescue_history(const struct cr_repair_job *job, const struct cr_genesis *genesis,
                              struct cr_store_failure *failure)
{
    struct rescue r = {.job = *job, .genesis = genesis, .read_only = make_read_only_disk()};
    enum cr_err err =
        cr_log_open_to_read(&r.read_only, path_of(&r, "log"), &genesis->id, &r.log, failure);
    if (err == CR_OK) err = open_state(&r, failure);
    if (err == CR_OK) err = write_pieces(&r, failure);
    cr_history_close(r.history);
    if (r.db != NULL) cr_state_db_condemn(r.db); /* so that closing saves no index */
    cr_state_db_close(r.db);
    cr_overlay_free(r.overlay);
    cr_log_close(r.log);
    return err;
}
