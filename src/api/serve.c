/* SPDX-License-Identifier: Apache-2.0 */
/* serve.c: the lifecycle of a request, from its first line to its answer.
 *
 * The server thread answers quick requests itself. For the others it suspends the connection while
 * the worker (work.h) runs. The request holds the answer until the connection resumes. */
#include <stdlib.h>
#include <string.h>

#include "api/paging.h"
#include "api/request.h"
#include "api/routes/accounts.h"
#include "api/routes/groups.h"
#include "os/clock.h"

static const struct route {
    const char *method, *path; /* '*' stands for anything; only with `prefix` */
    bool prefix;               /* something follows the path */
    bool state;                /* serves chain data, so it needs log recovery to be complete */
    enum {
        HEALTH, /* like QUICK, and needs no token */
        QUICK,  /* reads neither the state nor the log, and checks no signature */
        WRITE,
        SHORT,
        LONG, /* reads up to thousands of rows */
        EVENTS,
        TRIAL, /* runs operations or contracts */
        OUTCOMES,
    } work;
    enum cr_reach reach;
    cr_serve *serve;
} routes[] = {
    {"POST", "/v1/transactions", false, false, WRITE, CR_REACH_NONE, cr_serve_submit},
    {"POST", "/v1/transactions/outcomes", false, true, OUTCOMES, CR_REACH_NONE, cr_serve_outcomes},
    {"POST", "/v1/transactions/query", false, false, LONG, CR_REACH_ANY, cr_serve_query},
    {"GET", "/v1/transactions/*/contents", true, true, LONG, CR_REACH_ANY, cr_serve_contents},
    {"GET", "/v1/transactions/*/receipt", true, true, LONG, CR_REACH_NONE, cr_serve_tx_receipt},
    {"GET", "/v1/transactions/latest", false, true, LONG, CR_REACH_ANY, cr_serve_latest},
    {"GET", "/v1/transactions/", true, false, SHORT, CR_REACH_ANY, cr_serve_tx},
    {"GET", "/v1/accounts/*/transactions", true, true, LONG, CR_REACH_ANY, cr_serve_account_txs},
    {"GET", "/v1/accounts/*/statement", true, true, LONG, CR_REACH_ANY, cr_serve_statement},
    {"GET", "/v1/accounts/*/receipt", true, true, LONG, CR_REACH_NONE, cr_serve_balance_receipt},
    {"GET", "/v1/contracts/*/receipt", true, true, LONG, CR_REACH_NONE, cr_serve_contract_receipt},
    {"GET", "/v1/accounts/", true, true, SHORT, CR_REACH_RECENT, cr_serve_account},
    {"GET", "/v1/ids/", true, true, LONG, CR_REACH_ANY, cr_serve_ids},
    {"GET", "/v1/organisations/", true, true, SHORT, CR_REACH_RECENT, cr_serve_organisation},
    {"GET", "/v1/prefixes/", true, true, SHORT, CR_REACH_RECENT, cr_serve_prefix},
    {"GET", "/v1/state", false, true, LONG, CR_REACH_ANY, cr_serve_list},
    {"GET", "/v1/state/", true, true, SHORT, CR_REACH_ANY, cr_serve_state},
    {"GET", "/v1/seals", false, true, LONG, CR_REACH_RECENT, cr_serve_seals},
    {"GET", "/v1/proofs", false, true, LONG, CR_REACH_NONE, cr_serve_proofs},
    {"GET", "/v1/proofs/", true, true, SHORT, CR_REACH_NONE, cr_serve_proof},
    {"GET", "/v1/history/", true, true, LONG, CR_REACH_ANY, cr_serve_history},
    {"GET", "/v1/commits", false, true, LONG, CR_REACH_ANY, cr_serve_commits},
    {"GET", "/v1/events", false, false, EVENTS, CR_REACH_ANY, cr_serve_events},
    {"GET", "/v1/receipts/", true, true, LONG, CR_REACH_NONE, cr_serve_record_receipt},
    {"GET", "/v1/cosigners", false, true, LONG, CR_REACH_NONE, cr_serve_cosigners},
    {"GET", "/v1/committees", false, true, LONG, CR_REACH_NONE, cr_serve_committees},
    {"GET", "/v1/tlog/state", false, true, LONG, CR_REACH_NONE, cr_serve_state_head},
    {"GET", "/v1/tlog/proof", false, true, LONG, CR_REACH_NONE, cr_serve_tlog_proof},
    {"GET", "/tlog/checkpoint", false, true, LONG, CR_REACH_NONE, cr_serve_checkpoint},
    {"GET", "/tlog/tile/", true, true, LONG, CR_REACH_NONE, cr_serve_tile},
    {"GET", "/v1/offences", false, true, SHORT, CR_REACH_RECENT, cr_serve_offences},
    {"GET", "/v1/epochs/", true, true, SHORT, CR_REACH_NONE, cr_serve_epoch},
    {"GET", "/v1/validators", false, true, SHORT, CR_REACH_RECENT, cr_serve_validators},
    {"GET", "/v1/settings", false, true, SHORT, CR_REACH_RECENT, cr_serve_settings},
    {"GET", "/v1/proposals", false, true, LONG, CR_REACH_RECENT, cr_serve_proposals},
    {"GET", "/v1/proposals/", true, true, SHORT, CR_REACH_RECENT, cr_serve_proposal},
    {"POST", "/v1/trials", false, true, TRIAL, CR_REACH_RECENT, cr_serve_trial},
    {"GET", "/v1/contracts", false, true, LONG, CR_REACH_RECENT, cr_serve_contracts},
    {"GET", "/v1/contracts/", true, true, SHORT, CR_REACH_RECENT, cr_serve_contract},
    {"POST", "/v1/contracts/", true, true, TRIAL, CR_REACH_RECENT, cr_serve_contract_query},
    {"GET", "/v1/code/", true, true, LONG, CR_REACH_NONE, cr_serve_code},
    {"GET", "/v1/rewards/", true, true, SHORT, CR_REACH_RECENT, cr_serve_rewards},
    {"GET", "/v1/service/", true, true, SHORT, CR_REACH_RECENT, cr_serve_service},
    {"GET", "/v1/protocol", false, true, SHORT, CR_REACH_RECENT, cr_serve_protocol},
    {"GET", "/v1/node/status", false, false, SHORT, CR_REACH_NONE, cr_serve_status},
    {"GET", "/v1/node/dag", false, true, SHORT, CR_REACH_NONE, cr_serve_dag},
    {"GET", "/v1/node/may-stop", false, true, SHORT, CR_REACH_NONE, cr_serve_may_stop},
    {"GET", "/v1/status", false, false, QUICK, CR_REACH_NONE, cr_serve_short_status},
    {"GET", "/startupz", false, false, HEALTH, CR_REACH_NONE, cr_serve_startupz},
    {"GET", "/livez", false, false, HEALTH, CR_REACH_NONE, cr_serve_livez},
    {"GET", "/readyz", false, false, HEALTH, CR_REACH_NONE, cr_serve_readyz},
    {"GET", "/metrics", false, false, QUICK, CR_REACH_NONE, cr_serve_metrics},
    {"GET", "/", false, false, HEALTH, CR_REACH_NONE, cr_serve_page},
    {"GET", "/page/", true, false, HEALTH, CR_REACH_NONE, cr_serve_page},
};
_Static_assert(CR_COUNT_OF(routes) <= CR_API_ROUTES_MAX, "each has its times");

