/* SPDX-License-Identifier: Apache-2.0 */
#include "repair/backup_manifest.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "repair/job.h"
#include "store/backup/backup_internal.h"
#include "json/members.h"

/* The second one has the same members. Its number keeps a program without pages from restoring a
 * state that it cannot open. */
enum { FORMAT = 2, FORMAT_WITH_PAGES = 21 };

static bool is_newer(json_int_t format)
{
    return format > FORMAT && format != FORMAT_WITH_PAGES;
}

struct name {
    char text[64];
};

static struct name name_of(uint64_t until, bool is_copy)
{
    struct name name;
    char commit[24] = "";
    if (until != 0) (void)snprintf(commit, sizeof commit, "-%" PRIu64, until);
    (void)snprintf(name.text, sizeof name.text, "manifest%s%s.json", commit,
                   is_copy ? ".copy" : "");
    return name;
}

static json_t *hex(const struct cr_hash *hash)
{
    return json_string(cr_chunk_name(hash).text);
}

/* The digest of all other members, as sorted JSON without white space. */
static bool digest_of(json_t *manifest, struct cr_hash *out)
{
    json_t *rest = json_copy(manifest);
    (void)json_object_del(rest, "digest");
    char *text = json_dumps(rest, JSON_COMPACT | JSON_SORT_KEYS);
    if (text != NULL) *out = cr_hash_of(text, strlen(text));
    free(text);
    json_decref(rest);
    return text != NULL;
}

/* ---- reading ---- */

static bool read_file(const json_t *json, struct cr_backup *out, char why[CR_JSON_WHY_BYTES])
{
    static const struct cr_json_member members[] = {{"name", JSON_STRING, false},
                                                    {"bytes", JSON_INTEGER, false},
                                                    {"modified_ns", JSON_INTEGER, true},
                                                    {"commit", JSON_INTEGER, true},
                                                    {"chunks", JSON_ARRAY, false}};
    if (!cr_json_has(json, "a file", members, CR_COUNT_OF(members), why)) return false;
    const char *name = json_string_value(json_object_get(json, "name"));
    const json_t *chunks = json_object_get(json, "chunks");
    struct cr_backup_file file = {.bytes =
                                      (uint64_t)json_integer_value(json_object_get(json, "bytes"))};
    (void)snprintf(why, CR_JSON_WHY_BYTES, "the file '%.64s' is not valid", name);
    if (cr_backup_chunks(&file) != json_array_size(chunks)) return false;
    struct cr_backup_file *added = cr_backup_add(out, name, file.bytes);
    if (added == NULL) return false;
    added->modified_ns = (uint64_t)json_integer_value(json_object_get(json, "modified_ns"));
    added->commit = (uint64_t)json_integer_value(json_object_get(json, "commit"));
    added->is_damaged = json_is_true(json_object_get(json, "damaged"));
    for (size_t i = 0; i < json_array_size(chunks); i++)
        if (!cr_json_read_hex(json_array_get(chunks, i), added->chunks[i].bytes, CR_HASH_BYTES))
            return false;
    return true;
}

static bool read_lists(const json_t *json, struct cr_backup *out, char why[CR_JSON_WHY_BYTES])
{
    const json_t *files = json_object_get(json, "files"),
                 *history = json_object_get(json, "history");
    for (size_t i = 0; i < json_array_size(files); i++) {
        if (!read_file(json_array_get(files, i), out, why)) return false;
        const struct cr_backup_file *file = &out->files[out->files_count - 1];
        if (i > 0 && strcmp(file[-1].name, file->name) >= 0) return false;
    }
    (void)snprintf(why, CR_JSON_WHY_BYTES, "history, home or genesis_id is not valid");
    for (size_t i = 0; i < json_array_size(history); i++) {
        json_int_t first, last;
        if (json_unpack(json_array_get(history, i), "[II!]", &first, &last) != 0 || first < 1 ||
            last < first)
            return false;
        if (!cr_commit_ranges_add(&out->history,
                                  (struct cr_commit_range){(uint64_t)first, (uint64_t)last}))
            return false;
    }
    for (enum cr_home_file file = 0; file < CR_HOME_FILES; file++) {
        const json_t *digest =
            json_object_get(json_object_get(json, "home"), cr_home_file_name(file));
        if (digest != NULL && !cr_json_read_hex(digest, out->home[file].bytes, CR_HASH_BYTES))
            return false;
    }
    out->number = (uint64_t)json_integer_value(json_object_get(json, "number"));
    out->is_archive = json_is_true(json_object_get(json, "archive"));
    return cr_json_read_hex(json_object_get(json, "genesis_id"), out->genesis_id.bytes,
                            CR_HASH_BYTES);
}

