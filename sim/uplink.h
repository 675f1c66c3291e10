/* SPDX-License-Identifier: Apache-2.0 */
/* uplink.h: one line for all that a node sends. Its connections take turns, packet by packet, with
 * unequal shares that change. Within a connection, streams have the order of src/net/stream.c. */
#ifndef CR_SIM_UPLINK_H
#define CR_SIM_UPLINK_H

#include "body.h"
#include "host/host.h"
#include "plan.h"

struct cr_sim;

struct cr_uplink_frame {
    struct cr_frame *frame; /* one reference */
    uint32_t left_bytes;
    uint64_t acked_us; /* UINT64_MAX while bytes are left */
};

struct cr_uplink_stream {
    struct cr_uplink_frame *frames; /* that are not acknowledged */
    uint32_t count, count_max, next;
    uint64_t left_bytes;
};

struct cr_uplink_flow {
    struct cr_uplink_stream streams[CR_STREAMS];
    uint64_t large_from_us, large_until_us; /* the peer sees large frames arrive */
};

struct cr_uplink {
    uint32_t kb_per_s; /* 0: no limit, and frames do not pass through here */
    bool is_running;
    uint64_t packets_total, bytes_total;
    struct cr_uplink_flow flows[CR_SIM_NODES_MAX];
};

/* Takes over the reference. */
void cr_uplink_put(struct cr_sim *sim, uint32_t from, uint32_t to, enum cr_stream stream,
                   struct cr_frame *frame);
struct cr_uplink_sent {
    struct cr_frame *frame; /* one reference; NULL: the packet completes none */
    uint32_t to;
    enum cr_stream stream;
};
/* For CR_HAPPENING_PACKET. */
struct cr_uplink_sent cr_uplink_send_packet(struct cr_sim *sim, uint32_t from);
void cr_uplink_forget(struct cr_sim *sim, uint32_t from, uint32_t to); /* the connection is lost */

/* As in struct cr_host_io. */
struct cr_traffic cr_uplink_traffic(struct cr_sim *sim, uint32_t self, uint32_t peer);
bool cr_uplink_holds(struct cr_sim *sim, uint32_t from, uint32_t to, const struct cr_frame *frame);

#endif
