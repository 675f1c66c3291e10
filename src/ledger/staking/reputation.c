/* SPDX-License-Identifier: Apache-2.0 */
#include "ledger/staking/reputation.h"

enum { STEP_BITS = 26, PENALTY_HALF_LIVES = 10 };

/* round(2^32 * 2^(-i / 64)) */
static const uint64_t steps[64] = {
    4294967296, 4248701965, 4202935003, 4157661043, 4112874773, 4068570940, 4024744348, 3981389855,
    3938502376, 3896076880, 3854108391, 3812591987, 3771522796, 3730896002, 3690706840, 3650950594,
    3611622603, 3572718252, 3534232978, 3496162267, 3458501653, 3421246719, 3384393094, 3347936457,
    3311872529, 3276197082, 3240905930, 3205994934, 3171459999, 3137297074, 3103502151, 3070071267,
    3037000500, 3004285971, 2971923842, 2939910317, 2908241642, 2876914102, 2845924021, 2815267765,
    2784941738, 2754942382, 2725266179, 2695909648, 2666869345, 2638141863, 2609723834, 2581611923,
    2553802834, 2526293303, 2499080105, 2472160047, 2445529972, 2419186755, 2393127307, 2367348571,
    2341847524, 2316621173, 2291666561, 2266980759, 2242560872, 2218404036, 2194507417, 2170868212,
};

uint64_t cr_reputation_value(const struct cr_reputation *reputation)
{
    return reputation->performance - cr_min(reputation->performance, reputation->penalty);
}

/* Whole half-lives are a shift, 64ths of one come from the table, and the rest from the first four
 * terms of the series of 2^-x. */
uint64_t cr_exp2neg(uint64_t elapsed, uint64_t half_life)
{
    if (half_life == 0 || elapsed / half_life >= 32) return 0;
    const uint64_t fraction = (uint64_t)(((cr_u128)(elapsed % half_life) << 32) / half_life);
    const uint64_t rest = fraction & ((1 << STEP_BITS) - 1);
    uint64_t series = 0x0E35846C;                /* ln(2)^3 / 6 */
    series = 0x3D7F7BFF - (rest * series >> 32); /* ln(2)^2 / 2 */
    series = 0xB17217F8 - (rest * series >> 32); /* ln(2) */
    series = CR_REPUTATION_ONE - (rest * series >> 32);
    const cr_u128 product = (cr_u128)steps[fraction >> STEP_BITS] * series;
    return (uint64_t)((product + CR_REPUTATION_ONE / 2) >> 32) >> (elapsed / half_life);
}

static uint64_t fade(uint64_t value, uint64_t elapsed, uint64_t half_life)
{
    return (uint64_t)((cr_u128)value * cr_exp2neg(elapsed, half_life) >> 32);
}

void cr_reputation_add_score(struct cr_reputation *reputation, uint64_t score, uint64_t elapsed,
                             uint64_t half_life)
{
    const uint64_t old = reputation->performance;
    reputation->performance = old >= score ? score + fade(old - score, elapsed, half_life)
                                           : score - fade(score - old, elapsed, half_life);
}

void cr_reputation_add_penalty(struct cr_reputation *reputation, uint64_t penalty, uint64_t elapsed,
                               uint64_t half_life)
{
    const uint64_t left = fade(reputation->penalty, elapsed, PENALTY_HALF_LIVES * half_life);
    reputation->penalty = cr_min(CR_REPUTATION_ONE, left + penalty);
}
