/* SPDX-License-Identifier: Apache-2.0 */
#include "client/follow.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "client/ask.h"
#include "client/routes.h"
#include "os/clock.h"
#include "json/value.h"

#define SECOND_US         UINT64_C(1000000)
#define IDLE_ROUND_MIN_US (SECOND_US / 10)
enum { PAGE_BYTES_MAX = 4 << 20, PRESENT_BYTES_MAX = 4096, FOLLOW_WAIT_S = 5 };

/* What the rule does not need to know about a node. */
struct witness {
    bool has_later_era; /* so it is asked for the last kept commit */
    /* of this round */
    bool owes_kept_commit;        /* it must be asked again for that */
    const char *stale;            /* of its page */
    struct cr_pool_reply *report; /* from malloc: its recovery or refusal, or NULL */
    enum cr_worth worth;          /* of that */
};

struct following {
    struct cr_call call;
    struct cr_follow_survey survey;
    struct cr_follow_page page;
    struct cr_record_key prefix;
    /* of the next round */
    uint32_t first;       /* node */
    bool is_idle;         /* the last round has brought neither an event nor a later commit */
    uint64_t earliest_us; /* its beginning, in that case */
    /* of this round */
    uint64_t begin_us;
    uint32_t wait_seconds; /* of the next request */
    char *event_text;      /* for cr_call_event */
    struct cr_change_cursor cursor;
    struct witness witnesses[CR_VALIDATORS_MAX];
    char query[];
};

struct asked {
    struct cr_call_attempt attempt;
    char path[];
};

static struct cr_place searched_by(const struct following *f, uint32_t node)
{
    const struct cr_place after = f->survey.after.place, own = f->survey.sources[node].searched;
    return cr_place_is_before(after, own) ? own : after;
}

/* Nodes, stakes and the context may have changed since the last verdict. */
static void judge(struct following *f, struct cr_follow_verdict *out)
{
    const struct cr_pool *pool = &f->call.client->pool;
    const struct cr_poll poll = cr_pool_poll(pool);
    const bool has_stakes = pool->options.agree && pool->credentials.seats;
    struct cr_follow_survey *survey = &f->survey;
    survey->needed = !pool->options.agree && cr_pool_count(pool) == 2 ? 2 : poll.needed;
    survey->is_strict = poll.rigour == CR_RIGOUR_STRICT;
    survey->compares = cr_client_compares(f->call.client);
    survey->nodes = (struct cr_authors){0};
    for (uint32_t i = 0; i < pool->nodes_end; i++) {
        struct cr_follow_source *source = &survey->sources[i];
        if (!pool->nodes[i]) continue;
        cr_authors_add(&survey->nodes, i);
        if (!has_stakes) source->seat = CR_NO_SEAT;
        source->weight = cr_pool_weigh(pool, source->seat, &(struct cr_authors){0});
        source->is_avoided = cr_pool_is_avoided(pool->nodes[i]);
    }
    cr_follow_judge(survey, out);
}

/* ---- asking ---- */

static struct cr_call_attempt *prepare(struct cr_call *call, uint32_t node)
{
    struct following *f = (struct following *)call;
    struct cr_follow_source *source = &f->survey.sources[node];
    const bool has_after = f->survey.has_after;
    char id[CR_EVENT_ID_BYTES];
    const size_t bytes = strlen(f->query) + 32 + sizeof id;
    struct asked *a = calloc(1, sizeof *a + bytes);
    source->is_repeated = source->state != CR_SOURCE_UNASKED;
    /* The rule must always name a further node, for cr_call_try_in_turn decides when to ask it. */
    source->state = a ? CR_SOURCE_LATE : CR_SOURCE_FAILED;
    f->witnesses[node].owes_kept_commit = false;
    if (!a) return NULL;
    /* Older nodes refuse an id with an era. */
    cr_event_id_write((struct cr_event_id){searched_by(f, node), f->witnesses[node].has_later_era,
                                           f->survey.after.era},
                      id);
    (void)snprintf(a->path, bytes, "/v1/events?%s%s%s", f->query, has_after ? "&after=" : "",
                   has_after ? id : "");
    a->attempt.attempt.request =
        (struct cr_http_request){.method = "GET",
                                 .path = a->path,
                                 .wait_seconds = f->wait_seconds,
                                 .reply_bytes_max = has_after ? PAGE_BYTES_MAX : PRESENT_BYTES_MAX};
    call->slow_us = (f->wait_seconds + 1) * SECOND_US;
    return &a->attempt;
}

