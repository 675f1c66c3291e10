/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/table/merge.h"

#include <stdlib.h>

#include "cli/record_word.h"
#include "cli/table/spelling.h"

enum { SAVED, TABLE, LEDGER, SIDES };

static json_t *as_one_member(struct cr_state_value value)
{
    json_t *json = cr_record_json(value.bytes, value.count);
    char *text = json_dumps(json, JSON_ENCODE_ANY | JSON_COMPACT);
    json_t *members = json_pack("{s:s}", CR_VALUE_COLUMN, text);
    CR_ASSERT(members != NULL);
    free(text);
    json_decref(json);
    return members;
}

/* Returns whether they are objects. */
static bool split(const struct cr_state_value *values, size_t count, json_t **out)
{
    bool are_objects = true;
    for (size_t i = 0; i < count; i++) {
        out[i] = values[i].bytes != NULL ? cr_members_of(values[i]) : json_object();
        are_objects &= out[i] != NULL;
    }
    for (size_t i = 0; i < count && !are_objects; i++) {
        if (values[i].bytes == NULL) continue;
        json_decref(out[i]);
        out[i] = as_one_member(values[i]);
    }
    return are_objects;
}

/* A program that writes a record again may choose other escapes and white space. */
static bool is_same_member(const json_t *a, const json_t *b)
{
    if (a == NULL || b == NULL) return a == b;
    if (json_equal(a, b)) return true;
    json_t *x = json_loads(json_string_value(a), JSON_DECODE_ANY | JSON_ALLOW_NUL, NULL);
    json_t *y = json_loads(json_string_value(b), JSON_DECODE_ANY | JSON_ALLOW_NUL, NULL);
    const bool is_same = !json_is_number(x) && json_equal(x, y);
    json_decref(x);
    json_decref(y);
    return is_same;
}

/* 0.5 and 0.50 are no conflict. */
static bool agree(const json_t *a, const json_t *b)
{
    if (a == NULL || b == NULL) return a == b;
    const char *x = json_string_value(a), *y = json_string_value(b);
    const size_t count = cr_spelling_unpadded(x);
    return (count == cr_spelling_unpadded(y) && memcmp(x, y, count) == 0) || is_same_member(a, b);
}

json_t *cr_merge_values(const struct cr_merge *merge, struct cr_value_text *out)
{
    const struct cr_state_value values[SIDES] = {merge->saved, merge->table, merge->ledger};
    json_t *sides[SIDES], *conflicts = json_array(), *mine;
    const bool are_objects = split(values, SIDES, sides);
    bool changes = false;
    const char *name;
    json_object_foreach(sides[TABLE], name, mine)
    {
        json_t *saved = json_object_get(sides[SAVED], name);
        json_t *theirs = json_object_get(sides[LEDGER], name);
        if (is_same_member(mine, saved) || is_same_member(mine, theirs)) continue;
        if (agree(mine, theirs) && !agree(mine, saved)) continue;
        /* Two new records with one key are two things, whatever members they have. */
        if (!agree(theirs, saved) || merge->saved.bytes == NULL ||
            json_object_get(merge->undone, name) != NULL) {
            json_array_append_new(conflicts,
                                  json_pack("{s:s, s:O*, s:O, s:O*}", "column", name, "saved",
                                            saved, "table", mine, "ledger", theirs));
            if (!merge->prefers_table) continue;
        }
        json_object_set(sides[LEDGER], name, mine);
        changes = true;
    }
    const struct cr_state_value whole = values[changes ? TABLE : LEDGER];
    out->count = 0;
    if (changes && are_objects)
        cr_value_of_members(out, sides[LEDGER]);
    else
        cr_value_add(out, whole.bytes, whole.count);
    for (size_t i = 0; i < SIDES; i++)
        json_decref(sides[i]);
    return conflicts;
}

void cr_merge_note_version(struct cr_merge *merge, struct cr_state_value version)
{
    json_t *sides[2], *member;
    const char *name;
    (void)split((struct cr_state_value[]){merge->table, version}, 2, sides);
    json_object_foreach(sides[0], name, member)
    {
        if (is_same_member(member, json_object_get(sides[1], name)))
            json_object_set_new(merge->undone, name, json_true());
    }
    json_decref(sides[0]);
    json_decref(sides[1]);
}

json_t *cr_merge_differences(struct cr_state_value old, struct cr_state_value now)
{
    json_t *sides[2], *list = json_array(), *member;
    const char *name;
    (void)split((struct cr_state_value[]){old, now}, 2, sides);
    json_object_foreach(sides[0], name, member)
    {
        json_t *after = json_object_get(sides[1], name);
        if (is_same_member(member, after)) continue;
        json_array_append_new(
            list, json_pack("{s:s, s:O, s:O*}", "column", name, "old", member, "new", after));
    }
    json_object_foreach(sides[1], name, member)
    {
        if (json_object_get(sides[0], name) == NULL)
            json_array_append_new(list, json_pack("{s:s, s:O}", "column", name, "new", member));
    }
    json_decref(sides[0]);
    json_decref(sides[1]);
    return list;
}
