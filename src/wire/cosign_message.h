/* SPDX-License-Identifier: Apache-2.0 */
/* cosign_message.h: the frame in which a node requests the cosignature of a tree head, and gets it
 * (docs/spec/receipts.md). It never reaches a core.
 *
 *   request  13 u8 | flags u8 | summary
 *   answer   the same | cosignature | with AS_LOG: a second one | with WITH_KEY: endorsement */
#ifndef CR_WIRE_COSIGN_MESSAGE_H
#define CR_WIRE_COSIGN_MESSAGE_H

#include "wire/cursor.h"

enum {
    CR_COSIGN_MESSAGE = 13,
    CR_COSIGN_SUMMARY_BYTES = 196,
    CR_COSIGN_KEY_BYTES = 8 + CR_MLDSA44_KEY_BYTES + CR_MLDSA65_KEY_BYTES + CR_MLDSA65_SIG_BYTES,
    CR_COSIGN_BYTES_MAX =
        2 + CR_COSIGN_SUMMARY_BYTES + 2 * CR_MLDSA44_SIG_BYTES + CR_COSIGN_KEY_BYTES,
};

enum cr_cosign_flags {
    CR_COSIGN_OF_STATE = 1, /* else of the log */
    CR_COSIGN_ANSWER = 2,
    CR_COSIGN_AS_LOG = 4, /* also sign in the name of the log */
    CR_COSIGN_WITH_KEY = 8,
};

/* Views; NULL: not in it. */
struct cr_cosign_message {
    uint32_t flags;
    const uint8_t *summary, *signature, *log_signature, *key;
};

/* False: the frame has another type, or is malformed. */
static inline bool cr_cosign_message_decode(const uint8_t *frame, size_t count,
                                            struct cr_cosign_message *out)
{
    struct cr_reader in = cr_reader_of(frame, count);
    if (cr_read_le(&in, 1) != CR_COSIGN_MESSAGE) return false;
    *out = (struct cr_cosign_message){.flags = (uint32_t)cr_read_le(&in, 1)};
    out->summary = cr_read_bytes(&in, CR_COSIGN_SUMMARY_BYTES);
    if (out->flags & CR_COSIGN_ANSWER) {
        out->signature = cr_read_bytes(&in, CR_MLDSA44_SIG_BYTES);
        if (out->flags & CR_COSIGN_AS_LOG)
            out->log_signature = cr_read_bytes(&in, CR_MLDSA44_SIG_BYTES);
        if (out->flags & CR_COSIGN_WITH_KEY) out->key = cr_read_bytes(&in, CR_COSIGN_KEY_BYTES);
    }
    return out->flags < 2 * CR_COSIGN_WITH_KEY && cr_reader_end(&in) == CR_OK;
}

#endif
