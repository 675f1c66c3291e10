/* SPDX-License-Identifier: Apache-2.0 */
/* update.h: makes a trust file, or adds later validators and keys to one (docs/spec/receipts.md).
 *
 * No node is trusted: certificates prove the consensus keys and stakes, and these keys have signed
 * the others. A node is skipped after its first failed request, and a warning names it. At least
 * one node must answer all requests, so the file has everything that this node can prove. */
#ifndef CR_CLIENT_TRUST_UPDATE_H
#define CR_CLIENT_TRUST_UPDATE_H

#include <jansson.h>

#include "client/client.h"
#include "ledger/genesis.h"

enum cr_trust_event {
    CR_TRUST_REQUEST, /* the text is a path that is about to be read */
    CR_TRUST_WARNING, /* a node is faulty, or something could not be proven */
    CR_TRUST_NOTE,    /* the finished file lacks something */
};

/* All of it is borrowed. */
struct cr_trust_order {
    const struct cr_genesis *genesis;
    const json_t *file;   /* the file so far; NULL: begin at the genesis */
    const char *name;     /* of that file, for messages */
    const char *trusted;  /* NUMBER:ORIGIN, or several with commas; may be NULL */
    uint64_t since;       /* drops the validators of earlier epochs; 0: none */
    uint64_t until;       /* proves no later epoch, unless `trusted` names one; 0: the latest */
    json_t *exported;     /* an object that gets what proves a new file without `since`; or NULL */
    json_t *endorsements; /* a list that gets those of all keys that nodes send; or NULL */
    void (*on_event)(void *context, enum cr_trust_event event, const char *text); /* or NULL */
    void *context;
};

/* Blocks, and writes no file. The caller owns *out.
 *   CR_ERR_CONFIG       the order is wrong
 *   CR_ERR_UNAVAILABLE  requests have failed, or no node has a certificate on the way
 *   CR_ERR_PERMISSION   a token or a certificate of TLS is refused
 *   CR_ERR_NOT_FOUND    the nodes do not have the first epoch, or the chain has no receipts yet
 *   CR_ERR_MISMATCH     the nodes serve another chain, or a certificate that proves nothing
 *   CR_ERR_UNTRUSTED    the chain has had a recovery that `trusted` does not name
 *   CR_ERR_FULL         out of memory */
CR_MUST_CHECK enum cr_err cr_trust_update(struct cr_client *client,
                                          const struct cr_trust_order *order, json_t **out,
                                          char why[CR_WHY_BYTES]);

/* The same for a client with the nodes of a context; the file also gets the transport keys. Each
 * node has a limited time, and none can object. It succeeds if nodes with enough stake in the
 * newest committee answer all requests. After an error, *out has what was proven, or is NULL. */
CR_MUST_CHECK enum cr_err cr_trust_update_context(struct cr_client *client,
                                                  const struct cr_trust_order *order, json_t **out,
                                                  char why[CR_WHY_BYTES]);
/* Such a file for the first epoch, without cosigner keys. NULL: out of memory. */
json_t *cr_trust_of_genesis(const struct cr_genesis *genesis);

#endif
