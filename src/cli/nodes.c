/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/nodes.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "api/tokens.h"
#include "cli/localnet/localnet.h"
#include "cli/setup/access.h"
#include "client/context/tracker.h"
#include "os/report.h"

/* What the folder that names the nodes has for access. Empty: nothing. */
struct local_access {
    char token_file[CR_PATH_BYTES_MAX], ca_file[CR_PATH_BYTES_MAX], token[CR_TOKEN_TEXT_BYTES];
};

static bool uses_tls;                 /* some client of this command does */
static struct cr_client *tracking[8]; /* the clients that have a context, or NULL */
static uint32_t tracking_count;

static int add_url(struct cr_urls *urls, const char *text, size_t count)
{
    struct cr_url url;
    if (urls->count == CR_VALIDATORS_MAX) {
        return cr_cli_fail(CR_EXIT_USAGE, "--api: more than %d URLs", CR_VALIDATORS_MAX);
    }
    if (count >= CR_URL_BYTES_MAX || !cr_url_parse(text, count, &url)) {
        return cr_cli_fail(CR_EXIT_USAGE, "invalid node URL '%.*s'; write it like %s",
                           (int)(count < 200 ? count : 200), text, CR_API_PRESET);
    }
    char *out = urls->list[urls->count++];
    memcpy(out, text, count);
    out[count] = 0;
    return CR_EXIT_OK;
}

/* Adds the nodes of a local network, if there is one. `flag` as for cr_cli_localnet_home. */
static void add_localnet(const char *flag, struct cr_urls *urls, struct local_access *local)
{
    struct cr_localnet net = {0};
    char path[CR_PATH_BYTES_MAX];
    if (!cr_cli_localnet_home(flag, net.home) || !cr_path_join(path, net.home, "localnet.json") ||
        access(path, R_OK) != 0 || cr_localnet_read(&net) != CR_EXIT_OK) {
        return;
    }
    for (uint32_t i = 0; i < net.nodes; i++)
        cr_localnet_url(&net, i, urls->list[urls->count++]);
    if (net.tls_port == 0) return;
    CR_ASSERT(cr_path_join(local->token_file, net.home, CR_LOCALNET_TOKENS)); /* the home fits */
    CR_ASSERT(cr_path_join(local->ca_file, net.home, CR_LOCALNET_CERTIFICATE));
}

/* From the creto.conf of a home folder. `flag` as for cr_cli_home. */
static int add_home(const char *flag, struct cr_urls *out, struct local_access *local)
{
    static struct cr_config config;
    char url[CR_URL_BYTES_MAX];
    int code = cr_cli_config_load(flag, &config);
    if (code == CR_EXIT_OK && flag != NULL) code = cr_cli_find_home(config.home, CR_EXIT_NOT_FOUND);
    if (code != CR_EXIT_OK) return code;
    if (!cr_cli_local_token(&config, local->token) && !cr_token_of_home(config.home, local->token))
        local->token[0] = 0;
    cr_cli_local_url(&config, url);
    return add_url(out, url, strlen(url));
}

static int add_urls(const struct cr_nodes *nodes, struct cr_urls *out, struct local_access *local)
{
    const char *at = nodes->api != NULL || nodes->home != NULL ? nodes->api : getenv("CRETO_API");
    if (at == NULL) {
        const char *home = getenv("CRETO_NODE_HOME");
        if (nodes->home != NULL || home == NULL || home[0] == 0)
            add_localnet(nodes->home, out, local);
        return out->count > 0 ? CR_EXIT_OK : add_home(nodes->home, out, local);
    }
    for (;;) {
        const size_t count = strcspn(at, ",");
        const int code = add_url(out, at, count);
        if (code != CR_EXIT_OK || at[count] == 0) return code;
        at += count + 1;
    }
}

static const char *choose_file(const char *option, const char *local, const char *variable)
{
    const char *path = option != NULL ? option : local[0] != 0 ? local : getenv(variable);
    return path != NULL && path[0] != 0 ? path : NULL;
}

