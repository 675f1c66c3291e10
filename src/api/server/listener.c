/* SPDX-License-Identifier: Apache-2.0 */
#include "api/server/listener.h"

#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>

#include "config/address.h"
#include "http/target.h"
#include "os/thread.h"
#include "os/wake.h"

/* Our part of a request. It outlives its stream while another thread has the request. */
struct exchange {
    struct cr_http_stream *stream; /* NULL: closed */
    struct cr_http_head head;
    struct cr_http_target *target;
    bool is_suspended, is_counted;
    _Atomic bool has_left;
};

static uint16_t *waiting_of(const struct cr_request *request)
{
    struct cr_api_listener *listener = request->server;
    return &listener->waiting_of[request->queue][request->client % CR_HTTP_HOSTS];
}

static void stop_counting(struct cr_request *request)
{
    struct cr_api_listener *listener = request->server;
    struct exchange *exchange = request->connection;
    if (!exchange->is_counted) return;
    listener->waiting[request->queue]--;
    --*waiting_of(request);
    exchange->is_counted = false;
}

static void free_request(struct cr_request *request)
{
    struct exchange *exchange = request->connection;
    stop_counting(request);
    cr_request_free(request);
    cr_http_head_free(&exchange->head);
    free(exchange->target);
    free(exchange);
}

/* ---- the transport ---- */

static void visit_pairs(struct cr_request *request, enum cr_pairs which, cr_pair_visitor *visitor,
                        void *context)
{
    const struct exchange *exchange = request->connection;
    struct cr_http_field field = {0};
    while (which == CR_HEADERS && cr_http_head_next(&exchange->head, &field)) {
        const struct cr_pair pair = {field.name, field.value, strlen(field.name),
                                     strlen(field.value)};
        if (!visitor(context, &pair)) return;
    }
    for (uint32_t i = 0; which == CR_PARAMETERS && i < exchange->target->parameters_count; i++)
        if (!visitor(context, &exchange->target->parameters[i])) return;
}

static bool send_answer(struct cr_request *request)
{
    const struct exchange *exchange = request->connection;
    struct cr_answer *answer = &request->answer;
    const struct cr_http_message message = {.status = answer->status,
                                            .fields = answer->headers,
                                            .fields_count = answer->headers_count,
                                            .body = answer->body,
                                            .body_count = answer->body_count,
                                            .is_endless = answer->is_endless};
    if (request->is_streaming)
        cr_http_answer_more(exchange->stream, answer->body, answer->body_count);
    else
        cr_http_answer(exchange->stream, &message);
    request->is_streaming = answer->is_endless;
    free(answer->body);
    answer->body = NULL;
    cr_upload_free(request);
    if (!request->is_streaming) stop_counting(request);
    return true;
}

/* Reads leave room for submissions, long reads for short ones, and one client for others. */
static bool has_room(const struct cr_api_listener *listener, enum cr_work_queue queue, bool is_lone)
{
    const uint32_t max = listener->api->config.connections_max, *waiting = listener->waiting;
    const uint32_t reads = waiting[CR_WORK_SHORT] + waiting[CR_WORK_LONG] +
                           waiting[CR_WORK_EVENTS] + waiting[CR_WORK_OUTCOMES];
    const uint32_t spare = is_lone ? max / 8 : 0;
    if (queue >= CR_WORK_LONG && waiting[queue] >= max / 4 + spare) return false;
    if (queue != CR_WORK_TRANSACTIONS && reads >= max / 2 + spare) return false;
    return reads + waiting[CR_WORK_TRANSACTIONS] < max - max / 4 - (is_lone ? 0 : max / 32);
}

static bool suspend(struct cr_request *request)
{
    struct cr_api_listener *listener = request->server;
    struct exchange *exchange = request->connection;
    if (!exchange->is_counted) {
        const bool is_lone = *waiting_of(request) == 0;
        request->is_lone = is_lone && request->queue != CR_WORK_TRANSACTIONS;
        if (!has_room(listener, request->queue, is_lone) || !cr_http_suspend(exchange->stream))
            return false;
        listener->waiting[request->queue]++;
        ++*waiting_of(request);
    }
    exchange->is_counted = exchange->is_suspended = true;
    return true;
}

static void resume(struct cr_request *request)
{
    struct cr_api_listener *listener = request->server;
    struct cr_request *newest = atomic_load(&listener->resumed);
    do {
        request->next = newest;
    } while (!atomic_compare_exchange_weak(&listener->resumed, &newest, request));
    if (!newest) cr_wake(listener->wake.fd);
}

static bool has_left(const struct cr_request *request)
{
    const struct exchange *exchange = request->connection;
    return exchange->has_left;
}

static const struct cr_transport transport = {visit_pairs, send_answer, suspend, resume, has_left};

/* ---- what the server calls ---- */

/* Released versions took a request without a host, so only api.hosts refuses that. */
static const char *find_fault(const struct cr_api *api, const struct exchange *exchange)
{
    const char *names = api->config.hosts;
    if (names && names[0] && exchange->head.needs_host &&
        !cr_http_head_find(&exchange->head, "Host"))
        return "a request needs the header Host";
    return exchange->target->has_too_many ? "a request has at most 32 parameters" : NULL;
}

