/* SPDX-License-Identifier: Apache-2.0 */
/* events.c: GET /v1/events, as server-sent events or in pages. The node keeps only a place for each
 * client, and reads on from there when the client has taken the last bytes. */
#include <inttypes.h>
#include <stdlib.h>

#include "api/paging.h"
#include "api/routes/event_filter.h"
#include "ledger/epochs/eras.h"
#include "os/clock.h"
#include "json/movements.h"

enum { PART_BYTES = 32 * 1024, HEARTBEAT_US = 10 * 1000 * 1000, TURN_US = 5 * 1000 };

struct follower {
    struct cr_event_filter filter; /* `after` moves on */
    const char *fault;             /* of its parameters */
    size_t sent;                   /* bytes of the event after that */
    uint64_t heartbeat_us;
    bool has_ended; /* its stream has said why */
};

struct turn {
    struct cr_request *request;
    struct follower *follower;
    struct cr_replay *replay;
    bool has_failed, is_behind;
    bool goes_on; /* with the page of the last turn */
    uint64_t era;
    uint64_t next_era;      /* after that of the client; 0: it is not of an earlier one */
    char *part;             /* of a stream */
    size_t bytes;           /* of that part */
    struct cr_paging *page; /* NULL: it is a stream */
};

static const char *id_of(const struct turn *t, struct cr_place place, char out[CR_EVENT_ID_BYTES])
{
    return cr_event_id_write((struct cr_event_id){place, t->follower->filter.shows_era, t->era},
                             out);
}

static struct cr_place place_after(struct cr_place place)
{
    if (place.commit == 0 || place.position == CR_POSITION_LAST)
        return (struct cr_place){place.commit + 1, 0};
    return (struct cr_place){place.commit, place.position + 1};
}

/* ---- which epoch begins after a commit ---- */

static uint64_t search_certificates(struct turn *t, uint64_t commit)
{
    struct cr_epochs *epochs = t->request->api->config.backend.epochs;
    uint8_t *bytes = malloc(CR_EPOCH_CERT_BYTES_MAX);
    uint64_t found = 0;
    t->has_failed |= !bytes;
    for (uint64_t low = 1, high = cr_epochs_latest(epochs, INT64_MAX);
         bytes && !found && low <= high;) {
        const uint64_t middle = low + (high - low) / 2, epoch = cr_epochs_latest(epochs, middle);
        struct cr_reader in =
            cr_reader_of(bytes, epoch >= low ? cr_epochs_get(epochs, epoch, bytes) : 0);
        struct cr_epoch_cert cert;
        if (cr_epoch_cert_read(&in, &cert) != CR_OK || cert.epoch.index < commit)
            low = middle + 1;
        else if (cert.epoch.index > commit)
            high = epoch - 1;
        else
            found = epoch;
    }
    free(bytes);
    return found;
}

/* 0: none. The history does not name epochs, but a piece ends with each. */
static uint64_t epoch_after(struct turn *t, uint64_t commit)
{
    const struct cr_piece *piece = t->replay->cursor.piece;
    struct cr_commit_row row;
    struct cr_commit_view record;
    if (piece && commit < piece->range.last) return 0;
    if (cr_state_reader_commit(t->request->reader, commit, &row) &&
        cr_commit_walk_record(&t->replay->walk, &row, &record) == CR_OK)
        return record.head.closing ? record.head.epoch + 1 : 0;
    return search_certificates(t, commit);
}

/* ---- events. Each function returns false if the turn has no room for its event ---- */

/* An event that does not fit is made again in the next turn, for its next bytes. */
static bool add_to_part(struct turn *t, const char *id, const char *type, const json_t *data)
{
    char *json = json_dumps(data, JSON_COMPACT | JSON_ENSURE_ASCII), *text = NULL;
    const int length =
        json ? asprintf(&text, "id: %s\nevent: %s\ndata: %s\n\n", id, type, json) : -1;
    size_t *sent = &t->follower->sent;
    free(json);
    t->has_failed |= length < 0 || (size_t)length <= *sent;
    if (length < 0) return false;
    const size_t count = t->has_failed ? 0 : cr_min((size_t)length - *sent, PART_BYTES - t->bytes);
    if (count > 0) memcpy(t->part + t->bytes, text + *sent, count);
    free(text);
    t->bytes += count;
    *sent += count;
    if (*sent != (size_t)length) return false;
    *sent = 0;
    return true;
}

