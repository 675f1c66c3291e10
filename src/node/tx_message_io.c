/* SPDX-License-Identifier: Apache-2.0 */
/* tx_message_io.c: the message TRANSACTION in a real node (wire/tx_message.h). */
#include "ledger/reads.h"
#include "ledger/view.h"
#include "node/node_internal.h"
#include "node/pipeline/read_pace.h"
#include "wire/features.h"
#include "wire/tx_message.h"

void cr_node_send_frame(void *context, uint32_t peer, const uint8_t *frame, size_t count)
{
    const struct cr_node *node = context;
    struct cr_net_block *block = cr_net_block_copy(frame, count);
    if (!block) return;
    (void)!cr_net_send(node->net, peer, CR_NET_FETCH, block); /* if it fails, it is sent again */
    cr_net_block_give(block);
}

/* The host has refused calls. A proposal with one would also use the fuel of this node, and a
 * transaction that is larger than a node's report would use up its reads. */
static bool is_costly(const struct cr_node *node, const struct cr_tx *tx)
{
    enum { REPORT_READS = CR_READS_PER_TX + 2 };
    const bool reads_much = cr_read_pace_estimate(tx) > REPORT_READS;
    struct cr_ledger_head head;
    struct cr_view view;
    if (!(tx->needs_protocol_2 || reads_much) ||
        !cr_protocol_has(node->view->committee.protocol, CR_FEATURE_CONTRACTS))
        return false;
    if (cr_state_reader_begin(node->reader) != CR_OK) return true;
    bool uses_budget = true;
    if (cr_state_reader_head(node->reader, &head)) {
        cr_view_init(&view, node->genesis, cr_state_reader_state(node->reader), &head, 0);
        view.context.tx = tx;
        uses_budget = cr_fuel_of_proposals(&view.context) > 0 ||
                      (reads_much && view.settings.reads_per_second > 0);
    }
    return cr_state_reader_end(node->reader) != CR_OK || uses_budget;
}

/* The signature is verified here, on the main loop: the host passes on few transactions per second
 * and peer, and the lock of the API's path may be held for a whole batch. */
void cr_node_take_tx(void *context, const struct cr_tx *tx, const uint8_t *bytes)
{
    struct cr_node *node = context;
    enum cr_sig_verdict verdict = CR_SIG_UNKNOWN;
    if (!atomic_load_explicit(&node->accepting, memory_order_acquire) ||
        node->space >= CR_SPACE_REFUSES || is_costly(node, tx))
        return;
    cr_keycache_verify(node->keycache, node->reader, tx, 1, &verdict);
    if (verdict == CR_SIG_VALID && cr_mempool_add(node->mempool, tx, bytes) == CR_OK)
        cr_mempool_mark_urgent(node->mempool, &tx->id);
}

/* A node that has lost its votes cannot propose what it has taken from clients. It sends each
 * member one of these transactions, in turn, until they have results. Members take no calls from
 * it, since these would use their budgets. */
void cr_node_hand_over(struct cr_node *node)
{
    const struct cr_host_view *view = node->view;
    uint8_t *frame = node->payload_scratch;
    struct cr_mempool_stats mempool;
    if (cr_host_is_member(view) ||
        !cr_protocol_has(view->committee.protocol, CR_FEATURE_FORWARDING) || view->halted)
        return;
    const struct cr_hash own = cr_public_key_account(&node->own_key); /* the host sends those */
    cr_mempool_drop_calls(node->mempool);
    cr_mempool_stats(node->mempool, &mempool);
    for (uint32_t i = 0; i < cr_min(mempool.waiting, view->committee.validators_count); i++) {
        const uint32_t peer = node->next_receiver++ % view->committee.validators_count;
        if (view->committee.stake[peer] == 0 || !cr_authors_has(&view->up, peer)) continue;
        const size_t count =
            CR_TX_MESSAGE_HEAD_BYTES +
            cr_mempool_rotate(node->mempool, &own, frame + CR_TX_MESSAGE_HEAD_BYTES);
        frame[0] = CR_TX_MESSAGE;
        if (cr_tx_message_check(frame, count)) cr_node_send_frame(node, peer, frame, count);
    }
}
