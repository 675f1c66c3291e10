/* SPDX-License-Identifier: Apache-2.0 */
/* supply_log.c: takes damaged and missing records of a log from a backup of that same log. They
 * have the same places there, so only damaged bytes are overwritten. */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "store/backup/backup_internal.h"
#include "store/repair/genuine.h"
#include "store/repair/supply.h"
#include "store/state/state_peek.h"

/* Peers may have supplied a few records in another order. But the log of another node has all the
 * same vertices, and many at the same places. */
enum { SAME_PER_DIFFERENT_MIN = 20 };
enum { SEGMENT_VERTICES_MAX = CR_LOG_SEGMENT_BYTES / 2048 }; /* a signature is longer */

struct supplier {
    struct cr_backup_job *job;
    struct cr_supply_records *order;
    int folder;
    struct cr_state_peek *state; /* for the keys; NULL: only those of the genesis are known */
    struct cr_segment_walk ours, theirs; /* at the start of the segment that is loaded */
    size_t verified_end; /* of their records in that segment; SIZE_MAX: all are verified */
    struct cr_vertex vertex;
    struct cr_peeked_vertex vertices[SEGMENT_VERTICES_MAX];
    uint8_t our_image[CR_LOG_SEGMENT_BYTES], their_image[CR_LOG_SEGMENT_BYTES];
};

static const struct cr_backup_file *find_file(const struct supplier *s, uint32_t segment)
{
    char name[4 + CR_SEGMENT_NAME_BYTES] = "log/";
    cr_segment_name(segment, name + 4);
    return cr_backup_find(s->order->backup, name);
}

static enum cr_err load_ours(struct supplier *s, uint32_t segment)
{
    const struct cr_files *io = s->job->io;
    const int fd = cr_segment_open(io, s->folder, segment, O_RDONLY);
    const ssize_t count =
        fd < 0 ? -1 : cr_backup_read(io, fd, s->our_image, sizeof s->our_image, 0);
    if (fd >= 0) cr_files_close(io, fd);
    if (count < 0 && errno != ENOENT)
        return cr_store_fail_errno(&s->job->failure, "read the log in", s->job->data);
    s->ours =
        cr_segment_walk_begin(&s->job->genesis->id, s->our_image, count < 0 ? 0 : (size_t)count);
    return CR_OK;
}

static enum cr_err load_both(struct supplier *s, uint32_t segment)
{
    const enum cr_err err = load_ours(s, segment);
    if (err != CR_OK) return err;
    return cr_backup_walk(s->job, s->order->backup, find_file(s, segment), s->their_image,
                          &s->theirs);
}

/* ---- is it the same log? ---- */

struct likeness {
    uint64_t same, different;
};

/* Moves our walk to the first intact record that ends behind the start of theirs. True: the two
 * overlap. */
static bool meets(struct cr_segment_walk *ours, const struct cr_segment_walk *theirs)
{
    while (ours->end <= theirs->at)
        if (!cr_segment_walk_next(ours)) ours->at = ours->end = SIZE_MAX;
    return ours->at < theirs->end;
}

static void compare(const struct supplier *s, struct likeness *out)
{
    for (struct cr_segment_walk ours = s->ours, theirs = s->theirs;
         cr_segment_walk_next(&theirs);) {
        if (!meets(&ours, &theirs)) continue;
        const bool is_same =
            ours.at == theirs.at &&
            memcmp(ours.image + ours.at, theirs.image + theirs.at, CR_RECORD_HEADER_BYTES) == 0;
        out->same += is_same;
        out->different += !is_same;
    }
}

/* No record can be compared if the backup has only the segment that is lost. But a lone validator
 * is the only author of its log, so it is enough that these records end before our next segment. */
static enum cr_err check_lone_log(struct supplier *s, uint32_t segment, bool *is_same)
{
    enum cr_err err = load_both(s, segment);
    if (err == CR_OK) err = load_ours(s, segment + 1);
    if (err != CR_OK) return err;
    struct cr_segment_walk walk = s->theirs;
    while (cr_segment_walk_next(&walk)) {
        const size_t body = walk.at + CR_RECORD_HEADER_BYTES;
        if (!walk.is_vertex) continue;
        if (!cr_vertex_is_whole(walk.image + body, walk.end - body, &s->vertex) ||
            s->vertex.header.validators_count > 1)
            return CR_OK;
    }
    *is_same = walk.sequence > 0 && walk.sequence <= s->ours.sequence;
    return CR_OK;
}

/* The state knows where its vertices were in the log. Commits would prove nothing: they often have
 * the same places in all logs. */