static bool add_to_page(struct turn *t, const char *id, const char *type, json_t *data)
{
    if (cr_paging_is_full(t->page)) return false;
    cr_paging_add(t->page, json_pack("{s:s, s:s, s:O}", "id", id, "event", type, "data", data));
    return true;
}

/* Takes `data`. NULL: the client does not want this event. */
static bool pass(struct turn *t, struct cr_place place, const char *type, json_t *data)
{
    char id[CR_EVENT_ID_BYTES];
    const bool fits = !data || (t->page ? add_to_page(t, id_of(t, place, id), type, data)
                                        : add_to_part(t, id_of(t, place, id), type, data));
    if (t->page && !data) t->page->skipped++;
    json_decref(data);
    if (fits) t->follower->filter.after = place;
    return fits;
}

static bool pass_commit(struct turn *t, const struct cr_history_item *end)
{
    const struct cr_event_filter *filter = &t->follower->filter;
    const bool has_it =
        filter->after.commit == end->commit && filter->after.position == CR_POSITION_OF_COMMIT;
    if (has_it || !cr_event_filter_takes_commit(filter, end)) return true;
    json_t *data = json_pack("{s:I, s:o, s:I, s:i}", "commit_index", (json_int_t)end->commit,
                             "digest", cr_json_id(&end->digest), "timestamp_ms",
                             (json_int_t)end->timestamp_ms, "transactions", (int)end->txs_count);
    cr_json_add_movements(data, end->movements, end->is_unconfirmed);
    return pass(t, (struct cr_place){end->commit, CR_POSITION_OF_COMMIT}, "commit", data);
}

static bool pass_epoch(struct turn *t, const struct cr_history_item *end)
{
    const uint64_t epoch =
        cr_event_filter_names(&t->follower->filter, "epoch") ? epoch_after(t, end->commit) : 0;
    json_t *data = epoch == 0 ? NULL
                              : json_pack("{s:I, s:I, s:I}", "epoch", (json_int_t)epoch,
                                          "commit_index", (json_int_t)end->commit, "timestamp_ms",
                                          (json_int_t)end->timestamp_ms);
    return pass(t, (struct cr_place){end->commit, CR_POSITION_LAST}, "epoch", data);
}

static bool pass_item(void *context, const struct cr_history_item *item)
{
    struct turn *t = context;
    if (!item->is_tx) return pass_commit(t, item) && pass_epoch(t, item);
    const bool is_wanted = cr_event_filter_takes(&t->follower->filter, item);
    return pass(t, (struct cr_place){item->commit, item->position}, "transaction",
                is_wanted ? cr_executed_json(item) : NULL);
}

static bool has_skipped_enough(const struct turn *t)
{
    return t->page && t->page->skipped >= CR_PAGE_SKIPPED_MAX;
}

/* False: the next commit cannot be read. */
static bool read_events(struct turn *t)
{
    struct cr_event_filter *filter = &t->follower->filter;
    const uint64_t until_us = cr_now_us() + TURN_US;
    struct cr_ledger_head head = {0};
    enum cr_err err = CR_OK;
    t->has_failed = !cr_read_begin(t->request);
    if (t->has_failed) return true;
    t->replay = cr_read_replay(t->request);
    (void)cr_state_reader_head(t->request->reader, &head);
    t->era = cr_era_start(head.epoch.number);
    uint64_t last = t->request->moment.commit;
    if (!filter->has_after) filter->after = (struct cr_place){last, CR_POSITION_LAST};
    filter->has_after = true;
    if (filter->has_era && filter->era != t->era) {
        t->next_era =
            filter->era < t->era
                ? cr_eras_after(cr_state_reader_state(t->request->reader), filter->era, t->era)
                : 0;
        last = 0; /* no event counts */
    }
    while (t->replay && err == CR_OK && place_after(filter->after).commit <= last) {
        err = cr_replay_commit(t->replay, place_after(filter->after), pass_item, t);
        if (has_skipped_enough(t) || cr_now_us() >= until_us) break;
    }
    t->is_behind = place_after(filter->after).commit <= last;
    if (t->page) t->page->is_paused = t->is_behind && err == CR_OK && !has_skipped_enough(t);
    t->has_failed |= !cr_read_end(t->request) || !t->replay;
    return err == CR_OK || err == CR_ERR_EXISTS || (t->page ? t->page->count : t->bytes) > 0;
}

