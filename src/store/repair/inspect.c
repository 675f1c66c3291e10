/* SPDX-License-Identifier: Apache-2.0 */
#include "store/repair/inspect.h"

#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>

#include "store/backup/backup_internal.h"
#include "store/epochs_internal.h"
#include "store/log/hole.h"
#include "store/repair/patient_disk.h"
#include "store/rows/run.h"
#include "store/state/state_check.h"

struct inspector {
    const struct cr_inspection *of;
    struct cr_patient_disk disk; /* the `io` of the inspection */
    struct cr_store_failure *failure;
    enum cr_err err;
    uint8_t *image;                    /* of a segment */
    char saves[2][CR_PART_NAME_BYTES]; /* the newest, and the one before it */
    int state_folder;
    struct cr_saved_basis intact; /* the first saved index that is */
    uint32_t segments_begin, segments_end;
    bool has_log;
    struct cr_log_position floor; /* no node reads or repairs the records before it */
};

struct path {
    char text[PATH_MAX];
};

static struct path path_of(const struct inspector *in, const char *name)
{
    struct path path;
    (void)snprintf(path.text, sizeof path.text, "%s/%s", in->of->data, name);
    return path;
}

static int open_folder(const struct inspector *in, const char *name)
{
    return cr_files_open(in->of->io, CR_NO_FOLDER, path_of(in, name).text, O_RDONLY | O_DIRECTORY);
}

static bool has_suffix(const char *name, const char *suffix)
{
    const char *dot = strrchr(name, '.');
    return dot != NULL && strcmp(dot, suffix) == 0;
}

/* `err` is the result of reading the file. False: it says nothing about the file's bytes. */
static bool judge(struct inspector *in, enum cr_err err, enum cr_damage damage, const char *name)
{
    const struct path path = path_of(in, name);
    if (in->disk.obstacle != 0) { /* some readers take any failure for damage */
        errno = in->disk.obstacle;
        err = CR_ERR_IO;
    }
    if (err == CR_ERR_CORRUPT || err == CR_ERR_MISMATCH) {
        in->of->found(in->of->context, damage, name);
    } else if (err == CR_ERR_VERSION) {
        in->err = cr_store_fail(in->failure, err,
                                "'%s' was written by a newer program: use that one", path.text);
    } else if (err == CR_ERR_FULL) {
        in->err = cr_store_fail(in->failure, err, "out of memory");
    } else if (err != CR_OK) {
        in->err = cr_store_fail_errno(in->failure, "read", path.text);
    }
    return in->err == CR_OK;
}

static void note_save(struct inspector *in, const char *name)
{
    if (strcmp(name, in->saves[1]) < 0) return;
    const bool is_newest = strcmp(name, in->saves[0]) > 0;
    if (is_newest) memcpy(in->saves[1], in->saves[0], sizeof in->saves[1]);
    (void)snprintf(in->saves[!is_newest], sizeof in->saves[0], "%s", name);
}

/* Missing rights must not look like damage later. */
static bool survey_file(void *argument, const char *name)
{
    struct inspector *in = argument;
    const char *last = strrchr(name, '/');
    uint32_t segment;
    const int fd = cr_files_open(in->of->io, CR_NO_FOLDER, path_of(in, name).text, O_RDONLY);
    if (fd < 0 && cr_files_is_obstacle(errno)) return judge(in, CR_ERR_IO, CR_DAMAGE_LOG, name);
    if (fd >= 0) cr_files_close(in->of->io, fd);
    in->has_log = in->has_log || cr_part_of(name) == CR_PART_LOG;
    if (last != NULL && cr_segment_parse_name(last + 1, &segment)) {
        if (in->segments_end == 0 || segment < in->segments_begin) in->segments_begin = segment;
        if (segment >= in->segments_end) in->segments_end = segment + 1;
    }
    if (has_suffix(name, ".tree") && last == strchr(name, '/')) note_save(in, name);
    return true;
}

