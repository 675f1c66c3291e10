/* SPDX-License-Identifier: Apache-2.0 */
#include "ledger/staking/rewards.h"

#include "ledger/staking/amounts.h"

enum {
    BONUS_BPS = 1000,      /* of the pool */
    REPUTATION_BPS = 6000, /* of the rest */
    ELIGIBLE_UPTIME_BPS = 5000,
    BONUS_UPTIME_BPS = 9900,
};

void cr_rewards_qualify(struct cr_service *service, uint32_t seat, bool is_tombstoned)
{
    struct cr_service_seat *own = &service->seats[seat];
    const uint64_t uptime = cr_service_uptime_bps(service, seat);
    own->is_eligible = own->votes > 0 && !is_tombstoned && uptime >= ELIGIBLE_UPTIME_BPS;
    own->has_bonus = own->is_eligible && uptime >= BONUS_UPTIME_BPS;
}

/* Every weight is proportional to the votes, so splitting a validator into several gains
 * nothing. */
static cr_u128 weight_of(const struct cr_service_seat *seat, enum cr_reward_part by)
{
    switch (by) {
    case CR_REWARD_REPUTATION:
        return seat->is_eligible ? (cr_u128)seat->votes * (seat->reputation >> 16) : 0;
    case CR_REWARD_STAKE: return seat->is_eligible ? seat->votes : 0;
    case CR_REWARD_BONUS: return seat->has_bonus ? seat->votes : 0;
    }
    CR_UNREACHABLE();
}

/* Returns `amount`, or 0 if no seat has a weight. */
static uint64_t split_part(struct cr_service *service, enum cr_reward_part part,
                           enum cr_reward_part by, uint64_t amount)
{
    cr_u128 weights[CR_VALIDATORS_MAX] = {0};
    uint64_t parts[CR_VALIDATORS_MAX];
    const uint32_t count = service->count;
    for (uint32_t seat = 0; seat < count; seat++)
        weights[seat] = weight_of(&service->seats[seat], by);
    const uint64_t paid = cr_share(amount, weights, count, parts);
    for (uint32_t seat = 0; seat < count; seat++)
        service->seats[seat].reward[part] = parts[seat];
    return paid;
}

uint64_t cr_rewards_split(struct cr_service *service)
{
    const uint64_t bonus = cr_bps_of(service->pool, BONUS_BPS);
    const uint64_t by_reputation = cr_bps_of(service->pool - bonus, REPUTATION_BPS);
    const uint64_t by_stake = service->pool - bonus - by_reputation;
    uint64_t paid = split_part(service, CR_REWARD_REPUTATION, CR_REWARD_REPUTATION, by_reputation);
    if (paid == 0) paid = split_part(service, CR_REWARD_REPUTATION, CR_REWARD_STAKE, by_reputation);
    paid += split_part(service, CR_REWARD_STAKE, CR_REWARD_STAKE, by_stake);
    paid += split_part(service, CR_REWARD_BONUS, CR_REWARD_BONUS, bonus);
    return service->pool - paid;
}
