/* SPDX-License-Identifier: Apache-2.0 */
/* client.h: requests to the HTTP interface of a network. Any node may be slow, behind or down, so a
 * request can go to several. Nothing here prints: a failure is an error and a text. */
#ifndef CR_CLIENT_CLIENT_H
#define CR_CLIENT_CLIENT_H

#include <jansson.h>

#include "client/http.h"
#include "wire/tx.h"

enum { CR_CLIENT_TIMEOUT_MS = 5000, CR_URL_BYTES_MAX = 192 };

struct cr_urls {
    uint32_t count;
    uint32_t first; /* the node that answered last: the next request goes there first */
    bool chosen;    /* the nodes were asked which of them is ready */
    char list[CR_VALIDATORS_MAX][CR_URL_BYTES_MAX]; /* each is valid for cr_url_parse */
};

struct cr_client_failure {
    char text[384];
};

/* Sends a request to the first node. The next node gets it, too, if there is no useful answer
 * within a second, so it must be safe to send it twice. The caller owns *answer; it is NULL if a
 * failure has no JSON. CR_ERR_UNAVAILABLE: no node answers. CR_ERR_MALFORMED: whatever answers is
 * not a creto node. CR_ERR_FULL: out of memory. */
CR_MUST_CHECK enum cr_err cr_client_call(struct cr_urls *urls,
                                         const struct cr_http_request *request, int *status,
                                         json_t **answer, struct cr_client_failure *failure);

/* Lets the following requests begin with a node that is ready, if there is one: a node that is cut
 * off or catches up has an old state. Only the first call asks. Errors as for cr_client_call. */
CR_MUST_CHECK enum cr_err cr_client_prefer_ready(struct cr_urls *urls,
                                                 struct cr_client_failure *failure);

/* A string of a node's answer, safe to print: "" if it is missing, and "?" if it could control a
 * terminal. Keys and values of records may have any character, and are not read with these. */
const char *cr_client_word(const json_t *string);
/* A member as such a string or as a number; "" and 0 if it is missing. */
const char *cr_client_text(const json_t *object, const char *name);
uint64_t cr_client_number(const json_t *object, const char *name);

/* Chain and height of the network, from the first node that is ready. */
struct cr_client_chain {
    uint8_t chain[CR_TX_CHAIN_BYTES];
    uint64_t commit_index;
    uint64_t first_commit; /* that the node keeps; 0: it does not say */
    uint64_t tx_ttl_max;   /* of the running epoch; the same */
    struct cr_hash genesis_id;
};
/* Errors as for cr_client_call. */
CR_MUST_CHECK enum cr_err cr_client_chain(struct cr_urls *urls, struct cr_client_chain *out,
                                          struct cr_client_failure *failure);
/* Lowers a default lifetime of transactions, in commits, to what the chain allows. It leaves some
 * room, because the node that gets the transaction may be behind. */
uint64_t cr_client_fit_ttl(const struct cr_client_chain *chain, uint64_t ttl);

#endif
