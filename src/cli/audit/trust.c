/* SPDX-License-Identifier: Apache-2.0 */
/* creto trust new|update: the file with which receipts are checked. */
#include <inttypes.h>
#include <stdlib.h>

#include "cli/audit/trust_job.h"
#include "cli/signer.h"
#include "config/config_text.h"

static struct cr_trust_job the;

static struct {
    struct cr_words words;
    struct cr_nodes nodes;
    const char *path, *genesis_path, *trusted;
    uint64_t since;
    bool json;
    json_t *before; /* the file that is updated */
} given;

static int check_chain(struct cr_trust_job *job, uint32_t node)
{
    struct cr_client_chain chain;
    json_t *status;
    int code = cr_trust_get(job, node, "/v1/node/status", &status);
    if (code == CR_EXIT_OK && cr_client_chain_read(status, &chain) &&
        !cr_hash_equal(&chain.genesis_id, &the.genesis.id)) {
        (void)cr_client_fail(the.why, CR_OK, "%s serves another chain than that of the genesis",
                             the.urls.list[node]);
        code = CR_EXIT_VERIFICATION;
    }
    json_decref(status);
    return code;
}

/* Leaves the committees from --since on, and a list of keys for each of their members. */
static void list_signers(json_t *file)
{
    json_t *keys = json_object(), *stake;
    const char *signer;
    while (json_array_size(the.committees) > 1 &&
           cr_client_number(json_array_get(the.committees, 1), "epoch") <= given.since)
        json_array_remove(the.committees, 0);
    for (size_t i = 0; i < json_array_size(the.committees); i++) {
        json_t *stakes = json_object_get(json_array_get(the.committees, i), "stakes");
        json_object_foreach(stakes, signer, stake)
        {
            json_t *known = json_object_get(the.keys, signer);
            json_object_set_new(keys, signer,
                                json_is_array(known) ? json_incref(known) : json_array());
        }
    }
    json_object_set_new(file, "keys", the.keys = keys);
}

/* Verifiers of version 0.3.0 must not see earlier eras: they would accept abandoned commits. */
static void store_committees(json_t *file)
{
    json_t *earlier = json_array(), *present = json_array();
    for (size_t i = 0; i < json_array_size(the.committees); i++) {
        json_t *committee = json_array_get(the.committees, i);
        json_array_append(json_object_get(committee, "kept_commit") ? earlier : present, committee);
    }
    json_object_set_new(file, "committees", present);
    json_object_set_new(file, "earlier", earlier);
    if (json_array_size(earlier) == 0) json_object_del(file, "earlier");
}

/* Leaves in *nodes those that succeed. One is enough, unless over a third contradict, or know of
 * epochs that cannot be proven. */
static int ask_each(struct cr_authors *nodes, int (*ask)(struct cr_trust_job *job, uint32_t node))
{
    char told[CR_WHY_BYTES] = "";
    int failure = CR_EXIT_UNKNOWN;
    uint32_t objecting = 0;
    for (uint32_t node = 0; node < the.urls.count; node++) {
        const int code = cr_authors_has(nodes, node) ? ask(&the, node) : CR_EXIT_OK;
        if (code == CR_EXIT_OK) continue;
        cr_authors_remove(nodes, node);
        objecting += code == CR_EXIT_VERIFICATION || code == CR_TRUST_GAP;
        if (failure == CR_EXIT_VERIFICATION || (code == CR_EXIT_UNKNOWN && told[0] != 0)) continue;
        memcpy(told, the.why, sizeof told);
        failure = code;
    }
    if (cr_authors_is_empty(nodes) || 3 * objecting > the.urls.count)
        return cr_cli_fail(failure == CR_TRUST_GAP ? CR_EXIT_UNKNOWN : failure, "%s", told);
    return objecting > 0 ? cr_cli_fail(CR_EXIT_OK, "warning: %s", told) : CR_EXIT_OK;
}