static void visit(struct inspector *in, enum cr_part part, cr_files_each *each)
{
    if (in->err != CR_OK || cr_part_list(in->of->io, in->of->data, part, each, in)) return;
    in->err = cr_store_fail_errno(in->failure, "list the folders in", in->of->data);
}

/* ---- state, index and history ---- */

static enum cr_err check_run(struct inspector *in, const char *name)
{
    struct cr_store_failure ignored;
    return cr_run_verify(in->of->io, CR_NO_FOLDER, path_of(in, name).text, &in->of->genesis_id,
                         &ignored);
}

struct runs {
    const char *folder;
    struct cr_commit_ranges numbers;
    uint64_t newest;
    bool has_memory;
};

static bool add_run(void *argument, const char *name)
{
    struct runs *runs = argument;
    const size_t count = strlen(runs->folder);
    char *dash;
    if (strncmp(name, runs->folder, count) != 0 || !has_suffix(name, ".run")) return true;
    const uint32_t from = (uint32_t)strtoul(name + count, &dash, 10);
    const uint32_t to = (uint32_t)strtoul(dash + 1, NULL, 10);
    runs->newest = cr_max(runs->newest, to);
    runs->has_memory = cr_commit_ranges_add(&runs->numbers, (struct cr_commit_range){from, to});
    return runs->has_memory;
}

/* The runs of a folder cover all numbers from 1 on, at least up to `newest`. */
static void find_missing_run(struct inspector *in, enum cr_part part, const char *folder,
                             uint64_t newest, enum cr_damage damage)
{
    struct runs runs = {.folder = folder, .newest = newest, .has_memory = true};
    char name[CR_PART_NAME_BYTES];
    if (in->err != CR_OK) return;
    const bool is_listed = cr_part_list(in->of->io, in->of->data, part, add_run, &runs);
    struct cr_commit_range gap = {1, runs.newest};
    cr_commit_ranges_sort(&runs.numbers);
    if (!is_listed || !runs.has_memory) {
        (void)judge(in, is_listed ? CR_ERR_FULL : CR_ERR_IO, damage, folder);
    } else if (cr_commit_ranges_miss(&runs.numbers, &gap)) {
        (void)snprintf(name, sizeof name, "%s%08" PRIu64 "-%08" PRIu64 ".run", folder, gap.first,
                       gap.last);
        (void)judge(in, CR_ERR_CORRUPT, damage, name);
    }
    free(runs.numbers.list);
}

static enum cr_err check_save(struct inspector *in, const char *name, struct cr_checked_save *out)
{
    struct cr_saved_state *saved = NULL;
    if (in->state_folder < 0) in->state_folder = open_folder(in, "state");
    if (in->state_folder < 0) return CR_ERR_IO;
    enum cr_err err = cr_saved_state_open(in->of->io, in->state_folder, strchr(name, '/') + 1,
                                          &in->of->genesis_id, &saved);
    if (err == CR_OK) cr_saved_state_use_patches(saved, in->of->patches);
    if (err == CR_OK) err = cr_saved_state_check(saved, &in->intact, out);
    if (err == CR_OK && in->intact.state == NULL)
        in->intact.state = saved;
    else
        cr_saved_state_close(saved);
    return err;
}

static bool check_state_file(void *argument, const char *name)
{
    struct inspector *in = argument;
    struct cr_checked_save save;
    if (strstr(name, "/aside/") != NULL) return true;
    if (has_suffix(name, ".snapshot"))
        return judge(in, check_save(in, name, &save), CR_DAMAGE_SNAPSHOT, name);
    enum cr_err err = has_suffix(name, ".run") ? check_run(in, name) : CR_OK;
    if (err == CR_ERR_CORRUPT && in->of->patches != NULL &&
        cr_state_patches_add_run(in->of->patches, in->of->io, path_of(in, "state").text,
                                 strchr(name, '/') + 1, &in->of->genesis_id))
        err = CR_OK;
    return judge(in, err, CR_DAMAGE_STATE, name);
}

