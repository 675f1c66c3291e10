/* SPDX-License-Identifier: Apache-2.0 */
/* pieces.c: lists, checks and copies pieces of the history. */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "store/backup/backup_internal.h"

static enum cr_err fail_in(const struct cr_pieces *pieces, const char *what)
{
    return cr_store_fail_errno(&pieces->job->failure, what, pieces->path);
}

struct listing {
    struct cr_commit_ranges *ranges;
    bool has_memory, has_marks;
};

static bool list_piece(void *context, const char *name)
{
    struct listing *listing = context;
    struct cr_commit_range range;
    listing->has_marks |= cr_piece_parse_mark_name(name, &range);
    if (cr_piece_parse_name(name, &range))
        listing->has_memory = cr_commit_ranges_add(listing->ranges, range);
    return listing->has_memory;
}

static enum cr_err open_on(const struct cr_files *io, struct cr_backup_job *job,
                           const struct cr_hash *genesis_id, const char *parent, const char *name,
                           bool makes, struct cr_pieces *out)
{
    struct listing listing = {.ranges = &out->ranges, .has_memory = true};
    *out = (struct cr_pieces){.job = job,
                              .folder = {.io = io, .path = out->path, .genesis_id = *genesis_id}};
    (void)snprintf(out->path, sizeof out->path, "%s/%s", parent, name);
    out->folder.fd = cr_backup_open_folder(io, parent, name, makes);
    if (out->folder.fd < 0)
        return !makes && cr_files_is_absent(io, out->path) ? CR_OK : fail_in(out, "open folder");
    if (!cr_files_list(io, out->folder.fd, list_piece, &listing)) return fail_in(out, "list");
    cr_commit_ranges_sort(&out->ranges);
    out->has_marks = listing.has_marks;
    return listing.has_memory ? CR_OK : cr_backup_out_of_memory(job);
}

enum cr_err cr_pieces_open(struct cr_backup_job *job, const struct cr_hash *genesis_id,
                           const char *parent, const char *name, bool makes, struct cr_pieces *out)
{
    return open_on(job->io, job, genesis_id, parent, name, makes, out);
}

enum cr_err cr_pieces_open_source(struct cr_backup_job *job, const struct cr_hash *genesis_id,
                                  const char *name, struct cr_pieces *out)
{
    const struct cr_files *io = job->source_io != NULL ? job->source_io : job->io;
    return open_on(io, job, genesis_id, job->folder, name, false, out);
}

void cr_pieces_close(struct cr_pieces *pieces)
{
    if (pieces->job != NULL && pieces->folder.fd >= 0)
        cr_files_close(pieces->folder.io, pieces->folder.fd);
    free(pieces->ranges.list);
}

uint64_t cr_pieces_bytes(const struct cr_pieces *pieces, struct cr_commit_range range)
{
    char name[CR_PIECE_NAME_BYTES];
    struct stat status;
    cr_piece_name(range, name);
    return fstatat(pieces->folder.fd, name, &status, 0) == 0 ? (uint64_t)status.st_size : 0;
}

static enum cr_err explain(const struct cr_pieces *pieces, enum cr_err err)
{
    if (err == CR_OK || err == CR_ERR_CORRUPT) return err;
    if (err == CR_ERR_FULL) return cr_backup_out_of_memory(pieces->job);
    if (err != CR_ERR_VERSION && err != CR_ERR_MISMATCH) return fail_in(pieces, "read pieces in");
    return cr_store_fail(&pieces->job->failure, err, "'%s' has pieces of %s", pieces->path,
                         err == CR_ERR_VERSION ? "a newer program: use that one"
                                               : "another chain: use another folder");
}

enum cr_err cr_pieces_verify(const struct cr_pieces *pieces, struct cr_commit_range range,
                             struct cr_piece_check *out)
{
    *out =
        (struct cr_piece_check){.each = cr_backup_signatures_add_tx, .context = pieces->signatures};
    const enum cr_err err = cr_piece_verify(&pieces->folder, range, out);
    return err == CR_ERR_MISMATCH ? CR_ERR_CORRUPT : explain(pieces, err);
}

