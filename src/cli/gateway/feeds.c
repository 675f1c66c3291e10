/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/gateway/feeds.h"

#include <stdlib.h>
#include <string.h>

enum { FEED_BYTES_MAX = 512 << 10 };

static void clear(struct cr_feed *feed)
{
    free(feed->query);
    json_decref(feed->events);
    *feed = (struct cr_feed){0};
}

void cr_feeds_clear(struct cr_feeds *feeds)
{
    for (uint32_t i = 0; i < CR_FEEDS; i++)
        clear(&feeds->items[i]);
}

static struct cr_feed *find(struct cr_feeds *feeds, const char *query)
{
    for (struct cr_feed *feed = feeds->items; feed < feeds->items + CR_FEEDS; feed++) {
        if (!feed->query || strcmp(feed->query, query) != 0) continue;
        feed->used = ++feeds->uses;
        return feed;
    }
    return NULL;
}

static struct cr_feed *least_used(struct cr_feeds *feeds)
{
    struct cr_feed *least = feeds->items;
    for (struct cr_feed *feed = feeds->items; feed < feeds->items + CR_FEEDS; feed++)
        if (feed->used < least->used) least = feed;
    return least;
}

static size_t bytes_of(const json_t *event)
{
    return json_dumpb(event, NULL, 0, JSON_COMPACT);
}

/* The page overlaps the feed, or touches it. False: out of memory. */
static bool extend(struct cr_feed *feed, struct cr_place after, const struct cr_follow_page *page)
{
    size_t earlier = 0;
    for (size_t i = 0; i < json_array_size(page->events); i++) {
        json_t *event = json_array_get(page->events, i);
        const struct cr_place place = cr_follow_place_of(event);
        const bool is_later = cr_place_is_before(feed->end, place);
        if (!is_later && cr_place_is_before(feed->start, place)) continue;
        const size_t index = is_later ? json_array_size(feed->events) : earlier++;
        if (json_array_insert(feed->events, index, event) != 0) return false;
        feed->bytes += bytes_of(event);
    }
    if (cr_place_is_before(after, feed->start)) feed->start = after;
    if (cr_place_is_before(feed->end, page->after.place)) feed->end = page->after.place;
    while (feed->bytes > FEED_BYTES_MAX && json_array_size(feed->events) > 0) {
        const json_t *oldest = json_array_get(feed->events, 0);
        feed->start = cr_follow_place_of(oldest);
        feed->bytes -= cr_min(bytes_of(oldest), feed->bytes); /* answers change its id */
        (void)json_array_remove(feed->events, 0);
    }
    return true;
}

void cr_feeds_add(struct cr_feeds *feeds, const char *query, struct cr_place after,
                  const struct cr_follow_page *page)
{
    struct cr_feed *feed = find(feeds, query);
    if (!feed || feed->era != page->after.era || cr_place_is_before(feed->end, after)) {
        if (!feed) feed = least_used(feeds);
        clear(feed);
        *feed = (struct cr_feed){.query = strdup(query),
                                 .events = json_array(),
                                 .start = after,
                                 .end = after,
                                 .era = page->after.era,
                                 .used = ++feeds->uses};
    }
    const bool is_too_old = cr_place_is_before(page->after.place, feed->start);
    if (!feed->query || !feed->events || (!is_too_old && !extend(feed, after, page))) clear(feed);
}

bool cr_feeds_read(struct cr_feeds *feeds, const char *query, struct cr_event_id after,
                   uint64_t limit, struct cr_follow_page *out)
{
    const struct cr_feed *feed = find(feeds, query);
    if (!feed || (after.has_era && after.era != feed->era) ||
        cr_place_is_before(after.place, feed->start) || cr_place_is_before(feed->end, after.place))
        return false;
    size_t first = json_array_size(feed->events);
    while (first > 0 && cr_place_is_before(after.place, cr_follow_place_of(json_array_get(
                                                            feed->events, first - 1))))
        first--;
    const size_t left = json_array_size(feed->events) - first, count = cr_min(left, limit);
    *out = (struct cr_follow_page){.events = count > 0 ? json_array() : NULL,
                                   .after = {feed->end, true, feed->era},
                                   .more = count < left};
    for (size_t i = first; i < first + count; i++) {
        json_t *event = json_array_get(feed->events, i);
        if (json_array_append(out->events, event) != 0) {
            json_decref(out->events);
            return false;
        }
        if (out->more) out->after.place = cr_follow_place_of(event);
    }
    return true;
}