/* ---- answers ---- */

/* Only a client that waits takes a place. One that has none gets one of a further eighth. */
static bool take_place(struct cr_request *request)
{
    if (request->is_follower) return true;
    const uint32_t max = request->api->config.streams_max;
    request->is_follower = request->api->followers < max + (request->is_lone ? max / 8 : 0);
    request->api->followers += request->is_follower;
    return request->is_follower;
}

static enum cr_served refuse_follower(struct cr_request *request)
{
    return cr_refuse_crowd(request,
                           "the node has reached its limit of event streams, api.streams_max");
}

/* The certificate of an era names the recovery commit, which follows the last kept one. */
static enum cr_served refuse_era(const struct turn *t)
{
    struct cr_epoch_cert cert;
    if (t->next_era == 0)
        return cr_refuse_for_now(t->request,
                                 "This node has not applied the recovery of that event");
    uint8_t *bytes = malloc(CR_EPOCH_CERT_BYTES_MAX);
    if (!bytes) return CR_NOT_SERVED;
    struct cr_reader in = cr_reader_of(
        bytes, cr_epochs_get(t->request->api->config.backend.epochs, t->next_era, bytes));
    const bool is_known = cr_epoch_cert_read(&in, &cert) == CR_OK;
    free(bytes);
    if (!is_known)
        return cr_refuse_for_now(t->request,
                                 "This node is still fetching the certificate of a recovery");
    const struct cr_problem problem = {.status = CR_HTTP_CONFLICT,
                                       .label = "recovered",
                                       .title = "Recovered",
                                       .outcome = "definite",
                                       .extra_name = "kept_commit",
                                       .extra_number = cert.epoch.index - 1};
    struct cr_event_id resume = {t->follower->filter.after, true, t->next_era};
    const bool has_abandoned = resume.place.commit > problem.extra_number;
    /* Any other follower keeps its place, or it would skip kept events. */
    if (has_abandoned) resume.place = (struct cr_place){problem.extra_number, CR_POSITION_LAST};
    char id[CR_EVENT_ID_BYTES];
    return cr_answer_problem(
        t->request, &problem,
        "a recovery has abandoned the events after commit %" PRIu64 "; %s, and go on after %s",
        problem.extra_number, has_abandoned ? "undo those" : "you have seen none of them",
        cr_event_id_write(resume, id));
}

static enum cr_served answer_page(struct turn *t, bool may_wait)
{
    char id[CR_EVENT_ID_BYTES];
    struct cr_request *request = t->request;
    const struct cr_place *after = &t->follower->filter.after;
    if (cr_paging_yield(request, after)) return CR_SERVED;
    const bool is_empty = t->page->count == 0;
    if (is_empty && !t->is_behind && may_wait) {
        if (!take_place(request)) return refuse_follower(request);
        cr_paging_free(request); /* the next turn begins a page for a later commit */
        if (cr_request_await(request, 0)) return CR_SERVED;
    }
    json_t *frame = json_pack("{s:[], s:s, s:b, s:I}", "events", "next", id_of(t, *after, id),
                              "more", t->is_behind, "era", (json_int_t)t->era);
    return is_empty ? cr_answer_json(request, CR_HTTP_OK, frame)
                    : cr_paging_answer(request, "events", frame);
}

/* A stale node ends the stream, so that its client can go to another one. That waits for the second
 * heartbeat: a client without another node must not reconnect without a pause. */
