/* SPDX-License-Identifier: Apache-2.0 */
/* backup_create.c: copies the files of a node, which may be running, and checks the copy.
 *
 * The state is copied before the log. So the log contains every commit that the state has executed,
 * and a start can use it. The floor of the log is copied between them: an earlier floor would
 * promise rows that are pruned, and a later one may be above the saved state. */
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "store/backup/copy.h"
#include "store/state/mend.h"
#include "store/state/state_check.h"

/* ---- the state ---- */

/* Lists the files of the state besides the entries. The lists change when the node saves its index,
 * takes a snapshot, or writes or merges runs. */
static enum cr_err list_index(const struct cr_copy *copy, struct cr_backup *saves,
                              struct cr_backup *others)
{
    enum cr_err err = cr_copy_list(copy, "state", ".tree", saves);
    if (err == CR_OK) err = cr_copy_list(copy, "state", ".snapshot", others);
    return err == CR_OK ? cr_copy_list(copy, "state/history", ".run", others) : err;
}

static bool are_equal(const struct cr_backup *a, const struct cr_backup *b)
{
    if (a->files_count != b->files_count) return false;
    for (uint32_t i = 0; i < a->files_count; i++)
        if (strcmp(a->files[i].name, b->files[i].name) != 0) return false;
    return true;
}

/* Copies the files of entries. One that is deleted meanwhile has nothing that the newest save
 * refers to. The newest one may still grow. */
static enum cr_err copy_entries(struct cr_copy *copy)
{
    struct cr_backup entries = {0};
    enum cr_err err = cr_copy_list(copy, "state", ".dat", &entries);
    for (uint32_t i = 0; err == CR_OK && i < entries.files_count; i++) {
        err = cr_copy_file(copy, entries.files[i].name, i + 1 < entries.files_count);
        if (err == CR_ERR_NOT_FOUND) err = CR_OK;
    }
    cr_backup_free(&entries);
    return err;
}

/* Adds the files of pages that a saved index needs; all, if it cannot be read. No others are
 * copied, because a node beyond its budget writes many pages that no save gets. */
static enum cr_err copy_pages(struct cr_copy *copy, const char *save, struct cr_backup *left)
{
    struct cr_saved_state *saved = NULL;
    enum cr_err err = CR_OK;
    (void)!cr_saved_state_open(copy->job->io, copy->data, save, &copy->out->genesis_id, &saved);
    for (uint32_t i = 0; err == CR_OK && i < left->files_count; i++) {
        char *name = left->files[i].name;
        if (name[0] == 0) continue;
        const uint32_t number = (uint32_t)strtoul(name + strlen("state/"), NULL, 10);
        if (saved != NULL && !cr_saved_state_needs_pages(saved, number)) continue;
        err = cr_copy_file(copy, name, true);
        name[0] = 0; /* it is not left for the next index */
    }
    cr_saved_state_close(saved);
    return err;
}

/* `others`: of list_index. */
static enum cr_err copy_state(struct cr_copy *copy, const char *save,
                              const struct cr_backup *others)
{
    struct cr_backup pages = {0};
    enum cr_err err = cr_copy_file(copy, save, true);
    if (err == CR_OK) err = copy_entries(copy);
    if (err == CR_OK) err = cr_copy_list(copy, "state", ".pages", &pages);
    if (err == CR_OK) err = copy_pages(copy, save, &pages);
    for (uint32_t i = 0; err == CR_OK && i < others->files_count; i++) {
        const struct cr_backup_file *file = &others->files[i];
        err = cr_copy_file(copy, file->name, true);
        if (err == CR_OK && cr_backup_file_is(file, ".snapshot"))
            err = copy_pages(copy, file->name, &pages);
    }
    cr_backup_free(&pages);
    return err;
}

static uint64_t newest_save(const struct cr_backup *saves)
{
    return strtoull(saves->files[saves->files_count - 1].name + strlen("state/"), NULL, 16);
}

