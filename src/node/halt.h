/* SPDX-License-Identifier: Apache-2.0 */
/* halt.h: the safety halt of a node, and the file that records it. */
#ifndef CR_NODE_HALT_H
#define CR_NODE_HALT_H

#include "node/node_internal.h"

enum { CR_HALT_PATH_BYTES = CR_PATH_BYTES_MAX + 32 };

/* Stops signing and accepting transactions, and writes DATA/halted.json. `reason` is a static
 * string. */
void cr_node_halt(struct cr_node *node, const char *reason);
/* Whether an earlier process has halted and left this file. `path` is set to its path. */
bool cr_node_was_halted(const struct cr_node *node, char path[CR_HALT_PATH_BYTES]);
/* Version 0.1.0 halts if an epoch begins with a protocol that it does not know. Returns the number
 * of that protocol, or 0 if the halt has another reason. So does the program of the draft, but it
 * has closed the epoch with other effects: then *is_state_wrong is set. */
uint32_t cr_node_halted_before_protocol(const struct cr_node *node, bool *is_state_wrong);

#endif
