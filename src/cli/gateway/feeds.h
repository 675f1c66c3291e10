/* SPDX-License-Identifier: Apache-2.0 */
/* feeds.h: the latest confirmed events of a few queries, so that followers with the same query do
 * not each ask the nodes for them. */
#ifndef CR_CLI_GATEWAY_FEEDS_H
#define CR_CLI_GATEWAY_FEEDS_H

#include "client/follow.h"

enum { CR_FEEDS = 8 };

/* `events` are all that pass `query` after `start`, up to `end`. */
struct cr_feed {
    char *query; /* NULL: it is free */
    json_t *events;
    size_t bytes; /* of their text */
    struct cr_place start, end;
    uint64_t era, used;
};

/* All zero: empty. */
struct cr_feeds {
    struct cr_feed items[CR_FEEDS];
    uint64_t uses;
};

void cr_feeds_clear(struct cr_feeds *feeds);
/* `page` is what the nodes have confirmed for `query` after the place `after`. */
void cr_feeds_add(struct cr_feeds *feeds, const char *query, struct cr_place after,
                  const struct cr_follow_page *page);
/* False: no feed covers the place `after`. Else the caller owns out->events, which may be NULL. */
bool cr_feeds_read(struct cr_feeds *feeds, const char *query, struct cr_event_id after,
                   uint64_t limit, struct cr_follow_page *out);

#endif
