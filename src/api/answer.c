/* SPDX-License-Identifier: Apache-2.0 */
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "api/request.h"
#include "os/clock.h"

/* When an allocation fails, jansson leaves a member or an item out and continues. So this file
 * notes the failure, and the thread sends nothing of that answer. */
static _Thread_local bool out_of_memory;
static json_malloc_t plain_allocate;

static void *allocate(size_t bytes)
{
    void *memory = plain_allocate(bytes);
    if (!memory) out_of_memory = true;
    return memory;
}

void cr_answers_init(void)
{
    json_free_t release;
    if (plain_allocate) return;
    json_get_alloc_funcs(&plain_allocate, &release);
    json_set_alloc_funcs(allocate, release);
}

bool cr_answer_is_spoiled(void)
{
    const bool is_spoiled = out_of_memory;
    out_of_memory = false;
    return is_spoiled;
}

static void add_header(struct cr_answer *answer, const char *name, const char *value)
{
    CR_ASSERT(answer->headers_count < CR_COUNT_OF(answer->headers));
    answer->headers[answer->headers_count].name = name;
    answer->headers[answer->headers_count++].value = value;
}

const char *cr_request_origin(struct cr_request *request)
{
    const char *allowed = request->api->config.origins;
    if (!allowed || !allowed[0]) return NULL;
    const struct cr_pair origin = cr_request_find(request, CR_HEADERS, "Origin");
    for (size_t count; origin.value && (count = strcspn(allowed, ", ")) > 0;) {
        if (allowed[0] == '*') return "*";
        if (count == origin.value_count && strncasecmp(allowed, origin.value, count) == 0)
            return origin.value;
        allowed += count + strspn(allowed + count, ", ");
    }
    return NULL;
}

const char *cr_request_stale(const struct cr_request *request)
{
    static const char *const words[CR_STALE_NOT + 1] = {"starting", "cut-off", "behind", "halted"};
    return words[atomic_load_explicit(&request->api->stale, memory_order_relaxed)];
}

struct cr_state_span cr_request_span(const struct cr_request *request)
{
    struct cr_state_db *state = request->api->config.backend.state;
    return state != NULL ? cr_state_db_span(state) : (struct cr_state_span){0};
}

static void add_height(struct cr_request *request)
{
    struct cr_answer *answer = &request->answer;
    const struct cr_state_span span = cr_request_span(request);
    snprintf(answer->commit, sizeof answer->commit, "%" PRIu64,
             request->moment.has_commit ? request->moment.commit : span.newest);
    snprintf(answer->epoch, sizeof answer->epoch, "%" PRIu64, span.epoch);
    add_header(answer, "Creto-Commit", answer->commit);
    add_header(answer, "Creto-Epoch", answer->epoch);
}

static void add_usual_headers(struct cr_request *request, const char *type)
{
    static const char *const levels[] = {"0", "1", "2", "3", "4"};
    struct cr_answer *answer = &request->answer;
    const char *origin = cr_request_origin(request), *stale = cr_request_stale(request);
    add_header(answer, "Content-Type", type);
    add_header(answer, "X-Content-Type-Options", "nosniff");
    add_header(answer, "Cache-Control", answer->may_be_cached ? "max-age=86400" : "no-store");
    add_header(answer, "Creto-Chain", request->api->chain);
    add_header(answer, "Creto-Level",
               levels[atomic_load_explicit(&request->api->level, memory_order_relaxed)]);
    add_height(request);
    if (stale && !answer->may_be_cached) add_header(answer, "Creto-Stale", stale);
    if (answer->may_be_cached) add_header(answer, "Vary", "Origin");
    if (!origin) return;
    add_header(answer, "Access-Control-Allow-Origin", origin);
    add_header(answer, "Access-Control-Expose-Headers",
               "Creto-Chain, Creto-Level, Creto-Stale, Retry-After, Creto-Commit, Creto-Epoch");
}

static void count_time(struct cr_request *request)
{
    pthread_mutex_lock(&request->api->routes_lock);
    request->times->path = request->route;
    cr_histogram_add(&request->times->us, cr_now_us() - request->began_us);
    pthread_mutex_unlock(&request->api->routes_lock);
}

/* Completes request->answer, which has its body. The request may be freed afterwards. On the worker
 * thread, it holds the answer until the server resumes it. A stream ends without its problem: the
 * client gets that when it reconnects. */
static enum cr_served deliver(struct cr_request *request, unsigned status, const char *type)
{
    struct cr_answer *answer = &request->answer;
    if (request->is_streaming && !answer->is_endless) {
        free(answer->body);
        answer->body = NULL;
    }
    if (!answer->body) return CR_NOT_SERVED;
    answer->status = status;
    if (!request->is_streaming) {
        add_usual_headers(request, type);
        if (request->route) count_time(request);
        atomic_fetch_add_explicit(&request->api->requests[status / 100 % 6], 1,
                                  memory_order_relaxed);
    }
    if (!request->at_work) return request->transport->send(request) ? CR_SERVED : CR_NOT_SERVED;
    return cr_request_yield(request);
}

