/* SPDX-License-Identifier: Apache-2.0 */
/* creto trust new|update: the file with which receipts are checked. */
#include <inttypes.h>
#include <stdlib.h>

#include "cli/audit/receipts.h"
#include "cli/context/chosen.h"
#include "cli/context/network_file.h"
#include "cli/signer.h"
#include "client/trust/update.h"

static struct {
    struct cr_urls urls;
    struct cr_genesis genesis;
    json_t *exported; /* for --certificates */
} the;

static struct {
    struct cr_words words;
    struct cr_nodes nodes;
    const char *path, *genesis_path, *trusted, *certificates_path;
    uint64_t since;
    bool json;
    json_t *before; /* the file that is updated */
} given;

static void print_event(void *context, enum cr_trust_event event, const char *text)
{
    (void)context;
    switch (event) {
    case CR_TRUST_REQUEST: cr_progress("asking for %s", text); break;
    case CR_TRUST_WARNING: (void)cr_cli_fail(CR_EXIT_OK, "warning: %s", text); break;
    case CR_TRUST_NOTE: (void)cr_cli_fail(CR_EXIT_OK, "%s", text); break;
    }
}

static void report(const json_t *file)
{
    const json_t *committees = json_object_get(file, "committees");
    const json_t *newest = json_array_get(committees, json_array_size(committees) - 1);
    if (given.json) {
        cr_cli_print_json(
            json_pack("{s:O, s:O, s:O}", "genesis_id", json_object_get(file, "genesis_id"), "epoch",
                      json_object_get(file, "epoch"), "origin", json_object_get(file, "origin")));
    } else {
        printf("%s: %zu validators of %s, proven up to epoch %" PRIu64 "\n", given.path,
               json_object_size(json_object_get(newest, "stakes")), the.genesis.chain,
               cr_client_number(file, "epoch"));
    }
}

static uint64_t first_epoch_of(const json_t *file)
{
    const json_t *first = json_array_get(json_object_get(file, "earlier"), 0);
    if (first == NULL) first = json_array_get(json_object_get(file, "committees"), 0);
    return cr_client_number(first, "epoch");
}

/* Nothing else may verify the receipts of the validators that are dropped. */
static int keep_former_file(const json_t *file)
{
    const uint64_t first = first_epoch_of(file),
                   era = cr_era_start(cr_client_number(file, "epoch"));
    char path[CR_PATH_BYTES_MAX + 32];
    if (first == first_epoch_of(given.before) && era <= cr_client_number(given.before, "epoch"))
        return CR_EXIT_OK;
    (void)snprintf(path, sizeof path, "%s.before-%" PRIu64, given.path, cr_max(first, era));
    const int code = cr_cli_save_json(path, given.before, cr_cli_write_new);
    if (code != CR_EXIT_OK) return code;
    return cr_cli_fail(CR_EXIT_OK, "%s; the former file is now %s",
                       first < era ? "receipts of abandoned commits no longer verify"
                                   : "earlier validators are dropped",
                       path);
}

static int extend(enum cr_err (*write)(const char *path, const char *text))
{
    const struct cr_trust_order order = {.genesis = &the.genesis,
                                         .file = given.before,
                                         .name = given.path,
                                         .trusted = given.trusted,
                                         .since = given.since,
                                         .exported = the.exported,
                                         .on_event = print_event};
    char why[CR_WHY_BYTES];
    json_t *file;
    int code = cr_cli_urls(&given.nodes, &the.urls);
    if (code != CR_EXIT_OK) return code;
    const enum cr_err err = cr_trust_update(the.urls.client, &order, &file, why);
    if (err != CR_OK) return cr_cli_fail(cr_cli_exit_of(err), "%s", why);
    if (given.before != NULL) code = keep_former_file(file);
    if (the.exported != NULL)
        code = cr_cli_save_json(given.certificates_path, the.exported, cr_cli_write_new);
    if (code == CR_EXIT_OK) code = cr_cli_save_json(given.path, file, write);
    if (code == CR_EXIT_OK) report(file);
    json_decref(file);
    return code;
}

