/* SPDX-License-Identifier: Apache-2.0 */
#include "client/follow.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "client/ask.h"
#include "client/routes.h"
#include "os/clock.h"

#define SECOND_US UINT64_C(1000000)
enum { PAGE_BYTES_MAX = 4 << 20, PRESENT_BYTES_MAX = 4096, FOLLOW_WAIT_S = 5 };

/* What one node has said. */
struct source {
    struct cr_place searched; /* it has no further event up to here */
    bool has_later_era;       /* so it is asked for the last kept commit */
    uint32_t seat;
    /* of this round */
    json_t *events; /* NULL: it has sent no page */
    struct cr_event_id next;
    bool more;
    json_t *problem; /* with which it has refused, or NULL */
};

struct following {
    struct cr_call call;
    bool has_after;
    struct cr_follow_page page;
    uint32_t wait_seconds;
    uint32_t first; /* node of the next round */
    /* of this round */
    bool is_decided;
    struct cr_authors answered, current, refusing, recovered; /* current: answered, and not stale */
    char *event_text;                                         /* for cr_call_event */
    struct source sources[CR_VALIDATORS_MAX];
    char query[];
};

struct asked {
    struct cr_call_attempt attempt;
    char path[];
};

static struct cr_place later_of(struct cr_place a, struct cr_place b)
{
    return cr_place_is_before(a, b) ? b : a;
}

static bool read_id(const json_t *object, const char *name, struct cr_event_id *out)
{
    const char *text = cr_client_text(object, name);
    return cr_event_id_read(text, strlen(text), out);
}

struct cr_place cr_follow_place_of(const json_t *event)
{
    struct cr_event_id id;
    (void)read_id(event, "id", &id);
    return id.place;
}

static bool has_events(const struct source *source)
{
    return json_array_size(source->events) > 0;
}

static struct cr_place first_place_of(const struct source *source)
{
    return cr_follow_place_of(json_array_get(source->events, 0));
}

/* ---- asking ---- */

static bool has_news(const struct following *f)
{
    CR_FOR_EACH_VOICE (i, &f->answered)
        if (has_events(&f->sources[i])) return true;
    return false;
}

/* Nodes that were late are the last resort, also before an event would count unconfirmed. */
static bool needs_avoided(const struct following *f)
{
    return cr_authors_is_empty(&f->current) ||
           (has_news(f) && cr_client_compares(f->call.client) && !cr_call_is_awaiting(&f->call));
}

/* Only the first node waits for news. A further one waits a moment for an event that it shall
 * confirm. */
static uint32_t seconds_to_wait(const struct following *f)
{
    if (has_news(f)) return 1;
    if (!cr_authors_is_empty(&f->current) || f->page.more) return 0;
    return cr_authors_is_empty(&f->answered) ? f->wait_seconds : f->wait_seconds > 0;
}

static struct cr_call_attempt *prepare(struct cr_call *call, uint32_t node)
{
    struct following *f = (struct following *)call;
    const struct cr_pool *pool = &call->client->pool;
    const struct source *source = &f->sources[node];
    char id[CR_EVENT_ID_BYTES];
    if (cr_pool_is_avoided(pool->nodes[node]) && !needs_avoided(f)) return NULL;
    const size_t bytes = strlen(f->query) + 32 + sizeof id;
    struct asked *a = calloc(1, sizeof *a + bytes);
    if (!a) return NULL;
    /* Older nodes refuse an id with an era. */
    cr_event_id_write((struct cr_event_id){later_of(f->page.after.place, source->searched),
                                           source->has_later_era, f->page.after.era},
                      id);
    (void)snprintf(a->path, bytes, "/v1/events?%s%s%s", f->query, f->has_after ? "&after=" : "",
                   f->has_after ? id : "");
    const uint32_t wait = f->has_after ? seconds_to_wait(f) : 0;
    a->attempt.attempt.request = (struct cr_http_request){
        .method = "GET",
        .path = a->path,
        .wait_seconds = wait,
        .reply_bytes_max = f->has_after ? PAGE_BYTES_MAX : PRESENT_BYTES_MAX};
    call->slow_us = (wait + 1) * SECOND_US;
    return &a->attempt;
}

