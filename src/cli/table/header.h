/* SPDX-License-Identifier: Apache-2.0 */
/* header.h: finds the delimiter and the header of a table (docs/reference/tables.md). It looks for
 * the names of the key columns. If there are none, the shape of the rows must leave no doubt. */
#ifndef CR_CLI_TABLE_HEADER_H
#define CR_CLI_TABLE_HEADER_H

#include "cli/table/names.h"
#include "cli/table/source.h"

struct cr_table_header {
    size_t line;
    uint32_t rows_before;
    uint32_t written_count; /* of its cells, also the empty ones at its end */
    bool is_export;
    struct cr_column_names names; /* none without a header */
};

/* Afterwards the next row of `csv` is the first with data. Returns the exit code. It has printed
 * its failure, but leaves a fault of `csv` to the caller. */
int cr_table_header_find(const struct cr_source *source, struct cr_csv *csv,
                         struct cr_table_header *out);
/* The advice for a file that `delimiter` should perhaps not split. */
const char *cr_table_one_column_advice(char delimiter);
/* Returns to the first row with data. */
void cr_table_header_pass(const struct cr_source *source, struct cr_csv *csv,
                          const struct cr_table_header *header);
/* Prints the fault, and the names. Returns the exit code. */
int cr_table_header_refuse(const struct cr_source *source, const struct cr_table_header *header,
                           const char *format, ...) __attribute__((format(printf, 3, 4)));

#endif
