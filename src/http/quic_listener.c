/* SPDX-License-Identifier: Apache-2.0 */
/* quic_listener.c: every client first proves its address, by a Retry or by a token of an earlier
 * connection, so forged packets take neither a handshake nor a place. That costs no time: our first
 * flight is larger than what an unproven address may get (RFC 9000, 8.1). */
#include "http/quic_listener.h"

#include <pthread.h>
#include <search.h>
#include <stdlib.h>
#include <string.h>

#include "http/quic_conn.h"
#include "net/gate.h"
#include "os/machine.h"

enum {
    HANDSHAKES_PER_S = 50,
    HANDSHAKES_BURST = 16, /* one host gets half of both */
    CHECKS_PER_S = 2000,   /* of addresses; each takes some cryptography */
    TOKEN_SECONDS = 3600,
    ALL_BYTES_MAX = 64 * 1024 * 1024, /* above it, a connection may not grow beyond the next */
    ONE_BYTES_MAX = 256 * 1024,
};

struct cr_http_quic_listener {
    struct cr_http_quic_config config;
    struct cr_udp udp;
    struct cr_watch watch;
    pthread_mutex_t lock; /* protects the key of `tls` */
    struct cr_tls tls;
    void *by_tag; /* a tree of tsearch */
    size_t bytes;
    struct cr_gate gate;
    struct cr_bucket checks, handshakes, handshakes_of_host[CR_HTTP_HOSTS];
};

struct accepted {
    struct cr_quic quic;
    struct cr_http_quic_listener *listener;
};

static int compare_tags(const void *a, const void *b)
{
    return memcmp(a, b, CR_QUIC_TAG_BYTES);
}

static struct cr_quic *find_connection(struct cr_http_quic_listener *listener, const uint8_t *id)
{
    uint8_t *const *tag = tfind(id, &listener->by_tag, compare_tags);
    return tag ? (void *)(*tag - offsetof(struct cr_quic, tag)) : NULL;
}

static void forget_connection(struct cr_quic *quic)
{
    (void)tdelete(quic->tag, &((struct accepted *)quic)->listener->by_tag, compare_tags);
}

/* Without a token the client's next connection needs a Retry, which is harmless. */
static bool give_token(struct cr_quic *quic)
{
    const struct cr_tls *tls = &((struct accepted *)quic)->listener->tls;
    uint8_t token[NGTCP2_CRYPTO_MAX_REGULAR_TOKENLEN];
    const ngtcp2_ssize bytes = ngtcp2_crypto_generate_regular_token(
        token, tls->retry_secret, sizeof tls->retry_secret,
        (const ngtcp2_sockaddr *)&quic->remote.storage, quic->remote.bytes,
        quic->loop->now_us * NGTCP2_MICROSECONDS);
    if (bytes > 0) (void)ngtcp2_conn_submit_new_token(quic->h3.quic, token, (size_t)bytes);
    return true;
}

static bool has_proven_address(const struct cr_http_quic_listener *listener,
                               const ngtcp2_pkt_hd *head, const struct cr_udp_address *from,
                               struct cr_quic_setup *setup)
{
    const struct cr_tls *tls = &listener->tls;
    const uint64_t now_us = listener->config.loop->now_us;
    ngtcp2_transport_params *params = &setup->params;
    params->original_dcid = params->retry_scid = head->dcid;
    params->original_dcid_present = 1;
    params->retry_scid_present = cr_gate_has_token(tls, head, from, now_us, &params->original_dcid);
    setup->settings.token = head->token;
    setup->settings.tokenlen = head->tokenlen;
    setup->settings.token_type =
        params->retry_scid_present ? NGTCP2_TOKEN_TYPE_RETRY : NGTCP2_TOKEN_TYPE_NEW_TOKEN;
    return params->retry_scid_present ||
           (head->tokenlen > 0 &&
            ngtcp2_crypto_verify_regular_token(
                head->token, head->tokenlen, tls->retry_secret, sizeof tls->retry_secret,
                (const ngtcp2_sockaddr *)&from->storage, from->bytes,
                TOKEN_SECONDS * NGTCP2_SECONDS, now_us * NGTCP2_MICROSECONDS) == 0);
}

