/* SPDX-License-Identifier: Apache-2.0 */
/* backup_create.c: copies the files of a node, which may be running: takes no lock there and
 * changes nothing.
 *
 * The state is copied before the log. So the log contains every commit that the state has executed,
 * and a start can use it. The floor of the log is copied between them: an earlier floor would
 * promise rows that are pruned, and a later one may be above the saved state. */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "store/backup/backup.h"
#include "store/log/log_internal.h"
#include "store/log/segment.h"
#include "wire/commit_record.h"

struct copy {
    const struct cr_files *io;
    const char *path, *folder; /* of the data, of the backup */
    int data, chunks;
    const struct cr_backup *older;
    const struct cr_backup *repeated; /* files from the attempt before this one */
    struct cr_log_floor floor;        /* of the copy */
    struct cr_backup *out;
    uint8_t *buffer; /* CR_LOG_SEGMENT_BYTES */
    uint64_t new_bytes;
    struct cr_store_failure *failure;
};
_Static_assert((int)CR_LOG_SEGMENT_BYTES >= (int)CR_BACKUP_CHUNK_BYTES, "for the buffer");

static enum cr_err out_of_memory(const struct copy *copy)
{
    return cr_store_fail(copy->failure, CR_ERR_FULL, "out of memory");
}

/* ---- chunks ---- */

static bool has_chunk(const struct copy *copy, const struct cr_hash *digest, uint64_t count)
{
    struct stat status;
    return fstatat(copy->chunks, cr_chunk_name(digest).text, &status, 0) == 0 &&
           (uint64_t)status.st_size == count;
}

