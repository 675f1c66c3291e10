/* SPDX-License-Identifier: Apache-2.0 */
/* server.h: HTTP/1.1 over TCP, by libmicrohttpd on a thread of its own. */
#ifndef CR_API_SERVER_SERVER_H
#define CR_API_SERVER_SERVER_H

#include "api/api.h"

struct cr_server;

/* Listens where the configuration of `api` says. The errors are those of cr_api_open. */
CR_MUST_CHECK enum cr_err cr_server_open(struct cr_api *api, struct cr_server **out,
                                         struct cr_store_failure *failure);
/* The socket that listens; it tells which port the system has chosen for port 0. */
int cr_server_socket(const struct cr_server *server);
/* No request may be suspended. NULL is allowed. */
void cr_server_close(struct cr_server *server);

#endif
