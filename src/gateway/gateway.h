/* SPDX-License-Identifier: Apache-2.0 */
/* gateway.h: serves the routes of a node through a client's pool (docs/guides/gateway.md).
 *
 * A gateway runs on the loop and the thread of its client, which must have no other calls. It
 * writes log events. After a failure, `why` names the option of `creto gateway` that is wrong. */
#ifndef CR_GATEWAY_GATEWAY_H
#define CR_GATEWAY_GATEWAY_H

#include "client/client.h"
#include "crypto/hash.h"
#include "crypto/keys.h"

enum {
    CR_GATEWAY_CONTRACTS_MAX = 64,
    CR_GATEWAY_CONNECTIONS_MIN = 4,
    CR_GATEWAY_ONCE_BYTES_MAX = 200
};

struct cr_gateway;

/* What its pointers lead to is borrowed, and outlives the gateway. */
struct cr_gateway_options {
    bool is_public;           /* allows an address beyond the loopback, and any host name */
    const char *callers_file; /* is read again when it changes; NULL: no token is needed */
    /* NULL: the gateway signs nothing. A key needs `callers_file` and `journal_file`. */
    const struct cr_secret_key *key;
    const struct cr_hash *account; /* NULL: the account that the key has made */
    const char *journal_file;
    const char *stamps_folder; /* for stamp.h; NULL: none */
    const char *once; /* the prefix of a record for each Idempotency-Key, in ASCII; NULL: none */
    uint64_t accepted_gap;   /* it signs although commits up to this one are pruned; `once`: any */
    bool shares_signatures;  /* among plain writes; not with `once` */
    const uint64_t *fee_max; /* of each request; NULL: no limit */
    /* Which contracts it calls. With any, it also deploys. */
    bool calls_any;
    uint32_t contracts_count;
    struct cr_hash contracts[CR_GATEWAY_CONTRACTS_MAX];
};

/* Opens the files. CR_ERR_CONFIG: one of them is unusable. CR_ERR_FULL: out of memory. */
CR_MUST_CHECK enum cr_err cr_gateway_open(struct cr_client *client,
                                          const struct cr_gateway_options *options,
                                          struct cr_gateway **out, char why[CR_WHY_BYTES]);
/* Call it once. CR_ERR_BUSY: the port is taken. CR_ERR_CONFIG: the address is unusable or not
 * allowed. CR_ERR_FULL: out of memory. */
CR_MUST_CHECK enum cr_err cr_gateway_listen(struct cr_gateway *gateway, const char *address,
                                            uint32_t connections_max, char why[CR_WHY_BYTES]);
/* Turns the client's loop once, as cr_loop_turn does, and answers the requests that are done. */
void cr_gateway_turn(struct cr_gateway *gateway, uint64_t until_us);
/* Tells waiting requests that their outcome is unknown, and frees the gateway. NULL is allowed. */
void cr_gateway_close(struct cr_gateway *gateway);

#endif