/* ---- what enough nodes say ---- */

/* With `thirds` 1 one of them is honest, and with 2 most of them are. Two nodes are compared,
 * too. */
static bool are_enough(const struct following *f, const struct cr_authors *nodes, uint32_t thirds)
{
    const struct cr_pool *pool = &f->call.client->pool;
    struct cr_authors counted = {0};
    uint64_t weight = 0;
    CR_FOR_EACH_VOICE (i, nodes)
        weight += cr_pool_weigh(pool, f->sources[i].seat, &counted);
    if (!pool->options.agree && cr_pool_count(pool) == 2) return weight == 2;
    return weight > thirds * (cr_pool_poll(pool).needed - 1);
}

static bool is_strict(const struct following *f)
{
    return cr_pool_poll(&f->call.client->pool).rigour == CR_RIGOUR_STRICT;
}

/* Stale nodes count only if no others have answered. */
static const struct cr_authors *best_nodes(const struct following *f)
{
    return cr_authors_is_empty(&f->current) ? &f->answered : &f->current;
}

static bool is_before(struct cr_event_id a, struct cr_event_id b)
{
    return a.era != b.era ? a.era < b.era : cr_place_is_before(a.place, b.place);
}

/* How far this node would let the follower move. One without a position moves to the present. */
static struct cr_event_id reach_of(const struct following *f, uint32_t node)
{
    const struct source *source = &f->sources[node];
    if (f->has_after) return (struct cr_event_id){source->searched, true, f->page.after.era};
    return cr_authors_has(best_nodes(f), node) ? source->next : (struct cr_event_id){0};
}

/* Moves on to the latest place that enough nodes reach. */
static void advance(struct following *f)
{
    const uint32_t count = f->call.client->pool.nodes_end;
    for (uint32_t i = 0; i < count; i++) {
        const struct cr_event_id reach = reach_of(f, i);
        struct cr_authors beyond = {0};
        for (uint32_t k = 0; k < count; k++)
            if (!is_before(reach_of(f, k), reach)) cr_authors_add(&beyond, k);
        if (is_before(f->page.after, reach) && are_enough(f, &beyond, 1)) f->page.after = reach;
    }
    f->page.searched = f->page.after.place;
    f->has_after = true;
}

/* How many events of this node enough others report, too. */
static size_t count_confirmed(const struct following *f, const struct source *of)
{
    struct cr_authors same = f->answered;
    size_t count = 0;
    for (; count < json_array_size(of->events); count++) {
        const json_t *event = json_array_get(of->events, count);
        CR_FOR_EACH_VOICE (i, &f->answered) {
            if (f->sources[i].next.era != of->next.era ||
                !json_equal(event, json_array_get(f->sources[i].events, count)))
                cr_authors_remove(&same, i);
        }
        if (!are_enough(f, &same, 1)) break;
    }
    return count;
}

static bool is_quiet(const struct following *f, const struct source *of)
{
    struct cr_authors quiet = {0};
    CR_FOR_EACH_VOICE (i, &f->current)
        if (!has_events(&f->sources[i]) && f->sources[i].next.era == of->next.era)
            cr_authors_add(&quiet, i);
    return !has_events(of) && are_enough(f, &quiet, 1);
}