static enum cr_err check_index_of_save(struct inspector *in, const char *name)
{
    struct cr_saved_state *saved = NULL;
    const enum cr_err err = cr_saved_state_open(in->of->io, CR_NO_FOLDER, path_of(in, name).text,
                                                &in->of->genesis_id, &saved);
    cr_saved_state_close(saved);
    return err;
}

/* A start passes over a damaged save, and applies the later executions to the one before it. */
static const char *choose_save(struct inspector *in)
{
    if (in->err != CR_OK || in->saves[1][0] == 0 ||
        check_index_of_save(in, in->saves[0]) != CR_ERR_CORRUPT ||
        check_index_of_save(in, in->saves[1]) != CR_OK)
        return in->saves[0];
    (void)judge(in, CR_ERR_CORRUPT, CR_DAMAGE_SAVE, in->saves[0]);
    return in->saves[1];
}

static void check_state(struct inspector *in)
{
    struct cr_checked_save save = {0};
    char cause[CR_PART_NAME_BYTES];
    in->state_folder = -1;
    const char *name = choose_save(in);
    if (in->err == CR_OK && name[0] != 0) {
        const enum cr_err err = check_save(in, name, &save);
        if (!save.lacks_patch) (void)judge(in, err, CR_DAMAGE_STATE, name);
    }
    if (in->err == CR_OK && save.damaged[0] != 0) {
        (void)snprintf(cause, sizeof cause, "state/%s", save.damaged);
        (void)judge(in, CR_ERR_CORRUPT, save.lacks_patch ? CR_DAMAGE_ENTRIES : CR_DAMAGE_STATE,
                    cause);
    }
    visit(in, CR_PART_STATE, check_state_file);
    cr_saved_state_close(in->intact.state);
    if (in->state_folder >= 0) cr_files_close(in->of->io, in->state_folder);
    find_missing_run(in, CR_PART_STATE, "state/history/", save.newest_run, CR_DAMAGE_STATE);
}

static bool check_index_file(void *argument, const char *name)
{
    struct inspector *in = argument;
    return !has_suffix(name, ".run") || judge(in, check_run(in, name), CR_DAMAGE_INDEX, name);
}

static bool check_history_file(void *argument, const char *name)
{
    struct inspector *in = argument;
    struct cr_commit_range range;
    if (has_suffix(name, ".run")) return judge(in, check_run(in, name), CR_DAMAGE_IDS, name);
    if (!cr_piece_parse_name(strchr(name, '/') + 1, &range)) return true;
    const struct cr_piece_folder folder = {in->of->io, open_folder(in, "history"), "",
                                           in->of->genesis_id};
    const enum cr_err err =
        folder.fd < 0 ? CR_ERR_IO : cr_piece_verify(&folder, range, &(struct cr_piece_check){0});
    if (folder.fd >= 0) cr_files_close(in->of->io, folder.fd);
    return judge(in, err, CR_DAMAGE_PIECE, name);
}

/* ---- certificates ---- */

struct records {
    uint64_t at, end; /* of the current record; of the last intact one */
    bool has_gap;
};

static bool follow_record(void *context, const uint8_t *record, size_t count)
{
    struct records *records = context;
    (void)record;
    records->has_gap = records->at != records->end;
    records->end += count;
    return !records->has_gap;
}

/* A crash leaves a record that is too short, or a sector of zeros. */
static bool is_torn(const uint8_t *tail, size_t count, uint64_t offset)
{
    enum { SECTOR = 512, ZEROS_MIN = 8 };
    if (count < CR_EPOCHS_HEAD_BYTES || tail[0] == 0) return true;
    for (size_t at = SECTOR - offset % SECTOR; at + ZEROS_MIN <= count; at += SECTOR)
        if (cr_is_zero(tail + at, cr_min(SECTOR, count - at))) return true;
    return cr_load_le(tail + 4, 4) > count - CR_EPOCHS_HEAD_BYTES;
}

