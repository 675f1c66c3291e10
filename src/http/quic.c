/* SPDX-License-Identifier: Apache-2.0 */
#include "http/quic.h"

#include <stdlib.h>
#include <string.h>

#include "http/quic_conn.h"
#include "http/tls.h"

/* Each has a connected socket, so the kernel tells it when the server's port is closed. */
struct dialled {
    struct cr_quic quic;
    struct cr_udp udp;
    struct cr_watch watch;
    struct cr_http_ticket *ticket;
    cr_http_key_judge *judge;
};

static bool admit_server(struct cr_quic *quic)
{
    const struct dialled *dialled = (struct dialled *)quic;
    uint8_t key[CR_MLDSA65_KEY_BYTES];
    if (cr_tls_peer_key(quic->h3.conn.tls, key) && dialled->judge(&quic->h3.conn, key)) return true;
    cr_h3_fail(&quic->h3, CR_HTTP_END_UNTRUSTED, NGHTTP3_H3_NO_ERROR, "it shows a wrong key");
    return false;
}

static int on_token(ngtcp2_conn *conn, const uint8_t *token, size_t bytes, void *context)
{
    struct cr_http_ticket *ticket = ((struct dialled *)context)->ticket;
    (void)conn;
    ticket->token_bytes = bytes <= sizeof ticket->token ? bytes : 0;
    memcpy(ticket->token, token, ticket->token_bytes);
    return 0;
}

/* After the handshake TLS has nothing to say but tickets. */
static int on_tls_bytes(ngtcp2_conn *conn, ngtcp2_encryption_level level, uint64_t offset,
                        const uint8_t *bytes, size_t count, void *context)
{
    const struct dialled *dialled = context;
    const int error = ngtcp2_crypto_recv_crypto_data_cb(conn, level, offset, bytes, count, context);
    if (error == 0 && dialled->quic.h3.conn.is_up)
        cr_http_ticket_renew(dialled->ticket, dialled->quic.h3.conn.tls);
    return error;
}

static void on_ready(void *context, uint32_t events)
{
    struct dialled *dialled = context;
    (void)events;
    (void)cr_udp_receive(&dialled->udp, &(struct cr_udp_sink){dialled, cr_quic_read});
    cr_quic_wake(&dialled->quic);
}

static void close_socket(struct cr_quic *quic)
{
    struct dialled *dialled = (struct dialled *)quic;
    cr_watch_stop(quic->loop, &dialled->watch);
    cr_udp_close(&dialled->udp);
}

static bool open_socket(struct dialled *dialled)
{
    const struct cr_udp_address *to = &dialled->quic.remote;
    const struct cr_udp_address any = {.storage.ss_family = to->storage.ss_family,
                                       .bytes = to->bytes};
    struct cr_net_failure failure;
    if (cr_udp_open(&dialled->udp, &any, true, &failure) != CR_OK) return false;
    dialled->watch =
        (struct cr_watch){.fd = dialled->udp.fd, .ready = on_ready, .context = dialled};
    return connect(dialled->udp.fd, (const struct sockaddr *)&to->storage, to->bytes) == 0 &&
           cr_watch_set(dialled->quic.loop, &dialled->watch, EPOLLIN);
}

struct cr_http_conn *cr_http_quic_dial(struct cr_loop *loop, const struct sockaddr_storage *to,
                                       struct cr_tls *tls, struct cr_http_ticket *ticket,
                                       cr_http_key_judge *judge)
{
    struct cr_quic_setup setup = {.peer_id.datalen = CR_QUIC_ID_BYTES};
    struct dialled *dialled = calloc(1, sizeof *dialled);
    if (!dialled) return NULL;
    struct cr_quic *quic = &dialled->quic;
    *quic = (struct cr_quic){.loop = loop,
                             .udp = &dialled->udp,
                             .remote = cr_quic_address(to),
                             .admit = admit_server,
                             .release = close_socket};
    dialled->ticket = ticket;
    dialled->judge = judge;
    if (!open_socket(dialled)) {
        close_socket(quic);
        free(dialled);
        return NULL;
    }
    cr_tls_random(quic->tag, sizeof quic->tag);
    cr_tls_random(setup.peer_id.data, setup.peer_id.datalen);
    cr_quic_setup(&setup, false);
    setup.callbacks.recv_new_token = on_token;
    setup.callbacks.recv_crypto_data = on_tls_bytes;
    setup.settings.token = ticket->token;
    setup.settings.tokenlen = ticket->token_bytes;
    if (!cr_quic_start(quic, tls, &setup)) return NULL;
    cr_http_ticket_offer(ticket, quic->h3.conn.tls);
    return &quic->h3.conn;
}
