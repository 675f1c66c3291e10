/* SPDX-License-Identifier: Apache-2.0 */
/* creto link new: looks at the source, and deploys the contract. */
#include <inttypes.h>
#include <stdlib.h>
#include <unistd.h>

#include "cli/contract/module.h"
#include "cli/contract/send.h"
#include "cli/link/writers.h"
#include "client/older.h"
#include "client/trust/gap.h"
#include "config/config_text.h"
#include "config/genesis/genesis_file.h"
#include "config/quantity.h"
#include "ledger/governance/settings.h"
#include "link/source.h"
#include "wire/features.h"

#define PERIOD_PRESET_MS (14 * CR_DAY_MS)

enum {
    /* Of `advance` with a new table. */
    FUEL_BASE = 500 * 1000,
    FUEL_PER_SEAT = 18 * 1000,
    FUEL_PER_VOTE = 120 * 1000,
    STRANGERS_SHOWN = 10,
};

static struct {
    const char *genesis, *prefix, *trusted, *admin, *module;
    struct cr_words watchers;
    struct cr_link_writers writers;
    struct cr_nodes source;
    uint64_t period_ms;
} given;

static struct {
    struct cr_urls source;
    struct cr_genesis genesis;
    struct cr_epoch_chain chain;
    struct cr_epoch_proof proof;
    uint64_t next_epoch; /* to try after the last one; UINT64_MAX: the node has failed */
    json_t *input;
    bool has_old_module; /* the module of version 0.4.0 */
    bool has_records;    /* below the prefix */
} the;

/* ---- the epoch to trust ---- */

static bool try_epoch(uint32_t node, uint64_t epoch, char why[CR_WHY_BYTES])
{
    struct cr_read read;
    const enum cr_found found = cr_source_epoch(the.source.client, node, epoch, &the.proof, &read);
    the.next_epoch = found == CR_FAILED ? UINT64_MAX : cr_gap_next(&read, epoch);
    cr_read_free(&read);
    if (found != CR_FOUND) {
        memcpy(why, read.why, CR_WHY_BYTES);
        return false;
    }
    if (cr_epoch_chain_add(&the.chain, &the.proof)) return true;
    (void)cr_client_fail(why, CR_OK, "the certificate of epoch %" PRIu64 " proves nothing: %s",
                         epoch, the.chain.text);
    return false;
}

/* The epoch after the last proven one has just been tried. */
static bool cross_gap(uint32_t node, uint64_t latest, char why[CR_WHY_BYTES])
{
    for (uint32_t i = 0; i < CR_GAP_TRIES_MAX && the.next_epoch <= latest; i++)
        if (try_epoch(node, the.next_epoch, why)) return true;
    return false;
}

static bool walk(uint32_t node, char why[CR_WHY_BYTES])
{
    struct cr_epoch_chain *chain = &the.chain;
    if (chain->epoch < chain->trusted.number && !try_epoch(node, chain->trusted.number, why))
        return false;
    struct cr_source_latest newest;
    const enum cr_found found = cr_source_latest(the.source.client, node, &newest, why);
    if (found == CR_ABSENT) {
        char cause[CR_WHY_BYTES];
        memcpy(cause, why, sizeof cause);
        (void)cr_client_fail(why, CR_OK, "%s. The first epoch must have ended", cause);
    }
    if (found != CR_FOUND) return false;
    const uint64_t latest = newest.epoch;
    if (cr_era_start(latest) > chain->epoch) return try_epoch(node, cr_era_start(latest), why);
    for (uint64_t stride = latest; stride > 0 && chain->epoch < latest;) {
        stride = cr_min(stride, latest - chain->epoch);
        stride = try_epoch(node, chain->epoch + stride, why) ? 2 * stride : stride / 2;
        if (stride == 0 && cross_gap(node, latest, why)) stride = 1;
    }
    return chain->epoch >= latest;
}

static int find_epoch(void)
{
    char why[CR_WHY_BYTES] = "";
    bool is_proven = false;
    cr_epoch_chain_begin(&the.chain, &the.genesis);
    the.chain.begins_at_trusted = true;
    if (given.trusted != NULL && !cr_config_parse_epoch(given.trusted, &the.chain.trusted))
        return cr_cli_fail(CR_EXIT_USAGE, "--trusted: '%.100s' is not NUMBER:ORIGIN",
                           given.trusted);
    for (uint32_t node = 0; node < the.source.count; node++)
        is_proven |= walk(node, why);
    if (!is_proven)
        return cr_cli_fail(CR_EXIT_UNKNOWN, "no epoch of the source is proven: %s", why);
    if (cr_protocol_has(the.chain.committee.protocol, CR_FEATURE_RECEIPTS)) return CR_EXIT_OK;
    return cr_cli_fail(CR_EXIT_FAILED, "the source needs protocol 2 or later");
}