/* A chunk gets its name when it is durable. */
static enum cr_err put_chunk(struct copy *copy, const uint8_t *bytes, size_t count,
                             struct cr_hash *digest)
{
    *digest = cr_hash_of(bytes, count);
    if (has_chunk(copy, digest, count)) return CR_OK;
    const int fd =
        openat(copy->chunks, ".creto-new", O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    const bool done =
        fd >= 0 && cr_files_write(copy->io, fd, bytes, count, 0) && cr_files_sync(copy->io, fd) &&
        renameat(copy->chunks, ".creto-new", copy->chunks, cr_chunk_name(digest).text) == 0;
    const int error = errno;
    if (fd >= 0) close(fd);
    if (!done) (void)unlinkat(copy->chunks, ".creto-new", 0); /* it may have filled the disk */
    errno = error;
    if (!done) return cr_store_fail_errno(copy->failure, "write to the backup", copy->folder);
    copy->new_bytes += count;
    return CR_OK;
}

static enum cr_err put_chunks(struct copy *copy, const uint8_t *bytes, struct cr_backup_file *file)
{
    enum cr_err err = CR_OK;
    for (uint64_t i = 0; err == CR_OK && i < cr_backup_chunks(file); i++) {
        const uint64_t at = i * CR_BACKUP_CHUNK_BYTES;
        err = put_chunk(copy, bytes + at, cr_min(file->bytes - at, CR_BACKUP_CHUNK_BYTES),
                        &file->chunks[i]);
    }
    return err;
}

/* ---- files ---- */

static uint64_t modified_ns(const struct stat *status)
{
    return (uint64_t)status->st_mtim.tv_sec * 1000000000 + (uint64_t)status->st_mtim.tv_nsec;
}

static int compare_names(const void *a, const void *b)
{
    const struct cr_backup_file *first = a, *second = b;
    return strcmp(first->name, second->name);
}

static void sort_files(struct cr_backup *backup)
{
    if (backup->files_count > 0)
        qsort(backup->files, backup->files_count, sizeof *backup->files, compare_names);
}

static const struct cr_backup_file *find_file(const struct cr_backup *backup, const char *name)
{
    struct cr_backup_file wanted = {0};
    (void)snprintf(wanted.name, sizeof wanted.name, "%s", name);
    if (backup == NULL || backup->files_count == 0) return NULL;
    return bsearch(&wanted, backup->files, backup->files_count, sizeof wanted, compare_names);
}

/* Reuses a file that was copied before and has not changed since. False: copy it. */
static bool take_over(struct copy *copy, const char *name, const struct stat *status)
{
    const struct cr_backup_file *old = find_file(copy->repeated, name);
    if (old == NULL) old = find_file(copy->older, name);
    if (old == NULL || old->modified_ns != modified_ns(status)) return false;
    for (uint64_t i = 0; i < cr_backup_chunks(old); i++) {
        const uint64_t left = old->bytes - i * CR_BACKUP_CHUNK_BYTES;
        if (!has_chunk(copy, &old->chunks[i], cr_min(left, CR_BACKUP_CHUNK_BYTES))) return false;
    }
    struct cr_backup_file *file = cr_backup_add(copy->out, name, old->bytes);
    if (file == NULL) return false;
    memcpy(file->chunks, old->chunks, cr_backup_chunks(old) * sizeof *old->chunks);
    file->modified_ns = old->modified_ns;
    file->commit = old->commit;
    return true;
}

static enum cr_err copy_content(struct copy *copy, int fd, const struct cr_backup_file *file)
{
    enum cr_err err = CR_OK;
    for (uint64_t i = 0; err == CR_OK && i < cr_backup_chunks(file); i++) {
        const uint64_t at = i * CR_BACKUP_CHUNK_BYTES;
        const size_t count = cr_min(file->bytes - at, CR_BACKUP_CHUNK_BYTES);
        const ssize_t got = cr_files_read(copy->io, fd, copy->buffer, count, at);
        if (got < 0) return cr_store_fail_errno(copy->failure, "read files in", copy->path);
        if ((size_t)got < count) {
            return cr_store_fail(copy->failure, CR_ERR_BUSY,
                                 "'%s/%s' became shorter while it was read: try again", copy->path,
                                 file->name);
        }
        err = put_chunk(copy, copy->buffer, count, &file->chunks[i]);
    }
    return err;
}

static enum cr_err copy_open_file(struct copy *copy, int fd, const char *name, bool is_final)
{
    struct stat status;
    if (fstat(fd, &status) != 0)
        return cr_store_fail_errno(copy->failure, "read files in", copy->path);
    if (is_final && take_over(copy, name, &status)) return CR_OK;
    struct cr_backup_file *file = cr_backup_add(copy->out, name, (uint64_t)status.st_size);
    if (file == NULL) return out_of_memory(copy);
    if (is_final) file->modified_ns = modified_ns(&status);
    return copy_content(copy, fd, file);
}

/* Copies as many bytes as the file has when it is opened. `is_final`: it never changes again.
 * CR_ERR_NOT_FOUND: the node has deleted it. */
static enum cr_err copy_file(struct copy *copy, const char *name, bool is_final)
{
    const int fd = openat(copy->data, name, O_RDONLY | O_CLOEXEC);
    if (fd < 0 && errno == ENOENT) return CR_ERR_NOT_FOUND;
    if (fd < 0) return cr_store_fail_errno(copy->failure, "read files in", copy->path);
    const enum cr_err err = copy_open_file(copy, fd, name, is_final);
    close(fd);
    return err;
}

/* ---- the log ---- */

enum { SEGMENT_PATH_BYTES = CR_SEGMENT_NAME_BYTES + 4 };

static void segment_path(uint32_t index, char path[SEGMENT_PATH_BYTES])
{
    char name[CR_SEGMENT_NAME_BYTES];
    cr_segment_name(index, name);
    (void)snprintf(path, SEGMENT_PATH_BYTES, "log/%s", name);
}

static enum cr_err refuse_log(const struct copy *copy, uint32_t index)
{
    return cr_store_fail(
        copy->failure, CR_ERR_CORRUPT,
        "segment %" PRIu32 " of the log in '%s' is damaged: repair the node first "
        "(docs/guides/incidents.md, \"Lost disk, restored backup\"); the backup before "
        "this one is unchanged",
        index, copy->path);
}

/* Reads at most `count` bytes of a segment; *got is 0 if there is no such file. */
static enum cr_err read_segment(const struct copy *copy, uint32_t index, size_t count, size_t *got,
                                struct stat *status)
{
    char path[SEGMENT_PATH_BYTES];
    segment_path(index, path);
    const int fd = openat(copy->data, path, O_RDONLY | O_CLOEXEC);
    *got = 0;
    if (fd < 0 && errno == ENOENT) return CR_OK;
    const ssize_t read = fd >= 0 && fstat(fd, status) == 0
                             ? cr_files_read(copy->io, fd, copy->buffer, count, 0)
                             : -1;
    const int error = errno;
    if (fd >= 0) close(fd);
    errno = error;
    if (read < 0) return cr_store_fail_errno(copy->failure, "read the log in", copy->path);
    *got = (size_t)read;
    return CR_OK;
}

/* Number of the first record in a segment; 0: the log ends before it. */
static enum cr_err first_record(const struct copy *copy, uint32_t index, uint64_t *first)
{
    struct stat status;
    struct cr_segment_header header;
    size_t got = 0;
    *first = 0;
    const enum cr_err err = read_segment(copy, index, CR_SEGMENT_HEADER_BYTES, &got, &status);
    if (err != CR_OK || got < CR_SEGMENT_HEADER_BYTES) return err;
    switch (cr_segment_header_decode(copy->buffer, &header)) {
    case CR_SEGMENT_EMPTY: return CR_OK;
    case CR_SEGMENT_BAD: return refuse_log(copy, index);
    case CR_SEGMENT_NEWER:
        return cr_store_fail(copy->failure, CR_ERR_VERSION,
                             "the log in '%s' was written by a newer program", copy->path);
    case CR_SEGMENT_VALID: break;
    }
    if (!cr_hash_equal(&header.genesis_id, &copy->out->genesis_id)) {
        return cr_store_fail(copy->failure, CR_ERR_MISMATCH,
                             "the log in '%s' belongs to another chain than the genesis file",
                             copy->path);
    }
    *first = header.first_sequence;
    return CR_OK;
}

/* The newest commit among the records, which are valid. */
static uint64_t newest_commit(const uint8_t *segment, uint32_t end)
{
    uint64_t newest = 0;
    for (uint32_t at = CR_SEGMENT_HEADER_BYTES; at < end;) {
        struct cr_record_header header;
        struct cr_commit_record record;
        struct cr_commit_view commit;
        CR_ASSERT(cr_record_decode(segment + at, &header)); /* the scan has read it */
        const uint8_t *body = segment + at + CR_RECORD_HEADER_BYTES;
        if (header.kind == CR_LOG_COMMIT &&
            cr_commit_record_open(body, header.bytes, &record, &commit) == CR_OK)
            newest = commit.head.index;
        at += CR_RECORD_HEADER_BYTES + header.bytes;
    }
    return newest;
}

/* Copies a segment up to its last valid record. `next`: number of the first record of the segment
 * after it, which proves that this one is complete; 0: there is none. */
static enum cr_err copy_segment(struct copy *copy, uint32_t index, uint64_t first, uint64_t next)
{
    char path[SEGMENT_PATH_BYTES];
    struct stat status = {0};
    size_t got = 0;
    segment_path(index, path);
    if (next != 0 && fstatat(copy->data, path, &status, 0) == 0 && take_over(copy, path, &status))
        return CR_OK;
    const enum cr_err err = read_segment(copy, index, CR_LOG_SEGMENT_BYTES, &got, &status);
    if (err != CR_OK) return err;
    if (got < CR_SEGMENT_HEADER_BYTES) return refuse_log(copy, index);
    const struct cr_hasher hasher = cr_record_hasher(&copy->out->genesis_id);
    const struct cr_segment_scan scan = cr_segment_scan(&hasher, copy->buffer, got, first);
    if (next != 0 && scan.sequence_next != next) return refuse_log(copy, index);
    struct cr_backup_file *file = cr_backup_add(copy->out, path, scan.end);
    if (file == NULL) return out_of_memory(copy);
    if (next != 0) file->modified_ns = modified_ns(&status);
    file->commit = newest_commit(copy->buffer, scan.end);
    return put_chunks(copy, copy->buffer, file);
}

static enum cr_err read_floor(const struct copy *copy, struct cr_log_floor *out)
{
    *out = (struct cr_log_floor){.commit = 0};
    const int folder = openat(copy->data, "log", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (folder < 0 && errno == ENOENT) return CR_OK;
    if (folder < 0) return cr_store_fail_errno(copy->failure, "read the log in", copy->path);
    const enum cr_err err = cr_log_floor_read(copy->io, folder, &copy->out->genesis_id, out);
    close(folder);
    if (err == CR_OK) return err;
    return cr_store_fail(copy->failure, err, "cannot use '%s/log/" CR_LOG_FLOOR_NAME "': %s",
                         copy->path, cr_err_text(err));
}

/* CR_ERR_BUSY: it has risen meanwhile. */
static enum cr_err copy_floor(struct copy *copy)
{
    struct cr_log_floor after;
    enum cr_err err = read_floor(copy, &copy->floor);
    if (err != CR_OK || copy->floor.commit == 0) return err;
    err = copy_file(copy, "log/" CR_LOG_FLOOR_NAME, false);
    if (err == CR_OK) err = read_floor(copy, &after);
    if (err != CR_OK) return err;
    copy->out->files[copy->out->files_count - 1].commit = after.commit;
    return after.commit == copy->floor.commit ? CR_OK : CR_ERR_BUSY;
}

/* Before anything is copied: it may be the wrong folder. */
static enum cr_err find_log(struct copy *copy)
{
    uint64_t first;
    enum cr_err err = first_record(copy, 0, &first);
    if (err == CR_OK) err = read_floor(copy, &copy->floor);
    if (err != CR_OK || first != 0 || copy->floor.commit > 0) return err;
    return cr_store_fail(copy->failure, CR_ERR_NOT_FOUND,
                         "there is no log in '%s': this node has never run, or its disk is not "
                         "mounted",
                         copy->path);
}

/* CR_ERR_BUSY: a segment was pruned before it was copied. That looks like damage or the end. */
static enum cr_err copy_log(struct copy *copy)
{
    struct cr_log_floor after;
    uint32_t index = copy->floor.position.segment;
    uint64_t first, next = 0;
    enum cr_err err = first_record(copy, index, &first);
    if (err == CR_OK && first == 0) err = refuse_log(copy, index);
    for (; err == CR_OK; index++, first = next) {
        err = first_record(copy, index + 1, &next);
        if (err == CR_OK) err = copy_segment(copy, index, first, next);
        if (err != CR_OK || next == 0) break;
    }
    const enum cr_err read = read_floor(copy, &after);
    if (read != CR_OK) return read;
    return after.position.segment > index ? CR_ERR_BUSY : err;
}

/* ---- the state ---- */

/* Whether a name is hexadecimal numbers plus the suffix `end`, like all of the node's files. */
static bool has_end(const char *name, const char *end)
{
    const size_t count = strspn(name, "0123456789abcdef-");
    return count > 0 && strcmp(name + count, end) == 0;
}

/* Lists the files of the node in `folder` whose names have the suffix `end`. */
static enum cr_err list_files(const struct copy *copy, const char *folder, const char *end,
                              struct cr_backup *list)
{
    const int fd = openat(copy->data, folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0 && errno == ENOENT) return CR_OK;
    DIR *entries = fd < 0 ? NULL : fdopendir(fd);
    const struct dirent *entry;
    if (entries == NULL) {
        if (fd >= 0) close(fd);
        return cr_store_fail_errno(copy->failure, "read folders in", copy->path);
    }
    enum cr_err err = CR_OK;
    while (err == CR_OK && (entry = readdir(entries)) != NULL) {
        char name[CR_BACKUP_NAME_BYTES];
        if (!has_end(entry->d_name, end) ||
            snprintf(name, sizeof name, "%s/%s", folder, entry->d_name) >= (int)sizeof name)
            continue;
        if (cr_backup_add(list, name, 0) == NULL) err = out_of_memory(copy);
    }
    closedir(entries);
    sort_files(list);
    return err;
}

/* Lists the state files that start-up reads besides the entries. The list changes when the node
 * saves its index, or writes or merges runs. */
static enum cr_err list_index(const struct copy *copy, struct cr_backup *saves,
                              struct cr_backup *runs)
{
    const enum cr_err err = list_files(copy, "state", ".tree", saves);
    return err == CR_OK ? list_files(copy, "state/history", ".run", runs) : err;
}

static bool are_equal(const struct cr_backup *a, const struct cr_backup *b)
{
    if (a->files_count != b->files_count) return false;
    for (uint32_t i = 0; i < a->files_count; i++)
        if (strcmp(a->files[i].name, b->files[i].name) != 0) return false;
    return true;
}

/* Copies the entry files; the newest may still grow. A file that is deleted meanwhile has no entry
 * that the newest save refers to. */
static enum cr_err copy_entries(struct copy *copy)
{
    struct cr_backup entries = {0};
    enum cr_err err = list_files(copy, "state", ".dat", &entries);
    for (uint32_t i = 0; err == CR_OK && i < entries.files_count; i++) {
        err = copy_file(copy, entries.files[i].name, i + 1 < entries.files_count);
        if (err == CR_ERR_NOT_FOUND) err = CR_OK;
    }
    cr_backup_free(&entries);
    return err;
}

/* Peers fetch the state of a restored node from its snapshots. */
static enum cr_err copy_snapshots(struct copy *copy)
{
    struct cr_backup snapshots = {0};
    enum cr_err err = list_files(copy, "state", ".snapshot", &snapshots);
    for (uint32_t i = 0; err == CR_OK && i < snapshots.files_count; i++)
        err = copy_file(copy, snapshots.files[i].name, true);
    cr_backup_free(&snapshots);
    return err;
}

static uint64_t newest_save(const struct cr_backup *saves)
{
    return strtoull(saves->files[saves->files_count - 1].name + strlen("state/"), NULL, 16);
}

/* CR_ERR_NOT_FOUND: there is no saved state that the log continues. CR_ERR_BUSY: it has changed
 * meanwhile. */
static enum cr_err try_state(struct copy *copy)
{
    struct cr_backup saves = {0}, runs = {0}, saves_after = {0}, runs_after = {0};
    enum cr_err err = list_index(copy, &saves, &runs);
    const bool is_condemned = faccessat(copy->data, "state/condemned", F_OK, 0) == 0;
    const bool none = err == CR_OK && (saves.files_count == 0 || is_condemned);
    if (err == CR_OK && !none) err = copy_file(copy, saves.files[saves.files_count - 1].name, true);
    if (err == CR_OK && !none) err = copy_snapshots(copy);
    if (err == CR_OK && !none) err = copy_entries(copy);
    for (uint32_t i = 0; err == CR_OK && !none && i < runs.files_count; i++)
        err = copy_file(copy, runs.files[i].name, true);
    if (err == CR_OK && !none) err = copy_floor(copy);
    if (err == CR_OK && !none) err = list_index(copy, &saves_after, &runs_after);
    if (err == CR_ERR_NOT_FOUND ||
        (err == CR_OK && !none &&
         (!are_equal(&saves, &saves_after) || !are_equal(&runs, &runs_after))))
        err = CR_ERR_BUSY;
    if (err == CR_OK && !none && newest_save(&saves) < copy->floor.commit) err = CR_ERR_NOT_FOUND;
    cr_backup_free(&saves);
    cr_backup_free(&runs);
    cr_backup_free(&saves_after);
    cr_backup_free(&runs_after);
    return none ? CR_ERR_NOT_FOUND : err;
}

/* ---- all of it ---- */

/* A state follows from a whole log, but not from a pruned one. `why`: the error of try_state. */
static enum cr_err omit_state(struct copy *copy, enum cr_err why)
{
    cr_backup_free(copy->out);
    const enum cr_err err = read_floor(copy, &copy->floor);
    if (err != CR_OK || copy->floor.commit == 0) return err;
    return cr_store_fail(copy->failure, why,
                         "the log in '%s' is pruned, and there is no usable state: try again "
                         "when the node is ready; the backup before this one is unchanged",
                         copy->path);
}

static enum cr_err try_files(struct copy *copy, bool is_last)
{
    enum cr_err err = try_state(copy);
    if (err == CR_ERR_NOT_FOUND || (err == CR_ERR_BUSY && is_last)) err = omit_state(copy, err);
    if (err != CR_OK) return err;
    err = copy_file(copy, "epochs", false);
    if (err == CR_ERR_NOT_FOUND) err = CR_OK; /* still in the first epoch */
    return err == CR_OK ? copy_log(copy) : err;
}

/* Each attempt copies only what has changed since the one before. */
static enum cr_err copy_files(struct copy *copy)
{
    enum { ATTEMPTS = 8 };
    struct cr_backup repeated = {0};
    enum cr_err err = CR_ERR_BUSY;
    copy->repeated = &repeated;
    for (uint32_t i = 0; err == CR_ERR_BUSY && i < ATTEMPTS; i++) {
        const struct cr_hash genesis_id = copy->out->genesis_id;
        cr_backup_free(&repeated);
        repeated = *copy->out;
        sort_files(&repeated);
        *copy->out = (struct cr_backup){.genesis_id = genesis_id};
        err = try_files(copy, i + 1 == ATTEMPTS);
    }
    copy->repeated = NULL;
    cr_backup_free(&repeated);
    if (err != CR_ERR_BUSY) return err;
    return cr_store_fail(copy->failure, err,
                         "the files in '%s' change faster than they are copied: try again, "
                         "or stop the node first; the backup before this one is unchanged",
                         copy->path);
}

static enum cr_err open_folders(struct copy *copy)
{
    copy->data = open(copy->path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (copy->data < 0) return cr_store_fail_errno(copy->failure, "open folder", copy->path);
    const int folder = open(copy->folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    const bool made =
        folder >= 0 && (mkdirat(folder, CR_BACKUP_CHUNKS, 0700) == 0 || errno == EEXIST);
    if (made) copy->chunks = openat(folder, CR_BACKUP_CHUNKS, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    const int error = errno;
    if (folder >= 0) close(folder);
    errno = error;
    if (copy->chunks >= 0) return CR_OK;
    return cr_store_fail_errno(copy->failure, "write to the backup", copy->folder);
}

/* A node that has lost its log and fetches it again must not replace a backup that has more. */
static enum cr_err compare_commits(const struct copy *copy)
{
    const uint64_t newest = cr_backup_commit(copy->out), older = cr_backup_commit(copy->older);
    if (newest >= older) return CR_OK;
    return cr_store_fail(copy->failure, CR_ERR_EXISTS,
                         "the backup in '%s' has commits up to %" PRIu64 ", but '%s' only up to "
                         "%" PRIu64 ": the backup stays as it is; try again when the node has "
                         "caught up, or use another folder",
                         copy->folder, older, copy->path, newest);
}

static enum cr_err copy_all(struct copy *copy)
{
    enum cr_err err = find_log(copy);
    if (err == CR_OK) err = copy_files(copy);
    if (err == CR_OK) err = compare_commits(copy);
    if (err != CR_OK || cr_files_sync_folder(copy->io, copy->chunks)) return err;
    return cr_store_fail_errno(copy->failure, "write to the backup", copy->folder);
}

enum cr_err cr_backup_create(const struct cr_files *io, const char *data, const char *folder,
                             const struct cr_backup *older, struct cr_backup *out,
                             uint64_t *new_bytes, struct cr_store_failure *failure)
{
    struct copy copy = {.io = io,
                        .path = data,
                        .folder = folder,
                        .data = -1,
                        .chunks = -1,
                        .older = older,
                        .out = out,
                        .buffer = malloc(CR_LOG_SEGMENT_BYTES),
                        .failure = failure};
    enum cr_err err = copy.buffer == NULL ? out_of_memory(&copy) : open_folders(&copy);
    if (err == CR_OK) err = copy_all(&copy);
    sort_files(out);
    if (copy.data >= 0) close(copy.data);
    if (copy.chunks >= 0) close(copy.chunks);
    free(copy.buffer);
    *new_bytes = copy.new_bytes;
    return err;
}
