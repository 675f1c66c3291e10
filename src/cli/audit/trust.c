/* SPDX-License-Identifier: Apache-2.0 */
/* creto trust new|update: the file with which receipts are checked. No node is trusted:
 * certificates prove the consensus keys and stakes, and these keys have signed the others. */
#include <inttypes.h>
#include <stdlib.h>

#include "audit/epoch_json.h"
#include "cli/audit/receipts.h"
#include "cli/signer.h"
#include "config/config_text.h"

enum {
    STRIDE_MAX = 64, /* epochs that are skipped at once, if the validators stay the same */
    GAP_MAX = 64,    /* epochs in a row that may have no certificate */
    SIGNER_BYTES = CR_NAME_BYTES_MAX + 2 * CR_HASH_BYTES + 24,
};

static struct {
    struct cr_words words;
    struct cr_nodes nodes;
    struct cr_urls urls;
    const char *path, *genesis_path, *trusted;
    uint64_t since;
    bool json;
    struct cr_genesis genesis;
    struct cr_epoch_chain chain, trial;
    struct cr_epoch_proof proof;
    struct cr_trust trust;
    json_t *before; /* the file that is updated */
    char why[CR_WHY_BYTES];
} the;

static void name_signer(const char *name, const struct cr_public_key *key, uint64_t era,
                        char out[SIGNER_BYTES])
{
    char id[2 * CR_HASH_BYTES + 1];
    cr_hex_encode(cr_public_key_account(key).bytes, CR_HASH_BYTES, id);
    (void)snprintf(out, SIGNER_BYTES, "%s/%s/%" PRIu64, name, id, era);
}

static json_t *newest_committee(void)
{
    return json_array_get(the.trust.committees, json_array_size(the.trust.committees) - 1);
}

static int get_json(uint32_t node, const char *path, json_t **out)
{
    struct cr_call *call;
    const int code = cr_cli_get_from(&the.urls, node, path, &call, the.why);
    *out = code == CR_EXIT_OK ? cr_call_parse(&call->reply) : NULL;
    cr_call_free(call);
    return code;
}

/* ---- epochs ---- */

static json_t *stakes_of(const struct cr_epoch_chain *chain)
{
    json_t *stakes = json_object();
    for (uint32_t seat = 0; seat < chain->committee.validators_count; seat++) {
        const struct cr_genesis_validator *v = &chain->validators[seat];
        char signer[SIGNER_BYTES];
        name_signer(v->name, &v->consensus_key, cr_era_start(chain->epoch), signer);
        if (v->stake > 0) json_object_set_new(stakes, signer, cr_json_number(v->stake));
    }
    return stakes;
}

static bool has_changed(const struct cr_epoch_chain *chain)
{
    json_t *stakes = stakes_of(chain);
    const bool is_same = json_equal(stakes, json_object_get(newest_committee(), "stakes"));
    json_decref(stakes);
    return !is_same;
}

/* All earlier ones have ended by then. A file of version 0.3.0 does not say when. */
static void add_committee(void)
{
    if (!has_changed(&the.chain)) return;
    for (size_t i = 0; i < json_array_size(the.trust.committees); i++) {
        json_t *earlier = json_array_get(the.trust.committees, i);
        if (json_object_get(earlier, "last_commit") == NULL)
            json_object_set_new(earlier, "last_commit", cr_json_number(the.chain.began.index));
    }
    json_array_append_new(the.trust.committees,
                          json_pack("{s:o, s:o}", "epoch", cr_json_number(the.chain.epoch),
                                    "stakes", stakes_of(&the.chain)));
}

