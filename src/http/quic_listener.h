/* SPDX-License-Identifier: Apache-2.0 */
/* quic_listener.h: accepts connections of HTTP/3 for a server. */
#ifndef CR_HTTP_QUIC_LISTENER_H
#define CR_HTTP_QUIC_LISTENER_H

#include "http/server.h"
#include "net/net.h"

struct cr_http_quic_listener;

struct cr_http_quic_config {
    struct cr_loop *loop;
    struct cr_http_server *server;
    struct cr_http_figures *figures;
    struct sockaddr_storage address;
    bool gso;
};

/* `key` is an ML-DSA-65 key, which is copied. Errors as for cr_http_tcp_listen. */
CR_MUST_CHECK enum cr_err cr_http_quic_listen(const struct cr_http_quic_config *config,
                                              const struct cr_secret_key *key,
                                              struct cr_http_quic_listener **out,
                                              struct cr_net_failure *failure);
/* Later handshakes show this key, and old tickets end. Any thread. */
CR_MUST_CHECK enum cr_err cr_http_quic_use_key(struct cr_http_quic_listener *listener,
                                               const struct cr_secret_key *key,
                                               struct cr_net_failure *failure);
struct sockaddr_storage cr_http_quic_address(const struct cr_http_quic_listener *listener);
/* After cr_http_server_stop. NULL is allowed. */
void cr_http_quic_listener_close(struct cr_http_quic_listener *listener);

#endif
