/* SPDX-License-Identifier: Apache-2.0 */
#include "node/upkeep/forecast.h"

#define DAY_MS 86400000.0

enum {
    VOTE_BYTES = 2500, /* of a certificate, for each member */
    /* A first load of records is no trend, so the state's size is spread over at least this. */
    STATE_DAYS_MIN = 30,
    /* Memory for an entry (docs/spec/pages.md): above the pages, and in a loaded one. */
    INNER_BYTES = 3,
    LEAF_BYTES = 80,
};

static double per_day(uint64_t bytes, uint64_t ms, double days_min)
{
    const double days = (double)ms / DAY_MS;
    return (double)bytes / (days > days_min ? days : days_min);
}

static uint64_t seconds_until_full(double room, double bytes_per_day)
{
    const bool is_near = room < bytes_per_day * CR_FORECAST_DAYS_MAX;
    return (is_near ? (uint64_t)(room / bytes_per_day) : CR_FORECAST_DAYS_MAX) * CR_FORECAST_DAY_S;
}

/* Whether its limits let the history fill the disk. */
static bool may_fill_disk(const struct cr_node_usage *usage, double history_per_day)
{
    const double full = (double)usage->history_bytes + (double)usage->disk_room;
    return (double)usage->keep_bytes > full &&
           (double)usage->keep_ms / DAY_MS * history_per_day > full;
}

/* Loaded pages grow until they have their budget, and the nodes above them for ever. */
static void forecast_memory(const struct cr_node_usage *usage, struct cr_forecast *out)
{
    const double entries = per_day(usage->entries, usage->age_ms, STATE_DAYS_MIN);
    const double slow = entries * INNER_BYTES, fast = slow + entries * LEAF_BYTES;
    const uint64_t unused = usage->budget_bytes - cr_min(usage->budget_bytes, usage->loaded_bytes);
    const uint64_t beside_budget = usage->memory_room - cr_min(usage->memory_room, unused);
    out->memory_per_day =
        (uint64_t)(usage->entries * LEAF_BYTES < usage->budget_bytes ? fast : slow);
    out->memory_full_s = cr_max(seconds_until_full((double)usage->memory_room, fast),
                                seconds_until_full((double)beside_budget, slow));
}

struct cr_forecast cr_forecast_of(const struct cr_node_usage *usage)
{
    const struct cr_history_growth *recent = &usage->recent;
    /* Index and ids take an eighth of what the pieces do. Each epoch ends a piece. */
    const double history = per_day(recent->bytes + recent->bytes / 8, recent->ms, 1);
    const double certificates =
        per_day(recent->pieces * usage->members * VOTE_BYTES, recent->ms, 1);
    const double disk = (may_fill_disk(usage, history) ? history : 0) + certificates +
                        per_day(usage->unpruned_bytes, usage->age_ms, 1) +
                        per_day(usage->state_bytes, usage->age_ms, STATE_DAYS_MIN);
    struct cr_forecast forecast = {.disk_per_day = (uint64_t)disk,
                                   .disk_full_s =
                                       seconds_until_full((double)usage->disk_room, disk)};
    forecast_memory(usage, &forecast);
    return forecast;
}