static void report(const json_t *file)
{
    json_t *stakes = json_object_get(cr_trust_newest(&the), "stakes"), *keys;
    char name[CR_NAME_BYTES_MAX + 1];
    const char *signer;
    json_object_foreach(the.keys, signer, keys)
    {
        if (json_array_size(keys) > 0) continue;
        cr_trust_name_of(signer, name);
        (void)cr_cli_fail(CR_EXIT_OK, "these nodes lack a key of %s; %s", name,
                          json_object_get(stakes, signer)
                              ? "update the file when that validator runs"
                              : "old receipts that it has signed must be renewed");
    }
    if (json_array_size(the.committees) > 1 &&
        json_object_get(json_array_get(the.committees, 0), "last_commit") == NULL) {
        (void)cr_cli_fail(CR_EXIT_OK,
                          "this file does not say when former validators ended, so their "
                          "keys prove any commit; 'creto trust new' makes one that does");
    }
    if (given.json) {
        cr_cli_print_json(
            json_pack("{s:O, s:O, s:O}", "genesis_id", json_object_get(file, "genesis_id"), "epoch",
                      json_object_get(file, "epoch"), "origin", json_object_get(file, "origin")));
    } else {
        printf("%s: %zu validators of %s, proven up to epoch %" PRIu64 "\n", given.path,
               json_object_size(stakes), the.genesis.chain, the.chain.epoch);
    }
}

/* NUMBER:ORIGIN, or several with commas. */
static bool read_trusted(const char *text)
{
    for (;; text++) {
        struct cr_trusted_epoch *trusted = &the.trusted[the.trusted_count++];
        char one[128];
        const size_t count = strcspn(text, ",");
        (void)snprintf(one, sizeof one, "%.*s", (int)cr_min(count, sizeof one), text);
        if (!cr_config_parse_epoch(one, trusted) || trusted->number < trusted[-1].number)
            return false;
        text += count;
        if (*text == 0 || the.trusted_count == CR_COUNT_OF(the.trusted)) return *text == 0;
    }
}

static int begin_chain(const json_t *file)
{
    struct cr_trusted_epoch *known = &the.trusted[the.trusted_count++];
    cr_epoch_chain_begin(&the.chain, &the.genesis);
    the.chain.begins_at_trusted = true;
    known->number = cr_client_number(file, "epoch");
    if (known->number == 0 ||
        !cr_json_read_hex(json_object_get(file, "origin"), known->origin.bytes, CR_HASH_BYTES))
        return cr_cli_fail(CR_EXIT_USAGE, "%s is damaged; 'creto trust new' makes another one",
                           given.path);
    if (given.trusted == NULL || read_trusted(given.trusted)) return CR_EXIT_OK;
    return cr_cli_fail(CR_EXIT_USAGE,
                       "--trusted: '%.100s' is not NUMBER:ORIGIN of epoch %" PRIu64
                       " or a later one; several must ascend",
                       given.trusted, cr_max(known->number, 2));
}

/* Nothing else may verify the receipts of the validators that are dropped. */
static int keep_former_file(void)
{
    const uint64_t first = cr_client_number(json_array_get(the.committees, 0), "epoch");
    const json_t *former = json_array_get(json_object_get(given.before, "earlier"), 0);
    char path[CR_PATH_BYTES_MAX + 32];
    if (former == NULL) former = json_array_get(json_object_get(given.before, "committees"), 0);
    const uint64_t era = cr_era_start(the.chain.epoch);
    if (former == NULL || (first == cr_client_number(former, "epoch") &&
                           era <= cr_client_number(given.before, "epoch")))
        return CR_EXIT_OK;
    (void)snprintf(path, sizeof path, "%s.before-%" PRIu64, given.path, cr_max(first, era));
    const int code = cr_cli_save_json(path, given.before, cr_cli_write_new);
    if (code != CR_EXIT_OK) return code;
    return cr_cli_fail(CR_EXIT_OK, "%s; the former file is now %s",
                       first < era ? "receipts of abandoned commits no longer verify"
                                   : "earlier validators are dropped",
                       path);
}

