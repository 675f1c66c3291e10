/* SPDX-License-Identifier: Apache-2.0 */
/* snapshot_server.h: answers the requests of a peer that syncs its state (host/state_sync.h),
 * fetches history, or repairs its log. */
#ifndef CR_NODE_PEERS_SNAPSHOT_SERVER_H
#define CR_NODE_PEERS_SNAPSHOT_SERVER_H

#include "store/epochs.h"
#include "store/history/history.h"

struct cr_snapshot_server {
    const struct cr_genesis *genesis;
    struct cr_state_db *db;
    struct cr_state_reader *reader; /* of the calling thread */
    struct cr_epochs *epochs;
    struct cr_history *history;
    struct cr_log *log;
    uint32_t peer; /* whose request is being answered */
};

/* Waits for the disk. `out` holds CR_FRAME_BYTES_MAX; returns the bytes of the answer. 0: the
 * request is malformed. */
size_t cr_snapshot_server_answer(const struct cr_snapshot_server *server, const uint8_t *frame,
                                 size_t count, uint8_t *out);

#endif
