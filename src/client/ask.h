/* SPDX-License-Identifier: Apache-2.0 */
/* ask.h: reads. Any node may be slow, behind or down, so they are asked in turn until one has a
 * useful answer. If none has, the call has the first answer that explains anything. */
#ifndef CR_CLIENT_ASK_H
#define CR_CLIENT_ASK_H

#include "client/call.h"
#include "wire/tx.h"

struct cr_question {
    struct cr_http_request request; /* is copied */
    uint32_t timeout_ms;            /* 0: that of each attempt */
    bool needs_ready;               /* a status is useful only if its node is ready */
    bool is_pinned;                 /* only `node` is asked */
    uint32_t node;
};
bool cr_ask_path_ok(const char *path);
/* NULL: out of memory. */
struct cr_call *cr_ask(struct cr_client *client, const struct cr_question *question);
/* Blocks. The caller owns *answer; it is NULL if an error status has no JSON. Errors are those of
 * cr_pool_reply, but CR_ERR_UNAVAILABLE for all ways not to answer. */
CR_MUST_CHECK enum cr_err cr_ask_json(struct cr_client *client, const struct cr_question *question,
                                      int *status, json_t **answer, char why[CR_WHY_BYTES]);

/* Chain and height of the network, from the first node that is ready. */
struct cr_client_chain {
    uint8_t chain[CR_TX_CHAIN_BYTES];
    uint64_t commit_index;
    uint64_t first_commit; /* that the node keeps; 0: it does not say */
    uint64_t tx_ttl_max;   /* of the running epoch; the same */
    struct cr_hash genesis_id;
    uint64_t era; /* the epoch of the last recovery; 0: there was none */
};
extern const struct cr_question cr_status_question;
bool cr_client_chain_read(const json_t *status, struct cr_client_chain *out);
CR_MUST_CHECK enum cr_err cr_ask_chain(struct cr_client *client, struct cr_client_chain *out,
                                       char why[CR_WHY_BYTES]);
/* Lowers a default lifetime of transactions, in commits, to what the chain allows. It leaves some
 * room, because the node that gets the transaction may be behind. */
uint64_t cr_client_fit_ttl(const struct cr_client_chain *chain, uint64_t ttl);

#endif