static bool take_handshake(struct cr_http_quic_listener *listener,
                           const struct cr_udp_address *from)
{
    const uint64_t now_us = listener->config.loop->now_us;
    struct cr_bucket *host = &listener->handshakes_of_host[cr_http_host_of(&from->storage)];
    if (cr_bucket_take(host, HANDSHAKES_PER_S / 2, HANDSHAKES_BURST / 2, now_us) &&
        cr_bucket_take(&listener->handshakes, HANDSHAKES_PER_S, HANDSHAKES_BURST, now_us))
        return true;
    listener->config.figures->handshakes_refused++;
    return false;
}

static bool is_worth_a_check(struct cr_http_quic_listener *listener,
                             const struct cr_udp_address *from)
{
    const uint64_t now_us = listener->config.loop->now_us;
    struct cr_bucket copy = listener->handshakes_of_host[cr_http_host_of(&from->storage)];
    if (cr_bucket_take(&copy, HANDSHAKES_PER_S / 2, HANDSHAKES_BURST / 2, now_us) &&
        cr_bucket_take(&listener->checks, CHECKS_PER_S, CHECKS_PER_S / 8, now_us))
        return true;
    listener->config.figures->handshakes_refused++;
    return false;
}

/* The tag is the beginning of the id that the client uses until it has heard from us. */
static struct cr_quic *accept_connection(struct cr_http_quic_listener *listener,
                                         const ngtcp2_pkt_hd *head,
                                         const struct cr_udp_address *from)
{
    struct cr_quic_setup setup = {.peer_id = head->scid};
    if (!is_worth_a_check(listener, from)) return NULL;
    cr_quic_setup(&setup, true);
    if (!has_proven_address(listener, head, from, &setup)) {
        cr_gate_send_retry(&listener->tls, &listener->udp, head, from,
                           listener->config.loop->now_us);
        return NULL;
    }
    struct accepted *accepted = take_handshake(listener, from) ? calloc(1, sizeof *accepted) : NULL;
    if (!accepted) return NULL;
    struct cr_quic *quic = &accepted->quic;
    accepted->listener = listener;
    *quic = (struct cr_quic){.h3.is_server = true,
                             .loop = listener->config.loop,
                             .udp = &listener->udp,
                             .remote = *from,
                             .all_bytes = &listener->bytes,
                             .admit = give_token,
                             .release = forget_connection};
    memcpy(quic->tag, head->dcid.data, sizeof quic->tag);
    if (!cr_quic_start(quic, &listener->tls, &setup)) return NULL;
    cr_http_server_adopt(listener->config.server, &quic->h3.conn);
    if (!tsearch(quic->tag, &listener->by_tag, compare_tags))
        quic->h3.conn.ops->close(&quic->h3.conn);
    return quic;
}

static void offer_version(struct cr_http_quic_listener *listener, const ngtcp2_version_cid *ids,
                          const struct cr_udp_address *to)
{
    const uint32_t version = NGTCP2_PROTO_VER_V1;
    uint8_t bytes[NGTCP2_MAX_UDP_PAYLOAD_SIZE];
    const ngtcp2_ssize count = ngtcp2_pkt_write_version_negotiation(
        bytes, sizeof bytes, 0, ids->scid, ids->scidlen, ids->dcid, ids->dcidlen, &version, 1);
    if (count > 0) cr_udp_send_now(&listener->udp, to, bytes, (size_t)count);
}

