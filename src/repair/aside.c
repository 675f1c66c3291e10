/* SPDX-License-Identifier: Apache-2.0 */
#include "repair/aside.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>

#include "json/parse.h"

#define ASIDE  "set-aside-"
#define STAGED "new/"

enum { DEPTH_MAX = 16 }; /* of the folders in the remains of a restore */

/* ---- names ---- */

/* "log/7.seg" becomes "log/set-aside-3/7.seg": the first folder may be another disk. */
static struct cr_aside_name aside_name(uint64_t number, const char *infix, const char *name)
{
    struct cr_aside_name out;
    const char *slash = strchr(name, '/');
    const int top = slash != NULL ? (int)(slash + 1 - name) : 0;
    (void)snprintf(out.text, sizeof out.text, "%.*s" ASIDE "%" PRIu64 "/%s%s", top, name, number,
                   infix, name + top);
    return out;
}

/* Whether a record may name this file. Others could reach out of the data folder. */
static bool is_known_name(const char *name)
{
    struct cr_aside_name plain;
    if (name == NULL || strlen(name) >= sizeof plain.text) return false;
    const char *aside = strstr(name, ASIDE);
    if (aside == NULL) return cr_part_of(name) != CR_PARTS;
    const char *rest = aside + strlen(ASIDE);
    rest += strspn(rest, "0123456789");
    if (*rest++ != '/') return false;
    if (strncmp(rest, STAGED, strlen(STAGED)) == 0) rest += strlen(STAGED);
    (void)snprintf(plain.text, sizeof plain.text, "%.*s%s", (int)(aside - name), name, rest);
    return cr_part_of(plain.text) != CR_PARTS;
}

struct cr_aside_name cr_aside_kept_name(uint64_t number, const char *name)
{
    return aside_name(number, "", name);
}

struct cr_aside_name cr_aside_staged_name(uint64_t number, const char *name)
{
    return aside_name(number, STAGED, name);
}

struct cr_aside_name cr_aside_kept_folder(uint64_t number, const char *name)
{
    struct cr_aside_name folder = cr_aside_kept_name(number, name);
    if (number == 0) (void)snprintf(folder.text, sizeof folder.text, "%s", name);
    char *slash = strrchr(folder.text, '/');
    if (slash != NULL) *slash = 0;
    return folder;
}

struct cr_repair_path cr_aside_folder(const struct cr_repair_job *job, uint64_t number,
                                      const char *name)
{
    const struct cr_aside_name folder = cr_aside_kept_folder(number, name);
    return cr_repair_path("%s%s%s", job->config->data, folder.text[0] != 0 ? "/" : "", folder.text);
}

/* ---- a record ---- */

uint64_t cr_aside_number(const json_t *record)
{
    return (uint64_t)json_integer_value(json_object_get(record, "number"));
}

bool cr_aside_has_part(const json_t *record, enum cr_part part)
{
    return json_object_get(json_object_get(record, "parts"), cr_part_name(part)) != NULL;
}

size_t cr_aside_moves_count(const json_t *record)
{
    return json_array_size(json_object_get(record, "moves"));
}

struct cr_aside_move cr_aside_move(const json_t *record, size_t index)
{
    const json_t *pair = json_array_get(json_object_get(record, "moves"), index);
    return (struct cr_aside_move){json_string_value(json_array_get(pair, 0)),
                                  json_string_value(json_array_get(pair, 1))};
}

bool cr_aside_owns(const json_t *record, const char *name)
{
    return strstr(name, cr_aside_kept_name(cr_aside_number(record), "").text) != NULL;
}

/* Without its parts, a record would seem to keep no log. */
static bool is_valid(const json_t *record)
{
    for (size_t i = 0; i < cr_aside_moves_count(record); i++) {
        const struct cr_aside_move move = cr_aside_move(record, i);
        if (!is_known_name(move.from) || !is_known_name(move.to)) return false;
        if (cr_part_of(move.from) == CR_PART_LOG && !cr_aside_has_part(record, CR_PART_LOG))
            return false;
    }
    return json_integer_value(json_object_get(record, "format")) == CR_ASIDE_FORMAT &&
           cr_aside_number(record) > 0 && json_is_array(json_object_get(record, "moves"));
}

