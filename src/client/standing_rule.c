/* SPDX-License-Identifier: Apache-2.0 */
#include "client/standing_rule.h"

#define OVERRULED_US (3600 * UINT64_C(1000000))

bool cr_standing_note(struct cr_standing *standing, enum cr_standing_event event, uint64_t now_us)
{
    switch (event) {
    case CR_STANDING_CURRENT:
    case CR_STANDING_STALE:
        standing->is_down = standing->is_suspected = false;
        standing->is_stale = event == CR_STANDING_STALE;
        break;
    case CR_STANDING_SERVED: standing->late_until_us = 0; break;
    case CR_STANDING_UNREACHABLE: standing->is_down = true; break;
    case CR_STANDING_SILENT:
        standing->is_suspected = true;
        standing->suspected_until_us = now_us + CR_AVOID_US;
        break;
    case CR_STANDING_LATE: standing->late_until_us = now_us + CR_AVOID_US; break;
    case CR_STANDING_OUTVOTED: standing->demoted_until_us = now_us + CR_AVOID_US; break;
    case CR_STANDING_OVERRULED:
        if (now_us < standing->overruled_until_us) break;
        standing->overruled_until_us = now_us + OVERRULED_US;
        return true;
    }
    return false;
}

bool cr_standing_is_avoided(const struct cr_standing *standing, uint64_t now_us)
{
    return (standing->is_suspected && now_us < standing->suspected_until_us) ||
           now_us < standing->late_until_us;
}

enum cr_rank cr_standing_rank(const struct cr_standing *standing, uint64_t now_us)
{
    if (standing->is_down || standing->is_suspected || cr_standing_is_avoided(standing, now_us))
        return CR_RANK_ABSENT;
    if (now_us < standing->overruled_until_us) return CR_RANK_OVERRULED;
    if (now_us < standing->demoted_until_us) return CR_RANK_DEMOTED;
    return standing->is_stale ? CR_RANK_STALE : CR_RANK_HEALTHY;
}

/* One slow answer does not show whether the link or the node is slow. */
bool cr_standing_blames_link(uint64_t count, uint64_t weight, uint64_t needed)
{
    return count >= 2 && weight >= needed;
}