static enum cr_err check_records(struct inspector *in, int fd)
{
    struct records records = {0};
    const enum cr_err err =
        cr_epochs_each_record_from(in->of->io, fd, &records.at, follow_record, &records);
    if (err != CR_OK) return err;
    if (records.has_gap) return CR_ERR_CORRUPT;
    const ssize_t count =
        cr_files_read(in->of->io, fd, in->image, CR_LOG_SEGMENT_BYTES, records.end);
    return count >= 0 && is_torn(in->image, (size_t)count, records.end) ? CR_OK : CR_ERR_CORRUPT;
}

/* `epochs.places` is not read: a start rebuilds it if it does not fit. */
static void check_certificates(struct inspector *in)
{
    if (in->err != CR_OK) return;
    const int fd = cr_files_open(in->of->io, CR_NO_FOLDER, path_of(in, "epochs").text, O_RDONLY);
    if (fd < 0 && errno == ENOENT) return;
    (void)judge(in, fd < 0 ? CR_ERR_IO : check_records(in, fd), CR_DAMAGE_CERTIFICATES, "epochs");
    if (fd >= 0) cr_files_close(in->of->io, fd);
}

/* ---- the log ---- */

struct segment {
    char name[CR_PART_NAME_BYTES];
    bool exists;
    bool has_known_hole;  /* it is marked, and intact records follow damage */
    bool is_garbled;      /* it has contents, but no valid header */
    uint64_t first, next; /* numbers of its records before any damage; 0: it has no header */
};

static void read_segment(struct inspector *in, uint32_t index, struct segment *out)
{
    char name[CR_SEGMENT_NAME_BYTES];
    struct cr_segment_header header;
    *out = (struct segment){0};
    cr_segment_name(index, name);
    (void)snprintf(out->name, sizeof out->name, "log/%s", name);
    const int fd = cr_files_open(in->of->io, CR_NO_FOLDER, path_of(in, out->name).text, O_RDONLY);
    if (fd < 0 && cr_files_is_obstacle(errno)) (void)judge(in, CR_ERR_IO, CR_DAMAGE_LOG, out->name);
    if (fd < 0) return;
    out->exists = true;
    const ssize_t count = cr_backup_read(in->of->io, fd, in->image, CR_LOG_SEGMENT_BYTES, 0);
    cr_files_close(in->of->io, fd);
    if (count < 0) (void)judge(in, CR_ERR_IO, CR_DAMAGE_LOG, out->name);
    if (count < CR_SEGMENT_HEADER_BYTES) return;
    const enum cr_segment_form form = cr_segment_header_decode(in->image, &header);
    if (form == CR_SEGMENT_NEWER) (void)judge(in, CR_ERR_VERSION, CR_DAMAGE_LOG, out->name);
    out->is_garbled =
        form == CR_SEGMENT_BAD && count > CR_SEGMENT_HEADER_BYTES &&
        !cr_is_zero(in->image + CR_SEGMENT_HEADER_BYTES, (size_t)count - CR_SEGMENT_HEADER_BYTES);
    if (form != CR_SEGMENT_VALID) return;
    if (!cr_hash_equal(&header.genesis_id, &in->of->genesis_id)) {
        in->err = cr_store_fail(in->failure, CR_ERR_MISMATCH,
                                "the log in '%s' belongs to another chain than genesis.json",
                                in->of->data);
        return;
    }
    struct cr_segment_walk walk =
        cr_segment_walk_begin(&header.genesis_id, in->image, (size_t)count);
    out->first = out->next = header.first_sequence;
    if (index == in->floor.segment && in->floor.offset > walk.end) {
        walk.end = in->floor.offset;
        out->next = walk.sequence = in->floor.sequence;
    }
    while (cr_segment_walk_next(&walk) && walk.hole == 0)
        out->next = walk.sequence;
    char mark[CR_PART_NAME_BYTES];
    (void)snprintf(mark, sizeof mark, "log/%s" CR_LOG_SUSPECT, name);
    out->has_known_hole =
        walk.hole != 0 && cr_files_has(in->of->io, CR_NO_FOLDER, path_of(in, mark).text);
}

