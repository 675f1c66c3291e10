/* SPDX-License-Identifier: Apache-2.0 */
/* followers.c: GET /v1/events. A follower's page comes from the nodes, but the follower never waits
 * there. One call watches all events, and wakes the followers that an event may concern. These ask
 * a few at a time, so that they leave connections and processors to payments, and share the
 * pages that they get (feeds.h). */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "api/routes/event_filter.h"
#include "gateway/feeds.h"
#include "gateway/forward.h"

enum {
    ASKING_MAX = 8,
    PACE_US = 1000,     /* between two rounds of followers */
    YIELDING_US = 5000, /* the same while a write is open */
    BURST_US = 2 * PACE_US,
    NEWS_US = 2000, /* between two pages of news, so that a busy ledger costs little */
    NEWS_WAIT_S = 5,
    NEWS_MAX = 100, /* as in NEWS_QUERY */
    QUERY_BYTES = 8192,
};

#define NEWS_QUERY "limit=100&result=all&type=transaction,commit,epoch"

struct cr_follower {
    struct cr_forward *forward;
    enum { QUEUED, ASKING, WAITING, PARKED } state; /* WAITING: for the same request of another */
    bool may_wait;   /* else it wants to know what the nodes have now */
    bool has_waited; /* since its last request */
    TAILQ_ENTRY(cr_follower) in_all, in_queue;
    struct cr_event_filter filter; /* `after` moves on */
    struct cr_place news;          /* it may have an event up to here */
    struct cr_timer timeout;       /* stopped: it is answered after its next round */
    char query[];
};

struct cr_followers {
    struct cr_client *client;
    TAILQ_HEAD(, cr_follower) all, queue, asking, waiting;
    uint32_t asking_count;
    struct cr_timer turn, news_turn;
    uint64_t paced_us;        /* up to which the rounds so far have used their time */
    struct cr_call *news;     /* NULL: nobody waits */
    struct cr_place known;    /* the last event that it has seen, or where it has begun */
    struct cr_event_id began; /* from here to `known`, its events are confirmed and complete */
    struct cr_feeds feeds;    /* they count while `news` would tell of a recovery or stale nodes */
    bool is_stale, is_stopped;
};

static struct cr_followers *followers_of(const struct cr_follower *f)
{
    return f->forward->gateway->followers;
}

static void enqueue(struct cr_follower *f)
{
    struct cr_followers *all = followers_of(f);
    f->state = QUEUED;
    TAILQ_INSERT_TAIL(&all->queue, f, in_queue);
    if (all->turn.at_us == 0) cr_timer_set(&all->client->pool.loop, &all->turn, CR_TIMER_SOON);
}

static bool asks_the_same(const struct cr_follower *a, const struct cr_follower *b)
{
    return a->filter.has_after && b->filter.has_after &&
           !cr_place_is_before(a->filter.after, b->filter.after) &&
           !cr_place_is_before(b->filter.after, a->filter.after) && strcmp(a->query, b->query) == 0;
}

static void end_round(struct cr_follower *f)
{
    struct cr_followers *all = followers_of(f);
    f->state = PARKED;
    TAILQ_REMOVE(&all->asking, f, in_queue);
    all->asking_count--;
    for (struct cr_follower *other = TAILQ_FIRST(&all->waiting), *next; other; other = next) {
        next = TAILQ_NEXT(other, in_queue);
        if (!asks_the_same(f, other)) continue;
        TAILQ_REMOVE(&all->waiting, other, in_queue);
        enqueue(other);
    }
    cr_timer_set(&all->client->pool.loop, &all->turn, CR_TIMER_SOON);
}

void cr_followers_remove(struct cr_forward *forward)
{
    struct cr_follower *f = forward->follower;
    if (!f) return;
    struct cr_followers *all = followers_of(f);
    if (f->state == QUEUED) TAILQ_REMOVE(&all->queue, f, in_queue);
    if (f->state == WAITING) TAILQ_REMOVE(&all->waiting, f, in_queue);
    if (f->state == ASKING) end_round(f);
    TAILQ_REMOVE(&all->all, f, in_all);
    cr_timer_stop(&all->client->pool.loop, &f->timeout);
    free(f);
    forward->follower = NULL;
}

