/* SPDX-License-Identifier: Apache-2.0 */
/* sections.h: describes the sections of a module. The bytes need not be valid. The caller owns the
 * objects, and can print their names and texts. */
#ifndef CR_CLI_CONTRACT_SECTIONS_H
#define CR_CLI_CONTRACT_SECTIONS_H

#include "json/value.h"

/* What contracts/kits/stamp.sh has recorded: those of "compiler", "options" and "interface" that
 * the module has. The last has 64 hexadecimal digits. */
json_t *cr_module_stamp(const uint8_t *bytes, size_t count);
/* A hash for each function and each other section, by names such as "function add". */
json_t *cr_module_parts(const uint8_t *bytes, size_t count);

#endif
