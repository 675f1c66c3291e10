/* SPDX-License-Identifier: Apache-2.0 */
/* records_internal.h: what the files of a repair of records share.
 *
 * CR_ERR_NOT_FOUND: there is no copy. CR_ERR_BUSY: too few peers have answered to know that. Other
 * errors are explained in job->failure. */
#ifndef CR_STORE_REPAIR_RECORDS_INTERNAL_H
#define CR_STORE_REPAIR_RECORDS_INTERNAL_H

#include "store/repair/records.h"
#include "wire/commit_record.h"

enum { CR_RECORDS_BYTES = CR_RECORD_HEADER_BYTES + CR_LOG_RECORD_BYTES_MAX };

struct cr_records {
    struct cr_records_job *job;
    struct cr_log_floor floor;
    struct cr_ledger_head head;
    uint64_t settled; /* records before this one are below the horizon of the head */
    struct cr_authors silent, forgers; /* they are not asked again */
    bool awaits_peers;                 /* too few have answered for some record */
    enum cr_err state_err;             /* of the first read that has failed */
    struct cr_vertex vertex;
    struct cr_log_patch fetched; /* in `fetched_bytes` */
    uint8_t fetched_bytes[CR_RECORDS_BYTES], remains[CR_RECORDS_BYTES], record[CR_RECORDS_BYTES];
};

static inline bool cr_records_is_failure(enum cr_err err)
{
    return err != CR_OK && err != CR_ERR_NOT_FOUND && err != CR_ERR_BUSY;
}

/* ---- records_fetch.c ---- */

/* Around each use of the reader. */
bool cr_records_begin_read(struct cr_records *r);
bool cr_records_end_read(struct cr_records *r);

/* Whether it is our vertex of the guard's round, or its draft. */
bool cr_records_is_guarded(const struct cr_records *r, const struct cr_vertex *vertex);
/* Both leave a verified record in r->fetched. Without a digest, the vertex of the guard is
 * meant. */
CR_MUST_CHECK enum cr_err cr_records_fetch_vertex(struct cr_records *r, uint64_t commit_before,
                                                  const struct cr_hash *digest);
struct cr_wanted_commit {
    uint64_t index;
    struct cr_hash digest;
    struct cr_log_position position; /* where it probably was */
    struct cr_log_position scan;     /* of an earlier commit, in case that its own is lost */
};
CR_MUST_CHECK enum cr_err cr_records_fetch_commit(struct cr_records *r,
                                                  const struct cr_wanted_commit *wanted);

/* ---- records_executed.c ---- */

/* Reads into r->record the newest executed and intact commit before this record. Without one, `out`
 * has only index and position of the floor. */
void cr_records_commit_before(struct cr_records *r, uint64_t sequence,
                              struct cr_logged_commit *out);
bool cr_records_find_executed(struct cr_records *r, const struct cr_hash *vertex,
                              struct cr_log_position *out);
/* CR_ERR_NOT_FOUND: it does not fit. */
CR_MUST_CHECK enum cr_err cr_records_write(struct cr_records *r, const struct cr_log_hole *hole,
                                           struct cr_log_patch *patch);
/* Fills in the executed commits and their vertices. */
CR_MUST_CHECK enum cr_err cr_records_fill_executed(struct cr_records *r,
                                                   const struct cr_log_hole *hole);

/* ---- records_pending.c ---- */

/* Fills a hole that has none of those, together with the holes close behind it. */
CR_MUST_CHECK enum cr_err cr_records_fill_pending(struct cr_records *r,
                                                  const struct cr_log_hole *hole);

#endif