/* One of the two files. */
struct reading {
    char path[CR_PATH_BYTES_MAX], why[CR_JSON_WHY_BYTES];
    json_int_t format; /* perhaps a damaged one */
    enum cr_err err;   /* CR_ERR_CHECKSUM: it is damaged */
};

static enum cr_err fail(struct reading *reading, enum cr_err err, const char *why)
{
    (void)snprintf(reading->why, sizeof reading->why, "%.*s", (int)sizeof reading->why - 1, why);
    return err;
}

static enum cr_err read_manifest(struct reading *reading, json_t *json, struct cr_backup *out)
{
    static const struct cr_json_member members[] = {{"format", JSON_INTEGER, false},
                                                    {"files", JSON_ARRAY, false},
                                                    {"history", JSON_ARRAY, true}};
    struct cr_hash found, expected;
    reading->format = json_integer_value(json_object_get(json, "format"));
    if (!digest_of(json, &found)) return fail(reading, CR_ERR_FULL, "out of memory");
    if (!cr_json_read_hex(json_object_get(json, "digest"), expected.bytes, CR_HASH_BYTES) ||
        !cr_hash_equal(&found, &expected))
        return fail(reading, CR_ERR_CHECKSUM, "its digest does not match");
    if (is_newer(reading->format)) return CR_ERR_VERSION;
    const bool good = cr_json_has(json, "", members, CR_COUNT_OF(members), reading->why) &&
                      read_lists(json, out, reading->why);
    return good ? CR_OK : CR_ERR_CHECKSUM;
}

/* Appends to the lists of `out`. */
static enum cr_err load(struct cr_backup_job *job, const char *name, struct reading *reading,
                        struct cr_backup *out)
{
    struct cr_text_file file;
    json_error_t error;
    if (!cr_path_join(reading->path, job->folder, name))
        return fail(reading, CR_ERR_TOO_BIG, "the path is too long");
    if (!cr_repair_load_text(job->io, reading->path, INT32_MAX, &file)) {
        if (errno == EFBIG)
            return fail(reading, CR_ERR_CHECKSUM, "it is too large: 2 GiB of digests at most");
        if (errno == ENOENT) return fail(reading, CR_ERR_NOT_FOUND, "it is missing");
        return fail(reading, cr_files_is_obstacle(errno) ? cr_path_error(errno) : CR_ERR_CHECKSUM,
                    strerror(errno));
    }
    json_t *json = json_loadb(file.text, file.count, JSON_REJECT_DUPLICATES, &error);
    cr_text_file_free(&file);
    const enum cr_err err = json == NULL ? fail(reading, CR_ERR_CHECKSUM, error.text)
                                         : read_manifest(reading, json, out);
    json_decref(json);
    return err;
}

static bool is_lost(const struct reading *reading)
{
    return reading->err == CR_ERR_CHECKSUM || reading->err == CR_ERR_NOT_FOUND;
}

static enum cr_err refuse(struct cr_backup_job *job, uint64_t until, const struct reading *reading)
{
    if (reading->err == CR_ERR_NOT_FOUND) {
        return cr_store_fail(&job->failure, CR_ERR_NOT_FOUND, "there is no backup%s in %s",
                             until != 0 ? " that ends with this commit" : "", job->folder);
    }
    if (is_newer(reading->format)) {
        return cr_store_fail(&job->failure, CR_ERR_VERSION,
                             "%s was written by a newer program: use that one, or another folder",
                             reading->path);
    }
    if (reading->err != CR_ERR_CHECKSUM) {
        return cr_store_fail(&job->failure, reading->err, "cannot read %s: %s", reading->path,
                             reading->why);
    }
    return cr_store_fail(
        &job->failure, CR_ERR_CHECKSUM,
        "%s is damaged (%s): use another backup, or make a new one in another folder; "
        "'creto repair --from' can still take the history of this one",
        reading->path, reading->why);
}

