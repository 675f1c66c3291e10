/* SPDX-License-Identifier: Apache-2.0 */
/* proxy.h: the way out of a company's network, as HTTPS_PROXY and NO_PROXY describe it
 * (docs/reference/proxies.md). */
#ifndef CR_CLIENT_PROXY_H
#define CR_CLIENT_PROXY_H

#include "client/url.h"

struct cr_proxy {
    bool is_used;
    struct cr_url url;
    char authorization[360]; /* the value of Proxy-Authorization; may be empty */
};

/* `address` and `exceptions` are the values of the two variables, or NULL. False: the node needs
 * the proxy, and `address` is not "[http://][USER:PASSWORD@]HOST[:PORT]". */
CR_MUST_CHECK bool cr_proxy_choose(const struct cr_url *node, const char *address,
                                   const char *exceptions, struct cr_proxy *out);

#endif
