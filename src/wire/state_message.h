/* SPDX-License-Identifier: Apache-2.0 */
/* state_message.h: the frames of a state sync (docs/spec/messages.md). They never reach a core, so
 * they are not among the messages of wire/message.h.
 *
 *   type u8 | what u8 | id u32 | number u64 | body
 *
 * An answer repeats `what`, `id` and `number` of its request. An empty body says: not available. */
#ifndef CR_WIRE_STATE_MESSAGE_H
#define CR_WIRE_STATE_MESSAGE_H

#include "wire/cursor.h"

enum cr_state_type { CR_STATE_GET = 10, CR_STATE_ANSWER = 11 };

enum cr_state_what {
    /* number: the epoch that the serving peer has proven so far. Request: the requester's trusted
     * epoch u64, or 0. Answer: the proof of a later epoch (host/snapshot_proof.h). */
    CR_STATE_EPOCH = 0,
    /* number: the commit of a snapshot. Request: paths. Answer: subtrees
     * (ledger/tree/subtree.h). */
    CR_STATE_SUBTREES = 1,
    /* number: a commit. Request: a block u32 of its piece. Answer: store/history/backfill.h. It is
     * sent as SUBTREES with the highest bit of `number` set, so that an older program answers "not
     * available" and does not blame the sender. */
    CR_STATE_HISTORY = 2,
};

enum {
    CR_STATE_HEAD_BYTES = 1 + 1 + 4 + 8,
    CR_STATE_GET_BYTES_MAX = 4096,
};

struct cr_state_message {
    enum cr_state_type type;
    enum cr_state_what what;
    uint32_t id;
    uint64_t number;
    struct cr_reader body; /* a view of the frame */
};

/* False: the frame has another type, or is malformed. */
CR_MUST_CHECK bool cr_state_message_decode(const uint8_t *bytes, size_t count,
                                           struct cr_state_message *out);
/* Writes all but the body. */
void cr_state_message_begin(struct cr_writer *writer, const struct cr_state_message *message);

#endif