/* the.trial becomes the chain with the certificate of this epoch. */
static int try_epoch(uint32_t node, uint64_t epoch)
{
    char path[48];
    json_t *json;
    (void)snprintf(path, sizeof path, "/v1/epochs/%" PRIu64, epoch);
    const int code = get_json(node, path, &json);
    if (code != CR_EXIT_OK) return code;
    const bool is_read = cr_epoch_proof_from_json(json, the.genesis.validators_count, &the.proof);
    const char *why = is_read ? "it is of another epoch" : the.proof.text;
    json_decref(json);
    the.trial = the.chain;
    if (is_read && the.proof.cert.epoch.number == epoch) {
        if (cr_epoch_chain_add(&the.trial, &the.proof)) return CR_EXIT_OK;
        why = the.trial.text;
    }
    (void)cr_client_fail(the.why, CR_OK,
                         "%s: the certificate of epoch %" PRIu64 " proves nothing: %s",
                         the.urls.list[node], epoch, why);
    return CR_EXIT_VERIFICATION;
}

/* No single node can make us skip an epoch. */
static int try_everywhere(uint64_t epoch)
{
    for (uint32_t node = 0; node < the.urls.count; node++)
        if (try_epoch(node, epoch) == CR_EXIT_OK) return CR_EXIT_OK;
    return CR_EXIT_NOT_FOUND;
}

/* Receipts may be of any epoch, so each change of the validators is searched by bisection. */
static int walk(uint32_t node, uint64_t latest)
{
    for (uint64_t stride = 1; the.chain.epoch < latest;) {
        uint64_t epoch = cr_min(the.chain.epoch + stride, latest);
        int code = try_epoch(node, epoch);
        if (code == CR_EXIT_UNKNOWN) return code;
        if (stride > 1 && (code != CR_EXIT_OK || has_changed(&the.trial))) {
            stride /= 2;
            continue;
        }
        if (code == CR_EXIT_NOT_FOUND) code = try_everywhere(epoch);
        while (code == CR_EXIT_NOT_FOUND && epoch < cr_min(latest, the.chain.epoch + GAP_MAX))
            code = try_everywhere(++epoch);
        if (code != CR_EXIT_OK) return code;
        the.chain = the.trial;
        add_committee();
        stride = cr_min(2 * stride, STRIDE_MAX);
    }
    return CR_EXIT_OK;
}

static int check_chain(uint32_t node)
{
    struct cr_client_chain chain;
    json_t *status;
    int code = get_json(node, "/v1/node/status", &status);
    if (code == CR_EXIT_OK && cr_client_chain_read(status, &chain) &&
        !cr_hash_equal(&chain.genesis_id, &the.genesis.id)) {
        (void)cr_client_fail(the.why, CR_OK, "%s serves another chain than that of the genesis",
                             the.urls.list[node]);
        code = CR_EXIT_VERIFICATION;
    }
    json_decref(status);
    return code;
}

static int add_epochs(uint32_t node)
{
    json_t *json;
    int code = get_json(node, "/v1/epochs/latest", &json);
    const uint64_t latest = cr_client_number(json, "epoch"), trusted = the.chain.trusted.number;
    json_decref(json);
    if (code != CR_EXIT_OK && code != CR_EXIT_NOT_FOUND) return code;
    if (cr_era_start(latest) > cr_era_start(trusted)) {
        (void)cr_client_fail(
            the.why, CR_OK,
            "%s has had a recovery, which nothing earlier proves; ask the members for its "
            "origin, and add --trusted %" PRIu64 ":ORIGIN",
            the.urls.list[node], cr_era_start(latest));
        return CR_EXIT_VERIFICATION;
    }
    if (the.chain.epoch < trusted) {
        code = try_epoch(node, trusted);
        if (code != CR_EXIT_OK) return code;
        the.chain = the.trial;
    }
    add_committee();
    return walk(node, latest);
}

/* ---- keys ---- */