static uint64_t plan(struct cr_call *call)
{
    struct following *f = (struct following *)call;
    struct cr_follow_verdict verdict;
    for (uint32_t i = 0; i < call->client->pool.nodes_end; i++)
        if (f->witnesses[i].owes_kept_commit && call->client->pool.nodes[i]) cr_call_try(call, i);
    judge(f, &verdict);
    if (verdict.step != CR_FOLLOW_ASK) {
        if (verdict.step != CR_FOLLOW_WAIT) cr_call_end(call);
        return UINT64_MAX;
    }
    for (uint32_t i = 0; i < CR_VALIDATORS_MAX; i++)
        call->retry_at_us[i] = cr_authors_has(&verdict.nodes, i) ? f->begin_us : UINT64_MAX;
    f->wait_seconds = verdict.wait_seconds;
    return cr_call_try_in_turn(call);
}

/* ---- answers ---- */

static bool read_id(const json_t *object, const char *name, struct cr_event_id *out)
{
    const char *text = cr_client_text(object, name);
    return cr_event_id_read(text, strlen(text), out);
}

/* Sets *next. Returns why the page is of no use, or NULL. */
static const char *read_page(const struct following *f, uint32_t node, const json_t *page,
                             struct cr_event_id *next, char why[CR_JSON_WHY_BYTES])
{
    const json_t *events = json_object_get(page, "events");
    struct cr_place last = searched_by(f, node);
    struct cr_event_id id = {0};
    if (!cr_shape_check(cr_events_shape, page, why)) return why;
    bool is_in_order = read_id(page, "next", next);
    for (size_t i = 0; i < json_array_size(events) && is_in_order; i++) {
        is_in_order = f->survey.has_after && read_id(json_array_get(events, i), "id", &id) &&
                      cr_place_is_before(last, id.place);
        last = id.place;
    }
    if (!is_in_order || cr_place_is_before(next->place, last)) return "its events are not in order";
    *next = (struct cr_event_id){next->place, true, cr_client_number(page, "era")};
    const bool is_abandoned = f->survey.after.has_era && next->era < f->survey.after.era;
    return is_abandoned ? "it has not applied the last recovery" : NULL;
}

static enum cr_worth take_page(struct following *f, struct cr_pool_reply *reply, const json_t *page)
{
    struct cr_follow_source *source = &f->survey.sources[reply->node];
    struct witness *witness = &f->witnesses[reply->node];
    char why[CR_JSON_WHY_BYTES];
    const char *fault = read_page(f, reply->node, page, &source->next, why);
    if (fault) return cr_call_discard(&f->call, reply, CR_ERR_UNAVAILABLE, fault);
    if (f->survey.after.has_era && source->next.era > f->survey.after.era) {
        witness->owes_kept_commit = !witness->has_later_era;
        witness->has_later_era = true;
        cr_call_discard(&f->call, reply, CR_ERR_MISMATCH, "a recovery may have abandoned events");
        return CR_WORTH_RECOVERED;
    }
    witness->has_later_era = false;
    witness->stale = cr_pool_reply_staleness(reply);
    json_decref(source->events);
    source->state = CR_SOURCE_PAGE;
    source->events = json_incref(json_object_get(page, "events"));
    source->more = json_is_true(json_object_get(page, "more"));
    source->is_stale = witness->stale != NULL;
    return CR_WORTH_USEFUL;
}

static void drop_report(struct witness *witness)
{
    if (witness->report) cr_pool_reply_free(witness->report);
    free(witness->report);
    witness->report = NULL;
}

