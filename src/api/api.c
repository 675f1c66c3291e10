/* SPDX-License-Identifier: Apache-2.0 */
/* api.c: opens and closes the HTTP server, with its limits. */
#include <arpa/inet.h>
#include <errno.h>
#include <netdb.h>
#include <poll.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "api/request.h"

enum {
    CONNECTION_MEMORY = 32 * 1024, /* a request's header lines, plus a copy of its cookies */
    CONNECTION_TIMEOUT_S = 15,
    LISTEN_QUEUE = 1024,
    /* Headroom above the limit while excess connections close. The server accepts 10 at a time. */
    CONNECTIONS_SPARE = 32,
};

static void wake(void *context)
{
    struct cr_request *request = context;
    MHD_resume_connection(request->connection);
}

/* Polls the socket, because the server does not watch suspended connections. */
static bool has_left(void *context)
{
    const struct cr_request *request = context;
    struct pollfd connection = {.fd = request->fd, .events = POLLRDHUP};
    return poll(&connection, 1, 0) > 0;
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

static enum cr_err start_daemon(struct cr_api *api, int fd, struct cr_store_failure *failure)
{
    api->daemon = MHD_start_daemon(
        MHD_USE_EPOLL_INTERNAL_THREAD | MHD_ALLOW_SUSPEND_RESUME | MHD_USE_ERROR_LOG, 0, NULL, NULL,
        cr_on_access, api, MHD_OPTION_EXTERNAL_LOGGER, on_log, NULL, MHD_OPTION_LISTEN_SOCKET, fd,
        MHD_OPTION_CONNECTION_LIMIT, (unsigned)api->config.connections_max + CONNECTIONS_SPARE,
        MHD_OPTION_CONNECTION_MEMORY_LIMIT, (size_t)CONNECTION_MEMORY,
        MHD_OPTION_CONNECTION_TIMEOUT, (unsigned)CONNECTION_TIMEOUT_S, MHD_OPTION_NOTIFY_COMPLETED,
        cr_on_completed, NULL, MHD_OPTION_URI_LOG_CALLBACK, cr_on_uri, api,
        MHD_OPTION_NOTIFY_CONNECTION, cr_on_connection, api, MHD_OPTION_END);
    if (api->daemon) return CR_OK;
    close(fd);
    return fail(failure, CR_ERR_IO, "cannot serve on", api->config.listen, "libmicrohttpd refused");
}

enum cr_err cr_api_open(const struct cr_api_config *config, struct cr_api **out,
                        struct cr_store_failure *failure)
{
    int fd = -1;
    enum cr_err err = open_socket(config->listen, &fd, failure);
    if (err != CR_OK) return err;
    struct cr_api *api = calloc(1, sizeof *api);
    if (!api) {
        close(fd);
        return fail(failure, CR_ERR_FULL, "cannot serve on", config->listen, "out of memory");
    }
    cr_answers_init();
    api->config = *config;
    pthread_mutex_init(&api->lock, NULL);
    api->clients.max = config->connections_max;
    api->waiters = cr_waiters_new(wake, has_left);
    api->work = cr_work_start(cr_request_work);
    err = cr_state_reader_open(config->backend.state, &api->reader);
    if (err == CR_OK && api->waiters && api->work)
        err = start_daemon(api, fd, failure);
    else {
        close(fd);
        err = fail(failure, CR_ERR_FULL, "cannot serve on", config->listen, "out of memory");
    }
    if (err != CR_OK) {
        cr_api_close(api);
        return err;
    }
    *out = api;
    return CR_OK;
}

void cr_api_close(struct cr_api *api)
{
    if (!api) return;
    atomic_store_explicit(&api->stopping, true, memory_order_relaxed);
    if (api->waiters) cr_waiters_stop(api->waiters);
    cr_work_stop(api->work);
    if (api->daemon) {
        /* Woken requests get their answer before the connections close. */
        const MHD_socket fd = MHD_quiesce_daemon(api->daemon);
        for (int i = 0; i < 50; i++) {
            const union MHD_DaemonInfo *info =
                MHD_get_daemon_info(api->daemon, MHD_DAEMON_INFO_CURRENT_CONNECTIONS);
            if (!info || info->num_connections == 0 || i >= 10) break;
            usleep(10000);
        }
        MHD_stop_daemon(api->daemon);
        if (fd != MHD_INVALID_SOCKET) close(fd);
    }
    cr_work_free(api->work);
    cr_waiters_free(api->waiters);
    cr_state_reader_close(api->reader);
    pthread_mutex_destroy(&api->lock);
    free(api);
}

void cr_api_final(struct cr_api *api, const struct cr_api_result *results, uint32_t count)
{
    cr_waiters_final(api->waiters, results, count);
}
