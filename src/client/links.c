/* SPDX-License-Identifier: Apache-2.0 */
/* links.c: the connections to one node (docs/guides/clients.md). */
#include <errno.h>
#include <netdb.h>
#include <stdlib.h>
#include <string.h>

#include "client/pool.h"
#include "http/quic.h"
#include "http/tcp.h"
#include "http/tls.h"

#define MS            UINT64_C(1000)
#define SECOND        UINT64_C(1000000)
#define HEAD_START_US (100 * MS)     /* of HTTP/3 before TCP */
#define ONLY_TCP_US   (600 * SECOND) /* at most: a node that starts opens UDP a moment later */
#define DIAL_US       (4 * SECOND)   /* for all addresses of a node */
#define CROWDED_US    (200 * MS)
#define IDLE_US       (12 * SECOND) /* nodes close a connection after 15 s */
#define RESOLVED_US   (30 * SECOND)

enum {
    STREAMS_FIRST = 16,
    DIALS_MAX = 16, /* at a time, to a node that is known to answer */
};

struct cr_pool_link {
    struct cr_http_conn *conn;
    struct cr_pool_node *node;
    struct cr_pool_links *links; /* NULL: it is closing */
    TAILQ_ENTRY(cr_pool_link) entry, idle;
    uint32_t streams, seat;
    uint64_t since_us; /* it dials, or is idle */
    uint64_t pass;     /* of the pool, when it was dialled */
    bool is_up, has_served;
    char refusal[48]; /* of a proxy that opens no tunnel */
};

static void unlist(struct cr_pool_link *link)
{
    struct cr_pool *pool = link->node->pool;
    if (link->is_up && link->streams == 0) TAILQ_REMOVE(&pool->idle, link, idle);
    TAILQ_REMOVE(&link->links->list, link, entry);
}

static void enlist(struct cr_pool_link *link)
{
    struct cr_pool *pool = link->node->pool;
    link->since_us = pool->loop.now_us;
    if (link->is_up && link->streams == 0) TAILQ_INSERT_TAIL(&pool->idle, link, idle);
    if (link->conn->streams_free > 0)
        TAILQ_INSERT_HEAD(&link->links->list, link, entry);
    else
        TAILQ_INSERT_TAIL(&link->links->list, link, entry);
}

static void close_link(struct cr_pool_link *link)
{
    if (!link->links) return;
    unlist(link);
    link->links->count--;
    link->links->up -= link->is_up;
    link->links = NULL;
    link->node->pool->links_count--;
    link->conn->ops->close(link->conn);
}

static void close_links(struct cr_pool_links *links)
{
    while (links->count > 0)
        close_link(TAILQ_FIRST(&links->list));
}

/* Their owners may begin new attempts meanwhile, which stay. */
static void fail_waiting(struct cr_pool_node *node, enum cr_err err, const char *why)
{
    cr_pool_note(node, CR_STANDING_UNREACHABLE);
    node->resolved_us = 0;
    node->quic.dial_at_us = node->tcp.dial_at_us = 0;
    for (uint32_t count = node->waiting_count; count > 0 && node->waiting_count > 0; count--)
        cr_attempt_fail(TAILQ_FIRST(&node->waiting), err, why);
}

void cr_links_drop(struct cr_pool_node *node, const char *why)
{
    close_links(&node->quic);
    close_links(&node->tcp);
    while (!TAILQ_EMPTY(&node->sent))
        cr_attempt_fail(TAILQ_FIRST(&node->sent), CR_ERR_IO, why);
    fail_waiting(node, CR_ERR_UNAVAILABLE, why);
}

static void close_unused(struct cr_pool_links *links)
{
    for (struct cr_pool_link *link = TAILQ_FIRST(&links->list), *next; link; link = next) {
        next = TAILQ_NEXT(link, entry);
        if (!link->has_served && link->streams == 0) close_link(link);
    }
}

void cr_links_resume(struct cr_pool_node *node)
{
    if (node->probe.node) cr_attempt_cancel(&node->probe, false);
    close_unused(&node->quic);
    close_unused(&node->tcp);
}

