/* SPDX-License-Identifier: Apache-2.0 */
/* server.c: every connection and every request holds a place in one list, oldest first. At a limit
 * the newcomer evicts an old one, so that nobody can lock others out by holding on. */
#include "http/server.h"

#include <netinet/in.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/queue.h>

#include "os/clock.h"
#include "os/machine.h"
#include "os/report.h"

enum {
    HANDSHAKE_US = 5 * 1000 * 1000,
    SILENCE_US = 15 * 1000 * 1000,
    BODY_BYTE_US = 250, /* beyond that silence, a body comes with 4,000 bytes a second */
    DRAIN_US = 300 * 1000 * 1000,
    SWEEP_US = 500 * 1000,
    QUIET_US = 60 * 1000 * 1000, /* between two lines of the log */
    STOP_US = 100 * 1000,
    SMALL_ANSWER_BYTES = 32 * 1024,
    LARGE_ANSWERS_BYTES = 64 * 1024 * 1024,
    REFUSALS_MAX = 3,
    PAUSE_US = 250 * 1000,
    FIELDS_MAX = 32,
    CANDIDATES = 32, /* for an eviction */
};

enum list {
    NO_LIST = 0, /* new, or about to be closed */
    /* connections */
    STRANGERS, /* none of its requests has succeeded */
    REGULARS,
    WAITERS, /* has a suspended request */
    /* requests */
    MOVING, /* arrives, or its small answer leaves */
    LARGE,  /* its large answer leaves */
    SUSPENDED,
    LISTS,
};

struct place {
    struct cr_http_server *server;
    struct cr_http_conn *conn;
    enum list list;
    TAILQ_ENTRY(place) link;
    uint64_t since_us;
    uint32_t host;
    bool is_answered;   /* a connection: with success */
    uint32_t suspended; /* requests of a connection */
    uint32_t refusals;  /* the same, in a row */
    /* of a request */
    struct cr_http_stream *stream;
    void *request;
    uint64_t body_due_us;
    size_t answer_bytes;
};

struct cr_http_server {
    struct cr_loop *loop;
    struct cr_http_handler handler;
    struct cr_http_figures *figures;
    uint32_t max;
    bool is_stopped;
    struct cr_timer sweep;
    TAILQ_HEAD(, place) lists[LISTS];
    uint32_t counts[LISTS];
    size_t large_bytes;
    uint64_t quiet_until_us;
    uint32_t places_of_host[CR_HTTP_HOSTS];
    time_t date_s;
    char date[32];
};

/* ---- places ---- */

uint32_t cr_http_host_of(const struct sockaddr_storage *peer)
{
    const struct in6_addr *v6 = &((const struct sockaddr_in6 *)peer)->sin6_addr;
    const uint64_t bits = peer->ss_family == AF_INET
                              ? ((const struct sockaddr_in *)peer)->sin_addr.s_addr
                              : cr_load_le(v6->s6_addr + (IN6_IS_ADDR_V4MAPPED(v6) ? 8 : 0), 8);
    return (uint32_t)(bits * UINT64_C(0x9e3779b97f4a7c15) / (UINT64_MAX / CR_HTTP_HOSTS + 1));
}

static void move_to(struct place *place, enum list list)
{
    struct cr_http_server *server = place->server;
    if (place->list == LARGE) server->large_bytes -= place->answer_bytes;
    if (place->list != NO_LIST) {
        TAILQ_REMOVE(&server->lists[place->list], place, link);
        server->counts[place->list]--;
        server->places_of_host[place->host]--;
    }
    place->list = list;
    place->since_us = server->loop->now_us;
    if (list == NO_LIST) return;
    if (list == LARGE) server->large_bytes += place->answer_bytes;
    TAILQ_INSERT_TAIL(&server->lists[list], place, link);
    server->counts[list]++;
    server->places_of_host[place->host]++;
}

