/* SPDX-License-Identifier: Apache-2.0 */
/* segments.c: finds records and commits in segments of a log that may be damaged. */

#include "store/backup/backup_internal.h"
#include "store/log/segment.h"
#include "wire/commit_record.h"

struct cr_segment_walk cr_segment_walk_begin(const struct cr_hash *genesis_id, const uint8_t *image,
                                             size_t count)
{
    struct cr_segment_header header;
    struct cr_segment_walk walk = {.hasher = cr_record_hasher(genesis_id),
                                   .image = image,
                                   .count = count,
                                   .end = CR_SEGMENT_HEADER_BYTES};
    if (count >= walk.end && cr_segment_header_decode(image, &header) == CR_SEGMENT_VALID)
        walk.sequence = header.first_sequence;
    else
        walk.hole = walk.end;
    (void)cr_segment_find_salt(&walk.hasher, image, count, &walk.salt); /* or it has no record */
    return walk;
}

bool cr_segment_has_record(const struct cr_segment_walk *walk, size_t at,
                           struct cr_record_header *out)
{
    const size_t body = at + CR_RECORD_HEADER_BYTES;
    if (body > walk->count || !cr_record_decode(walk->image + at, out)) return false;
    if (at != walk->end && !cr_record_fits_salt(walk->image + at, walk->salt)) return false;
    /* Saves hashing nearly everything that only looks like a record. */
    if (walk->sequence != 0 &&
        out->sequence - walk->sequence > (at - walk->end) / CR_RECORD_HEADER_BYTES)
        return false;
    return out->bytes <= walk->count - body &&
           cr_record_is_valid(&walk->hasher, out, walk->image + body);
}

static bool read_commit(const uint8_t *body, size_t count, struct cr_backup_commit *out)
{
    struct cr_commit_record record;
    struct cr_commit_view commit;
    if (cr_commit_record_open(body, count, &record, &commit) != CR_OK) return false;
    *out = (struct cr_backup_commit){.index = commit.head.index,
                                     .epoch = commit.head.epoch,
                                     .digest = cr_commit_view_digest(&commit),
                                     .previous = commit.head.previous,
                                     .leader_round = commit.head.leader_round,
                                     .scan = record.scan};
    return true;
}

static size_t end_of_damaged(const struct cr_segment_walk *walk)
{
    const struct cr_log_position at = {.sequence = walk->sequence, .offset = (uint32_t)walk->end};
    return cr_segment_end_of_damaged(&walk->hasher, walk->image, walk->count, at);
}

bool cr_segment_walk_next(struct cr_segment_walk *walk)
{
    struct cr_record_header header;
    size_t at = walk->end;
    while (!cr_segment_has_record(walk, at, &header)) {
        if (at >= walk->count) return false;
        if (at == walk->end && cr_is_zero(walk->image + at, walk->count - at)) return false;
        at = cr_max(cr_segment_search_step(walk->image, walk->count, (uint32_t)at),
                    at == walk->end ? end_of_damaged(walk) : 0);
    }
    if (at > walk->end && walk->hole == 0) walk->hole = walk->end;
    if (at > walk->end) {
        walk->last_hole = walk->end;
        walk->last_hole_end = at;
    }
    walk->at = at;
    walk->end = at + CR_RECORD_HEADER_BYTES + header.bytes;
    walk->sequence = header.sequence + 1;
    walk->is_vertex = header.kind == CR_LOG_VERTEX;
    walk->is_commit =
        header.kind == CR_LOG_COMMIT &&
        read_commit(walk->image + at + CR_RECORD_HEADER_BYTES, header.bytes, &walk->commit);
    if (walk->hole == 0) walk->commit_before_hole = walk->commit.index;
    return true;
}

enum cr_err cr_backup_walk(struct cr_backup_job *job, const struct cr_backup *backup,
                           const struct cr_backup_file *file, uint8_t *image,
                           struct cr_segment_walk *out)
{
    struct cr_backup_view view;
    cr_backup_view_open(&view, job, backup, "");
    const ssize_t got =
        cr_files_read(&view.io, (int)(file - backup->files), image, CR_LOG_SEGMENT_BYTES, 0);
    *out = cr_segment_walk_begin(&backup->genesis_id, image, got < 0 ? 0 : (size_t)got);
    return cr_backup_view_close(&view, CR_OK);
}

uint64_t cr_backup_floor(const struct cr_backup *backup)
{
    const struct cr_backup_file *file = cr_backup_find(backup, "log/" CR_LOG_FLOOR_NAME);
    return file != NULL ? file->commit : 0;
}

enum cr_err cr_backup_find_commit(struct cr_backup_job *job, const struct cr_backup *backup,
                                  uint64_t index, struct cr_backup_commit *out)
{
    *out = (struct cr_backup_commit){0};
    for (uint32_t i = 0; index > 0 && i < backup->files_count; i++) {
        const struct cr_backup_file *file = &backup->files[i];
        struct cr_segment_walk walk;
        if (!cr_backup_file_is(file, ".seg") || file->commit < index) continue;
        const enum cr_err err = cr_backup_walk(job, backup, file, job->image, &walk);
        while (walk.commit.index < index && cr_segment_walk_next(&walk))
            continue;
        if (walk.commit.index == index) *out = walk.commit;
        return err;
    }
    return CR_OK;
}
