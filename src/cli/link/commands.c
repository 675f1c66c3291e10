/* SPDX-License-Identifier: Apache-2.0 */
/* creto link get, creto link show, creto link trust, creto link freeze */
#include <inttypes.h>

#include "cli/contract/send.h"
#include "cli/link/writers.h"
#include "client/older.h"
#include "config/config_text.h"
#include "config/quantity.h"

static struct cr_link the;
static struct cr_urls home;

static struct {
    struct cr_words words, watchers;
    struct cr_nodes nodes;
    bool json;
    struct cr_hash admin;
    struct cr_link_writers writers;
    uint64_t period_ms;
} given;

/* -1: go on. Else the exit code. */
static int open_link(const struct cr_command *command, int words, char **word)
{
    const struct cr_option list[] = {CR_OPT_JSON(&given.json), CR_OPT_NODES(&given.nodes)};
    int code = cr_options_read(command, words, word, list, CR_COUNT_OF(list), &given.words);
    if (code >= 0) return code;
    code = cr_link_open(&the, given.words.list[0], &given.nodes, &home);
    return code == CR_EXIT_OK ? -1 : code;
}

/* ---- get ---- */

static int fail_malformed(void)
{
    return cr_cli_fail(CR_EXIT_UNKNOWN,
                       "what the link has for this key is unknown: the node's answers are "
                       "malformed, or contradict each other; try another node");
}

/* Nodes agree on the output of a query, but each names its own commit. That of a list is compared,
 * also among older nodes. */
static int agree_on_commit(void)
{
    json_t *page;
    if (!cr_client_compares(home.client)) return CR_EXIT_OK;
    const int code = cr_cli_look_up(&home, "/v1/state?limit=1", &page);
    the.read_at = cr_client_number(page, "commit_index");
    json_decref(page);
    return code == CR_EXIT_OK && the.read_at == 0 ? fail_malformed() : code;
}

/* As of one commit, so that the reads fit together. */
static int read_own(const char *kind, const struct cr_record_key *key, json_t **value)
{
    const struct cr_record_key whole = cr_link_key(&the, kind, key);
    char path[64 + 3 * sizeof whole.bytes] = "/v1/state/";
    json_t *record;
    cr_record_key_add(&whole, path, sizeof path);
    (void)snprintf(path + strlen(path), sizeof path - strlen(path), "?at=%" PRIu64, the.read_at);
    const int code = cr_cli_look_up(&home, path, &record);
    *value = json_incref(json_object_get(record, "value"));
    const bool is_malformed = record != NULL && !json_is_string(*value) && !json_is_object(*value);
    json_decref(record);
    return is_malformed ? fail_malformed() : code;
}

static int print_import(const json_t *text, json_t *value)
{
    char age[CR_QUANTITY_BYTES] = "0s";
    struct cr_link_import import;
    if (!cr_link_read_import(text, &import) || import.exists != (value != NULL))
        return fail_malformed();
    if (import.doubt == CR_LINK_UNPROVEN) return cr_cli_fail(CR_EXIT_FAILED, CR_LINK_NO_WITNESSES);
    if (import.doubt == CR_LINK_STRANGER) {
        return cr_cli_fail(
            CR_EXIT_FAILED,
            "no writer of the link stands behind this %s; 'creto link show' lists them",
            import.exists ? "record" : "absence");
    }
    const uint64_t commit = import.commit.index;
    const uint64_t age_s = (the.time_ms - cr_min(import.commit.time_ms, the.time_ms)) / 1000;
    if (age_s > 0) (void)cr_quantity_text(age_s, 1000000, age);
    if (value == NULL) {
        return cr_cli_fail(CR_EXIT_NOT_FOUND,
                           "the source had no such record in commit %" PRIu64 ", %s ago", commit,
                           age);
    }
    if (given.json) {
        json_t *at = cr_link_parse(json_string_value(text), json_string_length(text));
        json_object_set(at, "value", value);
        cr_cli_print_json(at);
        return CR_EXIT_OK;
    }
    (void)cr_print_quoted(value);
    printf("  as of commit %" PRIu64 ", %s ago\n", commit, age);
    return CR_EXIT_OK;
}

