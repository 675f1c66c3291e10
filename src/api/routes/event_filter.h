/* SPDX-License-Identifier: Apache-2.0 */
/* event_filter.h: what a client of /v1/events asks for (docs/reference/http-events.md). */
#ifndef CR_API_ROUTES_EVENT_FILTER_H
#define CR_API_ROUTES_EVENT_FILTER_H

#include "http/target.h"
#include "store/history/replay.h"
#include "json/event_id.h"

_Static_assert((int)CR_POSITION_MAX < (int)CR_POSITION_OF_COMMIT, "ids ascend");

enum { CR_FILTER_VALUES_MAX = 8 };

/* All zero: every transaction that took effect, from the next commit on, as a stream. */
struct cr_event_filter {
    bool has_after, with_rejected, shows_era;
    struct cr_place after;
    bool has_era; /* of `after` */
    uint64_t era;
    uint64_t limit; /* of a page */
    uint32_t prefixes_count, accounts_count, writers_count, types_count, events_count;
    struct {
        size_t count;
        uint8_t bytes[CR_STATE_KEY_BYTES_MAX];
    } prefixes[CR_FILTER_VALUES_MAX];
    struct cr_hash accounts[CR_FILTER_VALUES_MAX], writers[CR_FILTER_VALUES_MAX];
    char types[CR_FILTER_VALUES_MAX][24];
    char events[CR_FILTER_VALUES_MAX][CR_CALL_NAME_BYTES_MAX + 1];
};

/* Adds a parameter. Returns what is wrong with it, or NULL. */
const char *cr_event_filter_add(struct cr_event_filter *filter, const struct cr_pair *pair);
bool cr_event_filter_names(const struct cr_event_filter *filter, const char *type);
bool cr_event_filter_takes(const struct cr_event_filter *filter, const struct cr_history_item *tx);
bool cr_event_filter_takes_commit(const struct cr_event_filter *filter,
                                  const struct cr_history_item *end);

#endif
