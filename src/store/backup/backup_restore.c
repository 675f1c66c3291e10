/* SPDX-License-Identifier: Apache-2.0 */
/* backup_restore.c: writes a backup into a staging folder, and then moves its parts into place. */
#include <dirent.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "store/backup/backup_internal.h"
#include "store/log/hole.h"
#include "store/repair/parts.h"
#include "store/rows/rows.h"

#define RESTORING     CR_BACKUP_RESTORING
#define STAGED_PIECES CR_BACKUP_HISTORY "/" RESTORING /* the history may have a disk of its own */

static const char *const parts[] = {"log", "state", "epochs"};
static const enum cr_part kinds[] = {CR_PART_LOG, CR_PART_STATE, CR_PART_CERTIFICATES};

struct restore {
    struct cr_backup_job *job;
    const struct cr_backup *backup;
    int data, target; /* `target` is the staging folder */
    char label[32];   /* an empty file in it, which tells one backup from another */
};

static enum cr_err cannot_write(const struct restore *restore)
{
    return cr_store_fail_errno(&restore->job->failure, "write to", restore->job->data);
}

static enum cr_err judge_damage(const struct cr_backup_job *job)
{
    return job->damaged > 0 && !job->salvages ? CR_ERR_CORRUPT : CR_OK;
}

static bool has_part(int folder, const char *name)
{
    return faccessat(folder, name, F_OK, AT_SYMLINK_NOFOLLOW) == 0;
}