/* Leaves the committees from --since on, and a list of keys for each of their members. */
static void list_signers(json_t *file)
{
    json_t *committees = the.trust.committees, *keys = json_object(), *stake;
    const char *signer;
    while (json_array_size(committees) > 1 &&
           cr_client_number(json_array_get(committees, 1), "epoch") <= the.since)
        json_array_remove(committees, 0);
    for (size_t i = 0; i < json_array_size(committees); i++) {
        json_t *stakes = json_object_get(json_array_get(committees, i), "stakes");
        json_object_foreach(stakes, signer, stake)
        {
            json_t *known = json_object_get(the.trust.keys, signer);
            json_object_set_new(keys, signer,
                                json_is_array(known) ? json_incref(known) : json_array());
        }
    }
    json_object_set_new(file, "keys", the.trust.keys = keys);
}

static bool has_item(const json_t *list, const json_t *item)
{
    for (size_t i = 0; i < json_array_size(list); i++)
        if (json_equal(json_array_get(list, i), item)) return true;
    return false;
}

/* A faulty validator may have shown each node another key. `served`: the signers that have got one
 * from this node. */
static void add_key(const json_t *json, json_t *served)
{
    struct cr_endorsement e;
    char ending[SIGNER_BYTES];
    const char *signer;
    cr_store_le(e.era, cr_client_number(json, "era"), sizeof e.era);
    if (!cr_json_read_hex(json_object_get(json, "key"), e.key, sizeof e.key) ||
        !cr_json_read_hex(json_object_get(json, "consensus_key"), e.consensus_key,
                          sizeof e.consensus_key) ||
        !cr_json_read_hex(json_object_get(json, "signature"), e.signature, sizeof e.signature) ||
        !cr_endorsement_is_valid(&e, &the.genesis.id))
        return;
    const struct cr_public_key endorser = cr_public_key_of(CR_ALG_MLDSA65, e.consensus_key);
    json_t *key = cr_json_hex(e.key, sizeof e.key), *keys;
    name_signer("", &endorser, cr_client_number(json, "era"), ending);
    json_object_foreach(the.trust.keys, signer, keys)
    {
        if (strcmp(strchrnul(signer, '/'), ending) != 0 || json_object_get(served, signer))
            continue;
        json_object_set(served, signer, key);
        if (!has_item(keys, key)) json_array_append(keys, key);
    }
    json_decref(key);
}

/* A node that has just started gets the keys with its first tree head. */
static int add_keys(uint32_t node)
{
    json_t *served = json_object(), *page;
    char path[48];
    int code = CR_EXIT_OK;
    (void)get_json(node, "/tlog/checkpoint", &page);
    json_decref(page);
    for (uint64_t from = 0; from < CR_VALIDATORS_MAX;) {
        (void)snprintf(path, sizeof path, "/v1/cosigners?from=%" PRIu64, from);
        code = get_json(node, path, &page);
        const json_t *list = json_object_get(page, "cosigners");
        for (size_t i = 0; i < json_array_size(list); i++)
            add_key(json_array_get(list, i), served);
        const uint64_t next = cr_client_number(page, "next");
        from = next > from ? next : UINT64_MAX;
        json_decref(page);
    }
    json_decref(served);
    return code;
}

/* ---- new, update ---- */

/* Leaves in *nodes those that succeed. One is enough, unless over a third contradict. */
static int ask_each(struct cr_authors *nodes, int (*ask)(uint32_t node))
{
    char told[CR_WHY_BYTES] = "";
    int failure = CR_EXIT_UNKNOWN;
    uint32_t contradicting = 0;
    for (uint32_t node = 0; node < the.urls.count; node++) {
        const int code = cr_authors_has(nodes, node) ? ask(node) : CR_EXIT_OK;
        if (code == CR_EXIT_OK) continue;
        cr_authors_remove(nodes, node);
        contradicting += code == CR_EXIT_VERIFICATION;
        if (failure == CR_EXIT_VERIFICATION || (code == CR_EXIT_UNKNOWN && told[0] != 0)) continue;
        memcpy(told, the.why, sizeof told);
        failure = code;
    }
    if (cr_authors_is_empty(nodes) || 3 * contradicting > the.urls.count)
        return cr_cli_fail(failure, "%s", told);
    return failure == CR_EXIT_VERIFICATION ? cr_cli_fail(CR_EXIT_OK, "warning: %s", told)
                                           : CR_EXIT_OK;
}

