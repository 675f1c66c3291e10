/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/table/cells.h"

#include <stdio.h>
#include <strings.h>

#include "cli/table/csv.h"
#include "cli/table/spelling.h"
#include "json/parse.h"

#define BLANKS " \t\r\n"

/* ---- writing ---- */

void cr_value_add(struct cr_value_text *value, const void *bytes, size_t count)
{
    if (count > 0 && value->count + count <= sizeof value->bytes)
        memcpy(value->bytes + value->count, bytes, count);
    value->count += count;
}

void cr_value_add_json(struct cr_value_text *value, const char *text)
{
    const size_t count = strlen(text);
    for (size_t at = 0, end; at < count; at = end) {
        end = text[at] == '"' ? cr_json_skip_string(text, count, at) : at + 1;
        if (strchr(BLANKS, text[at]) == NULL) cr_value_add(value, text + at, end - at);
    }
}

static void add_string(struct cr_value_text *value, const char *text, size_t count)
{
    static const char plain[] = "\"\\\n\t", escaped[] = "\"\\nt";
    size_t begin = 0;
    cr_value_add(value, "\"", 1);
    for (size_t at = 0; at < count; at++) {
        const uint8_t c = (uint8_t)text[at];
        if (c >= ' ' && c != '"' && c != '\\') continue;
        const char *known = memchr(plain, c, sizeof plain - 1);
        char escape[8];
        if (known != NULL)
            (void)snprintf(escape, sizeof escape, "\\%c", escaped[known - plain]);
        else
            (void)snprintf(escape, sizeof escape, "\\u%04x", c);
        cr_value_add(value, text + begin, at - begin);
        cr_value_add(value, escape, strlen(escape));
        begin = at + 1;
    }
    cr_value_add(value, text + begin, count - begin);
    cr_value_add(value, "\"", 1);
}

static void add_name(struct cr_value_text *value, const char *name)
{
    cr_value_add(value, value->count == 0 ? "{" : ",", 1);
    add_string(value, name, strlen(name));
    cr_value_add(value, ":", 1);
}

void cr_value_add_cell(struct cr_value_text *value, const char *name, const char *text,
                       size_t count)
{
    add_name(value, name);
    add_string(value, text, count);
}

void cr_value_add_member(struct cr_value_text *value, const char *name, const char *json)
{
    add_name(value, name);
    cr_value_add_json(value, json);
}

void cr_value_end_object(struct cr_value_text *value)
{
    if (value->count == 0) cr_value_add(value, "{", 1);
    cr_value_add(value, "}", 1);
}

void cr_value_of_members(struct cr_value_text *out, json_t *members)
{
    out->count = 0;
    for (void *i = json_object_iter(members); i != NULL; i = json_object_iter_next(members, i)) {
        add_name(out, json_object_iter_key(i));
        cr_value_add_json(out, json_string_value(json_object_iter_value(i)));
    }
    cr_value_end_object(out);
}

/* ---- types ---- */

enum cr_member_type cr_member_type(const char *member)
{
    if (member == NULL || member[0] == '"' || member[0] == 'n') return CR_MEMBER_TEXT;
    if (member[0] == 't' || member[0] == 'f') return CR_MEMBER_TRUTH;
    return member[0] == '['   ? CR_MEMBER_LIST
           : member[0] == '{' ? CR_MEMBER_OBJECT
                              : CR_MEMBER_NUMBER;
}

/* NULL: the cell does not have this type. */
static const char *spell_as(enum cr_member_type type, const char *cell,
                            char number[CR_SPELLING_BYTES])
{
    if (cell[0] == 0 || strcmp(cell, "null") == 0) return "null";
    if (type == CR_MEMBER_TRUTH) return cr_spelling_truth(cell);
    if (type == CR_MEMBER_NUMBER && cr_spelling_number(cell, number)) cell = number;
    const size_t flags = JSON_REJECT_DUPLICATES | JSON_DECODE_INT_AS_REAL | JSON_ALLOW_NUL;
    json_t *json = json_loads(cell, flags | JSON_DECODE_ANY, NULL);
    const bool fits = json != NULL && cr_member_type(cell + strspn(cell, BLANKS)) == type;
    json_decref(json);
    return fits ? cell : NULL;
}

