/* SPDX-License-Identifier: Apache-2.0 */
/* network.h: connections between nodes, and their frames.
 *
 * A connection behaves like QUIC: frames arrive in order, or the connection breaks and both ends
 * notice that after a while. Faults violate this: frames are lost, duplicated, damaged or
 * reordered. The random numbers for a frame depend only on the seed, its link and its number on
 * that link.
 */
#ifndef CR_SIM_NETWORK_H
#define CR_SIM_NETWORK_H

#include "body.h"
#include "host/host.h"
#include "plan.h"
#include "uplink.h"

struct cr_sim;

struct cr_link { /* one direction */
    uint32_t delay_us;
    uint32_t jitter_us;
    uint64_t frames_total;           /* sent, including lost ones */
    uint64_t last_at_us[CR_STREAMS]; /* when its newest frame arrives: later ones do not overtake */
    uint64_t busy_until_us;          /* if kb_per_s > 0: when all queued frames are sent */
    /* faults active now */
    bool cut;
    uint32_t loss, duplicate, corrupt; /* per 1000 */
    uint32_t reorder_us, extra_us;
    uint32_t stall;    /* per 1000 */
    uint32_t kb_per_s; /* 0: no limit */
};

struct cr_pair { /* of (low, high) */
    bool connected;
    uint32_t generation;
};

struct cr_network {
    struct cr_link links[CR_SIM_NODES_MAX][CR_SIM_NODES_MAX]; /* from, to */
    struct cr_pair pairs[CR_SIM_NODES_MAX][CR_SIM_NODES_MAX];
    struct cr_uplink uplinks[CR_SIM_NODES_MAX];
    uint64_t frames_correct; /* between correct nodes, among frames_total */
    uint64_t frames_total, bytes_total, resets_total, overflows_total;
};

/* The number of a link in random streams. Do not change it for links between the first 16 nodes:
 * that would change what every seed means. */
static inline uint32_t cr_link_number(uint32_t from, uint32_t to)
{
    return from < 16 && to < 16 ? from * 16 + to : 256 + from * CR_SIM_NODES_MAX + to;
}

/* Draws the delays of all links; setup.network_kind selects the range. */
void cr_network_init(struct cr_sim *sim);
/* Sets the faults of every link according to the active plan entries. */
void cr_network_apply(struct cr_sim *sim);
/* Sends a frame and takes over its reference. Without a connection the frame is lost. */
void cr_network_send(struct cr_sim *sim, uint32_t from, uint32_t to, enum cr_stream stream,
                     struct cr_frame *frame);
void cr_network_send_packet(struct cr_sim *sim, uint32_t from);

bool cr_network_is_connected(const struct cr_sim *sim, uint32_t a, uint32_t b);
bool cr_network_is_current(const struct cr_sim *sim, uint32_t a, uint32_t b, uint32_t generation);
/* The first schedules an attempt to connect, the second performs it. If the link is cut or a node
 * is paused, it is repeated; a node that is down connects when it starts. */
void cr_network_connect_later(struct cr_sim *sim, uint32_t a, uint32_t b);
void cr_network_connect(struct cr_sim *sim, uint32_t a, uint32_t b);
/* Breaks a connection. Frames in flight are lost, both nodes notice it after a while, and they
 * connect again. */
void cr_network_disconnect(struct cr_sim *sim, uint32_t a, uint32_t b);
/* The idle timeout of a connection: breaks it if the link is still cut. */
void cr_network_detect(struct cr_sim *sim, uint32_t a, uint32_t b, uint32_t generation);

#endif
