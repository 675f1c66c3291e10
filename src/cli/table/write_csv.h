/* SPDX-License-Identifier: Apache-2.0 */
/* write_csv.h: --csv of `list` and `export` (docs/reference/tables.md). */
#ifndef CR_CLI_TABLE_WRITE_CSV_H
#define CR_CLI_TABLE_WRITE_CSV_H

#include "cli/query/query.h"

struct cr_csv_words {
    bool is_on, has_mark, is_for_edit, has_payments;
};
#define CR_OPT_CSV(words)                               \
    CR_OPT_SWITCH("csv", &(words)->is_on, "print CSV"), \
        CR_OPT_SWITCH("bom", &(words)->has_mark,        \
                      "begin the CSV with a byte order mark, which Excel requires")
int cr_csv_check_words(const struct cr_csv_words *words, bool is_json);

/* Prints the records of a list. Returns the exit code. */
int cr_cli_print_table(struct cr_query *query, const char *path, const struct cr_csv_words *words);

extern const char *const cr_operation_columns[]; /* ends with NULL */
void cr_csv_begin_operations(const struct cr_csv_words *words);
/* The operations and movements of a line of an export. */
void cr_csv_print_operations(const json_t *line);

#endif
