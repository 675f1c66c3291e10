/* SPDX-License-Identifier: Apache-2.0 */
/* own_tx.h: the transactions that a node signs with its consensus key: EVIDENCE, UNJAIL and READY.
 *
 * A member proposes them itself. A seat without votes cannot propose, so in protocol 2 it also
 * sends them to two members (wire/tx_message.h), and to the next two until there is a result. */
#ifndef CR_HOST_OWN_TX_H
#define CR_HOST_OWN_TX_H

#include "host/host.h"
#include "wire/tx_message.h"

/* The newest transaction that was made for one purpose. Zeros: none. */
struct cr_own_tx {
    struct cr_hash id;
    uint64_t number, valid_until_commit;
    bool omits_register;
};

struct cr_own_sender {
    const struct cr_host_config *config; /* borrowed, like the next two */
    const struct cr_host_io *io;
    const struct cr_host_view *view;
    uint64_t made;       /* transactions so far; makes their ids unique */
    uint64_t forward_us; /* nothing is sent to members before this time */
    uint32_t next_member;
    bool has_account; /* the state has our key, so READY needs no REGISTER */
    uint8_t frame[CR_TX_MESSAGE_BYTES_MAX];
};

void cr_own_sender_init(struct cr_own_sender *sender, const struct cr_host_config *config,
                        const struct cr_host_io *io, const struct cr_host_view *view);
/* Brings `op` to the chain. Call it with the same `last` until the state shows its effect. It makes
 * a new transaction if the last one is not pending; in protocol 2 only after that one's validity,
 * so that an operation that fails is not repeated in every commit. */
void cr_own_tx_send(struct cr_own_sender *sender, struct cr_own_tx *last, const struct cr_op *op);

#endif
