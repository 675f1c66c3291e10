/* SPDX-License-Identifier: Apache-2.0 */
/* query.h: what the commands share that ask a node and change nothing. */
#ifndef CR_CLI_QUERY_QUERY_H
#define CR_CLI_QUERY_QUERY_H

#include "cli/requests.h"

struct cr_query {
    struct cr_words words;
    struct cr_urls urls;
    const char *api, *key, *owner;
    uint64_t from, limit, at;
    bool json;
};

/* Reads --api, --json and `count` more options. -1: go on; else the exit code. */
int cr_cli_open_query(const struct cr_command *command, int words, char **word,
                      struct cr_query *query, const struct cr_option *more, uint32_t more_count,
                      uint32_t words_most);
/* 64 hexadecimal digits. */
bool cr_cli_is_id(const char *text);
/* Adds a key to a path, percent-encoded. False: it has no valid length; printed a failure. */
bool cr_cli_add_key(const char *key, char *path, size_t path_bytes);

/* ---- lists (history.c) ---- */
struct cr_option cr_cli_limit_option(struct cr_query *query);
/* Prints up to query->limit items of the member `list`, page by page. Returns the exit code. */
int cr_cli_print_pages(struct cr_query *query, const char *path, const char *list,
                       void (*print)(const json_t *item));

#endif
