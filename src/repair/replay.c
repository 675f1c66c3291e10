/* SPDX-License-Identifier: Apache-2.0 */
#include "repair/replay.h"

#include <stdlib.h>
#include <string.h>

#include "node/recovery/stopped_node.h"
#include "repair/reach.h"
#include "repair/state_overlay.h"
#include "store/log/hole.h"
#include "store/log/log_internal.h"

#define NOT_TAKEN "the last commits of the backup were not taken"

uint64_t cr_replay_history_end(const struct cr_backup *backup)
{
    return backup->history.count > 0 ? backup->history.list[backup->history.count - 1].last : 0;
}

/* ---- the files of the overlay ---- */

static void check_source(struct cr_replay *replay, enum cr_err err)
{
    if (err != CR_OK)
        cr_repair_fail(replay->job, err, NOT_TAKEN ": %s", replay->source.failure.text);
}

static void show(struct cr_replay *replay, const char *name, const struct cr_files *disk,
                 const char *source)
{
    const struct cr_repair_path path = cr_repair_path("%s/%s", replay->config.data, name);
    if (cr_repair_ok(replay->job) && !cr_overlay_show(replay->overlay, path.text, disk, source))
        cr_repair_fail_disk(replay->job, "read", source);
}

static void put(struct cr_replay *replay, const char *name, const void *bytes, size_t count)
{
    const struct cr_repair_path path = cr_repair_path("%s/%s", replay->config.data, name);
    if (!cr_repair_save(cr_overlay_files(replay->overlay), path.text, bytes, count, true))
        cr_repair_fail_disk(replay->job, "write", path.text);
}

/* Damage is treated as by a restore that salvages. */
static void show_file(struct cr_replay *replay, const struct cr_backup_file *file)
{
    struct cr_backup_job *source = &replay->source;
    source->damaged = 0;
    for (uint64_t i = 0; cr_repair_ok(replay->job) && i < cr_backup_chunks(file); i++)
        check_source(replay, cr_chunk_check(source, file, i));
    show(replay, file->name, &replay->view.io, file->name);
    if ((source->damaged > 0 || file->is_damaged) && cr_backup_file_is(file, ".seg"))
        put(replay, cr_repair_path("%s" CR_LOG_SUSPECT, file->name).text, "", 0);
    if (source->damaged > 0 && strcmp(file->name, "log/" CR_LOG_FLOOR_NAME) == 0) {
        check_source(replay, cr_backup_salvage_floor(source, replay->view.backup));
        put(replay, file->name, source->chunk, cr_backup_chunk_bytes(file, 0));
    }
}

/* With these, only later commits become new pieces. */
static bool show_piece(void *argument, const char *name)
{
    struct cr_replay *replay = argument;
    struct cr_commit_range range;
    if (!cr_piece_parse_name(name, &range) ||
        range.last > cr_replay_history_end(replay->view.backup))
        return true;
    const struct cr_repair_path piece = cr_repair_path(CR_BACKUP_HISTORY "/%s", name);
    show(replay, piece.text, replay->job->io,
         cr_repair_path("%s/%s", replay->source.folder, piece.text).text);
    return true;
}

static void show_backup(struct cr_replay *replay, const struct cr_backup *backup)
{
    static const char *const folders[] = {".", "log", "state", "state/history", CR_BACKUP_HISTORY};
    const struct cr_files *io = cr_overlay_files(replay->overlay);
    for (size_t i = 0; i < CR_COUNT_OF(folders); i++) {
        const struct cr_repair_path path = cr_repair_path("%s/%s", replay->config.data, folders[i]);
        if (io->make_folder(io->context, path.text) != 0)
            cr_repair_fail_disk(replay->job, "create", path.text);
    }
    for (uint32_t i = 0; cr_repair_ok(replay->job) && i < backup->files_count; i++)
        show_file(replay, &backup->files[i]);
    cr_repair_list(replay->job, cr_repair_path("%s/" CR_BACKUP_HISTORY, replay->source.folder).text,
                   show_piece, replay);
}

/* ---- the log of a node that has lost its state ---- */