/* A line of JSON. It has no body if memory has run out. */
static struct cr_answer answer_of(json_t *json)
{
    char *text = json ? json_dumps(json, JSON_COMPACT | JSON_PRESERVE_ORDER) : NULL;
    json_decref(json);
    if (cr_answer_is_spoiled() || !text) {
        free(text);
        return (struct cr_answer){0};
    }
    const size_t count = strlen(text);
    text[count] = '\n';
    return (struct cr_answer){.body = text, .body_count = count + 1};
}

enum cr_served cr_answer_json(struct cr_request *request, unsigned status, json_t *json)
{
    request->answer = answer_of(json);
    return deliver(request, status, "application/json");
}

enum cr_served cr_answer_text(struct cr_request *request, unsigned status, const char *type,
                              const char *text, size_t count)
{
    request->answer = (struct cr_answer){.body = malloc(count + 1), .body_count = count};
    if (request->answer.body) memcpy(request->answer.body, text, count);
    return deliver(request, status, type);
}

enum cr_served cr_answer_with(struct cr_request *request, const struct cr_answer *answer,
                              const char *type)
{
    request->answer = *answer;
    return deliver(request, answer->status, type);
}

/* The text may contain client input, and JSON cannot hold bytes that are not UTF-8. */
static json_t *detail_json(char *text)
{
    json_t *json = json_string(text);
    for (char *at = text; !json && *at; at++) {
        if ((unsigned char)*at >= 0x80) *at = '?';
    }
    return json ? json : json_string(text);
}

/* Adds the headers that RFC 9110 calls for with some status codes. */
static void add_headers(struct cr_answer *answer, const struct cr_problem *problem)
{
    add_header(answer, "Creto-Problem", problem->label); /* some clients drop the body of a 401 */
    if (problem->allow) add_header(answer, "Allow", problem->allow);
    if (problem->status == CR_HTTP_UNAUTHORIZED) {
        add_header(answer, "WWW-Authenticate",
                   strcmp(problem->label, "unauthorized") == 0 ? "Bearer realm=\"creto\""
                                                               : "Creto realm=\"transactions\"");
    }
    if (problem->retry_after == 0) return;
    snprintf(answer->retry_after, sizeof answer->retry_after, "%u", problem->retry_after);
    add_header(answer, "Retry-After", answer->retry_after);
}

/* Such a problem shows no state, so its header tells the client for which commit it can ask. */
static bool is_about_node(const struct cr_problem *problem)
{
    return problem->status == CR_HTTP_GONE || problem->status >= CR_HTTP_TOO_MANY_REQUESTS ||
           strcmp(problem->label, "not-indexed") == 0 || strcmp(problem->label, "no-dry-run") == 0;
}

enum cr_served cr_answer_problem(struct cr_request *request, const struct cr_problem *problem,
                                 const char *detail, ...)
{
    char type[80];
    char text[400];
    va_list args;
    va_start(args, detail);
    vsnprintf(text, sizeof text, detail, args);
    va_end(args);
    cr_refusals_count(&request->api->refusals, problem->label);
    snprintf(type, sizeof type, "urn:creto:problem:%s", problem->label);
    json_t *json =
        json_pack("{s:s, s:s, s:i, s:o, s:s}", "type", type, "title", problem->title, "status",
                  (int)problem->status, "detail", detail_json(text), "outcome", problem->outcome);
    if (json && problem->id) json_object_set_new(json, "id", cr_json_id(problem->id));
    if (json && problem->first_commit > 0)
        json_object_set_new(json, "first_commit", cr_json_number(problem->first_commit));
    if (json && problem->gap) json_object_set(json, "gap", problem->gap);
    if (json && problem->extra_name) {
        json_object_set_new(json, problem->extra_name,
                            problem->extra_value ? json_string(problem->extra_value)
                                                 : json_integer((json_int_t)problem->extra_number));
    }
    if (json && problem->retry_after > 0)
        json_object_set_new(json, "retry_after_seconds",
                            json_integer((json_int_t)problem->retry_after));
    request->answer = answer_of(json);
    add_headers(&request->answer, problem);
    if (is_about_node(problem)) request->moment.has_commit = false;
    return deliver(request, problem->status, "application/problem+json");
}

void cr_request_node_status(struct cr_request *request, struct cr_node_status *out)
{
    const struct cr_api_backend *backend = &request->api->config.backend;
    memset(out, 0, sizeof *out);
    backend->status(backend->context, out);
}

enum cr_served cr_answer_malformed(struct cr_request *request, const char *why)
{
    const struct cr_problem problem = {.status = CR_HTTP_BAD_REQUEST,
                                       .label = "malformed",
                                       .title = "The request is refused",
                                       .outcome = "definite"};
    return cr_answer_problem(request, &problem, "%s", why);
}

const char *cr_outcome_of_absence(struct cr_request *request)
{
    struct cr_node_status status;
    if (request->moment.has_at) return "definite"; /* no later commit changes that */
    cr_request_node_status(request, &status);
    return status.syncing || status.stake_up < status.stake_quorum ? "unknown" : "definite";
}