static void compare_with_state(struct supplier *s, struct likeness *out)
{
    size_t count = 0;
    for (struct cr_segment_walk walk = s->theirs;
         count < SEGMENT_VERTICES_MAX && cr_segment_walk_next(&walk);) {
        const size_t body = walk.at + CR_RECORD_HEADER_BYTES;
        if (!walk.is_vertex ||
            cr_vertex_decode(walk.image + body, walk.end - body, &s->vertex) != CR_OK)
            continue;
        s->vertices[count++] = (struct cr_peeked_vertex){
            .digest = s->vertex.digest,
            .expected = {.sequence = walk.sequence - 1, .offset = (uint32_t)walk.at}};
    }
    cr_state_peek_vertices(s->state, s->vertices, count);
    for (size_t i = 0; i < count; i++) {
        const struct cr_log_position ours = s->vertices[i].position,
                                     theirs = s->vertices[i].expected;
        /* The end of a segment also stands for the start of the next one. */
        const bool is_same =
            ours.sequence == theirs.sequence &&
            (ours.offset == theirs.offset || theirs.offset == CR_SEGMENT_HEADER_BYTES);
        out->same += is_same;
        out->different += !is_same && ours.sequence > 0;
    }
}

static bool is_alike(const struct likeness *likeness)
{
    return likeness->same > likeness->different * SAME_PER_DIFFERENT_MIN;
}

/* The neighbours count too, because the segment itself may be missing. */
static enum cr_err check_same_log(struct supplier *s, uint32_t segment, bool *is_same)
{
    struct likeness likeness = {0}, rows = {0};
    for (uint64_t i = segment - (segment > 0); i <= segment + UINT64_C(1); i++) {
        if (find_file(s, (uint32_t)i) == NULL) continue;
        const enum cr_err err = load_both(s, (uint32_t)i);
        if (err != CR_OK) return err;
        compare(s, &likeness);
        if (likeness.same == 0 && s->state != NULL) compare_with_state(s, &rows);
    }
    const bool has_records = likeness.same + likeness.different > 0;
    *is_same = is_alike(has_records ? &likeness : &rows);
    return has_records || *is_same ? CR_OK : check_lone_log(s, segment, is_same);
}

/* ---- one segment ---- */

/* A draft has no signature. Its signer refuses a second one for a round. CR_ERR_NOT_FOUND: the
 * author may have a key that the state does not know yet. */
static enum cr_err check_record(struct supplier *s, const struct cr_segment_walk *walk)
{
    const size_t body = walk->at + CR_RECORD_HEADER_BYTES;
    const struct cr_state *keys = s->state ? cr_state_peek_validators(s->state) : NULL;
    const uint64_t epoch = s->state ? cr_state_peek_head(s->state)->epoch.number : 1;
    if (!walk->is_vertex) return CR_OK;
    if (!cr_vertex_is_whole(walk->image + body, walk->end - body, &s->vertex))
        return CR_ERR_CHECKSUM;
    if (s->vertex.header.epoch == 0 ||
        cr_vertex_is_signed(s->job->genesis, keys, epoch, &s->vertex))
        return CR_OK;
    return s->vertex.header.epoch > epoch ? CR_ERR_NOT_FOUND : CR_ERR_CHECKSUM;
}

/* Counts the records that only the backup has. False: one is forged. A commit is proven by the next
 * one, which names its digest. */
static bool verify(struct supplier *s, uint64_t *count)
{
    struct cr_segment_walk ours = s->ours, theirs = s->theirs;
    struct cr_backup_commit last = {0};
    while (cr_segment_walk_next(&theirs)) {
        const bool is_ours = meets(&ours, &theirs);
        const struct cr_segment_walk *kept = is_ours ? &ours : &theirs;
        if (!is_ours && theirs.at < s->verified_end) {
            const enum cr_err err = check_record(s, &theirs);
            if (err == CR_ERR_CHECKSUM) return false;
            if (err == CR_ERR_NOT_FOUND) s->verified_end = theirs.at;
            *count += err == CR_OK;
        }
        if (!kept->is_commit) continue;
        if (kept->commit.index == last.index + 1 &&
            !cr_hash_equal(&kept->commit.previous, &last.digest))
            return false;
        last = kept->commit;
    }
    return true;
}

