/* SPDX-License-Identifier: Apache-2.0 */
/* access.h: the certificate, the authorities of clients and the tokens of a node
 * (docs/guides/tls.md). Any thread may use them while a thread of their own replaces them, which
 * it does when their files change. */
#ifndef CR_API_ACCESS_H
#define CR_API_ACCESS_H

#include "api/tokens.h"

struct cr_access;
struct ssl_st;

/* Reads the files as a start would, and changes nothing. */
bool cr_access_check(const struct cr_config *config, struct cr_config_failure *failure);
/* *out is NULL if neither api.tls nor api.tokens is set. All functions but the last two take that.
 * `config` outlives it. */
bool cr_access_open(const struct cr_config *config, struct cr_access **out,
                    struct cr_config_failure *failure);
void cr_access_close(struct cr_access *access);
/* Makes the own token, before a sandbox forbids that. cr_access_open reports a failure. */
void cr_access_prepare(const struct cr_config *config);
/* Has all files read again, and returns at once. If one is wrong, all old ones stay. */
void cr_access_reload(struct cr_access *access);

/* By the value of the header Authorization, or NULL. It mixes the token into *client. */
enum cr_may cr_access_right(struct cr_access *access, const char *authorization, uint32_t *client);
struct cr_access_figures {
    bool has_failed;  /* the last reload has failed */
    int64_t expiry_s; /* from now */
};
struct cr_access_figures cr_access_figures(struct cr_access *access);

/* With api.tls. `context` is the access. NULL: out of memory. */
struct ssl_st *cr_access_new_session(void *context);
/* False: the certificate of this client has expired, or a reload has removed its authority. */
bool cr_access_accepts(struct cr_access *access, const struct ssl_st *session);

#endif