/* ---- news ---- */

/* `key` is text, or has the member "hex". */
static bool has_prefix(const json_t *key, const uint8_t *prefix, size_t count)
{
    const json_t *hex = json_object_get(key, "hex");
    if (!hex)
        return count <= json_string_length(key) &&
               memcmp(json_string_value(key), prefix, count) == 0;
    if (json_string_length(hex) < 2 * count) return false;
    for (size_t i = 0; i < count; i++) {
        uint8_t byte;
        if (cr_hex_decode(json_string_value(hex) + 2 * i, 2, &byte, 1) != CR_OK ||
            byte != prefix[i])
            return false;
    }
    return true;
}

static bool writes_below(const struct cr_event_filter *filter, const json_t *data)
{
    const json_t *operations = json_object_get(data, "operations");
    for (size_t i = 0; i < json_array_size(operations); i++) {
        const json_t *key = json_object_get(json_array_get(operations, i), "key");
        for (uint32_t k = 0; key && k < filter->prefixes_count; k++) {
            const size_t count = filter->prefixes[k].count;
            if (count == 0 || has_prefix(key, filter->prefixes[k].bytes, count)) return true;
        }
    }
    return filter->prefixes_count == 0;
}

static bool names_account(const struct cr_event_filter *filter, const char *text)
{
    char id[2 * CR_HASH_BYTES + 1];
    for (uint32_t i = 0; i < filter->accounts_count && text; i++) {
        cr_hex_encode(filter->accounts[i].bytes, CR_HASH_BYTES, id);
        if (strstr(text, id)) return true;
    }
    return filter->accounts_count == 0 || !text;
}

/* It errs towards true. Only for accounts could it err the other way, and that would delay an event
 * but lose none (is_up_to_date). `text` is the event as JSON. */
static bool may_concern(const struct cr_event_filter *filter, const json_t *event, const char *text)
{
    const char *type = cr_client_text(event, "event");
    const json_t *data = json_object_get(event, "data");
    if (json_object_get(data, "movements") && cr_event_filter_names(filter, "movement"))
        return true;
    if (strcmp(type, "transaction") != 0) return cr_event_filter_names(filter, type);
    return writes_below(filter, data) && names_account(filter, text);
}

/* Of those that the event may concern, or of all if it is NULL. */
static void wake(struct cr_followers *all, const json_t *event, struct cr_place place)
{
    char *text = event ? json_dumps(event, JSON_COMPACT) : NULL;
    for (struct cr_follower *f = TAILQ_FIRST(&all->all); f; f = TAILQ_NEXT(f, in_all)) {
        if (event && !may_concern(&f->filter, event, text)) continue;
        f->news = place;
        if (f->state == PARKED) enqueue(f);
    }
    all->known = place;
    free(text);
}

static void watch_from(struct cr_followers *all, struct cr_event_id after)
{
    const struct cr_follow_order order = {NEWS_QUERY, true, after, NEWS_WAIT_S};
    all->news = cr_follow_start(all->client, &order);
    all->known = after.place;
    all->began = after;
}

static void on_news_turn(void *context)
{
    struct cr_followers *all = context;
    cr_follow_again(all->news, NEWS_WAIT_S);
}

/* If it has failed, is unconfirmed or has fallen behind, all followers ask, and the first one that
 * waits again begins a new watch. */
void cr_followers_take_news(struct cr_followers *all)
{
    struct cr_loop *loop = &all->client->pool.loop;
    const struct cr_follow_page page = cr_follow_page_of(all->news);
    const bool has_turned_stale = page.stale && !all->is_stale;
    const bool is_behind = page.more && json_array_size(page.events) == NEWS_MAX;
    all->is_stale = page.stale != NULL;
    const bool has_failed = all->news->err != CR_OK || all->news->is_unconfirmed;
    if (has_failed || is_behind || has_turned_stale || TAILQ_EMPTY(&all->all)) {
        cr_call_free(all->news);
        all->news = NULL;
        cr_feeds_clear(&all->feeds);
        wake(all, NULL, (struct cr_place){0});
        return;
    }
    for (size_t i = 0; i < json_array_size(page.events); i++) {
        const json_t *event = json_array_get(page.events, i);
        wake(all, event, cr_follow_place_of(event));
    }
    if (cr_call_warning(all->news)[0]) all->began.place = all->known;
    cr_timer_set(loop, &all->news_turn, loop->now_us + NEWS_US);
}