/* A certificate proves the name, and other machines know this one by names of their own. */
static bool is_misdirected(const struct cr_api *api, const struct cr_http_conn *conn,
                           const struct cr_http_head *head)
{
    const char *names = api->config.hosts;
    return names && names[0] && conn->protocol == CR_HTTP_PLAIN &&
           cr_address_is_loopback(&conn->peer) && !cr_http_head_is_for(head, names);
}

static void *on_head(void *context, struct cr_http_stream *stream)
{
    struct cr_api_listener *listener = context;
    struct exchange *exchange = malloc(sizeof *exchange);
    struct cr_http_target *target =
        cr_http_target_decode(cr_http_head_find(&stream->head, ":path"));
    struct cr_request *request = NULL;
    if (exchange && target)
        request = cr_request_new(listener->api, &transport, target->path, target->path_count);
    if (!request) {
        free(exchange);
        free(target);
        return NULL;
    }
    *exchange = (struct exchange){.stream = stream, .head = stream->head, .target = target};
    stream->head = (struct cr_http_head){0};
    request->client = cr_http_host_of(&stream->conn->peer);
    request->fault = find_fault(listener->api, exchange);
    request->is_misdirected = is_misdirected(listener->api, stream->conn, &exchange->head);
    request->server = listener;
    request->connection = exchange;
    request->method = cr_http_head_find(&exchange->head, ":method");
    if (cr_request_begin(request) == CR_SERVED) return request;
    free_request(request);
    return NULL;
}

static bool is_accepted(const struct cr_api *api, const struct cr_http_conn *conn)
{
    return conn->protocol != CR_HTTP_TLS || cr_access_accepts(api->config.access, conn->tls);
}

static void serve(void *context)
{
    struct cr_request *request = context;
    struct cr_http_stream *stream = ((struct exchange *)request->connection)->stream;
    if (!stream)
        free_request(request);
    else if (!is_accepted(request->api, stream->conn) || cr_request_serve(request) != CR_SERVED)
        stream->conn->ops->cancel(stream);
}

static void on_data(void *context, const uint8_t *bytes, size_t count)
{
    struct cr_request *request = context;
    cr_upload_take(request, (const char *)bytes, count);
    if (request->too_big || request->no_room) serve(request);
}

static void on_left(void *context)
{
    struct exchange *exchange = ((struct cr_request *)context)->connection;
    exchange->has_left = true;
}

static void on_closed(void *context)
{
    struct cr_request *request = context;
    struct exchange *exchange = request->connection;
    exchange->stream = NULL;
    exchange->has_left = true;
    if (exchange->is_suspended)
        cr_waiters_shed(request->api->waiters);
    else
        free_request(request);
}

/* ---- the thread ---- */

static void serve_resumed(void *context, uint32_t events)
{
    struct cr_api_listener *listener = context;
    struct cr_request *oldest = NULL, *next;
    eventfd_t count;
    (void)events;
    (void)eventfd_read(listener->wake.fd, &count);
    for (struct cr_request *request = atomic_exchange(&listener->resumed, NULL); request;
         request = next) {
        next = request->next;
        request->next = oldest;
        oldest = request;
    }
    for (struct cr_request *request = oldest; request; request = next) {
        next = request->next;
        ((struct exchange *)request->connection)->is_suspended = false;
        serve(request);
    }
}

static void *run(void *context)
{
    struct cr_api_listener *listener = context;
    while (!listener->stopping)
        cr_loop_turn(&listener->loop, UINT64_MAX);
    serve_resumed(listener, 0);
    cr_http_server_stop(listener->http);
    return NULL;
}

struct cr_api_listener *cr_api_listener_new(struct cr_api *api, enum cr_http_protocol protocol)
{
    struct cr_api_listener *listener = calloc(1, sizeof *listener);
    if (!listener) return NULL;
    const struct cr_http_handler handler = {.context = listener,
                                            .head = on_head,
                                            .data = on_data,
                                            .end = serve,
                                            .left = on_left,
                                            .drained = serve,
                                            .closed = on_closed};
    listener->api = api;
    listener->wake = (struct cr_watch){
        .fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK), .ready = serve_resumed, .context = listener};
    if (cr_loop_open(&listener->loop) && cr_watch_set(&listener->loop, &listener->wake, EPOLLIN)) {
        listener->http = cr_http_server_new(&listener->loop, &handler, api->config.connections_max,
                                            &api->http[protocol]);
    }
    if (listener->http) return listener;
    cr_api_listener_free(listener);
    return NULL;
}

bool cr_api_listener_start(struct cr_api_listener *listener, const char *thread_name)
{
    listener->is_started = cr_thread_create(&listener->thread, thread_name, run, listener);
    return listener->is_started;
}

void cr_api_listener_stop(struct cr_api_listener *listener)
{
    if (!listener || !listener->is_started) return;
    listener->stopping = true;
    cr_wake(listener->wake.fd);
    pthread_join(listener->thread, NULL);
    listener->is_started = false;
}

void cr_api_listener_free(struct cr_api_listener *listener)
{
    if (!listener) return;
    cr_http_server_free(listener->http);
    cr_loop_close(&listener->loop);
    if (listener->wake.fd >= 0) close(listener->wake.fd);
    free(listener);
}
