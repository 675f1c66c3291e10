/* SPDX-License-Identifier: Apache-2.0 */
#include "http/tcp.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "http/h1.h"
#include "http/tls.h"
#include "os/clock.h"

enum {
    READ_BYTES = 64 * 1024,
    READS_PER_TURN = 8,
    HANDSHAKE_SHARE = 4,
    HANDSHAKE_BURST_US = 50 * 1000,
};

struct cr_tcp {
    struct cr_h1 h1; /* first, so that its `conn` is this structure */
    struct cr_loop *loop;
    struct cr_watch watch;
    struct cr_timer timer;
    enum {
        CONNECTING,
        HANDSHAKE, /* waits for the peer */
        IN_LINE,   /* waits for its turn in `handshakes` */
        OPEN,
        DRAINING, /* reads until the client closes: a reset could destroy our last answer */
    } phase;
    uint32_t muted; /* events that have come too early, and wait for the next stream */
    char *rest;     /* pipelined requests that were read with the last one */
    size_t rest_at, rest_count;
    struct cr_http_ticket *ticket; /* NULL once it is renewed */
    struct cr_http_handshakes *handshakes;
    TAILQ_ENTRY(cr_tcp) line;
    uint32_t host;
};

static bool is_paused(const struct cr_tcp *tcp)
{
    return tcp->loop->now_us < tcp->h1.conn.pause_until_us;
}

static void flush(struct cr_tcp *tcp)
{
    if (is_paused(tcp)) return;
    const bool was_blocked = tcp->phase == OPEN && (tcp->watch.events & EPOLLOUT);
    if (cr_socket_flush(&tcp->h1.socket) && was_blocked) tcp->h1.conn.heard_us = tcp->loop->now_us;
}

/* ---- before the first stream ---- */

static void shake_hands(struct cr_tcp *tcp)
{
    struct cr_http_conn *conn = &tcp->h1.conn;
    tcp->phase = HANDSHAKE;
    if (conn->end || !cr_socket_handshake(&tcp->h1.socket)) return;
    tcp->phase = OPEN;
    conn->is_up = true;
    conn->heard_us = tcp->loop->now_us;
    cr_h1_next_stream(&tcp->h1);
    conn->events->up(conn);
}

static void end_connecting(struct cr_tcp *tcp)
{
    int error = 0;
    socklen_t bytes = sizeof error;
    if (getsockopt(tcp->watch.fd, SOL_SOCKET, SO_ERROR, &error, &bytes) != 0) error = errno;
    if (error != 0) cr_socket_fail(&tcp->h1.socket, CR_HTTP_END_UNREACHABLE, strerror(error));
    shake_hands(tcp);
}

static void plan_handshakes(struct cr_http_handshakes *all, uint64_t earliest_us)
{
    const uint64_t at_us =
        cr_max(all->spent_us, earliest_us + HANDSHAKE_BURST_US) - HANDSHAKE_BURST_US;
    if (TAILQ_EMPTY(&all->waiting))
        cr_timer_stop(all->loop, &all->timer);
    else
        cr_timer_set(all->loop, &all->timer, at_us);
}

static void join_line(struct cr_tcp *tcp)
{
    tcp->phase = IN_LINE;
    tcp->host = cr_http_host_of(&tcp->h1.conn.peer);
    if (SSL_in_before(tcp->h1.conn.tls))
        TAILQ_INSERT_TAIL(&tcp->handshakes->waiting, tcp, line);
    else
        TAILQ_INSERT_HEAD(&tcp->handshakes->waiting, tcp, line);
    plan_handshakes(tcp->handshakes, CR_TIMER_SOON);
}

/* ---- streams ---- */

static void parse(struct cr_tcp *tcp, const char *bytes, size_t count)
{
    struct cr_h1 *h1 = &tcp->h1;
    const size_t used = cr_h1_parse(h1, bytes, count);
    h1->conn.heard_us = tcp->loop->now_us;
    if (used == count) return;
    tcp->rest = h1->is_server ? malloc(count - used) : NULL;
    tcp->rest_at = 0;
    tcp->rest_count = count - used;
    if (tcp->rest)
        memcpy(tcp->rest, bytes + used, tcp->rest_count);
    else
        h1->now.is_last = true;
}