/* ---- the rounds of a follower ---- */

static const char *write_id(const struct cr_follower *f, struct cr_place place, uint64_t era,
                            char id[CR_EVENT_ID_BYTES])
{
    return cr_event_id_write((struct cr_event_id){place, f->filter.shows_era, era}, id);
}

static void print_page(const struct cr_follower *f, const struct cr_feed_page *page, FILE *out)
{
    const uint64_t era = page->after.era;
    char id[CR_EVENT_ID_BYTES];
    fputs("{\"events\":[", out);
    for (size_t i = 0; i < page->count; i++) {
        const char *members = page->events[i].text + 1;
        fprintf(out, "%s{\"id\":\"%s\"%s%s", i > 0 ? "," : "",
                write_id(f, page->events[i].place, era, id), members[0] == '}' ? "" : ",", members);
    }
    fprintf(out, "],\"next\":\"%s\",\"more\":%s,\"era\":%" PRIu64 "}\n",
            write_id(f, f->filter.after, era, id), page->more ? "true" : "false", era);
}

static void answer(struct cr_follower *f, const struct cr_feed_page *page)
{
    char *text = NULL;
    size_t count = 0;
    FILE *out = open_memstream(&text, &count);
    if (out) print_page(f, page, out);
    const bool is_whole = out && !ferror(out);
    if (out && fclose(out) == 0 && is_whole)
        cr_gateway_send_text(f->forward, text, count);
    else
        cr_gateway_refuse(f->forward, 503, "unavailable", "out of memory");
    free(text);
}

static void answer_from_nodes(struct cr_follower *f, const struct cr_follow_page *page)
{
    const size_t count = json_array_size(page->events);
    struct cr_feed_event *events = calloc(count + 1, sizeof *events);
    bool is_whole = events != NULL;
    for (size_t i = 0; is_whole && i < count; i++) {
        json_t *event = json_array_get(page->events, i);
        events[i] = (struct cr_feed_event){cr_follow_place_of(event), cr_feed_text_of(event)};
        is_whole = events[i].text != NULL;
    }
    f->forward->stale = page->stale;
    if (cr_call_warning(f->forward->call)[0])
        f->forward->warning = cr_call_warning(f->forward->call);
    if (is_whole)
        answer(f, &(struct cr_feed_page){events, count, page->after, page->more});
    else
        cr_gateway_refuse(f->forward, 503, "unavailable", "out of memory");
    for (size_t i = 0; events && i < count; i++)
        free(events[i].text);
    free(events);
}

static void park(struct cr_follower *f, uint64_t era)
{
    struct cr_followers *all = followers_of(f);
    if (!all->news) watch_from(all, (struct cr_event_id){f->filter.after, true, era});
    if (!all->news || cr_place_is_before(f->filter.after, f->news)) enqueue(f);
}

static void take_round(struct cr_forward *forward)
{
    struct cr_follower *f = forward->follower;
    const struct cr_call *call = forward->call;
    const struct cr_follow_page page = cr_follow_page_of(call);
    const bool may_wait =
        f->filter.has_after && f->timeout.at_us != 0 && !followers_of(f)->is_stopped;
    end_round(f);
    if (call->err == CR_OK && f->filter.has_after && !cr_call_warning(call)[0] &&
        followers_of(f)->news)
        cr_feeds_add(&followers_of(f)->feeds, f->query, f->filter.after, &page);
    /* Without `agree`, a gateway whose other nodes are down goes on by the word of the last one. */
    f->filter.after =
        forward->gateway->client->pool.options.agree ? page.after.place : page.searched;
    if (cr_place_is_before(page.after.place, f->filter.after))
        forward->warning = "too few nodes confirm that no event is missing";
    if (call->err == CR_OK && !page.events && !page.more && may_wait) {
        park(f, page.after.era);
        cr_call_free(forward->call);
        forward->call = NULL;
        return;
    }
    if (call->err == CR_OK)
        answer_from_nodes(f, &page);
    else if (call->err != CR_ERR_UNAVAILABLE && call->err != CR_ERR_PERMISSION &&
             call->reply.status > 0)
        cr_gateway_send(forward, (unsigned)call->reply.status, cr_call_parse(&call->reply));
    else
        cr_gateway_refuse_call(forward);
    cr_followers_remove(forward);
}

