/* SPDX-License-Identifier: Apache-2.0 */
/* requests.h: the commands' requests to nodes: which nodes to ask, and messages for failures. */
#ifndef CR_CLI_REQUESTS_H
#define CR_CLI_REQUESTS_H

#include "cli/cli.h"
#include "cli/network.h"

/* All of these print what is wrong and return the exit code, CR_EXIT_OK (0) on success. If no node
 * answers, it is CR_EXIT_UNKNOWN. */

/* The options that name nodes; NULL: not given. */
struct cr_nodes {
    const char *api, *home;
};
#define CR_OPT_NODES(nodes)                                                                  \
    CR_OPT_TEXT("api", "URL[,URL]", &(nodes)->api,                                           \
                "nodes to ask; default: $CRETO_API, the local network, or this user's node", \
                .group = CR_OPTIONS_NODES),                                                  \
        CR_OPT_TEXT("home", "DIR", &(nodes)->home,                                           \
                    "ask the node, or the local network, of this folder",                    \
                    .group = CR_OPTIONS_NODES)

/* The first that there is of: --api, --home, $CRETO_API, $CRETO_NODE_HOME, this user's local
 * network, this user's node. `out` must last until the command ends. */
int cr_cli_urls(const struct cr_nodes *nodes, struct cr_urls *out);

/* For commands whose --home has the keys of a newcomer, whose node may not run yet: if no option
 * or variable names nodes, and that node runs and is in sync, it replaces *urls. */
void cr_cli_prefer_home(const struct cr_nodes *nodes, const char *home, struct cr_urls *urls);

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