static void parse_rest(struct cr_tcp *tcp)
{
    tcp->rest_at += cr_h1_parse(&tcp->h1, tcp->rest + tcp->rest_at, tcp->rest_count - tcp->rest_at);
    if (tcp->rest_at < tcp->rest_count) return;
    free(tcp->rest);
    tcp->rest = NULL;
}

/* A server reads nothing while it has something to send, which bounds both. */
static bool may_read(const struct cr_tcp *tcp)
{
    const struct cr_h1 *h1 = &tcp->h1;
    return !h1->conn.end && !h1->now.received && !(h1->is_server && h1->socket.out);
}

static void receive(struct cr_tcp *tcp)
{
    char bytes[READ_BYTES] __attribute__((uninitialized));
    if (tcp->rest) parse_rest(tcp);
    for (uint32_t i = 0; i < READS_PER_TURN && may_read(tcp); i++) {
        const size_t count = cr_socket_read(&tcp->h1.socket, bytes, sizeof bytes);
        if (tcp->h1.socket.at_end) cr_h1_parse_end(&tcp->h1);
        if (count == 0) return;
        parse(tcp, bytes, count);
    }
}

static void mute(struct cr_tcp *tcp, uint32_t events)
{
    struct cr_h1 *h1 = &tcp->h1;
    tcp->muted |= events & (EPOLLIN | EPOLLRDHUP);
    if (events & (EPOLLERR | EPOLLHUP))
        cr_socket_fail(&h1->socket, CR_HTTP_END_BROKEN, "the connection was reset");
    else if ((events & EPOLLRDHUP) && h1->now.received && (!h1->now.queued || h1->now.is_endless))
        h1->conn.events->left(h1->stream);
}

static void close_complete_stream(struct cr_tcp *tcp)
{
    struct cr_h1 *h1 = &tcp->h1;
    if (!h1->now.received || !h1->now.queued || (h1->is_server && h1->socket.out)) return;
    if (h1->now.is_endless) {
        const bool is_due = h1->now.is_draining && !h1->conn.end;
        h1->now.is_draining = false;
        if (is_due) h1->conn.events->drained(h1->stream);
        return;
    }
    /* Tickets come after the handshake, and before the first answer. */
    if (tcp->ticket) cr_http_ticket_renew(tcp->ticket, h1->conn.tls);
    tcp->ticket = NULL;
    if (h1->conn.end) return;
    if (h1->is_server && h1->now.is_last) {
        tcp->phase = DRAINING;
        cr_socket_queue_end(&h1->socket);
        flush(tcp);
        (void)shutdown(tcp->watch.fd, SHUT_WR);
    } else if (h1->now.is_last || h1->socket.out) {
        cr_socket_fail(&h1->socket, CR_HTTP_END_CLOSED, "the connection was closed");
    }
    cr_h1_next_stream(h1);
}

static void drain(struct cr_tcp *tcp)
{
    char bytes[READ_BYTES] __attribute__((uninitialized));
    const ssize_t count = recv(tcp->watch.fd, bytes, sizeof bytes, 0);
    if (count == 0 || (count < 0 && errno != EAGAIN))
        cr_socket_fail(&tcp->h1.socket, CR_HTTP_END_CLOSED, "the connection was closed");
}

/* ---- what the loop calls ---- */

static void free_connection(struct cr_tcp *tcp)
{
    if (tcp->phase == IN_LINE) {
        TAILQ_REMOVE(&tcp->handshakes->waiting, tcp, line);
        plan_handshakes(tcp->handshakes, tcp->loop->now_us + 1);
    }
    cr_h1_next_stream(&tcp->h1);
    tcp->h1.conn.events->down(&tcp->h1.conn);
    cr_watch_stop(tcp->loop, &tcp->watch);
    cr_timer_stop(tcp->loop, &tcp->timer);
    cr_socket_close(&tcp->h1.socket);
    free(tcp->rest);
    free(tcp);
}

