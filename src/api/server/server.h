/* SPDX-License-Identifier: Apache-2.0 */
/* server.h: the ports of the API. */
#ifndef CR_API_SERVER_SERVER_H
#define CR_API_SERVER_SERVER_H

#include "api/api.h"
#include "http/conn.h"

struct cr_server;

/* Listens where the configuration of `api` says. The errors are those of cr_api_open. Close *out
 * also after an error. */
CR_MUST_CHECK enum cr_err cr_server_open(struct cr_api *api, struct cr_server **out,
                                         struct cr_store_failure *failure);
/* It tells which port the system has chosen for port 0. */
struct sockaddr_storage cr_server_address(const struct cr_server *server,
                                          enum cr_http_protocol protocol);
/* No request may be suspended. NULL is allowed. */
void cr_server_close(struct cr_server *server);

#endif