/* NULL: the backup has no log. */
static const struct cr_backup_file *find_last_segment(const struct cr_backup *backup,
                                                      uint32_t *index)
{
    for (uint32_t i = backup->files_count; i-- > 0;) {
        const char *name = backup->files[i].name;
        if (strncmp(name, "log/", 4) == 0 && cr_segment_parse_name(name + 4, index))
            return &backup->files[i];
    }
    return NULL;
}

static struct cr_repair_path name_segment(uint32_t index)
{
    char name[CR_SEGMENT_NAME_BYTES];
    cr_segment_name(index, name);
    return cr_repair_path("log/%s", name);
}

/* Of the node. Returns its size; 0: there is no such segment. */
static size_t read_segment(struct cr_repair_job *job, uint32_t index, uint8_t *image)
{
    const struct cr_repair_path path = cr_repair_in_data(job, name_segment(index).text);
    if (!cr_repair_ok(job) || !cr_repair_has(job, path.text)) return 0;
    const int fd = cr_files_open(job->io, CR_NO_FOLDER, path.text, O_RDONLY);
    const ssize_t count = fd < 0 ? -1 : cr_backup_read(job->io, fd, image, CR_LOG_SEGMENT_BYTES, 0);
    if (count < 0) cr_repair_fail_disk(job, "read", path.text);
    if (fd >= 0) cr_files_close(job->io, fd);
    return count < 0 ? 0 : (size_t)count;
}

static bool begins_with(const uint8_t *image, size_t count, const struct cr_backup_file *file)
{
    if (count < file->bytes) return false;
    for (uint64_t i = 0; i < cr_backup_chunks(file); i++) {
        const struct cr_hash digest =
            cr_hash_of(image + i * CR_BACKUP_CHUNK_BYTES, cr_backup_chunk_bytes(file, i));
        if (!cr_hash_equal(&digest, &file->chunks[i])) return false;
    }
    return true;
}

static bool has_state(struct cr_repair_job *job, const struct cr_backup *backup, uint64_t floor)
{
    return floor == 0 || cr_reach_find_state(job, &backup->genesis_id, 0).commit >= floor;
}

/* The commits in the node's log that only the state of the backup can execute. */
struct stranded {
    uint64_t commit; /* the last one; 0: there is none */
    uint32_t first_segment, last_segment;
    size_t end;        /* of the record of `commit` */
    bool is_other_log; /* the node has no state, and its log is not that of the backup */
};

/* They end before damage, and where the log leaps to a snapshot that the node has fetched. */
static void follow_log(struct cr_repair_job *job, const struct cr_backup *backup, uint64_t until,
                       uint8_t *image, struct stranded *out)
{
    uint64_t next = cr_backup_commit(backup) + 1;
    for (uint32_t index = out->first_segment;; index++) {
        const size_t count = read_segment(job, index, image);
        if (count < CR_SEGMENT_HEADER_BYTES) return;
        struct cr_segment_walk walk = cr_segment_walk_begin(&backup->genesis_id, image, count);
        while (cr_segment_walk_next(&walk)) {
            if (!walk.is_commit || walk.commit.index < next) continue;
            const bool has_hole =
                index == out->last_segment ? walk.last_hole >= out->end : walk.hole != 0;
            if (has_hole || walk.commit.index > cr_min(next, until)) return;
            out->commit = next++;
            out->last_segment = index;
            out->end = walk.end;
        }
    }
}

static struct stranded find_stranded(struct cr_repair_job *job, const struct cr_backup *backup)
{
    uint32_t index = 0;
    const struct cr_backup_file *last = find_last_segment(backup, &index);
    const uint64_t floor = cr_reach_find_floor(job, &backup->genesis_id);
    if (floor == 0 || last == NULL) return (struct stranded){0};
    struct stranded found = {.first_segment = index, .last_segment = index, .end = last->bytes};
    const bool is_stateless = !has_state(job, backup, floor);
    uint8_t *image = malloc(CR_LOG_SEGMENT_BYTES);
    if (image == NULL) {
        cr_repair_fail(job, CR_ERR_FULL, "out of memory");
        return found;
    }
    const size_t count = read_segment(job, index, image);
    if (begins_with(image, count, last))
        follow_log(job, backup, is_stateless ? UINT64_MAX : floor, image, &found);
    else
        found.is_other_log = count > 0 && is_stateless;
    free(image);
    return found;
}

