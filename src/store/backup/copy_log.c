/* SPDX-License-Identifier: Apache-2.0 */
/* copy_log.c: copies the log of a node. A damaged record is taken from the former backup if that
 * has it. */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "store/backup/copy.h"
#include "wire/vertex.h"

enum { SEGMENT_PATH_BYTES = CR_SEGMENT_NAME_BYTES + 4 };

static void segment_path(uint32_t index, char path[SEGMENT_PATH_BYTES])
{
    char name[CR_SEGMENT_NAME_BYTES];
    cr_segment_name(index, name);
    (void)snprintf(path, SEGMENT_PATH_BYTES, "log/%s", name);
}

static enum cr_err refuse_log(const struct cr_copy *copy, uint32_t index, const char *what)
{
    return cr_store_fail(&copy->job->failure, CR_ERR_CORRUPT,
                         "segment %" PRIu32
                         " of the log in '%s' is %s, or back up another node" CR_BACKUP_UNCHANGED,
                         index, copy->job->data, what);
}

#define NEEDED_BY_START                                                      \
    "damaged where a restored node would read it: let the node run until it" \
    " has saved its state at a later commit (a snapshot or a restart does "  \
    "that)"

/* Reads at most `count` bytes of a segment; *got is 0 if there is no such file. */
static enum cr_err read_segment(const struct cr_copy *copy, uint32_t index, size_t count,
                                size_t *got, struct stat *status)
{
    char path[SEGMENT_PATH_BYTES];
    segment_path(index, path);
    const int fd = openat(copy->data, path, O_RDONLY | O_CLOEXEC);
    *got = 0;
    if (fd < 0 && errno == ENOENT) return CR_OK;
    const ssize_t read = fd >= 0 && fstat(fd, status) == 0
                             ? cr_backup_read(copy->job->io, fd, copy->job->image, count, 0)
                             : -1;
    const int error = errno;
    if (fd >= 0) close(fd);
    errno = error;
    if (read < 0) return cr_copy_cannot_read(copy);
    *got = (size_t)read;
    return CR_OK;
}

/* Number of the first record in a segment; 0: it has no intact header. */
static enum cr_err first_record(const struct cr_copy *copy, uint32_t index, uint64_t *first)
{
    struct stat status;
    struct cr_segment_header header;
    size_t got = 0;
    *first = 0;
    const enum cr_err err = read_segment(copy, index, CR_SEGMENT_HEADER_BYTES, &got, &status);
    if (err != CR_OK || got < CR_SEGMENT_HEADER_BYTES) return err;
    switch (cr_segment_header_decode(copy->job->image, &header)) {
    case CR_SEGMENT_EMPTY:
    case CR_SEGMENT_BAD: return CR_OK;
    case CR_SEGMENT_NEWER:
        return cr_store_fail(&copy->job->failure, CR_ERR_VERSION,
                             "the log in '%s' was written by a newer program", copy->job->data);
    case CR_SEGMENT_VALID: break;
    }
    if (!cr_hash_equal(&header.genesis_id, &copy->out->genesis_id)) {
        return cr_store_fail(&copy->job->failure, CR_ERR_MISMATCH,
                             "the log in '%s' belongs to another chain than the genesis file",
                             copy->job->data);
    }
    *first = header.first_sequence;
    return CR_OK;
}

/* ---- one segment ---- */

struct segment {
    uint32_t index;
    bool is_last;
    uint64_t next; /* number of the first record after it; 0: not known */
    char path[SEGMENT_PATH_BYTES];
    struct stat status;
    struct cr_segment_walk walk; /* over job->image, at its end */
};

static void walk_segment(const struct cr_copy *copy, struct segment *segment, size_t count)
{
    uint8_t *image = copy->job->image;
    struct cr_record_header first;
    segment->walk = cr_segment_walk_begin(&copy->out->genesis_id, image, count);
    if (segment->walk.hole != 0 &&
        cr_segment_has_record(&segment->walk, CR_SEGMENT_HEADER_BYTES, &first)) {
        /* A damaged header follows from the first record. */
        const struct cr_segment_header header = {.version = cr_segment_version(segment->walk.salt),
                                                 .index = segment->index,
                                                 .genesis_id = copy->out->genesis_id,
                                                 .first_sequence = first.sequence,
                                                 .segment_bytes = CR_LOG_SEGMENT_BYTES,
                                                 .salt = segment->walk.salt};
        cr_segment_header_encode(&header, image);
        segment->walk = cr_segment_walk_begin(&copy->out->genesis_id, image, count);
    }
    while (cr_segment_walk_next(&segment->walk))
        continue;
}