/* The most votes are needed if the smallest validators sign. */
static int check_fuel(void)
{
    const struct cr_committee *committee = &the.chain.committee;
    struct cr_authors signers = {0};
    uint64_t fuel = FUEL_BASE + (uint64_t)FUEL_PER_SEAT * committee->validators_count;
    while (cr_committee_stake_of(committee, &signers) < committee->quorum) {
        uint32_t smallest = 0;
        uint64_t least = UINT64_MAX;
        for (uint32_t seat = 0; seat < committee->validators_count; seat++) {
            const uint64_t stake = the.chain.validators[seat].stake;
            if (stake == 0 || stake >= least || cr_authors_has(&signers, seat)) continue;
            smallest = seat;
            least = stake;
        }
        cr_authors_add(&signers, smallest);
        fuel += FUEL_PER_VOTE;
    }
    if (fuel <= CR_FUEL_MAX) return CR_EXIT_OK;
    return cr_cli_fail(CR_EXIT_FAILED,
                       "a quorum of the source can have %" PRIu32 " validators, and a call has "
                       "not enough fuel to verify them",
                       cr_authors_count(&signers));
}

/* ---- the period, and the prefix ---- */

static int fail_member(const char *path, const char *member)
{
    return cr_cli_fail(CR_EXIT_UNKNOWN,
                       "the source has no valid '%s' at %s; name other nodes in --from", member,
                       path);
}

/* Sets *out to the answer or a member of it, or to NULL if the thing is absent. A link lasts, so a
 * warning does not replace a confirmation, unless the context has too few nodes to give one. */
static int ask_source(const char *path, const char *member, json_t **out)
{
    struct cr_read read;
    struct cr_client *client = the.source.client;
    const enum cr_found found = cr_read(client, CR_GET(path, .compares_two = true), &read);
    *out = NULL;
    if (read.status == 0 || (read.is_unconfirmed && client->pool.context != CR_CONTEXT_NARROW)) {
        cr_read_free(&read);
        return cr_cli_fail(CR_EXIT_UNKNOWN,
                           "too few nodes of --from answer at %s, or they answer differently: %s",
                           path, read.status == 0 ? read.why : read.warning);
    }
    if (found != CR_FOUND && found != CR_ABSENT) return cr_cli_read_failure(&read);
    *out = json_incref(member != NULL ? json_object_get(read.json, member) : read.json);
    cr_read_free(&read);
    const bool is_missing = found == CR_FOUND && member != NULL && *out == NULL;
    return is_missing ? fail_member(path, member) : CR_EXIT_OK;
}

/* A validator that signs a false epoch within the period can still be slashed. */
static int choose_period(void)
{
    char most_text[CR_QUANTITY_BYTES], least_text[CR_QUANTITY_BYTES];
    json_t *settings;
    uint64_t unbonding_ms, by_time, rounds;
    const int code = ask_source("/v1/settings", "settings", &settings);
    const bool is_read = cr_link_read_number(settings, "unbonding_ms", &unbonding_ms) &&
                         cr_link_read_number(settings, "epoch_ms", &by_time) &&
                         cr_link_read_number(settings, "epoch_rounds", &rounds);
    json_decref(settings);
    if (code != CR_EXIT_OK) return code;
    if (!is_read) return fail_member("/v1/settings", "settings");
    const uint64_t most = unbonding_ms / 3 * 2;
    const uint64_t by_rounds = rounds * the.genesis.params.idle_delay_us / 1000;
    const uint64_t least = 3 * (by_rounds > 0 ? cr_min(by_time, by_rounds) : by_time);
    if (given.period_ms == 0) given.period_ms = cr_min(PERIOD_PRESET_MS, most);
    if (given.period_ms >= least && given.period_ms <= most) return CR_EXIT_OK;
    return cr_cli_fail(CR_EXIT_USAGE,
                       "--period: it must have three epochs of the source (%s), and at most two "
                       "thirds of its unbonding_ms (%s)",
                       cr_quantity_text(least, 1000, least_text),
                       cr_quantity_text(most, 1000, most_text));
}

