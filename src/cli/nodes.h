/* SPDX-License-Identifier: Apache-2.0 */
/* nodes.h: which nodes a command asks, and with which token and certificates. */
#ifndef CR_CLI_NODES_H
#define CR_CLI_NODES_H

#include "cli/cli.h"
#include "cli/context/chosen.h"
#include "cli/network.h"

/* The options that name nodes; NULL: not given. */
struct cr_nodes {
    const char *api, *home, *transport;
    struct cr_client_options client; /* limits that are 0 get their defaults */
};
#define CR_OPT_OF_NODES(...) CR_OPT_TEXT(__VA_ARGS__, .group = CR_OPTIONS_NODES)
#define CR_OPT_ACCESS(nodes)                                                                    \
    CR_OPT_OF_NODES("token-file", "FILE", &(nodes)->client.token_file,                          \
                    "API tokens, one 'URL TOKEN' per line; default: $CRETO_TOKEN_FILE"),        \
        CR_OPT_OF_NODES("ca-file", "FILE", &(nodes)->client.ca_file,                            \
                        "CA certificates for HTTPS; default: $CRETO_CA_FILE, or the system's"), \
        CR_OPT_OF_NODES("cert-file", "FILE", &(nodes)->client.cert_file,                        \
                        "a client certificate with its key; default: $CRETO_CERT_FILE")
/* Beside --api, the folder of --home still supplies the defaults of --key and --genesis. */
#define CR_HOME_OVERRIDDEN_BY "api+key+genesis"
#define CR_OPT_NODES(nodes)   CR_OPT_NODES_WITH(nodes, CR_HOME_OVERRIDDEN_BY)
#define CR_OPT_NODES_WITH(nodes, home_overridden_by)                                          \
    CR_OPT_OF_NODES("context", "NAME|FILE", &(nodes)->client.context,                         \
                    "the network to use; default: $CRETO_CONTEXT, or the current context"),   \
        CR_OPT_OF_NODES(                                                                      \
            "api", "URL[,URL]", &(nodes)->api,                                                \
            "nodes to ask; default: $CRETO_API, the local network, or this user's node"),     \
        CR_OPT_OF_NODES("home", "DIR", &(nodes)->home,                                        \
                        "use the node or local network in this folder",                       \
                        .overridden_by = (home_overridden_by)),                               \
        CR_OPT_ACCESS(nodes),                                                                 \
        CR_OPT_SWITCH("agree", &(nodes)->client.agree,                                        \
                      "accept only answers that more than a third of the validators confirm", \
                      .group = CR_OPTIONS_NODES)
/* For commands that run for long. */
#define CR_OPT_HTTP3(nodes)                                                                      \
    CR_OPT_TEXT("genesis", "FILE", &(nodes)->client.genesis,                                     \
                "the genesis file, which provides the validators' keys for HTTP/3"),             \
        CR_OPT_TEXT("epochs", "FILE", &(nodes)->client.epochs,                                   \
                    "the output of 'creto epoch show --proof', if keys or stakes have changed"), \
        CR_OPT_TEXT("trusted-epoch", "N:ORIGIN", &(nodes)->client.trusted_epoch,                 \
                    "an epoch that --epochs must contain; required after a recovery",            \
                    .repeat = CR_REPEAT_SAME),                                                   \
        CR_OPT_TEXT("transport", "NAME", &(nodes)->transport, "auto (default), tcp or http3")

/* The first that there is of: --context or --api, --home, $CRETO_CONTEXT, $CRETO_API,
 * $CRETO_NODE_HOME, the current context, this user's local network, this user's node. `out` must
 * last until the command ends. Prints a failure and returns the exit code. */
int cr_cli_urls(const struct cr_nodes *nodes, struct cr_urls *out);
/* The same for this context, whatever the options choose. */
int cr_cli_urls_of_context(const struct cr_nodes *nodes, const struct cr_user_context *context,
                           struct cr_urls *out);
/* Whether the user has a context, $CRETO_API or a local network. It asks no node. */
bool cr_cli_has_network(void);
/* Closes the client. Otherwise it lasts until the program ends. */
void cr_cli_urls_close(struct cr_urls *urls);
/* Call it at the end of a command: no update of a context may run while the program exits. */
void cr_cli_stop_trackers(void);

/* For commands whose --home has the keys of a newcomer, whose node may not run yet: if no option
 * or variable names nodes, and that node runs and is in sync, it replaces *urls. Otherwise the
 * user's context does, which --home has hidden. Prints a failure and returns the exit code. */
int cr_cli_prefer_home(const struct cr_nodes *nodes, const char *home, struct cr_urls *urls);

/* Call it when a command has opened all its clients. */
void cr_cli_warn_of_unused_certificates(void);

#endif
