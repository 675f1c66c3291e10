/* SPDX-License-Identifier: Apache-2.0 */
/* short_rows.h: tells a table whose rows omit their empty last cells from one that is damaged. */
#ifndef CR_CLI_TABLE_SHORT_ROWS_H
#define CR_CLI_TABLE_SHORT_ROWS_H

#include "cli/table/csv.h"

struct cr_short_row {
    size_t line; /* 0: there is none */
    uint32_t cells;
};

/* It begins as all zero. */
struct cr_short_rows {
    uint64_t count;
    uint64_t halves;     /* that make a whole row with their neighbour */
    uint64_t at_end;     /* the others, since the last whole row */
    uint32_t open_cells; /* of the last row, if it may be a first half */
    bool has_whole_row;
    bool has_empty_end; /* some row does not omit an empty last cell */
    struct cr_short_row first, cut_off;
};

/* Counts the current row. */
void cr_short_rows_add(struct cr_short_rows *rows, const struct cr_csv *csv, uint32_t columns);
/* A row that may be a footer, cut off, or broken by a line end. */
struct cr_short_row cr_short_rows_doubt(const struct cr_short_rows *rows);

#endif
