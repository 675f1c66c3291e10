/* SPDX-License-Identifier: Apache-2.0 */
/* interface_checks.h: what `contract check`, `call` and `upgrade` do if there is an interface. The
 * functions print a failure and return the exit code. */
#ifndef CR_CLI_CONTRACT_INTERFACE_CHECKS_H
#define CR_CLI_CONTRACT_INTERFACE_CHECKS_H

#include "cli/requests.h"

/* Warns unless the interface beside a module has exactly the functions in `exports`. */
int cr_interface_check_module(const char *path, const uint8_t *bytes, size_t count,
                              const json_t *exports);
/* `op` is a CALL that names its code. */
int cr_interface_check_call(struct cr_urls *urls, const json_t *op);
/* Says on stderr what goes away if the module with this path and stamp replaces that code. */
int cr_interface_check_upgrade(struct cr_urls *urls, const char *code_hash, const char *path,
                               const json_t *stamp);

#endif
