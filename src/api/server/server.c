/* SPDX-License-Identifier: Apache-2.0 */
#include "api/server/server.h"

#include <errno.h>
#include <netdb.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include <microhttpd.h>

#include "api/request.h"
#include "api/server/clients.h"

enum {
    CONNECTION_MEMORY = 32 * 1024, /* a request's header lines, plus a copy of its cookies */
    CONNECTION_TIMEOUT_S = 15,
    LISTEN_QUEUE = 1024,
    /* Headroom above the limit while excess connections close. The server accepts 10 at a time. */
    CONNECTIONS_SPARE = 32,
};

struct cr_server {
    struct cr_api *api;
    struct MHD_Daemon *daemon;
    struct cr_clients clients; /* server thread only */
};

/* NULL: allocation failed when the connection was accepted. */
static struct cr_api_client *client_of(struct MHD_Connection *connection)
{
    return MHD_get_connection_info(connection, MHD_CONNECTION_INFO_SOCKET_CONTEXT)->socket_context;
}

/* ---- the transport ---- */

struct visit {
    cr_pair_visitor *visitor;
    void *context;
};

static enum MHD_Result on_pair(void *context, enum MHD_ValueKind kind, const char *name,
                               size_t name_count, const char *value, size_t value_count)
{
    const struct visit *visit = context;
    const struct cr_pair pair = {name, value, name_count, value_count};
    (void)kind;
    return visit->visitor(visit->context, &pair) ? MHD_YES : MHD_NO;
}

static void visit_pairs(struct cr_request *request, enum cr_pairs which, cr_pair_visitor *visitor,
                        void *context)
{
    struct visit visit = {visitor, context};
    const enum MHD_ValueKind kind = which == CR_HEADERS ? MHD_HEADER_KIND : MHD_GET_ARGUMENT_KIND;
    (void)MHD_get_connection_values_n(request->connection, kind, on_pair, &visit);
}

static bool send_answer(struct cr_request *request)
{
    struct cr_server *server = request->server;
    struct cr_answer *answer = &request->answer;
    struct MHD_Response *response =
        MHD_create_response_from_buffer(answer->body_count, answer->body, MHD_RESPMEM_MUST_FREE);
    if (!response) free(answer->body);
    answer->body = NULL;
    if (!response) return false;
    for (uint32_t i = 0; i < answer->headers_count; i++)
        MHD_add_response_header(response, answer->headers[i].name, answer->headers[i].value);
    cr_clients_move(&server->clients, client_of(request->connection), CR_CLIENT_SENDING);
    const enum MHD_Result queued =
        MHD_queue_response(request->connection, answer->status, response);
    MHD_destroy_response(response);
    return queued == MHD_YES;
}

static bool suspend(struct cr_request *request)
{
    struct cr_server *server = request->server;
    if (!cr_clients_wait(&server->clients, client_of(request->connection))) return false;
    MHD_suspend_connection(request->connection);
    return true;
}

static void resume(struct cr_request *request)
{
    MHD_resume_connection(request->connection);
}

/* Polls the socket, because the library does not watch suspended connections. */
static bool has_left(const struct cr_request *request)
{
    struct pollfd connection = {.fd = request->fd, .events = POLLRDHUP};
    return poll(&connection, 1, 0) > 0;
}

static const struct cr_transport transport = {visit_pairs, send_answer, suspend, resume, has_left};

/* ---- what the library calls, on its thread ---- */

/* Decodes the path here, because the library's copy ends at the first zero byte. A proxy may send
 * the whole URL (RFC 9112, 3.2.2). */
static void *on_uri(void *context, const char *uri, struct MHD_Connection *connection)
{
    struct cr_server *server = context;
    if (!uri) return NULL; /* the line has one word: that is not HTTP */
    if (!client_of(connection)) return NULL;
    if (strncasecmp(uri, "http://", 7) == 0) uri += 7 + strcspn(uri + 7, "/?");
    struct cr_request *request = cr_request_new(server->api, &transport, uri, strcspn(uri, "?"));
    if (!request) return NULL;
    request->server = server;
    request->connection = connection;
    request->fd = client_of(connection)->fd;
    request->path_count = MHD_http_unescape(request->path);
    return request;
}

/* NOLINTNEXTLINE(readability-function-size): the parameters are libmicrohttpd's */
static enum MHD_Result on_access(void *context, struct MHD_Connection *connection, const char *path,
                                 const char *method, const char *version, const char *data,
                                 size_t *data_count, void **state)
{
    struct cr_request *request = *state;
    (void)context;
    (void)connection;
    (void)path;
    (void)version;
    if (!request) return MHD_NO;
    const bool is_new = request->method == NULL;
    request->method = method;
    if (!is_new && *data_count > 0) {
        cr_upload_take(request, data, *data_count);
        *data_count = 0;
        return MHD_YES;
    }
    const enum cr_served served = is_new ? cr_request_begin(request) : cr_request_serve(request);
    return served == CR_SERVED ? MHD_YES : MHD_NO;
}

static void on_completed(void *context, struct MHD_Connection *connection, void **state,
                         enum MHD_RequestTerminationCode code)
{
    struct cr_server *server = context;
    (void)code;
    if (!*state) return;
    if (client_of(connection))
        cr_clients_move(&server->clients, client_of(connection), CR_CLIENT_ANSWERED);
    cr_request_free(*state);
    *state = NULL;
}

