/* SPDX-License-Identifier: Apache-2.0 */
/* copy_floor.c: lets the log of a backup begin as late as that of a node could: at its oldest
 * snapshot. The pieces of the history have the commits before, in a twentieth of the bytes. */
#include <stdlib.h>

#include "store/backup/copy.h"

#define FLOOR_FILE "log/" CR_LOG_FLOOR_NAME

/* 0: there is no snapshot. */
static uint64_t oldest_save(const struct cr_backup *backup)
{
    uint64_t oldest = UINT64_MAX;
    bool has_snapshot = false;
    for (uint32_t i = 0; i < backup->files_count; i++) {
        const struct cr_backup_file *file = &backup->files[i];
        const bool is_snapshot = cr_backup_file_is(file, ".snapshot");
        if (is_snapshot || cr_backup_file_is(file, ".tree"))
            oldest = cr_min(oldest, strtoull(file->name + strlen("state/"), NULL, 16));
        has_snapshot = has_snapshot || is_snapshot;
    }
    return has_snapshot ? oldest : 0;
}

/* Lowers *commit until the pieces of the node lead from its floor to there. */
static enum cr_err limit_to_pieces(const struct cr_copy *copy, uint64_t *commit)
{
    struct cr_pieces pieces;
    struct cr_commit_range gap = {copy->floor.commit + 1, *commit};
    const enum cr_err err = cr_pieces_open(copy->job, &copy->out->genesis_id, copy->job->data,
                                           CR_BACKUP_HISTORY, false, &pieces);
    if (err == CR_OK && cr_commit_ranges_miss(&pieces.ranges, &gap)) *commit = gap.first - 1;
    cr_pieces_close(&pieces);
    return err;
}

static enum cr_err write_floor(struct cr_copy *copy)
{
    struct cr_backup *out = copy->out;
    struct cr_backup_file *file = out->files + out->files_count - 1; /* the node's own came last */
    if (strcmp(file->name, FLOOR_FILE) != 0)
        file = cr_backup_add(out, FLOOR_FILE, CR_LOG_FLOOR_BYTES);
    if (file == NULL) return cr_backup_out_of_memory(copy->job);
    file->commit = copy->floor.commit;
    cr_log_floor_encode(&copy->floor, &out->genesis_id, copy->job->image);
    return cr_chunk_put(copy->job, file, 0, copy->job->image);
}

enum cr_err cr_copy_raise_floor(struct cr_copy *copy)
{
    struct cr_backup_commit found = {0};
    uint64_t commit = oldest_save(copy->out);
    if (!copy->trims || commit <= copy->floor.commit) return CR_OK;
    enum cr_err err = limit_to_pieces(copy, &commit);
    if (err == CR_OK && commit > copy->floor.commit)
        err = cr_copy_find_commit(copy, commit, &found);
    if (err != CR_OK || found.index == 0 || found.scan.segment <= copy->floor.position.segment)
        return err;
    copy->trimmed = (struct cr_commit_range){copy->floor.commit + 1, commit};
    copy->floor.commit = commit;
    copy->floor.position = found.scan;
    /* The node would have ended if that epoch had begun otherwise. */
    const struct cr_trusted_epoch *trusted = &copy->job->trusted;
    if (trusted->number > 0 && trusted->number <= found.epoch + 1) copy->floor.trusted = *trusted;
    return write_floor(copy);
}
