/* SPDX-License-Identifier: Apache-2.0 */
/* merge.h: merges two changes of one value, member by member. A value whose `bytes` are NULL does
 * not exist. Unless all the others are objects, each counts as one member, _value. */
#ifndef CR_CLI_TABLE_MERGE_H
#define CR_CLI_TABLE_MERGE_H

#include "cli/table/cells.h"

struct cr_merge {
    struct cr_state_value saved, table, ledger;
    /* NULL, or the set of members that had the table's value since it was saved. Somebody has
     * undone those edits, so to repeat them is a conflict. */
    json_t *undone;
    bool prefers_table; /* in a conflict */
};

/* Returns a list of the conflicts. Each has "column", and of "saved", "table" and "ledger" those
 * that have the member, with its JSON as text. Without a change, `out` equals the ledger. */
json_t *cr_merge_values(const struct cr_merge *merge, struct cr_value_text *out);
/* Adds to `undone` the members in which a past version equals the table. */
void cr_merge_note_version(struct cr_merge *merge, struct cr_state_value version);
/* Returns a list of the members that differ, with "column", "old" and "new" as above. */
json_t *cr_merge_differences(struct cr_state_value old, struct cr_state_value now);

#endif
