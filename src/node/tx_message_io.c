/* SPDX-License-Identifier: Apache-2.0 */
/* tx_message_io.c: the message TRANSACTION in a real node (wire/tx_message.h). */
#include "node/node_internal.h"

void cr_node_send_tx(void *context, uint32_t peer, const uint8_t *frame, size_t count)
{
    const struct cr_node *node = context;
    struct cr_net_block *block = cr_net_block_copy(frame, count);
    if (!block) return;
    (void)!cr_net_send(node->net, peer, CR_NET_FETCH, block); /* if it fails, it is sent again */
    cr_net_block_give(block);
}

/* The signature is verified here, on the main loop: the host passes on one transaction per second
 * and peer, and the lock of the API's path may be held for a whole batch. */
void cr_node_take_tx(void *context, const struct cr_tx *tx, const uint8_t *bytes)
{
    struct cr_node *node = context;
    enum cr_sig_verdict verdict = CR_SIG_UNKNOWN;
    if (!atomic_load_explicit(&node->accepting, memory_order_acquire) ||
        node->space >= CR_SPACE_REFUSES)
        return;
    cr_keycache_verify(node->keycache, node->reader, tx, 1, &verdict);
    if (verdict == CR_SIG_VALID) (void)!cr_mempool_add(node->mempool, tx, bytes);
}
