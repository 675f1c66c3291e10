/* SPDX-License-Identifier: Apache-2.0 */
/* client.c: checks what a program passes in. */
#include "client/client.h"

#include <stdlib.h>
#include <string.h>

#include "client/ask.h"
#include "client/context/tracker.h"
#include "client/deliver.h"
#include "client/follow.h"
#include "client/seal/guard.h"
#include "client/trace.h"
#include "os/clock.h"

void cr_client_defaults(struct cr_client_options *options)
{
    *options = (struct cr_client_options){
        .keeps_warm = true, .http3_per_node = 4, .tcp_per_node = 64, .connections_max = 256};
}

/* CR_ERR_NOT_FOUND: the URL is valid, and new. */
static enum cr_err find_node(struct cr_client *client, const char *text, size_t count,
                             struct cr_url *url, uint32_t *index)
{
    const struct cr_pool *pool = &client->pool;
    if (!cr_url_parse(text, count, url)) {
        return cr_client_fail(client->why, CR_ERR_MALFORMED,
                              "invalid node URL '%.*s'; write it like https://a.example:7443",
                              (int)cr_min(count, 200), text);
    }
    for (*index = 0; *index < pool->nodes_end; ++*index)
        if (pool->nodes[*index] && cr_url_equal(&pool->nodes[*index]->url, url)) return CR_OK;
    return CR_ERR_NOT_FOUND;
}

static enum cr_err add_node(struct cr_client *client, const char *text, size_t count)
{
    struct cr_url url;
    uint32_t index;
    const enum cr_err err = find_node(client, text, count, &url, &index);
    if (err == CR_OK)
        return cr_client_fail(client->why, CR_ERR_EXISTS, "%s is named twice", url.origin);
    for (struct cr_call *call = TAILQ_FIRST(&client->open); call; call = TAILQ_NEXT(call, entry))
        cr_call_wake(call);
    return err == CR_ERR_NOT_FOUND ? cr_pool_add(&client->pool, &url, client->why) : err;
}

enum cr_err cr_client_add_node(struct cr_client *client, const char *url)
{
    return add_node(client, url, strlen(url));
}

enum cr_err cr_client_remove_node(struct cr_client *client, const char *url)
{
    struct cr_url parsed;
    uint32_t index = 0;
    const enum cr_err err = find_node(client, url, strlen(url), &parsed, &index);
    if (err == CR_ERR_NOT_FOUND)
        return cr_client_fail(client->why, err, "%s is not a node of this client", url);
    if (err == CR_OK) cr_pool_remove(&client->pool, index);
    return err;
}

static enum cr_err open_with_urls(const struct cr_client_options *options, struct cr_client **out,
                                  char why[CR_WHY_BYTES])
{
    struct cr_client *client = *out = calloc(1, sizeof *client);
    if (!client) return cr_client_fail(why, CR_ERR_FULL, "out of memory");
    TAILQ_INIT(&client->open);
    TAILQ_INIT(&client->done);
    enum cr_err err = cr_pool_open(&client->pool, options, client->why);
    client->guard = calloc(1, sizeof *client->guard);
    if (!client->guard) err = cr_client_fail(client->why, CR_ERR_FULL, "out of memory");
    for (const char *at = options->nodes; at && err == CR_OK;) {
        const size_t count = strcspn(at, ",");
        err = add_node(client, at, count);
        at = at[count] ? at + count + 1 : NULL;
    }
    if (err == CR_OK) return CR_OK;
    memcpy(why, client->why, CR_WHY_BYTES);
    cr_client_close(client);
    *out = NULL;
    return err;
}

enum cr_err cr_client_open(const struct cr_client_options *options, struct cr_client **out,
                           char why[CR_WHY_BYTES])
{
    struct cr_user_context context = {0};
    cr_credentials_start_crypto();
    if (!options->context) return open_with_urls(options, out, why);
    *out = NULL;
    enum cr_err err = cr_context_open(options->context, &context, why);
    if (err == CR_OK) err = cr_client_open_context(options, &context, out, why);
    cr_context_free(&context);
    return err;
}

