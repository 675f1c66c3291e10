/* SPDX-License-Identifier: Apache-2.0 */
/* backup_verify.c: recomputes the digests of a backup, without restoring it. */
#include <inttypes.h>
#include <stdlib.h>

#include "store/backup/backup_internal.h"
#include "store/epochs_internal.h"

/* ---- the log ---- */

struct log_check {
    struct cr_backup_signatures *signatures;
    struct cr_log_floor floor;
    uint64_t sequence;              /* of the next record; 0: not known */
    struct cr_backup_commit newest; /* index 0: not known */
};

/* A node that took the snapshot of a peer has skipped commits up to its floor. */
static bool continues_chain(const struct log_check *log, const struct cr_backup_commit *commit)
{
    if (log->newest.index == 0) return true;
    if (commit->index != log->newest.index + 1) return commit->index <= log->floor.commit + 1;
    return cr_hash_equal(&commit->previous, &log->newest.digest);
}

static bool continues_log(struct log_check *log, struct cr_segment_walk *walk)
{
    bool good = log->sequence == 0 || walk->sequence == log->sequence;
    while (cr_segment_walk_next(walk)) {
        const size_t body = walk->at + CR_RECORD_HEADER_BYTES;
        if (walk->is_vertex)
            cr_backup_signatures_add_vertex(log->signatures, walk->image + body, walk->end - body);
        if (!walk->is_commit) continue;
        good = good && continues_chain(log, &walk->commit);
        log->newest = walk->commit;
    }
    log->sequence = walk->sequence;
    return good && walk->hole == 0 && walk->end == walk->count;
}

static enum cr_err check_segment(struct cr_backup_job *job, const struct cr_backup *backup,
                                 const struct cr_backup_file *file, struct log_check *log)
{
    struct cr_segment_walk walk;
    const enum cr_err err = cr_backup_walk(job, backup, file, job->image, &walk);
    if (err != CR_OK) return err;
    if (!file->is_damaged && continues_log(log, &walk) && walk.commit.index == file->commit)
        return CR_OK;
    cr_backup_report(job, !file->is_damaged, "%s in the backup %s", file->name,
                     file->is_damaged
                         ? "is missing records that the node had lost; it can be restored"
                         : "does not continue the chain of records and commits");
    *log = (struct log_check){.signatures = log->signatures, .floor = log->floor};
    return CR_OK;
}

/* Each segment is checked after its chunks, while they are in the page cache. */
static enum cr_err check_chunks_and_log(struct cr_backup_job *job, const struct cr_backup *backup,
                                        struct cr_backup_signatures *signatures)
{
    struct log_check log = {.signatures = signatures};
    struct cr_backup_view view;
    cr_backup_view_open(&view, job, backup, "log/");
    enum cr_err err = cr_log_floor_read(&view.io, CR_NO_FOLDER, &backup->genesis_id, &log.floor);
    err = cr_backup_view_close(&view, err);
    if (err == CR_ERR_CORRUPT) {
        cr_backup_report(job, true, "log/" CR_LOG_FLOOR_NAME " in the backup is damaged");
        err = CR_OK;
    }
    for (uint32_t i = 0; err == CR_OK && i < backup->files_count; i++) {
        const struct cr_backup_file *file = &backup->files[i];
        for (uint64_t chunk = 0; err == CR_OK && chunk < cr_backup_chunks(file); chunk++)
            err = cr_chunk_check(job, file, chunk);
        if (err == CR_OK && cr_backup_file_is(file, ".seg"))
            err = check_segment(job, backup, file, &log);
    }
    return err;
}

/* ---- certificates ---- */

struct records {
    struct cr_backup_signatures *signatures;
    uint64_t intact; /* bytes */
};

static bool check_record(void *context, const uint8_t *record, size_t count)
{
    struct records *records = context;
    (void)cr_backup_signatures_add_record(records->signatures, record, count);
    records->intact += count;
    return true;
}