/* Shows the newer records of the node, if these continue the log of the backup. */
static void extend_log(struct cr_replay *replay, const struct cr_backup *backup)
{
    struct cr_repair_job *job = replay->job;
    const struct stranded stranded = find_stranded(job, backup);
    if (stranded.commit == 0) return;
    for (uint32_t index = stranded.first_segment; index <= stranded.last_segment; index++) {
        const struct cr_repair_path name = name_segment(index);
        show(replay, name.text, job->io, cr_repair_in_data(job, name.text).text);
    }
    const struct cr_files *io = cr_overlay_files(replay->overlay);
    const struct cr_repair_path path =
        cr_repair_path("%s/%s", replay->config.data, name_segment(stranded.last_segment).text);
    const int fd = cr_files_open(io, CR_NO_FOLDER, path.text, O_RDWR);
    if (fd < 0 || io->resize(io->context, fd, stranded.end) != 0)
        cr_repair_fail_disk(job, "shorten", path.text);
    if (fd >= 0) cr_files_close(io, fd);
}

/* ---- the replay ---- */

bool cr_replay_is_needed(struct cr_repair_job *job, struct cr_backup_job *source,
                         const struct cr_backup *backup)
{
    struct cr_pieces own;
    if (backup->files_count == 0) return false;
    uint64_t next = cr_max(cr_replay_history_end(backup), cr_backup_floor(backup)) + 1;
    const uint64_t floor = cr_reach_find_floor(job, &backup->genesis_id);
    const struct stranded stranded = find_stranded(job, backup);
    if (stranded.is_other_log)
        cr_repair_warn(job, "warning: the node's log does not continue that of the backup");
    /* The node makes the pieces after its floor by itself, if it has a state. */
    const uint64_t left = has_state(job, backup, floor) ? floor : UINT64_MAX;
    const uint64_t last = cr_max(cr_min(cr_backup_commit(backup), left), stranded.commit);
    if (next > last) return false;
    enum cr_err err =
        cr_pieces_open(source, &backup->genesis_id, source->data, CR_BACKUP_HISTORY, false, &own);
    for (size_t i = 0; err == CR_OK && next <= last && i < own.ranges.count; i++) {
        const struct cr_commit_range range = own.ranges.list[i];
        if (range.first > next || range.last < next) continue;
        err = cr_pieces_verify(&own, range, &(struct cr_piece_check){0});
        if (err == CR_OK) next = range.last + 1;
        if (err == CR_ERR_CORRUPT) err = CR_OK;
    }
    cr_pieces_close(&own);
    if (err != CR_OK) cr_repair_fail(job, err, "%s", source->failure.text);
    return next <= last;
}

void cr_replay_run(struct cr_replay *replay, struct cr_repair_job *job,
                   const struct cr_backup_job *source, const struct cr_backup *backup)
{
    *replay = (struct cr_replay){.config = *job->config, .job = job, .source = *source};
    struct cr_config *config = &replay->config;
    config->storage_index = false;
    if (!cr_path_join(config->data, config->data, "replaying") ||
        !cr_path_copy(config->keys, config->data))
        cr_repair_fail(job, CR_ERR_TOO_BIG, "storage.path is too long");
    check_source(replay, cr_backup_begin(&replay->source, false));
    cr_backup_view_open(&replay->view, &replay->source, backup, "");
    replay->overlay = cr_overlay_new(cr_state_overlay_memory_bytes(config), job->io, config->data);
    if (replay->overlay == NULL) cr_repair_fail(job, CR_ERR_FULL, "out of memory");
    if (cr_repair_ok(job)) show_backup(replay, backup);
    if (cr_repair_ok(job)) extend_log(replay, backup);
    if (!cr_repair_ok(job)) return;
    const int code = cr_stopped_node_transcribe(config, cr_overlay_files(replay->overlay));
    check_source(replay, cr_backup_view_close(&replay->view, CR_OK));
    if (code == 0) return;
    cr_repair_fail(
        job, CR_ERR_CORRUPT,
        NOT_TAKEN
        ", because they cannot be executed; 'creto backup verify %s' shows whether it is damaged",
        source->folder);
}

void cr_replay_end(struct cr_replay *replay)
{
    cr_overlay_free(replay->overlay);
    cr_backup_end(&replay->source);
}
