/* SPDX-License-Identifier: Apache-2.0 */
/* forecast.h: when disk and memory will be full (docs/guides/capacity.md). Rates come from the
 * ledger's own times, so a restart or a backfill does not change them. */
#ifndef CR_NODE_UPKEEP_FORECAST_H
#define CR_NODE_UPKEEP_FORECAST_H

#include "store/history/history.h"

enum { CR_FORECAST_DAYS_MAX = 36500, CR_FORECAST_DAY_S = 86400 };

struct cr_node_usage {
    uint64_t age_ms;                 /* of the chain */
    struct cr_history_growth recent; /* of the last week */
    uint32_t members;
    uint64_t history_bytes, state_bytes;
    uint64_t entries, loaded_bytes, budget_bytes; /* of the state and its pages */
    uint64_t unpruned_bytes;                      /* of a log that is kept whole; else 0 */
    uint64_t keep_bytes, keep_ms;                 /* limits of the history */
    uint64_t disk_room, memory_room;
};

struct cr_forecast {
    uint64_t disk_per_day, memory_per_day; /* bytes */
    uint64_t disk_full_s, memory_full_s;   /* whole days */
};

struct cr_forecast cr_forecast_of(const struct cr_node_usage *usage);

#endif
