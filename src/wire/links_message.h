/* SPDX-License-Identifier: Apache-2.0 */
/* links_message.h: the frame in which a node tells a peer whom it is connected to, and the newest
 * protocol that it supports (docs/spec/messages.md#links). It never reaches a core.
 *
 *   17 u8 | wants an answer u8, 0 or 1 | protocol u32 | a bit for each seat [16] */
#ifndef CR_WIRE_LINKS_MESSAGE_H
#define CR_WIRE_LINKS_MESSAGE_H

#include "base/authors.h"
#include "wire/cosign_message.h"

enum { CR_LINKS_MESSAGE = 17, CR_LINKS_HEAD_BYTES = 6, CR_LINKS_BYTES = CR_LINKS_HEAD_BYTES + 16 };
_Static_assert(CR_AUTHOR_WORDS == 2, "the frame has 16 bytes for the seats");

struct cr_links_message {
    bool wants_answer;
    uint32_t known_protocol;
    struct cr_authors linked;
};

static inline void cr_links_message_encode(const struct cr_links_message *message,
                                           uint8_t frame[CR_LINKS_BYTES])
{
    frame[0] = CR_LINKS_MESSAGE;
    frame[1] = message->wants_answer;
    cr_store_le(frame + 2, message->known_protocol, 4);
    for (size_t i = 0; i < CR_AUTHOR_WORDS; i++)
        cr_store_le(frame + CR_LINKS_HEAD_BYTES + 8 * i, message->linked.words[i], 8);
}

/* False: the frame has another type, or is malformed. */
static inline bool cr_links_message_decode(const uint8_t *frame, size_t count,
                                           struct cr_links_message *out)
{
    if (count != CR_LINKS_BYTES || frame[0] != CR_LINKS_MESSAGE || frame[1] > 1) return false;
    out->wants_answer = frame[1] == 1;
    out->known_protocol = (uint32_t)cr_load_le(frame + 2, 4);
    for (size_t i = 0; i < CR_AUTHOR_WORDS; i++)
        out->linked.words[i] = cr_load_le(frame + CR_LINKS_HEAD_BYTES + 8 * i, 8);
    return true;
}

#endif
