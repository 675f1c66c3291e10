/* SPDX-License-Identifier: Apache-2.0 */
/* sandbox.h: limits what an intruder can do with the process of a node (docs/security.md). */
#ifndef CR_NODE_SANDBOX_H
#define CR_NODE_SANDBOX_H

#include "config/config.h"

/* Both last for ever, and must come before the first thread. False, with errno: the system does
 * not offer it. */
bool cr_sandbox_files(const struct cr_config *config);
bool cr_sandbox_calls(bool kills);

#endif
