/* SPDX-License-Identifier: Apache-2.0 */
#include "peer/clocks.h"

/* The lower median weighted by stake, as for the agreed time (docs/spec/commits.md 6.5). */
static int64_t median(const struct cr_authors *known, const uint64_t *stake,
                      const int64_t *ahead_ms, uint32_t count)
{
    uint64_t total = 0;
    int64_t found = INT64_MAX;
    for (uint32_t a = 0; a < count; a++)
        total += cr_authors_has(known, a) ? stake[a] : 0;
    for (uint32_t a = 0; a < count; a++) {
        uint64_t below = 0;
        if (!cr_authors_has(known, a) || stake[a] == 0) continue;
        for (uint32_t b = 0; b < count; b++)
            below += cr_authors_has(known, b) && ahead_ms[b] <= ahead_ms[a] ? stake[b] : 0;
        if (below >= total - below && ahead_ms[a] < found) found = ahead_ms[a];
    }
    return found < INT64_MAX ? found : 0;
}

void cr_clocks_compare(const struct cr_authors *known, const uint64_t *stake, int64_t *ahead_ms,
                       uint32_t count)
{
    const int64_t middle = median(known, stake, ahead_ms, count);
    for (uint32_t a = 0; a < count; a++)
        ahead_ms[a] = cr_authors_has(known, a) ? ahead_ms[a] - middle : 0;
}