bool cr_value_add_typed(struct cr_value_text *value, const char *model, const char *cell,
                        size_t count)
{
    char number[CR_SPELLING_BYTES];
    const enum cr_member_type type = cr_member_type(model);
    const char *json =
        type != CR_MEMBER_TEXT && strlen(cell) == count ? spell_as(type, cell, number) : NULL;
    if (json == number && strchr(model, '.') == NULL) { /* a format must not make 7.00 of 7 */
        const size_t end = cr_spelling_unpadded(number);
        if (number[end] == '.') number[end] = 0;
    }
    if (json != NULL)
        cr_value_add_json(value, json);
    else
        add_string(value, cell, count);
    return json != NULL || type == CR_MEMBER_TEXT;
}

void cr_cells_explain_type(const char *name, const char *model, const char *cell,
                           char out[CR_CELL_NOTE_BYTES])
{
    static const char *const types[] = {"text", "a number such as 1100.5", "true or false",
                                        "a list in JSON", "an object in JSON"};
    (void)snprintf(out, CR_CELL_NOTE_BYTES,
                   "the column %.60s needs %s, not '%.40s'; --retype writes it as text", name,
                   types[cr_member_type(model)], cell);
}

/* ---- reading ---- */

bool cr_value_equal(struct cr_state_value a, struct cr_state_value b)
{
    return a.count == b.count && (a.count == 0 || memcmp(a.bytes, b.bytes, a.count) == 0);
}

/* Reads from the brace or comma before a member to the one after it. Returns its quoted name. */
static struct cr_state_value take_name(struct cr_state_value object, size_t *at)
{
    const char *text = (const char *)object.bytes;
    struct cr_state_value name = {0};
    size_t i = *at + 1;
    for (size_t depth = 0, end; i < object.count && (depth > 0 || text[i] != ','); i = end) {
        end = text[i] == '"' ? cr_json_skip_string(text, object.count, i) : i + 1;
        if (text[i] == '"' && name.count == 0)
            name = (struct cr_state_value){object.bytes + i, (uint32_t)(end - i)};
        depth += text[i] == '{' || text[i] == '[';
        depth -= depth > 0 && (text[i] == '}' || text[i] == ']');
    }
    *at = i;
    return name;
}

bool cr_value_keeps_names(struct cr_state_value old, struct cr_state_value now)
{
    if (old.count == 0 || old.bytes[0] != '{') return true;
    bool keeps = now.count > 0 && now.bytes[0] == '{';
    for (size_t a = 0, b = 0; keeps && a < old.count;)
        keeps = cr_value_equal(take_name(old, &a), take_name(now, &b));
    return keeps;
}

/* The place of the comma or brace that ends a member. */
static size_t find_end(const char *text, size_t count, size_t at)
{
    for (size_t depth = 0; depth > 0 || (text[at] != ',' && text[at] != '}');) {
        depth += text[at] == '{' || text[at] == '[';
        depth -= text[at] == '}' || text[at] == ']';
        at = text[at] == '"' ? cr_json_skip_string(text, count, at) : at + 1;
    }
    return at;
}

/* jansson keeps the order of the members. */
json_t *cr_members_as_written(json_t *object, const char *text)
{
    const size_t count = strlen(text);
    json_t *members = json_object();
    size_t at = 0;
    for (void *i = json_object_iter(object); i != NULL; i = json_object_iter_next(object, i)) {
        at = cr_json_skip_string(text, count, at + strcspn(text + at, "\""));
        const size_t begin = at + strspn(text + at, BLANKS ":");
        size_t end = at = find_end(text, count, begin);
        while (strchr(BLANKS, text[end - 1]) != NULL)
            end--;
        json_object_set_new_nocheck(members, json_object_iter_key(i),
                                    json_stringn_nocheck(text + begin, end - begin));
    }
    return members;
}

static bool is_column(const char *name)
{
    const size_t count = strlen(name);
    return count > 0 && cr_cell_is_text(name, count) && strchr(BLANKS, name[0]) == NULL &&
           strchr(BLANKS, name[count - 1]) == NULL && strcmp(name, CR_KEY_COLUMN) != 0 &&
           strcmp(name, CR_VALUE_COLUMN) != 0 && strcmp(name, CR_WRITER_COLUMN) != 0 &&
           strcmp(name, CR_OPENED_COLUMN) != 0 &&
           strncasecmp(name, CR_SAVED_COLUMN, strlen(CR_SAVED_COLUMN)) != 0;
}

