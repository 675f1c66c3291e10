/* SPDX-License-Identifier: Apache-2.0 */
/* tx_message.h: the frame in which a seat without votes passes a transaction to a member
 * (docs/spec/messages.md). It never reaches a core, so it is not among the messages of
 * wire/message.h.
 *
 *   12 u8 | transaction (wire/tx.h) */
#ifndef CR_WIRE_TX_MESSAGE_H
#define CR_WIRE_TX_MESSAGE_H

#include "wire/tx.h"

enum {
    CR_TX_MESSAGE = 12,
    CR_TX_MESSAGE_HEAD_BYTES = 1,
    /* The largest is evidence; the head, REGISTER and the signature take less than 16 KiB. */
    CR_TX_MESSAGE_BYTES_MAX = CR_EVIDENCE_BYTES_MAX + 16 * 1024,
    CR_TX_MESSAGES_PER_S = 1,   /* that a member takes from each peer */
    CR_TX_HANDOVERS_PER_S = 10, /* and of other accounts, from a peer that has lost its votes */
};

/* False: the frame has another type, or is malformed. It does not compute the id. */
static inline bool cr_tx_message_check(const uint8_t *frame, size_t count)
{
    return count > CR_TX_MESSAGE_HEAD_BYTES && count <= CR_TX_MESSAGE_BYTES_MAX &&
           frame[0] == CR_TX_MESSAGE &&
           cr_tx_check(frame + CR_TX_MESSAGE_HEAD_BYTES, count - CR_TX_MESSAGE_HEAD_BYTES) == CR_OK;
}

#endif