static void on_connection(void *context, struct MHD_Connection *connection, void **socket_context,
                          enum MHD_ConnectionNotificationCode code)
{
    struct cr_server *server = context;
    struct cr_api_client *client = *socket_context;
    if (code == MHD_CONNECTION_NOTIFY_STARTED) {
        *socket_context = client = calloc(1, sizeof *client);
        const int fd =
            MHD_get_connection_info(connection, MHD_CONNECTION_INFO_CONNECTION_FD)->connect_fd;
        if (client) cr_clients_add(&server->clients, client, fd);
    } else if (client) {
        cr_clients_remove(&server->clients, client);
        free(client);
        *socket_context = NULL;
    }
}

static void on_log(void *context, const char *format, va_list args)
{
    (void)context; /* client errors are counted, not logged */
    (void)format;
    (void)args;
}

/* ---- open and close ---- */

static enum cr_err fail(struct cr_store_failure *failure, enum cr_err err, const char *what,
                        const char *listen, const char *why)
{
    failure->err = err;
    snprintf(failure->text, sizeof failure->text,
             "%s '%.80s': %s; set api.listen to a free host:port", what, listen, why);
    return err;
}

static bool split(const char *listen, char host[96], char port[8])
{
    const char *colon = strrchr(listen, ':');
    if (!colon || strlen(colon + 1) == 0 || strlen(colon + 1) > 5) return false;
    size_t count = (size_t)(colon - listen);
    snprintf(port, 8, "%s", colon + 1);
    if (count >= 2 && listen[0] == '[' && listen[count - 1] == ']') {
        listen++;
        count -= 2;
    }
    if (count == 0 || count >= 96) return false;
    memcpy(host, listen, count);
    host[count] = 0;
    return true;
}

/* Binds here and not in the library, so that the reason of a failure is known. */
static enum cr_err open_socket(const char *listen_text, int *out, struct cr_store_failure *failure)
{
    char host[96], port[8];
    const struct addrinfo hints = {.ai_socktype = SOCK_STREAM,
                                   .ai_flags = AI_PASSIVE | AI_NUMERICSERV};
    struct addrinfo *found = NULL;
    const int one = 1;
    const int unknown =
        split(listen_text, host, port) ? getaddrinfo(host, port, &hints, &found) : EAI_NONAME;
    if (unknown == EAI_AGAIN)
        return fail(failure, CR_ERR_UNAVAILABLE, "cannot resolve", listen_text,
                    gai_strerror(unknown));
    if (unknown != 0)
        return fail(failure, CR_ERR_CONFIG, "cannot understand the address", listen_text,
                    "it is not host:port");
    const int fd = socket(found->ai_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    const bool good = fd >= 0 && setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &one, sizeof one) == 0 &&
                      bind(fd, found->ai_addr, found->ai_addrlen) == 0 &&
                      listen(fd, LISTEN_QUEUE) == 0;
    const int error = errno;
    freeaddrinfo(found);
    if (good) {
        *out = fd;
        return CR_OK;
    }
    if (fd >= 0) close(fd);
    const enum cr_err err = error == EADDRINUSE      ? CR_ERR_BUSY
                            : error == EADDRNOTAVAIL ? CR_ERR_UNAVAILABLE
                                                     : CR_ERR_IO;
    return fail(failure, err, "cannot listen on", listen_text, strerror(error));
}

static bool start_daemon(struct cr_server *server, int fd)
{
    server->daemon = MHD_start_daemon(
        MHD_USE_EPOLL_INTERNAL_THREAD | MHD_ALLOW_SUSPEND_RESUME | MHD_USE_ERROR_LOG, 0, NULL, NULL,
        on_access, server, MHD_OPTION_EXTERNAL_LOGGER, on_log, NULL, MHD_OPTION_LISTEN_SOCKET, fd,
        MHD_OPTION_CONNECTION_LIMIT, (unsigned)server->clients.max + CONNECTIONS_SPARE,
        MHD_OPTION_CONNECTION_MEMORY_LIMIT, (size_t)CONNECTION_MEMORY,
        MHD_OPTION_CONNECTION_TIMEOUT, (unsigned)CONNECTION_TIMEOUT_S, MHD_OPTION_NOTIFY_COMPLETED,
        on_completed, server, MHD_OPTION_URI_LOG_CALLBACK, on_uri, server,
        MHD_OPTION_NOTIFY_CONNECTION, on_connection, server, MHD_OPTION_END);
    return server->daemon != NULL;
}

enum cr_err cr_server_open(struct cr_api *api, struct cr_server **out,
                           struct cr_store_failure *failure)
{
    int fd = -1;
    const enum cr_err err = open_socket(api->config.listen, &fd, failure);
    if (err != CR_OK) return err;
    struct cr_server *server = malloc(sizeof *server);
    if (!server) {
        close(fd);
        return fail(failure, CR_ERR_FULL, "cannot serve on", api->config.listen, "out of memory");
    }
    *server = (struct cr_server){.api = api, .clients.max = api->config.connections_max};
    if (start_daemon(server, fd)) {
        *out = server;
        return CR_OK;
    }
    close(fd);
    free(server);
    return fail(failure, CR_ERR_IO, "cannot serve on", api->config.listen, "libmicrohttpd refused");
}

int cr_server_socket(const struct cr_server *server)
{
    return MHD_get_daemon_info(server->daemon, MHD_DAEMON_INFO_LISTEN_FD)->listen_fd;
}

/* Woken requests get their answer before the connections close. */
void cr_server_close(struct cr_server *server)
{
    if (!server) return;
    const MHD_socket fd = MHD_quiesce_daemon(server->daemon);
    for (int i = 0; i < 10; i++) {
        const union MHD_DaemonInfo *info =
            MHD_get_daemon_info(server->daemon, MHD_DAEMON_INFO_CURRENT_CONNECTIONS);
        if (!info || info->num_connections == 0) break;
        usleep(10000);
    }
    MHD_stop_daemon(server->daemon);
    if (fd != MHD_INVALID_SOCKET) close(fd);
    free(server);
}