/* Its connection becomes the newest one, too. */
static void move_request(struct place *request, enum list list)
{
    struct place *conn = request->conn->user;
    conn->suspended += list == SUSPENDED;
    conn->suspended -= request->list == SUSPENDED;
    move_to(request, list);
    if (conn->list == NO_LIST) return;
    move_to(conn, conn->suspended > 0 ? WAITERS : conn->is_answered ? REGULARS : STRANGERS);
}

static void drop(struct place *place)
{
    if (place->stream) {
        move_request(place, NO_LIST);
        place->conn->ops->cancel(place->stream);
    } else {
        move_to(place, NO_LIST);
        place->conn->ops->close(place->conn);
    }
}

/* Of the oldest ones, the one whose host holds most. */
static void evict(struct cr_http_server *server, enum list list)
{
    struct place *victim = TAILQ_FIRST(&server->lists[list]), *place = victim;
    CR_ASSERT(victim != NULL);
    for (uint32_t i = 0; place && i < CANDIDATES; i++, place = TAILQ_NEXT(place, link))
        if (server->places_of_host[place->host] > server->places_of_host[victim->host])
            victim = place;
    drop(victim);
}

static enum list longer_of(const struct cr_http_server *server, enum list a, enum list b)
{
    return server->counts[a] > server->counts[b] ? a : b;
}

static uint32_t connections_of(const struct cr_http_server *server)
{
    return server->counts[STRANGERS] + server->counts[REGULARS] + server->counts[WAITERS];
}

static uint32_t requests_of(const struct cr_http_server *server)
{
    return server->counts[MOVING] + server->counts[LARGE] + server->counts[SUSPENDED];
}

/* ---- timeouts ---- */

static uint64_t deadline_of(const struct place *place)
{
    if (place->list == SUSPENDED)
        return place->is_answered ? place->since_us + DRAIN_US : UINT64_MAX;
    if (!place->conn->is_up) return place->since_us + HANDSHAKE_US;
    if (place->stream && !place->is_answered)
        return cr_min(place->since_us, place->body_due_us) + SILENCE_US;
    return cr_max(place->since_us, place->conn->heard_us) + SILENCE_US;
}

static void sweep(void *context)
{
    static const enum list lists[] = {STRANGERS, REGULARS, MOVING, LARGE, SUSPENDED};
    struct cr_http_server *server = context;
    const uint64_t now_us = server->loop->now_us;
    for (size_t i = 0; i < CR_COUNT_OF(lists); i++) {
        for (struct place *place = TAILQ_FIRST(&server->lists[lists[i]]), *next; place;
             place = next) {
            next = TAILQ_NEXT(place, link);
            if (deadline_of(place) <= now_us) drop(place);
        }
    }
    if (connections_of(server) > 0) cr_timer_set(server->loop, &server->sweep, now_us + SWEEP_US);
}

/* ---- what the handler calls ---- */

bool cr_http_suspend(struct cr_http_stream *stream)
{
    struct place *place = stream->user;
    const struct cr_http_server *server = place->server;
    if (place->list != MOVING) return true;
    if (server->counts[SUSPENDED] >= server->max - server->max / 4) return false;
    move_request(place, SUSPENDED);
    return true;
}

static const char *date_of(struct cr_http_server *server)
{
    const time_t now_s = (time_t)(cr_wall_ms() / 1000);
    struct tm parts;
    if (now_s != server->date_s && gmtime_r(&now_s, &parts))
        (void)strftime(server->date, sizeof server->date, "%a, %d %b %Y %H:%M:%S GMT", &parts);
    server->date_s = now_s;
    return server->date;
}