static int run_get(const struct cr_command *command, int words, char **word)
{
    struct cr_record_key key;
    json_t *text = NULL, *value = NULL;
    int code = open_link(command, words, word);
    if (code >= 0) return code;
    if (the.state != CR_LINK_OPEN) return cr_link_fail_closed(&the);
    if (!cr_link_read_key(&the, given.words.list[1], &key)) return CR_EXIT_USAGE;
    code = agree_on_commit();
    if (code == CR_EXIT_OK) code = read_own("at", &key, &text);
    if (code == CR_EXIT_OK) code = read_own("is", &key, &value);
    if (code == CR_EXIT_OK && text == NULL && value == NULL) {
        code = cr_cli_fail(CR_EXIT_NOT_FOUND,
                           "the link has not imported this key, so the source may have it; 'creto "
                           "link import' finds out");
    }
    if (code == CR_EXIT_OK) code = print_import(text, value);
    json_decref(value);
    json_decref(text);
    return code;
}

/* ---- show ---- */

static int run_show(const struct cr_command *command, int words, char **word)
{
    char period[CR_QUANTITY_BYTES], expiry[CR_UTC_TIME_BYTES];
    const int code = open_link(command, words, word);
    if (code >= 0) return code;
    const json_t *status = the.status, *watchers = json_object_get(status, "watchers");
    const json_t *writers = json_object_get(status, "writers");
    const char *proof = cr_client_text(status, "proof");
    if (given.json) {
        cr_cli_print_json(json_incref(the.status));
        return CR_EXIT_OK;
    }
    printf("state       %s\ngeneration  %" PRIu64 "\nsource      %s  genesis=%s\nprefix      ",
           cr_client_text(status, "state"), the.generation, cr_client_text(status, "chain"),
           cr_client_text(status, "genesis_id"));
    (void)cr_print_quoted(json_object_get(status, "prefix"));
    printf("\nepoch       %" PRIu64 ":%s\nperiod      %s\n", the.epoch,
           cr_client_text(status, "origin"), cr_quantity_text(the.period_ms, 1000, period));
    if (the.expires_ms > 0) printf("expires     %s\n", cr_utc_time(the.expires_ms, expiry));
    printf("admin       %s\n", cr_network_account(cr_client_text(status, "admin")).text);
    for (size_t i = 0; i < json_array_size(watchers); i++)
        printf("watcher     %s\n", cr_client_word(json_array_get(watchers, i)));
    for (size_t i = 0; i < json_array_size(writers); i++)
        printf("writer      %s\n", cr_client_word(json_array_get(writers, i)));
    printf("proof       %s\n", proof[0] != 0 ? proof : "none");
    cr_link_warn_of_proof(proof);
    return CR_EXIT_OK;
}

/* ---- trust and freeze ---- */

static json_t *make_call(const char *word, const char *function, struct cr_urls *urls, int *code)
{
    json_t *contract;
    *code = cr_cli_contract_find(urls, word, &contract);
    if (*code != CR_EXIT_OK) return NULL;
    if (!json_is_null(json_object_get(contract, "owner")) &&
        !cr_link_read_hash(contract, "owner", &given.admin)) {
        *code =
            cr_cli_fail(CR_EXIT_UNKNOWN, "the node does not say who owns the link; try another");
        json_decref(contract);
        return NULL;
    }
    json_t *op = json_pack("{s:s, s:O, s:s}", "op", "call", "contract",
                           json_object_get(contract, "id"), "function", function);
    json_decref(contract);
    return op;
}

static json_t *make_trust(const struct cr_words *words, struct cr_urls *urls, int *code)
{
    struct cr_trusted_epoch trusted;
    if (!cr_config_parse_epoch(words->list[1], &trusted)) {
        *code = cr_cli_fail(
            CR_EXIT_USAGE,
            "'%.100s' is not NUMBER:ORIGIN; the source's operators can print both with 'creto "
            "epoch show'",
            words->list[1]);
        return NULL;
    }
    *code = CR_EXIT_OK;
    json_t *watchers = given.watchers.count > 0 ? cr_link_accounts(&given.watchers, code) : NULL;
    json_t *input = json_pack("{s:o, s:o, s:o*}", "epoch", cr_json_number(trusted.number), "origin",
                              cr_json_id(&trusted.origin), "watchers", watchers);
    if (given.period_ms > 0)
        json_object_set_new(input, "period_ms", cr_json_number(given.period_ms));
    if (*code == CR_EXIT_OK) *code = cr_link_add_writers(&given.writers, input);
    json_t *op = *code == CR_EXIT_OK ? make_call(words->list[0], "trust", urls, code) : NULL;
    if (op != NULL) cr_cli_set_input(op, input);
    json_decref(input);
    return op;
}

