/* SPDX-License-Identifier: Apache-2.0 */
/* open_api.c: opens the ports for clients. */
#include <string.h>

#include "node/files.h"
#include "node/node_internal.h"

int cr_node_open_api(struct cr_node *node)
{
    const struct cr_config *config = node->config;
    struct cr_config_failure why;
    struct cr_store_failure failure = {0};
    const uint32_t connections =
        cr_node_connections(config->api_connections_max, config->api_tls[0] ? 2 : 1);
    if (connections == 0) return cr_node_refuse(CR_EXIT_USAGE, "files", CR_NODE_FEW_FILES);
    if (!cr_access_open(config, &node->access, &why))
        return cr_node_refuse(CR_EXIT_USAGE, "api", why.text);
    struct cr_api_config api = {.listen = config->api_listen,
                                .tls = config->api_tls[0] ? config->api_tls : NULL,
                                .access = node->access,
                                .connections_max = connections,
                                .streams_max = config->api_streams_max,
                                .origins = config->api_origins,
                                .hosts = config->api_tokens[0] ? NULL : config->api_hosts,
                                .has_page = config->api_page,
                                .dry_run_percent = config->api_dry_run_percent,
                                .dry_run_new_modules = config->api_dry_run_new_modules,
                                .version = CR_VERSION};
    cr_node_backend(node, &api.backend);
    if (cr_api_open(&api, &node->api, &failure) != CR_OK)
        return cr_node_refuse_address("api", failure.err, failure.text);
    cr_executor_set_api(node->executor, node->api);
    return CR_EXIT_OK;
}

/* After the port for validators, which may have the same number. */
int cr_node_open_quic(struct cr_node *node)
{
    const struct cr_config *config = node->config;
    const bool is_auto = strcmp(config->api_quic, "auto") == 0;
    const char *tcp = config->api_tls[0] ? config->api_tls : config->api_listen;
    struct cr_store_failure failure;
    char quoted[600];
    if (!config->api_quic[0] || config->api_client_ca[0] ||
        cr_api_open_quic(node->api, is_auto ? tcp : config->api_quic, config->gso,
                         node->transport_key, &failure) == CR_OK)
        return CR_EXIT_OK;
    if (!is_auto) return cr_node_refuse_address("api", failure.err, failure.text);
    cr_report(CR_LOG_LEVEL_WARN, "api", "no-http3", "text=%s",
              cr_report_quote(failure.text, quoted, sizeof quoted));
    return CR_EXIT_OK;
}
