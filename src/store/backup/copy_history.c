/* SPDX-License-Identifier: Apache-2.0 */
/* copy_history.c: adds the pieces of a node to a backup, and decides whether the new backup has all
 * commits of the former one. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "store/backup/copy.h"
#include "wire/commit.h"

#define UNCHECKED CR_BACKUP_HISTORY "/unchecked" /* a piece is verified under its own name */

struct history {
    struct cr_copy *copy;
    struct cr_backup_job *job;
    struct cr_pieces node, kept, unchecked, damaged;
    struct cr_commit_range dropped; /* commits that only the log of the former backup has */
    uint64_t added;                 /* the last commit of the piece that was added last */
    struct cr_hash effects;         /* after it */
    bool has_missed;                /* a piece of the node, which was merged or deleted meanwhile */
};

/* ---- the same branch ---- */

static enum cr_err refuse_branch(struct cr_backup_job *job, uint64_t commit)
{
    return cr_store_fail(
        &job->failure, CR_ERR_EXISTS,
        "the backup in '%s' has another commit %" PRIu64
        " than '%s', so it is of another branch of the chain: keep it, and use another folder",
        job->folder, commit, job->data);
}

/* Looks in the log first, which also tells the epoch. */
static enum cr_err find_commit(const struct cr_backup *backup, const struct cr_pieces *pieces,
                               uint64_t index, struct cr_backup_commit *out)
{
    const enum cr_err err = cr_backup_find_commit(pieces->job, backup, index, out);
    return err == CR_OK ? cr_pieces_find_commit(pieces, index, out) : err;
}

/* Without a common commit to compare, only a recovery can have put the node on another branch. */
static enum cr_err compare_eras(const struct history *h, uint64_t index)
{
    const struct cr_copy *copy = h->copy;
    struct cr_backup_commit old, now = {0};
    enum cr_err err =
        cr_backup_find_commit(h->job, copy->older, cr_backup_commit(copy->older), &old);
    if (err == CR_OK)
        err = cr_backup_find_commit(h->job, copy->out, cr_backup_commit(copy->out), &now);
    /* A recovery commit has the last epoch before its era. */
    const uint64_t era = cr_era_start(cr_max(now.epoch + 1, copy->head.epoch.number));
    if (err != CR_OK || era == cr_era_start(old.epoch + 1)) return err;
    return cr_store_fail(&h->job->failure, CR_ERR_EXISTS,
                         "the chain was recovered, and '%s' cannot show that commit %" PRIu64
                         " of the backup in '%s' is on its branch: try again when the node has "
                         "fetched its history, or use another folder",
                         h->job->data, index, h->job->folder);
}

/* The digest of the newest commit in the folder covers all earlier ones. */
static enum cr_err check_branch(const struct history *h)
{
    const uint64_t newest = cr_backup_commit(h->copy->out);
    uint64_t index = cr_backup_commit(h->copy->older);
    struct cr_backup_commit old, now = {0};
    for (size_t i = 0; i < h->kept.ranges.count && !h->job->repairs; i++)
        index = cr_max(index, h->kept.ranges.list[i].last); /* of an interrupted backup */
    if (newest < index) {
        return cr_store_fail(
            &h->job->failure, CR_ERR_EXISTS,
            "the backup in '%s' has commits up to %" PRIu64 ", but '%s' only up to %" PRIu64
            ": the backup stays as it is; try again when the node has caught up, or"
            " use another folder",
            h->job->folder, index, h->job->data, newest);
    }
    enum cr_err err = find_commit(h->copy->older, &h->kept, index, &old);
    if (err == CR_OK) err = find_commit(h->copy->out, &h->node, index, &now);
    if (err != CR_OK || index == 0) return err;
    if (old.index == 0 || now.index == 0) return compare_eras(h, index);
    return cr_hash_equal(&old.digest, &now.digest) ? CR_OK : refuse_branch(h->job, index);
}