enum cr_err cr_client_open_context(const struct cr_client_options *options,
                                   const struct cr_user_context *context, struct cr_client **out,
                                   char why[CR_WHY_BYTES])
{
    struct cr_client_options rest = *options;
    if (options->nodes || options->genesis || options->epochs || options->trusted_epoch) {
        return cr_client_fail(
            why, CR_ERR_CONFIG,
            "a context already provides the nodes, the genesis and the epochs; do not specify them "
            "separately");
    }
    cr_context_add_defaults(context, &rest);
    rest.transport = CR_TRANSPORT_TCP; /* until the pool has the keys */
    enum cr_err err = open_with_urls(&rest, out, why);
    if (!*out) return err;
    (*out)->pool.options.transport = options->transport;
    err = cr_tracker_open(&(*out)->pool, context, why);
    if (err == CR_OK) return CR_OK;
    cr_client_close(*out);
    *out = NULL;
    return err;
}

void cr_client_close(struct cr_client *client)
{
    if (!client) return;
    while (!TAILQ_EMPTY(&client->open))
        cr_call_end(TAILQ_FIRST(&client->open));
    while (cr_client_next_done(client))
        continue;
    cr_tracker_close(&client->pool);
    cr_pool_close(&client->pool);
    cr_seal_guard_free(client->guard);
    free(client);
}

const char *cr_client_error(const struct cr_client *client)
{
    return client->why;
}

void cr_client_set_log(struct cr_client *client,
                       void (*log)(void *user, enum cr_client_log_level level, const char *line),
                       void *user)
{
    client->pool.log = log;
    client->pool.log_user = user;
}

enum cr_err cr_client_check_nodes(struct cr_client *client, struct cr_call **out)
{
    *out = NULL;
    if (cr_pool_suffices(&client->pool, false)) return CR_OK;
    if (client->pool.options.agree)
        return cr_client_fail(client->why, CR_ERR_CONFIG, CR_TOO_FEW_NODES);
    return cr_client_fail(client->why, CR_ERR_CONFIG, "the client has no node: add one");
}

void cr_client_set_unguarded(struct cr_client *client, bool is_unguarded)
{
    client->guard->is_off = is_unguarded;
}

static enum cr_err read_parcels(struct cr_client *client, const struct cr_bytes *transactions,
                                uint32_t count, struct cr_parcel *out, struct cr_call **permit)
{
    struct cr_seal_check check = {.guard = client->guard, .refuses_opened_at_once = true};
    for (uint32_t i = 0; i < count; i++) {
        struct cr_tx tx;
        enum cr_err err = cr_tx_decode(transactions[i].bytes, transactions[i].count, &tx);
        if (err != CR_OK) {
            cr_seal_check_drop_doubts(&check);
            return cr_client_fail(client->why, err,
                                  "transaction %u cannot be decoded, and none was sent: %s", i,
                                  cr_err_text(err));
        }
        cr_seal_check_add_signed(&check, &tx);
        out[i] = cr_parcel_of(&tx, transactions[i].bytes, transactions[i].count);
    }
    if (cr_seal_check_start(&check, client, true, permit) == CR_OK) return CR_OK;
    return cr_client_fail(client->why, check.err, "%s", check.why);
}

enum cr_err cr_client_submit(struct cr_client *client, const struct cr_bytes *transactions,
                             uint32_t count, uint32_t timeout_ms, struct cr_call **out)
{
    enum cr_err err = cr_client_check_nodes(client, out);
    if (err != CR_OK) return err;
    if (count == 0)
        return cr_client_fail(client->why, CR_ERR_MALFORMED, "there is no transaction to submit");
    struct cr_parcel *parcels = calloc(count, sizeof *parcels);
    struct cr_delivery_order order = {
        .parcels = parcels,
        .count = count,
        .deadline_us = timeout_ms > 0 ? cr_now_us() + timeout_ms * UINT64_C(1000) : UINT64_MAX};
    if (parcels) err = read_parcels(client, transactions, count, parcels, &order.permit);
    if (parcels && err == CR_OK) *out = cr_delivery_start(client, &order);
    free(parcels);
    return err != CR_OK || *out ? err : cr_client_fail(client->why, CR_ERR_FULL, "out of memory");
}

enum cr_err cr_client_get(struct cr_client *client, const char *path, uint32_t timeout_ms,
                          struct cr_call **out)
{
    const struct cr_question question = {.request = {.method = "GET", .path = path},
                                         .timeout_ms = timeout_ms};
    const enum cr_err err = cr_client_check_nodes(client, out);
    if (err != CR_OK) return err;
    if (!cr_ask_path_ok(path)) {
        return cr_client_fail(
            client->why, CR_ERR_MALFORMED,
            "a path begins with '/' and has at most 16 KiB; write spaces and bytes beyond "
            "ASCII as %%XX");
    }
    *out = cr_ask(client, &question);
    return *out ? CR_OK : cr_client_fail(client->why, CR_ERR_FULL, "out of memory");
}