static void report(const json_t *file)
{
    json_t *stakes = json_object_get(newest_committee(), "stakes"), *keys;
    char name[CR_NAME_BYTES_MAX + 1];
    const char *signer;
    json_object_foreach(the.trust.keys, signer, keys)
    {
        if (json_array_size(keys) > 0) continue;
        cr_trust_name_of(signer, name);
        (void)cr_cli_fail(CR_EXIT_OK, "these nodes lack a key of %s; %s", name,
                          json_object_get(stakes, signer)
                              ? "update the file when that validator runs"
                              : "old receipts that it has signed must be fetched again");
    }
    if (json_array_size(the.trust.committees) > 1 &&
        json_object_get(json_array_get(the.trust.committees, 0), "last_commit") == NULL) {
        (void)cr_cli_fail(CR_EXIT_OK,
                          "this file does not say when former validators ended, so their "
                          "keys prove any commit; 'creto trust new' makes one that does");
    }
    if (the.json) {
        cr_cli_print_json(
            json_pack("{s:O, s:O, s:O}", "genesis_id", json_object_get(file, "genesis_id"), "epoch",
                      json_object_get(file, "epoch"), "origin", json_object_get(file, "origin")));
    } else {
        printf("%s: %zu validators of %s, proven up to epoch %" PRIu64 "\n", the.path,
               json_object_size(stakes), the.trust.chain, the.chain.epoch);
    }
}

static int begin_chain(const json_t *file)
{
    struct cr_trusted_epoch *trusted = &the.chain.trusted;
    const uint64_t known = cr_client_number(file, "epoch");
    cr_epoch_chain_begin(&the.chain, &the.genesis);
    the.chain.begins_at_trusted = true;
    trusted->number = known;
    if (known == 0 ||
        !cr_json_read_hex(json_object_get(file, "origin"), trusted->origin.bytes, CR_HASH_BYTES))
        return cr_cli_fail(CR_EXIT_USAGE, "%s is damaged; 'creto trust new' makes another one",
                           the.path);
    if (the.trusted != NULL &&
        (!cr_config_parse_epoch(the.trusted, trusted) || trusted->number < known)) {
        return cr_cli_fail(CR_EXIT_USAGE,
                           "--trusted: '%.100s' is not NUMBER:ORIGIN of epoch %" PRIu64
                           " or a later one",
                           the.trusted, cr_max(known, 2));
    }
    /* The validators before a recovery have signed the branch that it has abandoned, too. */
    if (cr_era_start(trusted->number) > known) json_array_clear(the.trust.committees);
    return CR_EXIT_OK;
}

/* Nothing else may verify the receipts of the validators that are dropped. */
static int keep_former_file(void)
{
    const json_t *first = json_array_get(the.trust.committees, 0);
    char path[CR_PATH_BYTES_MAX + 32];
    const json_t *former = json_array_get(json_object_get(the.before, "committees"), 0);
    if (former == NULL || cr_client_number(first, "epoch") == cr_client_number(former, "epoch"))
        return CR_EXIT_OK;
    (void)snprintf(path, sizeof path, "%s.before-%" PRIu64, the.path,
                   cr_client_number(first, "epoch"));
    const int code = cr_cli_save_json(path, the.before, cr_cli_write_new);
    if (code != CR_EXIT_OK) return code;
    return cr_cli_fail(CR_EXIT_OK, "earlier validators are dropped; the former file is now %s",
                       path);
}

