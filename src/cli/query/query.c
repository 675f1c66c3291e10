/* SPDX-License-Identifier: Apache-2.0 */
/* creto get, creto account, creto commits, creto offences, creto tx status */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "cli/account_word.h"
#include "cli/query/query.h"
#include "cli/tx/tx_report.h"
#include "ledger/governance/settings.h"

int cr_cli_open_query(const struct cr_command *command, int words, char **word,
                      struct cr_query *query, const struct cr_option *more, uint32_t more_count,
                      uint32_t words_most)
{
    struct cr_option list[8] = {
        cr_cli_api_option(&query->api),
        cr_cli_json_option(&query->json),
    };
    CR_ASSERT(more_count + 2 <= CR_COUNT_OF(list));
    for (uint32_t i = 0; i < more_count; i++)
        list[i + 2] = more[i];
    const bool optional = command->words[0] == '['; /* "[ID]" */
    const struct cr_options options = {.command = command,
                                       .list = list,
                                       .count = more_count + 2,
                                       .words_least = optional ? 0 : words_most,
                                       .words_most = words_most,
                                       .words = &query->words};
    int code = cr_options_read(&options, words, word);
    if (code >= 0) return code;
    code = cr_cli_urls(query->api, &query->urls);
    return code == CR_EXIT_OK ? -1 : code;
}

bool cr_cli_is_id(const char *text)
{
    uint8_t bytes[CR_HASH_BYTES];
    return cr_hex_decode(text, strlen(text), bytes, sizeof bytes) == CR_OK;
}

/* ---- get ---- */

/* Prints the value of a record: text as it is, {"hex": ...} as bytes. */
static void print_value(const json_t *record)
{
    const json_t *value = json_object_get(record, "value");
    if (json_is_string(value)) {
        (void)fwrite(json_string_value(value), 1, json_string_length(value), stdout);
        putchar('\n');
        return;
    }
    const char *hex = cr_client_text(value, "hex");
    const size_t count = strlen(hex) / 2;
    uint8_t *bytes = malloc(count + 1);
    if (bytes != NULL && cr_hex_decode(hex, strlen(hex), bytes, count) == CR_OK) {
        (void)fwrite(bytes, 1, count, stdout);
    }
    free(bytes);
}

bool cr_cli_add_key(const char *key, char *path, size_t path_bytes)
{
    const size_t base = strlen(path), key_bytes = strlen(key);
    if (key_bytes == 0 || key_bytes > CR_STATE_KEY_BYTES_MAX) {
        (void)cr_cli_fail(CR_EXIT_USAGE, "a key has 1 to %d bytes", CR_STATE_KEY_BYTES_MAX);
        return false;
    }
    CR_ASSERT(cr_http_escape(key, key_bytes, path + base, path_bytes - base));
    return true;
}

int cr_cli_get(const struct cr_command *command, int words, char **word)
{
    static struct cr_query query;
    query.at = UINT64_MAX;
    const struct cr_option more[] = {{.name = "at",
                                      .kind = CR_OPTION_NUMBER,
                                      .value = "N",
                                      .out = &query.at,
                                      .meaning = "as it was after commit N",
                                      .most = INT64_MAX}};
    int code = cr_cli_open_query(command, words, word, &query, more, CR_COUNT_OF(more), 1);
    if (code >= 0) return code;
    char path[3 * CR_STATE_KEY_BYTES_MAX + 64] = "/v1/state/";
    if (!cr_cli_add_key(query.words.list[0], path, sizeof path - 32)) return CR_EXIT_USAGE;
    if (query.at == UINT64_MAX) return cr_cli_show(&query.urls, path, query.json, print_value);
    const size_t end = strlen(path);
    (void)snprintf(path + end, sizeof path - end, "?at=%" PRIu64, query.at);
    json_t *record = NULL;
    code = cr_cli_get_json(&query.urls, path, &record);
    if (code != CR_EXIT_OK) return code;
    if (json_object_get(record, "at") == NULL) {
        json_decref(record);
        return cr_cli_fail(CR_EXIT_FAILED, "this node has version 0.1 and knows only the newest "
                                           "value: name another one with --api");
    }
    if (query.json) {
        cr_cli_print_json(record);
        return CR_EXIT_OK;
    }
    print_value(record);
    json_decref(record);
    return CR_EXIT_OK;
}

/* ---- account ---- */

