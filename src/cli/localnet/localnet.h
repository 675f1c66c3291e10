/* SPDX-License-Identifier: Apache-2.0 */
/* localnet.h: a network of validators on this machine: DIR/localnet.json (how many, which ports),
 * DIR/genesis.json, DIR/client.key (a funded account), DIR/node0 .. one folder per validator. */
#ifndef CR_CLI_LOCALNET_H
#define CR_CLI_LOCALNET_H

#include "cli/cli.h"
#include "cli/shell.h"
#include "client/url.h"

#define CR_LOCALNET_BALANCE UINT64_C(1000000000)
/* Of a network with TLS, for its clients. */
#define CR_LOCALNET_CERTIFICATE "tls.crt"
#define CR_LOCALNET_TOKENS      "client.tokens"

struct cr_localnet {
    char home[CR_PATH_BYTES_MAX];
    bool standard_home; /* no --home was needed */
    uint32_t nodes;
    uint32_t standbys;               /* of these, the last ones */
    uint32_t epoch_rounds;           /* of a new network; 0: from the profile */
    uint32_t protocol;               /* likewise */
    const char *protocol_name;       /* as --protocol has it; NULL: the default */
    const struct cr_words *settings; /* likewise: of --set */
    uint32_t api_port, p2p_port;     /* of node 0; node i adds i */
    uint32_t tls_port;               /* the same; 0: no TLS and no tokens */
};

enum { CR_LOCALNET_COMMAND_BYTES = 2 * CR_SHELL_WORD_BYTES + 64 };

/* Reads DIR/localnet.json. Prints a failure and returns the exit code. */
int cr_localnet_read(struct cr_localnet *net);
/* Makes the files that are missing: localnet.json, keys, configurations, the client key, and the
 * genesis last. Prints a failure and returns the exit code. */
int cr_localnet_make(const struct cr_localnet *net);
/* Refuses a protocol, a length of epochs or a setting of `net` that the genesis in `path` does not
 * have. Prints a failure and returns the exit code. */
int cr_localnet_check_rules(const struct cr_localnet *net, const char *path);
/* The command "creto localnet WORDS" for this network, quoted for a shell. Returns `out`. */
const char *cr_localnet_command(const struct cr_localnet *net, const char *words,
                                char out[CR_LOCALNET_COMMAND_BYTES]);
/* Makes the certificate and the tokens, once the folders of the nodes are there. Prints a failure
 * and returns the exit code. */
int cr_localnet_make_access(const struct cr_localnet *net);
/* Makes network.json unless it exists. Prints a failure; the network runs without that file. */
void cr_localnet_write_network(const struct cr_localnet *net);
/* With https if the network has TLS. */
void cr_localnet_url(const struct cr_localnet *net, uint32_t node, char out[CR_URL_BYTES_MAX]);
void cr_localnet_folder(const struct cr_localnet *net, uint32_t node, char *out);
/* False: some path below the home would be too long. */
bool cr_localnet_home_fits(const struct cr_localnet *net);

#endif