/* Keeps a recovery or a refusal until the rule has said whose report counts. */
static void keep_report(struct following *f, struct cr_pool_reply *reply, const json_t *problem,
                        enum cr_worth worth)
{
    struct cr_follow_source *source = &f->survey.sources[reply->node];
    struct witness *witness = &f->witnesses[reply->node];
    const json_t *kept = json_object_get(problem, "kept_commit");
    drop_report(witness);
    witness->report = malloc(sizeof *reply);
    if (!witness->report) return;
    source->state = worth == CR_WORTH_RECOVERED ? CR_SOURCE_RECOVERED : CR_SOURCE_REFUSED;
    source->kept_commit = cr_json_is_count(kept) ? json_integer_value(kept) : CR_KEPT_UNNAMED;
    if (reply->is_of_later_era) source->kept_commit = CR_KEPT_OUTDATED;
    (void)snprintf(source->problem, sizeof source->problem, "%s", cr_client_result(problem));
    if (worth == CR_WORTH_DENIED) cr_call_shun(&f->call, reply->node);
    witness->worth = worth;
    *witness->report = *reply;
    *reply = (struct cr_pool_reply){0};
}

static enum cr_worth weigh_problem(const struct following *f, const struct cr_pool_reply *reply,
                                   const json_t *problem, enum cr_worth worth)
{
    if (reply->is_of_later_era) return CR_WORTH_RECOVERED;
    if (worth <= CR_WORTH_DENIED || reply->status == 429 || reply->status >= 500) return worth;
    const bool is_recovery =
        f->survey.after.has_era && strcmp(cr_client_result(problem), "recovered") == 0;
    return is_recovery ? CR_WORTH_RECOVERED : CR_WORTH_REFUSAL;
}

static void take(struct cr_call *call, struct cr_call_attempt *attempt)
{
    struct following *f = (struct following *)call;
    struct cr_pool_reply *reply = &attempt->attempt.reply;
    struct cr_follow_source *source = &f->survey.sources[reply->node];
    struct witness *witness = &f->witnesses[reply->node];
    json_t *json = NULL;
    if (reply->status != 0 || reply->is_of_later_era) source->seat = reply->seat;
    /* Its page of a later era stands if it does not name the kept commit. */
    source->state = witness->report ? CR_SOURCE_RECOVERED : CR_SOURCE_FAILED;
    enum cr_worth worth = cr_call_weigh(call, reply, true, &json);
    const bool is_page = worth == CR_WORTH_USEFUL && reply->status == 200;
    worth = is_page ? take_page(f, reply, json) : weigh_problem(f, reply, json, worth);
    const bool is_refusal = worth == CR_WORTH_DENIED || worth == CR_WORTH_REFUSAL;
    if (worth == CR_WORTH_RECOVERED || (is_refusal && !witness->report))
        keep_report(f, reply, json, worth);
    else if (source->state == CR_SOURCE_FAILED)
        cr_call_keep_failure(call, reply, json, worth);
    json_decref(json);
}

/* ---- the end of a round ---- */

/* A read after a confirmed event sees its effects. */
static void note_confirmed(struct following *f, const struct cr_follow_verdict *verdict)
{
    const json_t *last = json_array_get(f->page.events, verdict->count - 1);
    const struct cr_height height = {verdict->after.era, cr_follow_place_of(last).commit};
    cr_call_overrule(&f->call, &verdict->overruled);
    CR_FOR_EACH_VOICE (i, &verdict->nodes)
        if (f->call.client->pool.nodes[i]->names_commits) cr_call_remember(&f->call, i, height);
}

