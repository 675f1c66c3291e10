/* SPDX-License-Identifier: Apache-2.0 */
#include "peer/traffic.h"

uint64_t cr_traffic_limit(const uint64_t *limits, const uint64_t *stake, uint32_t count,
                          uint64_t faulty)
{
    uint64_t least = UINT64_MAX;
    for (uint32_t peer = 0; peer < count; peer++) {
        uint64_t demanding = 0;
        if (limits[peer] >= least) continue;
        for (uint32_t other = 0; other < count; other++)
            if (limits[other] <= limits[peer]) demanding += stake[other];
        if (demanding > faulty) least = limits[peer];
    }
    return least;
}
