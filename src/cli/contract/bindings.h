/* SPDX-License-Identifier: Apache-2.0 */
/* bindings.h: writes a client for an interface of interface.h.
 *
 * Of the interface only labels reach the output: inside quotes, or as the end of an identifier
 * whose beginning is ours. So no name can be a keyword or replace a name of ours. */
#ifndef CR_CLI_CONTRACT_BINDINGS_H
#define CR_CLI_CONTRACT_BINDINGS_H

#include "cli/contract/interface.h"

/* "transfer-from" as TransferFrom and as transfer_from. */
struct cr_spelling {
    char camel[CR_CALL_NAME_BYTES_MAX + 1], snake[CR_CALL_NAME_BYTES_MAX + 1];
};
struct cr_spelling cr_bindings_spell(const char *label);
/* False: two functions or two events would get the same identifier. */
bool cr_bindings_are_possible(const json_t *interface, char why[CR_JSON_WHY_BYTES]);

/* ---- bindings_typescript.c, bindings_python.c ---- */
void cr_bindings_typescript(FILE *out, const json_t *interface);
void cr_bindings_python(FILE *out, const json_t *interface);

#endif