/* ---- reading ---- */

json_t *cr_aside_load(struct cr_repair_job *job, const char *name)
{
    const struct cr_repair_path path = cr_repair_in_data(job, name);
    struct cr_text_file file;
    char why[CR_JSON_WHY_BYTES];
    if (!cr_repair_ok(job)) return NULL;
    if (!cr_repair_load_text(job->io, path.text, INT32_MAX, &file)) {
        cr_repair_fail_errno(job, "read", path.text);
        return NULL;
    }
    json_t *record = cr_json_parse(file.text, file.count, 0, why);
    cr_text_file_free(&file);
    if (record == NULL) {
        cr_repair_fail(job, CR_ERR_MALFORMED, "%s: %s", path.text, why);
        return NULL;
    }
    const bool is_in_place = strcmp(name, CR_REPAIRING) == 0 || cr_aside_owns(record, name);
    if (is_in_place && is_valid(record)) return record;
    cr_repair_fail(job, CR_ERR_CHECKSUM, "%s is damaged, or was written by a newer program",
                   path.text);
    json_decref(record);
    return NULL;
}

static bool has_record(struct cr_repair_job *job, uint64_t number)
{
    const struct cr_aside_name name = cr_aside_kept_name(number, CR_ASIDE_RECORD);
    return cr_repair_has(job, cr_repair_in_data(job, name.text).text);
}

struct numbers {
    struct cr_repair_job *job;
    uint64_t highest;
};

static bool note_number(void *argument, const char *name)
{
    struct numbers *numbers = argument;
    if (strncmp(name, ASIDE, strlen(ASIDE)) != 0) return true;
    const uint64_t number = strtoull(name + strlen(ASIDE), NULL, 10);
    if (number < UINT32_MAX && has_record(numbers->job, number))
        numbers->highest = cr_max(numbers->highest, number);
    return true;
}

uint64_t cr_aside_highest_number(struct cr_repair_job *job)
{
    struct numbers numbers = {.job = job};
    cr_repair_list(job, job->config->data, note_number, &numbers);
    return numbers.highest;
}

void cr_aside_check_mounted(struct cr_repair_job *job, const json_t *record)
{
    bool is_named[CR_PARTS + 1] = {false};
    for (size_t i = 0; i < cr_aside_moves_count(record); i++) {
        const struct cr_aside_move move = cr_aside_move(record, i);
        is_named[cr_part_of(move.from)] = true;
        is_named[cr_part_of(move.to)] = true;
    }
    for (enum cr_part part = 0; part < CR_PARTS; part++) {
        if (!is_named[part] || cr_repair_has_part(job, part)) continue;
        if (!cr_repair_may_be_unmounted(job, part)) continue;
        const struct cr_repair_path folder = cr_repair_in_data(job, cr_part_name(part));
        cr_repair_fail(job, CR_ERR_UNAVAILABLE,
                       "%s is empty, but a repair has files there: mount its disk; or, if that "
                       "disk is lost, make the folder " ASIDE "%" PRIu64 " in it",
                       folder.text, cr_aside_number(record));
    }
}

struct cr_aside_files cr_aside_count(struct cr_repair_job *job, const json_t *record)
{
    struct cr_aside_files files = {0};
    for (size_t i = 0; i < cr_aside_moves_count(record); i++) {
        const struct cr_aside_move move = cr_aside_move(record, i);
        struct stat status;
        /* A former state only passes through the folders of its repair. */
        if (cr_aside_owns(record, move.from) && strstr(move.from, "/" STAGED) == NULL)
            files.moved--;
        if (!cr_aside_owns(record, move.to)) continue;
        files.moved++;
        if (!cr_repair_status(job, cr_repair_in_data(job, move.to).text, &status,
                              AT_SYMLINK_NOFOLLOW))
            continue;
        files.present++;
        files.bytes += (uint64_t)status.st_size;
    }
    return files;
}

