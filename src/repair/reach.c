/* SPDX-License-Identifier: Apache-2.0 */
#include "repair/reach.h"

#include <stdlib.h>

#include "repair/aside.h"
#include "store/backup/backup_internal.h"
#include "store/repair/patient_disk.h"
#include "store/state/state_peek.h"

bool cr_reached_is_before(const struct cr_reached *a, const struct cr_reached *b)
{
    return a->era != b->era ? a->era < b->era : a->commit < b->commit;
}

static void keep_newer(struct cr_reached *newest, struct cr_reached other)
{
    if (cr_reached_is_before(newest, &other)) *newest = other;
}

struct cr_reached cr_reach_newest(const struct cr_reach *reach)
{
    return cr_reached_is_before(&reach->log, &reach->state) ? reach->state : reach->log;
}

/* ---- the log ---- */

struct search {
    uint64_t below;
    int64_t found; /* -1: none */
};

static bool note_segment(void *argument, const char *name)
{
    struct search *search = argument;
    uint32_t index;
    if (cr_segment_parse_name(name, &index) && index < search->below && index > search->found)
        search->found = index;
    return true;
}

static struct cr_backup_commit read_last_commit(const struct cr_files *io, const char *path,
                                                const struct cr_hash *genesis_id, uint8_t *image)
{
    const int fd = cr_files_open(io, CR_NO_FOLDER, path, O_RDONLY);
    const ssize_t count = fd < 0 ? -1 : cr_backup_read(io, fd, image, CR_LOG_SEGMENT_BYTES, 0);
    if (fd >= 0) cr_files_close(io, fd);
    struct cr_segment_walk walk =
        cr_segment_walk_begin(genesis_id, image, count < 0 ? 0 : (size_t)count);
    while (cr_segment_walk_next(&walk))
        continue;
    return walk.commit;
}

static struct cr_reached find_in_log(struct cr_repair_job *job, const struct cr_hash *genesis_id,
                                     uint64_t repair)
{
    const struct cr_repair_path folder = cr_aside_folder(job, repair, "log/");
    uint8_t *image = malloc(CR_LOG_SEGMENT_BYTES);
    struct cr_backup_commit last = {0};
    struct cr_patient_disk disk;
    cr_patient_disk_init(&disk, job->io);
    for (uint64_t below = UINT64_MAX; image != NULL && last.index == 0;) {
        struct search search = {below, -1};
        char name[CR_SEGMENT_NAME_BYTES];
        cr_repair_list(job, folder.text, note_segment, &search);
        if (search.found < 0) break;
        below = (uint64_t)search.found;
        cr_segment_name((uint32_t)below, name);
        last = read_last_commit(&disk.io, cr_repair_path("%s/%s", folder.text, name).text,
                                genesis_id, image);
    }
    cr_repair_check_read(job, disk.obstacle, image != NULL ? CR_OK : CR_ERR_FULL, folder.text);
    free(image);
    return (struct cr_reached){.commit = last.index,
                               .era = (last.epoch + 1) / CR_ERA_EPOCHS,
                               .digest = last.digest,
                               .repair = repair};
}

/* ---- the state ---- */

static struct cr_reached find_in_state(struct cr_repair_job *job, const struct cr_hash *genesis_id,
                                       uint64_t repair, const char *name)
{
    const struct cr_repair_path folder = cr_aside_folder(job, repair, name);
    struct cr_reached reached = {.repair = repair};
    struct cr_patient_disk disk;
    struct cr_state_peek *peek;
    cr_patient_disk_init(&disk, job->io);
    const enum cr_err err = cr_state_peek_open(&disk.io, folder.text, genesis_id, &peek);
    if (err == CR_OK) {
        const struct cr_ledger_head *head = cr_state_peek_head(peek);
        reached.commit = head->index;
        reached.era = head->epoch.number / CR_ERA_EPOCHS;
        reached.digest = head->commit_digest;
        reached.epoch = head->epoch.number;
        reached.time_ms = head->timestamp_ms;
        cr_state_peek_close(peek);
    }
    cr_repair_check_read(job, disk.obstacle, err, folder.text);
    return reached;
}

struct cr_reached cr_reach_find_state(struct cr_repair_job *job, const struct cr_hash *genesis_id,
                                      uint64_t repair)
{
    struct cr_reached state = find_in_state(job, genesis_id, repair, "state/");
    /* A repair takes the former state along. The node does not use its own former state. */
    if (repair > 0) keep_newer(&state, find_in_state(job, genesis_id, repair, "state/aside/"));
    return state;
}

struct cr_reach cr_reach_find(struct cr_repair_job *job, const struct cr_hash *genesis_id,
                              uint64_t repair)
{
    const struct cr_reached log = find_in_log(job, genesis_id, repair);
    return (struct cr_reach){log, cr_reach_find_state(job, genesis_id, repair)};
}

struct cr_reach cr_reach_find_aside(struct cr_repair_job *job, const struct cr_hash *genesis_id)
{
    struct cr_reach newest = {0};
    json_t *records = cr_aside_list(job);
    for (size_t i = 0; cr_repair_ok(job) && i < json_array_size(records); i++) {
        const json_t *record = json_array_get(records, i);
        cr_aside_check_mounted(job, record);
        const struct cr_reach reach = cr_reach_find(job, genesis_id, cr_aside_number(record));
        keep_newer(&newest.log, reach.log);
        keep_newer(&newest.state, reach.state);
    }
    json_decref(records);
    return newest;
}

uint64_t cr_reach_find_floor(struct cr_repair_job *job, const struct cr_hash *genesis_id)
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
