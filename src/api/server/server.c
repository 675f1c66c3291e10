/* SPDX-License-Identifier: Apache-2.0 */
#include "api/server/server.h"

#include <stdio.h>
#include <stdlib.h>

#include "api/server/listener.h"
#include "http/quic_listener.h"
#include "http/tcp_listener.h"

struct cr_server {
    struct cr_api *api;
    struct cr_api_listener *listeners[CR_HTTP_PROTOCOLS]; /* NULL: off */
    struct cr_http_tcp_listener *tcp[CR_HTTP_PROTOCOLS];
    struct cr_http_quic_listener *quic;
};

static enum cr_err fail_for_resources(struct cr_store_failure *failure)
{
    failure->err = CR_ERR_FULL;
    (void)snprintf(failure->text, sizeof failure->text,
                   "cannot start the API: out of memory, threads or file descriptors");
    return failure->err;
}

/* `key` is that of the address in the configuration. */
static enum cr_err open_tcp(struct cr_server *server, const char *key,
                            struct cr_http_tcp_config config, struct cr_store_failure *failure)
{
    const enum cr_http_protocol protocol = config.new_session ? CR_HTTP_TLS : CR_HTTP_PLAIN;
    struct cr_api_listener *listener = cr_api_listener_new(server->api, protocol);
    char why[200];
    if (!listener) return fail_for_resources(failure);
    server->listeners[protocol] = listener;
    config.loop = &listener->loop;
    config.server = listener->http;
    failure->err = cr_http_tcp_listen(&config, &server->tcp[protocol], why);
    if (failure->err != CR_OK)
        (void)snprintf(failure->text, sizeof failure->text, "%s; set %s to a free host:port", why,
                       key);
    return failure->err;
}

static enum cr_err start_threads(struct cr_server *server, struct cr_store_failure *failure)
{
    static const char *const names[CR_HTTP_PROTOCOLS] = {"cr-api", "cr-api-tls", "cr-api-quic"};
    for (uint32_t i = 0; i < CR_HTTP_PROTOCOLS; i++) {
        struct cr_api_listener *listener = server->listeners[i];
        if (listener && !listener->is_started && !cr_api_listener_start(listener, names[i]))
            return fail_for_resources(failure);
    }
    return CR_OK;
}

enum cr_err cr_server_open(struct cr_api *api, struct cr_server **out,
                           struct cr_store_failure *failure)
{
    const struct cr_http_tcp_config plain = {.address = api->config.listen};
    const struct cr_http_tcp_config tls = {.address = api->config.tls,
                                           .new_session = cr_access_new_session,
                                           .context = api->config.access};
    struct cr_server *server = *out = calloc(1, sizeof *server);
    if (!server) return fail_for_resources(failure);
    server->api = api;
    enum cr_err err = open_tcp(server, "api.listen", plain, failure);
    if (err == CR_OK && tls.address) err = open_tcp(server, "api.tls", tls, failure);
    if (err == CR_OK) err = start_threads(server, failure);
    return err;
}

enum cr_err cr_api_open_quic(struct cr_api *api, const char *address, bool gso,
                             const struct cr_secret_key *key, struct cr_store_failure *failure)
{
    struct cr_server *server = api->server;
    struct cr_api_listener *listener = cr_api_listener_new(api, CR_HTTP_QUIC);
    struct cr_net_failure why;
    if (!listener) return fail_for_resources(failure);
    server->listeners[CR_HTTP_QUIC] = listener;
    struct cr_http_quic_config config = {.loop = &listener->loop,
                                         .server = listener->http,
                                         .figures = &api->http[CR_HTTP_QUIC],
                                         .gso = gso};
    failure->err = cr_http_listen_address(address, &config.address, why.text);
    if (failure->err == CR_OK)
        failure->err = cr_http_quic_listen(&config, key, &server->quic, &why);
    if (failure->err == CR_OK) return start_threads(server, failure);
    (void)snprintf(failure->text, sizeof failure->text,
                   "%.200s; set api.quic to a free UDP address, or to nothing", why.text);
    return failure->err;
}

void cr_api_use_key(struct cr_api *api, const struct cr_secret_key *key)
{
    struct cr_net_failure failure;
    if (api && api->server->quic && cr_http_quic_use_key(api->server->quic, key, &failure) != CR_OK)
        cr_report(CR_LOG_LEVEL_ERROR, "net", "key-not-used", "text=\"%s\"", failure.text);
}

struct sockaddr_storage cr_server_address(const struct cr_server *server,
                                          enum cr_http_protocol protocol)
{
    if (protocol == CR_HTTP_QUIC) return cr_http_quic_address(server->quic);
    return cr_http_tcp_address(server->tcp[protocol]);
}

void cr_server_close(struct cr_server *server)
{
    if (!server) return;
    for (uint32_t i = 0; i < CR_HTTP_PROTOCOLS; i++) {
        cr_api_listener_stop(server->listeners[i]);
        cr_http_tcp_listener_close(server->tcp[i]);
        if (i == CR_HTTP_QUIC) cr_http_quic_listener_close(server->quic);
        cr_api_listener_free(server->listeners[i]);
    }
    free(server);
}
