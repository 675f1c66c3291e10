/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/table/short_rows.h"

void cr_short_rows_add(struct cr_short_rows *rows, const struct cr_csv *csv, uint32_t columns)
{
    const struct cr_short_row row = {csv->line, csv->written_count};
    const uint32_t open_cells = rows->open_cells;
    rows->open_cells = 0;
    if (row.cells >= columns) {
        rows->has_whole_row = true;
        rows->has_empty_end |= csv->cells_count < columns;
        rows->at_end = 0;
        return;
    }
    if (rows->count++ == 0) rows->first = row;
    if (!csv->has_line_end) rows->cut_off = row;
    if (open_cells + row.cells == columns + 1) {
        rows->halves += 2;
        rows->at_end--;
    } else {
        rows->open_cells = row.cells;
        rows->at_end++;
    }
}

struct cr_short_row cr_short_rows_doubt(const struct cr_short_rows *rows)
{
    const bool is_damage = rows->has_whole_row && rows->halves + rows->at_end == rows->count;
    return is_damage || rows->has_empty_end ? rows->first : rows->cut_off;
}
