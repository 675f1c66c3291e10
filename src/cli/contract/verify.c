/* SPDX-License-Identifier: Apache-2.0 */
/* creto contract verify. Only the hashes decide; stamps and parts explain a difference. */
#include <string.h>

#include "base/text.h"
#include "cli/contract/build.h"
#include "cli/contract/module.h"
#include "cli/contract/sections.h"
#include "cli/query/query.h"

enum { LINES_MAX = 20 };

struct comparison {
    json_t *wanted; /* of describe_module */
    json_t *best;   /* the report for the most similar module so far, or NULL */
};

static json_t *describe_module(const uint8_t *bytes, size_t count)
{
    const struct cr_hash hash = cr_hash_of(bytes, count);
    return json_pack("{s:o, s:o, s:o}", "code", cr_json_id(&hash), "stamp",
                     cr_module_stamp(bytes, count), "parts", cr_module_parts(bytes, count));
}

static int describe_file(const char *path, json_t **out)
{
    static uint8_t bytes[CR_MODULE_BYTES_MAX];
    size_t count;
    const int code = cr_cli_module_load(path, bytes, &count);
    *out = code == CR_EXIT_OK ? describe_module(bytes, count) : NULL;
    return code;
}

static int describe_wanted(struct cr_urls *urls, const char *word, json_t **out)
{
    char hash[CR_ID_TEXT_BYTES];
    struct cr_read module;
    if (cr_is_module_name(word)) return describe_file(word, out);
    const int code = cr_cli_code_download(urls, word, hash, &module);
    if (code == CR_EXIT_OK) *out = describe_module((const uint8_t *)module.body, module.body_bytes);
    cr_read_free(&module);
    return code;
}

static void compare_stamps(json_t *lines, const json_t *wanted, const json_t *built)
{
    static const char *const names[] = {"compiler", "options", "interface"};
    for (size_t i = 0; i < CR_COUNT_OF(names); i++) {
        const char *theirs = cr_client_text(wanted, names[i]),
                   *ours = cr_client_text(built, names[i]);
        if (strcmp(theirs, ours) == 0) continue;
        json_array_append_new(lines, json_sprintf("%s: \"%s\" in the contract, \"%s\" in the build",
                                                  names[i], theirs, ours));
    }
}

static void compare_parts(json_t *lines, json_t *wanted, json_t *built)
{
    const char *name;
    json_t *hash;
    json_object_foreach(wanted, name, hash)
    {
        if (json_object_get(built, name) == NULL)
            json_array_append_new(lines, json_sprintf("%s: only in the contract", name));
    }
    json_object_foreach(built, name, hash)
    {
        const json_t *other = json_object_get(wanted, name);
        if (json_equal(hash, other)) continue;
        json_array_append_new(lines,
                              json_sprintf("%s%s", name, other ? "" : ": only in the build"));
    }
}

static int compare_module(void *context, const char *path)
{
    struct comparison *comparison = context;
    json_t *built, *wanted = comparison->wanted;
    const int code = describe_file(path, &built);
    if (code != CR_EXIT_OK) return code;

    json_t *lines = json_array();
    json_t *theirs = json_object_get(wanted, "code"), *ours = json_object_get(built, "code");
    const bool is_equal = json_equal(theirs, ours);
    compare_stamps(lines, json_object_get(wanted, "stamp"), json_object_get(built, "stamp"));
    compare_parts(lines, json_object_get(wanted, "parts"), json_object_get(built, "parts"));
    if (!is_equal && json_array_size(lines) == 0)
        json_array_append_new(lines, json_string("the layout, or parts that share a name"));

    const json_t *fewest = json_object_get(comparison->best, "differences");
    if (fewest == NULL || json_array_size(lines) < json_array_size(fewest)) {
        char name[CR_PATH_BYTES_MAX];
        (void)snprintf(name, sizeof name, "%s", strrchr(path, '/') + 1);
        cr_text_make_visible(name);
        json_decref(comparison->best);
        comparison->best = json_pack("{s:b, s:O, s:s, s:O, s:O}", "verified", is_equal, "code",
                                     theirs, "module", name, "built", ours, "differences", lines);
    }
    json_decref(lines);
    json_decref(built);
    return CR_EXIT_OK;
}

static int print_report(json_t *report, const char *folder, bool json)
{
    if (report == NULL)
        return cr_cli_fail(CR_EXIT_FAILED, "make has built no *.wasm in %s", folder);
    const bool is_verified = json_is_true(json_object_get(report, "verified"));
    const json_t *lines = json_object_get(report, "differences");
    const size_t count = json_array_size(lines);
    if (json) {
        cr_cli_print_json(json_incref(report));
    } else {
        printf("%-9s %s  code=%s\n", is_verified ? "verified" : "built",
               cr_client_text(report, "module"), cr_client_text(report, "built"));
        for (size_t i = 0; i < cr_min(count, LINES_MAX); i++)
            printf("differs   %s\n", json_string_value(json_array_get(lines, i)));
        if (count > LINES_MAX) printf("and %zu more, which --json lists\n", count - LINES_MAX);
    }
    if (is_verified) return CR_EXIT_OK;
    (void)cr_cli_printed(); /* before the message */
    return cr_cli_fail(
        CR_EXIT_VERIFICATION,
        "%s does not build the code %s; that needs the same sources, compiler and options", folder,
        cr_client_text(report, "code"));
}

static int run_verify(const struct cr_command *command, int words, char **word)
{
    static struct cr_query query;
    struct comparison comparison = {0};
    int code = cr_cli_open_query(command, words, word, &query, NULL, 0);
    if (code >= 0) return code;
    const char *folder = query.words.list[1];
    code = describe_wanted(&query.urls, query.words.list[0], &comparison.wanted);
    if (code == CR_EXIT_OK) code = cr_build_folder(folder, compare_module, &comparison);
    if (code == CR_EXIT_OK) code = print_report(comparison.best, folder, query.json);
    json_decref(comparison.wanted);
    json_decref(comparison.best);
    return code;
}

const struct cr_command cr_contract_verify_commands[] = {
    {"contract verify", "CONTRACT|HASH|FILE.wasm FOLDER", run_verify,
     "Build a folder, and compare the result with the code of a contract",
     "  $ creto contract verify escrow.json escrow\n\n"
     "The command runs make in a copy of the folder with your permissions, so review the folder\n"
     "first. If the code differs, the command lists the differences and exits with code 4.\n",
     NULL},
    {0},
};