/* Format 1 has the file as it was at the node, perhaps in the middle of a write. */
static enum cr_err check_epochs(struct cr_backup_job *job, const struct cr_backup *backup,
                                struct cr_backup_signatures *signatures)
{
    const struct cr_backup_file *file = cr_backup_find(backup, "epochs");
    struct cr_backup_view view;
    struct records records = {.signatures = signatures};
    if (file == NULL) return CR_OK;
    cr_backup_view_open(&view, job, backup, "");
    enum cr_err err =
        cr_epochs_each_record(&view.io, (int)(file - backup->files), check_record, &records);
    err = cr_backup_view_close(&view, err);
    if (err == CR_OK && records.intact < file->bytes) {
        cr_backup_report(job, false,
                         "epochs in the backup has an incomplete certificate; a restored node "
                         "requests it from its peers");
    }
    return err;
}

/* ---- the history ---- */

/* Compares the newest commit that the pieces and the log can both have. */
static enum cr_err compare_with_log(const struct cr_pieces *pieces, const struct cr_backup *backup,
                                    uint64_t index)
{
    struct cr_backup_commit logged, kept = {0};
    enum cr_err err = cr_backup_find_commit(pieces->job, backup, index, &logged);
    if (err == CR_OK) err = cr_pieces_find_commit(pieces, index, &kept);
    if (cr_digests_conflict(&logged.digest, &kept.digest)) {
        cr_backup_report(pieces->job, true,
                         "%s has another commit %" PRIu64
                         " than the log, so it has pieces of another branch",
                         pieces->path, index);
    }
    return err;
}

static enum cr_err check_pieces(const struct cr_pieces *pieces, const struct cr_backup *backup,
                                const struct cr_ledger_head *head)
{
    struct cr_hash effects = {{0}};
    const uint64_t newest = cr_backup_commit(backup);
    uint64_t last = 0; /* the commit that has these effects */
    for (size_t i = 0; i < pieces->ranges.count; i++) {
        const struct cr_commit_range range = pieces->ranges.list[i];
        struct cr_piece_check check;
        char name[CR_PIECE_NAME_BYTES];
        if (range.last > newest) continue; /* of a later backup */
        const enum cr_err err = cr_pieces_verify(pieces, range, &check);
        if (err != CR_OK && err != CR_ERR_CORRUPT) return err;
        const bool conflicts =
            (range.first == last + 1 && cr_digests_conflict(&check.before, &effects)) ||
            (range.last == head->index && cr_digests_conflict(&check.after, &head->effects_digest));
        pieces->job->history_bytes += cr_pieces_bytes(pieces, range);
        cr_piece_name(range, name);
        if (err != CR_OK || conflicts) {
            cr_backup_report(
                pieces->job, true, "%s/%s %s", pieces->path, name,
                err != CR_OK
                    ? "is damaged"
                    : "contradicts the piece before it or the state: their branches differ");
        } else if (range.last > last) {
            last = range.last;
            effects = check.after;
        }
    }
    cr_pieces_report_missing(pieces, &backup->history);
    return compare_with_log(pieces, backup, last);
}

enum cr_err cr_backup_verify(struct cr_backup_job *job, const struct cr_backup *backup)
{
    struct cr_ledger_head head = {0};
    struct cr_pieces pieces = {0};
    struct cr_backup_signatures *signatures = NULL;
    char bad[CR_BACKUP_NAME_BYTES] = "";
    enum cr_err err = cr_backup_begin(job, false);
    if (err == CR_OK) err = cr_backup_signatures_begin(job, backup, &signatures);
    if (err == CR_OK) err = check_chunks_and_log(job, backup, signatures);
    if (err == CR_OK) err = check_epochs(job, backup, signatures);
    if (err == CR_OK) err = cr_backup_check_state(job, backup, NULL, &head, bad);
    if (err == CR_ERR_CORRUPT) {
        cr_backup_report(job, true, "%s in the backup, or something that it refers to, is damaged",
                         bad);
        head.index = 0;
        err = CR_OK;
    }
    if (err == CR_OK) {
        err = cr_pieces_open(job, &backup->genesis_id, job->folder, CR_BACKUP_HISTORY, false,
                             &pieces);
    }
    pieces.signatures = signatures;
    if (err == CR_OK) err = check_pieces(&pieces, backup, &head);
    err = cr_backup_signatures_end(signatures, err);
    cr_pieces_close(&pieces);
    cr_backup_end(job);
    return err == CR_OK && job->damaged > 0 ? CR_ERR_CORRUPT : err;
}