static bool is_intact(const struct segment *segment)
{
    const struct cr_segment_walk *walk = &segment->walk;
    if (walk->hole != 0) return false;
    if (segment->next != 0) return walk->sequence == segment->next;
    return cr_is_zero(walk->image + walk->end, walk->count - walk->end);
}

/* Another node has other records at the same offsets, and so has this one after a lost disk. The
 * checksum or the rest of the last old record must match, and no intact record may differ. */
static bool is_same_log(struct cr_segment_walk old, struct cr_segment_walk now)
{
    enum { CHECK = CR_RECORD_CHECKSUM_BYTES };
    struct cr_record_header header;
    bool matches = false;
    now.sequence = 0;
    while (cr_segment_walk_next(&old)) {
        if (old.end > now.count) return false;
        const uint8_t *a = old.image + old.at, *b = now.image + old.at;
        matches =
            memcmp(a, b, CHECK) == 0 || memcmp(a + CHECK, b + CHECK, old.end - old.at - CHECK) == 0;
        if (!matches && cr_segment_has_record(&now, old.at, &header)) return false;
    }
    return matches;
}

/* *mended: the copy has all records that the former backup has of this segment. */
static enum cr_err mend_segment(struct cr_copy *copy, struct segment *segment, bool *mended)
{
    const struct cr_backup_file *file = cr_backup_find(copy->older, segment->path);
    struct cr_segment_walk old;
    if (file == NULL) return CR_OK;
    uint8_t *image = malloc(CR_LOG_SEGMENT_BYTES);
    if (image == NULL) return cr_backup_out_of_memory(copy->job);
    const enum cr_err err = cr_backup_walk(copy->job, copy->older, file, image, &old);
    *mended = err == CR_OK && is_same_log(old, segment->walk);
    while (*mended && cr_segment_walk_next(&old))
        memcpy(copy->job->image + old.at, image + old.at, old.end - old.at);
    if (*mended) walk_segment(copy, segment, segment->walk.count);
    free(image);
    return err;
}

static enum cr_err load_segment(struct cr_copy *copy, struct segment *segment, bool *mended)
{
    size_t got = 0;
    const enum cr_err err =
        read_segment(copy, segment->index, CR_LOG_SEGMENT_BYTES, &got, &segment->status);
    if (err != CR_OK) return err;
    if (got < CR_SEGMENT_HEADER_BYTES)
        return refuse_log(copy, segment->index, "missing: run 'creto repair'");
    walk_segment(copy, segment, got);
    return is_intact(segment) ? CR_OK : mend_segment(copy, segment, mended);
}

/* A write can overtake the read of the last segment and leave a hole, but not the same one
 * twice. */
static enum cr_err end_at_hole(struct cr_copy *copy, struct segment *segment)
{
    const size_t hole = segment->walk.last_hole;
    bool mended;
    const enum cr_err err = load_segment(copy, segment, &mended);
    while (err == CR_OK && segment->walk.last_hole > hole)
        walk_segment(copy, segment, segment->walk.last_hole);
    return err;
}