static void take_events(struct following *f, uint32_t node, size_t count)
{
    const struct source *from = &f->sources[node];
    struct cr_authors liars = {0};
    bool is_named = false;
    f->page.events = json_array();
    for (size_t i = 0; i < count; i++) {
        if (json_array_append(f->page.events, json_array_get(from->events, i)) != 0) return;
        f->page.after.place = cr_follow_place_of(json_array_get(from->events, i));
    }
    CR_FOR_EACH_VOICE (i, &f->answered) {
        struct source *source = &f->sources[i];
        const bool has_hidden =
            !has_events(source) && !cr_place_is_before(source->searched, first_place_of(from));
        const bool differs =
            has_events(source) && cr_authors_has(&f->current, i) &&
            !json_equal(json_array_get(source->events, 0), json_array_get(from->events, 0));
        const struct cr_pool_node *known = f->call.client->pool.nodes[i];
        is_named |= known && known->names_commits;
        if (has_hidden || differs) cr_authors_add(&liars, i);
        if (has_hidden) source->searched = (struct cr_place){0};
        if (json_equal(source->events, f->page.events)) source->searched = source->next.place;
    }
    if (f->call.is_unconfirmed) return;
    cr_call_overrule(&f->call, &liars);
    /* A read after an event sees its effects. */
    if (is_named)
        cr_call_remember(&f->call, node,
                         (struct cr_height){from->next.era, f->page.after.place.commit});
}

/* Ends the round with the word of this node. A node without news does not begin the next one: it
 * may hold requests, or be behind without knowing. */
static void decide(struct following *f, uint32_t node, size_t count)
{
    const struct source *from = &f->sources[node];
    if (count > 0) take_events(f, node, count);
    if (!cr_authors_is_empty(&f->current)) f->page.stale = NULL;
    if (f->page.stale)
        cr_call_warn_stale(&f->call, cr_authors_next(&f->answered, 0), f->page.stale);
    if (!f->has_after) f->page.after.place = from->next.place;
    f->page.after.era = from->next.era;
    f->page.after.has_era = true;
    f->page.more = count > 0 && count < json_array_size(from->events);
    CR_FOR_EACH_VOICE (i, &f->answered)
        f->page.more |= f->sources[i].more;
    advance(f);
    f->first = count > 0 ? node : (f->first + 1) % f->call.client->pool.nodes_end;
    f->is_decided = true;
    cr_call_set_result(&f->call, CR_OK, &(struct cr_pool_reply){0});
}

/* ---- when too few nodes say the same ---- */

/* The node with the earliest event; without events, the one with the least reach. */
static uint32_t find_earliest(const struct following *f, const struct cr_authors *nodes)
{
    uint32_t best = cr_authors_next(nodes, 0);
    CR_FOR_EACH_VOICE (i, nodes) {
        const struct source *a = &f->sources[i], *b = &f->sources[best];
        const bool is_earlier = has_events(a)
                                    ? cr_place_is_before(first_place_of(a), first_place_of(b))
                                    : is_before(reach_of(f, i), reach_of(f, best));
        if (has_events(a) == has_events(b) ? is_earlier : has_events(a)) best = i;
    }
    return best;
}

/* One node's word counts, with a warning, unless another one has yet to come that far. */
static void settle_for_less(struct following *f)
{
    const struct cr_authors nodes = *best_nodes(f);
    const uint32_t node = find_earliest(f, &nodes);
    const struct source *from = &f->sources[node];
    size_t count = json_array_size(from->events);
    CR_FOR_EACH_VOICE (i, &nodes) {
        const struct source *other = &f->sources[i];
        if (count == 0 || i == node) continue;
        const bool is_behind =
            !has_events(other) && cr_place_is_before(other->searched, first_place_of(from));
        if (is_behind && !other->more)
            cr_call_warn(&f->call, node, "reports an event that no other node has yet");
        count = is_behind ? 0 : 1;
    }
    f->call.is_unconfirmed = count > 0;
    if (count > 0) cr_call_warn(&f->call, node, "reports events that too few other nodes confirm");
    decide(f, node, count);
    if (!has_events(from)) f->page.searched = later_of(f->page.searched, from->searched);
}

