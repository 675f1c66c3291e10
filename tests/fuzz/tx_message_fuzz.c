/* SPDX-License-Identifier: Apache-2.0 */
#include "fuzz.h"

#include "wire/message.h"
#include "wire/tx_message.h"

/* A frame that passes has a transaction that decodes, and is no other message. */
int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t bytes_count)
{
    static struct cr_message message;
    struct cr_tx tx;
    if (!cr_tx_message_check(bytes, bytes_count)) return 0;
    const size_t count = bytes_count - CR_TX_MESSAGE_HEAD_BYTES;
    CR_ASSERT(bytes_count <= CR_TX_MESSAGE_BYTES_MAX);
    CR_ASSERT(cr_tx_decode(bytes + CR_TX_MESSAGE_HEAD_BYTES, count, &tx) == CR_OK);
    CR_ASSERT(tx.bytes_count == count);
    CR_ASSERT(cr_message_decode(bytes, bytes_count, &message) != CR_OK);
    return 0;
}
