/* SPDX-License-Identifier: Apache-2.0 */
/* module.h: reads the file of a contract's module, and validates it as the ledger would. */
#ifndef CR_CLI_CONTRACT_MODULE_H
#define CR_CLI_CONTRACT_MODULE_H

#include <jansson.h>

#include "base/base.h"

/* Prints a failure and returns the exit code. */
int cr_cli_module_load(const char *path, uint8_t bytes[CR_MODULE_BYTES_MAX], size_t *count);
/* The oldest protocol that accepts a module. 0: none does, or there is no memory to find out. */
uint32_t cr_cli_module_protocol(const uint8_t *bytes, size_t count);
/* A list of the names that the ledger can run. NULL: it cannot be loaded. Prints nothing. */
json_t *cr_cli_module_functions(const uint8_t *bytes, size_t count);

#endif
