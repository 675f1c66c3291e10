/* SPDX-License-Identifier: Apache-2.0 */
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "api/prefer.h"
#include "api/request.h"
#include "cli/gateway/gateway.h"
#include "wire/payload.h"
#include "json/tx.h"

#define SECOND_US UINT64_C(1000000)
/* To find a node, beyond the time that the client wants to wait. */
#define GRACE_US (4 * SECOND_US)
enum { SMALL_BODY_BYTES = 64 * 1024 };

static const char *field_of(const struct cr_forward *forward, const char *name)
{
    return cr_http_head_find(&forward->stream->head, name);
}

/* ---- transactions ---- */

static uint64_t wait_us(const struct cr_forward *forward)
{
    uint32_t seconds = 0;
    for (struct cr_http_field field = {0}; cr_http_head_next(&forward->stream->head, &field);)
        if (strcasecmp(field.name, "Prefer") == 0 && cr_prefer_find_wait(field.value, &seconds))
            break;
    return cr_min(seconds, CR_WAIT_SECONDS_MAX) * SECOND_US;
}

/* These return the number of transactions. 0: `why` says what is malformed. */
static uint32_t read_json(const struct cr_forward *forward, struct cr_parcel *out,
                          char why[CR_JSON_WHY_BYTES])
{
    static uint8_t bytes[CR_TX_BYTES_MAX];
    struct cr_tx tx;
    if (cr_tx_json_parse((const char *)forward->body, forward->body_count, bytes, &tx, why) == 0)
        return 0;
    *out = (struct cr_parcel){forward->body, forward->body_count, tx.id};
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
        out[count++] = (struct cr_parcel){bytes, bytes_count, tx.id};
    }
    if (count > 0 && !batch.reader.bad && batch.reader.position == forward->body_count)
        return count;
    return cr_json_refuse(why, CR_BATCH_FORM);
}

/* False: it is refused. */
static bool submit(struct cr_forward *forward)
{
    static struct cr_parcel parcels[CR_SUBMISSIONS_MAX];
    struct cr_client *client = forward->gateway->client;
    const char *type = field_of(forward, "Content-Type");
    char why[CR_JSON_WHY_BYTES];
    forward->is_json = type && strncasecmp(type, "application/json", 16) == 0;
    if (!forward->is_json && (!type || strncasecmp(type, "application/octet-stream", 24) != 0)) {
        cr_gateway_refuse(forward, 415, "media-type",
                          "Content-Type must be application/json or application/octet-stream");
        return false;
    }
    forward->txs_count = (forward->is_json ? read_json : read_batch)(forward, parcels, why);
    if (forward->txs_count == 0) {
        cr_gateway_refuse(forward, 400, "malformed", why);
        return false;
    }
    const uint64_t until_us = client->pool.loop.now_us + wait_us(forward);
    const struct cr_delivery_order order = {.parcels = parcels,
                                            .count = forward->txs_count,
                                            .deadline_us = until_us + GRACE_US,
                                            .received_ok_us = until_us,
                                            .is_json = forward->is_json};
    forward->call = cr_delivery_start(client, &order);
    return true;
}

/* ---- other requests ---- */

/* Nothing that could make a node close its connection is passed on. */
static bool ask(struct cr_forward *forward, bool is_post)
{
    const char *type = is_post ? field_of(forward, "Content-Type") : NULL;
    const struct cr_question question = {
        .request = {.method = is_post ? "POST" : "GET",
                    .path = field_of(forward, ":path"),
                    .content_type = type && strlen(type) < 256 ? type : NULL,
                    .body = forward->body,
                    .body_bytes = is_post ? forward->body_count : 0,
                    .wait_seconds = (uint32_t)(wait_us(forward) / SECOND_US)}};
    if (!cr_ask_path_ok(question.request.path)) {
        cr_gateway_refuse(forward, 400, "malformed",
                          "a path begins with '/' and has at most 16 KiB");
        return false;
    }
    forward->call = cr_ask(forward->gateway->client, &question);
    return true;
}

