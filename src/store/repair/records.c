/* SPDX-License-Identifier: Apache-2.0 */
#include <stdlib.h>

#include "store/log/correct.h"
#include "store/repair/records_internal.h"

/* After the first vertices of an epoch, the scan position is not in the page that is being
 * written. */
enum { SETTLED_RECORDS = 3 };

static void find_head(struct cr_records *r)
{
    struct cr_logged_commit last;
    r->floor = cr_log_floor(r->job->log);
    if (!cr_records_begin_read(r)) return;
    (void)cr_state_reader_head(r->job->reader, &r->head);
    if (!cr_records_end_read(r)) return;
    cr_records_commit_before(r, UINT64_MAX, &last);
    r->settled = last.record.scan.sequence;
    if (r->settled + SETTLED_RECORDS > last.position.sequence)
        r->settled -= cr_min(r->settled, SETTLED_RECORDS);
}

/* It needs no peer, but some time. So each record is tried once. */
static enum cr_err correct(struct cr_records_job *job, const struct cr_log_hole *hole)
{
    uint64_t *tried = &job->uncorrectable[hole->first.sequence % CR_COUNT_OF(job->uncorrectable)];
    if (*tried == hole->first.sequence) return CR_ERR_NOT_FOUND;
    const enum cr_err err = cr_log_correct(job->log, hole, &job->failure);
    if (err == CR_ERR_NOT_FOUND) *tried = hole->first.sequence;
    job->repaired += err == CR_OK;
    return err;
}

static enum cr_err fill(struct cr_records *r, const struct cr_log_hole *hole)
{
    const uint64_t repaired = r->job->repaired;
    if (r->job->has_core && hole->next.sequence > r->settled) return CR_ERR_BUSY;
    enum cr_err err = correct(r->job, hole);
    if (err == CR_ERR_NOT_FOUND) err = cr_records_fill_executed(r, hole);
    return err != CR_OK || r->job->repaired > repaired ? err : cr_records_fill_pending(r, hole);
}

/* Reads up to the first record of the next segment: the end of this one is its position, too. */
static enum cr_err repair_segment(struct cr_records *r, uint32_t segment)
{
    enum { ATTEMPTS_MAX = 64 }; /* at one place, on a disk that loses what is written */
    struct cr_records_job *job = r->job;
    uint32_t attempts = 0;
    enum cr_err err = cr_log_restore_header(job->log, segment, &job->failure);
    for (struct cr_log_position at = cr_log_segment_start(job->log, segment);
         !cr_records_is_failure(err) && at.segment <= segment;) {
        const uint64_t repaired = job->repaired;
        struct cr_log_hole hole;
        enum cr_log_kind kind;
        size_t count;
        err = cr_log_next(job->log, &at, &kind, r->record, sizeof r->record, &count);
        if (err == CR_ERR_NOT_FOUND) return CR_OK;
        attempts = err == CR_OK ? 0 : attempts + 1;
        if (err == CR_OK) continue;
        err = cr_log_find_hole(job->log, &at, &hole, &job->failure);
        if (err == CR_ERR_NOT_FOUND) { /* the fault has passed, or zeros were cut off */
            job->postponed++;
            return cr_log_restore_size(job->log, at.segment, &job->failure);
        }
        if (err != CR_OK) break;
        err = attempts <= ATTEMPTS_MAX ? fill(r, &hole) : CR_ERR_NOT_FOUND;
        if (job->repaired > repaired) continue;
        *(err == CR_ERR_NOT_FOUND ? &job->lost : &job->postponed) +=
            hole.next.sequence - at.sequence;
        if (err == CR_ERR_NOT_FOUND) {
            cr_log_mark(job->log, hole.first.segment);
            err = cr_log_restore_header_before(job->log, &hole, &job->failure);
        }
        at = hole.next;
        attempts = 0;
    }
    return cr_records_is_failure(err) ? err : CR_OK;
}

enum cr_err cr_records_repair(struct cr_records_job *job)
{
    uint32_t suspects[CR_LOG_SUSPECTS_MAX];
    const uint32_t count = cr_log_suspects(job->log, suspects);
    enum cr_err err = CR_OK;
    if (count == 0) return CR_OK;
    struct cr_records *r = calloc(1, sizeof *r);
    if (r == NULL) return cr_store_fail(&job->failure, CR_ERR_FULL, "out of memory");
    r->job = job;
    find_head(r);
    for (uint32_t i = 0; i < count && err == CR_OK && r->state_err == CR_OK; i++) {
        const uint64_t left = job->lost + job->postponed;
        err = repair_segment(r, suspects[i]);
        if (err == CR_OK && job->lost + job->postponed == left)
            cr_log_acquit(job->log, suspects[i]);
    }
    if (r->state_err != CR_OK)
        err = cr_store_fail(&job->failure, r->state_err, "the state cannot be read; start again");
    free(r);
    return err;
}