void cr_http_answer(struct cr_http_stream *stream, const struct cr_http_message *answer)
{
    struct place *place = stream->user, *conn = stream->conn->user;
    struct cr_http_server *server = place->server;
    struct cr_http_field fields[FIELDS_MAX] = {{"Date", date_of(server)}};
    struct cr_http_message dated = *answer;
    if (place->list == NO_LIST || conn->list == NO_LIST) return;
    CR_ASSERT(!place->is_answered && answer->fields_count < FIELDS_MAX);
    for (uint32_t i = 0; i < answer->fields_count; i++)
        fields[1 + i] = answer->fields[i];
    dated.fields = fields;
    dated.fields_count++;
    while (server->large_bytes > cr_machine_fit(LARGE_ANSWERS_BYTES))
        evict(server, LARGE);
    place->is_answered = true;
    place->answer_bytes = answer->body_count;
    if (answer->status < 400) conn->is_answered = true;
    conn->refusals = answer->status == 401 || answer->status == 429 ? conn->refusals + 1 : 0;
    if (conn->refusals >= REFUSALS_MAX)
        stream->conn->pause_until_us = server->loop->now_us + PAUSE_US;
    if (!answer->is_endless)
        move_request(place, answer->body_count > SMALL_ANSWER_BYTES ? LARGE : MOVING);
    stream->conn->ops->answer(stream, &dated);
}

void cr_http_answer_more(struct cr_http_stream *stream, const void *bytes, size_t count)
{
    struct place *place = stream->user;
    if (place->list != SUSPENDED) return;
    move_request(place, SUSPENDED);
    stream->conn->ops->more(stream, bytes, count);
}

/* ---- what connections call ---- */

static void on_up(struct cr_http_conn *conn)
{
    struct cr_http_figures *figures = ((struct place *)conn->user)->server->figures;
    if (conn->protocol == CR_HTTP_PLAIN) return;
    atomic_fetch_add(conn->resumed ? &figures->handshakes_resumed : &figures->handshakes_full, 1);
}

static void report_refusal(struct cr_http_server *server, const char *why)
{
    char quoted[256];
    if (server->loop->now_us < server->quiet_until_us) return;
    server->quiet_until_us = server->loop->now_us + QUIET_US;
    cr_report(CR_LOG_LEVEL_INFO, "api", "handshake-refused", "text=%s",
              cr_report_quote(why, quoted, sizeof quoted));
}

static void on_down(struct cr_http_conn *conn)
{
    struct place *place = conn->user;
    if (!place) return;
    if (!conn->is_up && conn->protocol != CR_HTTP_PLAIN)
        place->server->figures->handshakes_refused++;
    if (conn->protocol == CR_HTTP_TLS &&
        (conn->end == CR_HTTP_END_UNTRUSTED || conn->end == CR_HTTP_END_OLD_TLS))
        report_refusal(place->server, conn->why);
    move_to(place, NO_LIST);
    place->server->figures->connections = connections_of(place->server);
    free(place);
}

static void on_opened(struct cr_http_stream *stream)
{
    const struct place *conn = stream->conn->user;
    struct cr_http_server *server = conn->server;
    struct place *place = stream->user = malloc(sizeof *place);
    if (!place) {
        stream->conn->ops->cancel(stream);
        return;
    }
    if (requests_of(server) >= server->max) evict(server, longer_of(server, MOVING, LARGE));
    *place = (struct place){.server = server,
                            .conn = stream->conn,
                            .host = conn->host,
                            .stream = stream,
                            .body_due_us = server->loop->now_us};
    move_request(place, MOVING);
}

static void refuse_head(struct cr_http_stream *stream)
{
    const struct cr_http_field type = {"Content-Type", "text/plain"};
    const unsigned status = stream->head.fault;
    const char *text = status == 431   ? "The header lines of a request have at most 16 KiB.\n"
                       : status == 503 ? "Out of memory: try again later.\n"
                                       : "The request is not valid HTTP.\n";
    const struct cr_http_message answer = {.status = status,
                                           .fields = &type,
                                           .fields_count = 1,
                                           .body = text,
                                           .body_count = strlen(text)};
    cr_http_answer(stream, &answer);
}

/* A proxy could take another one than this server does (RFC 9112, 3.2). */
static bool has_two_hosts(const struct cr_http_head *head)
{
    uint32_t count = 0;
    for (struct cr_http_field field = {0}; cr_http_head_next(head, &field);)
        count += strcasecmp(field.name, "Host") == 0;
    return count > 1;
}

