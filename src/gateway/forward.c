/* SPDX-License-Identifier: Apache-2.0 */
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "api/prefer.h"
#include "api/request.h"
#include "gateway/forward.h"
#include "os/clock.h"
#include "wire/payload.h"
#include "json/tx.h"

#define SECOND_US UINT64_C(1000000)
/* To find a node, beyond the time that the client wants to wait. */
#define GRACE_US (4 * SECOND_US)
/* If no node has taken a transaction by then, its client hears why. */
#define OUTAGE_US (2 * SECOND_US)
enum {
    SIGNING_WAIT_S = 30,
    ID_ROW_BYTES = CR_HASH_BYTES + 1,
    LARGE_BYTES = 16 << 10,
    BURST_US = 200 * 1000,
    CALLER_REQUESTS = 8, /* the last places are for callers that have fewer */
};

static const char *field_of(const struct cr_forward *forward, const char *name)
{
    return cr_http_head_find(&forward->stream->head, name);
}

/* `seconds` is the default. */
static uint64_t wait_us(const struct cr_forward *forward, uint32_t seconds)
{
    for (struct cr_http_field field = {0}; cr_http_head_next(&forward->stream->head, &field);)
        if (strcasecmp(field.name, "Prefer") == 0 && cr_prefer_find_wait(field.value, &seconds))
            break;
    return cr_min(seconds, CR_WAIT_SECONDS_MAX) * SECOND_US;
}

/* ---- transactions ---- */

/* These return the number of transactions. 0: `why` says what is malformed. */
static uint32_t read_json(const struct cr_forward *forward, struct cr_parcel *out,
                          char why[CR_JSON_WHY_BYTES])
{
    uint8_t *bytes = forward->gateway->tx_bytes;
    struct cr_tx tx;
    if (cr_tx_json_parse((const char *)forward->body, forward->body_count, bytes, &tx, why) == 0)
        return 0;
    *out = cr_parcel_of(&tx, forward->body, forward->body_count);
    return 1;
}

/* A transaction that cannot be decoded has no id, and the nodes reject it. */
static uint32_t read_batch(const struct cr_forward *forward, struct cr_parcel *out,
                           char why[CR_JSON_WHY_BYTES])
{
    struct cr_payload batch =
        cr_payload_begin(forward->body, forward->body_count, CR_SUBMISSIONS_MAX);
    const uint8_t *bytes;
    uint32_t bytes_count, count = 0;
    while (batch.reader.position < forward->body_count &&
           cr_payload_next(&batch, &bytes, &bytes_count)) {
        struct cr_tx tx = {0};
        (void)!cr_tx_decode(bytes, bytes_count, &tx);
        out[count++] = cr_parcel_of(&tx, bytes, bytes_count);
    }
    if (count > 0 && !batch.reader.bad && batch.reader.position == forward->body_count)
        return count;
    return cr_json_refuse(why, CR_BATCH_FORM);
}

static void submit(struct cr_forward *forward)
{
    struct cr_parcel *parcels = forward->gateway->parcels;
    struct cr_client *client = forward->gateway->client;
    const char *type = field_of(forward, "Content-Type");
    char why[CR_JSON_WHY_BYTES];
    forward->is_json = type && strncasecmp(type, "application/json", 16) == 0;
    if (!forward->is_json && (!type || strncasecmp(type, "application/octet-stream", 24) != 0)) {
        cr_gateway_refuse(forward, 415, "media-type",
                          "Content-Type must be application/json or application/octet-stream");
        return;
    }
    forward->txs_count = (forward->is_json ? read_json : read_batch)(forward, parcels, why);
    if (forward->txs_count == 0) {
        cr_gateway_refuse(forward, 400, "malformed", why);
        return;
    }
    const uint64_t until_us = client->pool.loop.now_us + wait_us(forward, 0);
    const struct cr_delivery_order order = {.parcels = parcels,
                                            .count = forward->txs_count,
                                            .deadline_us = until_us + GRACE_US,
                                            .received_ok_us = until_us,
                                            .taken_by_us = client->pool.loop.now_us + OUTAGE_US,
                                            .is_json = forward->is_json};
    cr_gateway_await(forward, cr_delivery_start(client, &order), cr_gateway_answer_submission);
}

