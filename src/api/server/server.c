/* SPDX-License-Identifier: Apache-2.0 */
#include "api/server/server.h"

#include <stdio.h>
#include <stdlib.h>

#include "api/server/listener.h"
#include "http/tcp_listener.h"

struct cr_server {
    struct cr_api *api;
    struct cr_api_listener *listeners[CR_HTTP_PROTOCOLS]; /* NULL: off */
    struct cr_http_tcp_listener *tcp[CR_HTTP_PROTOCOLS];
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
        if (server->listeners[i] && !cr_api_listener_start(server->listeners[i], names[i]))
            return fail_for_resources(failure);
    }
    return CR_OK;
}

enum cr_err cr_server_open(struct cr_api *api, struct cr_server **out,
                           struct cr_store_failure *failure)
{
    const struct cr_http_tcp_config plain = {.address = api->config.listen};
    struct cr_server *server = *out = calloc(1, sizeof *server);
    if (!server) return fail_for_resources(failure);
    server->api = api;
    enum cr_err err = open_tcp(server, "api.listen", plain, failure);
    if (err == CR_OK) err = start_threads(server, failure);
    return err;
}

struct sockaddr_storage cr_server_address(const struct cr_server *server,
                                          enum cr_http_protocol protocol)
{
    return cr_http_tcp_address(server->tcp[protocol]);
}

void cr_server_close(struct cr_server *server)
{
    if (!server) return;
    for (uint32_t i = 0; i < CR_HTTP_PROTOCOLS; i++) {
        cr_api_listener_stop(server->listeners[i]);
        cr_http_tcp_listener_close(server->tcp[i]);
        cr_api_listener_free(server->listeners[i]);
    }
    free(server);
}