static void deliver(struct following *f, const struct cr_follow_verdict *verdict)
{
    struct cr_call *call = &f->call;
    const struct cr_follow_source *from = &f->survey.sources[verdict->node];
    json_t *events = verdict->count > 0 ? json_array() : NULL;
    for (size_t i = 0; i < verdict->count; i++) {
        const int result = json_array_append(events, json_array_get(from->events, i));
        CR_ASSERT(result == 0); /* to go on without it would lose the event */
    }
    f->page = (struct cr_follow_page){events, verdict->after, verdict->after.place, verdict->more,
                                      f->witnesses[verdict->node].stale};
    /* One node can claim to have more, and answer without waiting. It cannot make up progress. */
    f->is_idle = !events && verdict->after.place.commit <= f->survey.after.place.commit;
    f->survey.after = verdict->after;
    f->survey.has_after = true;
    if (!verdict->is_confirmed && json_array_size(from->events) == 0)
        f->page.searched = searched_by(f, verdict->node);
    CR_FOR_EACH_VOICE (i, &verdict->nodes)
        if (!f->witnesses[i].stale) f->page.stale = NULL;
    call->is_unconfirmed = events && !verdict->is_confirmed;
    if (events && verdict->is_confirmed) note_confirmed(f, verdict);
    if (verdict->is_ahead)
        cr_call_warn(call, verdict->node, "reports an event that no other node has yet");
    if (call->is_unconfirmed)
        cr_call_warn(call, verdict->node, "reports events that too few other nodes confirm");
    if (f->page.stale) cr_call_warn_stale(call, verdict->node, f->page.stale);
    /* A node without news may hold requests, or be behind without knowing. */
    f->first = events ? verdict->node : (f->first + 1) % call->client->pool.nodes_end;
    cr_call_set_result(call, CR_OK, &(struct cr_pool_reply){0});
}

/* The call gets the report of these nodes that says most, unless its failure says more. */
static void adopt_report(struct following *f, const struct cr_authors *nodes)
{
    struct cr_call *call = &f->call;
    CR_FOR_EACH_VOICE (i, nodes) {
        const struct witness *witness = &f->witnesses[i];
        if (!witness->report || witness->worth <= call->worth) continue;
        call->worth = witness->worth;
        cr_call_set_result(call, CR_ERR_UNAVAILABLE, witness->report);
        json_t *problem = cr_call_parse(&call->reply);
        if (call->reply.status >= 300) cr_call_explain(call, &call->reply, problem);
        json_decref(problem);
    }
}

static void fail(struct following *f, const struct cr_follow_verdict *verdict)
{
    struct cr_call *call = &f->call;
    if (verdict->step == CR_FOLLOW_REFUSED) call->worth = CR_WORTH_NOTHING;
    adopt_report(f, &verdict->reports);
    if (verdict->step == CR_FOLLOW_UNSERVED) adopt_report(f, &f->survey.nodes);
    if (call->worth == CR_WORTH_NOTHING)
        (void)snprintf(call->reply.text, sizeof call->reply.text,
                       "too few validators confirm the events");
    call->err = verdict->step == CR_FOLLOW_RECOVERED ? CR_ERR_MISMATCH : CR_ERR_UNAVAILABLE;
    if (verdict->step != CR_FOLLOW_REFUSED) return;
    call->err = call->reply.status == 400 ? CR_ERR_MALFORMED : CR_ERR_NOT_FOUND;
    if (call->worth == CR_WORTH_DENIED) call->err = CR_ERR_PERMISSION;
}

/* A call can also be ended before the rule ends its round. Then no further node will answer. */
static void conclude(struct cr_call *call)
{
    struct following *f = (struct following *)call;
    struct cr_follow_verdict verdict;
    for (uint32_t i = 0; i < CR_VALIDATORS_MAX; i++) {
        struct cr_follow_source *source = &f->survey.sources[i];
        if (source->state < CR_SOURCE_PAGE) source->state = CR_SOURCE_FAILED;
        source->is_repeated = true;
    }
    judge(f, &verdict);
    CR_FOR_EACH_VOICE (i, &f->survey.nodes)
        f->survey.sources[i].searched = verdict.searched[i];
    if (verdict.step == CR_FOLLOW_DELIVER)
        deliver(f, &verdict);
    else
        fail(f, &verdict);
}

/* ---- rounds ---- */

static void release(struct cr_call *call)
{
    struct following *f = (struct following *)call;
    for (uint32_t i = 0; i < CR_VALIDATORS_MAX; i++) {
        struct cr_follow_source *source = &f->survey.sources[i];
        json_decref(source->events);
        *source = (struct cr_follow_source){.seat = source->seat, .searched = source->searched};
        drop_report(&f->witnesses[i]);
        f->witnesses[i].owes_kept_commit = false;
    }
    json_decref(f->page.events);
    free(f->event_text);
}