static void await_outcomes(struct cr_forward *forward)
{
    struct cr_parcel *parcels = forward->gateway->parcels;
    struct cr_client *client = forward->gateway->client;
    const uint32_t count = (uint32_t)(forward->body_count / ID_ROW_BYTES);
    bool is_valid =
        count > 0 && count <= CR_SUBMISSIONS_MAX && forward->body_count % ID_ROW_BYTES == 0;
    for (size_t i = 0; i < count && is_valid; i++) {
        const uint8_t *row = forward->body + i * ID_ROW_BYTES, flags = row[CR_HASH_BYTES];
        parcels[i] =
            (struct cr_parcel){.bytes = row, .is_independent = flags & 1, .has_trace = flags & 2};
        memcpy(parcels[i].id.bytes, row, CR_HASH_BYTES);
        is_valid = flags <= 3;
    }
    if (!is_valid) {
        cr_gateway_refuse(forward, 400, "malformed",
                          "the body must be 1 to 4096 rows of an id and a byte of flags");
        return;
    }
    const uint64_t until_us = client->pool.loop.now_us + wait_us(forward, 0);
    const struct cr_delivery_order order = {.parcels = parcels,
                                            .count = count,
                                            .deadline_us = until_us + GRACE_US,
                                            .received_ok_us = until_us,
                                            .has_only_ids = true};
    forward->txs_count = count;
    cr_gateway_await(forward, cr_delivery_start(client, &order), cr_gateway_answer_outcomes);
}

/* ---- other requests ---- */

/* Nothing that could make a node close its connection is passed on. */
static void ask(struct cr_forward *forward, bool is_post)
{
    const char *type = is_post ? field_of(forward, "Content-Type") : NULL;
    const struct cr_question question = {
        .request = {.method = is_post ? "POST" : "GET",
                    .path = field_of(forward, ":path"),
                    .content_type = type && strlen(type) < 256 ? type : NULL,
                    .body = forward->body,
                    .body_bytes = is_post ? forward->body_count : 0,
                    .wait_seconds = (uint32_t)(wait_us(forward, 0) / SECOND_US)}};
    if (!cr_ask_path_ok(question.request.path)) {
        cr_gateway_refuse(forward, 400, "malformed",
                          "a path begins with '/' and has at most 16 KiB");
        return;
    }
    cr_gateway_await(forward, cr_ask(forward->gateway->client, &question), cr_gateway_answer_read);
}

static void drop_body(struct cr_forward *forward)
{
    free(forward->body);
    forward->body = NULL;
}

static bool is_trial(const struct cr_http_target *target)
{
    static const char query[] = "/v1/contracts/";
    return strcmp(target->path, "/v1/trials") == 0 ||
           strncmp(target->path, query, sizeof query - 1) == 0;
}

static void ask_for_trial(struct cr_forward *forward)
{
    ask(forward, true);
}

/* ---- who may ---- */

/* A web page can reach the loopback through a name of its own, or send a form there. It has no
 * token. */
static bool is_from_a_page(const struct cr_forward *forward)
{
    const char *site = field_of(forward, "Sec-Fetch-Site");
    const bool takes_any_name = forward->gateway->options.is_public || forward->gateway->callers;
    return field_of(forward, "Origin") || (site && strcmp(site, "none") != 0) ||
           !cr_http_head_is_for(&forward->stream->head, takes_any_name ? "*" : "localhost");
}

/* No route of the gateway's own has a NUL. */
static const char *path_of(const struct cr_http_target *target)
{
    return strlen(target->path) == target->path_count ? target->path : "";
}

static bool is_health(const char *path)
{
    return strcmp(path, "/livez") == 0 || strcmp(path, "/readyz") == 0 ||
           strcmp(path, "/startupz") == 0;
}

