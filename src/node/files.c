/* SPDX-License-Identifier: Apache-2.0 */
#include "node/files.h"

#include <inttypes.h>
#include <sys/resource.h>

#include "os/report.h"

uint32_t cr_files_share(uint64_t files_max, uint32_t wanted)
{
    if (files_max < CR_NODE_FILES + CR_NODE_CONNECTIONS_MIN) return 0;
    const uint64_t half = files_max / 2;
    const uint64_t left = files_max - (half > CR_NODE_FILES ? half : CR_NODE_FILES);
    return left < wanted ? (uint32_t)left : wanted;
}

void cr_node_raise_files_limit(void)
{
    struct rlimit limit;
    if (getrlimit(RLIMIT_NOFILE, &limit) != 0) return;
    limit.rlim_cur = limit.rlim_max;
    (void)setrlimit(RLIMIT_NOFILE, &limit); /* else the old one stays */
}

uint32_t cr_node_connections(uint32_t wanted, uint32_t tcp_ports)
{
    struct rlimit limit;
    if (getrlimit(RLIMIT_NOFILE, &limit) != 0) return wanted;
    const uint32_t connections = cr_files_share(limit.rlim_cur, wanted * tcp_ports) / tcp_ports;
    if (connections < 4) return 0;
    if (connections < wanted) {
        cr_report(CR_LOG_LEVEL_WARN, "api", "few-files",
                  "connections_max=%" PRIu32 " files_max=%" PRIu64
                  " text=\"api.connections_max is %" PRIu32
                  ", but the process may not open so many files: raise 'ulimit -n', or LimitNOFILE "
                  "in its systemd unit\"",
                  connections, (uint64_t)limit.rlim_cur, wanted);
    }
    return connections;
}