static enum cr_err check_neighbours(const struct history *h, struct cr_commit_range range,
                                    const struct cr_piece_check *check)
{
    if (h->added + 1 == range.first && cr_digests_conflict(&h->effects, &check->before))
        return refuse_branch(h->job, h->added);
    for (size_t i = 0; i < h->kept.ranges.count; i++) {
        const struct cr_commit_range other = h->kept.ranges.list[i];
        const bool precedes = other.last + 1 == range.first;
        struct cr_piece_check theirs;
        if (!precedes && range.last + 1 != other.first) continue;
        const enum cr_err err = cr_pieces_verify(&h->kept, other, &theirs);
        if (err == CR_ERR_CORRUPT) continue;
        if (err != CR_OK) return err;
        if (precedes ? cr_digests_conflict(&theirs.after, &check->before)
                     : cr_digests_conflict(&theirs.before, &check->after))
            return refuse_branch(h->job, cr_min(other.last, range.last));
    }
    return CR_OK;
}

/* ---- pieces ---- */

static enum cr_err open_pieces(const struct history *h, const char *name, struct cr_pieces *out)
{
    cr_pieces_close(out);
    return cr_pieces_open(h->job, &h->copy->out->genesis_id, h->job->folder, name, true, out);
}

static enum cr_err move_piece(const struct cr_pieces *from, const struct cr_pieces *to,
                              struct cr_commit_range range)
{
    char name[CR_PIECE_NAME_BYTES];
    cr_piece_name(range, name);
    if (renameat(from->folder.fd, name, to->folder.fd, name) == 0) return CR_OK;
    return cr_backup_cannot_write(to->job);
}

/* A piece of the same name that was set aside earlier may have other intact blocks. */
static enum cr_err set_piece_aside(const struct history *h, const struct cr_pieces *to,
                                   struct cr_commit_range range)
{
    char name[CR_PIECE_NAME_BYTES];
    cr_piece_name(range, name);
    if (!cr_backup_make_way(h->job->io, to->folder.fd, name)) return cr_backup_cannot_write(h->job);
    return move_piece(&h->kept, to, range);
}

static uint64_t count_bytes(const struct cr_pieces *pieces)
{
    uint64_t bytes = 0;
    for (size_t i = 0; i < pieces->ranges.count; i++)
        bytes += cr_pieces_bytes(pieces, pieces->ranges.list[i]);
    return bytes;
}

static void report_damaged(const struct history *h, const struct cr_pieces *at,
                           struct cr_commit_range range)
{
    char name[CR_PIECE_NAME_BYTES];
    cr_piece_name(range, name);
    cr_backup_report(h->job, false, "%s/%s is damaged; what is left of it is kept in %s", at->path,
                     name, h->damaged.path);
}

/* Reads the pieces that are about to become the only copy of their commits, and those whose turn it
 * is. A damaged one is moved aside, so that it is copied again. */
static enum cr_err sort_out_damaged(struct history *h)
{
    struct cr_commit_ranges *ranges = &h->kept.ranges;
    const uint64_t bytes = count_bytes(&h->kept);
    size_t count = 0;
    for (size_t i = 0; i < ranges->count; i++) {
        const struct cr_commit_range range = ranges->list[i];
        const bool matters =
            cr_max(range.first, h->dropped.first) <= cr_min(range.last, h->dropped.last);
        struct cr_piece_check check;
        const struct cr_hash id = cr_hash_of(&range, sizeof range);
        const bool reads = matters || cr_copy_rereads(h->copy, &id, bytes);
        enum cr_err err = reads ? cr_pieces_verify(&h->kept, range, &check) : CR_OK;
        if (err == CR_OK) ranges->list[count++] = range;
        if (err == CR_ERR_CORRUPT) {
            report_damaged(h, &h->kept, range);
            err = set_piece_aside(h, &h->damaged, range);
        }
        if (err != CR_OK) return err;
    }
    ranges->count = count;
    return CR_OK;
}

/* After check_branch, so that the log of the backup is of the branch of the node. */
static enum cr_err sort_out_other_branch(struct history *h)
{
    struct cr_commit_ranges *ranges = &h->kept.ranges;
    struct cr_pieces one = h->kept, other = {0};
    size_t count = 0;
    enum cr_err err = CR_OK;
    for (size_t i = 0; err == CR_OK && i < ranges->count; i++) {
        struct cr_commit_range range = ranges->list[i];
        struct cr_backup_commit kept = {0}, now = {0};
        one.ranges = (struct cr_commit_ranges){.list = &range, .count = 1};
        err = cr_pieces_find_commit(&one, range.last, &kept);
        if (err == CR_OK) err = cr_pieces_find_commit(&h->node, range.last, &now);
        if (err == CR_OK && now.index == 0)
            err = cr_backup_find_commit(h->job, h->copy->out, range.last, &now);
        if (err != CR_OK || !cr_digests_conflict(&kept.digest, &now.digest)) {
            ranges->list[count++] = range;
            continue;
        }
        err = open_pieces(h, CR_BACKUP_OTHER, &other);
        if (err == CR_OK) err = set_piece_aside(h, &other, range);
        cr_backup_report(h->job, false,
                         "the piece of commits %" PRIu64 " to %" PRIu64
                         " is of another branch; it is kept in %s",
                         range.first, range.last, other.path);
    }
    ranges->count = count;
    cr_pieces_close(&other);
    return err;
}

