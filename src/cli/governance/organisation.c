/* SPDX-License-Identifier: Apache-2.0 */
/* creto organisation set, show; creto prefix set, release, show; creto record give */
#include <inttypes.h>
#include <string.h>

#include "cli/account_word.h"
#include "cli/query/query.h"
#include "cli/record_word.h"
#include "cli/tx/tx.h"
#include "ledger/governance/prefixes.h"
#include "wire/features.h"

/* An operation with the account that `word` names. */
static json_t *begin_op(const char *name, const char *word, int *code)
{
    char hex[2 * CR_HASH_BYTES + 1];
    *code = cr_cli_account_hex(word, hex);
    return *code == CR_EXIT_OK ? json_pack("{s:s, s:s}", "op", name, "account", hex) : NULL;
}

/* ---- organisations ---- */

#define NOT_GIVEN UINT64_MAX
static struct cr_quota quota = {NOT_GIVEN, NOT_GIVEN, NOT_GIVEN};

static const struct cr_option quota_options[] = {
    CR_OPT_NUMBER("transactions", "N", &quota.transactions, 0, INT64_MAX,
                  "transactions per quota_window_ms, for all its accounts; 0 suspends it"),
    CR_OPT_NUMBER("bytes", "N", &quota.bytes, 0, INT64_MAX,
                  "total size of these transactions, including signatures"),
    CR_OPT_NUMBER("accounts", "N", &quota.accounts, 0, INT64_MAX,
                  "total number of accounts that the organisation may enrol"),
};

/* Amounts that are not given stay as they are. Only the draft needs them repeated. */
static json_t *make_quota(const struct cr_words *words, struct cr_urls *urls, int *code)
{
    json_t *op = begin_op("quota", words->list[0], code), *answer = NULL;
    char path[32 + 2 * CR_HASH_BYTES];
    uint32_t protocol = 0;
    (void)snprintf(path, sizeof path, "/v1/organisations/%s", cr_client_text(op, "account"));
    if (op != NULL) *code = cr_cli_look_up(urls, path, &answer);
    if (*code == CR_EXIT_OK) *code = cr_cli_running_protocol(urls, &protocol);
    for (size_t i = 0; i < CR_COUNT_OF(quota_options) && *code == CR_EXIT_OK; i++) {
        const char *name = quota_options[i].name;
        const uint64_t given = *quota_options[i].out.number;
        json_t *old = json_object_get(json_object_get(answer, "quota"), name);
        if (given != NOT_GIVEN)
            json_object_set_new(op, name, json_integer((json_int_t)given));
        else if (old == NULL)
            *code = cr_cli_fail(CR_EXIT_USAGE, "a new organisation needs --%s N", name);
        else if (cr_protocol_is_draft(protocol))
            json_object_set(op, name, old);
    }
    json_decref(answer);
    if (*code == CR_EXIT_OK) return op;
    json_decref(op);
    return NULL;
}

static int run_organisation_set(const struct cr_command *command, int words, char **word)
{
    const struct cr_tx_command own = {
        .options = quota_options, .options_count = CR_COUNT_OF(quota_options), .make = make_quota};
    return cr_tx_submit_with(command, words, word, &own);
}

static void print_organisation(const json_t *answer)
{
    const json_t *window = json_object_get(answer, "window");
    char when[CR_UTC_TIME_BYTES];
    printf("organisation  %s\nwindow        from commit %" PRIu64,
           cr_network_id(cr_client_text(answer, "id")).text,
           cr_client_number(window, "first_commit"));
    if (cr_utc_time(cr_client_number(window, "ends_ms"), when)[0] != 0)
        printf(" until %s\n", when);
    else
        printf(" to %s\n", cr_network_future_commit(cr_client_number(window, "last_commit")).text);
    for (size_t i = 0; i < CR_COUNT_OF(quota_options); i++) {
        const char *name = quota_options[i].name;
        printf("%-13s %" PRIu64 " of %" PRIu64 "\n", name,
               cr_client_number(json_object_get(answer, "used"), name),
               cr_client_number(json_object_get(answer, "quota"), name));
    }
}

static int run_organisation_show(const struct cr_command *command, int words, char **word)
{
    static struct cr_query query;
    char path[32 + 2 * CR_HASH_BYTES] = "/v1/organisations/";
    int code = cr_cli_open_query(command, words, word, &query, NULL, 0);
    if (code >= 0) return code;
    code = cr_cli_account_hex(query.words.list[0], path + strlen(path));
    if (code != CR_EXIT_OK) return code;
    return cr_cli_show(&query.urls, path, query.json, print_organisation);
}

/* ---- prefixes and records ---- */

