/* SPDX-License-Identifier: Apache-2.0 */
/* backup_merge.c: merges the small pieces of a backup, as a node merges its own. */
#include "store/backup/backup_internal.h"
#include "store/history/merge.h"

static bool is_inside(struct cr_commit_range part, struct cr_commit_range whole)
{
    return whole.first <= part.first && part.last <= whole.last;
}

/* Leaves in the list only confirmed pieces in `wanted` that no other one contains. Those that are
 * contained are left of an interrupted merge, or older than a merge of the node. */
static void absorb_contained(struct cr_pieces *pieces, struct cr_commit_range wanted)
{
    struct cr_commit_range *list = pieces->ranges.list, verified = {0};
    size_t count = 0;
    for (size_t i = 0; i < pieces->ranges.count; i++) {
        if (!is_inside(list[i], wanted) || cr_pieces_is_marked(pieces, list[i])) continue;
        if (count == 0 ||
            (list[i].first > list[count - 1].first && list[i].last > list[count - 1].last)) {
            list[count++] = list[i];
            continue;
        }
        const bool grows = list[i].last > list[count - 1].last;
        const struct cr_commit_range part = grows ? list[count - 1] : list[i];
        if (grows) list[count - 1] = list[i];
        const struct cr_commit_range whole = list[count - 1];
        struct cr_piece_check check;
        if (whole.last != verified.last && cr_pieces_verify(pieces, whole, &check) == CR_OK)
            verified = whole;
        if (whole.last == verified.last) (void)cr_merge_absorb(&pieces->folder, whole, part);
    }
    pieces->ranges.count = count;
}

static enum cr_err merge_all(const struct cr_pieces *pieces, struct cr_merge *merge)
{
    const struct cr_commit_range *list = pieces->ranges.list;
    const size_t count = pieces->ranges.count;
    for (size_t first = 0; first < count && cr_merge_is_due(merge, list[first]);
         first += merge->count) {
        merge->bytes = merge->count = 0;
        for (size_t i = first; i < count; i++)
            if (!cr_merge_add(merge, list[i], cr_pieces_bytes(pieces, list[i]))) break;
        const enum cr_err err = cr_merge_write(&pieces->folder, merge, &pieces->job->failure);
        if (err != CR_OK && err != CR_ERR_NOT_FOUND) return err;
        for (uint32_t i = 0; err == CR_OK && i < merge->count; i++)
            (void)cr_merge_absorb(&pieces->folder, cr_merge_range(merge), merge->parts[i]);
    }
    return CR_OK;
}

enum cr_err cr_backup_merge(struct cr_backup_job *job, const struct cr_backup *backup,
                            uint64_t after, uint64_t commits)
{
    struct cr_merge merge = {
        .commits = commits, .bytes_max = CR_PIECE_BYTES, .until = cr_backup_floor(backup)};
    struct cr_pieces pieces;
    enum cr_err err =
        cr_pieces_open(job, &backup->genesis_id, job->folder, CR_BACKUP_HISTORY, false, &pieces);
    if (err == CR_OK) {
        absorb_contained(&pieces, (struct cr_commit_range){after + 1, merge.until});
        err = merge_all(&pieces, &merge);
    }
    cr_pieces_close(&pieces);
    return err;
}