static int extend(json_t *file, enum cr_err (*write)(const char *path, const char *text))
{
    struct cr_authors nodes = {0};
    int code = begin_chain(file);
    if (code == CR_EXIT_OK) code = cr_cli_urls(&the.nodes, &the.urls);
    for (uint32_t node = 0; node < the.urls.count; node++)
        cr_authors_add(&nodes, node);
    if (code == CR_EXIT_OK) code = ask_each(&nodes, check_chain);
    if (code == CR_EXIT_OK) code = ask_each(&nodes, add_epochs);
    if (code != CR_EXIT_OK) return code;
    if (the.since > the.chain.epoch)
        return cr_cli_fail(CR_EXIT_UNKNOWN, "--since: these nodes prove only epoch %" PRIu64,
                           the.chain.epoch);
    json_object_set_new(file, "epoch", cr_json_number(the.chain.epoch));
    json_object_set_new(file, "origin", cr_json_id(&the.chain.committee.origin));
    list_signers(file);
    code = ask_each(&nodes, add_keys);
    if (code == CR_EXIT_OK) code = keep_former_file();
    if (code == CR_EXIT_OK) code = cr_cli_save_json(the.path, file, write);
    if (code == CR_EXIT_OK) report(file);
    return code;
}

static int read_options(const struct cr_command *command, int words, char **word, bool is_new)
{
    const struct cr_option list[] = {
        CR_OPT_TEXT("out", "FILE", &the.path, "a new file; default: trust.json"),
        CR_OPT_GENESIS(&the.genesis_path),
        CR_OPT_TEXT("trusted", "NUMBER:ORIGIN", &the.trusted,
                    "go on from this epoch, which somebody you trust has named"),
        CR_OPT_NUMBER("since", "EPOCH", &the.since, 1, INT64_MAX,
                      "accept no validators of earlier epochs"),
        CR_OPT_JSON(&the.json),
        CR_OPT_NODES(&the.nodes),
    };
    the.path = "trust.json";
    int code = cr_options_read(command, words, word, list + !is_new, CR_COUNT_OF(list) - !is_new,
                               &the.words);
    if (code >= 0) return code;
    if (the.words.count > 0) the.path = the.words.list[0];
    code = cr_cli_genesis_load(the.genesis_path, &the.nodes, &the.genesis);
    return code == CR_EXIT_OK ? -1 : code;
}

static int run_trust_new(const struct cr_command *command, int words, char **word)
{
    int code = read_options(command, words, word, true);
    if (code >= 0) return code;
    the.trust = (struct cr_trust){the.genesis.chain, the.genesis.id, json_array(), NULL};
    json_t *file = json_pack("{s:s, s:s, s:o, s:i, s:o, s:o}", "format", CR_TRUST_FORMAT, "chain",
                             the.genesis.chain, "genesis_id", cr_json_id(&the.genesis.id), "epoch",
                             CR_GENESIS_EPOCH, "origin", cr_json_id(&the.genesis.id), "committees",
                             the.trust.committees);
    code = extend(file, cr_cli_write_new);
    json_decref(file);
    return code;
}

static int run_trust_update(const struct cr_command *command, int words, char **word)
{
    int code = read_options(command, words, word, false);
    if (code >= 0) return code;
    json_t *file = cr_cli_trust_load(the.path, true, &the.trust, &code);
    if (file == NULL) return code;
    if (!cr_hash_equal(&the.trust.genesis_id, &the.genesis.id))
        return cr_cli_fail(CR_EXIT_USAGE, "%s is of another chain; name its genesis with --genesis",
                           the.path);
    the.before = json_deep_copy(file);
    return extend(file, cr_cli_replace_file);
}

const struct cr_command cr_trust_commands[] = {
    {"trust new", "", run_trust_new, "Make the file with which receipts are checked offline",
     "  $ creto trust new --genesis genesis.json --out trust.json\n", NULL},
    {"trust update", "[FILE]", run_trust_update, "Add the validators and keys of later epochs",
     "  $ creto trust update trust.json --genesis genesis.json\n"
     "\nWith --since, and after a recovery, receipts that earlier validators have signed no "
     "longer\nverify: fetch them again.\n",
     NULL},
    {0},
};
