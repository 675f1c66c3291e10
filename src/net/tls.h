/* SPDX-License-Identifier: Apache-2.0 */
/* tls.h: TLS 1.3 as the mesh speaks it: X25519MLKEM768, ML-DSA-65 certificates on both sides,
 * AES-256-GCM, ALPN "creto/3" or an older one; no tickets, no early data, no compression.
 *
 * A certificate only carries the key. Names, dates, issuers and the self-signature mean nothing:
 * a callback (cr_tls_judge) compares the key with the validator set, and TLS has the peer prove
 * that it owns the key.
 *
 * HTTP/3 uses the same, but with ALPN "h3", with tickets, and without a key of the client.
 */
#ifndef CR_NET_TLS_H
#define CR_NET_TLS_H

#include <ngtcp2/ngtcp2.h>
#include <openssl/ssl.h>

#include "net/net.h"

enum { CR_TLS_SECRET_BYTES = 32 };

/* Whether the owner of `key` may go on; `user_data` is that of the ngtcp2_crypto_conn_ref. */
typedef bool (*cr_tls_judge)(void *user_data, const uint8_t *key, size_t key_bytes);

struct cr_tls {
    bool is_h3;
    cr_tls_judge judge;
    OSSL_LIB_CTX *library; /* private, so the host's openssl.cnf has no effect */
    OSSL_PROVIDER *provider;
    SSL_CTX *dial, *accept;
    uint8_t reset_secret[CR_TLS_SECRET_BYTES]; /* the same after a restart: see tls.c */
    uint8_t retry_secret[CR_TLS_SECRET_BYTES];
};

/* *tls must stay where it is until cr_tls_close. */
CR_MUST_CHECK enum cr_err cr_tls_open(struct cr_tls *tls, const struct cr_secret_key *key,
                                      cr_tls_judge judge, struct cr_net_failure *failure);
/* A client has no `key`. Its sessions accept any server: it must judge cr_tls_peer_key before it
 * sends anything, which also covers resumed sessions. */
CR_MUST_CHECK enum cr_err cr_tls_open_h3(struct cr_tls *tls, const struct cr_secret_key *key,
                                         struct cr_net_failure *failure);
/* Later sessions show this key. After a failure the last one stays. */
CR_MUST_CHECK enum cr_err cr_tls_use_key(struct cr_tls *tls, const struct cr_secret_key *key,
                                         struct cr_net_failure *failure);
void cr_tls_close(struct cr_tls *tls);

/* NULL: out of memory. `ref` is a ngtcp2_crypto_conn_ref that outlives the session. */
SSL *cr_tls_session(struct cr_tls *tls, bool dial, void *ref);
bool cr_tls_alpn_agreed(const SSL *session);
uint32_t cr_tls_peer_version(const SSL *session); /* the N of the agreed "creto/N" */
bool cr_tls_peer_key(const SSL *session, uint8_t key[CR_MLDSA65_KEY_BYTES]);
/* The callbacks of ngtcp2 that only do cryptography. */
ngtcp2_callbacks cr_tls_callbacks(bool dial);
void cr_tls_random(uint8_t *bytes, size_t count);

#endif