static bool write_records(const struct supplier *s, int fd)
{
    const struct cr_files *io = s->job->io;
    struct cr_segment_walk ours = s->ours, theirs = s->theirs;
    bool is_written = true;
    if ((ours.sequence != theirs.sequence || ours.salt != theirs.salt) && theirs.sequence != 0)
        is_written = cr_segment_overwrite(io, fd, theirs.image, CR_SEGMENT_HEADER_BYTES, 0);
    while (is_written && cr_segment_walk_next(&theirs) && theirs.at < s->verified_end) {
        if (meets(&ours, &theirs)) continue;
        is_written = cr_segment_overwrite(io, fd, theirs.image + theirs.at, theirs.end - theirs.at,
                                          theirs.at);
    }
    return is_written && cr_files_sync(io, fd) && cr_files_sync_folder(io, s->folder);
}

static enum cr_err supply_segment(struct supplier *s, uint32_t segment)
{
    struct cr_backup_job *job = s->job;
    uint64_t count = 0;
    bool is_same = false;
    enum cr_err err = load_ours(s, segment);
    if (err != CR_OK) return err;
    while (cr_segment_walk_next(&s->ours))
        continue;
    if (s->ours.hole == 0 && s->ours.end >= find_file(s, segment)->bytes) return CR_OK;
    err = check_same_log(s, segment, &is_same);
    if (err == CR_OK && is_same) err = load_both(s, segment);
    if (err != CR_OK || !is_same) return err;
    if (!verify(s, &count)) {
        return cr_store_fail(&job->failure, CR_ERR_CHECKSUM,
                             "segment %" PRIu32 " of the log in '%s' has a record with a wrong "
                             "signature or digest: take another backup",
                             segment, job->folder);
    }
    s->order->added += count;
    if (!s->order->writes || count == 0) return CR_OK;
    const int fd = cr_segment_open(job->io, s->folder, segment, O_RDWR | O_CREAT);
    const bool is_written = fd >= 0 && write_records(s, fd);
    if (fd >= 0) cr_files_close(job->io, fd);
    return is_written ? CR_OK : cr_store_fail_errno(&job->failure, "repair the log in", job->data);
}

/* ---- all segments ---- */

static enum cr_err supply_segments(struct supplier *s)
{
    const struct cr_backup *backup = s->order->backup;
    struct cr_log_floor floor;
    enum cr_err err = cr_log_floor_read(s->job->io, s->folder, &backup->genesis_id, &floor);
    if (err == CR_ERR_IO)
        return cr_store_fail_errno(&s->job->failure, "read the log in", s->job->data);
    if (err != CR_OK) return CR_OK; /* the caller finds that the log is still damaged */
    s->verified_end = SIZE_MAX;
    for (uint32_t i = 0; err == CR_OK && s->verified_end == SIZE_MAX && i < backup->files_count;
         i++) {
        const char *name = backup->files[i].name;
        uint32_t segment;
        if (strncmp(name, "log/", 4) == 0 && cr_segment_parse_name(name + 4, &segment) &&
            segment >= floor.position.segment)
            err = supply_segment(s, segment);
    }
    if (err != CR_OK || s->verified_end == SIZE_MAX) return err;
    if (!s->order->writes && s->order->added > 0) return CR_OK; /* these are written first */
    return cr_store_fail(&s->job->failure, CR_ERR_CHECKSUM,
                         "%" PRIu64
                         " records were copied. The next one in '%s' cannot be verified, "
                         "because this node's state is older than its key: start the node, so "
                         "that it executes its log, and then run this again",
                         s->order->added, s->job->folder);
}

enum cr_err cr_supply_records(struct cr_backup_job *job, struct cr_supply_records *order)
{
    char path[PATH_MAX];
    order->added = 0;
    (void)snprintf(path, sizeof path, "%s/log", job->data);
    const int folder = cr_files_open(job->io, CR_NO_FOLDER, path, O_RDONLY | O_DIRECTORY);
    if (folder < 0)
        return errno == ENOENT ? CR_OK : cr_store_fail_errno(&job->failure, "open", path);
    struct supplier *s = calloc(1, sizeof *s);
    enum cr_err err = cr_backup_begin(job, false);
    if (s == NULL) {
        err = cr_backup_out_of_memory(job);
    } else if (err == CR_OK) {
        s->job = job;
        s->order = order;
        s->folder = folder;
        (void)snprintf(path, sizeof path, "%s/state", job->data);
        if (cr_state_peek_open(job->io, path, &job->genesis->id, &s->state) != CR_OK)
            s->state = NULL;
        err = supply_segments(s);
        if (s->state != NULL) cr_state_peek_close(s->state);
    }
    cr_backup_end(job);
    cr_files_close(job->io, folder);
    free(s);
    return err;
}