/* Sets `owner` to the contract or account for which the prefix is reserved. */
static int find_writer(const struct cr_record_key *prefix, char owner[CR_ID_TEXT_BYTES])
{
    char path[32 + 3 * sizeof prefix->bytes];
    json_t *answer = NULL;
    int code = CR_EXIT_OK;
    (void)snprintf(owner, CR_ID_TEXT_BYTES, "%s", given.prefix);
    if (strspn(given.prefix, "0123456789abcdef") == 2 * sizeof(struct cr_hash) &&
        given.prefix[2 * sizeof(struct cr_hash)] == '/') {
        (void)snprintf(path, sizeof path, "/v1/contracts/%s", owner);
        code = ask_source(path, "id", &answer);
    }
    if (code == CR_EXIT_OK && answer == NULL) {
        (void)snprintf(path, sizeof path, "/v1/prefixes/");
        cr_record_key_add(prefix, path, sizeof path);
        code = ask_source(path, "owner", &answer);
        (void)snprintf(owner, CR_ID_TEXT_BYTES, "%s", cr_client_word(answer));
    }
    json_decref(answer);
    if (code != CR_EXIT_OK || answer != NULL) return code;
    return cr_cli_fail(CR_EXIT_FAILED,
                       "anybody can write below '%s' at the source; have it reserved there with "
                       "'creto prefix set', or name the prefix of a contract",
                       given.prefix);
}

static void show_strangers(const json_t *records, const char *owner)
{
    uint32_t count = 0;
    for (size_t i = 0; i < json_array_size(records) && count < STRANGERS_SHOWN; i++) {
        const json_t *record = json_array_get(records, i);
        if (strcmp(cr_client_text(record, "owner"), owner) == 0) continue;
        count++;
        char *key = json_dumps(json_object_get(record, "key"), JSON_ENCODE_ANY | JSON_ENSURE_ASCII);
        (void)cr_cli_fail(CR_EXIT_OK, "warning: %s can be changed by its owner %s",
                          key != NULL ? key : "a record", cr_client_text(record, "owner"));
        free(key);
    }
}

static bool have_owners(const json_t *records)
{
    for (size_t i = 0; i < json_array_size(records); i++)
        if (!json_object_get(json_array_get(records, i), "owner")) return false;
    return json_is_array(records);
}

/* A reservation ends no ownership, and a stranger may have given its record to the owner. */
static int show_records(const struct cr_record_key *prefix, const char *owner)
{
    char path[64 + 3 * sizeof prefix->bytes] = "/v1/state?values=0&limit=1000&prefix=";
    json_t *records;
    cr_record_key_add(prefix, path, sizeof path);
    int code = ask_source(path, "records", &records);
    if (code == CR_EXIT_OK && !have_owners(records)) code = fail_member(path, "records");
    if (code == CR_EXIT_OK) show_strangers(records, owner);
    const size_t count = json_array_size(records);
    json_decref(records);
    the.has_records = count > 0;
    if (code != CR_EXIT_OK || count == 0) return code;
    return cr_cli_fail(CR_EXIT_OK,
                       "at least %zu records exist already. Anybody may have written those from "
                       "before the reservation",
                       count);
}

/* ---- the writers ---- */

/* The members of a group may write below its prefix. */
static int choose_writers(const char *owner)
{
    char path[32 + CR_ID_TEXT_BYTES];
    json_t *account;
    (void)snprintf(path, sizeof path, "/v1/accounts/%s", owner);
    const int code = ask_source(path, NULL, &account);
    if (code != CR_EXIT_OK) return code;
    if (account == NULL) return fail_member(path, "account");
    const json_t *members = json_object_get(account, "members");
    json_t *writers = json_pack("[s]", owner);
    for (size_t i = 0; i < json_array_size(members); i++)
        json_array_append(writers, json_object_get(json_array_get(members, i), "account"));
    json_object_set_new(the.input, "writers", writers);
    json_decref(account);
    return CR_EXIT_OK;
}

/* Older nodes refuse the parameter. Any other failure must not weaken the link. */
static bool refuse_witnesses(void)
{
    bool all_refuse = true;
    for (uint32_t node = 0; node < the.source.count && all_refuse; node++) {
        const struct cr_question *question = CR_SOURCE_GET(node, "/v1/proofs?keys=00&witnesses=1");
        struct cr_read read;
        all_refuse = cr_read(the.source.client, question, &read) == CR_FAILED &&
                     cr_older_refuses_witnesses(read.problem);
        cr_read_free(&read);
    }
    return all_refuse;
}