static bool writes(const struct cr_forward *forward)
{
    const char *path = path_of(forward->target);
    if (strcmp(field_of(forward, ":method"), "POST") != 0) return false;
    return strcmp(path, "/v1/transactions") == 0 || strcmp(path, "/v1/operations") == 0;
}

/* False: it is refused. */
static bool has_access(struct cr_forward *forward, const char *path)
{
    const struct cr_tokens *callers = forward->gateway->callers;
    struct cr_hash *hash = &forward->token;
    if (!callers || is_health(path)) return true;
    const bool has_token =
        !cr_hash_is_zero(hash) || cr_token_of_header(field_of(forward, "Authorization"), hash);
    const enum cr_may right = has_token ? cr_tokens_right(callers, hash) : CR_MAY_NOTHING;
    if (right >= (writes(forward) ? CR_MAY_WRITE : CR_MAY_READ)) {
        forward->caller = (uint32_t)cr_load_le(hash->bytes, 4) % CR_CALLERS;
        return true;
    }
    if (right == CR_MAY_READ)
        cr_gateway_refuse(forward, 403, "forbidden", "this token may only read");
    else
        cr_gateway_refuse(forward, 401, "unauthorized", "the gateway needs one of its tokens");
    return false;
}

/* Reads leave room for writes, and one caller for the others. */
static bool take_place(struct cr_forward *forward, bool is_write)
{
    struct cr_gateway *gateway = forward->gateway;
    const uint32_t eighth = gateway->waiting_max / 8;
    const uint32_t max = gateway->waiting_max - (is_write ? 0 : eighth) -
                         (gateway->waiting_of[forward->caller] < CALLER_REQUESTS ? 0 : eighth);
    forward->is_waiting = gateway->waiting < max && cr_http_suspend(forward->stream);
    forward->is_writing = forward->is_waiting && is_write;
    gateway->writing += forward->is_writing;
    gateway->waiting += forward->is_waiting;
    gateway->waiting_of[forward->caller] += forward->is_waiting;
    return forward->is_waiting;
}

/* Reading a large list of operations keeps the only thread for milliseconds. One caller gets a
 * quarter of its time for that. */
static void sign(struct cr_forward *forward)
{
    uint64_t *due_us = &forward->gateway->due_us[forward->caller];
    const bool is_large = forward->body_count > LARGE_BYTES;
    const uint64_t begin_us = cr_now_us();
    if (is_large && begin_us + BURST_US < *due_us) {
        cr_gateway_refuse(forward, 429, "overloaded",
                          "this token sends large requests too fast; try again later");
        return;
    }
    cr_gateway_sign(forward, wait_us(forward, SIGNING_WAIT_S));
    if (is_large) *due_us = cr_max(*due_us, begin_us) + 4 * (cr_now_us() - begin_us);
}

/* ---- routes ---- */

static void route(struct cr_forward *forward, const struct cr_http_target *target)
{
    const char *path = path_of(target), *method = field_of(forward, ":method");
    const bool is_post = strcmp(method, "POST") == 0;
    const bool needs_signer = strcmp(path, "/v1/operations") == 0;
    if (!is_post && strcmp(method, "GET") != 0 && strcmp(method, "HEAD") != 0 &&
        !(strcmp(method, "OPTIONS") == 0 && is_health(path))) {
        cr_gateway_refuse(forward, 405, "method",
                          "the methods of this interface are GET, HEAD and POST");
    } else if (target->has_too_many) {
        cr_gateway_refuse(forward, 400, "malformed", "it has more than 32 parameters");
    } else if (needs_signer && !forward->gateway->signer) {
        cr_gateway_refuse(forward, 404, "no-such-resource",
                          "this gateway signs nothing: start it with --key");
    } else if (needs_signer && target->parameters_count > 0) {
        cr_gateway_refuse(forward, 400, "malformed", "this route takes no parameters");
    } else if (strcmp(path, "/v1/node/may-stop") == 0) {
        cr_gateway_refuse(forward, 404, "no-such-resource", "ask a node that you trust");
    } else if (cr_gateway_answer_itself(forward, path)) {
        return;
    } else if (!take_place(forward, writes(forward))) {
        cr_gateway_refuse(forward, 429, "overloaded", "too many requests wait; try again later");
    } else if (needs_signer && is_post) {
        sign(forward);
    } else if (needs_signer) {
        cr_gateway_look_up(forward, wait_us(forward, SIGNING_WAIT_S));
    } else if (is_post && strcmp(path, "/v1/transactions") == 0) {
        submit(forward);
    } else if (is_post && strcmp(path, "/v1/transactions/outcomes") == 0) {
        await_outcomes(forward);
    } else if (!is_post && strcmp(path, "/v1/events") == 0) {
        cr_followers_add(forward, target, wait_us(forward, 0));
    } else if (is_post && is_trial(target)) {
        cr_trials_add(forward, ask_for_trial);
    } else {
        ask(forward, is_post);
    }
}