/* Deletes the remains of a failed or interrupted restore. `depth`: levels of subfolders. */
static bool remove_folder(int parent, const char *name, int depth)
{
    const int fd = openat(parent, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    DIR *folder = fd < 0 ? NULL : fdopendir(fd);
    const struct dirent *entry;
    if (folder == NULL) {
        if (fd >= 0) close(fd);
        return fd < 0 && errno == ENOENT;
    }
    bool done = true;
    while (done && (entry = readdir(folder)) != NULL) {
        if (strcmp(entry->d_name, ".") == 0 || strcmp(entry->d_name, "..") == 0) continue;
        done = unlinkat(fd, entry->d_name, 0) == 0 ||
               (depth > 0 && remove_folder(fd, entry->d_name, depth - 1));
    }
    closedir(folder);
    return done && unlinkat(parent, name, AT_REMOVEDIR) == 0;
}

/* ---- staging ---- */

static bool remove_staged(const struct restore *restore)
{
    return remove_folder(restore->data, RESTORING, 2) &&
           remove_folder(restore->data, STAGED_PIECES, 0);
}

enum cr_err cr_backup_salvage_floor(struct cr_backup_job *job, const struct cr_backup *backup)
{
    struct cr_log_floor floor = {.commit = cr_backup_floor(backup)};
    for (uint32_t i = 0; i < backup->files_count; i++) {
        const struct cr_backup_file *file = &backup->files[i];
        struct cr_segment_walk walk;
        if (!cr_segment_parse_name(file->name + strlen("log/"), &floor.position.segment)) continue;
        const enum cr_err err = cr_backup_walk(job, backup, file, job->image, &walk);
        floor.position.offset = CR_SEGMENT_HEADER_BYTES;
        floor.position.sequence = walk.sequence;
        if (walk.sequence != 0) cr_log_floor_encode(&floor, &backup->genesis_id, job->chunk);
        return err;
    }
    return CR_OK;
}

/* Otherwise a start could cut the log off at the hole in this segment. */
static enum cr_err mark_hole(const struct restore *restore, const struct cr_backup_file *file)
{
    char name[sizeof file->name + sizeof CR_LOG_SUSPECT];
    (void)snprintf(name, sizeof name, "%s" CR_LOG_SUSPECT, file->name);
    const int fd = openat(restore->target, name, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    return fd >= 0 && close(fd) == 0 ? CR_OK : cannot_write(restore);
}

/* A salvaged chunk is written as it is: the node checks each record and entry that it reads. */
static enum cr_err restore_file(const struct restore *restore, const struct cr_backup_file *file)
{
    struct cr_backup_job *job = restore->job;
    const int fd = cr_files_open(job->io, restore->target, file->name, O_WRONLY | O_CREAT | O_EXCL);
    const uint64_t damaged_before = job->damaged;
    enum cr_err err = fd < 0 ? cannot_write(restore) : CR_OK;
    for (uint64_t i = 0; err == CR_OK && i < cr_backup_chunks(file); i++) {
        const uint64_t damaged = job->damaged;
        err = cr_chunk_check(job, file, i);
        if (err == CR_OK) err = judge_damage(job);
        if (err == CR_OK && job->damaged > damaged &&
            strcmp(file->name, "log/" CR_LOG_FLOOR_NAME) == 0)
            err = cr_backup_salvage_floor(job, restore->backup);
        if (err == CR_OK && !cr_files_write(job->io, fd, job->chunk, cr_backup_chunk_bytes(file, i),
                                            i * CR_BACKUP_CHUNK_BYTES))
            err = cannot_write(restore);
    }
    if (err == CR_OK && !cr_files_sync(job->io, fd)) err = cannot_write(restore);
    if (fd >= 0) close(fd);
    const bool has_hole = file->is_damaged || job->damaged > damaged_before;
    if (err == CR_OK && has_hole && cr_backup_file_is(file, ".seg")) err = mark_hole(restore, file);
    return err;
}

static enum cr_err check_piece(const struct cr_pieces *pieces, struct cr_commit_range range)
{
    return cr_piece_verify(&pieces->folder, range, &(struct cr_piece_check){0});
}

static enum cr_err restore_piece(const struct cr_pieces *from, const struct cr_pieces *to,
                                 struct cr_commit_range range, bool was_intact)
{
    struct cr_piece_check check;
    char name[CR_PIECE_NAME_BYTES];
    enum cr_err err = cr_pieces_copy_mark(from, to, range);
    if (err == CR_OK) err = cr_pieces_copy(from, to, range);
    if (err == CR_OK) err = cr_pieces_verify(to, range, &check);
    to->job->history_bytes += cr_pieces_bytes(to, range);
    if (err != CR_ERR_CORRUPT && err != CR_ERR_NOT_FOUND) return err;
    cr_piece_name(range, name);
    cr_backup_report(to->job, was_intact, "%s/%s is damaged", from->path, name);
    return judge_damage(to->job);
}

/* Copies the pieces of one folder that add commits to what is restored already. Those beyond the
 * log are left out: a recovery from this backup would abandon their commits. */
static enum cr_err restore_pieces(const struct restore *restore, bool intact)
{
    struct cr_backup_job *job = restore->job;
    const struct cr_hash *id = &restore->backup->genesis_id;
    const uint64_t newest = cr_backup_commit(restore->backup);
    struct cr_pieces from, to = {0}, own = {0};
    enum cr_err err = cr_pieces_open(job, id, job->folder,
                                     intact ? CR_BACKUP_HISTORY : CR_BACKUP_DAMAGED, false, &from);
    if (err == CR_OK && intact) cr_pieces_report_missing(&from, &restore->backup->history);
    if (err == CR_OK) err = judge_damage(job);
    if (err == CR_OK) err = cr_pieces_open(job, id, job->data, STAGED_PIECES, false, &to);
    if (err == CR_OK) err = cr_pieces_open(job, id, job->data, CR_BACKUP_HISTORY, false, &own);
    for (size_t i = 0; err == CR_OK && i < from.ranges.count; i++) {
        struct cr_commit_range wanted = from.ranges.list[i];
        if (wanted.last <= newest && check_piece(&own, wanted) != CR_OK &&
            cr_commit_ranges_miss(&to.ranges, &wanted))
            err = restore_piece(&from, &to, from.ranges.list[i], intact);
    }
    cr_pieces_close(&from);
    cr_pieces_close(&to);
    cr_pieces_close(&own);
    return err;
}

static bool sync_folder_at(const struct restore *restore, const char *name)
{
    const int fd = openat(restore->data, name, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    const bool done = fd >= 0 && cr_files_sync_folder(restore->job->io, fd);
    if (fd >= 0) close(fd);
    return done;
}

static enum cr_err stage_parts(struct restore *restore)
{
    static const char *const folders[] = {RESTORING,          RESTORING "/log",
                                          RESTORING "/state", RESTORING "/state/history",
                                          CR_BACKUP_HISTORY,  STAGED_PIECES};
    /* A leftover index would hold positions in a different log. */
    bool done = cr_files_empty_folder(restore->job->io, restore->data, "index", cr_rows_is_foreign,
                                      &restore->job->failure) == CR_OK &&
                remove_staged(restore);
    for (uint32_t i = 0; done && i < CR_COUNT_OF(folders); i++)
        done = mkdirat(restore->data, folders[i], 0700) == 0 || errno == EEXIST;
    if (!done) return cannot_write(restore);
    restore->target = openat(restore->data, RESTORING, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    const int label = openat(restore->target, restore->label, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    enum cr_err err = label >= 0 && close(label) == 0 ? CR_OK : cannot_write(restore);
    for (uint32_t i = 0; err == CR_OK && i < restore->backup->files_count; i++)
        err = restore_file(restore, &restore->backup->files[i]);
    if (err == CR_OK) err = restore_pieces(restore, true);
    if (err == CR_OK) err = restore_pieces(restore, false);
    if (err != CR_OK) return err;
    for (uint32_t i = 0; done && i < CR_COUNT_OF(folders); i++)
        done = sync_folder_at(restore, folders[i]);
    done = done && sync_folder_at(restore, ".") &&
           renameat(restore->data, RESTORING, restore->data, CR_BACKUP_RESTORED) == 0;
    return done ? CR_OK : cannot_write(restore);
}

/* ---- moving into place ---- */

static enum cr_err check_places(const struct restore *restore)
{
    for (uint32_t i = 0; i < CR_COUNT_OF(parts); i++) {
        const bool is_moved = restore->target >= 0 && !has_part(restore->target, parts[i]);
        if (is_moved || !cr_part_exists(restore->job->data, kinds[i])) continue;
        return cr_store_fail(&restore->job->failure, CR_ERR_EXISTS,
                             "'%s/%s' exists already: a backup is restored only where there is no "
                             "data; first run 'creto repair --set-aside data'",
                             restore->job->data, parts[i]);
    }
    return CR_OK;
}

/* A piece of the node may be the last copy. It makes way only if it is damaged and the staged one
 * is not, and even then it is kept. */
static enum cr_err merge_piece(const struct restore *restore, const struct cr_pieces *staged,
                               const struct cr_pieces *own, struct cr_commit_range range)
{
    char name[CR_PIECE_NAME_BYTES], aside[sizeof name + sizeof ".damaged"];
    const int to = own->folder.fd;
    cr_piece_name(range, name);
    (void)snprintf(aside, sizeof aside, "%s.damaged", name);
    if (has_part(to, name)) {
        if (has_part(to, aside) || check_piece(own, range) != CR_ERR_CORRUPT ||
            check_piece(staged, range) != CR_OK)
            return CR_OK;
        if (renameat(to, name, to, aside) != 0) return cannot_write(restore);
        cr_backup_report(restore->job, false,
                         "%s/%s was damaged and is replaced; what was left of it is in %s",
                         own->path, name, aside);
    }
    const enum cr_err err = cr_pieces_copy_mark(staged, own, range);
    if (err != CR_OK) return err;
    return renameat(staged->folder.fd, name, to, name) == 0 ? CR_OK : cannot_write(restore);
}

static enum cr_err merge_history(const struct restore *restore)
{
    struct cr_backup_job *job = restore->job;
    const struct cr_hash *id = &restore->backup->genesis_id;
    struct cr_pieces own, staged = {0};
    if (!has_part(restore->target, parts[0])) return CR_OK; /* that is moved after the pieces */
    if (!has_part(restore->data, STAGED_PIECES)) {
        return cr_store_fail(&job->failure, CR_ERR_NOT_FOUND,
                             "'%s/" STAGED_PIECES
                             "' is missing: mount its disk, or begin again after 'creto repair "
                             "--set-aside data'",
                             job->data);
    }
    enum cr_err err = cr_pieces_open(job, id, job->data, CR_BACKUP_HISTORY, false, &own);
    if (err == CR_OK) err = cr_pieces_open(job, id, job->data, STAGED_PIECES, false, &staged);
    for (size_t i = 0; err == CR_OK && i < staged.ranges.count; i++)
        err = merge_piece(restore, &staged, &own, staged.ranges.list[i]);
    if (err == CR_OK && !sync_folder_at(restore, CR_BACKUP_HISTORY))
        err = cr_store_fail_errno(&job->failure, "write to", own.path);
    cr_pieces_close(&own);
    cr_pieces_close(&staged);
    return err;
}

/* The copy gets its name when it is whole. */
static bool copy_across(const struct restore *restore, int from, int to, const char *name)
{
    const struct cr_files *io = restore->job->io;
    const int source = cr_files_open(io, from, name, O_RDONLY);
    const int target = cr_files_open(io, to, RESTORING, O_WRONLY | O_CREAT | O_TRUNC);
    bool done = source >= 0 && target >= 0;
    ssize_t got = CR_BACKUP_CHUNK_BYTES;
    for (uint64_t at = 0; done && got == CR_BACKUP_CHUNK_BYTES; at += CR_BACKUP_CHUNK_BYTES) {
        got = cr_files_read(io, source, restore->job->chunk, CR_BACKUP_CHUNK_BYTES, at);
        done = got >= 0 && cr_files_write(io, target, restore->job->chunk, (size_t)got, at);
    }
    done = done && cr_files_sync(io, target);
    if (source >= 0) cr_files_close(io, source);
    if (target >= 0) cr_files_close(io, target);
    return done && renameat(to, RESTORING, to, name) == 0;
}

struct merger {
    const struct restore *restore;
    int from, to;
    bool done;
};

static bool merge_folder(const struct restore *restore, int from, const char *from_name, int to,
                         const char *to_name);

static bool merge_entry(void *argument, const char *name)
{
    struct merger *m = argument;
    struct stat status;
    if (name[0] == '.' || fstatat(m->from, name, &status, 0) != 0) return true; /* moved already */
    if (S_ISDIR(status.st_mode))
        m->done = merge_folder(m->restore, m->from, name, m->to, name);
    else
        m->done = renameat(m->from, name, m->to, name) == 0 ||
                  (errno == EXDEV && copy_across(m->restore, m->from, m->to, name));
    return m->done;
}

/* Moves or copies the files of one folder into another, which may be on another disk. */
static bool merge_folder(const struct restore *restore, int from, const char *from_name, int to,
                         const char *to_name)
{
    const struct cr_files *io = restore->job->io;
    if (mkdirat(to, to_name, 0700) != 0 && errno != EEXIST) return false;
    struct merger m = {.restore = restore,
                       .from = cr_files_open(io, from, from_name, O_RDONLY | O_DIRECTORY),
                       .to = cr_files_open(io, to, to_name, O_RDONLY | O_DIRECTORY),
                       .done = true};
    const bool done = m.from >= 0 && m.to >= 0 && cr_files_list(io, m.from, merge_entry, &m) &&
                      m.done && cr_files_sync_folder(io, m.to);
    if (m.from >= 0) cr_files_close(io, m.from);
    if (m.to >= 0) cr_files_close(io, m.to);
    return done;
}

/* A folder that exists may be a disk of its own, or keep files that a repair has set aside. Then
 * the staged one is renamed first, which tells the next attempt whose files are in there. */
static bool move_part(const struct restore *restore, const char *name)
{
    char moving[32];
    (void)snprintf(moving, sizeof moving, "%s.moving", name);
    if (has_part(restore->target, name)) {
        if (!has_part(restore->data, name))
            return renameat(restore->target, name, restore->data, name) == 0;
        if (renameat(restore->target, name, restore->target, moving) != 0 ||
            !cr_files_sync_folder(restore->job->io, restore->target))
            return false;
    }
    return !has_part(restore->target, moving) ||
           merge_folder(restore, restore->target, moving, restore->data, name);
}

/* Can be repeated until the staging folder is gone. */
static enum cr_err move_parts(const struct restore *restore, struct cr_guard *guard)
{
    const struct cr_files *io = restore->job->io;
    bool done = cr_files_sync_folder(io, restore->data);
    enum cr_err err = done ? merge_history(restore) : cannot_write(restore);
    if (err != CR_OK) return err;
    for (uint32_t i = 0; done && i < CR_COUNT_OF(parts); i++)
        done = move_part(restore, parts[i]);
    if (!done || !cr_files_sync_folder(io, restore->data)) return cannot_write(restore);
    if (guard != NULL) err = cr_guard_forget_log(guard, &restore->job->failure);
    if (err != CR_OK) return err;
    if (!remove_staged(restore) || !remove_folder(restore->data, CR_BACKUP_RESTORED, 2))
        return cannot_write(restore);
    (void)!cr_files_sync_folder(io,
                                restore->data); /* if it comes back, the node names the way out */
    return CR_OK;
}

static enum cr_err restore_all(struct restore *restore, struct cr_guard *guard)
{
    restore->target = openat(restore->data, CR_BACKUP_RESTORED, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (restore->target < 0 && errno != ENOENT) return cannot_write(restore);
    enum cr_err err = check_places(restore);
    if (err != CR_OK) return err;
    if (restore->target >= 0) {
        cr_backup_report(restore->job, false,
                         "completing an interrupted restore, with the files that it has written");
    } else {
        err = stage_parts(restore);
        if (err != CR_OK) (void)remove_staged(restore); /* it may have filled the disk */
    }
    if (err != CR_OK) return err;
    const bool is_this_backup = has_part(restore->target, restore->label);
    err = move_parts(restore, guard);
    if (err != CR_OK || is_this_backup) return err;
    return cr_store_fail(&restore->job->failure, CR_ERR_EXISTS,
                         "the restore into '%s' is complete, but may be of another backup: start "
                         "the node with it, or restore again after 'creto repair --set-aside data'",
                         restore->job->data);
}

enum cr_err cr_backup_restore(struct cr_backup_job *job, const struct cr_backup *backup,
                              struct cr_guard *guard)
{
    struct restore restore = {.job = job, .backup = backup, .data = -1, .target = -1};
    int lock = -1;
    (void)snprintf(restore.label, sizeof restore.label, "commit-%" PRIu64,
                   cr_backup_commit(backup));
    enum cr_err err = cr_backup_begin(job, false);
    if (err == CR_OK) err = cr_files_open_folder(job->io, job->data, &restore.data, &job->failure);
    if (err == CR_OK) err = cr_files_lock_file(job->io, job->data, &lock, &job->failure);
    if (err == CR_OK) err = restore_all(&restore, guard);
    if (lock >= 0) close(lock);
    if (restore.target >= 0) close(restore.target);
    if (restore.data >= 0) close(restore.data);
    cr_backup_end(job);
    return err;
}
