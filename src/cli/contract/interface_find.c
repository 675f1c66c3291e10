/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/contract/interface_find.h"

#include <errno.h>
#include <string.h>

#include "cli/contract/sections.h"
#include "crypto/sha256.h"

enum { PART_BYTES = CR_STATE_VALUE_BYTES_MAX, PAGES_MAX = 1000 };

static void set_hash(struct cr_interface_file *file)
{
    const struct cr_hash hash = cr_sha256(file->text, file->count);
    cr_hex_encode(hash.bytes, sizeof hash.bytes, file->hash);
}

/* Returns 0 or the number of the error. A file that is too long is cut one byte above the limit. */
static int read_file(const char *path, struct cr_interface_file *out)
{
    out->count = 0;
    FILE *file = fopen(path, "rbe");
    if (file == NULL) return errno;
    for (int byte; out->count < sizeof out->text && (byte = fgetc(file)) != EOF;)
        if (byte != '\r') out->text[out->count++] = (char)byte;
    const int number = ferror(file) ? errno : 0;
    (void)fclose(file);
    set_hash(out);
    return number;
}

int cr_interface_load(const char *path, struct cr_interface_file *file, json_t **out)
{
    char why[CR_JSON_WHY_BYTES];
    const int number = read_file(path, file);
    *out = NULL;
    if (number != 0)
        return cr_cli_fail(cr_cli_exit_of(cr_path_error(number)), "%s: cannot read: %s", path,
                           strerror(number));
    *out = cr_interface_parse(file->text, file->count, why);
    if (*out != NULL) return CR_EXIT_OK;
    return cr_cli_fail(CR_EXIT_USAGE, "%s: invalid interface: %s; see contracts/kits/interfaces.md",
                       path, why);
}

int cr_interface_beside(const char *module_path, const json_t *stamp, json_t **out)
{
    static struct cr_interface_file file;
    char path[CR_PATH_BYTES_MAX];
    const char *ending = strrchr(module_path, '.'), *hash = cr_client_text(stamp, "interface");
    *out = NULL;
    if (ending == NULL || hash[0] == 0) return CR_EXIT_OK;
    (void)snprintf(path, sizeof path, "%.*s.interface.json", (int)(ending - module_path),
                   module_path);
    const int number = read_file(path, &file);
    if (number == ENOENT) return CR_EXIT_OK;
    if (number == 0 && file.count <= CR_INTERFACE_BYTES_MAX && strcmp(file.hash, hash) != 0)
        return cr_cli_fail(CR_EXIT_OK, "%s is ignored: the module was built with another", path);
    return cr_interface_load(path, &file, out);
}

/* Appends the value of the record, which may be NULL, if it fits. Returns the bytes added. */
static size_t add_part(struct cr_interface_file *file, const json_t *record)
{
    size_t count;
    if (!cr_json_read_bytes(json_object_get(record, "value"), (uint8_t *)file->text + file->count,
                            CR_INTERFACE_BYTES_MAX - file->count, &count))
        count = 0;
    file->count += count;
    set_hash(file);
    return count;
}

/* Reads parts until the text has this hash, or cannot go on. */
static int fetch_parts(struct cr_urls *urls, const char *hash, struct cr_interface_file *out)
{
    out->count = 0;
    for (size_t part = 0; part < CR_INTERFACE_BYTES_MAX / PART_BYTES; part++) {
        char path[64 + CR_ID_TEXT_BYTES];
        json_t *record;
        (void)snprintf(path, sizeof path, "/v1/state/" CR_INTERFACE_KEY, hash, part);
        const int code = cr_cli_look_up(urls, path, &record);
        if (code != CR_EXIT_OK) return code;
        const size_t count = add_part(out, record);
        json_decref(record);
        if (count < PART_BYTES || strcmp(out->hash, hash) == 0) break;
    }
    return CR_EXIT_OK;
}

/* Goes on with the copies in a page. True: *out has this hash. All keys of copies have the same
 * length, so a stranger cannot put one between two parts. */
static bool find_copy(const json_t *records, const char *hash, struct cr_interface_file *out)
{
    const size_t key_bytes = strlen("interface///0") + strlen(hash) + CR_INTERFACE_COPY_DIGITS;
    for (size_t i = 0; i < json_array_size(records); i++) {
        const json_t *record = json_array_get(records, i);
        const char *key = cr_client_text(record, "key");
        if (strlen(key) != key_bytes) continue;
        if (key[key_bytes - 1] == '0') out->count = 0;
        if (add_part(out, record) > 0 && strcmp(out->hash, hash) == 0) return true;
    }
    return false;
}

static int fetch_copy(struct cr_urls *urls, const char *hash, struct cr_interface_file *out)
{
    char path[64 + CR_ID_TEXT_BYTES];
    (void)snprintf(path, sizeof path, "/v1/state?prefix=interface/%.64s/", hash);
    struct cr_pages pages = {.client = urls->client,
                             .question = *CR_GET(path, .ignores_times = true),
                             .list = "records",
                             .limit = 1000};
    bool has_ended = false;
    for (uint32_t count = 0; count < PAGES_MAX && !has_ended; count++) {
        if (cr_pages_next(&pages) == CR_FOUND) {
            has_ended = find_copy(pages.items, hash, out) || pages.is_done;
        } else if (strcmp(cr_client_result(pages.page.problem), "not-indexed") == 0) {
            cr_network_warn("nodes without an index cannot find a copy of the interface");
            has_ended = true;
        } else {
            return cr_cli_unknown("whether the interface has a copy", &pages.page);
        }
    }
    cr_read_free(&pages.page);
    if (!has_ended) cr_network_warn("there are too many false copies of the interface to try all");
    return CR_EXIT_OK;
}

int cr_interface_fetch(struct cr_urls *urls, const char *hash, json_t **out)
{
    static struct cr_interface_file file;
    char why[CR_JSON_WHY_BYTES] = "their text has another hash";
    *out = NULL;
    if (hash[0] == 0) return CR_EXIT_OK;
    int code = fetch_parts(urls, hash, &file);
    if (code == CR_EXIT_OK && strcmp(file.hash, hash) != 0) code = fetch_copy(urls, hash, &file);
    if (code != CR_EXIT_OK || file.count == 0) return code;
    if (strcmp(file.hash, hash) == 0) *out = cr_interface_parse(file.text, file.count, why);
    if (*out != NULL) return CR_EXIT_OK;
    return cr_cli_fail(CR_EXIT_OK, "the records interface/%s/ are ignored: %s", hash, why);
}

int cr_interface_of_code(struct cr_urls *urls, const char *code_hash, json_t **out)
{
    struct cr_read module;
    *out = NULL;
    const enum cr_found found = cr_cli_code_read(code_hash, &module);
    if (found != CR_FOUND && found != CR_ABSENT)
        return cr_cli_unknown("which interface the contract has", &module);
    json_t *stamp =
        found == CR_FOUND ? cr_module_stamp((uint8_t *)module.body, module.body_bytes) : NULL;
    cr_read_free(&module);
    const int code = cr_interface_fetch(urls, cr_client_text(stamp, "interface"), out);
    json_decref(stamp);
    return code;
}
