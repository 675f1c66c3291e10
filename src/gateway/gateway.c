/* SPDX-License-Identifier: Apache-2.0 */
#include "gateway/gateway.h"

#include <stdlib.h>

#include "gateway/forward.h"
#include "os/report.h"

enum { RENEWAL_US = 1000 * 1000 };

/* ---- log events ---- */

static void report_renewal(const char *failure)
{
    char quoted[900];
    if (failure) {
        cr_report(CR_LOG_LEVEL_ERROR, "gateway", "reload-failed", "text=%s",
                  cr_report_quote(failure, quoted, sizeof quoted));
    } else {
        cr_report(CR_LOG_LEVEL_INFO, "gateway", "reloaded", "text=\"a file has changed\"");
    }
}

static void report_overruled(const char *url)
{
    cr_report(CR_LOG_LEVEL_WARN, "gateway", "node-overruled",
              "url=%s text=\"the other nodes refute its answer; tell its operator\"", url);
}

static void report_node(const struct cr_pool_node *node)
{
    const char *url = node->url.origin;
    const struct cr_pool_reply *reply = &node->probe.reply;
    char quoted[400];
    if (!node->is_ready) {
        cr_report(CR_LOG_LEVEL_WARN, "gateway", "node-not-ready", "url=%s text=%s", url,
                  cr_report_quote(reply->status != 0 ? "it takes no transactions" : reply->text,
                                  quoted, sizeof quoted));
        return;
    }
    cr_report(node->is_denying ? CR_LOG_LEVEL_WARN : CR_LOG_LEVEL_INFO, "gateway",
              node->is_denying ? "token-refused" : "node-ready", "url=%s", url);
    if (node->has_wrong_key)
        cr_report(CR_LOG_LEVEL_WARN, "gateway", "no-http3", "url=%s text=\"" CR_WRONG_KEY "\"",
                  url);
}

static void report_changes(const struct cr_pool *pool, int told[CR_VALIDATORS_MAX])
{
    for (uint32_t i = 0; i < pool->nodes_end; i++) {
        const struct cr_pool_node *node = pool->nodes[i];
        const int state = 4 * (node->probe.reply.status + node->probe.reply.err) +
                          2 * node->is_denying + node->has_wrong_key;
        if (node->probe.node || node->probe_at_us == 0 || told[i] == state) continue;
        told[i] = state;
        report_node(node);
    }
}

/* ---- files ---- */

/* After a failure the gateway keeps the tokens that it has. */
static bool load_callers(struct cr_gateway *gateway, struct cr_config_failure *failure)
{
    struct cr_tokens *next = cr_tokens_load("--callers", gateway->options.callers_file, failure);
    if (!next) return false;
    free(gateway->callers);
    gateway->callers = next;
    return true;
}

/* The pool wakes the loop twice a second. */
static void renew_callers(struct cr_gateway *gateway)
{
    const uint64_t now_us = gateway->client->pool.loop.now_us;
    struct cr_config_failure failure;
    if (!gateway->callers || now_us < gateway->renewed_us + RENEWAL_US) return;
    gateway->renewed_us = now_us;
    if (cr_renewal_is_due(&gateway->renewal, cr_path_stamp(&gateway->options.callers_file, 1)))
        report_renewal(load_callers(gateway, &failure) ? NULL : failure.text);
}

static enum cr_err open_files(struct cr_gateway *gateway, char why[CR_WHY_BYTES])
{
    const struct cr_gateway_options *options = &gateway->options;
    struct cr_config_failure failure;
    if (!options->callers_file) return CR_OK;
    gateway->renewal.loaded = gateway->renewal.seen = cr_path_stamp(&options->callers_file, 1);
    if (!load_callers(gateway, &failure))
        return cr_client_fail(why, CR_ERR_CONFIG, "%s", failure.text);
    if (!options->key) return CR_OK;
    if (gateway->callers->count == 0) {
        return cr_client_fail(why, CR_ERR_CONFIG,
                              "--callers: %s has no token; 'creto token new --file' adds one",
                              options->callers_file);
    }
    return cr_gateway_signer_open(gateway->client, options, &gateway->signer, why);
}

/* ---- from open to close ---- */

