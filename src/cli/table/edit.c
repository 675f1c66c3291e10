/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/table/edit.h"

#include <stdio.h>

#include "cli/table/csv.h"

void cr_edit_add_examples(json_t *examples, struct cr_state_value saved)
{
    json_t *members = cr_members_of(saved), *member;
    const char *name;
    json_object_foreach(members, name, member)
    {
        const char *text = json_string_value(member);
        const json_t *known = json_object_get(examples, name);
        if (strcmp(text, "null") == 0 || strcmp(text, "\"\"") == 0) continue;
        if (known == NULL)
            json_object_set(examples, name, member);
        else if (cr_member_type(json_string_value(known)) != cr_member_type(text))
            json_object_set_new(examples, name, json_null());
    }
    json_decref(members);
}

/* A saved table shows CR LF as LF. */
static bool is_shown_as(struct cr_state_value old, struct cr_state_value now)
{
    static char shown[CR_STATE_VALUE_BYTES_MAX + 1];
    const size_t count = cr_cell_drop_returns((const char *)old.bytes, old.count, shown);
    return cr_value_equal((struct cr_state_value){(const uint8_t *)shown, (uint32_t)count}, now);
}

static bool is_edited(struct cr_editor *e, const char *name, struct cr_state_value old,
                      struct cr_state_value now)
{
    const char *a = (const char *)old.bytes, *b = (const char *)now.bytes;
    if (cr_value_equal(old, now) || is_shown_as(old, now)) return false;
    if (e->takes_reformatted || strlen(a) < old.count || strlen(b) < now.count) return true;
    const enum cr_spelling spelling = cr_spelling_compare(a, b);
    e->spellings[spelling]++;
    if (spelling == CR_SPELLING_DOUBTFUL || spelling == CR_SPELLING_UNCLEAR)
        cr_spelling_explain(name, a, b, e->refusal, sizeof e->refusal);
    return spelling == CR_SPELLING_EDITED;
}

static struct cr_state_value text_of(const json_t *cell)
{
    return (struct cr_state_value){(const uint8_t *)(cell != NULL ? json_string_value(cell) : ""),
                                   (uint32_t)json_string_length(cell)};
}

static const char *find_example(struct cr_editor *e, const char *name, const char *now)
{
    const char *example = json_string_value(json_object_get(e->examples, name));
    char text[CR_SPELLING_BYTES];
    e->needs_examples = e->examples == NULL;
    if (example == NULL || example[0] != '"' || e->takes_reformatted) return example;
    (void)snprintf(text, sizeof text, "%.*s", (int)strlen(example) - 2, example + 1);
    if (cr_spelling_is_other_date_form(text, now)) {
        (void)snprintf(
            e->refusal, sizeof e->refusal,
            "the date '%.40s' in the column %.60s is not written like '%.40s'" CR_SPELLING_ADVICE,
            now, name, text);
    }
    return example;
}

static void set_member(struct cr_editor *e, json_t *members, const char *name,
                       struct cr_state_value cell)
{
    static struct cr_value_text member;
    const char *model = json_string_value(json_object_get(members, name));
    const char *text = (const char *)cell.bytes;
    if (model == NULL || strcmp(model, "null") == 0) model = find_example(e, name, text);
    member.count = 0;
    if (!cr_value_add_typed(&member, model, text, cell.count) && !e->takes_retyped)
        cr_cells_explain_type(name, model, text, e->refusal);
    /* A member that is cut here makes the value too large, which the caller refuses. */
    json_object_set_new(members, name,
                        json_stringn_nocheck((const char *)member.bytes,
                                             cr_min(member.count, sizeof member.bytes)));
}

/* False: no cell is edited. */
static bool edit_members(struct cr_editor *e, const json_t *old_cells, const json_t *cells,
                         json_t *members)
{
    bool has_edits = false;
    for (void *i = json_object_iter(e->columns); i; i = json_object_iter_next(e->columns, i)) {
        const char *name = json_object_iter_key(i);
        const struct cr_state_value now = text_of(json_object_get(cells, name));
        if (!is_edited(e, name, text_of(json_object_get(old_cells, name)), now)) continue;
        set_member(e, members, name, now);
        has_edits = true;
    }
    return has_edits;
}

static void edit_cells(struct cr_editor *e, struct cr_state_value saved, struct cr_state_value row)
{
    json_t *members, *old_cells = cr_cells_of(saved, &members), *cells = cr_cells_of(row, NULL);
    if (members == NULL) members = json_object();
    if (cells == NULL && row.count > strlen("{}"))
        (void)snprintf(e->refusal, sizeof e->refusal, "the name of a column is not plain text");
    else if (edit_members(e, old_cells, cells, members))
        cr_value_of_members(&e->value, members);
    else if (saved.bytes == NULL)
        cr_value_add(&e->value, row.bytes, row.count);
    else if (old_cells != NULL || json_object_get(e->columns, CR_VALUE_COLUMN) == NULL)
        cr_value_add(&e->value, saved.bytes, saved.count); /* else its _value was emptied */
    json_decref(members);
    json_decref(old_cells);
    json_decref(cells);
}

void cr_edit_row(struct cr_editor *e, struct cr_state_value saved, struct cr_state_value row,
                 bool is_of_cells)
{
    e->value.count = 0;
    e->needs_examples = false;
    e->refusal[0] = 0;
    memset(e->spellings, 0, sizeof e->spellings);
    if ((is_of_cells || row.count == 0) && !cr_value_equal(saved, row))
        edit_cells(e, saved, row);
    else if (saved.bytes == NULL || is_edited(e, CR_VALUE_COLUMN, saved, row))
        cr_value_add(&e->value, row.bytes, row.count);
    else
        cr_value_add(&e->value, saved.bytes, saved.count);
}
