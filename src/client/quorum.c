/* SPDX-License-Identifier: Apache-2.0 */
#include "client/quorum.h"

#include "os/clock.h"

enum { PAUSE_US_MIN = 1000 * 1000, PAUSE_US_MAX = 30 * PAUSE_US_MIN };

uint64_t cr_quorum_weight(const struct cr_pool *pool)
{
    const uint64_t total = pool->credentials.stake_total;
    return pool->context == CR_CONTEXT_WIDE && total > 0 ? total - (total - 1) / 3 : 0;
}

bool cr_quorum_is_paused(const struct cr_client *client)
{
    return cr_now_us() < client->quorum.paused_until_us;
}

void cr_quorum_pause(struct cr_client *client)
{
    if (cr_quorum_is_paused(client)) return; /* concurrent calls have missed it together */
    client->quorum.pause_us =
        cr_min(cr_max(2 * client->quorum.pause_us, PAUSE_US_MIN), PAUSE_US_MAX);
    client->quorum.paused_until_us = cr_now_us() + client->quorum.pause_us;
}

void cr_quorum_note_reached(struct cr_client *client)
{
    client->quorum.pause_us = client->quorum.paused_until_us = 0;
}