/* From the newest segment down, so that it is known where each one should end. */
static void check_segments(struct inspector *in, const struct cr_log_floor *floor)
{
    const uint64_t durable = cr_max(in->of->durable + 1, floor->position.sequence) - 1;
    uint64_t following = 0; /* the first record of the next segment; 0: not known */
    bool is_in_use = false;
    struct segment segment = {.name = "log"};
    for (uint32_t i = in->segments_end; in->err == CR_OK && i-- > floor->position.segment;) {
        read_segment(in, i, &segment);
        if (segment.exists && segment.first == 0 && !segment.is_garbled && !is_in_use)
            continue; /* only prepared */
        const bool is_intact =
            is_in_use ? following == 0 || segment.next == following : segment.next > durable;
        if (in->err == CR_OK && (!is_intact || segment.first == 0 || segment.has_known_hole))
            in->of->found(in->of->context, CR_DAMAGE_LOG, segment.name);
        following = segment.first;
        is_in_use = true;
    }
    if (in->err == CR_OK && !is_in_use && durable > 0)
        in->of->found(in->of->context, CR_DAMAGE_LOG, segment.name);
}

static void check_log(struct inspector *in)
{
    struct cr_log_floor floor = {0};
    if (in->err != CR_OK || !in->has_log) return;
    const int folder = open_folder(in, "log");
    enum cr_err err =
        folder < 0 ? CR_ERR_IO : cr_log_floor_read(in->of->io, folder, &in->of->genesis_id, &floor);
    if (folder >= 0) cr_files_close(in->of->io, folder);
    in->floor = floor.position;
    /* Without its floor, all the segments that a log has pruned would seem to be lost. */
    if (err == CR_OK && floor.position.segment == 0 && in->segments_begin > 1) err = CR_ERR_CORRUPT;
    if (err == CR_OK)
        check_segments(in, &floor);
    else
        (void)judge(in, err, CR_DAMAGE_LOG, "log/" CR_LOG_FLOOR_NAME);
}

/* With another genesis all files would look damaged. */
static void check_chain(struct inspector *in)
{
    struct segment segment = {0};
    for (uint32_t i = in->segments_end; in->err == CR_OK && segment.first == 0 && i-- > 0;)
        read_segment(in, i, &segment);
}

enum cr_err cr_inspect(const struct cr_inspection *inspection, struct cr_store_failure *failure)
{
    struct cr_inspection patient = *inspection;
    struct inspector in = {
        .of = &patient, .failure = failure, .image = malloc(CR_LOG_SEGMENT_BYTES)};
    if (in.image == NULL) return cr_store_fail(failure, CR_ERR_FULL, "out of memory");
    cr_patient_disk_init(&in.disk, inspection->io);
    patient.io = &in.disk.io;
    for (enum cr_part part = 0; part < CR_PARTS; part++)
        visit(&in, part, survey_file);
    check_chain(&in);
    if (!inspection->is_log_only) check_state(&in);
    if (!inspection->is_state_only) check_log(&in);
    if (!inspection->is_log_only && !inspection->is_state_only) {
        visit(&in, CR_PART_INDEX, check_index_file);
        find_missing_run(&in, CR_PART_INDEX, "index/", 0, CR_DAMAGE_INDEX);
        visit(&in, CR_PART_HISTORY, check_history_file);
        find_missing_run(&in, CR_PART_HISTORY, "history/ids/", 0, CR_DAMAGE_IDS);
        check_certificates(&in);
    }
    free(in.image);
    return in.err;
}
