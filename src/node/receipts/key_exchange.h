/* SPDX-License-Identifier: Apache-2.0 */
/* key_exchange.h: fetches the cosigner keys that only other nodes have yet, so that old
 * receipts outlive every single disk (docs/spec/receipts.md). One thread; no clock and no
 * network. */
#ifndef CR_NODE_RECEIPTS_KEY_EXCHANGE_H
#define CR_NODE_RECEIPTS_KEY_EXCHANGE_H

#include "base/authors.h"
#include "ledger/genesis.h"
#include "ledger/state.h"
#include "store/endorsements.h"

/* The owner sets the first two members, and zeroes the rest. */
struct cr_key_exchange {
    const struct cr_genesis *genesis;
    struct cr_endorsements *keys;
    struct cr_authors pending;  /* peers whose lists are being read */
    struct cr_authors spoiled;  /* of these: one of their keys could not be kept */
    struct cr_authors compared; /* this node has every key of their lists */
    uint32_t positions[CR_VALIDATORS_MAX];
};

/* Begins to read the lists of these peers, unless that is under way. */
void cr_key_exchange_begin(struct cr_key_exchange *exchange, const struct cr_authors *peers);
/* Both write at most CR_KEYS_BYTES_MAX, and return the length. */
size_t cr_key_exchange_request(const struct cr_key_exchange *exchange, uint32_t peer, uint8_t *out);
size_t cr_key_exchange_answer(const struct cr_key_exchange *exchange,
                              const struct cr_keys_message *request, uint8_t *out);
/* Keeps the keys of those whom `state` knows as validators. */
void cr_key_exchange_take(struct cr_key_exchange *exchange, uint32_t peer,
                          const struct cr_keys_message *answer, const struct cr_state *state);

#endif