static int extend(json_t *file, enum cr_err (*write)(const char *path, const char *text))
{
    struct cr_authors nodes = {0};
    int code = begin_chain(file);
    if (code == CR_EXIT_OK) code = cr_cli_urls(&given.nodes, &the.urls);
    for (uint32_t node = 0; node < the.urls.count; node++)
        cr_authors_add(&nodes, node);
    if (code == CR_EXIT_OK) code = ask_each(&nodes, check_chain);
    if (code == CR_EXIT_OK) code = ask_each(&nodes, cr_trust_add_epochs);
    if (code != CR_EXIT_OK) return code;
    if (given.since > the.chain.epoch)
        return cr_cli_fail(CR_EXIT_UNKNOWN, "--since: these nodes prove only epoch %" PRIu64,
                           the.chain.epoch);
    json_object_set_new(file, "epoch", cr_json_number(the.chain.epoch));
    json_object_set_new(file, "origin", cr_json_id(&the.chain.committee.origin));
    list_signers(file);
    store_committees(file);
    code = ask_each(&nodes, cr_trust_add_keys);
    if (code == CR_EXIT_OK) code = keep_former_file();
    if (code == CR_EXIT_OK) code = cr_cli_save_json(given.path, file, write);
    if (code == CR_EXIT_OK) report(file);
    return code;
}

static int read_options(const struct cr_command *command, int words, char **word, bool is_new)
{
    const struct cr_option list[] = {
        CR_OPT_TEXT("out", "FILE", &given.path, "a new file; default: trust.json"),
        CR_OPT_GENESIS(&given.genesis_path),
        CR_OPT_TEXT(
            "trusted", "NUMBER:ORIGIN", &given.trusted,
            "go on from this epoch, which somebody you trust has named; several with commas"),
        CR_OPT_NUMBER("since", "EPOCH", &given.since, 1, INT64_MAX,
                      "accept no validators of earlier epochs"),
        CR_OPT_JSON(&given.json),
        CR_OPT_NODES(&given.nodes),
    };
    given.path = "trust.json";
    int code = cr_options_read(command, words, word, list + !is_new, CR_COUNT_OF(list) - !is_new,
                               &given.words);
    if (code >= 0) return code;
    if (given.words.count > 0) given.path = given.words.list[0];
    code = cr_cli_genesis_load(given.genesis_path, &given.nodes, &the.genesis);
    return code == CR_EXIT_OK ? -1 : code;
}

static int run_trust_new(const struct cr_command *command, int words, char **word)
{
    int code = read_options(command, words, word, true);
    if (code >= 0) return code;
    the.committees = json_array();
    json_t *file = json_pack("{s:s, s:s, s:o, s:i, s:o}", "format", CR_TRUST_FORMAT, "chain",
                             the.genesis.chain, "genesis_id", cr_json_id(&the.genesis.id), "epoch",
                             CR_GENESIS_EPOCH, "origin", cr_json_id(&the.genesis.id));
    code = extend(file, cr_cli_write_new);
    json_decref(file);
    return code;
}

static int run_trust_update(const struct cr_command *command, int words, char **word)
{
    int code = read_options(command, words, word, false);
    if (code >= 0) return code;
    struct cr_trust trust;
    json_t *file = cr_cli_trust_load(given.path, true, &trust, &code);
    if (file == NULL) return code;
    if (!cr_hash_equal(&trust.genesis_id, &the.genesis.id))
        return cr_cli_fail(CR_EXIT_USAGE, "%s is of another chain; name its genesis with --genesis",
                           given.path);
    the.keys = trust.keys;
    the.committees = json_array();
    for (size_t i = 0; i < cr_trust_count(&trust); i++)
        json_array_append(the.committees, cr_trust_committee(&trust, i));
    given.before = json_deep_copy(file);
    return extend(file, cr_cli_replace_file);
}

const struct cr_command cr_trust_commands[] = {
    {"trust new", "", run_trust_new, "Make the file with which receipts are checked offline",
     "  $ creto trust new --genesis genesis.json --out trust.json\n", NULL},
    {"trust update", "[FILE]", run_trust_update, "Add the validators and keys of later epochs",
     "  $ creto trust update trust.json --genesis genesis.json\n"
     "\nWith --since, and after a fork, receipts that earlier validators have signed no "
     "longer\nverify: 'creto receipt renew' has them signed again.\n",
     NULL},
    {0},
};
