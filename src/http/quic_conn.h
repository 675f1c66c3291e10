/* SPDX-License-Identifier: Apache-2.0 */
/* quic_conn.h: packets and timers of one QUIC connection; what client and listener share. */
#ifndef CR_HTTP_QUIC_CONN_H
#define CR_HTTP_QUIC_CONN_H

#include <ngtcp2/ngtcp2_crypto.h>
#include <ngtcp2/ngtcp2_crypto_ossl.h>

#include "http/h3.h"
#include "net/tls.h"
#include "net/udp.h"

/* All ids of one side begin with its tag, by which a listener finds the connection. */
enum { CR_QUIC_ID_BYTES = 16, CR_QUIC_TAG_BYTES = 8 };

/* The first member of its owner's structure, which is from calloc. */
struct cr_quic {
    struct cr_h3 h3; /* first */
    /* set by the owner */
    struct cr_loop *loop;
    struct cr_udp *udp;
    struct cr_udp_address remote;
    uint8_t tag[CR_QUIC_TAG_BYTES];
    size_t *all_bytes;                     /* a sum of `bytes`, or NULL */
    bool (*admit)(struct cr_quic *quic);   /* the handshake is complete. False: conn.end is set */
    void (*release)(struct cr_quic *quic); /* just before it is freed */
    /* ours */
    size_t bytes; /* that both libraries have allocated */
    ngtcp2_mem quic_memory;
    nghttp3_mem http_memory;
    ngtcp2_crypto_conn_ref ref;
    ngtcp2_crypto_ossl_ctx *ossl;
    struct cr_timer timer;
    uint64_t packets_in;
    bool ends_silently;
    uint8_t reset_secret[CR_TLS_SECRET_BYTES];
};

struct cr_quic_setup {
    ngtcp2_callbacks callbacks;
    ngtcp2_settings settings;
    ngtcp2_transport_params params;
    ngtcp2_cid peer_id;
};
/* What both sides have in common; the owner adds the rest. */
void cr_quic_setup(struct cr_quic_setup *setup, bool is_server);
/* False: out of memory, and it is released and freed. */
CR_MUST_CHECK bool cr_quic_start(struct cr_quic *quic, struct cr_tls *tls,
                                 struct cr_quic_setup *setup);
/* A `take` of cr_udp_sink. */
void cr_quic_read(void *context, const struct cr_udp_address *from, const uint8_t *bytes,
                  size_t count);
/* Lets it write, or end, before the loop waits again. */
void cr_quic_wake(struct cr_quic *quic);
struct cr_udp_address cr_quic_address(const struct sockaddr_storage *address);

#endif
