/* SPDX-License-Identifier: Apache-2.0 */
/* creto get, creto account show, creto commit list, creto offence list */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/text.h"
#include "cli/account_word.h"
#include "cli/query/query.h"
#include "cli/signer.h"
#include "client/older.h"

static int find_contract(struct cr_query *query)
{
    json_t *contract;
    const int code = cr_cli_contract_find(&query->urls, query->contract, &contract);
    json_decref(contract);
    return code == CR_EXIT_OK ? cr_cli_contract_id(query->contract, query->contract_id) : code;
}

int cr_cli_open_query(const struct cr_command *command, int words, char **word,
                      struct cr_query *query, const struct cr_option *more, size_t more_count)
{
    const struct cr_option shared[] = {CR_OPT_JSON(&query->json), CR_OPT_NODES(&query->nodes)};
    struct cr_option list[40];
    CR_ASSERT(more_count + CR_COUNT_OF(shared) <= CR_COUNT_OF(list));
    for (size_t i = 0; i < more_count; i++)
        list[i] = more[i];
    memcpy(list + more_count, shared, sizeof shared);
    int code = cr_options_read(command, words, word, list, more_count + CR_COUNT_OF(shared),
                               &query->words);
    if (code >= 0) return code;
    code = cr_cli_urls(&query->nodes, &query->urls);
    if (code == CR_EXIT_OK && query->contract != NULL) code = find_contract(query);
    if (code == CR_EXIT_OK && query->writer != NULL)
        code = cr_cli_account_hex(query->writer, query->writer_id);
    if (code == CR_EXIT_OK)
        code = cr_cli_collection_open_to_read(&query->urls, &query->seal, &query->collection);
    return code == CR_EXIT_OK ? -1 : code;
}

bool cr_cli_is_id(const char *text)
{
    uint8_t bytes[CR_HASH_BYTES];
    return cr_hex_decode(text, strlen(text), bytes, sizeof bytes) == CR_OK;
}

/* ---- get ---- */

static bool is_plain(const json_t *value)
{
    const char *text = json_string_value(value);
    for (size_t at = 0, bytes; at < json_string_length(value); at += bytes) {
        bytes = text[at] == '\n' || text[at] == '\t' ? 1 : cr_text_visible(text + at);
        if (bytes == 0) return false;
    }
    return text != NULL;
}