static uint32_t wanted_events(struct cr_tcp *tcp)
{
    if (tcp->phase == CONNECTING) return EPOLLOUT;
    if (tcp->phase == IN_LINE) return EPOLLRDHUP;
    if (may_read(tcp)) tcp->muted = 0;
    /* A pipelined request is served in the next turn in which its answer can be sent. */
    const bool writes = (tcp->h1.socket.out && !is_paused(tcp)) ||
                        (tcp->phase == OPEN && tcp->rest && may_read(tcp));
    return (EPOLLERR | EPOLLIN | EPOLLRDHUP | (writes ? EPOLLOUT : 0U)) & ~tcp->muted;
}

/* Follows each event and each operation. */
static void settle(void *context)
{
    struct cr_tcp *tcp = context;
    cr_timer_stop(tcp->loop, &tcp->timer);
    flush(tcp);
    close_complete_stream(tcp);
    if (!tcp->h1.is_server) flush(tcp); /* its next request */
    if (!tcp->h1.conn.end && !cr_watch_set(tcp->loop, &tcp->watch, wanted_events(tcp)))
        cr_socket_fail(&tcp->h1.socket, CR_HTTP_END_BROKEN, "out of memory");
    if (tcp->h1.conn.end)
        free_connection(tcp);
    else if (is_paused(tcp))
        cr_timer_set(tcp->loop, &tcp->timer, tcp->h1.conn.pause_until_us);
}

static void on_ready(void *context, uint32_t events)
{
    struct cr_tcp *tcp = context;
    if (tcp->h1.conn.end) return; /* its timer is due */
    switch (tcp->phase) {
    case CONNECTING: end_connecting(tcp); break;
    case HANDSHAKE:
        if (tcp->h1.is_server)
            join_line(tcp);
        else
            shake_hands(tcp);
        break;
    case IN_LINE: cr_socket_fail(&tcp->h1.socket, CR_HTTP_END_BROKEN, "the client has left"); break;
    case OPEN:
        if (may_read(tcp))
            receive(tcp);
        else
            mute(tcp, events);
        break;
    case DRAINING: drain(tcp); break;
    }
    settle(tcp);
}

static void on_timer(void *context)
{
    struct cr_tcp *tcp = context;
    if (tcp->phase == HANDSHAKE && !tcp->h1.conn.tls) { /* just accepted */
        shake_hands(tcp);
        receive(tcp);
    }
    settle(tcp);
}

static void on_turn(void *context)
{
    struct cr_http_handshakes *all = context;
    struct cr_tcp *tcp = TAILQ_FIRST(&all->waiting);
    const uint64_t begin_us = cr_clock_us(CLOCK_THREAD_CPUTIME_ID);
    for (struct cr_tcp *other = tcp; other; other = TAILQ_NEXT(other, line))
        if (all->served_us[other->host] < all->served_us[tcp->host]) tcp = other;
    all->served_us[tcp->host] = all->loop->now_us;
    TAILQ_REMOVE(&all->waiting, tcp, line);
    shake_hands(tcp);
    settle(tcp);
    all->spent_us = cr_max(all->spent_us, all->loop->now_us) +
                    HANDSHAKE_SHARE * (cr_clock_us(CLOCK_THREAD_CPUTIME_ID) - begin_us);
    plan_handshakes(all, all->loop->now_us + 1);
}

/* ---- operations ---- */

static struct cr_h1 *wake(struct cr_http_conn *conn)
{
    struct cr_tcp *tcp = (struct cr_tcp *)conn;
    cr_timer_set(tcp->loop, &tcp->timer, CR_TIMER_SOON);
    return &tcp->h1;
}

static struct cr_http_stream *send_request(struct cr_http_conn *conn,
                                           const struct cr_http_message *message)
{
    if (conn->streams_free == 0) return NULL;
    struct cr_h1 *h1 = wake(conn);
    cr_h1_queue(h1, message);
    return h1->stream;
}

static void send_answer(struct cr_http_stream *stream, const struct cr_http_message *message)
{
    cr_h1_queue(wake(stream->conn), message);
}