void cr_links_renew(struct cr_pool_node *node)
{
    SSL_SESSION_free(node->tcp.ticket.session);
    node->tcp.ticket.session = NULL;
    for (struct cr_pool_link *link = TAILQ_FIRST(&node->tcp.list), *next; link; link = next) {
        next = TAILQ_NEXT(link, entry);
        if (link->streams == 0) close_link(link);
    }
}

static bool send_attempt(struct cr_pool_link *link, struct cr_attempt *attempt)
{
    if (!cr_attempt_send(attempt, link->conn)) return false;
    attempt->reply.seat = link->seat;
    /* It may have waited for other requests, which is not the node's time. */
    if (link->has_served && !attempt->reply.was_cut)
        attempt->begun_us = link->node->pool->loop.now_us;
    unlist(link);
    link->streams++;
    enlist(link);
    return true;
}

/* ---- which protocol ---- */

/* Over TCP a node could claim any seat. */
static bool may_use_tcp(const struct cr_pool_node *node)
{
    const struct cr_client_options *options = &node->pool->options;
    return options->transport != CR_TRANSPORT_HTTP3 &&
           (!options->agree || node->named_seat != CR_NO_SEAT);
}

/* HTTP/3 cannot pass it. */
static bool uses_proxy(const struct cr_pool_node *node)
{
    return node->proxy.is_used && may_use_tcp(node);
}

static bool may_use_quic(const struct cr_pool_node *node)
{
    if (!may_use_tcp(node)) return true;
    if (!node->pool->credentials.seats || node->pool->options.transport == CR_TRANSPORT_TCP)
        return false;
    if (node->proxy.is_used || node->url.path[0]) return false;
    if (node->url.is_https) return !cr_links_need_name(node);
    return !cr_address_is_loopback(&node->addresses.items[0].storage);
}

bool cr_links_need_name(const struct cr_pool_node *node)
{
    return node->url.is_https && node->token[0] && node->named_seat == CR_NO_SEAT;
}

static SSL *new_session(const struct cr_pool_node *node)
{
    SSL *tls = cr_http_tls_dial(node->pool->credentials.tls, node->url.host);
    if (!tls || !node->authority || SSL_set1_verify_cert_store(tls, node->authority) == 1)
        return tls;
    SSL_free(tls);
    return NULL;
}

static bool judge_key(struct cr_http_conn *conn, const uint8_t *key)
{
    struct cr_pool_link *link = conn->user;
    const struct cr_credentials *known = &link->node->pool->credentials;
    struct cr_pool_node *node = link->node;
    node->is_impostor = false;
    for (uint32_t seat = 0; seat < known->seats_count; seat++) {
        if (memcmp(known->seats[seat].key, key, CR_MLDSA65_KEY_BYTES) != 0) continue;
        node->is_impostor = link->seat != CR_NO_SEAT && link->seat != seat;
        if (node->is_impostor) continue;
        link->seat = seat;
        node->has_wrong_key = false;
        return true;
    }
    node->has_wrong_key = true;
    return false;
}

/* Goes on with the next address, then with the other protocol, and then gives up. */
static void fail_dial(struct cr_pool_node *node, struct cr_pool_links *links, enum cr_err err,
                      const char *why)
{
    const uint64_t now_us = node->pool->loop.now_us;
    const bool is_quic = links == &node->quic;
    const bool has_wrong_key = is_quic && err == CR_ERR_PERMISSION && node->has_wrong_key;
    if (has_wrong_key) why = CR_WRONG_KEY;
    cr_pool_wake(node->pool);
    if (links->count > 0) {
        links->dial_at_us = now_us + CROWDED_US;
        return;
    }
    links->address = *cr_address_after(&node->addresses, &links->address);
    if (++links->failures < node->addresses.count && err == CR_ERR_UNAVAILABLE) return;
    links->failures = 0;
    if (is_quic && err == CR_ERR_PERMISSION && !node->url.is_https) {
        close_links(&node->tcp); /* no certificate could clear an impostor there */
    } else if (is_quic && may_use_tcp(node)) {
        node->quic.rest_us = cr_min(cr_max(4 * node->quic.rest_us, 2 * SECOND), ONLY_TCP_US);
        node->quic.dial_at_us = now_us + node->quic.rest_us;
        node->tcp.dial_at_us = 0;
        return;
    } else if (node->quic.count > 0) {
        node->tcp.dial_at_us = now_us + DIAL_US;
        return;
    }
    char text[320];
    if (uses_proxy(node)) {
        (void)snprintf(text, sizeof text, "through the proxy %s: %s", node->proxy.url.authority,
                       why);
    } else {
        (void)snprintf(text, sizeof text, "%s%s",
                       is_quic && err == CR_ERR_UNAVAILABLE ? "HTTP/3 over UDP: " : "", why);
    }
    fail_waiting(node, has_wrong_key ? CR_ERR_UNTRUSTED : err, text);
}

