/* SPDX-License-Identifier: Apache-2.0 */
/* interface.h: the functions and events of a contract, with their data in a subset of JSON Schema
 * (contracts/kits/interfaces.md).
 *
 * An interface is a stranger's text. All functions take only what cr_interface_parse has returned.
 * There each "$ref" is replaced by its schema, size and depth are bounded, a description has only
 * visible characters, and every other text is a label: letters, digits, '_', '-' and '.'. */
#ifndef CR_CLI_CONTRACT_INTERFACE_H
#define CR_CLI_CONTRACT_INTERFACE_H

#include <stdio.h>

#include "json/value.h"

enum { CR_INTERFACE_BYTES_MAX = 32768 };

enum cr_schema_type {
    CR_SCHEMA_OBJECT,
    CR_SCHEMA_ARRAY,
    CR_SCHEMA_INTEGER,
    CR_SCHEMA_NUMBER,
    CR_SCHEMA_STRING,
    CR_SCHEMA_BOOLEAN,
    CR_SCHEMA_NULL,
    CR_SCHEMA_TYPES,
};
extern const char *const cr_schema_type_names[CR_SCHEMA_TYPES];

/* The caller owns the result. NULL: `why` names the place and the mistake. */
json_t *cr_interface_parse(const char *text, size_t count, char why[CR_JSON_WHY_BYTES]);

/* Only a deploy runs init, and only an upgrade runs migrate. */
bool cr_interface_is_callable(const char *function);

/* In these, a schema that is NULL allows all. */
bool cr_schema_names_type(const json_t *schema, enum cr_schema_type type);
bool cr_schema_allows_type(const json_t *schema, enum cr_schema_type type);
bool cr_schema_has_format(const json_t *schema, const char *format);
/* Whether the list "required" or "enum" has this text. */
bool cr_schema_lists(const json_t *schema, const char *keyword, const char *text);

/* ---- interface_input.c ---- */
bool cr_interface_allows(const json_t *interface, const char *function, const char *input,
                         size_t count, char why[CR_JSON_WHY_BYTES]);

/* ---- interface_changes.c ---- */
/* Prints a line for each change that can break a client of `before`. Functions that go away are
 * left out, because the exports of the modules show them. */
void cr_interface_print_changes(FILE *out, const json_t *before, const json_t *after);

/* ---- interface_print.c ---- */
void cr_interface_print(FILE *out, const json_t *interface);

#endif