enum cr_err cr_client_query(struct cr_client *client, const char *contract, const char *function,
                            const void *input, size_t input_count, uint32_t timeout_ms,
                            struct cr_call **out)
{
    char path[CR_QUERY_PATH_BYTES];
    struct cr_question question;
    enum cr_err err = cr_client_check_nodes(client, out);
    if (err == CR_OK) err = cr_query_question(contract, function, path, &question, client->why);
    if (err != CR_OK) return err;
    if (input_count > CR_CALL_BYTES_MAX)
        return cr_client_fail(client->why, CR_ERR_TOO_BIG, "an input has at most %d bytes",
                              CR_CALL_BYTES_MAX);
    question.request.body = input;
    question.request.body_bytes = input_count;
    question.timeout_ms = timeout_ms;
    *out = cr_ask(client, &question);
    return *out ? CR_OK : cr_client_fail(client->why, CR_ERR_FULL, "out of memory");
}

_Static_assert((int)CR_EVENT_ID_TEXT_BYTES == (int)CR_EVENT_ID_BYTES, "the header stands alone");

enum cr_err cr_client_follow(struct cr_client *client, const char *filter, const char *after,
                             struct cr_call **out)
{
    char query[CR_HTTP_HEAD_BYTES_MAX / 2];
    struct cr_follow_order order = {.query = query, .has_after = after != NULL, .wait_seconds = 5};
    const enum cr_err err = cr_client_check_nodes(client, out);
    if (err != CR_OK) return err;
    if (after && !cr_event_id_read(after, strlen(after), &order.after))
        return cr_client_fail(client->why, CR_ERR_MALFORMED,
                              "'%.60s' is not the id of an event, such as 0.0", after);
    const int count = snprintf(query, sizeof query, "limit=1000%s%s", filter[0] ? "&" : "", filter);
    if ((size_t)count >= sizeof query || !cr_client_is_word(query) || strstr(query, "&after=") ||
        strchr(query, '#')) {
        return cr_client_fail(
            client->why, CR_ERR_MALFORMED,
            "a filter has at most 16 KiB and no 'after'; write spaces, '#' and bytes "
            "beyond ASCII as %%XX");
    }
    *out = cr_follow_start(client, &order);
    return *out ? CR_OK : cr_client_fail(client->why, CR_ERR_FULL, "out of memory");
}

enum cr_err cr_client_changes(struct cr_client *client, const void *prefix, size_t prefix_count,
                              const char *after, struct cr_call **out)
{
    char filter[32 + 3 * CR_STATE_KEY_BYTES_MAX] = "type=put,delete&prefix=";
    struct cr_record_key start = {.count = prefix_count};
    *out = NULL;
    if (prefix_count > sizeof start.bytes)
        return cr_client_fail(client->why, CR_ERR_MALFORMED, "a prefix has at most %d bytes",
                              CR_STATE_KEY_BYTES_MAX);
    if (prefix_count > 0) memcpy(start.bytes, prefix, prefix_count);
    cr_record_key_add(&start, filter, sizeof filter);
    const enum cr_err err = cr_client_follow(client, filter, after, out);
    if (err == CR_OK) cr_follow_set_prefix(*out, &start);
    return err;
}

int cr_client_fd(const struct cr_client *client)
{
    return client->pool.loop.fd;
}

uint64_t cr_client_deadline_us(const struct cr_client *client)
{
    return TAILQ_EMPTY(&client->done) ? cr_loop_deadline_us(&client->pool.loop) : 0;
}

void cr_client_run(struct cr_client *client)
{
    cr_loop_turn(&client->pool.loop, 0);
}

void cr_client_stats(const struct cr_client *client, struct cr_client_stats *out)
{
    *out = client->pool.stats;
    for (uint32_t i = 0; i < client->pool.nodes_end; i++) {
        const struct cr_pool_node *node = client->pool.nodes[i];
        if (!node) continue;
        out->nodes++;
        out->nodes_ready += cr_pool_is_ready(node);
        out->connections += node->quic.up + node->tcp.up;
        out->connections_http3 += node->quic.up;
    }
}