static size_t write_heartbeat(struct turn *t)
{
    struct follower *f = t->follower;
    const char *stale = cr_request_stale(t->request);
    char id[CR_EVENT_ID_BYTES];
    if (!f->filter.has_after || !t->replay)
        return (size_t)snprintf(t->part, PART_BYTES, ": the node starts\n\n");
    f->has_ended = stale && t->request->is_streaming && !t->is_behind;
    return (size_t)snprintf(t->part, PART_BYTES, "id: %s\n%s%s%s\n", id_of(t, f->filter.after, id),
                            stale ? ": stale: " : "", stale ? stale : "", stale ? "\n" : "");
}

static enum cr_served answer_stream(struct turn *t)
{
    struct follower *f = t->follower;
    if (t->bytes == 0 && cr_now_us() < f->heartbeat_us) {
        if (t->is_behind) return cr_request_yield(t->request);
        if (cr_request_sleep(t->request, f->heartbeat_us)) return CR_SERVED;
        if (cr_now_us() < f->heartbeat_us) return CR_NOT_SERVED;
    }
    if (t->bytes == 0) t->bytes = write_heartbeat(t);
    f->heartbeat_us = cr_now_us() + HEARTBEAT_US;
    const struct cr_answer answer = {.status = CR_HTTP_OK,
                                     .headers = {{"X-Accel-Buffering", "no"}}, /* for proxies */
                                     .headers_count = 1,
                                     .body = t->part,
                                     .body_count = t->bytes,
                                     .is_endless = strcmp(t->request->method, "HEAD") != 0};
    t->part = NULL;
    return cr_answer_with(t->request, &answer, "text/event-stream");
}

/* A stream waits for a node that starts, because an EventSource gives up after an error status. */
static enum cr_served take_turn(struct turn *t)
{
    const struct cr_event_filter *filter = &t->follower->filter;
    const bool had_place = filter->has_after; /* else it must learn where it begins */
    /* A page that goes on must still hear of the commits since its first turn. */
    if (!t->goes_on) cr_request_listen(t->request, CR_NEWS_EXECUTED);
    if (!cr_request_has_started(t->request))
        return t->page ? cr_refuse_early(t->request) : answer_stream(t);
    const bool is_read = read_events(t);
    if (t->has_failed || cr_answer_is_spoiled()) return CR_NOT_SERVED;
    if (filter->has_era && filter->era != t->era) return refuse_era(t);
    if (!is_read) return cr_answer_lost(t->request, place_after(filter->after).commit);
    return t->page ? answer_page(t, had_place && !t->request->moment.has_at) : answer_stream(t);
}

static bool add_parameter(void *context, const struct cr_pair *pair)
{
    struct follower *f = context;
    if (strcmp(pair->name, "at") == 0 || strcmp(pair->name, "time") == 0) return true;
    f->fault = cr_event_filter_add(&f->filter, pair);
    return !f->fault;
}

static struct follower *new_follower(struct cr_request *request)
{
    const struct cr_pair last = cr_request_find(request, CR_HEADERS, "Last-Event-ID");
    struct follower *f = calloc(1, sizeof *f);
    if (!f) return NULL;
    request->transport->visit(request, CR_PARAMETERS, add_parameter, f);
    if (!f->fault && last.value_count > 0)
        (void)add_parameter(
            f, &(struct cr_pair){"after", last.value, strlen("after"), last.value_count});
    if (!f->fault && request->moment.has_at && f->filter.limit == 0)
        f->fault = "a stream has no last commit; send 'at' with 'limit'";
    return f;
}

enum cr_served cr_serve_events(struct cr_request *request)
{
    if (!request->progress) request->progress = new_follower(request);
    struct turn t = {
        .request = request, .follower = request->progress, .goes_on = request->paging != NULL};
    if (!t.follower || t.follower->has_ended) return CR_NOT_SERVED;
    if (t.follower->fault) return cr_answer_malformed(request, t.follower->fault);
    struct cr_event_filter *filter = &t.follower->filter;
    if (filter->limit == 0 && !take_place(request)) return refuse_follower(request);
    if (filter->limit == 0)
        t.part = malloc(PART_BYTES);
    else if (cr_paging_begin(request, filter->limit, &filter->after, sizeof filter->after))
        t.page = request->paging;
    const enum cr_served served = t.page || t.part ? take_turn(&t) : CR_NOT_SERVED;
    free(t.part);
    return served;
}