/* ---- routes ---- */

static bool is_path(const struct route *route, const struct cr_request *request)
{
    const size_t count = strcspn(route->path, "*");
    const char *end = route->path + count + (route->path[count] == '*');
    const size_t end_count = strlen(end);
    if (!route->prefix && request->path_count != count) return false;
    return request->path_count >= count + end_count &&
           memcmp(request->path, route->path, count) == 0 &&
           memcmp(request->path + request->path_count - end_count, end, end_count) == 0;
}

/* HEAD is answered like GET; the server leaves the body out. HAProxy checks health by OPTIONS. */
static bool is_method(const struct route *route, const char *method)
{
    return strcmp(route->method, method) == 0 ||
           (strcmp(route->method, "GET") == 0 && strcmp(method, "HEAD") == 0) ||
           (route->work == HEALTH && route->serve != cr_serve_page &&
            strcmp(method, "OPTIONS") == 0);
}

static const struct route *find_route(const struct cr_request *request)
{
    for (size_t i = 0; i < CR_COUNT_OF(routes); i++)
        if (is_path(&routes[i], request) && is_method(&routes[i], request->method))
            return &routes[i];
    return NULL;
}

static enum cr_served answer_preflight(struct cr_request *request)
{
    const struct cr_answer answer = {
        .status = CR_HTTP_NO_CONTENT,
        .headers = {{"Access-Control-Allow-Headers",
                     "Authorization, Content-Type, Last-Event-ID, Prefer"},
                    {"Access-Control-Max-Age", "600"}},
        .headers_count = 2,
        .body = malloc(1)};
    return cr_answer_with(request, &answer, "text/plain");
}