static const char *choose_proof(void)
{
    if (the.has_old_module) return "";
    if (given.writers.proof != NULL) return given.writers.proof;
    if (refuse_witnesses()) return "owner";
    /* Existing records can be as old as the genesis. */
    const uint32_t protocol = the.has_records ? the.genesis.protocol : the.chain.committee.protocol;
    return cr_protocol_has(protocol, CR_FEATURE_CONTRACTS) ? "writer" : "prefix";
}

static int pin_writers(const char *owner)
{
    const char *proof = choose_proof();
    const bool needs_writers = strcmp(proof, "writer") == 0;
    if (needs_writers && !cr_protocol_has(the.chain.committee.protocol, CR_FEATURE_CONTRACTS))
        return cr_cli_fail(CR_EXIT_FAILED, "--proof writer needs protocol 3 at the source");
    if (needs_writers && the.has_records &&
        !cr_protocol_has(the.genesis.protocol, CR_FEATURE_CONTRACTS)) {
        (void)cr_cli_fail(CR_EXIT_OK, "warning: records from before protocol 3 of the source count "
                                      "only if they are put again, or with --proof prefix");
    }
    cr_link_warn_of_proof(proof);
    if (the.has_old_module || strcmp(proof, "none") == 0) return CR_EXIT_OK;
    json_object_set_new(the.input, "proof", json_string(proof));
    const int code = given.writers.accounts.count == 0 ? choose_writers(owner) : CR_EXIT_OK;
    const json_t *writers = json_object_get(the.input, "writers");
    for (size_t i = 0; i < json_array_size(writers); i++) {
        (void)cr_cli_fail(CR_EXIT_OK, "it counts the records of %s",
                          cr_client_word(json_array_get(writers, i)));
    }
    return code;
}

/* The module of version 0.4.0 refuses an input with "writers", and does not have that word. */
static int add_given_writers(const char *module_path)
{
    static uint8_t module[CR_MODULE_BYTES_MAX];
    size_t count;
    const int code = cr_cli_module_load(module_path, module, &count);
    if (code != CR_EXIT_OK) return code;
    the.has_old_module = memmem(module, count, "writers", strlen("writers")) == NULL;
    if (the.has_old_module && (given.writers.proof != NULL || given.writers.accounts.count > 0))
        return cr_cli_fail(CR_EXIT_USAGE, "--writer and --proof need a newer --module");
    return cr_link_add_writers(&given.writers, the.input);
}

/* ---- the command ---- */

static int look_at_source(void)
{
    struct cr_record_key prefix;
    char owner[CR_ID_TEXT_BYTES], origin[CR_ID_TEXT_BYTES], period[CR_QUANTITY_BYTES];
    if (!cr_record_key_read(given.prefix, false, &prefix)) return CR_EXIT_USAGE;
    int code = find_epoch();
    if (code == CR_EXIT_OK) code = check_fuel();
    if (code == CR_EXIT_OK) code = choose_period();
    if (code == CR_EXIT_OK) code = find_writer(&prefix, owner);
    if (code != CR_EXIT_OK) return code;
    cr_hex_encode(the.chain.committee.origin.bytes, CR_HASH_BYTES, origin);
    (void)cr_cli_fail(CR_EXIT_OK, "the link trusts %" PRIu64 ":%s, and each epoch for %s",
                      the.chain.epoch, origin, cr_quantity_text(given.period_ms, 1000, period));
    (void)cr_cli_fail(CR_EXIT_OK, "new records below its prefix come from %s", owner);
    code = show_records(&prefix, owner);
    return code == CR_EXIT_OK ? pin_writers(owner) : code;
}

/* The epoch changes from run to run, so it must not name the pending file. */
static int amend_link(struct cr_tx_draft *draft)
{
    int code = cr_source_open(&given.source, draft->nodes, &the.source);
    cr_network_use(draft->urls);
    if (code == CR_EXIT_OK) code = look_at_source();
    if (code != CR_EXIT_OK) return code;
    json_object_update_new(the.input, json_pack("{s:o, s:o, s:o}", "period_ms",
                                                cr_json_number(given.period_ms), "epoch",
                                                cr_json_number(the.chain.epoch), "origin",
                                                cr_json_id(&the.chain.committee.origin)));
    cr_cli_set_input(json_array_get(draft->operations, 0), the.input);
    return cr_deploy_amend(draft);
}