/* The contract of version 0.4.0 keeps its imports after an expiry, but not after a freeze.
 * Scripts rely on those records, so before protocol 4 the freeze is the admin's choice. A link that
 * is open now may have expired when a proposal executes. */
static int check_old_trust(struct cr_urls *urls)
{
    uint32_t protocol;
    if (given.period_ms > 0 || given.writers.proof != NULL || given.writers.accounts.count > 0) {
        return cr_cli_fail(CR_EXIT_FAILED,
                           "the contract of version 0.4.0 takes no --writer, --proof or --period; "
                           "first run 'creto contract upgrade' (contracts/link/writers.md)");
    }
    if (the.state == CR_LINK_FROZEN) return CR_EXIT_OK;
    const int code = cr_cli_running_protocol(urls, &protocol);
    if (code != CR_EXIT_OK) return code;
    if (the.state != CR_LINK_WAITING && cr_older_is_strict(CR_STRICT_LINK_FREEZE, protocol)) {
        return cr_cli_fail(CR_EXIT_FAILED,
                           "a link of version 0.4.0 would count its old values after an expiry; "
                           "first run 'creto link freeze', or 'creto contract upgrade'");
    }
    return cr_cli_fail(CR_EXIT_OK,
                       "warning: a link of version 0.4.0 counts its old values after an expiry; "
                       "to end them, run 'creto link freeze' and then this command");
}

static int amend_trust(struct cr_tx_draft *draft)
{
    const json_t *op = json_array_get(draft->operations, 0);
    (void)snprintf(the.id, sizeof the.id, "%s", cr_client_text(op, "contract"));
    the.home = draft->urls->client;
    const int code = cr_link_load(&the);
    if (code != CR_EXIT_OK) return code;
    if (the.format < CR_LINK_FORMAT) return check_old_trust(draft->urls);
    if (given.writers.proof != NULL) cr_link_warn_of_proof(given.writers.proof);
    if (given.period_ms == 0) return CR_EXIT_OK;
    return cr_cli_fail(CR_EXIT_OK, "a period is safe only up to two thirds of the "
                                   "source's unbonding_ms, which this command does not read");
}

static int run_trust(const struct cr_command *command, int words, char **word)
{
    const struct cr_option options[] = {
        CR_OPT_WATCHERS(&given.watchers),
        CR_OPT_WRITERS(&given.writers),
        CR_OPT_NUMBER("period", "TIME", &given.period_ms, 1, INT64_MAX,
                      "how long an epoch is trusted from now on", .unit_us = 1000),
    };
    const struct cr_tx_command own = {.options = options,
                                      .options_count = CR_COUNT_OF(options),
                                      .make = make_trust,
                                      .amend = amend_trust,
                                      .from = &given.admin};
    return cr_tx_submit_with(command, words, word, &own);
}

static json_t *make_freeze(const struct cr_words *words, struct cr_urls *urls, int *code)
{
    return make_call(words->list[0], "freeze", urls, code);
}

static int run_freeze(const struct cr_command *command, int words, char **word)
{
    return cr_tx_submit(command, words, word, make_freeze);
}

const struct cr_command cr_link_commands[] = {
    {"link get", "LINK KEY", run_get, "Show the link's copy of a source record",
     "  $ creto link get port.json cargo/7\n", NULL},
    {"link show", "LINK", run_show, "Show what a link trusts, and whether it is open",
     "  $ creto link show port.json\n", NULL},
    {"link trust", "LINK NUMBER:ORIGIN", run_trust,
     "As the link's admin, open the link at a trusted epoch",
     "  $ creto link trust port.json 412:9d02...\n\n"
     "Get the epoch from the source's operators. --watcher and --writer replace the "
     "current lists.\n"
     "After a freeze, an expiry or a recovery, or if you change the writers or the proof level,\n"
     "the link discards all records, and a relayer imports them again.\n",
     NULL},
    {"link freeze", "LINK", run_freeze, "As a watcher or the admin, stop a link",
     "  $ creto link freeze port.json --key watcher.key\n", NULL},
    {0},
};