json_t *cr_cells_of(struct cr_state_value value, json_t **written)
{
    char text[CR_STATE_VALUE_BYTES_MAX + 1];
    if (written != NULL) *written = NULL;
    if (value.count == 0 || value.bytes[0] != '{' || memchr(value.bytes, 0, value.count))
        return NULL;
    memcpy(text, value.bytes, value.count);
    text[value.count] = 0;
    json_t *cells =
        json_loads(text, JSON_REJECT_DUPLICATES | JSON_DECODE_INT_AS_REAL | JSON_ALLOW_NUL, NULL);
    json_t *members = cr_members_as_written(cells, text);
    bool is_row = json_object_size(cells) > 0;
    for (void *i = json_object_iter(cells); i != NULL; i = json_object_iter_next(cells, i)) {
        const char *name = json_object_iter_key(i);
        is_row &= is_column(name);
        if (!json_is_string(json_object_iter_value(i)))
            json_object_iter_set(cells, i, json_object_get(members, name));
    }
    if (is_row && written != NULL) *written = json_incref(members);
    json_decref(members);
    if (is_row) return cells;
    json_decref(cells);
    return NULL;
}

json_t *cr_members_of(struct cr_state_value value)
{
    json_t *members;
    json_decref(cr_cells_of(value, &members));
    return members;
}

/* ---- changes ---- */

/* Without a saved value, nothing tells another spelling from an edit. */
static void check_spelling(const char *name, const char *old, const char *now,
                           struct cr_merged *out)
{
    if (old == NULL || out->reformatted[0] != 0) return;
    const enum cr_spelling spelling = cr_spelling_compare(old, now);
    if (spelling != CR_SPELLING_EDITED && spelling != CR_SPELLING_UNCLEAR)
        cr_spelling_explain(name, old, now, out->reformatted, sizeof out->reformatted);
}

void cr_cells_replace(struct cr_state_value old, struct cr_state_value cell, struct cr_merged *out)
{
    char was[64], now[64];
    (void)snprintf(was, sizeof was, "%.*s", (int)old.count, old.bytes);
    (void)snprintf(now, sizeof now, "%.*s", (int)cell.count, cell.bytes);
    out->value.count = 0;
    out->reformatted[0] = out->retyped[0] = 0;
    cr_value_add(&out->value, cell.bytes, cell.count);
    out->is_same = false;
    if (strlen(was) == old.count && strlen(now) == cell.count)
        check_spelling("of the value", was, now, out);
}

static void change_member(const char *name, const char *model, const json_t *was,
                          const json_t *cell, struct cr_merged *out)
{
    static struct cr_value_text member;
    const char *text = json_string_value(cell);
    member.count = 0;
    if (!cr_value_add_typed(&member, model, text, json_string_length(cell)))
        cr_cells_explain_type(name, model, text, out->retyped);
    add_name(&out->value, name);
    cr_value_add(&out->value, member.bytes, member.count);
    out->is_same = false;
    /* The type has already made false of FALSE. */
    if (model != NULL && member.count == strlen(model) &&
        memcmp(member.bytes, model, member.count) == 0)
        return;
    check_spelling(name, json_string_value(was), text, out);
}

/* An empty cell also stands for a member that the record does not have. */
void cr_cells_merge(struct cr_state_value old, struct cr_state_value row, bool is_sparse,
                    struct cr_merged *out)
{
    json_t *written, *old_cells = cr_cells_of(old, &written), *cells = cr_cells_of(row, NULL);
    size_t kept = 0;
    if (is_sparse && cells == NULL && row.count == strlen("{}")) cells = json_object();
    out->is_same = old_cells != NULL && cells != NULL;
    out->value.count = 0;
    out->reformatted[0] = out->retyped[0] = 0;
    if (!out->is_same) cr_value_add(&out->value, row.bytes, row.count);
    const bool merges = out->is_same;
    for (void *i = json_object_iter(cells); merges && i; i = json_object_iter_next(cells, i)) {
        const char *name = json_object_iter_key(i);
        const json_t *cell = json_object_iter_value(i), *was = json_object_get(old_cells, name);
        if (json_equal(cell, was)) {
            add_name(&out->value, name);
            cr_value_add_json(&out->value, json_string_value(json_object_get(written, name)));
            kept++;
        } else if (was != NULL || json_string_length(cell) > 0) {
            change_member(name, json_string_value(json_object_get(written, name)), was, cell, out);
        }
    }
    for (void *i = json_object_iter(old_cells); merges && is_sparse && i;
         i = json_object_iter_next(old_cells, i)) {
        const char *name = json_object_iter_key(i);
        if (json_object_get(cells, name) || json_string_length(json_object_iter_value(i)) > 0)
            continue;
        cr_value_add_cell(&out->value, name, "", 0);
        kept++;
    }
    if (merges) cr_value_end_object(&out->value);
    out->is_same &= kept == json_object_size(old_cells);
    json_decref(written);
    json_decref(old_cells);
    json_decref(cells);
}