/* Each --trusted counts, as if they were one with commas. The text lasts until the program ends. */
static const char *join_with_commas(const struct cr_words *words)
{
    char *text = NULL;
    size_t count;
    FILE *out = open_memstream(&text, &count);
    CR_ASSERT(out != NULL);
    for (uint32_t i = 0; i < words->count; i++)
        fprintf(out, "%s%s", i > 0 ? "," : "", words->list[i]);
    CR_ASSERT(fclose(out) == 0);
    return text;
}

static int update_network_file(void)
{
    if (given.since > 0)
        return cr_cli_fail(CR_EXIT_USAGE,
                           "--since needs a trust file; 'creto trust new' writes one");
    cr_options_warn_unused("genesis", "with a network file");
    return cr_network_file_update(given.path, &given.nodes, given.trusted, given.json);
}

static int read_options(const struct cr_command *command, int words, char **word, bool is_new)
{
    static struct cr_words trusted;
    const struct cr_option list[] = {
        CR_OPT_TEXT("out", "FILE", &given.path, "a new file; default: trust.json"),
        CR_OPT_TEXT("certificates", "FILE", &given.certificates_path,
                    "also write the epoch certificates that prove it, for creto-verify.html"),
        CR_OPT_GENESIS(&given.genesis_path),
        CR_OPT_LIST(
            "trusted", "NUMBER:ORIGIN", &trusted,
            "continue from this epoch, from a source you trust; separate several with commas",
            .repeat = CR_REPEAT_EACH),
        CR_OPT_NUMBER("since", "EPOCH", &given.since, 1, INT64_MAX,
                      "do not trust the validators of earlier epochs", .repeat = CR_REPEAT_HIGHEST),
        CR_OPT_JSON(&given.json),
        CR_OPT_NODES(&given.nodes),
    };
    const uint32_t skipped = is_new ? 0 : 2; /* the options for new files */
    given.path = "trust.json";
    int code = cr_options_read(command, words, word, list + skipped,
                               (uint32_t)CR_COUNT_OF(list) - skipped, &given.words);
    if (code >= 0) return code;
    if (trusted.count > 0) given.trusted = join_with_commas(&trusted);
    if (given.words.count > 0) given.path = given.words.list[0];
    if (!is_new && cr_network_file_is(given.path)) return update_network_file();
    code = cr_cli_genesis_load(given.genesis_path, &given.nodes, &the.genesis);
    return code == CR_EXIT_OK ? -1 : code;
}

static int prepare_export(void)
{
    if (given.since > 0)
        return cr_cli_fail(CR_EXIT_USAGE, "--certificates does not take --since; use --trusted");
    if (strcmp(given.path, given.certificates_path) == 0)
        return cr_cli_fail(CR_EXIT_USAGE, "--certificates and --out must name two files");
    the.exported = json_object();
    CR_ASSERT(the.exported != NULL);
    const int code = cr_cli_check_free(given.path, "");
    return code == CR_EXIT_OK ? cr_cli_check_free(given.certificates_path, "") : code;
}

static int run_trust_new(const struct cr_command *command, int words, char **word)
{
    int code = read_options(command, words, word, true);
    if (code >= 0) return code;
    code = given.certificates_path != NULL ? prepare_export() : CR_EXIT_OK;
    return code == CR_EXIT_OK ? extend(cr_cli_write_new) : code;
}

static int run_trust_update(const struct cr_command *command, int words, char **word)
{
    int code = read_options(command, words, word, false);
    if (code >= 0) return code;
    if (strcmp(given.path, "-") == 0)
        return cr_cli_fail(CR_EXIT_USAGE, "name a file: it gets the update");
    struct cr_trust trust;
    given.before = cr_cli_trust_load(given.path, true, &trust, &code);
    if (given.before != NULL) return extend(cr_cli_replace_file);
    if (given.words.count > 0 || cr_cli_context_word() == NULL) return code;
    return cr_cli_fail(code, "for the validators of your context, run 'creto context update'");
}

const struct cr_command cr_trust_commands[] = {
    {"trust new", "", run_trust_new, "Create a trust file, for verifying receipts offline",
     "  $ creto trust new --genesis genesis.json --out trust.json\n", NULL},
    {"trust update", "[FILE]", run_trust_update, "Add the validators and keys of later epochs",
     "  $ creto trust update trust.json --genesis genesis.json\n"
     "\nWith --since, and after a fork, receipts that earlier validators have signed no "
     "longer\nverify: 'creto receipt renew' has them signed again.\n",
     NULL},
    {0},
};
