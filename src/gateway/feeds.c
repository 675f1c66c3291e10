/* SPDX-License-Identifier: Apache-2.0 */
#include "gateway/feeds.h"

#include <stdlib.h>
#include <string.h>

enum { FEED_BYTES_MAX = 512 << 10 };

char *cr_feed_text_of(json_t *event)
{
    json_t *copy = json_copy(event);
    (void)json_object_del(copy, "id");
    char *text = copy ? json_dumps(copy, JSON_COMPACT) : NULL;
    json_decref(copy);
    return text;
}

static void clear(struct cr_feed *feed)
{
    for (size_t i = 0; i < feed->count; i++)
        free(feed->events[i].text);
    free(feed->events);
    free(feed->query);
    memset(feed, 0, sizeof *feed);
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

static size_t bytes_of(const struct cr_feed_event *event)
{
    return sizeof *event + strlen(event->text);
}

static bool insert(struct cr_feed *feed, size_t index, json_t *event)
{
    struct cr_feed_event *events = realloc(feed->events, (feed->count + 1) * sizeof *events);
    if (!events) return false;
    feed->events = events;
    const struct cr_feed_event item = {cr_follow_place_of(event), cr_feed_text_of(event)};
    if (!item.text) return false;
    memmove(events + index + 1, events + index, (feed->count++ - index) * sizeof *events);
    events[index] = item;
    feed->bytes += bytes_of(&item);
    return true;
}

static void drop_oldest(struct cr_feed *feed)
{
    size_t dropped = 0;
    for (; dropped < feed->count && feed->bytes > FEED_BYTES_MAX; dropped++) {
        feed->start = feed->events[dropped].place;
        feed->bytes -= bytes_of(&feed->events[dropped]);
        free(feed->events[dropped].text);
    }
    if (dropped == 0) return;
    feed->count -= dropped;
    memmove(feed->events, feed->events + dropped, feed->count * sizeof *feed->events);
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
        if (!insert(feed, is_later ? feed->count : earlier++, event)) return false;
    }
    if (cr_place_is_before(after, feed->start)) feed->start = after;
    if (cr_place_is_before(feed->end, page->after.place)) feed->end = page->after.place;
    drop_oldest(feed);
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
                                 .start = after,
                                 .end = after,
                                 .era = page->after.era,
                                 .used = ++feeds->uses};
    }
    const bool is_too_old = cr_place_is_before(page->after.place, feed->start);
    if (!feed->query || (!is_too_old && !extend(feed, after, page))) clear(feed);
}

bool cr_feeds_read(struct cr_feeds *feeds, const char *query, struct cr_event_id after,
                   uint64_t limit, struct cr_feed_page *out)
{
    const struct cr_feed *feed = find(feeds, query);
    if (!feed || (after.has_era && after.era != feed->era) ||
        cr_place_is_before(after.place, feed->start) || cr_place_is_before(feed->end, after.place))
        return false;
    size_t first = feed->count;
    while (first > 0 && cr_place_is_before(after.place, feed->events[first - 1].place))
        first--;
    const size_t left = feed->count - first, count = cr_min(left, limit);
    *out = (struct cr_feed_page){.events = count > 0 ? feed->events + first : NULL,
                                 .count = count,
                                 .after = {feed->end, true, feed->era},
                                 .more = count < left};
    if (out->more) out->after.place = count > 0 ? out->events[count - 1].place : after.place;
    return true;
}
