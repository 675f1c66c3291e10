/* SPDX-License-Identifier: Apache-2.0 */
/* url.h: the URLs of nodes. */
#ifndef CR_CLIENT_URL_H
#define CR_CLIENT_URL_H

#include "base/base.h"

enum { CR_URL_BYTES_MAX = 256 };

struct cr_url {
    bool is_https;
    char host[128]; /* without brackets */
    char port[6];
    char authority[144];              /* host:port, [v6]:port */
    char path[104];                   /* of a proxy, such as "/ledger"; may be empty */
    char origin[CR_URL_BYTES_MAX];    /* scheme, authority and path */
    char name[CR_NAME_BYTES_MAX + 1]; /* of its validator; may be empty */
};

/* "http[s]://HOST[:PORT][/PATH][#NAME]"; false when it is something else. */
bool cr_url_parse(const char *text, size_t count, struct cr_url *out);
/* Whether they have the same origin. */
bool cr_url_equal(const struct cr_url *a, const struct cr_url *b);

/* Writes every byte as %XX, except letters, digits and "-._~/". False: it does not fit. */
bool cr_http_escape(const char *text, size_t count, char *out, size_t out_bytes);

#endif