static const struct cr_call_kind kind = {prepare, take, conclude, release, plan};

static void begin_round(struct cr_client *client, struct following *f, uint32_t wait_seconds,
                        uint64_t at_us)
{
    f->call = (struct cr_call){
        .kind = &kind, .deadline_us = UINT64_MAX, .preferred = f->first, .user = f->call.user};
    f->call.asks_all = !f->survey.has_after; /* events would pass while a slow node is waited for */
    f->begin_us = at_us;
    f->earliest_us = cr_max(at_us, cr_now_us()) + IDLE_ROUND_MIN_US;
    f->survey.wait_seconds = f->page.more && !f->is_idle ? 0 : wait_seconds;
    f->page.events = NULL;
    f->cursor = (struct cr_change_cursor){0};
    f->page.stale = f->event_text = NULL;
    cr_call_start(client, &f->call);
}

struct cr_call *cr_follow_start(struct cr_client *client, const struct cr_follow_order *order)
{
    struct following *f = calloc(1, sizeof *f + strlen(order->query) + 1);
    if (!f) return NULL;
    memcpy(f->query, order->query, strlen(order->query));
    for (uint32_t i = 0; i < CR_VALIDATORS_MAX; i++)
        f->survey.sources[i].seat = CR_NO_SEAT;
    f->survey.has_after = order->has_after;
    if (order->has_after) f->survey.after = f->page.after = order->after;
    f->first = client->pool.options.keeps_warm
                   ? (uint32_t)cr_prng_below(&client->pool.prng, client->pool.nodes_end)
                   : client->favourite;
    /* A request has no era at first, so a node would wait for news at an abandoned position. */
    const uint64_t epoch = cr_client_number(client->pool.credentials.trust_json, "epoch");
    const bool is_recovered = f->survey.after.has_era && f->survey.after.era < cr_era_start(epoch);
    begin_round(client, f, is_recovered ? 0 : order->wait_seconds, 0);
    return &f->call;
}

void cr_follow_set_prefix(struct cr_call *call, const struct cr_record_key *prefix)
{
    CR_ASSERT(call->kind == &kind);
    ((struct following *)call)->prefix = *prefix;
}

void cr_follow_again(struct cr_call *call, uint32_t wait_seconds)
{
    CR_ASSERT(call->kind == &kind && call->is_done);
    struct following *f = (struct following *)call;
    const enum cr_err err = cr_call_wait(call); /* takes it from the list of done calls */
    const uint64_t at_us = f->is_idle && wait_seconds > 0 ? f->earliest_us : 0;
    release(call);
    cr_pool_reply_free(&call->reply);
    begin_round(call->client, f, wait_seconds, err == CR_OK ? at_us : cr_now_us() + SECOND_US);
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

bool cr_call_next_change(struct cr_call *call, struct cr_change *out)
{
    struct following *f = (struct following *)call;
    return cr_changes_next(cr_follow_page_of(call).events, &f->prefix, &f->cursor, out);
}

/* Older nodes name no height, and so no era. */
static bool find_end_of_list(const struct cr_call *call, char id[CR_EVENT_ID_TEXT_BYTES])
{
    const struct cr_height height = call->reply.height;
    json_t *page = call->err == CR_OK ? cr_call_parse(&call->reply) : NULL;
    const bool is_list = json_object_get(page, "records") && json_object_get(page, "commit_index");
    const struct cr_place end = {cr_client_number(page, "commit_index"), CR_POSITION_LAST};
    if (is_list) cr_event_id_write((struct cr_event_id){end, height.commit > 0, height.era}, id);
    json_decref(page);
    return is_list;
}

bool cr_call_position(const struct cr_call *call, char id[CR_EVENT_ID_TEXT_BYTES])
{
    if (call->kind != &kind) return find_end_of_list(call, id);
    cr_event_id_write(cr_follow_page_of(call).after, id);
    return ((const struct following *)call)->survey.has_after;
}
