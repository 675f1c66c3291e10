/* SPDX-License-Identifier: Apache-2.0 */
/* records_executed.c: repairs the records whose digests and positions are in the rows of the state:
 * executed commits, and their vertices. */
#include "store/repair/records_internal.h"

static bool find_row(struct cr_records *r, uint64_t index, struct cr_commit_row *out)
{
    if (!cr_records_begin_read(r)) return false;
    const bool is_found = cr_state_reader_commit(r->job->reader, index, out);
    return cr_records_end_read(r) && is_found;
}

bool cr_records_find_executed(struct cr_records *r, const struct cr_hash *vertex,
                              struct cr_log_position *out)
{
    if (!cr_records_begin_read(r)) return false;
    const bool is_found = cr_state_reader_vertex(r->job->reader, vertex, out);
    return cr_records_end_read(r) && is_found;
}

static bool read_commit(struct cr_records *r, const struct cr_commit_row *row,
                        struct cr_logged_commit *out)
{
    enum cr_log_kind kind;
    size_t count;
    out->position = row->position;
    return cr_log_read(r->job->log, &row->position, &kind, r->record, sizeof r->record, &count) ==
               CR_OK &&
           kind == CR_LOG_COMMIT &&
           cr_commit_record_open(r->record, count, &out->record, &out->commit) == CR_OK;
}

void cr_records_commit_before(struct cr_records *r, uint64_t sequence, struct cr_logged_commit *out)
{
    struct cr_commit_row row;
    uint64_t low = r->floor.commit, high = r->head.index;
    while (low < high) {
        const uint64_t middle = high - (high - low) / 2;
        if (find_row(r, middle, &row) && row.position.sequence >= sequence)
            high = middle - 1;
        else
            low = middle;
    }
    for (; low > r->floor.commit && find_row(r, low, &row); low--)
        if (read_commit(r, &row, out)) return;
    *out = (struct cr_logged_commit){.position = r->floor.position,
                                     .record.scan = r->floor.position,
                                     .commit.head.index = r->floor.commit};
}

enum cr_err cr_records_write(struct cr_records *r, const struct cr_log_hole *hole,
                             struct cr_log_patch *patch)
{
    struct cr_records_job *job = r->job;
    if (r->state_err != CR_OK) return CR_ERR_BUSY; /* a row may only have seemed to be absent */
    cr_log_patch_seal(job->log, patch);
    const enum cr_err err = cr_log_fill(job->log, hole, patch, &job->failure);
    if (err != CR_OK) return err == CR_ERR_MISMATCH ? CR_ERR_NOT_FOUND : err;
    job->repaired++;
    job->blanks += patch->kind == CR_LOG_BLANK;
    return CR_OK;
}

static bool is_in(const struct cr_log_hole *hole, const struct cr_log_position *at)
{
    return at->sequence >= hole->first.sequence && at->sequence < hole->next.sequence;
}

/* A record without a copy does not keep the others from being repaired. */
static enum cr_err worse(enum cr_err so_far, enum cr_err err)
{
    return so_far == CR_OK || (err != CR_OK && err != CR_ERR_NOT_FOUND) ? err : so_far;
}

/* A commit in another hole is only fetched: it may name vertices of this one. */
static enum cr_err fetch_commit(struct cr_records *r, const struct cr_log_hole *hole,
                                const struct cr_wanted_commit *wanted, struct cr_logged_commit *out)
{
    enum cr_err err = cr_records_fetch_commit(r, wanted);
    if (err == CR_OK && is_in(hole, &wanted->position))
        err = cr_records_write(r, hole, &r->fetched);
    if (err != CR_OK) return err;
    memcpy(r->record, cr_log_patch_body(&r->fetched), r->fetched.count);
    return cr_commit_record_open(r->record, r->fetched.count, &out->record, &out->commit);
}

static enum cr_err fill_vertices(struct cr_records *r, const struct cr_log_hole *hole,
                                 const struct cr_commit_view *commit)
{
    enum cr_err result = CR_OK;
    for (uint32_t i = 0; i < commit->head.vertices_count && !cr_records_is_failure(result); i++) {
        const struct cr_ref ref = cr_commit_view_vertex(commit, i);
        struct cr_log_position at;
        if (!cr_records_find_executed(r, &ref.digest, &at)) return CR_ERR_BUSY; /* just pruned */
        if (!is_in(hole, &at)) continue;
        const enum cr_err err = cr_records_fetch_vertex(r, commit->head.index - 1, &ref.digest);
        r->fetched.position = at;
        result = worse(result, err == CR_OK ? cr_records_write(r, hole, &r->fetched) : err);
    }
    return result;
}

enum cr_err cr_records_fill_executed(struct cr_records *r, const struct cr_log_hole *hole)
{
    const uint64_t when_full = r->job->repaired + hole->next.sequence - hole->first.sequence;
    struct cr_logged_commit logged;
    struct cr_commit_row row;
    enum cr_err result = CR_OK;
    cr_records_commit_before(r, hole->first.sequence, &logged);
    struct cr_log_position scan = logged.record.scan;
    for (uint64_t index = logged.commit.head.index + 1;
         index <= r->head.index && scan.sequence < hole->next.sequence; index++) {
        if (!find_row(r, index, &row)) return CR_ERR_BUSY;
        const struct cr_wanted_commit wanted = {index, row.digest, row.position, scan};
        enum cr_err err =
            read_commit(r, &row, &logged) ? CR_OK : fetch_commit(r, hole, &wanted, &logged);
        if (err == CR_OK) {
            scan = logged.record.scan;
            err = fill_vertices(r, hole, &logged.commit);
        }
        if (cr_records_is_failure(err)) return err;
        if (r->job->repaired == when_full) return CR_OK;
        result = worse(result, err);
    }
    return result;
}
