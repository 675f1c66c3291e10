/* SPDX-License-Identifier: Apache-2.0 */
/* keys_message.h: the frame in which nodes exchange the endorsements of cosigner keys
 * (docs/spec/receipts.md). It never reaches a core.
 *
 *   request  15 u8 | 0 u8 | from u32 | the id [16] of each endorsement that the sender has
 *   answer   15 u8 | 1 u8 | next u32 | {seat u16 | endorsement}, of others */
#ifndef CR_WIRE_KEYS_MESSAGE_H
#define CR_WIRE_KEYS_MESSAGE_H

#include "wire/cosign_message.h"

enum {
    CR_KEYS_MESSAGE = 15,
    CR_KEYS_HEAD_BYTES = 1 + 1 + 4,
    CR_KEYS_ID_BYTES = 16,
    CR_KEYS_IDS_MAX = 32768,
    CR_KEYS_ITEM_BYTES = 2 + CR_COSIGN_KEY_BYTES,
    CR_KEYS_ITEMS_MAX = 32,
    CR_KEYS_BYTES_MAX = CR_KEYS_HEAD_BYTES + CR_KEYS_IDS_MAX * CR_KEYS_ID_BYTES,
};

struct cr_keys_message {
    bool is_answer;
    uint32_t position; /* in the list of the node that answers; `next` 0: the list has ended */
    uint32_t count;
    const uint8_t *items; /* a view: ids, or seats with endorsements */
};

/* False: the frame has another type, or is malformed. */
static inline bool cr_keys_message_decode(const uint8_t *frame, size_t count,
                                          struct cr_keys_message *out)
{
    if (count < CR_KEYS_HEAD_BYTES || frame[0] != CR_KEYS_MESSAGE || frame[1] > 1) return false;
    const bool is_answer = frame[1] == 1;
    const size_t item_bytes = is_answer ? CR_KEYS_ITEM_BYTES : CR_KEYS_ID_BYTES;
    const size_t items = (count - CR_KEYS_HEAD_BYTES) / item_bytes;
    *out = (struct cr_keys_message){is_answer, (uint32_t)cr_load_le(frame + 2, 4), (uint32_t)items,
                                    frame + CR_KEYS_HEAD_BYTES};
    return CR_KEYS_HEAD_BYTES + items * item_bytes == count &&
           items <= (is_answer ? CR_KEYS_ITEMS_MAX : CR_KEYS_IDS_MAX);
}

#endif
