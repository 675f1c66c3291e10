/* SPDX-License-Identifier: Apache-2.0 */
#include "repair/job.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>

void cr_repair_fail(struct cr_repair_job *job, enum cr_err err, const char *format, ...)
{
    CR_ASSERT(err != CR_OK);
    if (!cr_repair_ok(job)) return;
    va_list list;
    va_start(list, format);
    (void)vsnprintf(job->failure.text, sizeof job->failure.text, format, list);
    va_end(list);
    job->failure.err = err;
}

void cr_repair_fail_disk(struct cr_repair_job *job, const char *what, const char *path)
{
    cr_repair_fail(job, CR_ERR_UNAVAILABLE,
                   "cannot %s %s: %s; remove the cause, and run this again", what, path,
                   strerror(errno));
}

void cr_repair_fail_errno(struct cr_repair_job *job, const char *what, const char *path)
{
    cr_repair_fail(job, cr_path_error(errno), "cannot %s %s: %s", what, path, strerror(errno));
}

void cr_repair_check_read(struct cr_repair_job *job, int error, enum cr_err err, const char *path)
{
    errno = error;
    if (error == EACCES) cr_repair_fail_errno(job, "read", path);
    if (error != 0) cr_repair_fail_disk(job, "read", path);
    if (err == CR_ERR_FULL) cr_repair_fail(job, err, "out of memory");
    if (err == CR_ERR_VERSION)
        cr_repair_fail(job, err, "%s was written by a newer program: use that one", path);
}

void cr_repair_warn(const struct cr_repair_job *job, const char *format, ...)
{
    char text[sizeof job->failure.text];
    va_list list;
    va_start(list, format);
    (void)vsnprintf(text, sizeof text, format, list);
    va_end(list);
    if (cr_repair_ok(job)) job->report(text);
}

/* ---- paths ---- */

struct cr_repair_path cr_repair_path(const char *format, ...)
{
    struct cr_repair_path path;
    va_list list;
    va_start(list, format);
    (void)vsnprintf(path.text, sizeof path.text, format, list);
    va_end(list);
    return path;
}

struct cr_repair_path cr_repair_in_data(const struct cr_repair_job *job, const char *name)
{
    return cr_repair_path("%s/%s", job->config->data, name);
}

struct cr_repair_path cr_repair_in_keys(const struct cr_repair_job *job, const char *name)
{
    return cr_repair_path("%s/%s", job->config->keys, name);
}

/* ---- questions ---- */

bool cr_repair_status(struct cr_repair_job *job, const char *path, struct stat *out, int flags)
{
    if (!cr_repair_ok(job)) return false;
    if (job->io->status(job->io->context, path, out, flags) == 0) return true;
    if (errno == EACCES)
        cr_repair_fail_errno(job, "look for", path);
    else if (errno != ENOENT && errno != ENOTDIR)
        cr_repair_fail_disk(job, "look for", path);
    return false;
}

bool cr_repair_has(struct cr_repair_job *job, const char *path)
{
    return cr_repair_status(job, path, &(struct stat){0}, AT_SYMLINK_NOFOLLOW);
}

bool cr_repair_is_same_file(struct cr_repair_job *job, const char *path, const char *other)
{
    struct stat a, b;
    return cr_repair_status(job, path, &a, 0) && cr_repair_status(job, other, &b, 0) &&
           a.st_ino == b.st_ino && a.st_dev == b.st_dev;
}

void cr_repair_list(struct cr_repair_job *job, const char *path, cr_files_each *each,
                    void *argument)
{
    if (!cr_repair_ok(job)) return;
    const int folder = cr_files_open(job->io, CR_NO_FOLDER, path, O_RDONLY | O_DIRECTORY);
    const bool is_listed = folder < 0 ? cr_files_is_absent(job->io, path)
                                      : cr_files_list(job->io, folder, each, argument);
    if (!is_listed) cr_repair_fail_disk(job, "list", path);
    if (folder >= 0) cr_files_close(job->io, folder);
}

void cr_repair_list_part(struct cr_repair_job *job, enum cr_part part, cr_files_each *each,
                         void *argument)
{
    if (!cr_repair_ok(job) || cr_part_list(job->io, job->config->data, part, each, argument))
        return;
    cr_repair_fail(job, CR_ERR_UNAVAILABLE, "cannot list the %s in %s: %s; is its disk mounted?",
                   cr_part_name(part), job->config->data, strerror(errno));
}

static bool note_file(void *found, const char *name)
{
    (void)name;
    *(bool *)found = true;
    return false;
}

bool cr_repair_has_part(struct cr_repair_job *job, enum cr_part part)
{
    bool found = false;
    cr_repair_list_part(job, part, note_file, &found);
    return found;
}

bool cr_repair_may_be_unmounted(struct cr_repair_job *job, enum cr_part part)
{
    const struct cr_repair_path folder = cr_repair_in_data(job, cr_part_name(part));
    bool found = false;
    if (part > CR_PART_HISTORY || !cr_repair_has(job, folder.text)) return false;
    cr_repair_list(job, folder.text, note_file, &found);
    return !found;
}

/* ---- changes ---- */

void cr_repair_write(struct cr_repair_job *job, const char *path, const void *bytes, size_t count,
                     bool is_secret)
{
    if (cr_repair_ok(job) && !cr_repair_save(job->io, path, bytes, count, is_secret))
        cr_repair_fail_errno(job, "write", path);
}

void cr_repair_rename(struct cr_repair_job *job, const char *from, const char *to)
{
    if (cr_repair_ok(job) && job->io->rename(job->io->context, CR_NO_FOLDER, from, to) != 0)
        cr_repair_fail_disk(job, "rename", from);
}

void cr_repair_remove(struct cr_repair_job *job, const char *path)
{
    if (cr_repair_ok(job) && !cr_files_remove(job->io, CR_NO_FOLDER, path) && errno != ENOENT)
        cr_repair_fail_disk(job, "remove", path);
}

void cr_repair_sync_parent(struct cr_repair_job *job, const char *path)
{
    if (cr_repair_ok(job) && !cr_files_sync_parent(job->io, path) && errno != ENOENT)
        cr_repair_fail_disk(job, "sync the folder of", path);
}

/* ---- without a job ---- */

struct source {
    const struct cr_files *io;
    int fd;
};

static ssize_t read_source(void *context, void *bytes, size_t count, size_t offset)
{
    const struct source *source = context;
    return source->io->read(source->io->context, source->fd, bytes, count, offset);
}

bool cr_repair_load_text(const struct cr_files *io, const char *path, size_t bytes_max,
                         struct cr_text_file *out)
{
    struct source source = {io, cr_files_open(io, CR_NO_FOLDER, path, O_RDONLY | O_NONBLOCK)};
    if (source.fd < 0) return false;
    const bool is_read = cr_text_file_read_from(read_source, &source, bytes_max, out);
    cr_files_close(io, source.fd);
    return is_read;
}

bool cr_repair_save(const struct cr_files *io, const char *path, const void *bytes, size_t count,
                    bool is_secret)
{
    const struct cr_repair_path temporary = cr_repair_path("%s.creto-copy", path);
    if (!cr_files_remove(io, CR_NO_FOLDER, temporary.text) && errno != ENOENT) return false;
    return cr_files_replace(io, path, temporary.text, bytes, count, is_secret);
}
