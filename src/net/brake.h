/* SPDX-License-Identifier: Apache-2.0 */
/* brake.h: limits the rate of a connection below that of BBR (docs/spec/traffic.md). Pure.
 *
 * Vertices leave in bursts, to all peers at once, so BBR never learns the rate of a narrow uplink,
 * and overflows its buffer in each round. The brake acts on a loss only if the round-trip time
 * shows a queue, or if much is lost at once. Other losses are random, and BBR ignores them. */
#ifndef CR_NET_BRAKE_H
#define CR_NET_BRAKE_H

#include <ngtcp2/ngtcp2.h>

#include "base/base.h"

/* Rates are bytes in a second; 0: no limit. Zeros: it is released. */
struct cr_brake {
    uint64_t wanted_rate;   /* by what this connection has seen */
    uint64_t rate;          /* in force; the owner sets it */
    uint64_t open_us;       /* nothing is written before */
    bool has_held;          /* something back, in this round trip */
    uint64_t peak_bytes[2]; /* in flight, in this round trip and in the one before */
    uint64_t lost_bytes;
    uint64_t trip_end_us, cut_us;
};

/* Call it after each write. Returns whether `wanted_rate` has changed. */
bool cr_brake_update(struct cr_brake *brake, const ngtcp2_conn_info *info, uint64_t now_us);
/* A connection with a longer queue may go faster, so that it catches up with the others. */
void cr_brake_charge(struct cr_brake *brake, size_t bytes, uint64_t queue_bytes, uint64_t now_us);
/* What the connection can send, roughly. */
uint64_t cr_brake_bytes_per_s(const struct cr_brake *brake, const ngtcp2_conn_info *info);

#endif