/* ---- what the server calls ---- */

static void refuse_size(struct cr_forward *forward)
{
    cr_gateway_refuse(forward, 413, "too-large", "a body has at most 1 MiB; send smaller batches");
}

/* The path is decoded as a node would, so that no spelling submits past the rules of a delivery. */
static void *on_head(void *context, struct cr_http_stream *stream)
{
    const char *length = cr_http_head_find(&stream->head, "Content-Length");
    struct cr_http_target *target =
        cr_http_target_decode(cr_http_head_find(&stream->head, ":path"));
    struct cr_forward *forward = target ? malloc(sizeof *forward) : NULL;
    if (!forward) {
        free(target);
        return NULL;
    }
    *forward = (struct cr_forward){.gateway = context,
                                   .stream = stream,
                                   .target = target,
                                   .caller = cr_http_host_of(&stream->conn->peer) % CR_CALLERS};
    if (is_from_a_page(forward)) {
        cr_gateway_refuse(
            forward, 403, "forbidden",
            "web pages may not use a gateway: send no Origin, and name it by its address or "
            "as localhost; behind a proxy, start it with --callers");
    } else if (has_access(forward, path_of(target)) && length &&
               strtoull(length, NULL, 10) > CR_BODY_BYTES_MAX) {
        refuse_size(forward);
    }
    return forward;
}

static void on_data(void *context, const uint8_t *bytes, size_t count)
{
    struct cr_forward *forward = context;
    struct cr_shares *bodies = &forward->gateway->bodies;
    const size_t old = forward->body_count;
    if (count > CR_BODY_BYTES_MAX - old) {
        refuse_size(forward);
        return;
    }
    const bool has_room =
        cr_shares_grow(bodies, forward->caller, writes(forward), old, old + count);
    if (has_room) forward->body_count += count;
    uint8_t *grown = has_room ? realloc(forward->body, old + count + 1) : NULL;
    if (!grown) {
        cr_gateway_refuse(forward, 429, "overloaded",
                          "the memory for large requests is in use; try again later");
        return;
    }
    *(uint8_t *)mempcpy(grown + old, bytes, count) = 0;
    forward->body = grown;
}

static void on_end(void *context)
{
    struct cr_forward *forward = context;
    /* A slow body may have outlasted its token. */
    if (has_access(forward, path_of(forward->target))) route(forward, forward->target);
    if (!forward->trial) drop_body(forward);
}

static void on_closed(void *context)
{
    struct cr_forward *forward = context;
    struct cr_gateway *gateway = forward->gateway;
    cr_shares_release(&gateway->bodies, forward->caller, forward->body_count);
    gateway->writing -= forward->is_writing;
    gateway->waiting -= forward->is_waiting;
    gateway->waiting_of[forward->caller] -= forward->is_waiting;
    cr_trials_leave(forward);
    cr_call_free(forward->call);
    cr_followers_remove(forward);
    cr_gateway_signing_free(forward->signing);
    free(forward->target);
    free(forward->body);
    free(forward);
}

struct cr_http_handler cr_gateway_handler(struct cr_gateway *gateway)
{
    return (struct cr_http_handler){
        .context = gateway, .head = on_head, .data = on_data, .end = on_end, .closed = on_closed};
}