static void print_rule(const json_t *group)
{
    const json_t *members = json_object_get(group, "members");
    printf("threshold   %" PRIu64 "\n", cr_client_number(group, "threshold"));
    for (size_t i = 0; i < json_array_size(members); i++) {
        const json_t *member = json_array_get(members, i);
        printf("member      %s  weight %" PRIu64 "%s\n", cr_client_text(member, "account"),
               cr_client_number(member, "weight"),
               json_is_true(json_object_get(member, "is_group")) ? ", a group" : "");
    }
}

static void print_keys(const json_t *account)
{
    const json_t *change = json_object_get(account, "change");
    const char *organisation = cr_client_text(account, "organisation");
    const char *recovery = cr_client_text(account, "recovery");
    const char *next = cr_client_text(change, "recovery");
    const uint64_t epoch = cr_client_number(change, "from_epoch");
    const char *by = json_is_true(json_object_get(change, "by_guardian")) ? ", by a guardian" : "";
    char when[CR_CLI_TIME_BYTES];
    if (organisation[0] != 0) printf("enrolled by %s\n", organisation);
    if (recovery[0] != 0) printf("recovery    %s\n", recovery);
    if (json_is_true(json_object_get(account, "locked")))
        printf("locked      until it has a new key\n");
    if (json_object_get(change, "key") != NULL)
        printf("change      a new key from epoch %" PRIu64 "%s\n", epoch, by);
    if (next[0] != 0) {
        (void)cr_cli_time(cr_client_number(change, "recovery_from_ms"), when);
        printf("change      recovery %s from epoch %" PRIu64 "%s%s%s\n",
               strcmp(next, cr_client_text(account, "id")) == 0 ? "none" : next, epoch,
               when[0] != 0 ? ", not before " : "", when, by);
    }
    if (cr_cli_time(cr_client_number(account, "may_leave_from_ms"), when)[0] != 0)
        printf("notice      it may leave its organisation from %s on\n", when);
}

static void print_account(const json_t *account)
{
    printf("account     %s\n", cr_client_text(account, "id"));
    if (json_object_get(account, "members") != NULL)
        print_rule(account);
    else
        printf("algorithm   %s\n", cr_client_text(account, "algorithm"));
    printf("balance     %" PRIu64 "\nregistered  commit %" PRIu64 "\n",
           cr_client_number(account, "balance"), cr_client_number(account, "registered_at"));
    print_keys(account);
}

int cr_cli_account(const struct cr_command *command, int words, char **word)
{
    static struct cr_query query;
    const struct cr_option more[] = {
        {.name = "key",
         .kind = CR_OPTION_TEXT,
         .value = "FILE",
         .out = &query.key,
         .meaning = "the account of this key"},
    };
    int code = cr_cli_open_query(command, words, word, &query, more, CR_COUNT_OF(more), 1);
    if (code >= 0) return code;
    char path[32 + 2 * CR_HASH_BYTES] = "/v1/accounts/";
    char *hex = path + strlen(path);
    if ((query.words.count == 1) == (query.key != NULL)) {
        return cr_cli_fail(CR_EXIT_USAGE, "name one account: by ID or by --key FILE");
    }
    struct cr_hash id;
    if (query.key != NULL) {
        struct cr_public_key key;
        code = cr_cli_public_key_load(query.key, &key);
        if (code != CR_EXIT_OK) return code;
        id = cr_public_key_account(&key);
    } else {
        code = cr_cli_account_of(query.words.list[0], &id);
        if (code != CR_EXIT_OK) return CR_EXIT_USAGE;
    }
    cr_hex_encode(id.bytes, sizeof id.bytes, hex);
    return cr_cli_show(&query.urls, path, query.json, print_account);
}

/* ---- commits ---- */

enum { LIMIT_MAX = 1000, NEWER_MAX = 500 };