/* False: the nodes must be asked. */
static bool serve_from_feed(struct cr_followers *all, struct cr_follower *f,
                            struct cr_event_id after)
{
    struct cr_feed_page page;
    if (!all->news || all->is_stale || !f->filter.has_after ||
        !cr_feeds_read(&all->feeds, f->query, after, f->filter.limit, &page))
        return false;
    if (page.count == 0)
        return f->timeout.at_us != 0 && !cr_place_is_before(page.after.place, all->known);
    f->filter.after = page.after.place;
    struct cr_forward *forward = f->forward;
    answer(f, &page);
    cr_followers_remove(forward);
    return true;
}

/* Whether the news show that it has no event up to all->known. */
static bool is_up_to_date(const struct cr_followers *all, const struct cr_follower *f)
{
    const struct cr_event_filter *filter = &f->filter;
    return all->news && !all->is_stale && filter->has_after && filter->accounts_count == 0 &&
           (!filter->has_era || filter->era == all->began.era) &&
           cr_place_is_before(all->began.place, all->known) &&
           !cr_place_is_before(filter->after, all->began.place) &&
           !cr_place_is_before(filter->after, f->news) &&
           !cr_place_is_before(all->known, filter->after);
}

/* A follower that nothing has concerned renews its request without a search at the nodes. False:
 * they must be asked. */
static bool serve_from_news(struct cr_followers *all, struct cr_follower *f)
{
    struct cr_forward *forward = f->forward;
    if (!f->may_wait || !is_up_to_date(all, f)) return false;
    if (f->timeout.at_us != 0) return true;
    f->filter.after = all->known;
    answer(f, &(struct cr_feed_page){.after = all->began});
    cr_followers_remove(forward);
    return true;
}

/* The page of the other one will be in the feed. It may not, so a follower waits only once. */
static bool wait_for_other(struct cr_followers *all, struct cr_follower *f)
{
    const struct cr_follower *other = TAILQ_FIRST(&all->asking);
    while (other && !asks_the_same(f, other))
        other = TAILQ_NEXT(other, in_queue);
    f->has_waited = other && !f->has_waited;
    if (!f->has_waited) return false;
    f->state = WAITING;
    TAILQ_INSERT_TAIL(&all->waiting, f, in_queue);
    return true;
}

static void begin_round(struct cr_followers *all, struct cr_follower *f)
{
    const struct cr_follow_order order = {
        .query = f->query,
        .has_after = f->filter.has_after,
        .after = {f->filter.after, f->filter.has_era, f->filter.era}};
    TAILQ_REMOVE(&all->queue, f, in_queue);
    f->state = PARKED;
    if (serve_from_feed(all, f, order.after) || serve_from_news(all, f) || wait_for_other(all, f))
        return;
    f->state = ASKING;
    TAILQ_INSERT_TAIL(&all->asking, f, in_queue);
    all->asking_count++;
    cr_gateway_await(f->forward, cr_follow_start(all->client, &order), take_round);
    if (!f->forward->call) cr_followers_remove(f->forward);
}

static void on_turn(void *context)
{
    struct cr_followers *all = context;
    struct cr_loop *loop = &all->client->pool.loop;
    all->paced_us = cr_max(all->paced_us, loop->now_us - BURST_US);
    while (!TAILQ_EMPTY(&all->queue) && all->asking_count < ASKING_MAX) {
        if (all->paced_us > loop->now_us) {
            cr_timer_set(loop, &all->turn, all->paced_us);
            return;
        }
        struct cr_follower *next = TAILQ_FIRST(&all->queue);
        all->paced_us += next->forward->gateway->writing > 0 ? YIELDING_US : PACE_US;
        begin_round(all, next);
    }
}

static void on_timeout(void *context)
{
    struct cr_follower *f = context;
    if (f->state == PARKED) enqueue(f);
}

/* ---- new followers ---- */