/* A node that has missed the recovery still answers, as a stale one. */
static bool may_be_recovered(const struct following *f)
{
    return !cr_authors_is_empty(&f->recovered) && cr_authors_is_empty(&f->current);
}

static bool is_recovered(const struct following *f)
{
    const bool believes_one = !is_strict(f) && !cr_client_compares(f->call.client);
    return are_enough(f, &f->recovered, 1) || (believes_one && may_be_recovered(f));
}

static bool may_settle(const struct following *f)
{
    if (cr_authors_is_empty(&f->answered) || is_recovered(f)) return false;
    /* Of enough nodes, the earliest present is not too late. */
    if (are_enough(f, &f->answered, 1)) return !is_strict(f) || !f->has_after;
    return !is_strict(f) && !may_be_recovered(f);
}

static enum cr_err error_of(const struct following *f)
{
    const struct cr_pool *pool = &f->call.client->pool;
    const int status = f->call.reply.status;
    if (is_recovered(f)) return CR_ERR_MISMATCH;
    if (2 * cr_authors_count(&f->refusing) <= cr_pool_count(pool)) return CR_ERR_UNAVAILABLE;
    if (f->call.err == CR_ERR_PERMISSION) return CR_ERR_PERMISSION;
    return status == 400 ? CR_ERR_MALFORMED : CR_ERR_NOT_FOUND;
}

static void conclude(struct cr_call *call)
{
    struct following *f = (struct following *)call;
    if (!f->is_decided && may_settle(f)) settle_for_less(f);
    if (f->is_decided) return;
    if (f->call.worth == CR_WORTH_NOTHING)
        (void)snprintf(call->reply.text, sizeof call->reply.text,
                       "too few validators confirm the events");
    call->err = error_of(f);
}

/* ---- answers ---- */

/* Sets source->next. Returns why the page is of no use, or NULL. */
static const char *read_page(const struct following *f, struct source *source, const json_t *page,
                             char why[CR_JSON_WHY_BYTES])
{
    const json_t *events = json_object_get(page, "events");
    struct cr_place last = later_of(f->page.after.place, source->searched);
    struct cr_event_id id = {0};
    if (!cr_shape_check(cr_events_shape, page, why)) return why;
    bool is_in_order = read_id(page, "next", &source->next);
    for (size_t i = 0; i < json_array_size(events) && is_in_order; i++) {
        is_in_order = f->has_after && read_id(json_array_get(events, i), "id", &id) &&
                      cr_place_is_before(last, id.place);
        last = id.place;
    }
    if (!is_in_order || cr_place_is_before(source->next.place, last))
        return "its events are not in order";
    source->next.era = cr_client_number(page, "era");
    source->next.has_era = true;
    const bool is_abandoned = f->page.after.has_era && source->next.era < f->page.after.era;
    return is_abandoned ? "it has not applied the last recovery" : NULL;
}

static enum cr_worth take_later_era(struct following *f, struct cr_pool_reply *reply)
{
    struct source *source = &f->sources[reply->node];
    if (!source->has_later_era) {
        f->call.retry_at_us[reply->node] = 0;
        f->call.preferred = reply->node;
    }
    source->has_later_era = true;
    cr_authors_add(&f->recovered, reply->node);
    cr_call_discard(&f->call, reply, CR_ERR_MISMATCH, "a recovery may have abandoned events");
    return CR_WORTH_RECOVERED;
}

static enum cr_worth take_page(struct following *f, struct cr_pool_reply *reply, const json_t *page)
{
    struct source *source = &f->sources[reply->node];
    const struct cr_event_id *after = &f->page.after;
    char why[CR_JSON_WHY_BYTES];
    const char *fault = read_page(f, source, page, why), *stale = cr_pool_reply_staleness(reply);
    if (fault) return cr_call_discard(&f->call, reply, CR_ERR_UNAVAILABLE, fault);
    if (after->has_era && source->next.era > after->era) return take_later_era(f, reply);
    source->events = json_incref(json_object_get(page, "events"));
    source->more = json_is_true(json_object_get(page, "more"));
    source->has_later_era = false;
    /* A stale node may be of an abandoned era. */
    if (f->has_after && !has_events(source) && (after->has_era || !stale))
        source->searched = source->next.place;
    cr_authors_add(&f->answered, reply->node);
    if (stale)
        f->page.stale = stale;
    else
        cr_authors_add(&f->current, reply->node);
    return CR_WORTH_USEFUL;
}