int cr_cli_commits(const struct cr_command *command, int words, char **word)
{
    static struct cr_query query;
    query.limit = 20;
    const struct cr_option more[] = {
        {.name = "from",
         .kind = CR_OPTION_NUMBER,
         .value = "N",
         .out = &query.from,
         .meaning = "first commit; default: the newest ones",
         .least = 1,
         .most = INT64_MAX},
        {.name = "limit",
         .kind = CR_OPTION_NUMBER,
         .value = "N",
         .out = &query.limit,
         .meaning = "how many; default 20",
         .least = 1,
         .most = LIMIT_MAX},
    };
    int code = cr_cli_open_query(command, words, word, &query, more, CR_COUNT_OF(more), 0);
    if (code >= 0) return code;
    uint64_t asked = query.limit;
    if (query.from == 0) {
        struct cr_client_chain chain;
        code = cr_cli_chain(&query.urls, &chain);
        if (code != CR_EXIT_OK) return code;
        query.from = chain.commit_index > query.limit ? chain.commit_index - query.limit + 1 : 1;
        query.from = cr_max(query.from, chain.first_commit);
        /* The status is up to half a second old, so there may be newer commits. */
        asked = query.limit + NEWER_MAX < LIMIT_MAX ? query.limit + NEWER_MAX : LIMIT_MAX;
    }
    char path[96];
    (void)snprintf(path, sizeof path, "/v1/commits?from=%" PRIu64 "&limit=%" PRIu64, query.from,
                   asked);
    json_t *answer = NULL;
    code = cr_cli_get_json(&query.urls, path, &answer);
    if (code != CR_EXIT_OK) return code;
    json_t *commits = json_object_get(answer, "commits");
    while (json_array_size(commits) > query.limit)
        (void)json_array_remove(commits, 0);
    if (query.json) {
        cr_cli_print_json(answer);
        return CR_EXIT_OK;
    }
    printf("%10s %10s %6s  %s\n", "commit", "round", "txs", "digest");
    for (size_t i = 0; i < json_array_size(commits); i++) {
        const json_t *commit = json_array_get(commits, i);
        printf("%10" PRIu64 " %10" PRIu64 " %6" PRIu64 "  %s\n", cr_client_number(commit, "index"),
               cr_client_number(commit, "leader_round"), cr_client_number(commit, "transactions"),
               cr_client_text(commit, "digest"));
    }
    json_decref(answer);
    return CR_EXIT_OK;
}

/* ---- offences ---- */

static void print_offences(const json_t *answer)
{
    const json_t *offences = json_object_get(answer, "offences");
    printf("%-12s %-12s %6s %10s %10s  %-33s %12s\n", "validator", "conflict", "epoch", "round",
           "commit", "vertices", "charged");
    for (size_t i = 0; i < json_array_size(offences); i++) {
        const json_t *offence = json_array_get(offences, i);
        const json_t *vertices = json_object_get(offence, "vertices");
        printf("%-12s %-12s %6" PRIu64 " %10" PRIu64 " %10" PRIu64 "  %.16s %.16s %12" PRIu64 "\n",
               cr_client_text(offence, "validator"), cr_client_text(offence, "conflict"),
               cr_client_number(offence, "epoch"), cr_client_number(offence, "round"),
               cr_client_number(offence, "commit_index"),
               json_string_value(json_array_get(vertices, 0)),
               json_string_value(json_array_get(vertices, 1)),
               cr_client_number(offence, "charged"));
    }
}

int cr_cli_offences(const struct cr_command *command, int words, char **word)
{
    static struct cr_query query;
    const int code = cr_cli_open_query(command, words, word, &query, NULL, 0, 0);
    return code >= 0 ? code : cr_cli_show(&query.urls, "/v1/offences", query.json, print_offences);
}

/* ---- tx status ---- */

int cr_cli_tx_status(const struct cr_command *command, int words, char **word)
{
    static struct cr_query query;
    int code = cr_cli_open_query(command, words, word, &query, NULL, 0, 1);
    if (code >= 0) return code;
    const char *id = query.words.list[0];
    if (!cr_cli_is_id(id)) {
        return cr_cli_fail(CR_EXIT_USAGE, "'%s' is not a transaction id of 64 hexadecimal digits",
                           id);
    }
    char path[32 + 2 * CR_HASH_BYTES];
    (void)snprintf(path, sizeof path, "/v1/transactions/%.64s", id);
    json_t *tx = NULL;
    code = cr_cli_get_json(&query.urls, path, &tx);
    if (code != CR_EXIT_OK) return code;
    const char *state = cr_client_text(tx, "state"), *result = cr_client_text(tx, "result");
    if (strcmp(state, "unknown") == 0) code = CR_EXIT_NOT_FOUND;
    if (strcmp(state, "rejected") == 0 || strcmp(state, "expired") == 0) code = CR_EXIT_FAILED;
    if (strcmp(state, "final") == 0 && strcmp(result, "ok") != 0) code = CR_EXIT_FAILED;
    if (query.json) {
        cr_cli_print_json(tx);
        return code;
    }
    printf("%s", state);
    if (result[0] != 0) printf("  result=%s", result);
    if (json_object_get(tx, "commit_index") != NULL) {
        printf("  commit=%" PRIu64 " pos=%" PRIu64, cr_client_number(tx, "commit_index"),
               cr_client_number(tx, "position"));
    }
    putchar('\n');
    cr_tx_print_operations(tx);
    json_decref(tx);
    return code;
}