static struct cr_quic *meet_stranger(struct cr_http_quic_listener *listener,
                                     const ngtcp2_version_cid *ids,
                                     const struct cr_udp_address *from, const uint8_t *bytes,
                                     size_t count)
{
    ngtcp2_pkt_hd head;
    if (!(bytes[0] & 0x80)) { /* a short header: of a connection that we have forgotten */
        ngtcp2_cid_init(&head.dcid, ids->dcid, ids->dcidlen);
        cr_gate_send_reset(&listener->gate, &listener->tls, &listener->udp, &head.dcid, count, from,
                           listener->config.loop->now_us);
        return NULL;
    }
    if (ngtcp2_accept(&head, bytes, count) != 0) return NULL;
    if (head.version == NGTCP2_PROTO_VER_V1) return accept_connection(listener, &head, from);
    offer_version(listener, ids, from);
    return NULL;
}

static void on_datagram(void *context, const struct cr_udp_address *from, const uint8_t *bytes,
                        size_t count)
{
    struct cr_http_quic_listener *listener = context;
    ngtcp2_version_cid ids;
    if (count == 0) return;
    const int error = ngtcp2_pkt_decode_version_cid(&ids, bytes, count, CR_QUIC_ID_BYTES);
    if (error == NGTCP2_ERR_VERSION_NEGOTIATION) offer_version(listener, &ids, from);
    if (error != 0 || ids.dcidlen < CR_QUIC_TAG_BYTES) return;
    struct cr_quic *quic = find_connection(listener, ids.dcid);
    if (!quic) {
        pthread_mutex_lock(&listener->lock);
        quic = meet_stranger(listener, &ids, from, bytes, count);
        pthread_mutex_unlock(&listener->lock);
    }
    if (!quic) return;
    cr_quic_read(quic, from, bytes, count);
    if (listener->bytes > cr_machine_fit(ALL_BYTES_MAX) && quic->bytes > ONE_BYTES_MAX)
        cr_h3_fail(&quic->h3, CR_HTTP_END_BROKEN, NGHTTP3_H3_EXCESSIVE_LOAD,
                   "it takes too much memory");
}

static void on_ready(void *context, uint32_t events)
{
    struct cr_http_quic_listener *listener = context;
    (void)events;
    (void)cr_udp_receive(&listener->udp, &(struct cr_udp_sink){listener, on_datagram});
}

enum cr_err cr_http_quic_listen(const struct cr_http_quic_config *config,
                                const struct cr_secret_key *key, struct cr_http_quic_listener **out,
                                struct cr_net_failure *failure)
{
    const struct cr_udp_address address = cr_quic_address(&config->address);
    struct cr_http_quic_listener *listener = calloc(1, sizeof *listener);
    *failure = (struct cr_net_failure){.err = CR_ERR_FULL, .text = "out of memory"};
    if (!listener) return CR_ERR_FULL;
    listener->config = *config;
    pthread_mutex_init(&listener->lock, NULL);
    enum cr_err err = cr_udp_open(&listener->udp, &address, config->gso, failure);
    listener->watch =
        (struct cr_watch){.fd = listener->udp.fd, .ready = on_ready, .context = listener};
    if (err == CR_OK) err = cr_tls_open_h3(&listener->tls, key, failure);
    if (err == CR_OK && !cr_watch_set(config->loop, &listener->watch, EPOLLIN)) err = CR_ERR_FULL;
    if (err == CR_OK)
        *out = listener;
    else
        cr_http_quic_listener_close(listener);
    return err;
}

enum cr_err cr_http_quic_use_key(struct cr_http_quic_listener *listener,
                                 const struct cr_secret_key *key, struct cr_net_failure *failure)
{
    pthread_mutex_lock(&listener->lock);
    const enum cr_err err = cr_tls_use_key(&listener->tls, key, failure);
    pthread_mutex_unlock(&listener->lock);
    return err;
}

struct sockaddr_storage cr_http_quic_address(const struct cr_http_quic_listener *listener)
{
    return listener->udp.local.storage;
}

void cr_http_quic_listener_close(struct cr_http_quic_listener *listener)
{
    if (!listener) return;
    CR_ASSERT(listener->by_tag == NULL);
    cr_watch_stop(listener->config.loop, &listener->watch);
    cr_udp_close(&listener->udp);
    cr_tls_close(&listener->tls);
    pthread_mutex_destroy(&listener->lock);
    free(listener);
}
