/* SPDX-License-Identifier: Apache-2.0 */
/* node.h: runs a validator. This layer connects all others. */
#ifndef CR_NODE_NODE_H
#define CR_NODE_NODE_H

#include "config/config.h"
#include "os/exit.h"

/* Runs until SIGTERM or SIGINT, then stops within 2 seconds and returns CR_EXIT_OK. Logs to
 * stderr. */
int cr_node_run(const struct cr_config *config);

#endif