enum cr_err cr_gateway_open(struct cr_client *client, const struct cr_gateway_options *options,
                            struct cr_gateway **out, char why[CR_WHY_BYTES])
{
    CR_ASSERT(!options->key || (options->callers_file && options->journal_file));
    CR_ASSERT(!options->once || !options->shares_signatures);
    CR_ASSERT(options->contracts_count <= CR_GATEWAY_CONTRACTS_MAX);
    struct cr_gateway *gateway = calloc(1, sizeof *gateway);
    if (!gateway) return cr_client_fail(why, CR_ERR_FULL, "out of memory");
    gateway->client = client;
    gateway->options = *options;
    gateway->followers = cr_followers_new(client);
    gateway->trials = cr_trials_new(CR_TRIALS_SLOW_US);
    const enum cr_err err = gateway->followers && gateway->trials
                                ? open_files(gateway, why)
                                : cr_client_fail(why, CR_ERR_FULL, "out of memory");
    if (err != CR_OK) {
        cr_gateway_close(gateway);
        return err;
    }
    client->pool.on_renewal = report_renewal;
    client->pool.on_overruled = report_overruled;
    *out = gateway;
    return CR_OK;
}

enum cr_err cr_gateway_listen(struct cr_gateway *gateway, const char *address,
                              uint32_t connections_max, char why[CR_WHY_BYTES])
{
    CR_ASSERT(!gateway->server);
    CR_ASSERT(connections_max >= CR_GATEWAY_CONNECTIONS_MIN);
    const struct cr_http_handler handler = cr_gateway_handler(gateway);
    struct cr_loop *loop = &gateway->client->pool.loop;
    struct sockaddr_storage place;
    char fault[200];
    enum cr_err err = cr_http_listen_address(address, &place, fault);
    if (err == CR_OK && !cr_address_is_loopback(&place) && !gateway->options.is_public) {
        return cr_client_fail(
            why, CR_ERR_CONFIG,
            "--listen: %s is reachable from other machines, and anybody who reaches it uses the "
            "gateway's API tokens; add --public if you intend that",
            address);
    }
    gateway->waiting_max = connections_max - connections_max / 4;
    gateway->server = cr_http_server_new(loop, &handler, connections_max, &gateway->figures);
    if (!gateway->server) return cr_client_fail(why, CR_ERR_FULL, "out of memory");
    const struct cr_http_tcp_config config = {
        .loop = loop, .server = gateway->server, .address = address};
    if (err == CR_OK) err = cr_http_tcp_listen(&config, &gateway->listener, fault);
    if (err != CR_OK) {
        return cr_client_fail(why, err == CR_ERR_BUSY ? err : CR_ERR_CONFIG,
                              "%s; choose another --listen", fault);
    }
    cr_report(CR_LOG_LEVEL_INFO, "gateway", "started", "listen=%s", address);
    return CR_OK;
}

static void answer_done(struct cr_gateway *gateway)
{
    for (struct cr_call *call; (call = cr_client_next_done(gateway->client)) != NULL;) {
        if (cr_trials_end(gateway->trials, call)) continue;
        struct cr_forward *forward = cr_call_user(call);
        if (forward)
            forward->on_done(forward);
        else if (!cr_gateway_signer_take(gateway->signer, call))
            cr_followers_take_news(gateway->followers);
    }
    cr_gateway_signer_flush(gateway->signer);
    cr_trials_advance(gateway->trials, gateway->client->pool.loop.now_us);
}

void cr_gateway_turn(struct cr_gateway *gateway, uint64_t until_us)
{
    cr_loop_turn(&gateway->client->pool.loop, until_us);
    answer_done(gateway);
    renew_callers(gateway);
    report_changes(&gateway->client->pool, gateway->logged_states);
}

static void stop_serving(struct cr_gateway *gateway)
{
    struct cr_client *client = gateway->client;
    cr_followers_stop(gateway->followers);
    cr_gateway_signer_stop(gateway->signer);
    answer_done(gateway);
    while (!TAILQ_EMPTY(&client->open)) {
        cr_call_end(TAILQ_FIRST(&client->open));
        answer_done(gateway);
    }
    cr_http_server_stop(gateway->server);
    cr_http_tcp_listener_close(gateway->listener);
    cr_http_server_free(gateway->server);
}

void cr_gateway_close(struct cr_gateway *gateway)
{
    if (!gateway) return;
    if (gateway->server) stop_serving(gateway);
    cr_followers_free(gateway->followers);
    cr_gateway_signer_close(gateway->signer);
    free(gateway->callers);
    free(gateway->trials);
    free(gateway);
}
