/* SPDX-License-Identifier: Apache-2.0 */
/* backup_state.c: checks the state in a backup. Each saved index is compared with one that has
 * passed already, so a check costs what has changed between them. */
#include <stdio.h>
#include <stdlib.h>

#include "store/backup/backup_internal.h"
#include "store/rows/run.h"
#include "store/state/state_check.h"

#define FOLDER "state/"

struct check {
    struct cr_backup_job *job;
    const struct cr_backup *backup, *older;
    const struct cr_backup_file *passed; /* the newest saved index so far */
    struct cr_checked_save save;         /* of that */
};

static bool is_save(const struct cr_backup_file *file)
{
    return cr_backup_file_is(file, ".tree") || cr_backup_file_is(file, ".snapshot");
}

static uint64_t commit_of(const struct cr_backup_file *save)
{
    return strtoull(save->name + strlen(FOLDER), NULL, 16);
}

static bool have_same_bytes(const struct cr_backup_file *a, const struct cr_backup_file *b)
{
    return b != NULL && a->bytes == b->bytes &&
           memcmp(a->chunks, b->chunks, cr_backup_chunks(a) * sizeof *a->chunks) == 0;
}

static enum cr_err check_run(const struct check *c, const struct cr_backup_file *file)
{
    struct cr_backup_view view;
    if (have_same_bytes(file, cr_backup_find(c->older, file->name))) return CR_OK;
    cr_backup_view_open(&view, c->job, c->backup, "");
    const enum cr_err err =
        cr_run_verify(&view.io, CR_NO_FOLDER, file->name, &c->backup->genesis_id, &c->job->failure);
    return cr_backup_view_close(&view, err);
}

/* ---- the basis ---- */

/* A chunk that cannot be read shares nothing, so the check will read what it needs of it. */
static size_t count_shared_in_chunk(struct cr_backup_job *job, const struct cr_backup_file *file,
                                    const struct cr_backup_file *old, uint64_t chunk)
{
    if (chunk >= cr_backup_chunks(file)) return 0;
    const size_t most =
        cr_min(cr_backup_chunk_bytes(file, chunk), cr_backup_chunk_bytes(old, chunk));
    if (cr_hash_equal(&file->chunks[chunk], &old->chunks[chunk])) return most;
    if (cr_chunk_read(job, file, chunk, job->chunk) != CR_OK) return 0;
    if (cr_chunk_read(job, old, chunk, job->image) != CR_OK) return 0;
    size_t count = 0;
    while (count < most && job->chunk[count] == job->image[count])
        count++;
    return count;
}

static uint64_t count_shared(void *context, const char *name)
{
    const struct check *c = context;
    char path[CR_BACKUP_NAME_BYTES];
    (void)snprintf(path, sizeof path, FOLDER "%s", name);
    const struct cr_backup_file *file = cr_backup_find(c->backup, path);
    const struct cr_backup_file *old = cr_backup_find(c->older, path);
    if (file == NULL || old == NULL) return 0;
    for (uint64_t i = 0; i < cr_backup_chunks(old); i++) {
        const size_t count = count_shared_in_chunk(c->job, file, old, i);
        if (count < cr_backup_chunk_bytes(old, i)) return i * CR_BACKUP_CHUNK_BYTES + count;
    }
    return UINT64_MAX;
}

/* The newest saved index of either backup that has passed, and is not newer than `file`. */
static const struct cr_backup_file *find_basis(const struct check *c,
                                               const struct cr_backup_file *file)
{
    const struct cr_backup_file *found = c->passed;
    for (uint32_t i = 0; c->older != NULL && i < c->older->files_count; i++) {
        const struct cr_backup_file *old = &c->older->files[i];
        if (!is_save(old) || commit_of(old) > commit_of(file)) continue;
        if (found == NULL || commit_of(old) > commit_of(found)) found = old;
    }
    return found;
}

/* ---- saved indexes ---- */

static enum cr_err open_save(struct cr_backup_view *view, const struct cr_backup_file *file,
                             struct cr_saved_state **out)
{
    return cr_saved_state_open(&view->io, CR_NO_FOLDER, strchr(file->name, '/') + 1,
                               &view->backup->genesis_id, out);
}

static enum cr_err check_changes(struct check *c, struct cr_saved_state *saved,
                                 const struct cr_backup_file *since)
{
    const bool is_older = since != c->passed;
    struct cr_saved_basis basis = {.shared_bytes = is_older ? count_shared : NULL, .context = c};
    struct cr_backup_view view;
    cr_backup_view_open(&view, c->job, is_older ? c->older : c->backup, FOLDER);
    if (since != NULL) (void)open_save(&view, since, &basis.state); /* or else all is checked */
    const enum cr_err err = cr_saved_state_check(saved, &basis, &c->save);
    cr_saved_state_close(basis.state);
    return cr_backup_view_close(&view, err);
}

static enum cr_err check_save(struct check *c, const struct cr_backup_file *file)
{
    const struct cr_ledger_head *head = &c->save.head;
    struct cr_saved_state *saved = NULL;
    struct cr_backup_view view;
    struct cr_backup_commit commit = {0};
    if (have_same_bytes(file, c->passed)) return CR_OK;
    cr_backup_view_open(&view, c->job, c->backup, FOLDER);
    enum cr_err err = open_save(&view, file, &saved);
    if (err == CR_OK) err = check_changes(c, saved, find_basis(c, file));
    cr_saved_state_close(saved);
    err = cr_backup_view_close(&view, err);
    if (err != CR_OK) return err;
    c->passed = file;
    err = cr_backup_find_commit(c->job, c->backup, head->index, &commit);
    return cr_digests_conflict(&commit.digest, &head->commit_digest) ? CR_ERR_CORRUPT : err;
}

enum cr_err cr_backup_check_state(struct cr_backup_job *job, const struct cr_backup *backup,
                                  const struct cr_backup *older, struct cr_ledger_head *head,
                                  char bad[CR_BACKUP_NAME_BYTES])
{
    struct check c = {.job = job, .backup = backup, .older = older};
    uint64_t newest_run = 0;
    bool has_gap = false; /* among the runs: a node would discard the state */
    enum cr_err err = CR_OK;
    for (uint32_t i = 0; err == CR_OK && i < backup->files_count; i++) {
        const struct cr_backup_file *file = &backup->files[i];
        const char *dash = strchr(file->name, '-');
        memcpy(bad, file->name, sizeof file->name);
        if (cr_backup_file_is(file, ".run") && dash != NULL) {
            err = check_run(&c, file);
            has_gap |= strtoull(strrchr(file->name, '/') + 1, NULL, 10) > newest_run + 1;
            newest_run = cr_max(newest_run, strtoull(dash + 1, NULL, 10));
        }
        if (is_save(file)) err = check_save(&c, file);
    }
    *head = c.save.head;
    if (c.save.damaged[0] != 0)
        (void)snprintf(bad, CR_BACKUP_NAME_BYTES, FOLDER "%s", c.save.damaged);
    if (err != CR_OK || (!has_gap && newest_run >= c.save.newest_run)) return err;
    (void)snprintf(bad, CR_BACKUP_NAME_BYTES, FOLDER "history");
    return CR_ERR_CORRUPT;
}