static uint64_t kept_by(const struct source *source)
{
    return cr_client_number(source->problem, "kept_commit");
}

static bool is_problem_shared(const struct following *f, const struct source *of)
{
    struct cr_authors same = {0};
    for (uint32_t i = 0; i < f->call.client->pool.nodes_end && of->problem; i++) {
        const struct source *other = &f->sources[i];
        if (other->problem && kept_by(other) == kept_by(of) &&
            strcmp(cr_client_result(other->problem), cr_client_result(of->problem)) == 0)
            cr_authors_add(&same, i);
    }
    return are_enough(f, &same, 1);
}

/* The caller undoes what follows the kept commit. So a problem that enough nodes share goes first,
 * and else the earlier commit. */
static void keep_failure(struct following *f, struct cr_pool_reply *reply, const json_t *json,
                         enum cr_worth worth)
{
    const struct source *source = &f->sources[reply->node], *kept = &f->sources[f->call.reply.node];
    const bool is_shared = is_problem_shared(f, source);
    const bool was_shared = f->call.worth > CR_WORTH_NOTHING && is_problem_shared(f, kept);
    const bool is_earlier = worth == CR_WORTH_USEFUL && kept_by(source) < kept_by(kept);
    if (!was_shared && (is_shared || is_earlier)) f->call.worth = CR_WORTH_NOTHING;
    if (!was_shared || is_shared || worth <= f->call.worth)
        cr_call_keep_failure(&f->call, reply, json, worth);
}

static enum cr_worth take_refusal(struct following *f, const struct cr_pool_reply *reply,
                                  json_t *problem, enum cr_worth worth)
{
    if (reply->is_of_later_era) {
        json_decref(f->sources[reply->node].problem);
        f->sources[reply->node].problem = json_null(); /* all of these are alike */
        cr_authors_add(&f->recovered, reply->node);
        return CR_WORTH_RECOVERED;
    }
    if (worth < CR_WORTH_DENIED || reply->status == 429 || reply->status >= 500) return worth;
    json_decref(f->sources[reply->node].problem);
    f->sources[reply->node].problem = reply->status >= 400 ? json_incref(problem) : NULL;
    if (strcmp(cr_client_result(problem), "recovered") != 0 || !f->page.after.has_era) {
        cr_authors_add(&f->refusing, reply->node);
        return worth == CR_WORTH_DENIED ? worth : CR_WORTH_REFUSAL;
    }
    cr_authors_add(&f->recovered, reply->node);
    return CR_WORTH_USEFUL; /* it names the last kept commit */
}

static void judge(struct following *f, uint32_t node)
{
    const struct source *source = &f->sources[node];
    const size_t count = count_confirmed(f, source);
    if (f->has_after && (count > 0 || is_quiet(f, source))) decide(f, node, count);
    if (!f->has_after && are_enough(f, &f->current, 2)) decide(f, find_earliest(f, &f->current), 0);
}

static void take(struct cr_call *call, struct cr_call_attempt *attempt)
{
    struct following *f = (struct following *)call;
    struct cr_pool_reply *reply = &attempt->attempt.reply;
    const uint32_t node = reply->node;
    json_t *json = NULL;
    if (reply->status != 0 || reply->is_of_later_era) f->sources[node].seat = reply->seat;
    enum cr_worth worth = cr_call_weigh(call, reply, true, &json);
    const bool is_page = worth == CR_WORTH_USEFUL && reply->status == 200;
    worth = is_page ? take_page(f, reply, json) : take_refusal(f, reply, json, worth);
    if (cr_authors_has(&f->answered, node))
        judge(f, node);
    else
        keep_failure(f, reply, json, worth);
    json_decref(json);
    if (f->is_decided) cr_call_end(call);
}