static enum cr_served refuse_route(struct cr_request *request)
{
    struct cr_problem problem = {.status = CR_HTTP_NOT_FOUND,
                                 .label = "no-such-resource",
                                 .title = "Not found",
                                 .outcome = "definite"};
    bool get = false, post = false;
    for (size_t i = 0; i < CR_COUNT_OF(routes); i++) {
        if (!is_path(&routes[i], request)) continue;
        if (routes[i].method[0] == 'G')
            get = true;
        else
            post = true;
    }
    if (get || post) {
        problem.status = CR_HTTP_METHOD_NOT_ALLOWED;
        problem.label = "method";
        problem.title = "Method not allowed";
        problem.allow = !post ? "GET, HEAD" : get ? "GET, HEAD, POST" : "POST";
    }
    return cr_answer_problem(
        request, &problem, "%.16s %.200s is not part of this interface; see docs/reference/http.md",
        request->method, request->path);
}

static enum cr_served serve(struct cr_request *request, cr_serve *serve_route)
{
    const bool late = atomic_load_explicit(&request->api->stopping, memory_order_relaxed);
    /* An EventSource reconnects after a closed connection, but not after an error status. */
    if (late && request->queue == CR_WORK_EVENTS) return CR_NOT_SERVED;
    if (late && !request->parked_once) return cr_refuse_for_now(request, "The node stops");
    if (request->moment.has_at) {
        enum cr_served served;
        if (!cr_moment_await(request, request->moment.at, &served)) return served;
        cr_moment_show(request, request->moment.at);
    }
    if (serve_route(request) == CR_SERVED) return CR_SERVED;
    if (request->moment.is_too_old) return cr_moment_refuse_old(request);
    return cr_refuse_for_now(request, "The node cannot read its state");
}

static enum cr_work_queue queue_of(const struct route *route, struct cr_request *request)
{
    if (route->work == WRITE) return CR_WORK_TRANSACTIONS;
    if (route->work == OUTCOMES) return CR_WORK_OUTCOMES;
    if (route->work == EVENTS) return CR_WORK_EVENTS;
    if (route->work == TRIAL) return CR_WORK_TRIALS;
    const bool reads_log = route->reach == CR_REACH_ANY && request->moment.has_at &&
                           request->moment.at < cr_request_span(request).oldest;
    return route->work == LONG || reads_log ? CR_WORK_LONG : CR_WORK_SHORT;
}

static enum cr_served dispatch(struct cr_request *request)
{
    struct cr_api *api = request->api;
    const struct route *route = find_route(request);
    if (strcmp(request->method, "OPTIONS") == 0 && cr_request_origin(request))
        return answer_preflight(request);
    if (!route) return refuse_route(request);
    request->route = route->work == HEALTH ? NULL : route->path;
    request->times = &api->routes[route - routes];
    if (route->work <= QUICK) return route->serve(request);
    if (route->state && !cr_request_has_started(request)) return cr_refuse_early(request);
    if (!cr_moment_parse(request, route->reach))
        return cr_answer_malformed(request, CR_MOMENT_FORM);
    /* The server counts a request in the queue of its first turn. */
    if (!request->serve) request->queue = queue_of(route, request);
    request->reader = api->lanes[request->queue].reader;
    if (atomic_load_explicit(&api->stopping, memory_order_relaxed))
        return serve(request, route->serve);
    if (!request->transport->suspend(request)) {
        cr_waiters_shed(api->waiters);
        return cr_refuse_crowd(request, "most of this node's connections are waiting for answers");
    }
    if (route->work == WRITE) {
        cr_work_give_way(api->lanes[CR_WORK_SHORT].work);
        cr_work_give_way(api->lanes[CR_WORK_LONG].work);
    }
    request->serve = route->serve;
    request->at_work = true;
    if (cr_work_put(api->lanes[request->queue].work, request)) return CR_SERVED;
    request->at_work = false; /* the node just began to stop: the server retries this request */
    request->transport->resume(request);
    return CR_SERVED;
}

/* A request that was answered or parked no longer belongs to this thread. Only a failed one may be
 * touched. */
static void serve_or_fail(struct cr_request *request)
{
    if (serve(request, request->serve) == CR_SERVED) return;
    request->failed = true;
    request->at_work = false;
    request->transport->resume(request);
}

void cr_request_work(struct cr_request *request)
{
    struct cr_api *api = request->api;
    const bool submits = request->queue == CR_WORK_TRANSACTIONS;
    serve_or_fail(request);
    for (struct cr_request *due = submits ? cr_submit_end_turn(api) : NULL; due;) {
        request = due;
        due = request->next;
        serve_or_fail(request);
    }
}

