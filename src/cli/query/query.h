/* SPDX-License-Identifier: Apache-2.0 */
/* query.h: what the commands share that ask a node and change nothing. */
#ifndef CR_CLI_QUERY_QUERY_H
#define CR_CLI_QUERY_QUERY_H

#include "cli/record_word.h"
#include "cli/requests.h"

struct cr_query {
    struct cr_words words;
    struct cr_urls urls;
    struct cr_nodes nodes;
    const char *key, *owner;
    uint64_t from, limit, at;
    bool json, hex;
};

/* Reads the options in `more`, --json and those that name nodes. -1: go on; else the exit code. */
int cr_cli_open_query(const struct cr_command *command, int words, char **word,
                      struct cr_query *query, const struct cr_option *more, size_t more_count);
/* 64 hexadecimal digits. */
bool cr_cli_is_id(const char *text);
/* Adds the first word to a path, as a key. False: it is none; printed a failure. */
bool cr_cli_add_key(const struct cr_query *query, char *path, size_t path_bytes);

/* ---- operations.c ---- */
/* The "mode" and "operations" of a transaction or proposal. `results`: a label for each, or
 * NULL. */
void cr_cli_print_operations(const json_t *tx, const json_t *results);

/* ---- lists (history.c) ---- */
struct cr_option cr_cli_limit_option(struct cr_query *query);
/* Prints up to query->limit items of the member `list`, page by page. Returns the exit code. */
int cr_cli_print_pages(struct cr_query *query, const char *path, const char *list,
                       void (*print)(const json_t *item));

#endif