json_t *cr_aside_list(struct cr_repair_job *job)
{
    const uint64_t highest = cr_aside_highest_number(job);
    json_t *records = json_array();
    for (uint64_t number = 1; cr_repair_ok(job) && number <= highest; number++) {
        if (!has_record(job, number)) continue;
        json_t *record = cr_aside_load(job, cr_aside_kept_name(number, CR_ASIDE_RECORD).text);
        const uint64_t bytes = cr_aside_count(job, record).bytes;
        json_object_set_new(record, "bytes", json_integer((json_int_t)bytes));
        if (json_array_append_new(records, record) != 0)
            cr_repair_fail(job, CR_ERR_FULL, "out of memory");
    }
    return records;
}

/* ---- discarding ---- */

struct removal {
    struct cr_repair_job *job;
    const char *folder;
    dev_t device;
    uint32_t depth;
};

/* Only the remains of a restore are a folder. It follows no link, and enters no other disk. */
static bool remove_entry(void *argument, const char *name)
{
    const struct removal *outer = argument;
    struct cr_repair_job *job = outer->job;
    const struct cr_repair_path path = cr_repair_path("%s/%s", outer->folder, name);
    struct stat status;
    if (!cr_repair_status(job, path.text, &status, AT_SYMLINK_NOFOLLOW)) return cr_repair_ok(job);
    if (!S_ISDIR(status.st_mode)) {
        cr_repair_remove(job, path.text);
        return cr_repair_ok(job);
    }
    struct removal inner = {job, path.text, status.st_dev, outer->depth + 1};
    if (outer->depth == 0 || (inner.device == outer->device && inner.depth <= DEPTH_MAX))
        cr_repair_list(job, path.text, remove_entry, &inner);
    if (cr_repair_ok(job) && job->io->remove_folder(job->io->context, path.text) != 0)
        cr_repair_fail_disk(job, "remove", path.text);
    return cr_repair_ok(job);
}

/* Syncs each folder that had kept files, once. */
static void sync_folders(struct cr_repair_job *job, const json_t *record)
{
    json_t *synced = json_object();
    for (size_t i = 0; i < cr_aside_moves_count(record); i++) {
        const char *name = cr_aside_move(record, i).to;
        if (!cr_aside_owns(record, name)) continue;
        const size_t count = (size_t)(strrchr(name, '/') - name);
        if (json_object_getn(synced, name, count) != NULL) continue;
        json_object_setn_new(synced, name, count, json_true());
        cr_repair_sync_parent(job, cr_repair_in_data(job, name).text);
    }
    json_decref(synced);
}

/* Removes the folders of this file up to set-aside-N, as far as they are empty. */
static void remove_parents(struct cr_repair_job *job, const char *name)
{
    struct cr_repair_path path = cr_repair_in_data(job, name);
    const char *aside = strstr(path.text + strlen(job->config->data), ASIDE);
    CR_ASSERT(aside != NULL);
    char *slash = strrchr(path.text, '/');
    for (; cr_repair_ok(job) && slash > aside; slash = strrchr(path.text, '/')) {
        *slash = 0;
        (void)job->io->remove_folder(job->io->context, path.text);
    }
}

void cr_aside_discard(struct cr_repair_job *job, const json_t *record)
{
    const uint64_t number = cr_aside_number(record);
    const struct cr_repair_path path =
        cr_repair_in_data(job, cr_aside_kept_name(number, CR_ASIDE_RECORD).text);
    struct removal removal = {.job = job, .folder = job->config->data};
    for (size_t i = 0; i < cr_aside_moves_count(record); i++) {
        const char *to = cr_aside_move(record, i).to;
        if (cr_aside_owns(record, to)) (void)remove_entry(&removal, to);
    }
    /* A later repair may get this number, and must find no file of this one. */
    sync_folders(job, record);
    /* The folders go last, because they show that their disks are mounted. */
    cr_repair_remove(job, path.text);
    cr_repair_sync_parent(job, path.text);
    for (size_t i = 0; i < cr_aside_moves_count(record); i++) {
        const struct cr_aside_move move = cr_aside_move(record, i);
        if (cr_aside_owns(record, move.from)) remove_parents(job, move.from);
        if (cr_aside_owns(record, move.to)) remove_parents(job, move.to);
    }
    /* Version 0.4.0 has made a folder for a staged record. */
    remove_parents(job, cr_aside_staged_name(number, CR_ASIDE_RECORD).text);
}