static void on_head(struct cr_http_stream *stream)
{
    struct place *place = stream->user;
    const struct cr_http_handler *handler = &place->server->handler;
    if (!cr_http_head_find(&stream->head, ":method") ||
        !cr_http_head_find(&stream->head, ":path") || has_two_hosts(&stream->head))
        cr_http_head_fail(&stream->head, 400);
    if (stream->head.fault) {
        refuse_head(stream);
        return;
    }
    place->request = handler->head(handler->context, stream);
    if (!place->request) drop(place);
}

static void on_data(struct cr_http_stream *stream, const uint8_t *bytes, size_t count)
{
    struct place *place = stream->user;
    place->body_due_us += count * BODY_BYTE_US;
    move_request(place, place->list);
    place->server->handler.data(place->request, bytes, count);
}

static void on_end(struct cr_http_stream *stream)
{
    const struct place *place = stream->user;
    place->server->handler.end(place->request);
}

static void on_left(struct cr_http_stream *stream)
{
    struct place *place = stream->user;
    if (place->server->handler.left && !place->is_answered)
        place->server->handler.left(place->request);
    else
        drop(place);
}

static void on_drained(struct cr_http_stream *stream)
{
    const struct place *place = stream->user;
    place->server->handler.drained(place->request);
}

static void on_closed(struct cr_http_stream *stream)
{
    struct place *place = stream->user;
    if (!place) return;
    move_request(place, NO_LIST);
    if (place->request) place->server->handler.closed(place->request);
    free(place);
}

static const struct cr_http_events events = {.up = on_up,
                                             .down = on_down,
                                             .opened = on_opened,
                                             .head = on_head,
                                             .data = on_data,
                                             .end = on_end,
                                             .left = on_left,
                                             .drained = on_drained,
                                             .closed = on_closed};

/* ---- what the owner calls ---- */

bool cr_http_server_is_full(const struct cr_http_server *server)
{
    return connections_of(server) >= server->max;
}

void cr_http_server_adopt(struct cr_http_server *server, struct cr_http_conn *conn)
{
    struct place *place = conn->user = server->is_stopped ? NULL : malloc(sizeof *place);
    conn->events = &events;
    if (!place) {
        conn->ops->close(conn);
        return;
    }
    if (cr_http_server_is_full(server)) evict(server, longer_of(server, STRANGERS, REGULARS));
    *place = (struct place){.server = server, .conn = conn, .host = cr_http_host_of(&conn->peer)};
    move_to(place, STRANGERS);
    server->figures->connections = connections_of(server);
    if (server->sweep.at_us == 0)
        cr_timer_set(server->loop, &server->sweep, server->loop->now_us + SWEEP_US);
}

struct cr_http_server *cr_http_server_new(struct cr_loop *loop,
                                          const struct cr_http_handler *handler, uint32_t max,
                                          struct cr_http_figures *figures)
{
    CR_ASSERT(max >= 4); /* so that one can always be evicted */
    struct cr_http_server *server = calloc(1, sizeof *server);
    if (!server) return NULL;
    server->loop = loop;
    server->handler = *handler;
    server->figures = figures;
    server->max = max;
    server->sweep = (struct cr_timer){.fire = sweep, .context = server};
    for (uint32_t list = 0; list < LISTS; list++)
        TAILQ_INIT(&server->lists[list]);
    return server;
}

void cr_http_server_stop(struct cr_http_server *server)
{
    const uint64_t until_us = cr_now_us() + STOP_US;
    server->is_stopped = true;
    while (requests_of(server) > 0 && cr_now_us() < until_us)
        cr_loop_turn(server->loop, until_us);
    for (uint32_t list = STRANGERS; list <= WAITERS; list++) {
        while (server->counts[list] > 0)
            drop(TAILQ_FIRST(&server->lists[list]));
    }
    cr_loop_turn(server->loop, 0);
}

void cr_http_server_free(struct cr_http_server *server)
{
    if (!server) return;
    CR_ASSERT(connections_of(server) == 0);
    cr_timer_stop(server->loop, &server->sweep);
    free(server);
}
