/* SPDX-License-Identifier: Apache-2.0 */
#include "repair/rescue.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <sys/random.h>

#include "store/history/merge.h"
#include "store/history/transcriber.h"
#include "store/log/hole.h"
#include "store/state/state_internal.h"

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
    const char *data;
    const struct cr_genesis *genesis;
    struct cr_files read_only;
    struct cr_log *log;
    struct cr_state_db *db;
    struct cr_history *history;
    char path[PATH_MAX];
};

static const char *path_of(struct rescue *r, const char *part)
{
    (void)snprintf(r->path, sizeof r->path, "%s/%s", r->data, part);
    return r->path;
}

static enum cr_err open_state(struct rescue *r, struct cr_store_failure *failure)
{
    const char *path = path_of(r, "state");
    struct cr_state_options options = {.io = &r->read_only,
                                       .file_bytes = CR_BATCH_FILES_READ_ONLY,
                                       .rows_bytes = 1 << 30, /* no run can be written */
                                       .no_threads = true};
    if (getentropy(options.secret.bytes, sizeof options.secret.bytes) != 0)
        return cr_store_fail_errno(failure, "get random bytes for", path);
    return cr_state_db_open_with(path, &r->genesis->id, &options, &r->db,
                                 &(struct cr_ledger_head){0}, &(bool){false}, failure);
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

enum cr_err cr_rescue_history(const char *data, const struct cr_genesis *genesis,
                              struct cr_store_failure *failure)
{
    struct rescue r = {.data = data, .genesis = genesis, .read_only = make_read_only_disk()};
    enum cr_err err =
        cr_log_open_to_read(&r.read_only, path_of(&r, "log"), &genesis->id, &r.log, failure);
    if (err == CR_OK) err = open_state(&r, failure);
    if (err == CR_OK) err = write_pieces(&r, failure);
    cr_history_close(r.history);
    cr_state_db_close(r.db);
    cr_log_close(r.log);
    return err;
}
