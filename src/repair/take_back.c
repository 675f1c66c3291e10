/* SPDX-License-Identifier: Apache-2.0 */
#include "repair/take_back.h"

#include <inttypes.h>

#include "repair/aside.h"
#include "repair/holdings.h"
#include "repair/reach.h"
#include "store/backup/backup_internal.h"

static void choose_pieces(const struct cr_holdings *node, uint64_t repair, uint64_t until,
                          struct cr_commit_ranges *out)
{
    struct cr_repair_job *job = node->job;
    struct cr_backup_job reading = {.io = job->io};
    struct cr_pieces kept;
    enum cr_err err = cr_pieces_open(&reading, &node->genesis_id, job->config->data,
                                     cr_aside_kept_folder(repair, "history/").text, false, &kept);
    for (size_t i = 0; err == CR_OK && i < kept.ranges.count; i++) {
        const struct cr_commit_range range = kept.ranges.list[i];
        struct cr_commit_range gap = range;
        if (range.last > until || !cr_commit_ranges_miss(&node->history, &gap)) continue;
        err = cr_pieces_verify(&kept, range, &(struct cr_piece_check){0});
        if (err == CR_OK && !cr_commit_ranges_add(out, range))
            err = cr_backup_out_of_memory(&reading);
        if (err != CR_ERR_CORRUPT) continue;
        cr_repair_warn(job,
                       "warning: the kept piece of commits %" PRIu64 " to %" PRIu64
                       " is damaged: take them from a backup with --from",
                       range.first, range.last);
        err = CR_OK;
    }
    cr_pieces_close(&kept);
    if (err != CR_OK) cr_repair_fail(job, err, "%s", reading.failure.text);
}

uint64_t cr_take_back_find(struct cr_repair_job *job, const struct cr_hash *genesis_id,
                           uint64_t repair, struct cr_commit_ranges *pieces)
{
    struct cr_holdings kept = {.job = job, .genesis_id = *genesis_id};
    struct cr_holdings node = {.job = job, .genesis_id = *genesis_id, .original = &kept};
    const struct cr_reach reach = cr_reach_find(job, genesis_id, 0);
    uint64_t until = cr_reach_newest(&reach).commit;
    cr_holdings_read_node(&kept, repair);
    cr_holdings_read_node(&node, 0);
    if (kept.is_foreign)
        cr_repair_fail(job, CR_ERR_MISMATCH, "the files of this repair are of another chain");
    if (until == 0) {
        cr_repair_fail(job, CR_ERR_EXISTS,
                       "this node has no commits yet, so its branch is not known: let it run until "
                       "it is ready, or undo the repair");
    }
    if (node.branch > 0) until = cr_min(until, node.branch - 1);
    if (cr_repair_ok(job)) choose_pieces(&node, repair, until, pieces);
    cr_holdings_free(&kept);
    cr_holdings_free(&node);
    return until;
}