/* A web page can reach the loopback through a name of its own, or send a form there. */
static bool is_from_a_page(const struct cr_forward *forward)
{
    const char *host = field_of(forward, "Host");
    if (field_of(forward, "Origin")) return true;
    if (!host || host[0] == '[' || forward->gateway->is_public) return false;
    const size_t count = strcspn(host, ":");
    return strspn(host, "0123456789.") != count &&
           (count != 9 || strncasecmp(host, "localhost", 9) != 0);
}

static bool is_stream(const struct cr_http_target *target)
{
    for (uint32_t i = 0; i < target->parameters_count; i++)
        if (strcmp(target->parameters[i].name, "limit") == 0) return false;
    return strcmp(target->path, "/v1/events") == 0;
}

static void route(struct cr_forward *forward, const struct cr_http_target *target)
{
    const char *path = target->path;
    const char *method = field_of(forward, ":method");
    const bool is_post = strcmp(method, "POST") == 0;
    if (!is_post && strcmp(method, "GET") != 0 && strcmp(method, "HEAD") != 0) {
        cr_gateway_refuse(forward, 405, "method",
                          "the methods of this interface are GET, HEAD and POST");
        return;
    }
    if (is_stream(target)) {
        cr_gateway_refuse(forward, 400, "malformed",
                          "a gateway passes events in pages: add limit=100 and 'Prefer: wait=30'");
        return;
    }
    if (cr_gateway_answer_itself(forward, path)) return;
    const bool submits = is_post && strcmp(path, "/v1/transactions") == 0;
    if (cr_http_suspend(forward->stream) && !(submits ? submit(forward) : ask(forward, is_post)))
        return;
    if (forward->call)
        cr_call_set_user(forward->call, forward);
    else
        cr_gateway_refuse(forward, 429, "overloaded", "too many requests wait; try again later");
}

/* ---- what the server calls ---- */

static void *on_head(void *context, struct cr_http_stream *stream)
{
    struct cr_forward *forward = malloc(sizeof *forward);
    if (!forward) return NULL;
    *forward = (struct cr_forward){.gateway = context, .stream = stream};
    if (is_from_a_page(forward)) {
        cr_gateway_refuse(
            forward, 403, "forbidden",
            "web pages may not use a gateway: send no Origin, and name it by its address or "
            "as localhost");
    }
    return forward;
}

static void on_data(void *context, const uint8_t *bytes, size_t count)
{
    struct cr_forward *forward = context;
    const size_t total = forward->body_count + count;
    if (total > CR_BODY_BYTES_MAX) {
        cr_gateway_refuse(forward, 413, "too-large",
                          "a body has at most 1 MiB; send smaller batches");
        return;
    }
    const bool has_room =
        total <= SMALL_BODY_BYTES || forward->gateway->bodies_bytes < CR_BODIES_BYTES_MAX / 2;
    uint8_t *grown = has_room ? realloc(forward->body, total) : NULL;
    if (!grown) {
        cr_gateway_refuse(forward, 429, "overloaded",
                          "the memory for large requests is in use; try again later");
        return;
    }
    memcpy(grown + forward->body_count, bytes, count);
    forward->body = grown;
    forward->body_count = total;
    forward->gateway->bodies_bytes += count;
}

/* The path is decoded as a node would, so that no spelling submits past the rules of a delivery. */
static void on_end(void *context)
{
    struct cr_forward *forward = context;
    struct cr_http_target *target = cr_http_target_decode(field_of(forward, ":path"));
    if (target)
        route(forward, target);
    else
        cr_gateway_refuse(forward, 503, "unavailable", "out of memory");
    free(target);
    free(forward->body);
    forward->body = NULL;
}

static void on_closed(void *context)
{
    struct cr_forward *forward = context;
    forward->gateway->bodies_bytes -= forward->body_count;
    cr_call_free(forward->call);
    free(forward->body);
    free(forward);
}

struct cr_http_handler cr_gateway_handler(struct cr_gateway *gateway)
{
    return (struct cr_http_handler){
        .context = gateway, .head = on_head, .data = on_data, .end = on_end, .closed = on_closed};
}
