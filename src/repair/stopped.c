/* SPDX-License-Identifier: Apache-2.0 */
#include "repair/stopped.h"

#include <errno.h>

#include "store/keys/guard_internal.h"

static void refuse_running(struct cr_repair_job *job)
{
    cr_repair_fail(job, CR_ERR_BUSY,
                   "the node in %s runs, or another command works there: stop it first",
                   job->config->home);
}

static void lock_guard(struct cr_repair_job *job, struct cr_stopped *out)
{
    const struct cr_repair_path path = cr_repair_in_keys(job, "guard");
    out->guard_lock = cr_files_open(job->io, CR_NO_FOLDER, path.text, O_RDWR);
    if (out->guard_lock < 0 && errno != ENOENT) {
        cr_repair_fail(job, CR_ERR_PERMISSION,
                       "cannot open %s: %s; run this as the user of the node", path.text,
                       strerror(errno));
    }
    if (out->guard_lock < 0 || job->io->lock(job->io->context, out->guard_lock) == 0) return;
    if (errno == EWOULDBLOCK)
        refuse_running(job);
    else
        cr_repair_fail_disk(job, "lock", path.text);
}

void cr_stopped_lock(struct cr_repair_job *job, struct cr_stopped *out)
{
    struct cr_store_failure failure;
    *out = CR_STOPPED_NONE;
    lock_guard(job, out);
    if (!cr_repair_status(job, job->config->data, &(struct stat){0}, 0)) return;
    const enum cr_err err =
        cr_files_lock_file(job->io, job->config->data, &out->data_lock, &failure);
    if (err == CR_ERR_BUSY)
        refuse_running(job);
    else if (err != CR_OK)
        cr_repair_fail(job, err, "%s", failure.text);
}

void cr_stopped_open_guard(struct cr_repair_job *job, const struct cr_public_key *key,
                           struct cr_stopped *stopped)
{
    struct cr_store_failure failure;
    bool found;
    const struct cr_hash owner = stopped->account = cr_public_key_account(key);
    if (!cr_repair_ok(job) || stopped->guard_lock < 0) return;
    cr_files_close(job->io, stopped->guard_lock); /* the guard takes this lock itself */
    stopped->guard_lock = -1;
    const enum cr_err err =
        cr_guard_open_with(cr_repair_in_keys(job, "guard").text, &owner, job->io, &stopped->guard,
                           &stopped->record, &found, &failure);
    stopped->guard_err = err;
    if (err != CR_OK && err != CR_ERR_CORRUPT && err != CR_ERR_MISMATCH)
        cr_repair_fail(job, err, "%s", failure.text);
}

bool cr_stopped_is_exact(const struct cr_stopped *stopped)
{
    return stopped->guard != NULL && !stopped->record.lost &&
           !cr_guard_names_vertex(&stopped->record);
}

void cr_stopped_unlock(const struct cr_repair_job *job, struct cr_stopped *stopped)
{
    cr_guard_close(stopped->guard);
    if (stopped->guard_lock >= 0) cr_files_close(job->io, stopped->guard_lock);
    if (stopped->data_lock >= 0) cr_files_close(job->io, stopped->data_lock);
    *stopped = CR_STOPPED_NONE;
}

/* The first PATH.forgotten-N that does not exist. */
static struct cr_repair_path find_free_path(struct cr_repair_job *job, const char *path)
{
    for (unsigned number = 1;; number++) {
        const struct cr_repair_path kept = cr_repair_path("%s.forgotten-%u", path, number);
        if (!cr_repair_has(job, kept.text)) return kept;
    }
}

void cr_stopped_set_aside(struct cr_repair_job *job, const char *path)
{
    cr_repair_rename(job, path, find_free_path(job, path).text);
    cr_repair_sync_parent(job, path);
}

void cr_stopped_forget_guard(struct cr_repair_job *job, const char *name,
                             struct cr_repair_path *kept)
{
    const struct cr_repair_path path = cr_repair_in_keys(job, name);
    uint8_t bytes[2 * CR_GUARD_SLOTS * CR_GUARD_SLOT_BYTES];
    if (!cr_repair_has(job, path.text)) return;
    const struct cr_repair_path copy = find_free_path(job, path.text);
    const int from = cr_files_open(job->io, CR_NO_FOLDER, path.text, O_RDONLY);
    const ssize_t count = from < 0 ? -1 : cr_files_read(job->io, from, bytes, sizeof bytes, 0);
    if (from >= 0) cr_files_close(job->io, from);
    /* A guard on a bad sector is lost already, and the other validators make up for it. */
    if (count < 0 && cr_files_is_obstacle(errno)) cr_repair_fail_disk(job, "read", path.text);
    cr_repair_write(job, copy.text, bytes, count < 0 ? 0 : (size_t)count, true);
    cr_repair_remove(job, path.text);
    cr_repair_sync_parent(job, path.text);
    if (kept != NULL) *kept = copy;
}

enum cr_err cr_stopped_try_next_guard(struct cr_repair_job *job, const struct cr_hash *owner,
                                      struct cr_store_failure *failure)
{
    const struct cr_repair_path path = cr_repair_in_keys(job, "next/guard");
    struct cr_guard *guard = NULL;
    struct cr_guard_record record;
    bool found;
    if (!cr_repair_has(job, path.text)) return CR_ERR_NOT_FOUND;
    const enum cr_err err =
        cr_guard_open_with(path.text, owner, job->io, &guard, &record, &found, failure);
    cr_guard_close(guard);
    return err;
}
