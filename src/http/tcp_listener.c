/* SPDX-License-Identifier: Apache-2.0 */
#include "http/tcp_listener.h"

#include <errno.h>
#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "http/tcp.h"

enum {
    LISTEN_QUEUE = 4096,
    ACCEPTS_PER_TURN = 16,
    PAUSE_US = 100 * 1000, /* when memory or descriptors are out */
};

struct cr_http_tcp_listener {
    struct cr_http_tcp_config config;
    struct cr_watch watch;
    struct cr_timer pause;
    struct cr_http_handshakes handshakes;
};

static void pause_accepting(struct cr_http_tcp_listener *listener)
{
    struct cr_loop *loop = listener->config.loop;
    cr_watch_stop(loop, &listener->watch);
    cr_timer_set(loop, &listener->pause, loop->now_us + PAUSE_US);
}

static void begin_accepting(void *context)
{
    struct cr_http_tcp_listener *listener = context;
    if (!cr_watch_set(listener->config.loop, &listener->watch, EPOLLIN)) pause_accepting(listener);
}

static bool accept_connection(struct cr_http_tcp_listener *listener)
{
    const struct cr_http_tcp_config *config = &listener->config;
    struct sockaddr_storage peer = {0};
    socklen_t bytes = sizeof peer;
    const int fd =
        accept4(listener->watch.fd, (struct sockaddr *)&peer, &bytes, SOCK_CLOEXEC | SOCK_NONBLOCK);
    if (fd < 0) {
        if (errno == EMFILE || errno == ENFILE || errno == ENOBUFS || errno == ENOMEM)
            pause_accepting(listener);
        return false;
    }
    struct ssl_st *tls = config->new_session ? config->new_session(config->context) : NULL;
    if (config->new_session && !tls) {
        close(fd);
        return false;
    }
    struct cr_http_conn *conn = cr_http_tcp_accept(&listener->handshakes, fd, tls);
    if (!conn) return false;
    conn->peer = peer;
    cr_http_server_adopt(config->server, conn);
    return true;
}

/* A full server takes one in a turn, so that it reads each connection before it can evict it. */
static void on_ready(void *context, uint32_t events)
{
    struct cr_http_tcp_listener *listener = context;
    (void)events;
    for (uint32_t i = 0; i < ACCEPTS_PER_TURN; i++)
        if (!accept_connection(listener) || cr_http_server_is_full(listener->config.server)) return;
}

static enum cr_err fail(char why[200], enum cr_err err, const char *what, const char *address,
                        const char *reason)
{
    (void)snprintf(why, 200, "%s '%.80s': %s", what, address, reason);
    return err;
}

static bool split(const char *listen, char host[96], char port[8])
{
    const char *colon = strrchr(listen, ':');
    if (!colon || strlen(colon + 1) == 0 || strlen(colon + 1) > 5) return false;
    if (strtoul(colon + 1, NULL, 10) > UINT16_MAX) return false;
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

enum cr_err cr_http_listen_address(const char *text, struct sockaddr_storage *out, char why[200])
{
    const struct addrinfo hints = {.ai_socktype = SOCK_STREAM,
                                   .ai_flags = AI_PASSIVE | AI_NUMERICSERV};
    struct addrinfo *found = NULL;
    char host[96], port[8];
    const int unknown =
        split(text, host, port) ? getaddrinfo(host, port, &hints, &found) : EAI_NONAME;
    if (unknown == EAI_AGAIN)
        return fail(why, CR_ERR_UNAVAILABLE, "cannot resolve", text, gai_strerror(unknown));
    if (unknown != 0)
        return fail(why, CR_ERR_CONFIG, "cannot understand the address", text,
                    "it is not host:port");
    memset(out, 0, sizeof *out);
    memcpy(out, found->ai_addr, found->ai_addrlen);
    freeaddrinfo(found);
    return CR_OK;
}

enum cr_err cr_http_tcp_listen(const struct cr_http_tcp_config *config,
                               struct cr_http_tcp_listener **out, char why[200])
{
    const int one = 1;
    struct sockaddr_storage address;
    enum cr_err err = cr_http_listen_address(config->address, &address, why);
    if (err != CR_OK) return err;
    const int fd = socket(address.ss_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    const bool listens =
        fd >= 0 && setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &one, sizeof one) == 0 &&
        bind(fd, (struct sockaddr *)&address, sizeof address) == 0 && listen(fd, LISTEN_QUEUE) == 0;
    struct cr_http_tcp_listener *listener = listens ? malloc(sizeof *listener) : NULL;
    if (!listener) {
        const int error = errno;
        if (fd >= 0) close(fd);
        err = error == EADDRINUSE      ? CR_ERR_BUSY
              : error == EADDRNOTAVAIL ? CR_ERR_UNAVAILABLE
                                       : CR_ERR_IO;
        return fail(why, err, "cannot listen on", config->address, strerror(error));
    }
    *listener = (struct cr_http_tcp_listener){
        .config = *config,
        .watch = {.fd = fd, .ready = on_ready, .context = listener},
        .pause = {.fire = begin_accepting, .context = listener},
    };
    cr_http_handshakes_init(&listener->handshakes, config->loop);
    begin_accepting(listener);
    *out = listener;
    return CR_OK;
}

struct sockaddr_storage cr_http_tcp_address(const struct cr_http_tcp_listener *listener)
{
    struct sockaddr_storage address = {0};
    socklen_t bytes = sizeof address;
    CR_ASSERT(getsockname(listener->watch.fd, (struct sockaddr *)&address, &bytes) == 0);
    return address;
}

void cr_http_tcp_listener_close(struct cr_http_tcp_listener *listener)
{
    if (!listener) return;
    CR_ASSERT(TAILQ_EMPTY(&listener->handshakes.waiting));
    cr_watch_stop(listener->config.loop, &listener->watch);
    cr_timer_stop(listener->config.loop, &listener->pause);
    close(listener->watch.fd);
    free(listener);
}