void cr_cli_print_value(const json_t *value)
{
    if (!is_plain(value) && isatty(STDOUT_FILENO)) {
        (void)cr_print_quoted(value);
        putchar('\n');
        return;
    }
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

/* A sealed record may come from a receipt, which has no writer. But its sender is proven. */
const char *cr_cli_writer_of(const json_t *record)
{
    return cr_client_text(record, json_object_get(record, "sender") ? "sender" : "writer");
}

static void print_details(const json_t *record)
{
    if (json_object_get(record, "sender") != NULL)
        printf("sender   %s\n", cr_network_account(cr_client_text(record, "sender")).text);
    printf("owner    %s\nversion  %" PRIu64 "\nwritten  in %s\nvalue    ",
           cr_network_account(cr_client_text(record, "owner")).text,
           cr_client_number(record, "version"), cr_network_commit(record, "version").text);
    (void)cr_print_quoted(json_object_get(record, "value"));
    const char *writer = cr_cli_writer_of(record);
    printf("\nwriter   %s\n", writer[0] != 0 ? cr_network_account(writer).text : "unknown");
}

bool cr_cli_read_key(const struct cr_query *query, struct cr_record_key *out)
{
    out->count = 0;
    if (query->words.count > 0 && !cr_record_key_read(query->words.list[0], query->hex, out))
        return false;
    if (query->contract == NULL) return true;
    if (out->count > sizeof out->bytes - CR_CONTRACT_PREFIX_BYTES) {
        (void)cr_cli_fail(CR_EXIT_USAGE, "the key of a contract has 1 to %zu bytes",
                          sizeof out->bytes - CR_CONTRACT_PREFIX_BYTES);
        return false;
    }
    memmove(out->bytes + CR_CONTRACT_PREFIX_BYTES, out->bytes, out->count);
    memcpy(out->bytes, query->contract_id, CR_CONTRACT_PREFIX_BYTES - 1);
    out->bytes[CR_CONTRACT_PREFIX_BYTES - 1] = '/';
    out->count += CR_CONTRACT_PREFIX_BYTES;
    return true;
}

bool cr_cli_add_key(const struct cr_query *query, char *path, size_t path_bytes)
{
    struct cr_record_key key;
    if (!cr_cli_read_key(query, &key)) return false;
    cr_record_key_add(&key, path, path_bytes);
    return true;
}

int cr_cli_check_owner(const struct cr_query *query, const char *owner)
{
    if (query->contract == NULL || strcmp(owner, query->contract_id) == 0) return CR_EXIT_OK;
    return cr_cli_fail(CR_EXIT_VERIFICATION,
                       "the record belongs to '%s', so the contract has not written it", owner);
}

int cr_cli_match_writer(const struct cr_query *query, const json_t *record, bool *matches)
{
    const char *writer = cr_cli_writer_of(record);
    *matches = query->writer == NULL || strcasecmp(writer, query->writer_id) == 0;
    if (*matches || writer[0] != 0) return CR_EXIT_OK;
    char why[CR_WHY_BYTES];
    return cr_cli_fail(
        CR_EXIT_UNKNOWN, "the writer of version %" PRIu64 " is not known; %s that have its history",
        cr_client_number(record, "version"), cr_older_refusal("/v1/state?writer", "--writer", why));
}

static int check_writer(const struct cr_query *query, const json_t *record)
{
    bool matches;
    const int code = cr_cli_match_writer(query, record, &matches);
    if (code != CR_EXIT_OK || matches) return code;
    return cr_cli_fail(CR_EXIT_VERIFICATION, "the value was written by %s, not by %s",
                       cr_network_account(cr_cli_writer_of(record)).text, query->writer);
}

int cr_cli_open_answer(struct cr_query *query, json_t *answer)
{
    if (query->collection == NULL) return CR_EXIT_OK;
    return cr_cli_collection_check(
        query->collection, cr_seal_open_answer(query->collection, answer, &query->unreadable));
}

struct cr_unreadable cr_cli_unreadable(const json_t *item)
{
    const char *sender = cr_client_text(item, "sender");
    struct cr_unreadable out;
    (void)snprintf(out.text, sizeof out.text, "unreadable: %s%s%s",
                   cr_client_text(item, "unreadable"), sender[0] ? "; sent by account " : "",
                   sender);
    return out;
}

/* With --trust, the present record comes from its receipt. */
static int read_record(struct cr_query *query, const char *path, json_t **out)
{
    static struct cr_trust trust;
    const bool is_proven = query->seal.trust != NULL && query->at == NULL;
    struct cr_read read;
    int code = CR_EXIT_OK;
    if (is_proven && !cr_cli_trust_load(query->seal.trust, true, &trust, &code)) return code;
    if (!is_proven && query->collection == NULL) cr_options_warn_unused("trust", "with --at");
    const struct cr_question *question =
        CR_GET(path, .trust = is_proven ? &trust : NULL, .ignores_times = query->shows_only_value);
    if (cr_cli_read(&query->urls, question, &read) != CR_FOUND) return cr_cli_read_failure(&read);
    *out = cr_read_take(&read);
    return CR_EXIT_OK;
}

int cr_cli_fetch_record(struct cr_query *query, json_t **out)
{
    char path[3 * CR_STATE_KEY_BYTES_MAX + 64] = "/v1/state/";
    struct cr_record_key key;
    *out = NULL;
    if (!cr_cli_read_key(query, &key)) return CR_EXIT_USAGE;
    cr_record_key_add(&key, path, sizeof path - 32);
    struct cr_collection *collection = query->collection;
    const struct cr_state_value name = {key.bytes, (uint32_t)key.count};
    if (collection != NULL && query->at == NULL)
        return cr_cli_collection_check(collection, cr_seal_fetch(collection, name, out));
    int code = cr_cli_add_at(query, '?', path, sizeof path);
    if (code == CR_EXIT_OK && collection != NULL)
        code = cr_cli_collection_check(collection, cr_seal_check_record(collection, name, 0));
    if (code == CR_EXIT_OK) code = read_record(query, path, out);
    if (code == CR_EXIT_OK && query->at != NULL && json_object_get(*out, "at") == NULL) {
        code = cr_cli_fail(CR_EXIT_FAILED, "this node has version 0.1 and knows only the newest "
                                           "value: name another one with --api");
    }
    return code == CR_EXIT_OK ? cr_cli_check_owner(query, cr_client_text(*out, "owner")) : code;
}

static int run_get(const struct cr_command *command, int words, char **word)
{
    static struct cr_query query;
    bool details = false;
    const struct cr_option more[] = {
        CR_OPT_AT(&query),
        CR_OPT_SWITCH("details", &details, "also print the owner, writer, version and time",
                      .overridden_by = "json"),
        CR_OPT_WRITER(&query, "fail unless this account has written the value"),
        CR_OPT_HEX(&query.hex),
        CR_OPT_CONTRACT(&query),
        CR_OPT_SEAL(&query.seal),
        CR_OPT_IDENTITY(&query.seal),
        CR_OPT_TRUST(&query.seal.trust),
        CR_OPT_UNPROVEN(&query.seal),
    };
    int code = cr_cli_open_query(command, words, word, &query, more, CR_COUNT_OF(more));
    if (code >= 0) return code;
    json_t *record;
    query.shows_only_value = !query.json && !details;
    code = cr_cli_fetch_record(&query, &record);
    if (code == CR_EXIT_OK) code = cr_cli_open_answer(&query, record);
    if (code == CR_EXIT_OK && query.collection != NULL && !json_object_get(record, "value"))
        code = cr_cli_fail(CR_EXIT_VERIFICATION, "the value is %s", cr_cli_unreadable(record).text);
    if (code == CR_EXIT_OK) code = check_writer(&query, record);
    if (code == CR_EXIT_OK && query.json)
        cr_cli_print_json(json_incref(record));
    else if (code == CR_EXIT_OK && details)
        print_details(record);
    else if (code == CR_EXIT_OK)
        cr_cli_print_value(json_object_get(record, "value"));
    json_decref(record);
    return code;
}

/* ---- account ---- */

static void print_rule(const json_t *group)
{
    const json_t *members = json_object_get(group, "members");
    printf("threshold   %" PRIu64 "\n", cr_client_number(group, "threshold"));
    for (size_t i = 0; i < json_array_size(members); i++) {
        const json_t *member = json_array_get(members, i);
        printf("member      %s  weight %" PRIu64 "%s\n",
               cr_network_account(cr_client_text(member, "account")).text,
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
    char when[CR_UTC_TIME_BYTES];
    if (organisation[0] != 0) printf("enrolled by %s\n", cr_network_id(organisation).text);
    if (recovery[0] != 0) printf("recovery    %s\n", cr_network_id(recovery).text);
    if (json_is_true(json_object_get(account, "locked")))
        printf("locked      until it has a new key\n");
    if (json_object_get(change, "key") != NULL)
        printf("change      a new key from %s%s\n", cr_network_future_epoch(epoch).text, by);
    if (next[0] != 0) {
        printf("change      recovery %s %s%s\n",
               strcmp(next, cr_client_text(account, "id")) == 0 ? "none" : cr_network_id(next).text,
               cr_network_from(change, "from_epoch", "recovery_from_ms").text, by);
    }
    if (cr_utc_time(cr_client_number(account, "may_leave_from_ms"), when)[0] != 0)
        printf("notice      it may leave its organisation from %s on\n", when);
}

static void print_account(const json_t *account)
{
    printf("account     %s\n", cr_network_account(cr_client_text(account, "id")).text);
    if (json_object_get(account, "members") != NULL)
        print_rule(account);
    else if (json_is_true(json_object_get(account, "contract")))
        printf("contract    yes; 'creto contract show' has its code and owner\n");
    else
        printf("algorithm   %s\n", cr_client_text(account, "algorithm"));
    printf("balance     %s\nregistered  %s\n", cr_network_money(account, "balance").text,
           cr_network_commit(account, "registered_at").text);
    print_keys(account);
}

static int run_account(const struct cr_command *command, int words, char **word)
{
    static struct cr_query query;
    const struct cr_option more[] = {
        CR_OPT_TEXT("key", "FILE", &query.key, "show this key's account; default: the signing key"),
    };
    int code = cr_cli_open_query(command, words, word, &query, more, CR_COUNT_OF(more));
    if (code >= 0) return code;
    char path[32 + 2 * CR_HASH_BYTES] = "/v1/accounts/";
    const bool is_named = query.words.count == 1;
    if (is_named && query.key != NULL)
        return cr_cli_fail(CR_EXIT_USAGE, "name one account: by ID or by --key FILE");
    const char *key = is_named ? NULL : cr_cli_signer(query.key, &query.nodes, NULL);
    if (!is_named && key == NULL) return CR_EXIT_USAGE;
    code = cr_cli_account_hex(is_named ? query.words.list[0] : key, path + strlen(path));
    if (code != CR_EXIT_OK) return is_named ? CR_EXIT_USAGE : code;
    return cr_cli_show(&query.urls, path, query.json, print_account);
}

/* ---- commits ---- */

enum { LIMIT_MAX = 1000, NEWER_MAX = 500 };

static int run_commits(const struct cr_command *command, int words, char **word)
{
    static struct cr_query query;
    query.limit = 20;
    const struct cr_option more[] = {
        CR_OPT_NUMBER("from", "N", &query.from, 1, INT64_MAX,
                      "first commit; default: the newest ones"),
        CR_OPT_NUMBER("limit", "N", &query.limit, 1, LIMIT_MAX, "number of commits; default 20"),
    };
    int code = cr_cli_open_query(command, words, word, &query, more, CR_COUNT_OF(more));
    if (code >= 0) return code;
    uint64_t asked = query.limit;
    if (query.from == 0) {
        struct cr_client_chain chain;
        struct cr_read read;
        if (cr_network_read_history(query.urls.client, &chain, &read) != CR_OK)
            return cr_cli_read_failure(&read);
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
    printf("%10s %10s %6s  %-64s  %s\n", "commit", "round", "txs", "digest", "time");
    for (size_t i = 0; i < json_array_size(commits); i++) {
        const json_t *commit = json_array_get(commits, i);
        char when[CR_UTC_TIME_BYTES], round[24] = "-"; /* the history has no rounds */
        if (json_object_get(commit, "leader_round"))
            (void)snprintf(round, sizeof round, "%" PRIu64,
                           cr_client_number(commit, "leader_round"));
        printf("%10" PRIu64 " %10s %6" PRIu64 "  %s  %s\n", cr_client_number(commit, "index"),
               round, cr_client_number(commit, "transactions"), cr_client_text(commit, "digest"),
               cr_utc_time(cr_client_number(commit, "timestamp_ms"), when));
    }
    json_decref(answer);
    return CR_EXIT_OK;
}

/* ---- offences ---- */

static void print_offences(const json_t *answer)
{
    char when[CR_UTC_TIME_BYTES];
    const json_t *offences = json_object_get(answer, "offences");
    printf("%-12s %-12s %6s %10s %10s  %-33s %12s  %s\n", "validator", "conflict", "epoch", "round",
           "commit", "vertices", "charged", "time");
    for (size_t i = 0; i < json_array_size(offences); i++) {
        const json_t *offence = json_array_get(offences, i);
        const json_t *vertices = json_object_get(offence, "vertices");
        printf(
            "%-12s %-12s %6" PRIu64 " %10" PRIu64 " %10" PRIu64 "  %.16s %.16s %12s  %s\n",
            cr_client_text(offence, "validator"), cr_client_text(offence, "conflict"),
            cr_client_number(offence, "epoch"), cr_client_number(offence, "round"),
            cr_client_number(offence, "commit_index"), cr_client_word(json_array_get(vertices, 0)),
            cr_client_word(json_array_get(vertices, 1)), cr_network_money(offence, "charged").text,
            cr_utc_time(cr_client_number(offence, "timestamp_ms"), when));
    }
}

static int run_offences(const struct cr_command *command, int words, char **word)
{
    static struct cr_query query;
    const int code = cr_cli_open_query(command, words, word, &query, NULL, 0);
    return code >= 0 ? code : cr_cli_show(&query.urls, "/v1/offences", query.json, print_offences);
}

const struct cr_command cr_query_commands[] = {
    {"get", "KEY", run_get, "Print the value of a record",
     "  $ creto get invoice/42\n"
     "  $ creto get invoice/42 --at 118\n",
     "record get"},
    {"account show", "[ACCOUNT]", run_account, "Show the balance, keys or members of an account",
     "  $ creto account show client.key\n", "account"},
    {"commit list", "", run_commits, "List commits, the newest last",
     "  $ creto commit list --limit 5\n", "commits"},
    {"offence list", "", run_offences, "List the validators that are proven to have equivocated",
     "  $ creto offence list --api http://127.0.0.1:7080\n", "offences"},
    {0},
};