/* An installation has it in share/creto, and a checkout in build/contracts. */
static int find_module(char out[CR_PATH_BYTES_MAX])
{
    static const char *const places[] = {"../share/creto/contracts/link.wasm",
                                         "../../contracts/link.wasm"};
    char folder[CR_PATH_BYTES_MAX] = "";
    (void)!readlink("/proc/self/exe", folder, sizeof folder - 1);
    char *slash = strrchr(folder, '/');
    if (slash != NULL) *slash = 0;
    for (size_t i = 0; i < CR_COUNT_OF(places); i++)
        if (cr_path_join(out, folder, places[i]) && access(out, R_OK) == 0) return CR_EXIT_OK;
    return cr_cli_fail(CR_EXIT_NOT_FOUND,
                       "link.wasm is not installed beside this program; name it with --module. In "
                       "a checkout, 'make -C contracts bridges' builds it");
}

static int load_genesis(void)
{
    struct cr_config_failure failure;
    char why[CR_WHY_BYTES];
    int code;
    const struct cr_user_context *context = cr_source_context(&given.source, &code);
    if (code != CR_EXIT_OK) return code;
    if ((given.genesis == NULL && context == NULL) || given.prefix == NULL ||
        given.source.api == NULL)
        return cr_cli_fail(CR_EXIT_USAGE, "name the source by --genesis, --prefix and --from");
    if (given.genesis == NULL && cr_context_genesis(context, &the.genesis, why) != CR_OK)
        return cr_cli_fail(CR_EXIT_USAGE, "%s", why);
    if (given.genesis != NULL && cr_genesis_load(given.genesis, &the.genesis, &failure) != CR_OK)
        return cr_cli_fail(CR_EXIT_USAGE, "%s", failure.text);
    return CR_EXIT_OK;
}

static json_t *make_link(const struct cr_words *words, struct cr_urls *urls, int *code)
{
    static char module[CR_PATH_BYTES_MAX];
    json_t *watchers = NULL;
    (void)urls;
    *code = load_genesis();
    if (*code == CR_EXIT_OK && given.module == NULL) *code = find_module(module);
    if (*code == CR_EXIT_OK) watchers = cr_link_accounts(&given.watchers, code);
    if (*code != CR_EXIT_OK) return NULL;
    the.input = json_pack("{s:o, s:s, s:s, s:o}", "genesis_id", cr_json_id(&the.genesis.id),
                          "chain", the.genesis.chain, "prefix", given.prefix, "watchers", watchers);
    if (the.input == NULL) {
        *code = cr_cli_fail(CR_EXIT_USAGE, "--prefix: it is not UTF-8");
        return NULL;
    }
    if (given.module == NULL) given.module = module;
    *code = add_given_writers(given.module);
    if (*code != CR_EXIT_OK) return NULL;
    json_t *list = cr_deploy_make(given.module, given.admin, words->list[0], code);
    if (list != NULL) cr_cli_set_input(json_array_get(list, 0), the.input);
    return list;
}

static int run_new(const struct cr_command *command, int words, char **word)
{
    const struct cr_option options[] = {
        CR_OPT_TEXT("genesis", "FILE", &given.genesis,
                    "the source's genesis file; default: from the source's context"),
        CR_OPT_TEXT("prefix", "PREFIX", &given.prefix,
                    "the source's records to import: a reserved prefix, or a contract's prefix"),
        CR_OPT_SOURCE(&given.source),
        CR_OPT_TEXT("trusted", "NUMBER:ORIGIN", &given.trusted,
                    "a recent epoch of the source, confirmed by its validators' operators",
                    .repeat = CR_REPEAT_SAME),
        CR_OPT_NUMBER("period", "TIME", &given.period_ms, 1, INT64_MAX,
                      "how long an epoch is trusted; default: up to 14d", .unit_us = 1000),
        CR_OPT_TEXT("admin", "ACCOUNT", &given.admin, "who owns the link; default: the sender"),
        CR_OPT_WATCHERS(&given.watchers),
        CR_OPT_WRITERS(&given.writers),
        CR_OPT_TEXT("module", "FILE", &given.module, "link.wasm; default: the installed one"),
    };
    const struct cr_tx_command own = {.options = options,
                                      .options_count = CR_COUNT_OF(options),
                                      .make = make_link,
                                      .amend = amend_link,
                                      .conclude = cr_deploy_conclude};
    return cr_tx_submit_with(command, words, word, &own);
}

const struct cr_command cr_link_new_commands[] = {
    {"link new", "FILE", run_new, "Deploy a link to another Creto network, the source",
     "  $ creto link new port.json --genesis port-genesis.json --prefix cargo/ \\\n"
     "      --from https://a.port.example --as board.json\n\n"
     "Other commands accept the new FILE as LINK. Next, start 'creto link relay'.\n"
     "Without --writer, the link accepts records from the prefix's owner and its current "
     "members.\n",
     NULL},
    {0},
};
