/* SPDX-License-Identifier: Apache-2.0 */
/* names.h: the names of a table's columns, and how the words of a user find them. */
#ifndef CR_CLI_TABLE_NAMES_H
#define CR_CLI_TABLE_NAMES_H

#include "cli/table/csv.h"

enum { CR_NO_COLUMN = CR_CSV_COLUMNS_MAX };

struct cr_column_names {
    uint32_t count;
    char *list[CR_CSV_COLUMNS_MAX]; /* point into `text`; may be empty */
    size_t text_bytes;
    char text[2 * CR_CSV_ROW_BYTES_MAX + 32 * CR_CSV_COLUMNS_MAX]; /* each can be replaced once */
};

/* Takes the cells of the current row. Returns how many of them are not empty. */
uint32_t cr_column_names_take(struct cr_column_names *names, const struct cr_csv *csv);
/* Replaces an empty name by "column3", or a repeated one by "price_2". */
void cr_column_names_invent(struct cr_column_names *names, uint32_t column);

/* Both return the place, or CR_NO_COLUMN. */
uint32_t cr_column_find(const struct cr_column_names *names, const char *name);
/* Without that name, it takes the only one that differs in letter case. */
uint32_t cr_column_find_alike(const struct cr_column_names *names, const char *name);

bool cr_names_are_alike(const char *a, const char *b);

#endif