/* ---- what connections call ---- */

static enum cr_err error_of(const struct cr_http_conn *conn)
{
    if (conn->end == CR_HTTP_END_UNTRUSTED) return CR_ERR_PERMISSION;
    if (conn->end == CR_HTTP_END_OLD_TLS) return CR_ERR_UNTRUSTED;
    if (conn->end == CR_HTTP_END_MALFORMED) return CR_ERR_MALFORMED;
    return conn->is_up ? CR_ERR_IO : CR_ERR_UNAVAILABLE;
}

static void on_up(struct cr_http_conn *conn)
{
    struct cr_pool_link *link = conn->user;
    struct cr_pool_node *node = link->node;
    if (node->quic.up == 0) {
        node->streams = STREAMS_FIRST;
        node->streams_us = node->pool->loop.now_us;
    }
    unlist(link);
    link->is_up = true;
    enlist(link);
    link->links->up++;
    link->links->failures = 0;
    link->links->rest_us = 0;
    node->pool->stats.handshakes += conn->tls != NULL;
    node->pool->stats.handshakes_resumed += conn->resumed;
    cr_pool_wake(node->pool);
}

static void on_down(struct cr_http_conn *conn)
{
    struct cr_pool_link *link = conn->user;
    struct cr_pool_node *node = link->node;
    struct cr_pool_links *links = link->links;
    close_link(link);
    /* The other connections of a server that is gone would not notice before they send. */
    if (links == &node->quic && conn->end == CR_HTTP_END_BROKEN) close_links(links);
    if (links && (!link->is_up || (!link->has_served && node->waiting_count > 0)))
        fail_dial(node, links, link->is_up || conn->tls ? error_of(conn) : CR_ERR_UNAVAILABLE,
                  link->refusal[0] ? link->refusal : conn->why);
    cr_pool_wake(node->pool);
    free(link);
}

static void on_closed(struct cr_http_stream *stream)
{
    struct cr_pool_link *link = stream->conn->user;
    struct cr_attempt *attempt = stream->user;
    const enum cr_err err = error_of(stream->conn);
    if (link->links) {
        unlist(link);
        link->streams--;
        enlist(link);
    }
    if (link->node->waiting_count > 0) cr_pool_wake(link->node->pool);
    if (!attempt || attempt->is_complete) {
        link->has_served = true;
        if (attempt) cr_attempt_complete(attempt);
    } else if ((link->has_served || link->pass < attempt->pass) && err == CR_ERR_IO &&
               attempt->reply.status == 0 && !attempt->reply.was_cut) {
        cr_attempt_repeat(attempt); /* the node may just have closed an idle connection */
    } else {
        cr_attempt_fail(attempt, err,
                        stream->conn->end ? stream->conn->why : "the request was reset");
    }
}

static const struct cr_http_events events = {.up = on_up,
                                             .down = on_down,
                                             .head = cr_attempt_on_head,
                                             .data = cr_attempt_on_data,
                                             .end = cr_attempt_on_end,
                                             .closed = on_closed};

/* ---- a tunnel through a proxy. The link is not up before its TLS is ---- */

static void ask_for_tunnel(struct cr_http_conn *conn)
{
    const struct cr_pool_node *node = ((struct cr_pool_link *)conn->user)->node;
    const struct cr_http_field field = {"Proxy-Authorization", node->proxy.authorization};
    const struct cr_http_message message = {.method = "CONNECT",
                                            .authority = node->url.authority,
                                            .path = node->url.authority,
                                            .fields = &field,
                                            .fields_count = field.value[0] != 0};
    if (!conn->ops->request(conn, &message)) conn->ops->close(conn);
}