enum cr_served cr_answer_missing(struct cr_request *request, const char *label, const char *what)
{
    const struct cr_problem problem = {.status = CR_HTTP_NOT_FOUND,
                                       .label = label,
                                       .title = "Not found",
                                       .outcome = cr_outcome_of_absence(request)};
    return cr_answer_problem(request, &problem, "%s", what);
}

uint64_t cr_request_floor(const struct cr_request *request)
{
    struct cr_history *history = request->api->config.backend.history;
    return history != NULL ? cr_history_floor(history) : 0;
}

static struct cr_problem pruned(uint64_t first_commit, const struct cr_hash *id)
{
    return (struct cr_problem){.status = CR_HTTP_GONE,
                               .label = "pruned",
                               .title = "Not kept at this node",
                               .outcome = "unknown",
                               .id = id,
                               .extra_name = "first_commit",
                               .extra_number = first_commit};
}

enum cr_served cr_answer_pruned(struct cr_request *request, uint64_t first_commit)
{
    const struct cr_api_backend *backend = &request->api->config.backend;
    const struct cr_problem problem = pruned(first_commit, NULL);
    if (backend->fetches_history && backend->fetches_history(backend->context))
        return cr_refuse_for_now(request, "This node is still fetching that history");
    return cr_answer_problem(request, &problem,
                             "the history of this node begins with commit %" PRIu64
                             "; ask a node that has more of it",
                             first_commit);
}

json_t *cr_gap_json(uint64_t first, uint64_t last, const char *ending)
{
    return json_pack("{s:I, s:I, s:o}", "first_commit", (json_int_t)first, "last_commit",
                     (json_int_t)last, "cursor", json_sprintf("%" PRIu64 "%s", first, ending));
}

enum cr_served cr_answer_gap(struct cr_request *request, uint64_t first_commit, json_t *gap)
{
    struct cr_problem problem = pruned(first_commit, NULL);
    if (gap == NULL) return cr_answer_pruned(request, first_commit);
    problem.gap = gap;
    const enum cr_served served =
        cr_answer_problem(request, &problem,
                          "the history of this node has a gap before commit %" PRIu64
                          ", which may have changed the record",
                          first_commit);
    json_decref(gap);
    return served;
}

enum cr_served cr_answer_pruned_tx(struct cr_request *request, const struct cr_hash *id)
{
    const struct cr_problem problem = pruned(cr_request_floor(request) + 1, id);
    return cr_answer_problem(
        request, &problem,
        "the transaction may have been executed before the history of this node begins; "
        "sign nothing new, and ask a node that has more of it");
}

enum cr_served cr_answer_unreadable(struct cr_request *request)
{
    const struct cr_problem problem = {.status = CR_HTTP_SERVICE_UNAVAILABLE,
                                       .label = "unavailable",
                                       .title = "The log cannot be read",
                                       .outcome = "unknown",
                                       .retry_after = 2};
    return cr_answer_problem(request, &problem,
                             "a part of this node's log or history is damaged, or not "
                             "checked yet; ask again, or ask another node");
}

enum cr_served cr_answer_lost(struct cr_request *request, uint64_t commit)
{
    const uint64_t floor = cr_request_floor(request);
    return commit <= floor ? cr_answer_pruned(request, floor + 1) : cr_answer_unreadable(request);
}

const char *cr_state_of_result(enum cr_result result)
{
    if (result == CR_RESULT_OK) return "final";
    return result == CR_RESULT_EXPIRED ? "expired" : "rejected";
}

enum cr_served cr_refuse_crowd(struct cr_request *request, const char *why)
{
    const struct cr_problem problem = {.status = CR_HTTP_TOO_MANY_REQUESTS,
                                       .label = "overloaded",
                                       .title = "Too many requests",
                                       /* The transaction may have been sent before. */
                                       .outcome = "unknown",
                                       .retry_after = 1};
    return cr_answer_problem(request, &problem, "%s; try again later", why);
}

static enum cr_served refuse_for_now(struct cr_request *request, const char *title, const char *why)
{
    const struct cr_problem problem = {.status = CR_HTTP_SERVICE_UNAVAILABLE,
                                       .label = "unavailable",
                                       .title = title,
                                       .outcome = "unknown",
                                       .retry_after = 2};
    return cr_answer_problem(request, &problem, "%s%sask another node, or try again later", why,
                             why[0] ? "; " : "");
}

enum cr_served cr_refuse_for_now(struct cr_request *request, const char *title)
{
    return refuse_for_now(request, title, "");
}

enum cr_served cr_refuse_early(struct cr_request *request)
{
    struct cr_node_status status;
    cr_request_node_status(request, &status);
    return refuse_for_now(request, "The node starts", status.not_ready_because);
}

bool cr_request_has_started(struct cr_request *request)
{
    struct cr_node_status status;
    cr_request_node_status(request, &status);
    return status.started;
}