static void send_more(struct cr_http_stream *stream, const void *bytes, size_t count)
{
    struct cr_h1 *h1 = wake(stream->conn);
    h1->now.is_draining = true;
    cr_socket_queue(&h1->socket, bytes, count);
}

static void close_connection(struct cr_http_conn *conn)
{
    conn->streams_free = 0;
    cr_socket_fail(&wake(conn)->socket, CR_HTTP_END_CLOSED, "we have closed the connection");
}

/* A client that has its whole answer keeps the connection. */
static void cancel_stream(struct cr_http_stream *stream)
{
    const struct cr_h1 *h1 = wake(stream->conn);
    if (stream == h1->stream && (h1->is_server || !h1->now.received))
        close_connection(stream->conn);
}

static const struct cr_http_conn_ops ops = {.request = send_request,
                                            .answer = send_answer,
                                            .more = send_more,
                                            .cancel = cancel_stream,
                                            .close = close_connection};

static struct cr_tcp *new_connection(struct cr_loop *loop, int fd, SSL *tls, bool is_server)
{
    struct cr_tcp *tcp = fd >= 0 ? malloc(sizeof *tcp) : NULL;
    if (!tcp) {
        SSL_free(tls);
        if (fd >= 0) close(fd);
        return NULL;
    }
    *tcp = (struct cr_tcp){
        .h1.conn = {.ops = &ops,
                    .protocol = tls ? CR_HTTP_TLS : CR_HTTP_PLAIN,
                    .tls = tls,
                    .heard_us = cr_now_us()},
        .h1.socket = {.conn = &tcp->h1.conn, .fd = fd},
        .h1.is_server = is_server,
        .loop = loop,
        .watch = {.fd = fd, .ready = on_ready, .context = tcp},
        .timer = {.fire = on_timer, .context = tcp},
        .phase = is_server ? HANDSHAKE : CONNECTING,
    };
    cr_socket_open(&wake(&tcp->h1.conn)->socket, is_server);
    return tcp;
}

struct cr_http_conn *cr_http_tcp_dial(struct cr_loop *loop, const struct sockaddr_storage *to,
                                      SSL *tls, struct cr_http_ticket *ticket)
{
    const int fd = socket(to->ss_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    struct cr_tcp *tcp = new_connection(loop, fd, tls, false);
    if (!tcp) return NULL;
    tcp->h1.conn.peer = *to;
    tcp->ticket = tls ? ticket : NULL;
    if (tcp->ticket) cr_http_ticket_offer(ticket, tls);
    if (connect(fd, (const struct sockaddr *)to, sizeof *to) != 0 && errno != EINPROGRESS)
        cr_socket_fail(&tcp->h1.socket, CR_HTTP_END_UNREACHABLE, strerror(errno));
    return &tcp->h1.conn;
}

void cr_http_tcp_start_tls(struct cr_http_conn *conn, SSL *tls, struct cr_http_ticket *ticket)
{
    struct cr_tcp *tcp = (struct cr_tcp *)conn;
    CR_ASSERT(conn->protocol == CR_HTTP_PLAIN && !tcp->h1.is_server);
    conn->protocol = CR_HTTP_TLS;
    conn->tls = tls;
    conn->is_up = false;
    conn->streams_free = 0;
    tcp->phase = CONNECTING;
    tcp->ticket = ticket;
    cr_http_ticket_offer(ticket, tls);
    cr_socket_open(&wake(conn)->socket, false);
}

struct cr_http_conn *cr_http_tcp_accept(struct cr_http_handshakes *handshakes, int fd, SSL *tls)
{
    struct cr_tcp *tcp = new_connection(handshakes->loop, fd, tls, true);
    if (!tcp) return NULL;
    tcp->handshakes = handshakes;
    return &tcp->h1.conn;
}

void cr_http_handshakes_init(struct cr_http_handshakes *handshakes, struct cr_loop *loop)
{
    *handshakes = (struct cr_http_handshakes){.loop = loop,
                                              .timer = {.fire = on_turn, .context = handshakes}};
    TAILQ_INIT(&handshakes->waiting);
}
