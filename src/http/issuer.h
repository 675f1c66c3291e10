/* SPDX-License-Identifier: Apache-2.0 */
/* issuer.h: a node's own certificate authority (docs/guides/tls.md). Clients pin its certificate,
 * which never expires, so the node can renew its TLS certificate without them. */
#ifndef CR_HTTP_ISSUER_H
#define CR_HTTP_ISSUER_H

#include <openssl/ssl.h>

#include "base/base.h"

#define CR_ISSUER_FILE "tls-ca.key" /* in the folder of the keys */

struct cr_issuer;

/* The text of a new file, with a private key and its CA certificate in PEM. The caller frees it.
 * NULL: out of memory. */
char *cr_issuer_generate(const char *node_name);
/* NULL: `why` names the file and what is wrong with it. */
struct cr_issuer *cr_issuer_load(const char *path, char *why, size_t why_bytes);
void cr_issuer_free(struct cr_issuer *issuer);
/* The CA certificate in PEM. The caller frees it. NULL: out of memory. */
char *cr_issuer_certificate(const struct cr_issuer *issuer);

/* Gives the server a new key and a certificate for `names`, a list of host names and IP addresses,
 * unless its present certificate is recent. False: out of memory; the present one stays. */
CR_MUST_CHECK bool cr_issuer_renew(const struct cr_issuer *issuer, const char *names, int64_t now_s,
                                   SSL_CTX *server);

#endif
