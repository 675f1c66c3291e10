/* SPDX-License-Identifier: Apache-2.0 */
/* job.h: one task on the files of a node, and the disk calls that all tasks share.
 *
 * A job keeps its first failure, and from then on changes nothing on the disk. So a question that
 * the disk could not answer never leads to a move or a deletion. What a function of this layer
 * returns counts only if the job has not failed.
 *
 * CR_ERR_UNAVAILABLE means that the disk has refused a call; the task can be repeated when the
 * cause is removed. A job borrows all that it points to, and belongs to one thread. */
#ifndef CR_REPAIR_JOB_H
#define CR_REPAIR_JOB_H

#include <limits.h>

#include "config/path.h"
#include "config/text_file.h"
#include "crypto/mldsa.h"
#include "store/repair/parts.h"

struct cr_repair_job {
    const struct cr_files *io;
    const struct cr_config *config;
    void (*report)(const char *text); /* a warning that does not end the task */

    /* The caller opens secret keys, because it may have to ask for a passphrase. */
    void *context;
    /* Without asking. The errors are those of cr_secret_key_load. */
    enum cr_err (*check_secret)(void *context, const char *path);
    /* Also of a file that refers to a signer. False ends the job with CR_ERR_CRYPTO. */
    bool (*read_public_key)(void *context, const char *path, struct cr_public_key *out);

    struct cr_store_failure failure;
};

static inline bool cr_repair_ok(const struct cr_repair_job *job)
{
    return job->failure.err == CR_OK;
}

__attribute__((format(printf, 3, 4))) void cr_repair_fail(struct cr_repair_job *job,
                                                          enum cr_err err, const char *format, ...);
/* "cannot <what> <path>: <errno in words>", as CR_ERR_UNAVAILABLE. */
void cr_repair_fail_disk(struct cr_repair_job *job, const char *what, const char *path);
/* The same, as the error that errno stands for. */
void cr_repair_fail_errno(struct cr_repair_job *job, const char *what, const char *path);
/* After a reader of `path` has returned `err`: fails unless that is a verdict on the file's bytes.
 * `error` is an errno that the disk has given meanwhile, or 0. */
void cr_repair_check_read(struct cr_repair_job *job, int error, enum cr_err err, const char *path);
__attribute__((format(printf, 2, 3))) void cr_repair_warn(const struct cr_repair_job *job,
                                                          const char *format, ...);

/* ---- paths ---- */

struct cr_repair_path {
    char text[PATH_MAX + 1]; /* a cut path is too long to be opened */
};

__attribute__((format(printf, 1, 2))) struct cr_repair_path cr_repair_path(const char *format, ...);
struct cr_repair_path cr_repair_in_data(const struct cr_repair_job *job, const char *name);
struct cr_repair_path cr_repair_in_keys(const struct cr_repair_job *job, const char *name);

/* ---- questions ---- */

/* Whether the name exists. `flags` are those of fstatat. */
bool cr_repair_status(struct cr_repair_job *job, const char *path, struct stat *out, int flags);
/* The same without following a link. */
bool cr_repair_has(struct cr_repair_job *job, const char *path);
bool cr_repair_is_same_file(struct cr_repair_job *job, const char *path, const char *other);
/* A missing folder counts as empty. */
void cr_repair_list(struct cr_repair_job *job, const char *path, cr_files_each *each,
                    void *argument);
void cr_repair_list_part(struct cr_repair_job *job, enum cr_part part, cr_files_each *each,
                         void *argument);
bool cr_repair_has_part(struct cr_repair_job *job, enum cr_part part);
/* Whether the part has a folder with nothing at all in it, as a mount point without its disk. */
bool cr_repair_may_be_unmounted(struct cr_repair_job *job, enum cr_part part);

/* ---- changes ---- */

/* Durably writes a file, or replaces it as a whole. */
void cr_repair_write(struct cr_repair_job *job, const char *path, const void *bytes, size_t count,
                     bool is_secret);
/* These two do not sync. A missing file needs no removal. */
void cr_repair_rename(struct cr_repair_job *job, const char *from, const char *to);
void cr_repair_remove(struct cr_repair_job *job, const char *path);
/* Syncs the folder that holds `path`, if there is such a folder. */
void cr_repair_sync_parent(struct cr_repair_job *job, const char *path);

/* ---- without a job. False: errno says why ---- */

/* Like cr_text_file_open. */
CR_MUST_CHECK bool cr_repair_load_text(const struct cr_files *io, const char *path,
                                       size_t bytes_max, struct cr_text_file *out);
/* Like cr_repair_write. A crash may leave PATH.creto-copy, which the next call removes. */
CR_MUST_CHECK bool cr_repair_save(const struct cr_files *io, const char *path, const void *bytes,
                                  size_t count, bool is_secret);

#endif