static void enter_tunnel(struct cr_http_stream *stream)
{
    struct cr_http_conn *conn = stream->conn;
    struct cr_pool_link *link = conn->user;
    struct cr_pool_node *node = link->node;
    const char *status = conn->end ? NULL : cr_http_head_find(&stream->head, ":status");
    if (!status) return;
    SSL *tls = status[0] == '2' ? new_session(node) : NULL;
    if (!tls) {
        (void)snprintf(link->refusal, sizeof link->refusal, "it answers %s to CONNECT", status);
        conn->ops->close(conn);
        return;
    }
    conn->events = &events;
    cr_http_tcp_start_tls(conn, tls, &node->tcp.ticket);
}

static void ignore(struct cr_http_stream *stream)
{
    (void)stream;
}

static const struct cr_http_events tunnel_events = {
    .up = ask_for_tunnel, .down = on_down, .head = ignore, .end = ignore, .closed = enter_tunnel};

/* ---- dialling ---- */

/* False: not yet, or the attempts have failed. Old addresses serve while the name server does
 * not. */
static bool resolve(struct cr_pool_node *node)
{
    const uint64_t now_us = node->pool->loop.now_us;
    struct cr_addresses found;
    if (node->resolved_us > 0 && now_us < node->resolved_us + RESOLVED_US) return true;
    const char *name = uses_proxy(node) ? node->proxy.url.authority : node->url.authority;
    cr_address_parse(name, AF_UNSPEC, &found);
    if (found.count == 0 && !node->lookup) node->lookup = cr_lookup_start(name, AF_UNSPEC);
    if (node->lookup) {
        if (!cr_lookup_answer(node->lookup)) return node->addresses.count > 0;
        found = *cr_lookup_answer(node->lookup);
        cr_lookup_end(node->lookup);
        node->lookup = NULL;
        for (struct cr_attempt *a = TAILQ_FIRST(&node->waiting); a; a = TAILQ_NEXT(a, entry))
            if (node->addresses.count == 0) cr_attempt_start_timeout(a);
    }
    node->resolved_us = now_us;
    if (found.count > 0) node->addresses = found;
    if (node->addresses.count > 0) return true;
    char text[160];
    (void)snprintf(text, sizeof text, "%s%s", uses_proxy(node) ? "the proxy of HTTPS_PROXY: " : "",
                   gai_strerror(found.error));
    fail_waiting(node, CR_ERR_UNAVAILABLE, text);
    return false;
}

static struct cr_http_conn *new_connection(struct cr_pool_node *node, struct cr_pool_links *links)
{
    struct cr_pool *pool = node->pool;
    const struct sockaddr_storage *to = &links->address.storage;
    if (!cr_address_is_in(&node->addresses, &links->address))
        links->address = node->addresses.items[0];
    if (links == &node->quic)
        return cr_http_quic_dial(&pool->loop, to, &pool->credentials.quic, &links->ticket,
                                 judge_key);
    if (uses_proxy(node)) return cr_http_tcp_dial(&pool->loop, to, NULL, NULL);
    SSL *tls = node->url.is_https ? new_session(node) : NULL;
    return node->url.is_https && !tls ? NULL
                                      : cr_http_tcp_dial(&pool->loop, to, tls, &links->ticket);
}

/* A node's first connection may exceed the limit: else hanging nodes could hold all places. */
static bool dial(struct cr_pool_node *node, struct cr_pool_links *links)
{
    struct cr_pool *pool = node->pool;
    if (pool->loop.now_us < links->dial_at_us) return false;
    while (pool->links_count >= pool->options.connections_max && !TAILQ_EMPTY(&pool->idle))
        close_link(TAILQ_FIRST(&pool->idle));
    if (pool->links_count >= pool->options.connections_max && links->count > 0) return false;
    struct cr_pool_link *link = malloc(sizeof *link);
    struct cr_http_conn *conn = link ? new_connection(node, links) : NULL;
    if (!conn) {
        fail_dial(node, links, CR_ERR_UNAVAILABLE, strerror(errno));
        free(link);
        return false;
    }
    *link = (struct cr_pool_link){
        .conn = conn, .node = node, .links = links, .pass = pool->pass, .seat = node->named_seat};
    conn->events = uses_proxy(node) ? &tunnel_events : &events;
    conn->user = link;
    links->count++;
    pool->links_count++;
    enlist(link);
    return true;
}

