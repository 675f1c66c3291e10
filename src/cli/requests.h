/* SPDX-License-Identifier: Apache-2.0 */
/* requests.h: the commands' requests to nodes: which nodes to ask, and messages for failures. */
#ifndef CR_CLI_REQUESTS_H
#define CR_CLI_REQUESTS_H

#include "cli/cli.h"
#include "client/client.h"

/* All of these print what is wrong and return the exit code, CR_EXIT_OK (0) on success. If no node
 * answers, it is CR_EXIT_UNKNOWN. */

/* Reads --api (URL[,URL...]) or $CRETO_API. Without either: the nodes of this user's local network,
 * unless $CRETO_NODE_HOME is set or there is no such network; else the node of the home folder. */
int cr_cli_urls(const char *flag, struct cr_urls *out);
/* The address of the node of a home folder, from its creto.conf. `flag` as for cr_cli_home. */
int cr_cli_url_of_home(const char *flag, struct cr_urls *out);

/* cr_client_call. An answer with an error status is a success here; see cr_cli_problem. */
int cr_cli_call(struct cr_urls *urls, const struct cr_http_request *request, int *status,
                json_t **out);
/* GET. A status other than 200 is a failure. */
int cr_cli_get_json(struct cr_urls *urls, const char *path, json_t **out);
/* GET. *out is NULL if there is no such thing. */
int cr_cli_look_up(struct cr_urls *urls, const char *path, json_t **out);
/* GET, and prints the answer: as JSON, or else with `print`. */
int cr_cli_show(struct cr_urls *urls, const char *path, bool json,
                void (*print)(const json_t *answer));
/* Prints an answer with an error status (RFC 9457). */
int cr_cli_problem(int status, json_t *problem);
int cr_cli_chain(struct cr_urls *urls, struct cr_client_chain *out);
/* Of the running epoch. */
int cr_cli_running_protocol(struct cr_urls *urls, uint32_t *out);

#endif
