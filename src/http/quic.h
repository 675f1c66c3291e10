/* SPDX-License-Identifier: Apache-2.0 */
/* quic.h: the client of HTTP/3. The server proves a bare ML-DSA-65 key (net/tls.h). */
#ifndef CR_HTTP_QUIC_H
#define CR_HTTP_QUIC_H

#include "http/conn.h"
#include "net/tls.h"

/* Whether to talk to the owner of this key, of CR_MLDSA65_KEY_BYTES. */
typedef bool cr_http_key_judge(struct cr_http_conn *conn, const uint8_t *key);

/* Like cr_http_tcp_dial, but it needs a `ticket`. `tls` is from cr_tls_open_h3, and outlives it. */
struct cr_http_conn *cr_http_quic_dial(struct cr_loop *loop, const struct sockaddr_storage *to,
                                       struct cr_tls *tls, struct cr_http_ticket *ticket,
                                       cr_http_key_judge *judge);

#endif
