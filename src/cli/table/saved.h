/* SPDX-License-Identifier: Apache-2.0 */
/* saved.h: the last column of `list --for-edit` (docs/reference/tables.md#saved-tables). Its name
 * says when the table was saved, and each cell has the value of its row at that time. So a merge
 * needs no history, and rows may move. */
#ifndef CR_CLI_TABLE_SAVED_H
#define CR_CLI_TABLE_SAVED_H

#include "cli/table/rows.h"

#define CR_SAVED_END "_end" /* the last row has it in this column and in _key */

struct cr_saved_header {
    uint64_t commit, era, rows_count;
    uint64_t chain;  /* the tag of the genesis id */
    uint64_t prefix; /* the tag of the prefix; 0: the table has only some of its records */
    uint64_t sealed; /* 1 if its values were opened by --seal, else 0 */
};
/* A short hash, which is never 0. It finds slips, not forgeries. */
uint64_t cr_saved_tag(const void *bytes, size_t count);

enum { CR_SAVED_CELL_BYTES = 2 * CR_STATE_VALUE_BYTES_MAX };
void cr_saved_write_header(const struct cr_saved_header *header, char out[CR_SAVED_CELL_BYTES]);
CR_MUST_CHECK bool cr_saved_read_header(const char *name, struct cr_saved_header *out);

void cr_saved_write_cell(struct cr_state_value key, struct cr_state_value value,
                         char out[CR_SAVED_CELL_BYTES]);
/* False: it is damaged. `is_copy`: it was written for another key. */
CR_MUST_CHECK bool cr_saved_read_cell(const char *cell, struct cr_state_value key,
                                      struct cr_value_text *value, bool *is_copy);

/* What an import has read of this column. */
struct cr_saved_table {
    bool is_present, has_end;
    struct cr_saved_header header;
    struct cr_sheet values; /* by the present key of their row */
};

#endif
