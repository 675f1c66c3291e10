/* SPDX-License-Identifier: Apache-2.0 */
/* traffic.h: what a connection knows about its load. It tells a vertex that is late from one that
 * is lost (docs/spec/traffic.md). */
#ifndef CR_PEER_TRAFFIC_H
#define CR_PEER_TRAFFIC_H

#include "base/base.h"

enum {
    CR_SMALL_FRAME_BYTES = 16 * 1024, /* others are large */
    CR_TRAFFIC_BULK_BYTES = 8 * 1024, /* more than a vertex with one transaction */
};

/* Zeros: nothing is known. */
struct cr_traffic {
    bool is_arriving;      /* bytes of a bulky frame have come from the peer, at most a pause ago */
    bool is_narrow;        /* our uplink has lately been the limit */
    bool is_lossy;         /* the path loses packets, although it has room */
    uint64_t unsent_bytes; /* of our vertices */
    uint64_t bytes_per_s;  /* that the connection can send, roughly */
};

/* After a lost packet, a stream stands still for a round trip. */
static inline uint64_t cr_traffic_pause_us(uint64_t rtt_us)
{
    return rtt_us + 20000;
}

/* The lowest limit that peers with more than F stake need, so that no faulty one can impose it.
 * UINT64_MAX: none. */
uint64_t cr_traffic_limit(const uint64_t *limits, const uint64_t *stake, uint32_t count,
                          uint64_t faulty);

#endif
