/* SPDX-License-Identifier: Apache-2.0 */
/* cells.h: a row of a table as the value of a record: a JSON object with one member for each
 * column. Numbers keep their spelling, so the text is read and written here, and jansson only
 * checks it. */
#ifndef CR_CLI_TABLE_CELLS_H
#define CR_CLI_TABLE_CELLS_H

#include <jansson.h>

#include "ledger/state.h"

/* The columns of Creto's own tables. */
#define CR_KEY_COLUMN    "_key"
#define CR_VALUE_COLUMN  "_value"
#define CR_WRITER_COLUMN "_writer"
#define CR_OPENED_COLUMN "_was_sealed"
#define CR_SAVED_COLUMN  "_saved:" /* begins the name; see saved.h */

/* A value that is being written. Of one that is too large, only `count` is right. */
struct cr_value_text {
    size_t count;
    uint8_t bytes[CR_STATE_VALUE_BYTES_MAX];
};
void cr_value_add(struct cr_value_text *value, const void *bytes, size_t count);
/* Of a value that is too large, only `count` may be read. */
static inline struct cr_state_value cr_value_view(const struct cr_value_text *value)
{
    return (struct cr_state_value){value->bytes, (uint32_t)value->count};
}
bool cr_value_equal(struct cr_state_value a, struct cr_state_value b);
/* Appends valid JSON without its white space. */
void cr_value_add_json(struct cr_value_text *value, const char *text);
/* Appends a member whose value is text. cr_value_end_object follows the last one. */
void cr_value_add_cell(struct cr_value_text *value, const char *name, const char *text,
                       size_t count);
/* The same for a member whose value is valid JSON. */
void cr_value_add_member(struct cr_value_text *value, const char *name, const char *json);
void cr_value_end_object(struct cr_value_text *value);

/* The members of an object as an object of texts: each one's JSON, as it is written. `object` is
 * what jansson has made of `text`. */
json_t *cr_members_as_written(json_t *object, const char *text);
/* The same, but a string stands for itself. NULL: the value is no object, or a table could not
 * have its names as columns. `written` may be NULL; else it gets the result of the above. */
json_t *cr_cells_of(struct cr_state_value value, json_t **written);

/* Only `written` of the above. */
json_t *cr_members_of(struct cr_state_value value);
/* Its inverse, without white space. */
void cr_value_of_members(struct cr_value_text *out, json_t *members);
/* A quick test, for any bytes. True: if `old` is an object, `now` has all its names. */
bool cr_value_keeps_names(struct cr_state_value old, struct cr_state_value now);

enum cr_member_type {
    CR_MEMBER_TEXT,
    CR_MEMBER_NUMBER,
    CR_MEMBER_TRUTH,
    CR_MEMBER_LIST,
    CR_MEMBER_OBJECT
};
/* Of a member as written. NULL and null count as text. */
enum cr_member_type cr_member_type(const char *member);
/* Appends a cell as JSON of the type that the member `model` has; an empty cell that cannot be
 * text is null. False: it does not have that type, and is appended as text. */
bool cr_value_add_typed(struct cr_value_text *value, const char *model, const char *cell,
                        size_t count);
enum { CR_CELL_NOTE_BYTES = 448 };
void cr_cells_explain_type(const char *name, const char *model, const char *cell,
                           char out[CR_CELL_NOTE_BYTES]);

/* A row of a table against the record that it replaces. */
struct cr_merged {
    bool is_same;
    /* If not: the new value, in which members keep their type. */
    struct cr_value_text value;
    /* Empty, or describes the first cell that looks as if a spreadsheet has reformatted it. */
    char reformatted[CR_CELL_NOTE_BYTES];
    char retyped[CR_CELL_NOTE_BYTES]; /* the same for a cell that had to become text */
};
/* `is_sparse`: the empty cells of the row were left out. */
void cr_cells_merge(struct cr_state_value old, struct cr_state_value row, bool is_sparse,
                    struct cr_merged *out);
/* The same for a value that is one cell, and differs. */
void cr_cells_replace(struct cr_state_value old, struct cr_state_value cell, struct cr_merged *out);

#endif
