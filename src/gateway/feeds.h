/* SPDX-License-Identifier: Apache-2.0 */
/* feeds.h: the latest confirmed events of a few queries, so that followers with the same query do
 * not each ask the nodes for them. They are kept as text, because writing JSON costs the most. */
#ifndef CR_GATEWAY_FEEDS_H
#define CR_GATEWAY_FEEDS_H

#include "client/follow.h"

enum { CR_FEEDS = 8 };

struct cr_feed_event {
    struct cr_place place;
    char *text; /* of cr_feed_text_of */
};

/* An event of a page as a JSON object without its id, which depends on the follower. The caller
 * frees it. NULL: out of memory. */
char *cr_feed_text_of(json_t *event);

/* `events` are all that pass `query` after `start`, up to `end`. */
struct cr_feed {
    char *query; /* NULL: it is free */
    struct cr_feed_event *events;
    size_t count, bytes;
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

struct cr_feed_page {
    const struct cr_feed_event *events; /* valid until the feeds change */
    size_t count;
    struct cr_event_id after; /* no event up to here is missing */
    bool more;
};
/* False: no feed covers the place `after`. */
bool cr_feeds_read(struct cr_feeds *feeds, const char *query, struct cr_event_id after,
                   uint64_t limit, struct cr_feed_page *out);

#endif
