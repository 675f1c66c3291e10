/* SPDX-License-Identifier: Apache-2.0 */
/* detector.h: a phi accrual failure detector for one peer (docs/spec/peers.md).
 *
 * The intervals between its packets are taken for normally distributed, and it is suspected when
 * phi reaches 8: when a silence that long has the probability 10^-8. That is one deadline, so no
 * logarithm is computed. */
#ifndef CR_PEER_DETECTOR_H
#define CR_PEER_DETECTOR_H

#include "base/base.h"

enum { CR_DETECTOR_INTERVALS = 128 };

struct cr_detector {
    uint64_t heard_us;   /* the last packet, plus our own delays since */
    uint64_t sampled_us; /* when the last interval was recorded */
    uint32_t heartbeat_us, rtt_us;
    uint32_t mean_us, deviation_us;
    uint64_t count, sum, sum_of_squares; /* of all intervals; of those in the ring */
    uint32_t intervals_us[CR_DETECTOR_INTERVALS];
};

/* How often an idle connection carries a packet, if so many validators watch each other. */
uint32_t cr_detector_heartbeat_us(uint32_t rtt_us, uint32_t validators_count);

/* For a new connection. */
void cr_detector_init(struct cr_detector *detector, uint32_t heartbeat_us, uint64_t now_us);
void cr_detector_heard(struct cr_detector *detector, uint64_t now_us);
/* From then on the peer is suspected, unless it is heard before. */
uint64_t cr_detector_deadline_us(const struct cr_detector *detector);

#endif
