/* SPDX-License-Identifier: Apache-2.0 */
#include "api/turns.h"

#include "api/request.h"

static uint64_t used_by(const struct cr_turns *turns, uint32_t client)
{
    return cr_max(turns->used_us[client % CR_TURNS_CLIENTS], turns->floor_us);
}

static uint64_t rest_until_us(const struct cr_turns *turns)
{
    return turns->paid_us - cr_min(turns->paid_us, CR_TURNS_BURST_US);
}

void cr_turns_put(struct cr_turns *turns, struct cr_request *request, uint64_t now_us)
{
    struct cr_request **end = &turns->first;
    while (*end)
        end = &(*end)->next;
    request->next = NULL;
    request->queued_us = now_us;
    *end = request;
}

uint64_t cr_turns_due_us(const struct cr_turns *turns)
{
    if (!turns->first) return UINT64_MAX;
    return cr_min(rest_until_us(turns), turns->first->queued_us + CR_TURNS_WAIT_US_MAX);
}

struct cr_request *cr_turns_take(struct cr_turns *turns, uint64_t now_us)
{
    const bool has_budget = now_us >= rest_until_us(turns);
    struct cr_request **chosen = &turns->first;
    if (!turns->first) return NULL;
    if (has_budget) {
        for (struct cr_request **at = chosen; *at; at = &(*at)->next)
            if (used_by(turns, (*at)->client) < used_by(turns, (*chosen)->client)) chosen = at;
        turns->floor_us = used_by(turns, (*chosen)->client);
    }
    struct cr_request *request = *chosen;
    *chosen = request->next;
    request->is_over_budget = !has_budget;
    return request;
}

void cr_turns_charge(struct cr_turns *turns, uint32_t client, uint64_t began_us, uint64_t ended_us,
                     uint64_t processor_us)
{
    CR_ASSERT(turns->percent > 0);
    turns->used_us[client % CR_TURNS_CLIENTS] = used_by(turns, client) + ended_us - began_us;
    turns->paid_us = cr_max(turns->paid_us, began_us) + processor_us * 100 / turns->percent;
}
