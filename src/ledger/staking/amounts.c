/* SPDX-License-Identifier: Apache-2.0 */
#include "ledger/staking/amounts.h"

void cr_rank(const cr_u128 *keys, uint32_t count, uint32_t *order)
{
    for (uint32_t i = 0; i < count; i++) {
        uint32_t at = i;
        for (; at > 0 && keys[order[at - 1]] < keys[i]; at--)
            order[at] = order[at - 1];
        order[at] = i;
    }
}

static cr_u128 shifted_sum(const cr_u128 *weights, uint32_t count, uint32_t shift)
{
    cr_u128 sum = 0;
    for (uint32_t i = 0; i < count; i++)
        sum += weights[i] >> shift;
    return sum;
}

uint64_t cr_share(uint64_t amount, const cr_u128 *weights, uint32_t count, uint64_t *parts)
{
    cr_u128 remainders[CR_VALIDATORS_MAX] = {0};
    uint32_t order[CR_VALIDATORS_MAX] = {0};
    CR_ASSERT(count <= CR_VALIDATORS_MAX);
    memset(parts, 0, count * sizeof *parts);

    /* With a sum of at most 63 bits, every product fits 128. */
    uint32_t shift = 0;
    for (cr_u128 sum = shifted_sum(weights, count, 0); sum > INT64_MAX; sum >>= 1)
        shift++;
    const cr_u128 sum = shifted_sum(weights, count, shift);
    if (sum == 0) return 0;

    uint64_t left = amount;
    for (uint32_t i = 0; i < count; i++) {
        const cr_u128 product = amount * (weights[i] >> shift);
        parts[i] = (uint64_t)(product / sum);
        remainders[i] = product % sum;
        left -= parts[i];
    }
    cr_rank(remainders, count, order);
    for (uint32_t i = 0; i < count && i < left; i++)
        parts[order[i]]++;
    return amount;
}