/* ---- rounds ---- */

static void release(struct cr_call *call)
{
    struct following *f = (struct following *)call;
    for (uint32_t i = 0; i < CR_VALIDATORS_MAX; i++) {
        json_decref(f->sources[i].events);
        json_decref(f->sources[i].problem);
        f->sources[i].events = f->sources[i].problem = NULL;
    }
    json_decref(f->page.events);
    free(f->event_text);
}

static const struct cr_call_kind kind = {prepare, take, conclude, release, NULL};

static void begin_round(struct cr_client *client, struct following *f, uint32_t wait_seconds,
                        uint64_t at_us)
{
    f->call = (struct cr_call){
        .kind = &kind, .deadline_us = UINT64_MAX, .preferred = f->first, .user = f->call.user};
    for (uint32_t i = 0; i < CR_VALIDATORS_MAX; i++)
        f->call.retry_at_us[i] = at_us;
    f->call.asks_all = !f->has_after; /* events would pass while a slow node is waited for */
    f->wait_seconds = wait_seconds;
    f->answered = f->current = f->refusing = f->recovered = (struct cr_authors){0};
    f->page.events = NULL;
    f->page.stale = f->event_text = NULL;
    f->is_decided = false;
    cr_call_start(client, &f->call);
}

struct cr_call *cr_follow_start(struct cr_client *client, const struct cr_follow_order *order)
{
    struct following *f = calloc(1, sizeof *f + strlen(order->query) + 1);
    if (!f) return NULL;
    memcpy(f->query, order->query, strlen(order->query));
    f->has_after = order->has_after;
    if (f->has_after) f->page.after = order->after;
    f->first = client->pool.options.keeps_warm
                   ? (uint32_t)cr_prng_below(&client->pool.prng, client->pool.nodes_end)
                   : client->favourite;
    begin_round(client, f, order->wait_seconds, 0);
    return &f->call;
}

void cr_follow_again(struct cr_call *call, uint32_t wait_seconds)
{
    CR_ASSERT(call->kind == &kind && call->is_done);
    const enum cr_err err = cr_call_wait(call); /* takes it from the list of done calls */
    release(call);
    cr_pool_reply_free(&call->reply);
    begin_round(call->client, (struct following *)call, wait_seconds,
                err == CR_OK ? 0 : cr_now_us() + SECOND_US);
}

struct cr_follow_page cr_follow_page_of(const struct cr_call *call)
{
    CR_ASSERT(call->kind == &kind);
    return ((const struct following *)call)->page;
}

/* ---- client.h ---- */

void cr_call_follow_on(struct cr_call *call)
{
    cr_follow_again(call, FOLLOW_WAIT_S);
}

bool cr_call_event(struct cr_call *call, uint32_t index, struct cr_event *out)
{
    struct following *f = (struct following *)call;
    struct cr_event_id id = cr_follow_page_of(call).after;
    const json_t *event = json_array_get(f->page.events, index);
    if (!event) return false;
    free(f->event_text);
    out->json = f->event_text = json_dumps(json_object_get(event, "data"), JSON_COMPACT);
    CR_ASSERT(out->json != NULL); /* to go on without it would lose the event */
    out->type = cr_client_text(event, "event");
    id.place = cr_follow_place_of(event);
    cr_event_id_write(id, out->id);
    return true;
}

bool cr_call_position(const struct cr_call *call, char id[CR_EVENT_ID_TEXT_BYTES])
{
    cr_event_id_write(cr_follow_page_of(call).after, id);
    return ((const struct following *)call)->has_after;
}
