/* SPDX-License-Identifier: Apache-2.0 */
/* network.h: what makes ids and numbers readable: names, decimals, dates. The nodes of cr_cli_urls
 * are asked when it is first needed. If the command has none, or they do not answer, the id or
 * number stands alone. */
#ifndef CR_CLI_NETWORK_H
#define CR_CLI_NETWORK_H

#include "client/read.h"

/* The nodes of a command. Their client lasts until the program ends. */
struct cr_urls {
    struct cr_client *client;
    bool chosen;              /* the nodes were asked which of them is ready */
    struct cr_authors silent; /* cr_cli_read has waited for them in vain */
    uint32_t count;
    char list[CR_VALIDATORS_MAX][CR_URL_BYTES_MAX]; /* as the user wrote them */
};
/* For commands that ask node by node: sets the favourite to one that is ready, if there is one: a
 * node that is cut off or catches up has an old state. Only the first call asks. */
void cr_network_prefer_ready(struct cr_urls *urls);
/* The other nodes confirm the height of a status only roughly. This replaces it by one on which
 * they agree. Prints a failure and returns the exit code. */
CR_MUST_CHECK int cr_network_confirm_height(struct cr_client *client,
                                            struct cr_client_chain *chain);
/* cr_read_chain with such a height, and with a `first_commit` that no single node has chosen. */
CR_MUST_CHECK enum cr_err cr_network_read_history(struct cr_client *client,
                                                  struct cr_client_chain *out,
                                                  struct cr_read *read);
/* Prints that of a call, unless it is empty or was the last one. */
void cr_network_warn(const char *warning);
/* The exit code of a read that has found nothing. */
int cr_cli_exit_of_read(const struct cr_read *read);
/* Prints why a read has found nothing, releases the read, and returns that code. */
int cr_cli_read_failure(struct cr_read *read);
/* The same for a read that a result depends on: it says that `what` is not known, and why. The code
 * is CR_EXIT_UNKNOWN whatever the node has answered. */
int cr_cli_unknown(const char *what, struct cr_read *read);
/* What to do if a node refuses access, or the client refuses its TLS certificate. `why` is the text
 * of that failure. */
const char *cr_network_access_advice(const char *why);

/* For the arguments of printf: `cr_network_amount(5).text`. */
struct cr_phrase {
    char text[160];
};

/* Borrows `urls` until the command ends. */
void cr_network_use(struct cr_urls *urls);
/* NULL: the command works offline. */
struct cr_client *cr_network_client(void);
/* Reads the status of a transaction. If the first nodes have pruned the member `list`, it asks the
 * others, and keeps the first answer if too few have more. `list` may be NULL. */
CR_MUST_CHECK enum cr_found cr_network_read_status(const struct cr_question *question,
                                                   const char *list, struct cr_read *out);
/* Reads what only adds a name, a date or a hint to a result, and never decides one. NULL: there is
 * no such thing, or it has warned that `what` is not known. */
json_t *cr_network_detail(const char *path, const char *what);

bool cr_network_knows_decimals(void);
/* "10.50", or "1050 units" if the decimals are unknown. */
struct cr_phrase cr_network_amount(uint64_t units);
/* The same for a member. */
struct cr_phrase cr_network_money(const json_t *json, const char *name);
/* Reads an AMOUNT, which must have the decimals of the network; with `or_units` it may also have
 * none. Prints a failure and returns the exit code. */
int cr_network_read_amount(const char *word, bool or_units, uint64_t *units);

/* "shop (ID)" if the user has named this account or contract, else the id. It asks no node. */
struct cr_phrase cr_network_id(const char *id);
/* The same, but "ID (owner of bank-a)" for an account without such a name that has a role. */
struct cr_phrase cr_network_account(const char *id);
/* Only that name or role; empty if it has neither. */
struct cr_phrase cr_network_name(const char *id);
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
/* How many commits the network makes in this time, at its recent pace; 0 if it has too few commits
 * to tell. Prints a failure and returns the exit code. */
CR_MUST_CHECK int cr_network_commits_in(uint64_t ms, uint64_t *out);

#endif
