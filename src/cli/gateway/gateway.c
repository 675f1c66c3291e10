/* SPDX-License-Identifier: Apache-2.0 */
/* creto gateway */
#include "cli/gateway/gateway.h"

#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/signalfd.h>

#include "cli/contract/lookup.h"
#include "cli/nodes.h"
#include "cli/passphrase.h"
#include "http/tcp_listener.h"
#include "node/files.h"

enum { CONNECTIONS_MAX = 4096, RENEWAL_US = 1000 * 1000 };

static struct {
    const char *callers, *key, *account, *journal;
    struct cr_words contracts;
    struct cr_renewal renewal; /* of `callers` */
    uint64_t renewed_us;
} given;

static void on_signal(void *stopping, uint32_t events)
{
    (void)events;
    *(bool *)stopping = true;
}

static void answer_done(struct cr_gateway *gateway)
{
    for (struct cr_call *call; (call = cr_client_next_done(gateway->client)) != NULL;) {
        struct cr_forward *forward = cr_call_user(call);
        if (forward)
            forward->on_done(forward);
        else
            cr_followers_take_news(gateway->followers);
    }
}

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

/* Returns the failure, or NULL. */
static const char *load_callers(struct cr_gateway *gateway)
{
    static struct cr_config_failure failure;
    struct cr_tokens *next = cr_tokens_load("--callers", given.callers, &failure);
    if (!next) return failure.text;
    free(gateway->callers);
    gateway->callers = next;
    return NULL;
}