/* The query for the nodes, without the parameters about ids. False: it is too long. */
static bool write_query(const struct cr_http_target *target, char query[QUERY_BYTES])
{
    size_t at = 0;
    for (uint32_t i = 0; i < target->parameters_count; i++) {
        const struct cr_pair *pair = &target->parameters[i];
        if (strcmp(pair->name, "after") == 0 || strcmp(pair->name, "ids") == 0) continue;
        if (at + pair->name_count + 3 > QUERY_BYTES) return false;
        at +=
            (size_t)snprintf(query + at, QUERY_BYTES - at, "%s%s=", at > 0 ? "&" : "", pair->name);
        if (!cr_http_escape(pair->value, pair->value_count, query + at, QUERY_BYTES - at))
            return false;
        at += strlen(query + at);
    }
    return true;
}

/* Returns what is wrong with the request, or NULL. */
static const char *read_filter(const struct cr_forward *forward,
                               const struct cr_http_target *target, struct cr_event_filter *filter,
                               char query[QUERY_BYTES])
{
    const char *last = cr_http_head_find(&forward->stream->head, "Last-Event-ID"), *fault = NULL;
    for (uint32_t i = 0; i < target->parameters_count && !fault; i++)
        fault = cr_event_filter_add(filter, &target->parameters[i]);
    if (!fault && last && last[0])
        fault = cr_event_filter_add(filter, &(struct cr_pair){"after", last, 5, strlen(last)});
    if (!fault && filter->limit == 0)
        return "a gateway passes events in pages: add limit=100 and 'Prefer: wait=30'";
    return fault || write_query(target, query) ? fault : "the filters are too long";
}

void cr_followers_add(struct cr_forward *forward, const struct cr_http_target *target,
                      uint64_t wait_us)
{
    struct cr_followers *all = forward->gateway->followers;
    struct cr_loop *loop = &all->client->pool.loop;
    struct cr_event_filter filter = {0};
    char query[QUERY_BYTES];
    const char *fault = read_filter(forward, target, &filter, query);
    struct cr_follower *f = fault || all->is_stopped ? NULL : malloc(sizeof *f + strlen(query) + 1);
    if (!f) {
        cr_gateway_refuse(forward, fault ? 400 : 503, fault ? "malformed" : "unavailable",
                          fault ? fault : "the gateway stops, or is out of memory");
        return;
    }
    *f = (struct cr_follower){.forward = forward,
                              .may_wait = wait_us > 0,
                              .filter = filter,
                              .news = all->news ? all->known : (struct cr_place){0},
                              .timeout = {.fire = on_timeout, .context = f}};
    memcpy(f->query, query, strlen(query) + 1);
    if (wait_us > 0) cr_timer_set(loop, &f->timeout, loop->now_us + wait_us);
    forward->follower = f;
    TAILQ_INSERT_TAIL(&all->all, f, in_all);
    enqueue(f);
}

/* ---- all of them ---- */

struct cr_followers *cr_followers_new(struct cr_client *client)
{
    struct cr_followers *all = malloc(sizeof *all);
    if (!all) return NULL;
    *all = (struct cr_followers){.client = client,
                                 .turn = {.fire = on_turn, .context = all},
                                 .news_turn = {.fire = on_news_turn, .context = all}};
    TAILQ_INIT(&all->all);
    TAILQ_INIT(&all->queue);
    TAILQ_INIT(&all->asking);
    TAILQ_INIT(&all->waiting);
    return all;
}

void cr_followers_stop(struct cr_followers *all)
{
    all->is_stopped = true;
    for (struct cr_follower *f = TAILQ_FIRST(&all->all), *next; f; f = next) {
        struct cr_forward *forward = f->forward;
        next = TAILQ_NEXT(f, in_all);
        cr_call_free(forward->call);
        forward->call = NULL;
        cr_gateway_refuse(forward, 503, "unavailable", "the gateway stops");
        cr_followers_remove(forward);
    }
    cr_timer_stop(&all->client->pool.loop, &all->turn);
    cr_timer_stop(&all->client->pool.loop, &all->news_turn);
    cr_call_free(all->news);
    all->news = NULL;
    cr_feeds_clear(&all->feeds);
}

void cr_followers_free(struct cr_followers *all)
{
    if (all) cr_followers_stop(all);
    free(all);
}