/* Copies a segment up to its last valid record. */
static enum cr_err copy_segment(struct cr_copy *copy, struct segment *segment)
{
    const struct cr_segment_walk *walk = &segment->walk;
    bool mended = false;
    segment_path(segment->index, segment->path);
    if (!segment->is_last && fstatat(copy->data, segment->path, &segment->status, 0) == 0 &&
        cr_copy_take_over(copy, segment->path, &segment->status))
        return CR_OK;
    enum cr_err err = load_segment(copy, segment, &mended);
    if (err == CR_OK && segment->is_last && walk->hole != 0) err = end_at_hole(copy, segment);
    if (err != CR_OK) return err;
    const bool is_damaged = segment->is_last ? walk->hole != 0 : !is_intact(segment);
    if (is_damaged && !mended) {
        const uint64_t before = cr_max(walk->commit_before_hole, cr_backup_commit(copy->out));
        if (before < cr_backup_commit(copy->older))
            copy->damaged_until = cr_max(before, walk->commit.index) + 1;
    }
    struct cr_backup_file *file = cr_backup_add(
        copy->out, segment->path, is_damaged && !segment->is_last ? walk->count : walk->end);
    if (file == NULL) return cr_backup_out_of_memory(copy->job);
    if (!segment->is_last && !is_damaged) file->modified_ns = cr_modified_ns(&segment->status);
    file->is_damaged = is_damaged;
    file->commit = walk->commit.index;
    for (uint64_t i = 0; err == CR_OK && i < cr_backup_chunks(file); i++)
        err = cr_chunk_put(copy->job, file, i, walk->image + i * CR_BACKUP_CHUNK_BYTES);
    return err;
}

/* ---- the whole log ---- */