static enum cr_err copy_bytes(const struct cr_pieces *from, int source, const struct cr_pieces *to,
                              int target)
{
    const struct cr_backup_job *job = from->job;
    ssize_t got = CR_BACKUP_CHUNK_BYTES;
    for (uint64_t at = 0; got == CR_BACKUP_CHUNK_BYTES; at += CR_BACKUP_CHUNK_BYTES) {
        got = cr_backup_read(from->folder.io, source, job->chunk, CR_BACKUP_CHUNK_BYTES, at);
        if (got < 0) return fail_in(from, "read pieces in");
        if (!cr_files_write(job->io, target, job->chunk, (size_t)got, at))
            return fail_in(to, "write to");
    }
    return cr_files_sync(job->io, target) ? CR_OK : fail_in(to, "write to");
}

enum cr_err cr_pieces_copy(const struct cr_pieces *from, const struct cr_pieces *to,
                           struct cr_commit_range range)
{
    const struct cr_files *io = from->job->io;
    char name[CR_PIECE_NAME_BYTES];
    cr_piece_name(range, name);
    const int source = cr_files_open(from->folder.io, from->folder.fd, name, O_RDONLY);
    if (source < 0)
        return cr_files_is_obstacle(errno) ? fail_in(from, "read pieces in") : CR_ERR_NOT_FOUND;
    const int target = cr_files_open(io, to->folder.fd, name, O_WRONLY | O_CREAT | O_TRUNC);
    const enum cr_err err =
        target < 0 ? fail_in(to, "write to") : copy_bytes(from, source, to, target);
    if (target >= 0) cr_files_close(io, target);
    cr_files_close(from->folder.io, source);
    return err;
}

bool cr_pieces_is_marked(const struct cr_pieces *pieces, struct cr_commit_range range)
{
    return pieces->has_marks && cr_piece_read_mark(&pieces->folder, range, &(uint32_t){0});
}

enum cr_err cr_pieces_copy_mark(const struct cr_pieces *from, const struct cr_pieces *to,
                                struct cr_commit_range range)
{
    uint32_t provider;
    if (!cr_piece_read_mark(&from->folder, range, &provider) ||
        cr_piece_mark(&to->folder, range, provider))
        return CR_OK;
    return fail_in(to, "write to");
}

enum cr_err cr_pieces_find_commit(const struct cr_pieces *pieces, uint64_t index,
                                  struct cr_backup_commit *out)
{
    for (size_t i = 0; i < pieces->ranges.count && out->index == 0; i++) {
        const struct cr_commit_range range = pieces->ranges.list[i];
        struct cr_history_item item = {0};
        struct cr_piece *piece = NULL;
        if (index < range.first || index > range.last) continue;
        enum cr_err err = cr_piece_open(&pieces->folder, range, &piece);
        if (err == CR_OK) err = cr_piece_load(piece, cr_piece_find(piece, index, UINT32_MAX));
        while (err == CR_OK && (item.is_tx || item.commit != index))
            err = cr_piece_next(piece, &item);
        cr_piece_close(piece);
        if (err == CR_ERR_CORRUPT || err == CR_ERR_NOT_FOUND) continue;
        if (err != CR_OK) return explain(pieces, err);
        *out = (struct cr_backup_commit){.index = index, .digest = item.digest};
    }
    return CR_OK;
}

void cr_pieces_report_missing(const struct cr_pieces *pieces,
                              const struct cr_commit_ranges *expected)
{
    for (size_t i = 0; i < expected->count; i++) {
        struct cr_commit_range gap = expected->list[i];
        while (cr_commit_ranges_miss(&pieces->ranges, &gap)) {
            cr_backup_report(pieces->job, true,
                             "%s has lost the pieces of commits %" PRIu64 " to %" PRIu64,
                             pieces->path, gap.first, gap.last);
            gap = (struct cr_commit_range){gap.last + 1, expected->list[i].last};
        }
    }
}
