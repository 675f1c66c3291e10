/* SPDX-License-Identifier: Apache-2.0 */
/* tls.h: TLS 1.3 with ordinary certificates, for HTTP over TCP. The key exchange is X25519MLKEM768
 * if the peer has it. There is no early data, which could be replayed. */
#ifndef CR_HTTP_TLS_H
#define CR_HTTP_TLS_H

#include <openssl/ssl.h>

#include "http/conn.h"

/* Paths of PEM files; NULL or empty: none. */
struct cr_http_tls_files {
    const char *certificate, *key; /* ours; a client may have none */
    const char *
        /* Of the peer. Without them a server takes all clients, and a client the system's. */
        authorities;
};

/* NULL: `why` names the file and what is wrong with it. */
SSL_CTX *cr_http_tls_new(const struct cr_http_tls_files *files, bool is_server, char *why,
                         size_t why_bytes);
/* NULL if the file can be read, and is secret enough. Otherwise what is wrong with it. */
const char *cr_http_tls_check_file(const char *path, bool is_secret);
/* The session of a client, which accepts only a certificate for this name or address. */
SSL *cr_http_tls_dial(SSL_CTX *context, const char *host);
/* Whether the authorities of `context` accept the client of a session now. */
bool cr_http_tls_accepts(SSL_CTX *context, const SSL *session);

/* The Unix times between which all certificates of a chain are valid. */
struct cr_validity {
    int64_t from_s, until_s;
};
/* Of our chain. Without a context or a certificate it has no limits. */
struct cr_validity cr_http_tls_validity(SSL_CTX *context);
/* NULL if the chain is valid now. Otherwise the end of a sentence: "has expired: renew it". */
const char *cr_validity_fault(struct cr_validity validity, int64_t now_s);
/* A chain that is not valid replaces no valid one. Returns the fault of `next`, or NULL if it may
 * replace `old`. *retry_s is the time at which a refused chain becomes valid, or 0. */
const char *cr_validity_refuse(struct cr_validity old, struct cr_validity next, int64_t now_s,
                               int64_t *retry_s);

void cr_http_ticket_offer(const struct cr_http_ticket *ticket, SSL *session);
void cr_http_ticket_renew(struct cr_http_ticket *ticket, const SSL *session);

#endif
