/* SPDX-License-Identifier: Apache-2.0 */
/* source.h: reads and checks the file of an import (docs/reference/tables.md). A mistake in one row
 * does not end the reading, so that a user sees several at once. */
#ifndef CR_CLI_TABLE_SOURCE_H
#define CR_CLI_TABLE_SOURCE_H

#include "cli/table/rows.h"

struct cr_source {
    const char *path;   /* "-" is standard input */
    const char *prefix; /* may be empty */
    struct cr_words key_columns;
    const char *value_column, *encoding; /* NULL: not given */
    size_t value_bytes_max;

    const char *name; /* for messages */
    bool is_csv;
    struct cr_sheet rows;
    uint64_t mistakes;
    uint64_t left_out; /* keys outside the prefix, and operations that write no record */
};

/* Prints all failures, and returns the exit code. */
int cr_source_read(struct cr_source *source);

/* ---- for the readers of the formats, and differences.c ---- */

/* Counts a mistake of a row, and prints the first few. Returns CR_EXIT_OK: the reading goes on. */
int cr_source_refuse(struct cr_source *source, size_t line, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* After the last row. Returns the exit code. */
int cr_source_judge(const struct cr_source *source);

/* Appends the cell of the next key column to `key`, which is empty before the first. False: it has
 * refused the row. */
bool cr_source_add_to_key(struct cr_source *source, size_t line, uint32_t column, const char *cell,
                          size_t count, struct cr_value_text *key);

struct cr_source_row {
    size_t line;
    struct cr_value_text key, value;
    bool deletes;
    bool is_of_cells; /* its value is an object that was made of cells */
    bool is_sparse;   /* its empty cells are left out of that */
    bool is_of_log;   /* a later operation replaces an earlier one */
};
int cr_source_add(struct cr_source *source, const struct cr_source_row *row);

/* Both take the file. */
int cr_source_read_csv(struct cr_source *source, FILE *file, const char *encoding);
int cr_source_read_json(struct cr_source *source, FILE *file);

#endif