/* The pool wakes the loop twice a second. */
static void renew_callers(struct cr_gateway *gateway)
{
    const uint64_t now_us = gateway->client->pool.loop.now_us;
    if (!given.callers || now_us < given.renewed_us + RENEWAL_US) return;
    given.renewed_us = now_us;
    if (cr_renewal_is_due(&given.renewal, cr_path_stamp(&given.callers, 1)))
        report_renewal(load_callers(gateway));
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

/* At the end, waiting requests are told that their outcome is unknown. */
static int serve_until_stop(struct cr_gateway *gateway)
{
    struct cr_client *client = gateway->client;
    struct cr_loop *loop = &client->pool.loop;
    int told[CR_VALIDATORS_MAX] = {0};
    bool stopping = false;
    sigset_t signals;
    sigemptyset(&signals);
    sigaddset(&signals, SIGTERM);
    sigaddset(&signals, SIGINT);
    pthread_sigmask(SIG_BLOCK, &signals, NULL);
    signal(SIGHUP, SIG_IGN);
    signal(SIGPIPE, SIG_IGN);
    struct cr_watch watch = {
        .fd = signalfd(-1, &signals, SFD_CLOEXEC), .ready = on_signal, .context = &stopping};
    if (!cr_watch_set(loop, &watch, EPOLLIN))
        return cr_cli_fail(CR_EXIT_FAILED, "out of memory or file descriptors");
    while (!stopping) {
        cr_loop_turn(loop, UINT64_MAX);
        answer_done(gateway);
        renew_callers(gateway);
        report_changes(&client->pool, told);
    }
    cr_watch_stop(loop, &watch);
    cr_followers_stop(gateway->followers);
    while (!TAILQ_EMPTY(&client->open)) {
        cr_call_end(TAILQ_FIRST(&client->open));
        answer_done(gateway);
    }
    return CR_EXIT_OK;
}

static int serve(struct cr_gateway *gateway, const char *address)
{
    static struct cr_http_figures figures;
    const struct cr_http_handler handler = cr_gateway_handler(gateway);
    struct cr_http_tcp_config config = {.loop = &gateway->client->pool.loop, .address = address};
    struct cr_http_tcp_listener *listener = NULL;
    struct sockaddr_storage place;
    char why[200];
    enum cr_err err = cr_http_listen_address(address, &place, why);
    if (err == CR_OK && !cr_address_is_loopback(&place) && !gateway->is_public) {
        return cr_cli_fail(
            CR_EXIT_USAGE,
            "--listen: %s is beyond the loopback, and all who reach it use the tokens of the "
            "gateway; add --public if that is meant",
            address);
    }
    cr_node_raise_files_limit();
    const uint32_t max = cr_max32(cr_node_connections(CONNECTIONS_MAX, 1), 4);
    gateway->waiting_max = max - max / 4;
    gateway->followers = cr_followers_new(gateway->client);
    if (gateway->followers)
        config.server = cr_http_server_new(config.loop, &handler, max, &figures);
    if (!config.server) return cr_cli_fail(CR_EXIT_FAILED, "out of memory");
    if (err == CR_OK) err = cr_http_tcp_listen(&config, &listener, why);
    if (err == CR_OK) cr_report(CR_LOG_LEVEL_INFO, "gateway", "started", "listen=%s", address);
    const int code = err == CR_OK
                         ? serve_until_stop(gateway)
                         : cr_cli_fail(err == CR_ERR_BUSY ? CR_EXIT_CONFLICT : CR_EXIT_USAGE,
                                       "%s; choose another --listen", why);
    cr_http_server_stop(config.server);
    cr_http_tcp_listener_close(listener);
    cr_http_server_free(config.server);
    return code;
}

static int read_contracts(struct cr_gateway *gateway)
{
    char id[CR_ID_TEXT_BYTES];
    if (given.contracts.count > 0 && !given.key)
        return cr_cli_fail(CR_EXIT_USAGE, "--contract needs --key");
    if (given.contracts.count > CR_GATEWAY_CONTRACTS_MAX)
        return cr_cli_fail(CR_EXIT_USAGE, "--contract: more than %d of them",
                           CR_GATEWAY_CONTRACTS_MAX);
    for (uint32_t i = 0; i < given.contracts.count; i++) {
        if (strcmp(given.contracts.list[i], "any") == 0) {
            gateway->calls_any = true;
            continue;
        }
        const int code = cr_cli_contract_id(given.contracts.list[i], id);
        if (code != CR_EXIT_OK) return code;
        uint8_t *bytes = gateway->contracts[gateway->contracts_count++].bytes;
        CR_ASSERT(cr_hex_decode(id, strlen(id), bytes, CR_HASH_BYTES) == CR_OK);
    }
    return CR_EXIT_OK;
}

static int open_files(struct cr_gateway *gateway)
{
    if (given.key && (!given.callers || !given.journal)) {
        return cr_cli_fail(
            CR_EXIT_USAGE,
            "--key needs --callers, with the tokens of 'creto token new --file', and "
            "--journal, a file that lasts");
    }
    if (!given.key && (given.journal || given.account))
        return cr_cli_fail(CR_EXIT_USAGE, "--journal and --account need --key");
    given.renewal.loaded = given.renewal.seen = cr_path_stamp(&given.callers, 1);
    const char *failure = given.callers ? load_callers(gateway) : NULL;
    if (failure) return cr_cli_fail(CR_EXIT_USAGE, "%s", failure);
    if (!given.key) return CR_EXIT_OK;
    if (gateway->callers->count == 0) {
        return cr_cli_fail(CR_EXIT_USAGE,
                           "--callers: %s has no token; 'creto token new --file' adds one",
                           given.callers);
    }
    return cr_gateway_signer_open(given.key, given.account, given.journal, &gateway->signer);
}

static int run_gateway(const struct cr_command *command, int words, char **word)
{
    static struct cr_urls urls;
    struct cr_nodes nodes = {.client.keeps_warm = true};
    static struct cr_gateway gateway;
    const char *address = "127.0.0.1:8080";
    const struct cr_option list[] = {
        CR_OPT_TEXT("listen", "HOST:PORT", &address,
                    "where it serves HTTP; default 127.0.0.1:8080"),
        CR_OPT_SWITCH("public", &gateway.is_public,
                      "allow an address beyond the loopback, and any host name"),
        CR_OPT_TEXT("callers", "FILE", &given.callers,
                    "requests need one of these tokens; see 'creto token new'"),
        CR_OPT_TEXT("key", "FILE", &given.key, "sign the operations of callers with this key"),
        CR_OPT_PASSPHRASE,
        CR_OPT_TEXT("account", "ACCOUNT", &given.account,
                    "its account, if the key of that has changed"),
        CR_OPT_TEXT("journal", "FILE", &given.journal,
                    "keeps what it has signed; is made if need be"),
        CR_OPT_LIST("contract", "CONTRACT", &given.contracts,
                    "also sign calls of this contract; 'any': of all, and deployments"),
        CR_OPT_TEXT("trust", "FILE", &nodes.client.trust_file,
                    "pass over nodes that send a false receipt"),
        CR_OPT_HTTP3(&nodes),
        CR_OPT_NODES(&nodes),
    };
    int code = cr_options_read(command, words, word, list, CR_COUNT_OF(list), NULL);
    if (code >= 0) return code;
    code = cr_cli_urls(&nodes, &urls);
    gateway.client = urls.client;
    if (code == CR_EXIT_OK) urls.client->pool.on_renewal = report_renewal;
    if (code == CR_EXIT_OK) code = read_contracts(&gateway);
    if (code == CR_EXIT_OK) code = open_files(&gateway);
    cr_progress_end();
    if (code == CR_EXIT_OK) code = serve(&gateway, address);
    cr_followers_free(gateway.followers);
    cr_gateway_signer_close(gateway.signer);
    free(gateway.callers);
    cr_client_close(urls.client);
    return code;
}

const struct cr_command cr_gateway_commands[] = {
    {"gateway", "", run_gateway, "Serve the HTTP interface here, through connections to all nodes",
     "  $ creto gateway --api https://a.example:7443,https://b.example:7443\n\n"
     "Programs in any language then need no TLS, tokens or failover. With --key it also signs\n"
     "their operations, once for each Idempotency-Key. It runs until SIGTERM.\n",
     NULL},
    {0},
};
