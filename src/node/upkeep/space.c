/* SPDX-License-Identifier: Apache-2.0 */
#include "node/upkeep/space.h"

#define MIB    (UINT64_C(1) << 20)
#define GIB    (UINT64_C(1) << 30)
#define SECOND (UINT64_C(1000) * 1000)

uint64_t cr_space_limit(enum cr_space space, uint64_t total_bytes)
{
    static const struct {
        uint32_t divisor; /* of all space */
        uint64_t most;
    } limits[] = {[CR_SPACE_LOW] = {5, 64 * GIB},
                  [CR_SPACE_SHORT] = {10, 16 * GIB},
                  [CR_SPACE_REFUSES] = {20, GIB},
                  [CR_SPACE_NONE] = {40, 256 * MIB}};
    CR_ASSERT(space > CR_SPACE_AMPLE && space <= CR_SPACE_NONE);
    const uint64_t share = total_bytes / limits[space].divisor;
    return share < limits[space].most ? share : limits[space].most;
}

enum cr_space cr_space_of(uint64_t free_bytes, uint64_t total_bytes)
{
    enum cr_space space = CR_SPACE_NONE;
    while (space > CR_SPACE_AMPLE && free_bytes > cr_space_limit(space, total_bytes))
        space--;
    return space;
}

enum cr_space cr_space_of_inodes(uint64_t free_inodes, uint64_t total_inodes)
{
    if (total_inodes == 0 || free_inodes > cr_min(total_inodes / 5, 65536)) return CR_SPACE_AMPLE;
    return free_inodes > cr_min(total_inodes / 10, 16384) ? CR_SPACE_LOW : CR_SPACE_SHORT;
}

bool cr_space_is_due(struct cr_space_warning *last, enum cr_space space, uint64_t now_us)
{
    const uint64_t period_us = (space > CR_SPACE_LOW ? 60 : 3600) * SECOND;
    if (space == CR_SPACE_AMPLE) return false;
    if (space <= last->space && now_us - last->us < period_us) return false;
    *last = (struct cr_space_warning){.space = space, .us = now_us};
    return true;
}