enum cr_err cr_backup_manifest_load(struct cr_backup_job *job, uint64_t until,
                                    struct cr_backup *out, bool *is_damaged)
{
    struct reading first = {0}, copy = {0};
    struct cr_backup spare = {0};
    first.err = load(job, name_of(until, false).text, &first, out);
    if (first.err != CR_OK) cr_backup_free(out);
    if (first.err != CR_OK && !is_lost(&first)) return refuse(job, until, &first);
    copy.err = load(job, name_of(until, true).text, &copy, first.err == CR_OK ? &spare : out);
    cr_backup_free(&spare);
    const struct reading *good = first.err == CR_OK ? &first : &copy;
    const struct reading *other = first.err == CR_OK ? &copy : &first;
    if (good->err != CR_OK) {
        cr_backup_free(out);
        /* A copy that could not be read may be intact. */
        return refuse(job, until,
                      first.err == CR_ERR_NOT_FOUND || !is_lost(&copy) ? &copy : &first);
    }
    if (other->err != CR_OK && other->err != CR_ERR_VERSION && !is_lost(other))
        cr_backup_report(job, false, "warning: cannot read %s: %s", other->path, other->why);
    if (!is_lost(other) || good->format == 1) return CR_OK; /* format 1 has no copy */
    *is_damaged = true;
    cr_backup_report(job, false,
                     "%s is damaged (%s); %s is used, and 'creto backup new' writes both again",
                     other->path, other->why, good->path);
    return CR_OK;
}

/* ---- all manifests of a folder ---- */

struct listing {
    struct cr_backup_job *job;
    struct cr_backup all;
    bool is_complete;
    uint64_t former; /* the last commit of the newest former backup */
};

/* Writes both copies again if one is damaged. */
static void restore_copy(struct cr_backup_job *job, uint64_t until)
{
    struct cr_backup backup = {0};
    bool is_damaged = false;
    enum cr_err err = cr_backup_manifest_load(job, until, &backup, &is_damaged);
    if (err == CR_OK && is_damaged) err = cr_backup_manifest_save(job, until, &backup);
    if (err != CR_OK && err != CR_ERR_NOT_FOUND) job->report(job->failure.text);
    cr_backup_free(&backup);
}

static bool add_manifest(void *context, const char *name)
{
    struct listing *listing = context;
    struct reading reading;
    const char *dash = strchr(name, '-');
    const uint64_t until = dash != NULL ? strtoull(dash + 1, NULL, 10) : 0;
    const bool is_copy = strcmp(name, name_of(until, true).text) == 0;
    if (!is_copy && strcmp(name, name_of(until, false).text) != 0) return true;
    listing->former = cr_max(listing->former, until);
    if (until > 0) restore_copy(listing->job, until);
    if (load(listing->job, name, &reading, &listing->all) == CR_OK) return true;
    listing->is_complete = false;
    cr_backup_report(listing->job, false, "no old chunks are deleted while %s cannot be read%s",
                     reading.path,
                     until > 0 ? "; 'creto backup forget --until' gives that backup up" : "");
    return true;
}

uint64_t cr_backup_manifest_clean(struct cr_backup_job *job)
{
    struct listing listing = {.job = job, .is_complete = true};
    const int fd = cr_files_open(job->io, CR_NO_FOLDER, job->folder, O_RDONLY | O_DIRECTORY);
    if (fd < 0) return UINT64_MAX;
    /* Without the sync, a power failure could bring back a manifest whose chunks are deleted. */
    const bool is_listed =
        cr_files_sync_folder(job->io, fd) && cr_files_list(job->io, fd, add_manifest, &listing);
    if (is_listed && listing.is_complete && listing.all.files_count > 0)
        cr_backup_clean(job->io, job->folder, &listing.all);
    cr_backup_free(&listing.all);
    cr_files_close(job->io, fd);
    return is_listed ? listing.former : UINT64_MAX;
}

/* ---- writing ---- */

