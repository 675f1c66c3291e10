/* SPDX-License-Identifier: Apache-2.0 */
/* creto history, creto list, creto tx list */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cli/query/query.h"

enum { PAGE_MAX = 1000, PATH_MAX_BYTES = 8192 };

struct cr_option cr_cli_limit_option(struct cr_query *query)
{
    return (struct cr_option){.name = "limit",
                              .kind = CR_OPTION_NUMBER,
                              .value = "N",
                              .out = &query->limit,
                              .meaning = "how many at most; default: all",
                              .least = 1,
                              .most = INT64_MAX};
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

/* In quotation marks, with line breaks and other special characters as in JSON. */
static void print_text(const json_t *text)
{
    char *quoted = json_dumps(text, JSON_ENCODE_ANY | JSON_COMPACT);
    for (const char *at = quoted; at != NULL && *at != 0; at++) {
        if (*at == 0x7f)
            printf("\\u007f");
        else if ((unsigned char)at[0] == 0xc2 && (unsigned char)at[1] < 0xa0)
            printf("\\u%04x", (unsigned char)*++at); /* U+0080 to U+009F: terminals obey them */
        else
            putchar(*at);
    }
    free(quoted);
}

static void print_version(const json_t *version)
{
    printf("%10" PRIu64 "  %-16.16s  ", cr_client_number(version, "version"),
           cr_client_text(version, "transaction"));
    if (json_is_true(json_object_get(version, "deleted")))
        printf("deleted");
    else if (json_is_true(json_object_get(version, "given")))
        printf("given to %s", cr_client_text(version, "owner"));
    else
        print_text(json_object_get(version, "value"));
    putchar('\n');
}

int cr_cli_history(const struct cr_command *command, int words, char **word)
{
    static struct cr_query query;
    query.limit = INT64_MAX;
    const struct cr_option more[] = {cr_cli_limit_option(&query)};
    const int code = cr_cli_open_query(command, words, word, &query, more, CR_COUNT_OF(more), 1);
    if (code >= 0) return code;
    char path[3 * CR_STATE_KEY_BYTES_MAX + 32] = "/v1/history/";
    if (!cr_cli_add_key(query.words.list[0], path, sizeof path)) return CR_EXIT_USAGE;
    return cr_cli_print_pages(&query, path, "versions", print_version);
}

/* ---- list ---- */

static void print_record(const json_t *record)
{
    print_text(json_object_get(record, "key"));
    printf("  ");
    if (json_is_true(json_object_get(record, "pruned")))
        printf("(changed meanwhile; the earlier value is pruned)");
    else
        print_text(json_object_get(record, "value"));
    putchar('\n');
}

int cr_cli_list(const struct cr_command *command, int words, char **word)
{
    static struct cr_query query;
    query.limit = INT64_MAX;
    const struct cr_option more[] = {cr_cli_limit_option(&query),
                                     {.name = "owner",
                                      .kind = CR_OPTION_TEXT,
                                      .value = "ID",
                                      .out = &query.owner,
                                      .meaning = "only records of this account"}};
    const int code = cr_cli_open_query(command, words, word, &query, more, CR_COUNT_OF(more), 1);
    if (code >= 0) return code;
    char path[3 * CR_STATE_KEY_BYTES_MAX + 2 * CR_HASH_BYTES + 64] = "/v1/state?prefix=";
    if (query.words.count == 1 &&
        !cr_cli_add_key(query.words.list[0], path, sizeof path - (size_t)2 * CR_HASH_BYTES - 16))
        return CR_EXIT_USAGE;
    if (query.owner != NULL && !cr_cli_is_id(query.owner))
        return cr_cli_fail(CR_EXIT_USAGE, "'%s' is not an account id of 64 hexadecimal digits",
                           query.owner);
    const size_t end = strlen(path);
    if (query.owner != NULL)
        (void)snprintf(path + end, sizeof path - end, "&owner=%.64s", query.owner);
    return cr_cli_print_pages(&query, path, "records", print_record);
}

/* ---- tx list ---- */

static void print_tx(const json_t *tx)
{
    printf("%10" PRIu64 " %6" PRIu64 "  %s  %s\n", cr_client_number(tx, "commit_index"),
           cr_client_number(tx, "position"), cr_client_text(tx, "id"),
           cr_client_text(tx, "result"));
}

int cr_cli_tx_list(const struct cr_command *command, int words, char **word)
{
    static struct cr_query query;
    query.limit = INT64_MAX;
    const struct cr_option more[] = {cr_cli_limit_option(&query)};
    const int code = cr_cli_open_query(command, words, word, &query, more, CR_COUNT_OF(more), 1);
    if (code >= 0) return code;
    char path[2 * CR_HASH_BYTES + 64];
    const char *account = query.words.list[0];
    if (!cr_cli_is_id(account))
        return cr_cli_fail(CR_EXIT_USAGE, "'%s' is not an account id of 64 hexadecimal digits",
                           account);
    (void)snprintf(path, sizeof path, "/v1/accounts/%.64s/transactions", account);
    return cr_cli_print_pages(&query, path, "transactions", print_tx);
}
