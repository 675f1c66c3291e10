/* SPDX-License-Identifier: Apache-2.0 */
/* answers.h: what the JSON of a node means. */
#ifndef CR_CLIENT_ANSWERS_H
#define CR_CLIENT_ANSWERS_H

#include <jansson.h>

#include "ledger/ledger.h"
#include "wire/tx.h"

/* A string of a node's answer, safe to print: "" if it is missing, and "?" if it could control a
 * terminal. Keys and values of records may have any character, and are not read with these. */
const char *cr_client_word(const json_t *string);
/* A member as such a string or as a number; "" and 0 if it is missing. */
const char *cr_client_text(const json_t *object, const char *name);
uint64_t cr_client_number(const json_t *object, const char *name);

/* The name of the result: an item's "result" member, or the suffix of a problem's "type". */
const char *cr_client_result(const json_t *item);
/* CR_RESULT_OK also for a label that this program does not know. */
enum cr_result cr_tx_result_named(const char *label);
/* How many of the results in its member "operations" are not "ok". */
uint32_t cr_client_count_failed(const json_t *item);
/* Whether it refuses our token. The status 401 also stands for a bad signature. */
bool cr_client_is_denial(const json_t *problem);

/* What one answer means for the transaction. */
enum cr_delivery {
    CR_DELIVERY_OPEN = 0, /* unknown: the node cannot take it now, or has no useful answer */
    CR_DELIVERY_RECEIVED, /* the node has it and will propose it */
    CR_DELIVERY_REFUSED,  /* the node refuses it, but others may know more */
    CR_DELIVERY_FINAL,
    CR_DELIVERY_REJECTED, /* executed without effect */
    CR_DELIVERY_EXPIRED,  /* it can never execute any more */
    CR_DELIVERY_INVALID,  /* no node of this chain will ever execute it */
};

/* What an answer with this HTTP status means. `answer` is a problem, or an item of the results.
 * Older nodes call some open outcomes rejected; these stay open here. */
enum cr_delivery cr_delivery_judge(int status, const json_t *answer);

/* Chain and height of the network, as a status has them. */
struct cr_client_chain {
    uint8_t chain[CR_TX_CHAIN_BYTES];
    uint64_t commit_index;
    uint64_t first_commit; /* that the node keeps; 0: it does not say */
    uint64_t tx_ttl_max;   /* of the running epoch; the same */
    struct cr_hash genesis_id;
    uint64_t era; /* the epoch of the last recovery; 0: there was none */
};
bool cr_client_chain_read(const json_t *status, struct cr_client_chain *out);
/* Lowers a default lifetime of transactions, in commits, to what the chain allows. It leaves some
 * room, because the node that gets the transaction may be behind. */
uint64_t cr_client_fit_ttl(const struct cr_client_chain *chain, uint64_t ttl);
enum { CR_TTL_PRESET = 20000 }; /* commits */
/* The last valid commit of a transaction with that default. */
uint64_t cr_client_valid_until(const struct cr_client_chain *chain);

#endif
