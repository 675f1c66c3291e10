/* SPDX-License-Identifier: Apache-2.0 */
/* log_server.h: answers requests of peers from the log in a thread of its own: ranges of old
 * commits, single vertices whose bytes are no longer in memory, and parts of snapshots.
 *
 * Each peer has a queue. The thread serves the peers in turn, one request each. It skips a peer
 * whose answers have used up its budget (peer/budget.h) until the budget has refilled. A request
 * for a full queue is refused before anything is read, and the peer requests it again. The main
 * loop sends the answers. */
#ifndef CR_NODE_PEERS_LOG_SERVER_H
#define CR_NODE_PEERS_LOG_SERVER_H

#include "net/net.h"
#include "node/peers/snapshot_server.h"
#include "wire/message.h"

/* Limit for the waiting requests of one peer: the vertices of the largest committee in sixteen
 * rounds. A correct peer that is missing more requests ranges instead, CR_SYNC_LANES at a time. */
enum { CR_LOG_SERVER_REQUESTS_MAX = 16 * CR_VALIDATORS_MAX };

struct cr_log_server;

/* NULL: out of memory, or no thread could be started. An answer wakes `wake_fd`. `state` is
 * copied, and needs no reader. */
struct cr_log_server *cr_log_server_start(struct cr_log *log,
                                          const struct cr_snapshot_server *state, int wake_fd);
void cr_log_server_stop(struct cr_log_server *server); /* NULL is allowed */

/* ---- main loop ---- */

/* Takes a SYNC of a peer. False: refused, because too many of its requests are waiting. */
CR_MUST_CHECK bool cr_log_server_request_range(struct cr_log_server *server, uint32_t peer,
                                               const struct cr_message *sync);
/* Takes a FETCH of a peer for the vertex at this place of the log, which must be durable. False:
 * refused, as above. */
CR_MUST_CHECK bool cr_log_server_request_vertex(struct cr_log_server *server, uint32_t peer,
                                                const struct cr_log_position *position);
/* Takes a STATE_GET of a peer. False: refused, as above. */
CR_MUST_CHECK bool cr_log_server_request_state(struct cr_log_server *server, uint32_t peer,
                                               const uint8_t *frame, size_t count);
/* Drops the requests of a peer whose connection has ended. */
void cr_log_server_forget(struct cr_log_server *server, uint32_t peer);
/* While `slow`, snapshots get a quarter of the budget. */
void cr_log_server_slow_snapshots(struct cr_log_server *server, bool slow);

struct cr_log_answer {
    uint32_t peer;
    enum cr_net_class class;
    struct cr_net_block *frame; /* owned by the caller */
};
/* Returns the next answer. False: none is ready. */
bool cr_log_server_take(struct cr_log_server *server, struct cr_log_answer *out);

#endif