static enum cr_err add_piece(struct history *h, struct cr_commit_range range)
{
    struct cr_piece_check check;
    const bool is_marked = cr_pieces_is_marked(&h->node, range);
    enum cr_err err = cr_pieces_copy(&h->node, &h->unchecked, range);
    h->has_missed |= err == CR_ERR_NOT_FOUND;
    if (err != CR_OK) return err == CR_ERR_NOT_FOUND ? CR_OK : err;
    err = cr_pieces_verify(&h->unchecked, range, &check);
    if (err == CR_ERR_CORRUPT) {
        report_damaged(h, &h->node, range);
        if (cr_pieces_bytes(&h->damaged, range) > 0) return CR_OK; /* damage only grows */
        return move_piece(&h->unchecked, &h->damaged, range);
    }
    if (err == CR_OK) err = check_neighbours(h, range, &check);
    if (err == CR_OK && is_marked) err = cr_pieces_copy_mark(&h->node, &h->kept, range);
    if (err == CR_OK) err = move_piece(&h->unchecked, &h->kept, range);
    if (err == CR_OK && !is_marked) cr_piece_unmark(&h->kept.folder, range);
    h->job->new_bytes += cr_pieces_bytes(&h->kept, range);
    h->added = range.last;
    h->effects = check.after;
    return err;
}

static enum cr_err join_ranges(struct cr_backup_job *job, struct cr_commit_ranges *to,
                               const struct cr_commit_ranges *more)
{
    for (size_t i = 0; i < more->count; i++)
        if (!cr_commit_ranges_add(to, more->list[i])) return cr_backup_out_of_memory(job);
    cr_commit_ranges_join(to);
    return CR_OK;
}

/* A confirmed piece is also wanted for commits that the backup has only unconfirmed. */
static enum cr_err add_pieces(struct history *h)
{
    struct cr_commit_ranges covered = {0}, confirmed = {0};
    const uint64_t newest = cr_backup_commit(h->copy->out);
    enum cr_err err = join_ranges(h->job, &covered, &h->kept.ranges);
    for (size_t i = 0; err == CR_OK && i < h->kept.ranges.count; i++) {
        const struct cr_commit_range range = h->kept.ranges.list[i];
        if (!cr_pieces_is_marked(&h->kept, range) && !cr_commit_ranges_add(&confirmed, range))
            err = cr_backup_out_of_memory(h->job);
    }
    cr_commit_ranges_join(&confirmed);
    for (size_t i = 0; err == CR_OK && i < h->node.ranges.count; i++) {
        struct cr_commit_range wanted = h->node.ranges.list[i];
        const bool is_marked = cr_pieces_is_marked(&h->node, wanted);
        if (wanted.last <= newest &&
            cr_commit_ranges_miss(is_marked ? &covered : &confirmed, &wanted))
            err = add_piece(h, h->node.ranges.list[i]);
    }
    free(covered.list);
    free(confirmed.list);
    if (err == CR_OK && (!cr_files_sync_folder(h->job->io, h->damaged.folder.fd) ||
                         !cr_files_sync_folder(h->job->io, h->kept.folder.fd)))
        err = cr_backup_cannot_write(h->job);
    return err;
}

/* ---- no commit is lost ---- */

static enum cr_err open_node(struct history *h)
{
    cr_pieces_close(&h->node);
    return cr_pieces_open(h->job, &h->copy->out->genesis_id, h->job->data, CR_BACKUP_HISTORY, false,
                          &h->node);
}

