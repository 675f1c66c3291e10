/* SPDX-License-Identifier: Apache-2.0 */
/* copy.h: the steps of cr_backup_create. They take no lock at the node and change nothing there. */
#ifndef CR_STORE_BACKUP_COPY_H
#define CR_STORE_BACKUP_COPY_H

#include <sys/stat.h>

#include "store/backup/backup_internal.h"

struct cr_copy {
    struct cr_backup_job *job;
    int data;
    const struct cr_backup *older;
    const struct cr_backup *repeated; /* files from the attempt before this one */
    struct cr_backup *out;
    uint64_t older_bytes;
    bool rereads_state;             /* none of its files is taken over from `older` */
    struct cr_log_floor floor;      /* of the copy */
    bool trims;                     /* it may be above that of the node */
    struct cr_commit_range trimmed; /* the commits between the two */
    bool needs_whole_log;           /* no intact pieces have these */
    uint64_t certificates_bytes;    /* of the node's `epochs`, before its log was read */
    uint64_t
        damaged_until; /* up to this commit the log of `older` may have what the copy has lost */
    struct cr_ledger_head head; /* of the saved state, once it is checked */
};

static inline uint64_t cr_modified_ns(const struct stat *status)
{
    return (uint64_t)status->st_mtim.tv_sec * 1000000000 + (uint64_t)status->st_mtim.tv_nsec;
}

/* ---- copy_file.c ---- */

enum cr_err cr_copy_cannot_read(const struct cr_copy *copy); /* the node; errno says why */
/* Whether this backup reads a chunk or piece that it takes over. All of that kind have `bytes`. */
bool cr_copy_rereads(const struct cr_copy *copy, const struct cr_hash *id, uint64_t bytes);
/* Whether the state is checked only as far as it differs from that of `older`. */
bool cr_copy_relies_on_older(const struct cr_copy *copy);
/* Whether the chunks of a file of `older` are there, and intact as far as they are read. */
bool cr_copy_has_chunks(const struct cr_copy *copy, const struct cr_backup_file *file,
                        bool reads_all);
/* Reuses a file that was copied before and has not changed since. False: copy it. */
bool cr_copy_take_over(struct cr_copy *copy, const char *name, const struct stat *status);
/* Copies as many bytes as the file has when it is opened. `is_final`: its time or its size
 * shows any later change.
 * CR_ERR_NOT_FOUND: the node has deleted it. */
CR_MUST_CHECK enum cr_err cr_copy_file(struct cr_copy *copy, const char *name, bool is_final);
/* Lists the files of the node in `folder` whose names have the suffix `end`. */
CR_MUST_CHECK enum cr_err cr_copy_list(const struct cr_copy *copy, const char *folder,
                                       const char *end, struct cr_backup *list);

/* ---- copy_log.c. CR_ERR_BUSY: the node has pruned it meanwhile ---- */

/* Before anything is copied: it may be the wrong folder. Sets `floor`. */
CR_MUST_CHECK enum cr_err cr_copy_find_log(struct cr_copy *copy);
CR_MUST_CHECK enum cr_err cr_copy_floor(struct cr_copy *copy);
CR_MUST_CHECK enum cr_err cr_copy_log(struct cr_copy *copy);
/* In the log of the node. out->index stays 0 if it is not there. */
CR_MUST_CHECK enum cr_err cr_copy_find_commit(const struct cr_copy *copy, uint64_t index,
                                              struct cr_backup_commit *out);
/* Refuses damage in the part of the log that a start reads, and reports the rest. */
CR_MUST_CHECK enum cr_err cr_copy_check_log(struct cr_copy *copy);

/* ---- copy_floor.c, copy_epochs.c, copy_history.c ---- */

/* Between the state and the log. */
CR_MUST_CHECK enum cr_err cr_copy_raise_floor(struct cr_copy *copy);
/* After the log. */
CR_MUST_CHECK enum cr_err cr_copy_epochs(struct cr_copy *copy);
/* The last step. CR_ERR_EXISTS: the copy must not replace `older`. */
CR_MUST_CHECK enum cr_err cr_copy_history(struct cr_copy *copy);

#endif