static void grow_quic(struct cr_pool_node *node)
{
    const uint64_t now_us = node->pool->loop.now_us;
    if (4 * node->open < 3 * node->quic.count * cr_attempts_per_link(node))
        node->crowded_us = 0;
    else if (node->crowded_us == 0)
        node->crowded_us = now_us;
    if (node->crowded_us > 0 && now_us >= node->crowded_us + CROWDED_US &&
        node->quic.count < node->pool->options.http3_per_node && dial(node, &node->quic))
        node->crowded_us = 0;
}

/* A connection has one request at a time, so each that waits gets one. */
static void grow_tcp(struct cr_pool_node *node)
{
    struct cr_pool_links *tcp = &node->tcp;
    const uint32_t max = node->pool->options.tcp_per_node + (node->probe.node != NULL);
    const uint32_t wanted = (uint32_t)cr_min(node->waiting_count, tcp->up > 0 ? DIALS_MAX : 1);
    while (tcp->count - tcp->up < wanted && tcp->count < max && dial(node, tcp))
        continue;
}

static void end_slow_dials(struct cr_pool_node *node, struct cr_pool_links *links)
{
    const uint64_t patience_us = cr_max(DIAL_US / cr_max(node->addresses.count, 1), SECOND);
    struct cr_pool_link *link = links->count > links->up ? TAILQ_FIRST(&links->list) : NULL;
    while (link && (link->is_up || node->pool->loop.now_us < link->since_us + patience_us))
        link = TAILQ_NEXT(link, entry);
    if (!link) return;
    close_link(link);
    fail_dial(node, links, CR_ERR_UNAVAILABLE, strerror(ETIMEDOUT));
}

struct cr_pool_link *cr_links_acquire(struct cr_pool_node *node)
{
    struct cr_pool_link *link = TAILQ_FIRST(&node->tcp.list);
    if (node->quic.up == 0) return link && link->conn->streams_free > 0 ? link : NULL;
    const uint32_t max =
        TAILQ_FIRST(&node->waiting) == &node->probe ? UINT32_MAX : cr_attempts_per_link(node);
    link = TAILQ_FIRST(&node->quic.list);
    while (link && (link->conn->streams_free == 0 || link->streams >= max))
        link = TAILQ_NEXT(link, entry);
    return link;
}

/* Requests that wait at the node leave an eighth of the places to the others. NULL: none may go. */
static struct cr_attempt *next_to_send(const struct cr_pool_node *node)
{
    const uint32_t places = node->quic.up > 0 ? node->quic.up * cr_attempts_per_link(node)
                                              : node->pool->options.tcp_per_node;
    struct cr_attempt *attempt = TAILQ_FIRST(&node->waiting);
    if (node->held < places - places / 8) return attempt;
    if (node->prompt == 0) return NULL;
    while (attempt->request.wait_seconds > 0)
        attempt = TAILQ_NEXT(attempt, entry);
    return attempt;
}

void cr_links_work(struct cr_pool_node *node)
{
    struct cr_pool *pool = node->pool;
    struct cr_pool_link *link;
    while ((link = TAILQ_FIRST(&pool->idle)) != NULL &&
           link->since_us + IDLE_US <= pool->loop.now_us)
        close_link(link);
    end_slow_dials(node, &node->quic);
    end_slow_dials(node, &node->tcp);
    if (node->waiting_count > 0 && !resolve(node)) return;
    if (node->waiting_count > 0 && node->quic.count == 0 && may_use_quic(node) &&
        dial(node, &node->quic) && node->quic.failures == 0)
        node->tcp.dial_at_us = pool->loop.now_us + HEAD_START_US;
    while (node->waiting_count > 0 && (link = cr_links_acquire(node)) != NULL) {
        struct cr_attempt *attempt = next_to_send(node);
        if (!attempt || !send_attempt(link, attempt)) break;
    }
    if (node->quic.up > 0)
        grow_quic(node);
    else if (may_use_tcp(node))
        grow_tcp(node);
}
