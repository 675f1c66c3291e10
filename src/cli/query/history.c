/* SPDX-License-Identifier: Apache-2.0 */
/* creto history, creto list, creto tx list */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "cli/account_word.h"
#include "cli/query/query.h"

enum { PAGE_MAX = 1000, PATH_MAX_BYTES = 8192, VALUE_COLUMNS = 16 };

struct cr_option cr_cli_limit_option(struct cr_query *query)
{
    return (struct cr_option)CR_OPT_NUMBER("limit", "N", &query->limit, 1, INT64_MAX,
                                           "how many at most; default: all");
}

int cr_cli_print_pages(struct cr_query *query, const char *path, const char *list,
                       void (*print)(const json_t *item))
{
    static char page[PATH_MAX_BYTES];
    char next[PATH_MAX_BYTES / 2] = "";
    uint64_t left = query->limit;
    do {
        json_t *answer = NULL;
        /* A cursor takes the place of the other parameters. */
        const int path_count = (int)(next[0] != 0 ? strcspn(path, "?") : strlen(path));
        (void)snprintf(page, sizeof page, "%.*s%climit=%" PRIu64 "%s%s", path_count, path,
                       memchr(path, '?', (size_t)path_count) != NULL ? '&' : '?',
                       left < PAGE_MAX ? left : PAGE_MAX, next[0] != 0 ? "&cursor=" : "", next);
        const int code = cr_cli_get_json(&query->urls, page, &answer);
        if (code != CR_EXIT_OK) return code;
        const json_t *items = json_object_get(answer, list);
        for (size_t i = 0; i < json_array_size(items); i++, left--) {
            json_t *item = json_array_get(items, i);
            if (query->json)
                cr_cli_print_json(json_incref(item));
            else
                print(item);
        }
        (void)snprintf(next, sizeof next, "%s", cr_client_text(answer, "next"));
        const uint64_t first = cr_client_number(answer, "first_commit");
        if (next[0] == 0 && first > 1) {
            fprintf(stderr,
                    "creto: the history of this node begins with commit %" PRIu64
                    "; an archive node may have more\n",
                    first);
        }
        json_decref(answer);
    } while (next[0] != 0 && left > 0);
    return CR_EXIT_OK;
}

static void print_version(const json_t *version)
{
    char when[CR_UTC_TIME_BYTES];
    int width;
    printf("%10" PRIu64 "  %s  ", cr_client_number(version, "version"),
           cr_client_text(version, "transaction"));
    if (json_is_true(json_object_get(version, "deleted")))
        width = printf("deleted");
    else if (json_is_true(json_object_get(version, "given")))
        width = printf("given to %s", cr_client_text(version, "owner"));
    else
        width = (int)cr_print_quoted(json_object_get(version, "value"));
    printf("%*s  %s\n", width < VALUE_COLUMNS ? VALUE_COLUMNS - width : 0, "",
           cr_utc_time(cr_client_number(version, "timestamp_ms"), when));
}

static int run_history(const struct cr_command *command, int words, char **word)
{
    static struct cr_query query;
    query.limit = INT64_MAX;
    const struct cr_option more[] = {cr_cli_limit_option(&query), CR_OPT_HEX(&query.hex)};
    const int code = cr_cli_open_query(command, words, word, &query, more, CR_COUNT_OF(more));
    if (code >= 0) return code;
    char path[3 * CR_STATE_KEY_BYTES_MAX + 32] = "/v1/history/";
    if (!cr_cli_add_key(&query, path, sizeof path)) return CR_EXIT_USAGE;
    return cr_cli_print_pages(&query, path, "versions", print_version);
}

/* ---- list ---- */

static void print_record(const json_t *record)
{
    (void)cr_print_quoted(json_object_get(record, "key"));
    printf("  ");
    if (json_is_true(json_object_get(record, "pruned")))
        printf("(changed meanwhile; the earlier value is pruned)");
    else
        (void)cr_print_quoted(json_object_get(record, "value"));
    putchar('\n');
}

static int run_list(const struct cr_command *command, int words, char **word)
{
    static struct cr_query query;
    query.limit = INT64_MAX;
    const struct cr_option more[] = {
        cr_cli_limit_option(&query),
        CR_OPT_TEXT("owner", "ACCOUNT", &query.owner, "only records of this account")};
    const int code = cr_cli_open_query(command, words, word, &query, more, CR_COUNT_OF(more));
    if (code >= 0) return code;
    char path[3 * CR_STATE_KEY_BYTES_MAX + 2 * CR_HASH_BYTES + 64] = "/v1/state?prefix=";
    char owner[2 * CR_HASH_BYTES + 1];
    if (query.words.count == 1 &&
        !cr_cli_add_key(&query, path, sizeof path - (size_t)2 * CR_HASH_BYTES - 16))
        return CR_EXIT_USAGE;
    if (query.owner != NULL && cr_cli_account_hex(query.owner, owner) != CR_EXIT_OK)
        return CR_EXIT_USAGE;
    const size_t end = strlen(path);
    if (query.owner != NULL) (void)snprintf(path + end, sizeof path - end, "&owner=%s", owner);
    return cr_cli_print_pages(&query, path, "records", print_record);
}

/* ---- tx list ---- */

static void print_tx(const json_t *tx)
{
    char when[CR_UTC_TIME_BYTES];
    printf("%10" PRIu64 " %6" PRIu64 "  %s  %s  %s\n", cr_client_number(tx, "commit_index"),
           cr_client_number(tx, "position"), cr_client_text(tx, "id"), cr_client_text(tx, "result"),
           cr_utc_time(cr_client_number(tx, "timestamp_ms"), when));
}

static int run_tx_list(const struct cr_command *command, int words, char **word)
{
    static struct cr_query query;
    query.limit = INT64_MAX;
    const struct cr_option more[] = {cr_cli_limit_option(&query)};
    const int code = cr_cli_open_query(command, words, word, &query, more, CR_COUNT_OF(more));
    if (code >= 0) return code;
    char path[2 * CR_HASH_BYTES + 64], account[2 * CR_HASH_BYTES + 1];
    if (cr_cli_account_hex(query.words.list[0], account) != CR_EXIT_OK) return CR_EXIT_USAGE;
    (void)snprintf(path, sizeof path, "/v1/accounts/%.64s/transactions", account);
    return cr_cli_print_pages(&query, path, "transactions", print_tx);
}

const struct cr_command cr_history_commands[] = {
    {"tx list", "ACCOUNT", run_tx_list,
     "List what an account has signed or received, the newest first",
     "  $ creto tx list fc6a... --limit 10\n", NULL},
    {"list", "[PREFIX]", run_list, "List the records whose keys begin with PREFIX",
     "  $ creto list invoice/ --owner fc6a...\n", "record list"},
    {"history", "KEY", run_history, "List the versions of a record, the newest first",
     "  $ creto history invoice/42 --limit 10\n", "record history"},
    {0},
};