/* A list of a folder can also miss a file that gets its name meanwhile. */
static enum cr_err add_all_pieces(struct history *h)
{
    enum { ATTEMPTS = 8 };
    enum cr_err err = CR_OK;
    for (uint32_t i = 0; err == CR_OK && i < ATTEMPTS; i++) {
        struct cr_commit_range all = {1, h->copy->floor.commit};
        h->has_missed = false;
        err = add_pieces(h);
        if (err == CR_OK) err = open_pieces(h, CR_BACKUP_HISTORY, &h->kept);
        const bool has_gap = i == 0 && cr_commit_ranges_miss(&h->node.ranges, &all);
        if (!h->has_missed && !has_gap) break;
        if (err == CR_OK) err = open_node(h);
    }
    return err;
}

/* Lost pieces stay on the list, so that each verification fails until an operator has looked. */
static enum cr_err list_history(struct history *h)
{
    struct cr_commit_ranges *history = &h->copy->out->history;
    enum cr_err err = CR_OK;
    h->job->history_bytes = count_bytes(&h->kept);
    cr_pieces_report_missing(&h->kept, &h->copy->older->history);
    if (!h->job->repairs) err = join_ranges(h->job, history, &h->copy->older->history);
    return err == CR_OK ? join_ranges(h->job, history, &h->kept.ranges) : err;
}

static enum cr_err check_dropped(const struct history *h)
{
    struct cr_commit_range gap = h->dropped;
    if (!cr_commit_ranges_miss(&h->kept.ranges, &gap)) return CR_OK;
    h->job->needs_older = true;
    if (h->job->allows_gaps) return CR_OK;
    return cr_store_fail(&h->job->failure, CR_ERR_EXISTS,
                         "the backup in '%s' has commits %" PRIu64 " to %" PRIu64
                         ", which are missing or damaged in '%s': the backup stays as it is; try"
                         " again when the node has fetched its history, or use another folder",
                         h->job->folder, gap.first, gap.last, h->job->data);
}

static void report_gap(const struct history *h)
{
    struct cr_commit_range gap = {1, h->copy->floor.commit};
    if (h->job->allows_gaps || !cr_commit_ranges_miss(&h->kept.ranges, &gap)) return;
    cr_backup_report(h->job, false,
                     "the backup has no history of commits %" PRIu64 " to %" PRIu64
                     ", which is missing or damaged in %s",
                     gap.first, gap.last, h->node.path);
}

static bool is_no_piece(const char *name)
{
    struct cr_commit_range range;
    return !cr_piece_parse_name(name, &range);
}

enum cr_err cr_copy_history(struct cr_copy *copy)
{
    struct cr_backup_job *job = copy->job;
    struct cr_store_failure ignored;
    struct history h = {.copy = copy, .job = job};
    h.dropped.first = cr_backup_floor(copy->older) + 1;
    h.dropped.last =
        cr_min(cr_backup_commit(copy->older), cr_max(copy->floor.commit, copy->damaged_until));
    enum cr_err err = open_node(&h);
    if (err == CR_OK) err = open_pieces(&h, CR_BACKUP_HISTORY, &h.kept);
    if (err == CR_OK) err = check_branch(&h);
    if (err == CR_OK) err = open_pieces(&h, CR_BACKUP_DAMAGED, &h.damaged);
    if (err == CR_OK) err = open_pieces(&h, UNCHECKED, &h.unchecked);
    if (err == CR_OK) err = sort_out_damaged(&h);
    if (err == CR_OK && job->repairs) err = sort_out_other_branch(&h);
    if (err == CR_OK) {
        err = add_all_pieces(&h);
        (void)!cr_files_empty_folder(job->io, CR_NO_FOLDER, h.unchecked.path, is_no_piece,
                                     &ignored);
    }
    if (err == CR_OK) err = list_history(&h);
    struct cr_commit_range trimmed = copy->trimmed;
    copy->needs_whole_log =
        trimmed.first <= trimmed.last && cr_commit_ranges_miss(&h.kept.ranges, &trimmed);
    if (err == CR_OK && !copy->needs_whole_log) err = check_dropped(&h);
    if (err == CR_OK && !copy->needs_whole_log) report_gap(&h);
    cr_pieces_close(&h.node);
    cr_pieces_close(&h.kept);
    cr_pieces_close(&h.unchecked);
    cr_pieces_close(&h.damaged);
    return err;
}
