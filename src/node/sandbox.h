/* SPDX-License-Identifier: Apache-2.0 */
/* sandbox.h: limits what an intruder can do with the process of a node (docs/security.md). */
#ifndef CR_NODE_SANDBOX_H
#define CR_NODE_SANDBOX_H

#include "base/base.h"

/* Both last for ever, and must come before the first thread. False, with errno: the system does
 * not offer it. */
bool cr_sandbox_files(const char *keys, const char *data);
bool cr_sandbox_calls(bool kills);
/* Both, with a warning for each that is not offered. */
void cr_sandbox_enter(const char *keys, const char *data);

#endif
