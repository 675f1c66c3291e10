/* SPDX-License-Identifier: Apache-2.0 */
/* localnet_find.c: where a local network has its folders and ports. */
#include <string.h>
#include <unistd.h>

#include "cli/localnet/localnet.h"

void cr_localnet_folder(const struct cr_localnet *net, uint32_t node, char *out)
{
    char name[32];
    (void)snprintf(name, sizeof name, "node%u", node);
    CR_ASSERT(cr_path_join(out, net->home, name)); /* the home fits */
}

void cr_localnet_url(const struct cr_localnet *net, uint32_t node, char out[CR_URL_BYTES_MAX])
{
    (void)snprintf(out, CR_URL_BYTES_MAX, "http%s://127.0.0.1:%u", net->tls_port > 0 ? "s" : "",
                   (net->tls_port > 0 ? net->tls_port : net->api_port) + node);
}

const char *cr_localnet_command(const struct cr_localnet *net, const char *words,
                                char out[CR_LOCALNET_COMMAND_BYTES])
{
    char home[CR_SHELL_WORD_BYTES];
    const char *word = net->standard_home ? "" : cr_shell_word(net->home, home);
    (void)snprintf(out, CR_LOCALNET_COMMAND_BYTES, "%s localnet %s%s%s", cr_shell_program(), words,
                   net->standard_home ? "" : " --home ", word);
    return out;
}

/* The longest path below the home is keys/consensus.key of the last node. */
bool cr_localnet_home_fits(const struct cr_localnet *net)
{
    return strlen(net->home) + 64 < CR_PATH_BYTES_MAX;
}

int cr_localnet_read(struct cr_localnet *net)
{
    char path[CR_PATH_BYTES_MAX], command[CR_LOCALNET_COMMAND_BYTES];
    if (!cr_localnet_home_fits(net) || !cr_path_join(path, net->home, "localnet.json")) {
        return cr_cli_fail(CR_EXIT_USAGE, "--home: the path is too long");
    }
    if (access(path, F_OK) != 0) {
        return cr_cli_fail(CR_EXIT_NOT_FOUND, "no local network in %s; to create one, run: %s",
                           net->home, cr_localnet_command(net, "up", command));
    }
    int code, nodes = 0, standbys = 0, api = 0, p2p = 0, tls = 0;
    json_t *json = cr_cli_load_json(path, &code);
    if (json == NULL && code != CR_EXIT_USAGE) return code; /* the file cannot be read */
    const bool ok = json_unpack(json, "{s:i,s:i,s:i,s?i,s?i}", "nodes", &nodes, "api_port", &api,
                                "p2p_port", &p2p, "standbys", &standbys, "tls_port", &tls) == 0;
    json_decref(json);
    if (!ok || nodes < 1 || nodes > CR_VALIDATORS_MAX || api < 1 || p2p < 1 ||
        api + nodes > 65536 || p2p + nodes > 65536 || standbys < 0 || standbys >= nodes ||
        tls < 0 || tls > 65536 - nodes) {
        return cr_cli_fail(
            CR_EXIT_USAGE,
            "%s is damaged; remove that file, stop the remaining nodes with this command, then "
            "remove the folder: %s",
            path, cr_localnet_command(net, "down", command));
    }
    net->nodes = (uint32_t)nodes;
    net->standbys = (uint32_t)standbys;
    net->api_port = (uint32_t)api;
    net->tls_port = (uint32_t)tls;
    net->p2p_port = (uint32_t)p2p;
    return CR_EXIT_OK;
}