/* CR_ERR_NOT_FOUND: there is no saved state that the log continues. CR_ERR_BUSY: it has changed
 * meanwhile. */
static enum cr_err try_state(struct cr_copy *copy)
{
    struct cr_backup saves = {0}, others = {0}, saves_after = {0}, others_after = {0};
    enum cr_err err = list_index(copy, &saves, &others);
    const bool is_condemned = faccessat(copy->data, "state/condemned", F_OK, 0) == 0;
    const bool none = err == CR_OK && (saves.files_count == 0 || is_condemned);
    if (err == CR_OK && !none)
        err = copy_state(copy, saves.files[saves.files_count - 1].name, &others);
    if (err == CR_OK && !none) err = cr_copy_floor(copy);
    if (err == CR_OK && !none) err = list_index(copy, &saves_after, &others_after);
    if (err == CR_ERR_NOT_FOUND ||
        (err == CR_OK && !none &&
         (!are_equal(&saves, &saves_after) || !are_equal(&others, &others_after))))
        err = CR_ERR_BUSY;
    if (err == CR_OK && !none && newest_save(&saves) < copy->floor.commit) err = CR_ERR_NOT_FOUND;
    cr_backup_free(&saves);
    cr_backup_free(&others);
    cr_backup_free(&saves_after);
    cr_backup_free(&others_after);
    return none ? CR_ERR_NOT_FOUND : err;
}

/* ---- all of it ---- */

/* A state follows from a whole log, but not from a pruned one. `why`: the error of try_state. */
static enum cr_err omit_state(struct cr_copy *copy, enum cr_err why)
{
    cr_backup_free(copy->out);
    const enum cr_err err = cr_copy_find_log(copy);
    if (err != CR_OK || copy->floor.commit == 0) return err;
    return cr_store_fail(&copy->job->failure, why,
                         "the log in '%s' is pruned, and there is no usable state: try again "
                         "when the node is ready" CR_BACKUP_UNCHANGED,
                         copy->job->data);
}

static enum cr_err try_files(struct cr_copy *copy, bool is_last)
{
    enum cr_err err = try_state(copy);
    copy->trimmed = (struct cr_commit_range){1, 0};
    if (err == CR_OK) err = cr_copy_raise_floor(copy);
    if (err == CR_ERR_NOT_FOUND || (err == CR_ERR_BUSY && is_last)) err = omit_state(copy, err);
    return err == CR_OK ? cr_copy_log(copy) : err;
}

/* Each attempt copies only what has changed since the one before. */
static enum cr_err copy_files(struct cr_copy *copy)
{
    enum { ATTEMPTS = 8 };
    struct cr_backup repeated = {0};
    enum cr_err err = CR_ERR_BUSY;
    copy->repeated = &repeated;
    for (uint32_t i = 0; err == CR_ERR_BUSY && i < ATTEMPTS; i++) {
        const struct cr_hash genesis_id = copy->out->genesis_id;
        cr_backup_free(&repeated);
        repeated = *copy->out;
        cr_backup_sort(&repeated);
        *copy->out = (struct cr_backup){.genesis_id = genesis_id};
        err = try_files(copy, i + 1 == ATTEMPTS);
    }
    copy->repeated = NULL;
    cr_backup_free(&repeated);
    if (err != CR_ERR_BUSY) return err;
    return cr_store_fail(&copy->job->failure, err,
                         "the files in '%s' change faster than they are copied: try again, "
                         "or stop the node first" CR_BACKUP_UNCHANGED,
                         copy->job->data);
}

/* The node may not read the damaged place for days. False if its folder is read-only here. */
static bool tell_node_of_damage(const struct cr_backup_job *job)
{
    char path[PATH_MAX];
    (void)snprintf(path, sizeof path, "%s/state/" CR_STATE_SUSPECT, job->data);
    const int fd = cr_files_open(job->io, CR_NO_FOLDER, path, O_WRONLY | O_CREAT);
    if (fd >= 0) cr_files_close(job->io, fd);
    return fd >= 0;
}

