/* SPDX-License-Identifier: Apache-2.0 */
/* network.h: what makes ids and numbers readable: names, decimals, dates. The nodes of cr_cli_urls
 * are asked when it is first needed. If the command has none, or they do not answer, the id or
 * number stands alone. */
#ifndef CR_CLI_NETWORK_H
#define CR_CLI_NETWORK_H

#include "client/ask.h"

/* The nodes of a command. Their client lasts until the program ends. */
struct cr_urls {
    struct cr_client *client;
    bool chosen;              /* the nodes were asked which of them is ready */
    struct cr_authors silent; /* cr_cli_get_from has waited for them in vain */
    uint32_t count;
    char list[CR_VALIDATORS_MAX][CR_URL_BYTES_MAX]; /* as the user wrote them */
};
/* For commands that ask node by node: sets the favourite to one that is ready, if there is one: a
 * node that is cut off or catches up has an old state. Only the first call asks. Errors as for
 * cr_ask_json. */
CR_MUST_CHECK enum cr_err cr_network_prefer_ready(struct cr_urls *urls, char why[CR_WHY_BYTES]);
/* Prints that of a call, unless it is empty or was the last one. */
void cr_network_warn(const char *warning);
/* Prints such an error, and returns the exit code. */
int cr_network_fail(enum cr_err err, const char *why);
#define CR_ACCESS_HINT "see --token-file, --ca-file and --cert-file in 'creto help options'"

/* For the arguments of printf: `cr_network_amount(5).text`. */
struct cr_phrase {
    char text[160];
};

/* Borrows `urls` until the command ends. */
void cr_network_use(struct cr_urls *urls);
/* NULL: the command works offline. */
struct cr_client *cr_network_client(void);
/* The answer to a GET, or NULL. Prints nothing. */
json_t *cr_network_ask(const char *path);
/* The same. False: no node has answered. True and NULL: there is no such thing. */
bool cr_network_look_up(const char *path, json_t **answer);

/* "10.50", or "1050 units" if the decimals are unknown. */
struct cr_phrase cr_network_amount(uint64_t units);
/* The same for a member. */
struct cr_phrase cr_network_money(const json_t *json, const char *name);
/* Reads an AMOUNT, which must have the decimals of the network; with `or_units` it may also have
 * none. Prints a failure and returns the exit code. */
int cr_network_read_amount(const char *word, bool or_units, uint64_t *units);

/* "ID (owner of bank-a)", or the id of an account that has no role. */
struct cr_phrase cr_network_account(const char *id);
/* "ID (bank-a)" */
struct cr_phrase cr_network_validator(const char *id);
/* "validators", or the id: what a command takes as ACCOUNT. */
const char *cr_network_account_word(const char *id);

/* "commit 7 at 2026-01-31T12:00:00Z", from the member `name` and "timestamp_ms". */
struct cr_phrase cr_network_commit(const json_t *json, const char *name);
/* "commit 7", and if it is still to come, ", about 2026-01-31T12:00:00Z". */
struct cr_phrase cr_network_future_commit(uint64_t index);
/* The same for the beginning of an epoch. */
struct cr_phrase cr_network_future_epoch(uint64_t epoch);
/* "from epoch 7, about DATE", from a member with an epoch. If the member `time` has a Unix time,
 * that decides and the epoch is an estimate: "after DATE, from about epoch 7". */
struct cr_phrase cr_network_from(const json_t *json, const char *epoch, const char *time);
/* How many commits the network makes in this time, at its recent pace. 0: unknown. */
uint64_t cr_network_commits_in(uint64_t ms);

#endif