static int choose_options(const struct cr_nodes *nodes, const struct local_access *local,
                          struct cr_client_options *out)
{
    static const char *const transports[] = {"auto", "tcp", "http3"};
    struct cr_client_options preset;
    cr_client_defaults(&preset);
    *out = nodes->client;
    out->context = NULL;
    out->token_file = choose_file(out->token_file, local->token_file, "CRETO_TOKEN_FILE");
    out->ca_file = choose_file(out->ca_file, local->ca_file, "CRETO_CA_FILE");
    out->cert_file = choose_file(out->cert_file, "", "CRETO_CERT_FILE");
    out->http3_per_node = preset.http3_per_node;
    if (out->tcp_per_node == 0) out->tcp_per_node = preset.tcp_per_node;
    if (out->connections_max == 0) out->connections_max = preset.connections_max;
    for (uint32_t i = 0; i < CR_COUNT_OF(transports); i++) {
        out->transport = (enum cr_client_transport)i;
        if (nodes->transport == NULL || strcmp(nodes->transport, transports[i]) == 0)
            return CR_EXIT_OK;
    }
    return cr_cli_fail(CR_EXIT_USAGE, "--transport: '%s' is none of auto, tcp, http3",
                       nodes->transport);
}

static void warn_of_unused_tokens(const char *path, const struct cr_pool *pool)
{
    for (uint32_t i = 0; i < pool->nodes_end; i++)
        if (pool->nodes[i]->token[0] != 0) return;
    if (path != NULL)
        (void)cr_cli_fail(CR_EXIT_OK, "%s has no line for %s", path, pool->nodes[0]->url.origin);
}

static void warn_of_overruled(const char *url)
{
    (void)cr_cli_fail(CR_EXIT_OK, "warning: the other validators have overruled %s", url);
}

/* A node that is named twice is added twice, so that the indexes are those of the list. */
static int open_client(const struct cr_nodes *nodes, const struct local_access *local,
                       struct cr_urls *urls)
{
    struct cr_client_options options;
    char why[CR_WHY_BYTES];
    const int code = choose_options(nodes, local, &options);
    if (code != CR_EXIT_OK) return code;
    enum cr_err err = cr_client_open(&options, &urls->client, why);
    for (uint32_t i = 0; i < urls->count && err == CR_OK; i++) {
        struct cr_url url;
        CR_ASSERT(cr_url_parse(urls->list[i], strlen(urls->list[i]), &url));
        if (local->ca_file[0] != 0) (void)snprintf(url.name, sizeof url.name, "node%u", i);
        uses_tls |= url.is_https || options.genesis != NULL;
        err = cr_pool_add(&urls->client->pool, &url, why);
    }
    if (err != CR_OK) return cr_cli_fail(CR_EXIT_USAGE, "%s", why);
    urls->client->pool.on_overruled = warn_of_overruled;
    urls->client->on_warning = cr_network_warn;
    if (!cr_pool_suffices(&urls->client->pool, false))
        return cr_cli_fail(CR_EXIT_USAGE, CR_TOO_FEW_NODES);
    warn_of_unused_tokens(options.token_file, &urls->client->pool);
    char *token = urls->client->pool.nodes[0]->token;
    if (token[0] == 0) memcpy(token, local->token, sizeof local->token);
    return CR_EXIT_OK;
}

static void warn_of_outdated(const char *text)
{
    (void)cr_cli_fail(CR_EXIT_OK, "warning: %s", text);
}

static void report_outdated(const char *text)
{
    char quoted[900];
    cr_report(CR_LOG_LEVEL_WARN, "client", "context-outdated", "text=%s",
              cr_report_quote(text, quoted, sizeof quoted));
}

int cr_cli_urls_of_context(const struct cr_nodes *nodes, const struct cr_user_context *context,
                           struct cr_urls *out)
{
    struct cr_nodes named = *nodes;
    struct cr_client_options options;
    char why[CR_WHY_BYTES], cache[CR_CONTEXT_PATH_BYTES];
    cr_context_add_defaults(context, &named.client); /* they go before the variables */
    const int code = choose_options(&named, &(struct local_access){0}, &options);
    if (code != CR_EXIT_OK) return code;
    *out = (struct cr_urls){.count = 0};
    if (cr_client_open_context(&options, context, &out->client, why) != CR_OK)
        return cr_cli_fail(CR_EXIT_USAGE, "%s", why);
    CR_ASSERT(tracking_count < CR_COUNT_OF(tracking));
    tracking[tracking_count++] = out->client;
    /* Without this folder, each command checks the epochs again. */
    if (cr_context_path(CR_CONTEXT_CACHE, NULL, cache)) (void)!cr_cli_make_folder(cache);
    struct cr_pool *pool = &out->client->pool;
    out->client->on_warning = cr_network_warn;
    pool->on_overruled = warn_of_overruled;
    pool->on_outdated = options.keeps_warm ? report_outdated : warn_of_outdated;
    for (; out->count < pool->nodes_end; out->count++) {
        const struct cr_url *url = &pool->nodes[out->count]->url;
        memcpy(out->list[out->count], url->origin, sizeof url->origin);
        uses_tls |= url->is_https;
    }
    warn_of_unused_tokens(options.token_file, pool);
    if (!pool->options.agree) cr_options_warn_unused("agree", "with a context's own node");
    return CR_EXIT_OK;
}