static enum cr_err report_damage(struct cr_backup_job *job, const char *bad)
{
    const bool is_told = tell_node_of_damage(job);
    return cr_store_fail(&job->failure, CR_ERR_CORRUPT,
                         "'%s/%s', or something that it refers to, is damaged: back up another "
                         "node, or run 'creto repair' at this one%s" CR_BACKUP_UNCHANGED,
                         job->data, bad,
                         is_told ? ". A running node tries to repair it within minutes" : "");
}

static enum cr_err copy_and_check(struct cr_copy *copy)
{
    char bad[CR_BACKUP_NAME_BYTES] = "";
    cr_backup_free(copy->out);
    enum cr_err err = copy_files(copy);
    cr_backup_sort(copy->out);
    if (err != CR_OK) return err;
    const struct cr_backup *older = cr_copy_relies_on_older(copy) ? copy->older : NULL;
    err = cr_backup_check_state(copy->job, copy->out, older, &copy->head, bad);
    if (err != CR_ERR_CORRUPT) return err;
    if (copy->rereads_state || copy->older->files_count == 0) return report_damage(copy->job, bad);
    /* The damage may be in a file that was taken over. */
    copy->rereads_state = true;
    return copy_and_check(copy);
}

/* The checks of the copy cannot show either case. */
static enum cr_err protect_older(const struct cr_copy *copy)
{
    const struct cr_backup *older = copy->older;
    const char *why = NULL;
    if (older->files_count > 0 && faccessat(copy->data, "halted.json", F_OK, 0) == 0)
        why = "this node has halted, so its data may be wrong";
    if (older->is_archive && copy->floor.commit > cr_backup_floor(older))
        why = "the backup has the log of an archive, and this node has only a part of it";
    if (why == NULL) return CR_OK;
    return cr_store_fail(&copy->job->failure, CR_ERR_EXISTS,
                         "%s: use another folder" CR_BACKUP_UNCHANGED, why);
}

static enum cr_err copy_all(struct cr_copy *copy)
{
    struct stat status;
    if (fstatat(copy->data, "epochs", &status, 0) == 0)
        copy->certificates_bytes = (uint64_t)status.st_size;
    enum cr_err err = cr_copy_find_log(copy);
    if (err == CR_OK) err = copy_and_check(copy);
    if (err == CR_OK) err = cr_copy_epochs(copy);
    cr_backup_sort(copy->out);
    copy->out->is_archive = copy->older->is_archive || copy->job->is_archive;
    if (err == CR_OK) err = protect_older(copy);
    if (err == CR_OK) err = cr_copy_check_log(copy);
    if (err == CR_OK) err = cr_copy_history(copy);
    if (err == CR_OK && copy->trims && copy->needs_whole_log) {
        copy->trims = false;
        return copy_all(copy);
    }
    if (err != CR_OK || cr_files_sync_folder(copy->job->io, copy->job->chunks)) return err;
    return cr_backup_cannot_write(copy->job);
}

enum cr_err cr_backup_create(struct cr_backup_job *job, const struct cr_backup *older,
                             struct cr_backup *out)
{
    struct cr_copy copy = {.job = job, .older = older, .out = out};
    copy.older_bytes = cr_backup_bytes(older);
    copy.trims = job->trims_log && !job->is_archive && !older->is_archive;
    copy.data = open(job->data, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (copy.data < 0) return cr_store_fail_errno(&job->failure, "open folder", job->data);
    enum cr_err err = cr_backup_begin(job, true);
    if (err == CR_OK) err = copy_all(&copy);
    out->number = older->number + 1;
    cr_backup_end(job);
    close(copy.data);
    job->has_new_holes = copy.damaged_until > 0;
    return err;
}
