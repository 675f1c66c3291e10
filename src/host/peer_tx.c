/* SPDX-License-Identifier: Apache-2.0 */
/* peer_tx.c: takes the transactions of seats without votes (wire/tx_message.h). */
#include <string.h>

#include "host/host_internal.h"
#include "wire/tx_message.h"

/* A correct sender may be ahead of this node or behind it, so none of this is a fault. */
static bool is_wanted(const struct cr_host *host, uint32_t peer, const struct cr_tx *tx)
{
    const struct cr_hash account =
        cr_public_key_account(&host->config.validators[peer].consensus_key);
    return cr_hash_equal(&tx->account, &account) &&
           memcmp(tx->chain, host->config.genesis->id.bytes, CR_TX_CHAIN_BYTES) == 0 &&
           tx->valid_until_commit > host->io.head(host->io.context)->index;
}

void cr_host_take_peer_tx(struct cr_host *host, uint32_t peer, const uint8_t *frame, size_t count)
{
    const uint8_t *bytes = frame + CR_TX_MESSAGE_HEAD_BYTES;
    struct cr_tx tx;
    if (host->view.committee.protocol == CR_PROTOCOL_1 || !cr_host_is_member(&host->view) ||
        !host->io.take_tx)
        return;
    /* No blame: a slow link delivers together what was sent apart. The sender repeats it. */
    if (!cr_bucket_take(&host->peer_txs[peer], CR_TX_MESSAGES_PER_S, 1, cr_host_now_us(host)))
        return;
    if (cr_tx_decode(bytes, count - CR_TX_MESSAGE_HEAD_BYTES, &tx) == CR_OK &&
        is_wanted(host, peer, &tx))
        host->io.take_tx(host->io.context, &tx, bytes);
}