/* ---- what the server calls, on its thread ---- */

static enum cr_served refuse_size(struct cr_request *request)
{
    const struct cr_problem problem = {.status = CR_HTTP_CONTENT_TOO_LARGE,
                                       .label = "too-large",
                                       .title = "The body is too large",
                                       .outcome = "definite"};
    return cr_answer_problem(request, &problem, "a body has at most %d bytes; send smaller batches",
                             CR_BODY_BYTES_MAX);
}

struct cr_request *cr_request_new(struct cr_api *api, const struct cr_transport *transport,
                                  const char *path, size_t path_count)
{
    struct cr_request *request = calloc(1, sizeof *request + path_count + 1);
    if (!request) return NULL;
    request->api = api;
    request->began_us = cr_now_us();
    request->transport = transport;
    request->path_count = path_count;
    memcpy(request->path, path, path_count);
    return request;
}

/* Browsers send no token with the OPTIONS of a preflight. */
static enum cr_may right_needed(const struct cr_request *request)
{
    const struct route *route = find_route(request);
    if (route ? route->work == HEALTH : strcmp(request->method, "OPTIONS") == 0)
        return CR_MAY_NOTHING;
    return route && route->work == WRITE ? CR_MAY_WRITE : CR_MAY_READ;
}

/* The outcome is unknown: the transaction may have been sent before. */
static enum cr_served refuse_access(struct cr_request *request, enum cr_may right, bool has_token)
{
    static const struct cr_problem unauthorized = {.status = CR_HTTP_UNAUTHORIZED,
                                                   .label = "unauthorized",
                                                   .title = "Unauthorized",
                                                   .outcome = "unknown"};
    static const struct cr_problem forbidden = {.status = CR_HTTP_FORBIDDEN,
                                                .label = "forbidden",
                                                .title = "Forbidden",
                                                .outcome = "unknown"};
    if (right == CR_MAY_READ) {
        return cr_answer_problem(
            request, &forbidden,
            "this token may only read; a submission needs a token that may write");
    }
    return cr_answer_problem(
        request, &unauthorized, "%s; the operator of this node creates API tokens",
        has_token ? "this token is not known here, or was created only seconds ago"
                  : "the request has no token");
}

/* False: the request is answered, with *served. */
static bool has_access(struct cr_request *request, uint32_t *client, enum cr_served *served)
{
    const char *token = cr_request_find(request, CR_HEADERS, "Authorization").value;
    const enum cr_may right = cr_access_right(request->api->config.access, token, client);
    if (right == CR_MAY_WRITE || right >= right_needed(request)) return true;
    *served = refuse_access(request, right, token != NULL);
    return false;
}

static enum cr_served refuse_host(struct cr_request *request)
{
    static const struct cr_problem problem = {.status = CR_HTTP_MISDIRECTED_REQUEST,
                                              .label = "unknown-host",
                                              .title = "Misdirected request",
                                              .outcome = "unknown"};
    return cr_answer_problem(request, &problem,
                             "name this node by its address, or add the host name to api.hosts");
}

/* These refusals come before a byte of the body is read. */
enum cr_served cr_request_begin(struct cr_request *request)
{
    enum cr_served served;
    if (request->fault) return cr_answer_malformed(request, request->fault);
    if (request->is_misdirected) return refuse_host(request);
    if (!has_access(request, &request->client, &served)) return served;
    request->submits = right_needed(request) == CR_MAY_WRITE;
    const char *length = cr_request_find(request, CR_HEADERS, "Content-Length").value;
    request->too_big = length && strtoull(length, NULL, 10) > CR_BODY_BYTES_MAX;
    return request->too_big ? refuse_size(request) : CR_SERVED;
}

enum cr_served cr_request_serve(struct cr_request *request)
{
    if (request->failed) return CR_NOT_SERVED;
    if (request->answer.body) return request->transport->send(request) ? CR_SERVED : CR_NOT_SERVED;
    /* A slow body or a wait may have outlasted its token. */
    enum cr_served served;
    if (!request->parked_once && !has_access(request, &(uint32_t){0}, &served)) return served;
    if (request->too_big) return refuse_size(request);
    if (request->no_room)
        return cr_refuse_crowd(request, "the memory for large requests is in use");
    return dispatch(request);
}

void cr_request_free(struct cr_request *request)
{
    cr_request_leave(request);
    cr_request_stop_listening(request);
    request->api->followers -= request->is_follower;
    cr_paging_free(request);
    free(request->progress);
    free(request->answer.body);
    free(request->waiter.entries);
    free(request->submitted);
    cr_upload_free(request);
    free(request);
}
