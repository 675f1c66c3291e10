/* SPDX-License-Identifier: Apache-2.0 */
#include "host/own_tx.h"

#include <string.h>

#include "wire/features.h"

enum {
    /* Long enough for a slow network, short enough to send it again soon. */
    TTL_COMMITS = 1000,
    RECEIVERS = 2,
    /* Longer than a member's period, so that two frames are not dropped for arriving closer
     * together than they were sent. */
    FORWARD_PERIOD_US = 1250 * 1000 / CR_TX_MESSAGES_PER_S,
};

void cr_own_sender_init(struct cr_own_sender *s, const struct cr_host_config *config,
                        const struct cr_host_io *io, const struct cr_host_view *view)
{
    *s = (struct cr_own_sender){.config = config, .io = io, .view = view};
}

static struct cr_own_tx plan_next(struct cr_own_sender *s, uint64_t index, const struct cr_op *op)
{
    const uint64_t ttl = cr_min(s->view->params.tx_ttl_max, TTL_COMMITS);
    return (struct cr_own_tx){.number = ++s->made,
                              .valid_until_commit = index + ttl,
                              .omits_register = s->has_account && op->type == CR_OP_READY};
}

/* Writes the signed transaction behind the head of the frame, and returns its length; 0: failed.
 * The operations are independent, because REGISTER fails if this node has an account already. */
static size_t sign(struct cr_own_sender *s, struct cr_own_tx *own, const struct cr_op *op)
{
    const struct cr_public_key *key = s->config->key;
    struct cr_tx fields = {.account = cr_public_key_account(key),
                           .flags = CR_TX_INDEPENDENT,
                           .valid_until_commit = own->valid_until_commit};
    const struct cr_op introduce = {.type = CR_OP_REGISTER, .register_key = *key};
    struct cr_tx_builder builder;
    uint8_t signature[CR_SIG_BYTES_MAX];
    memcpy(fields.chain, s->config->genesis->id.bytes, sizeof fields.chain);
    memcpy(fields.client_id, op->type == CR_OP_EVIDENCE ? "evidence" : "standing", 8);
    cr_store_le(fields.client_id + 8, own->number, 8);
    cr_tx_begin(&builder, s->frame + CR_TX_MESSAGE_HEAD_BYTES,
                sizeof s->frame - CR_TX_MESSAGE_HEAD_BYTES, &fields);
    if (!own->omits_register) cr_tx_add(&builder, &introduce);
    cr_tx_add(&builder, op);
    if (cr_tx_end(&builder, &own->id) != CR_OK) return 0;
    if (!s->io->sign_tx(s->io->context, &builder, &own->id, signature)) return 0;
    return cr_tx_sign_with(&builder, key->alg, signature, CR_MLDSA65_SIG_BYTES);
}

static bool submit(const struct cr_own_sender *s, size_t count)
{
    const uint8_t *bytes = s->frame + CR_TX_MESSAGE_HEAD_BYTES;
    struct cr_tx tx;
    return cr_tx_decode(bytes, count, &tx) == CR_OK &&
           s->io->submit(s->io->context, &tx, bytes, count);
}

/* Version 0.1 cuts off a peer that sends this message, but it takes no part in protocol 2. */
static bool is_forward_due(const struct cr_own_sender *s)
{
    return cr_protocol_has(s->view->committee.protocol, CR_FEATURE_FORWARDING) &&
           !cr_host_is_member(s->view) && s->io->send_tx != NULL &&
           s->io->now_us(s->io->context) >= s->forward_us;
}

static void forward(struct cr_own_sender *s, size_t count)
{
    const struct cr_host_view *view = s->view;
    uint32_t sent = 0;
    s->frame[0] = CR_TX_MESSAGE;
    s->forward_us = s->io->now_us(s->io->context) + FORWARD_PERIOD_US;
    for (uint32_t tried = 0; tried < view->committee.validators_count && sent < RECEIVERS;
         tried++) {
        const uint32_t peer = s->next_member++ % view->committee.validators_count;
        if (view->committee.stake[peer] == 0 || !cr_authors_has(&view->up, peer)) continue;
        s->io->send_tx(s->io->context, peer, s->frame, CR_TX_MESSAGE_HEAD_BYTES + count);
        sent++;
    }
}

void cr_own_tx_send(struct cr_own_sender *s, struct cr_own_tx *last, const struct cr_op *op)
{
    const uint64_t index = s->io->head(s->io->context)->index;
    const bool pending = s->io->is_pending(s->io->context, &last->id);
    const bool forwards = is_forward_due(s);
    if (pending && !forwards) return;
    if (!pending && cr_protocol_has(s->view->committee.protocol, CR_FEATURE_GOVERNANCE) &&
        index < last->valid_until_commit)
        return;
    struct cr_own_tx own = pending ? *last : plan_next(s, index, op);
    const size_t count = sign(s, &own, op);
    if (count == 0 || (!pending && !submit(s, count))) return;
    *last = own;
    if (forwards) forward(s, count);
}
