/* SPDX-License-Identifier: Apache-2.0 */
/* files.h: divides the files that the process may open between the node and its HTTP clients. The
 * log opens a new one every 16 MiB, so clients must not use them up. */
#ifndef CR_NODE_FILES_H
#define CR_NODE_FILES_H

#include "base/base.h"

enum {
    CR_NODE_FILES = 128, /* reserved for the node at least */
    CR_NODE_CONNECTIONS_MIN = 4,
};

#define CR_NODE_FEW_FILES                                                                          \
    "this process may open fewer than 132 files: raise 'ulimit -n', or LimitNOFILE in its systemd" \
    " unit"

/* How many of the wanted connections are possible: half of the files are for the node, whose state
 * has one for each 64 MiB. 0: fewer than CR_NODE_CONNECTIONS_MIN. */
uint32_t cr_files_share(uint64_t files_max, uint32_t wanted);
/* The same for this process. Logs a warning if fewer connections are possible. */
uint32_t cr_node_connections(uint32_t wanted, uint32_t tcp_ports);
/* As far as allowed. Call it before the state is opened. */
void cr_node_raise_files_limit(void);

#endif
