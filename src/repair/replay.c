/* SPDX-License-Identifier: Apache-2.0 */
#include "repair/replay.h"

#include <stdlib.h>
#include <string.h>

#include "node/recovery/stopped_node.h"
#include "repair/reach.h"
#include "store/backup/backup_internal.h"
#include "store/log/log_internal.h"

uint64_t cr_replay_history_end(const struct cr_backup *backup)
{
    return backup->history.count > 0 ? backup->history.list[backup->history.count - 1].last : 0;
}

/* The node's log has the commits after this one. A log that is missing or has a damaged floor is
 * dealt with first, so it counts as whole. */
static uint64_t read_floor(struct cr_repair_job *job, const struct cr_hash *genesis_id)
{
    const struct cr_repair_path path = cr_repair_in_data(job, "log");
    struct cr_log_floor floor = {0};
    if (!cr_repair_has(job, path.text)) return 0;
    const int folder = cr_files_open(job->io, CR_NO_FOLDER, path.text, O_RDONLY | O_DIRECTORY);
    const enum cr_err err =
        folder < 0 ? CR_ERR_IO : cr_log_floor_read(job->io, folder, genesis_id, &floor);
    if (err == CR_ERR_IO) cr_repair_fail_disk(job, "read", path.text);
    if (folder >= 0) cr_files_close(job->io, folder);
    return err == CR_OK ? floor.commit : 0;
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

/* The last commit of the node's log, if only the state of the backup can execute it. Else 0. */
static uint64_t find_stranded_commit(struct cr_repair_job *job, const struct cr_backup *backup)
{
    const struct cr_backup_file *last = find_last_segment(backup, &(uint32_t){0});
    const uint64_t floor = read_floor(job, &backup->genesis_id);
    if (floor == 0 || last == NULL || !cr_repair_has(job, cr_repair_in_data(job, last->name).text))
        return 0;
    const struct cr_reach reach = cr_reach_find(job, &backup->genesis_id, 0);
    return reach.state.commit < floor ? reach.log.commit : 0;
}

static struct cr_repair_path segment_path(const char *data, uint32_t index)
{
    char name[CR_SEGMENT_NAME_BYTES];
    cr_segment_name(index, name);
    return cr_repair_path("%s/log/%s", data, name);
}

/* Returns its size; 0: there is no such segment. */
static size_t read_segment(struct cr_repair_job *job, const char *data, uint32_t index,
                           uint8_t *image)
{
    const struct cr_repair_path path = segment_path(data, index);
    if (!cr_repair_ok(job) || !cr_repair_has(job, path.text)) return 0;
    const int fd = cr_files_open(job->io, CR_NO_FOLDER, path.text, O_RDONLY);
    const ssize_t count = fd < 0 ? -1 : cr_backup_read(job->io, fd, image, CR_LOG_SEGMENT_BYTES, 0);
    if (count < 0) cr_repair_fail_disk(job, "read", path.text);
    if (fd >= 0) cr_files_close(job->io, fd);
    return count < 0 ? 0 : (size_t)count;
}

/* Gives the copy the newer records of the node, if these continue the log of the backup. */
static void extend_log(struct cr_repair_job *job, const struct cr_backup *backup, const char *copy)
{
    uint32_t index = 0;
    const struct cr_backup_file *last = find_last_segment(backup, &index);
    if (last == NULL || find_stranded_commit(job, backup) <= cr_backup_commit(backup)) return;
    uint8_t *ours = calloc(2, CR_LOG_SEGMENT_BYTES);
    if (ours == NULL) {
        cr_repair_fail(job, CR_ERR_FULL, "out of memory");
        return;
    }
    uint8_t *theirs = ours + CR_LOG_SEGMENT_BYTES;
    size_t count = read_segment(job, job->config->data, index, ours);
    const bool continues = read_segment(job, copy, index, theirs) >= last->bytes &&
                           memcmp(ours, theirs, last->bytes) == 0;
    if (!continues && cr_repair_ok(job))
        cr_repair_warn(job, "warning: the node's log does not continue that of the backup");
    while (continues && count > 0) {
        cr_repair_write(job, segment_path(copy, index).text, ours, count, true);
        count = read_segment(job, job->config->data, ++index, ours);
    }
    free(ours);
}

/* ---- the copy ---- */

bool cr_replay_is_needed(struct cr_repair_job *job, struct cr_backup_job *source,
                         const struct cr_backup *backup)
{
    struct cr_pieces own;
    if (backup->files_count == 0) return false;
    uint64_t next = cr_max(cr_replay_history_end(backup), cr_backup_floor(backup)) + 1;
    const uint64_t floor = read_floor(job, &backup->genesis_id);
    const uint64_t last =
        cr_max(cr_min(cr_backup_commit(backup), floor), find_stranded_commit(job, backup));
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

struct removal {
    struct cr_repair_job *job;
    const char *folder;
};

static bool remove_name(void *argument, const char *name)
{
    const struct removal *parent = argument;
    struct cr_repair_job *job = parent->job;
    const struct cr_repair_path path = cr_repair_path("%s/%s", parent->folder, name);
    struct stat status;
    if (name[0] == '.' || !cr_repair_status(job, path.text, &status, AT_SYMLINK_NOFOLLOW))
        return true;
    if (!S_ISDIR(status.st_mode)) {
        cr_repair_remove(job, path.text);
        return true;
    }
    cr_repair_list(job, path.text, remove_name, &(struct removal){job, path.text});
    if (cr_repair_ok(job) && job->io->remove_folder(job->io->context, path.text) != 0)
        cr_repair_fail_disk(job, "remove", path.text);
    return true;
}

void cr_replay_clean(struct cr_repair_job *job)
{
    (void)remove_name(&(struct removal){job, job->config->data}, CR_REPLAY_FOLDER);
}

void cr_replay_run(struct cr_repair_job *job, const struct cr_backup_job *source,
                   const struct cr_backup *backup)
{
    struct cr_config config = *job->config;
    struct cr_backup_job restore = {.io = job->io,
                                    .folder = source->folder,
                                    .data = config.data,
                                    .salvages = true,
                                    .history_from = cr_replay_history_end(backup),
                                    .report = job->report};
    config.storage_index = false;
    config.recorder_bytes = 0;
    if (!cr_path_join(config.data, config.data, CR_REPLAY_FOLDER) ||
        !cr_path_copy(config.keys, config.data))
        cr_repair_fail(job, CR_ERR_TOO_BIG, "storage.path is too long");
    cr_replay_clean(job);
    if (!cr_repair_ok(job)) return;
    const enum cr_err err = cr_backup_restore(&restore, backup, NULL);
    if (err != CR_OK) {
        cr_repair_fail(job, err, "the last commits of the backup were not taken: %s",
                       restore.failure.text);
        return;
    }
    extend_log(job, backup, config.data);
    if (cr_repair_ok(job) && cr_stopped_node_transcribe(&config) != 0) {
        cr_repair_fail(job, CR_ERR_CORRUPT,
                       "the last commits of the backup were not taken, because a copy of it cannot "
                       "execute them; 'creto backup verify %s' shows whether it is damaged",
                       source->folder);
    }
}