/* An operation on the key in the first word, for the account in the second if there is one. */
static json_t *make_on_key(const char *name, const char *member, const struct cr_words *words,
                           int *code)
{
    struct cr_record_key key;
    *code = cr_record_key_read(words->list[0], false, &key) ? CR_EXIT_OK : CR_EXIT_USAGE;
    if (*code != CR_EXIT_OK) return NULL;
    json_t *op =
        words->count > 1 ? begin_op(name, words->list[1], code) : json_pack("{s:s}", "op", name);
    if (op == NULL) return NULL;
    json_object_set_new(op, member, cr_record_json(key.bytes, key.count));
    return op;
}

static json_t *make_prefix(const struct cr_words *words, struct cr_urls *urls, int *code)
{
    const char *prefix = words->list[0];
    (void)urls;
    if (cr_prefix_slashes((const uint8_t *)prefix, (uint32_t)strlen(prefix)) > 0)
        return make_on_key(words->count > 1 ? "prefix" : "release", "prefix", words, code);
    *code = cr_cli_fail(CR_EXIT_USAGE, "'%s': %s", prefix, cr_result_text(CR_RESULT_BAD_PREFIX));
    return NULL;
}

static json_t *make_give(const struct cr_words *words, struct cr_urls *urls, int *code)
{
    (void)urls;
    return make_on_key("give", "key", words, code);
}

static int run_prefix_set(const struct cr_command *command, int words, char **word)
{
    return cr_tx_submit(command, words, word, make_prefix);
}

static int run_prefix_release(const struct cr_command *command, int words, char **word)
{
    return cr_tx_submit(command, words, word, make_prefix);
}

static int run_record_give(const struct cr_command *command, int words, char **word)
{
    return cr_tx_submit(command, words, word, make_give);
}

static void print_prefix(const json_t *answer)
{
    printf("prefix  ");
    (void)cr_print_quoted(json_object_get(answer, "prefix"));
    printf("\nowner   %s\n", cr_network_account(cr_client_text(answer, "owner")).text);
}

static bool is_prefix_of(const json_t *json, const struct cr_record_key *key)
{
    struct cr_record_key prefix;
    return cr_json_read_bytes(json, prefix.bytes, key->count, &prefix.count) &&
           memcmp(prefix.bytes, key->bytes, prefix.count) == 0;
}

static int run_prefix_show(const struct cr_command *command, int words, char **word)
{
    static struct cr_query query;
    char path[3 * CR_STATE_KEY_BYTES_MAX + 32] = "/v1/prefixes/";
    struct cr_record_key key;
    json_t *answer;
    int code = cr_cli_open_query(command, words, word, &query, NULL, 0);
    if (code >= 0) return code;
    if (!cr_cli_read_key(&query, &key)) return CR_EXIT_USAGE;
    cr_record_key_add(&key, path, sizeof path);
    code = cr_cli_get_json(&query.urls, path, &answer);
    if (code != CR_EXIT_OK) return code;
    if (!is_prefix_of(json_object_get(answer, "prefix"), &key)) {
        code =
            cr_cli_fail(CR_EXIT_UNKNOWN, "the node names no prefix of this key; ask another node");
    } else if (query.json) {
        cr_cli_print_json(json_incref(answer));
    } else {
        print_prefix(answer);
    }
    json_decref(answer);
    return code;
}

const struct cr_command cr_organisation_commands[] = {
    {"organisation set", "ACCOUNT", run_organisation_set,
     "As the registrar, give an account a quota or change it",
     "  $ creto organisation set bank-a.json --transactions 5000 --bytes 50000000 --accounts 200\n",
     NULL},
    {"organisation show", "ACCOUNT", run_organisation_show,
     "Show the quota of an organisation, and how much is used",
     "  $ creto organisation show bank-a.json\n", NULL},
    {"prefix set", "PREFIX ACCOUNT", run_prefix_set,
     "Reserve the keys that begin with PREFIX for an account",
     "  $ creto prefix set bank-a/ bank-a.json --key registrar.key\n"
     "  $ creto prefix set bank-a/loans/ loans.json --as bank-a.json --key admin.key\n",
     NULL},
    {"prefix release", "PREFIX", run_prefix_release,
     "End the reservation of a prefix; its records keep their owners",
     "  $ creto prefix release bank-a/ --key registrar.key\n", NULL},
    {"prefix show", "KEY", run_prefix_show,
     "Show the longest reserved prefix of a key, and its owner",
     "  $ creto prefix show bank-a/loans/42\n", NULL},
    {"record give", "KEY ACCOUNT", run_record_give,
     "Transfer a record to another account, as the record's or prefix's owner",
     "  $ creto record give invoice/42 fc6a...\n", NULL},
    {0},
};
