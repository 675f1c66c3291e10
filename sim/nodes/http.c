/* SPDX-License-Identifier: Apache-2.0 */
#include "http.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "api/request.h"
#include "api/server/server.h"

#define ANSWER_US_MAX (30 * CR_SECOND)

static struct cr_server {
    struct cr_api *api; /* NULL: closed */
    struct cr_process *process;
    uint32_t calls;
} servers[CR_MACHINES];

struct call {
    struct cr_reply *reply;
    char text[CR_TARGET_BYTES]; /* the target, cut into its parts */
    struct cr_pair pairs[2][4]; /* by enum cr_pairs; a name of NULL ends them */
    bool is_suspended;
};

enum cr_err cr_server_open(struct cr_api *api, struct cr_server **out,
                           struct cr_store_failure *failure)
{
    struct cr_process *process = cr_threads_process();
    (void)failure;
    *out = &servers[process->machine];
    **out = (struct cr_server){.api = api, .process = process};
    return CR_OK;
}

void cr_server_close(struct cr_server *server)
{
    if (!server) return;
    server->api = NULL;
    while (server->calls > 0)
        cr_threads_sleep(CR_MS);
}

enum cr_err cr_api_open_quic(struct cr_api *api, const char *address, bool gso,
                             const struct cr_secret_key *key, struct cr_store_failure *failure)
{
    (void)api, (void)address, (void)gso, (void)key, (void)failure;
    return CR_OK;
}

void cr_api_use_key(struct cr_api *api, const struct cr_secret_key *key)
{
    (void)api, (void)key;
}

/* ---- the transport ---- */

static void visit_pairs(struct cr_request *request, enum cr_pairs which, cr_pair_visitor *visitor,
                        void *context)
{
    const struct call *call = request->connection;
    const struct cr_pair *pair = call->pairs[which];
    while (pair->name && visitor(context, pair))
        pair++;
}

static bool send_answer(struct cr_request *request)
{
    const struct call *call = request->connection;
    if (cr_threads_process()->is_killed) return false;
    call->reply->status = request->answer.status;
    call->reply->json =
        json_loadb(request->answer.body, request->answer.body_count, JSON_ALLOW_NUL, NULL);
    return true;
}

static bool suspend_call(struct cr_request *request)
{
    struct call *call = request->connection;
    call->is_suspended = true;
    return true;
}

static void resume_call(struct cr_request *request)
{
    struct call *call = request->connection;
    call->is_suspended = false;
    cr_threads_wake(call);
}

static bool has_left(const struct cr_request *request)
{
    (void)request;
    return false;
}

static const struct cr_transport transport = {visit_pairs, send_answer, suspend_call, resume_call,
                                              has_left};

/* ---- requests ---- */

static struct cr_pair pair_of(const char *name, const char *value)
{
    return (struct cr_pair){name, value, strlen(name), strlen(value)};
}

static void parse_target(struct call *call)
{
    char *rest = memcpy(call->text, call->reply->target, sizeof call->text);
    (void)strsep(&rest, "?");
    for (uint32_t i = 0; rest; i++) {
        const char *name = strsep(&rest, "=");
        CR_ASSERT(rest && i + 1 < CR_COUNT_OF(call->pairs[0]));
        call->pairs[CR_PARAMETERS][i] = pair_of(name, strsep(&rest, "&"));
    }
}

static void serve_call(struct cr_api *api, struct cr_reply *reply, const char *body)
{
    const uint64_t until_us = cr_world.now_us + ANSWER_US_MAX;
    struct call call = {.reply = reply,
                        .pairs[CR_HEADERS] = {pair_of("Content-Type", "application/json"),
                                              pair_of("Prefer", "wait=2")}};
    struct cr_node_status status;
    parse_target(&call);
    struct cr_request *request = cr_request_new(api, &transport, call.text, strlen(call.text));
    CR_ASSERT(request != NULL);
    request->connection = &call;
    request->method = body ? "POST" : "GET";
    cr_request_node_status(request, &status);
    reply->executed = status.executed_index;
    CR_ASSERT(cr_request_begin(request) == CR_SERVED);
    if (body) cr_upload_take(request, body, strlen(body));
    while (reply->status == 0 && cr_request_serve(request) == CR_SERVED) {
        if (call.is_suspended) cr_threads_wait(&call, until_us);
        if (call.is_suspended)
            cr_world_fail("STUCK: node%u does not answer %s", reply->machine, reply->target);
    }
    cr_request_free(request);
}

static void call_node(struct cr_reply *reply, const char *body)
{
    struct cr_server *server = &servers[reply->machine];
    json_decref(reply->json);
    reply->json = NULL;
    reply->status = 0;
    if (!server->api || server->process->is_killed) return;
    server->calls++;
    cr_threads_enter(server->process);
    serve_call(server->api, reply, body);
    cr_threads_enter(NULL);
    server->calls--;
}

void cr_http_get(struct cr_reply *reply, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(reply->target, sizeof reply->target, format, arguments);
    va_end(arguments);
    call_node(reply, NULL);
}

void cr_http_submit(struct cr_reply *reply, const json_t *tx)
{
    char *body = json_dumps(tx, JSON_COMPACT);
    snprintf(reply->target, sizeof reply->target, "/v1/transactions");
    call_node(reply, body);
    free(body);
}

bool cr_member_is(const json_t *object, const char *name, const char *text)
{
    const char *value = json_string_value(json_object_get(object, name));
    return value && strcmp(value, text) == 0;
}

uint64_t cr_member_number(const json_t *object, const char *name)
{
    return (uint64_t)json_integer_value(json_object_get(object, name));
}