static enum cr_err read_floor(const struct cr_copy *copy, struct cr_log_floor *out)
{
    *out = (struct cr_log_floor){.commit = 0};
    const int folder = openat(copy->data, "log", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (folder < 0 && errno == ENOENT) return CR_OK;
    if (folder < 0) return cr_copy_cannot_read(copy);
    const enum cr_err err = cr_log_floor_read(copy->job->io, folder, &copy->out->genesis_id, out);
    close(folder);
    if (err == CR_OK) return err;
    return cr_store_fail(&copy->job->failure, err,
                         "cannot use '%s/log/" CR_LOG_FLOOR_NAME
                         "': %s; restart the node, or back up another one",
                         copy->job->data, cr_err_text(err));
}

enum cr_err cr_copy_floor(struct cr_copy *copy)
{
    struct cr_log_floor after;
    enum cr_err err = read_floor(copy, &copy->floor);
    if (err != CR_OK || copy->floor.commit == 0) return err;
    err = cr_copy_file(copy, "log/" CR_LOG_FLOOR_NAME, false);
    if (err == CR_OK) err = read_floor(copy, &after);
    if (err != CR_OK) return err;
    copy->out->files[copy->out->files_count - 1].commit = after.commit;
    return after.commit == copy->floor.commit ? CR_OK : CR_ERR_BUSY;
}

static bool is_segment(const struct cr_backup_file *file, uint32_t *index)
{
    return cr_segment_parse_name(file->name + strlen("log/"), index);
}

/* *end: one more than the newest segment that is in use, and not only prepared; 0: there is
 * none. */
static enum cr_err find_end(const struct cr_copy *copy, uint32_t *end)
{
    struct cr_backup all = {0};
    enum cr_err err = cr_copy_list(copy, "log", ".seg", &all);
    *end = 0;
    for (uint32_t i = all.files_count; err == CR_OK && *end == 0 && i-- > 0;) {
        struct stat status;
        uint32_t index;
        size_t got = 0;
        if (!is_segment(&all.files[i], &index)) continue;
        err = read_segment(copy, index, CR_SEGMENT_HEADER_BYTES, &got, &status);
        /* Each half is tested, so that a flipped bit among zeros is no header. */
        if (got == CR_SEGMENT_HEADER_BYTES && !cr_is_zero(copy->job->image, got / 2) &&
            !cr_is_zero(copy->job->image + got / 2, got / 2))
            *end = index + 1;
    }
    cr_backup_free(&all);
    return err;
}

enum cr_err cr_copy_find_log(struct cr_copy *copy)
{
    uint32_t end;
    uint64_t first;
    enum cr_err err = find_end(copy, &end);
    if (err == CR_OK && end > 0) err = first_record(copy, end - 1, &first);
    if (err == CR_OK) err = read_floor(copy, &copy->floor);
    if (err != CR_OK || end > 0 || copy->floor.commit > 0) return err;
    return cr_store_fail(
        &copy->job->failure, CR_ERR_NOT_FOUND,
        "there is no log in '%s': this node has never run, or its disk is not mounted",
        copy->job->data);
}

enum cr_err cr_copy_find_commit(const struct cr_copy *copy, uint64_t index,
                                struct cr_backup_commit *out)
{
    uint32_t end;
    enum cr_err err = find_end(copy, &end);
    for (uint32_t i = end; err == CR_OK && i-- > copy->floor.position.segment;) {
        struct stat status;
        size_t got = 0;
        err = read_segment(copy, i, CR_LOG_SEGMENT_BYTES, &got, &status);
        struct cr_segment_walk walk =
            cr_segment_walk_begin(&copy->out->genesis_id, copy->job->image, got);
        bool has_older = false;
        while (err == CR_OK && walk.commit.index < index && cr_segment_walk_next(&walk))
            has_older = has_older || (walk.is_commit && walk.commit.index < index);
        if (walk.commit.index == index) *out = walk.commit;
        if (walk.commit.index == index || has_older) break;
    }
    return err;
}

enum cr_err cr_copy_log(struct cr_copy *copy)
{
    struct cr_log_floor after;
    uint32_t index = copy->floor.position.segment, end;
    enum cr_err err = find_end(copy, &end);
    for (copy->damaged_until = 0; err == CR_OK; index++) {
        struct segment segment = {.index = index, .is_last = index + 1 >= end};
        if (!segment.is_last) err = first_record(copy, index + 1, &segment.next);
        if (err == CR_OK) err = copy_segment(copy, &segment);
        if (err != CR_OK || segment.is_last) break;
    }
    /* A segment that was pruned before it was copied looks like a lost one. */
    const enum cr_err read = read_floor(copy, &after);
    if (read != CR_OK) return read;
    return after.position.segment > index ? CR_ERR_BUSY : err;
}

/* The vertices of a lone validator are a chain, so the saved state has all up to this one. */
static bool is_lone_leader(const struct cr_segment_walk *walk, const struct cr_backup_commit *saved)
{
    const size_t body = walk->at + CR_RECORD_HEADER_BYTES;
    struct cr_vertex vertex;
    return walk->is_vertex && saved->index > 0 &&
           cr_vertex_decode(walk->image + body, walk->end - body, &vertex) == CR_OK &&
           vertex.header.validators_count == 1 && vertex.header.epoch == saved->epoch &&
           vertex.header.round == saved->leader_round;
}

/* A start reads the log from `scan` on. An idle node keeps its last segment for days, so the holes
 * of that one are compared by their offsets. */
static enum cr_err check_damaged(const struct cr_copy *copy, const struct cr_backup_file *file,
                                 uint32_t index, const struct cr_backup_commit *saved)
{
    const struct cr_log_position scan = saved->scan;
    char next[SEGMENT_PATH_BYTES];
    struct cr_segment_walk walk;
    if (index < scan.segment) return CR_OK;
    segment_path(index + 1, next);
    if (cr_backup_find(copy->out, next) != NULL) return refuse_log(copy, index, NEEDED_BY_START);
    const enum cr_err err = cr_backup_walk(copy->job, copy->out, file, copy->job->image, &walk);
    if (err != CR_OK) return err;
    const bool has_header = walk.hole == 0;
    size_t needed = index == scan.segment ? scan.offset : 0;
    while (cr_segment_walk_next(&walk))
        if (is_lone_leader(&walk, saved)) needed = cr_max(needed, walk.at);
    if (has_header && walk.last_hole_end <= needed) return CR_OK;
    return refuse_log(copy, index, NEEDED_BY_START);
}

enum cr_err cr_copy_check_log(struct cr_copy *copy)
{
    struct cr_backup_commit saved;
    enum cr_err err = cr_backup_find_commit(copy->job, copy->out, copy->head.index, &saved);
    if (copy->head.index > cr_backup_commit(copy->out)) {
        cr_backup_report(copy->job, false,
                         "the log in '%s' ends before its saved state, so the newest commits are "
                         "missing; back up again when the node is ready",
                         copy->job->data);
    }
    for (uint32_t i = 0; err == CR_OK && i < copy->out->files_count; i++) {
        const struct cr_backup_file *file = &copy->out->files[i];
        uint32_t index;
        if (!file->is_damaged || !is_segment(file, &index)) continue;
        err = check_damaged(copy, file, index, &saved);
        if (err != CR_OK) return err;
        cr_backup_report(copy->job, false, "%s/%s has damaged records; all others are copied",
                         copy->job->data, file->name);
    }
    return err;
}
