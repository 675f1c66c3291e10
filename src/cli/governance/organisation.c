/* SPDX-License-Identifier: Apache-2.0 */
/* creto organisation set, show; creto prefix set, release, show; creto record give */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "cli/account_word.h"
#include "cli/query/query.h"
#include "cli/tx/tx.h"
#include "ledger/governance/prefixes.h"

/* An operation with the account that `word` names. */
static json_t *begin_op(const char *name, const char *word, int *code)
{
    char hex[2 * CR_HASH_BYTES + 1];
    struct cr_hash account;
    *code = cr_cli_account_of(word, &account);
    if (*code != CR_EXIT_OK) return NULL;
    cr_hex_encode(account.bytes, CR_HASH_BYTES, hex);
    return json_pack("{s:s, s:s}", "op", name, "account", hex);
}

/* ---- organisations ---- */

#define NOT_GIVEN UINT64_MAX
static struct cr_quota quota = {NOT_GIVEN, NOT_GIVEN, NOT_GIVEN};

static const struct cr_option quota_options[] = {
    {.name = "transactions",
     .kind = CR_OPTION_NUMBER,
     .value = "N",
     .out = &quota.transactions,
     .meaning = "of all its accounts in one window of quota_window_ms; 0 suspends it",
     .most = INT64_MAX},
    {.name = "bytes",
     .kind = CR_OPTION_NUMBER,
     .value = "N",
     .out = &quota.bytes,
     .meaning = "of these transactions, with their signatures",
     .most = INT64_MAX},
    {.name = "accounts",
     .kind = CR_OPTION_NUMBER,
     .value = "N",
     .out = &quota.accounts,
     .meaning = "that it may enrol in all",
     .most = INT64_MAX},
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
        const uint64_t given = *(const uint64_t *)quota_options[i].out;
        json_t *old = json_object_get(json_object_get(answer, "quota"), name);
        if (given != NOT_GIVEN)
            json_object_set_new(op, name, json_integer((json_int_t)given));
        else if (old == NULL)
            *code = cr_cli_fail(CR_EXIT_USAGE, "a new organisation needs --%s N", name);
        else if (protocol == CR_PROTOCOL_DRAFT)
            json_object_set(op, name, old);
    }
    json_decref(answer);
    if (*code == CR_EXIT_OK) return op;
    json_decref(op);
    return NULL;
}

int cr_cli_organisation_set(const struct cr_command *command, int words, char **word)
{
    const struct cr_tx_command own = {.words_least = 1,
                                      .words_most = 1,
                                      .options = quota_options,
                                      .options_count = CR_COUNT_OF(quota_options),
                                      .make = make_quota};
    return cr_tx_submit_with(command, words, word, &own);
}

static void print_organisation(const json_t *answer)
{
    const json_t *window = json_object_get(answer, "window");
    char when[CR_CLI_TIME_BYTES];
    printf("organisation  %s\nwindow        from commit %" PRIu64, cr_client_text(answer, "id"),
           cr_client_number(window, "first_commit"));
    if (cr_cli_time(cr_client_number(window, "ends_ms"), when)[0] != 0)
        printf(" until %s\n", when);
    else
        printf(" to %" PRIu64 "\n", cr_client_number(window, "last_commit"));
    for (size_t i = 0; i < CR_COUNT_OF(quota_options); i++) {
        const char *name = quota_options[i].name;
        printf("%-13s %" PRIu64 " of %" PRIu64 "\n", name,
               cr_client_number(json_object_get(answer, "used"), name),
               cr_client_number(json_object_get(answer, "quota"), name));
    }
}

int cr_cli_organisation_show(const struct cr_command *command, int words, char **word)
{
    static struct cr_query query;
    char path[32 + 2 * CR_HASH_BYTES] = "/v1/organisations/";
    struct cr_hash id;
    int code = cr_cli_open_query(command, words, word, &query, NULL, 0, 1);
    if (code >= 0) return code;
    code = cr_cli_account_of(query.words.list[0], &id);
    if (code != CR_EXIT_OK) return code;
    cr_hex_encode(id.bytes, CR_HASH_BYTES, path + strlen(path));
    return cr_cli_show(&query.urls, path, query.json, print_organisation);
}

/* ---- prefixes and records ---- */

/* An operation on the key in the first word, for the account in the second if there is one. */
static json_t *make_on_key(const char *name, const char *member, const struct cr_words *words,
                           int *code)
{
    char hex[2 * CR_STATE_KEY_BYTES_MAX + 1];
    const char *key = words->list[0];
    if (key[0] == 0 || strlen(key) > CR_STATE_KEY_BYTES_MAX) {
        *code =
            cr_cli_fail(CR_EXIT_USAGE, "a %s has 1 to %d bytes", member, CR_STATE_KEY_BYTES_MAX);
        return NULL;
    }
    json_t *op =
        words->count > 1 ? begin_op(name, words->list[1], code) : json_pack("{s:s}", "op", name);
    if (op == NULL) return NULL;
    json_t *text = json_string(key); /* NULL: it is not UTF-8 */
    cr_hex_encode((const uint8_t *)key, strlen(key), hex);
    json_object_set_new(op, member, text != NULL ? text : json_pack("{s:s}", "hex", hex));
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

int cr_cli_prefix_set(const struct cr_command *command, int words, char **word)
{
    return cr_tx_submit(command, words, word, 2, make_prefix);
}

int cr_cli_prefix_release(const struct cr_command *command, int words, char **word)
{
    return cr_tx_submit(command, words, word, 1, make_prefix);
}

int cr_cli_record_give(const struct cr_command *command, int words, char **word)
{
    return cr_tx_submit(command, words, word, 2, make_give);
}

static void print_prefix(const json_t *answer)
{
    char *prefix = json_dumps(json_object_get(answer, "prefix"), JSON_ENCODE_ANY | JSON_COMPACT);
    printf("prefix  %s\nowner   %s\n", prefix != NULL ? prefix : "",
           cr_client_text(answer, "owner"));
    free(prefix);
}

int cr_cli_prefix_show(const struct cr_command *command, int words, char **word)
{
    static struct cr_query query;
    char path[3 * CR_STATE_KEY_BYTES_MAX + 32] = "/v1/prefixes/";
    const int code = cr_cli_open_query(command, words, word, &query, NULL, 0, 1);
    if (code >= 0) return code;
    if (!cr_cli_add_key(query.words.list[0], path, sizeof path)) return CR_EXIT_USAGE;
    return cr_cli_show(&query.urls, path, query.json, print_prefix);
}
