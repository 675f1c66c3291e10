/* SPDX-License-Identifier: Apache-2.0 */
/* peer_tx.c: takes the transactions of seats without votes (wire/tx_message.h). */
#include <string.h>

#include "host/host_internal.h"
#include "wire/features.h"
#include "wire/tx_message.h"

/* No blame: a slow link delivers together what was sent apart. The sender repeats it. */
static bool is_within_limit(struct cr_host *host, uint32_t peer, const struct cr_tx *tx)
{
    const struct cr_hash account =
        cr_public_key_account(&host->config.validators[peer].consensus_key);
    const uint64_t now_us = cr_host_now_us(host);
    if (cr_hash_equal(&tx->account, &account))
        return cr_bucket_take(&host->peer_txs[peer], CR_TX_MESSAGES_PER_S, 1, now_us);
    return cr_authors_has(&host->had_votes, peer) && host->view.committee.stake[peer] == 0 &&
           cr_bucket_take(&host->handovers[peer], CR_TX_HANDOVERS_PER_S, CR_TX_HANDOVERS_PER_S,
                          now_us);
}

/* A correct sender may be ahead of this node or behind it, so none of this is a fault. A call would
 * use the budget of this node. */
static bool is_wanted(const struct cr_host *host, const struct cr_tx *tx)
{
    return !tx->needs_budget &&
           memcmp(tx->chain, host->config.genesis->id.bytes, CR_TX_CHAIN_BYTES) == 0 &&
           tx->valid_until_commit > host->io.head(host->io.context)->index;
}

void cr_host_take_peer_tx(struct cr_host *host, uint32_t peer, const uint8_t *frame, size_t count)
{
    const uint8_t *bytes = frame + CR_TX_MESSAGE_HEAD_BYTES;
    struct cr_tx tx;
    if (!cr_protocol_has(host->view.committee.protocol, CR_FEATURE_FORWARDING) ||
        !cr_host_is_member(&host->view) || !host->io.take_tx)
        return;
    if (cr_tx_decode(bytes, count - CR_TX_MESSAGE_HEAD_BYTES, &tx) == CR_OK &&
        is_within_limit(host, peer, &tx) && is_wanted(host, &tx))
        host->io.take_tx(host->io.context, &tx, bytes);
}
