/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/setup/backup_manifest.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "config/text_file.h"
#include "json/members.h"

enum { FORMAT = 1 };
#define MANIFEST "manifest.json"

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

static int refuse(const char *path, const char *why)
{
    return cr_cli_fail(CR_EXIT_VERIFICATION,
                       "%s is damaged (%s): use another copy of it, or move it away and make a new "
                       "backup",
                       path, why);
}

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
    for (size_t i = 0; i < json_array_size(chunks); i++)
        if (!cr_json_read_hex(json_array_get(chunks, i), added->chunks[i].bytes, CR_HASH_BYTES))
            return false;
    return true;
}

static int read_manifest(const char *path, json_t *json, struct cr_backup *out)
{
    static const struct cr_json_member format[] = {{"format", JSON_INTEGER, false}};
    static const struct cr_json_member members[] = {{"genesis_id", JSON_STRING, false},
                                                    {"files", JSON_ARRAY, false},
                                                    {"digest", JSON_STRING, false}};
    char why[CR_JSON_WHY_BYTES];
    struct cr_hash found, expected;
    if (!cr_json_has(json, "", format, CR_COUNT_OF(format), why)) return refuse(path, why);
    if (json_integer_value(json_object_get(json, "format")) > FORMAT) {
        return cr_cli_fail(CR_EXIT_USAGE,
                           "%s was written by a newer program: use that one, or another folder",
                           path);
    }
    if (!cr_json_has(json, "", members, CR_COUNT_OF(members), why)) return refuse(path, why);
    if (!cr_json_read_hex(json_object_get(json, "digest"), expected.bytes, CR_HASH_BYTES) ||
        !digest_of(json, &found) || !cr_hash_equal(&found, &expected))
        return refuse(path, "its digest does not match");
    if (!cr_json_read_hex(json_object_get(json, "genesis_id"), out->genesis_id.bytes,
                          CR_HASH_BYTES))
        return refuse(path, "genesis_id is not valid");
    const json_t *files = json_object_get(json, "files");
    for (size_t i = 0; i < json_array_size(files); i++)
        if (!read_file(json_array_get(files, i), out, why)) return refuse(path, why);
    return CR_EXIT_OK;
}

int cr_cli_manifest_load(const char *folder, struct cr_backup *out)
{
    char path[CR_PATH_BYTES_MAX];
    json_error_t error;
    if (!cr_path_join(path, folder, MANIFEST))
        return cr_cli_fail(CR_EXIT_USAGE, "%s: the path is too long", folder);
    if (access(path, F_OK) != 0 && errno == ENOENT) return CR_EXIT_NOT_FOUND;
    struct cr_text_file file;
    if (!cr_text_file_open(path, INT32_MAX, &file)) {
        if (errno == EFBIG) return refuse(path, "it is too large: 2 GiB of digests at most");
        const enum cr_err err = cr_path_error(errno);
        return cr_cli_fail(cr_cli_exit_of(err), "cannot read %s: %s", path, strerror(errno));
    }
    json_t *json = json_loadb(file.text, file.count, JSON_REJECT_DUPLICATES, &error);
    cr_text_file_free(&file);
    const int code = json == NULL ? refuse(path, error.text) : read_manifest(path, json, out);
    json_decref(json);
    return code;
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
    return json;
}

/* NULL: out of memory. */
static char *text_of(const struct cr_backup *backup)
{
    struct cr_hash digest;
    json_t *files = json_array();
    for (uint32_t i = 0; i < backup->files_count; i++)
        (void)json_array_append_new(files, json_of_file(&backup->files[i]));
    json_t *json =
        json_pack("{s:i,s:o,s:I,s:o}", "format", FORMAT, "genesis_id", hex(&backup->genesis_id),
                  "commit", (json_int_t)cr_backup_commit(backup), "files", files);
    char *text = NULL;
    if (json != NULL && digest_of(json, &digest) &&
        json_object_set_new(json, "digest", hex(&digest)) == 0)
        text = json_dumps(json, JSON_INDENT(1) | JSON_SORT_KEYS);
    json_decref(json);
    return text;
}

int cr_cli_manifest_save(const char *folder, const struct cr_backup *backup)
{
    char path[CR_PATH_BYTES_MAX];
    if (!cr_path_join(path, folder, MANIFEST))
        return cr_cli_fail(CR_EXIT_USAGE, "%s: the path is too long", folder);
    char *text = text_of(backup);
    if (text == NULL) return cr_cli_fail(CR_EXIT_FAILED, "out of memory");
    const enum cr_err err = cr_cli_replace_file(path, text);
    free(text);
    if (err == CR_OK) return CR_EXIT_OK;
    return cr_cli_fail(cr_cli_exit_of(err), "cannot write %s: %s", path, cr_cli_reason(err));
}
