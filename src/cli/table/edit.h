/* SPDX-License-Identifier: Apache-2.0 */
/* edit.h: finds the value that the user means by a row of a saved table. It is the saved value with
 * the edited cells, so all else keeps its type, spelling and place. */
#ifndef CR_CLI_TABLE_EDIT_H
#define CR_CLI_TABLE_EDIT_H

#include "cli/table/cells.h"
#include "cli/table/spelling.h"

struct cr_editor {
    json_t *columns; /* borrowed: the set of those that the table has */
    /* For each column, a member as written. A cell that was empty takes its type. While this is
     * NULL, such a cell sets `needs_examples`. */
    json_t *examples;
    bool takes_reformatted, takes_retyped;

    /* Of the last row. */
    struct cr_value_text value;
    bool needs_examples;
    uint32_t spellings[CR_SPELLINGS]; /* how many of its cells were judged so */
    char refusal[CR_CELL_NOTE_BYTES]; /* empty: there is none */
};

/* A zero byte follows both values. `saved.bytes` is NULL for a new row. */
void cr_edit_row(struct cr_editor *editor, struct cr_state_value saved, struct cr_state_value row,
                 bool is_of_cells);
/* Adds the members of a saved value. A column with several types has no example. */
void cr_edit_add_examples(json_t *examples, struct cr_state_value saved);

#endif