static json_t *json_of_file(const struct cr_backup_file *file)
{
    json_t *chunks = json_array();
    for (uint64_t i = 0; i < cr_backup_chunks(file); i++)
        (void)json_array_append_new(chunks, hex(&file->chunks[i]));
    json_t *json = json_pack("{s:s,s:I,s:o}", "name", file->name, "bytes", (json_int_t)file->bytes,
                             "chunks", chunks);
    if (file->modified_ns != 0)
        (void)json_object_set_new(json, "modified_ns", json_integer((json_int_t)file->modified_ns));
    if (file->commit != 0)
        (void)json_object_set_new(json, "commit", json_integer((json_int_t)file->commit));
    if (file->is_damaged) (void)json_object_set_new(json, "damaged", json_true());
    return json;
}

static json_t *json_of_home(const struct cr_backup *backup)
{
    json_t *home = json_object();
    for (enum cr_home_file file = 0; file < CR_HOME_FILES; file++) {
        if (!cr_hash_is_zero(&backup->home[file]))
            (void)json_object_set_new(home, cr_home_file_name(file), hex(&backup->home[file]));
    }
    return home;
}

static int format_of(const struct cr_backup *backup)
{
    for (uint32_t i = 0; i < backup->files_count; i++)
        if (cr_backup_file_is(&backup->files[i], ".pages")) return FORMAT_WITH_PAGES;
    return FORMAT;
}

/* NULL: out of memory. */
static char *text_of(const struct cr_backup *backup)
{
    struct cr_hash digest;
    json_t *files = json_array(), *history = json_array();
    for (size_t i = 0; i < backup->history.count; i++) {
        const struct cr_commit_range range = backup->history.list[i];
        (void)json_array_append_new(
            history, json_pack("[II]", (json_int_t)range.first, (json_int_t)range.last));
    }
    for (uint32_t i = 0; i < backup->files_count; i++)
        (void)json_array_append_new(files, json_of_file(&backup->files[i]));
    json_t *json =
        json_pack("{s:i,s:o,s:I,s:o,s:o,s:b,s:I,s:o}", "format", format_of(backup), "genesis_id",
                  hex(&backup->genesis_id), "commit", (json_int_t)cr_backup_commit(backup), "files",
                  files, "history", history, "archive", backup->is_archive, "number",
                  (json_int_t)backup->number, "home", json_of_home(backup));
    char *text = NULL;
    if (json != NULL && json_array_size(files) == backup->files_count && digest_of(json, &digest) &&
        json_object_set_new(json, "digest", hex(&digest)) == 0)
        text = json_dumps(json, JSON_INDENT(1) | JSON_SORT_KEYS);
    json_decref(json);
    return text;
}

enum cr_err cr_backup_manifest_save(struct cr_backup_job *job, uint64_t until,
                                    const struct cr_backup *backup)
{
    char *text = text_of(backup);
    if (text == NULL) return cr_backup_out_of_memory(job);
    enum cr_err err = CR_OK;
    for (uint32_t i = 0; err == CR_OK && i < 2; i++) {
        const struct cr_repair_path path =
            cr_repair_path("%s/%s", job->folder, name_of(until, i == 0).text);
        if (!cr_repair_save(job->io, path.text, text, strlen(text), false))
            err = cr_store_fail(&job->failure, cr_path_error(errno), "cannot write %s: %s",
                                path.text, strerror(errno));
    }
    free(text);
    return err;
}

enum cr_err cr_backup_manifest_remove(struct cr_backup_job *job, uint64_t until)
{
    bool has_found = false;
    CR_ASSERT(until > 0);
    for (uint32_t i = 0; i < 2; i++) {
        const struct cr_repair_path path =
            cr_repair_path("%s/%s", job->folder, name_of(until, i == 0).text);
        if (cr_files_remove(job->io, CR_NO_FOLDER, path.text) &&
            cr_files_sync_parent(job->io, path.text))
            has_found = true;
        else if (errno != ENOENT)
            return cr_store_fail(&job->failure, CR_ERR_IO, "cannot delete %s: %s", path.text,
                                 strerror(errno));
    }
    if (has_found) return CR_OK;
    return cr_store_fail(&job->failure, CR_ERR_NOT_FOUND,
                         "%s has no former backup that ends with this commit", job->folder);
}