void cr_cli_urls_close(struct cr_urls *urls)
{
    for (uint32_t i = 0; i < tracking_count; i++)
        if (tracking[i] == urls->client) tracking[i] = NULL;
    cr_client_close(urls->client);
    urls->client = NULL;
}

void cr_cli_stop_trackers(void)
{
    for (uint32_t i = 0; i < tracking_count; i++)
        if (tracking[i] != NULL) cr_tracker_close(&tracking[i]->pool);
}

void cr_cli_warn_of_unused_certificates(void)
{
    if (!uses_tls)
        cr_options_warn_unused("ca-file cert-file", "without a node that has an https URL");
}

int cr_cli_urls(const struct cr_nodes *nodes, struct cr_urls *out)
{
    struct local_access local = {0};
    *out = (struct cr_urls){.count = 0};
    cr_network_use(out);
    if (nodes->client.context != NULL && nodes->api != NULL)
        return cr_cli_fail(CR_EXIT_USAGE, "--context and --api both name the nodes; give only one");
    int code = CR_EXIT_OK;
    if (nodes->client.context != NULL || (nodes->api == NULL && nodes->home == NULL)) {
        const struct cr_user_context *context = cr_cli_context(&code);
        if (context != NULL) return cr_cli_urls_of_context(nodes, context, out);
    }
    if (code == CR_EXIT_OK) code = add_urls(nodes, out, &local);
    return code == CR_EXIT_OK ? open_client(nodes, &local, out) : code;
}

bool cr_cli_has_network(void)
{
    static struct cr_urls urls;
    if (cr_cli_context_word() != NULL || getenv("CRETO_API") != NULL) return true;
    urls.count = 0;
    add_localnet(NULL, &urls, &(struct local_access){0});
    return urls.count > 0;
}

static bool is_in_sync(struct cr_client *client)
{
    struct cr_read status;
    const bool is = cr_read(client, CR_GET("/v1/node/status"), &status) == CR_FOUND &&
                    !json_is_true(json_object_get(status.json, "syncing"));
    cr_read_free(&status);
    return is;
}

/* False if its nodes shall not be asked; `own` may have a client all the same. */
static bool open_home(const struct cr_nodes *nodes, const char *home, struct cr_urls *own)
{
    struct local_access local = {0};
    add_localnet(home, own, &local);
    if (own->count > 0) /* it names all nodes of a network, so no other one may stand in */
        return open_client(nodes, &local, own) == CR_EXIT_OK;
    return getenv("CRETO_API") == NULL && access(home, F_OK) == 0 &&
           add_home(home, own, &local) == CR_EXIT_OK &&
           open_client(nodes, &local, own) == CR_EXIT_OK && is_in_sync(own->client);
}

int cr_cli_prefer_home(const struct cr_nodes *nodes, const char *home, struct cr_urls *urls)
{
    static struct cr_urls own;
    if (home == NULL || nodes->api != NULL || nodes->client.context != NULL) return CR_EXIT_OK;
    if (open_home(nodes, home, &own)) {
        cr_cli_urls_close(urls);
        *urls = own;
        return CR_EXIT_OK;
    }
    cr_cli_urls_close(&own);
    if (getenv("CRETO_API") != NULL) return CR_EXIT_OK;
    int code;
    cr_cli_context_ignore_home();
    const struct cr_user_context *context = cr_cli_context(&code);
    if (context == NULL) return code;
    cr_cli_urls_close(urls);
    return cr_cli_urls_of_context(nodes, context, urls);
}
