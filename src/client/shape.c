/* SPDX-License-Identifier: Apache-2.0 */
#include "client/shape.h"

#include <string.h>

#define ADVICE "is it a creto node, or does a proxy change its answers?"

struct fault {
    const char *problem;
    char path[128]; /* such as ".records[2].owner". It has no text of the answer */
};

static const char *const problems[CR_TYPE_OBJECT + 1] = {
    [CR_TYPE_FLAG] = "is not true or false",
    [CR_TYPE_COUNT] = "is not a whole number from 0",
    [CR_TYPE_INTEGER] = "is not a whole number",
    [CR_TYPE_NUMBER] = "is not a number from 0",
    [CR_TYPE_TEXT] = "is not text",
    [CR_TYPE_HEX] = "is not hexadecimal",
    [CR_TYPE_HASH] = "is not a hash",
    [CR_TYPE_BYTES] = "is not text or bytes",
    [CR_TYPE_COUNTS] = "is not an object of whole numbers",
    [CR_TYPE_OBJECT] = "is not an object",
};

/* ---- values ---- */

static bool is_hex(const json_t *value)
{
    const size_t count = json_string_length(value);
    return json_is_string(value) && count % 2 == 0 &&
           strspn(json_string_value(value), "0123456789abcdef") == count;
}

static bool has_only_counts(json_t *object)
{
    for (void *at = json_object_iter(object); at; at = json_object_iter_next(object, at))
        if (!cr_json_is_count(json_object_iter_value(at))) return false;
    return json_is_object(object);
}

static bool has_type(json_t *value, enum cr_shape_type type)
{
    switch (type) {
    case CR_TYPE_NONE: return false;
    case CR_TYPE_ANY: return true;
    case CR_TYPE_NULL: return json_is_null(value);
    case CR_TYPE_FLAG: return json_is_boolean(value);
    case CR_TYPE_COUNT: return cr_json_is_count(value);
    case CR_TYPE_INTEGER: return json_is_integer(value);
    case CR_TYPE_NUMBER: return json_is_number(value) && json_number_value(value) >= 0;
    case CR_TYPE_TEXT: return json_is_string(value);
    case CR_TYPE_HEX: return is_hex(value);
    case CR_TYPE_HASH: return is_hex(value) && json_string_length(value) / 2 == CR_HASH_BYTES;
    case CR_TYPE_BYTES: return json_is_string(value) || is_hex(json_object_get(value, "hex"));
    case CR_TYPE_COUNTS: return has_only_counts(value);
    case CR_TYPE_OBJECT: return json_is_object(value);
    }
    CR_UNREACHABLE();
}

static bool holds(const struct cr_shape_condition *condition, const json_t *object)
{
    if (condition->name == NULL) return true;
    const json_t *value = json_object_get(object, condition->name);
    if (condition->word == NULL) return (value != NULL) != condition->is_negated;
    return json_is_string(value) && strcmp(json_string_value(value), condition->word) == 0;
}

/* ---- objects ----
 * No shape contains itself, so the table bounds the depth of these calls. */

static bool refuse(struct fault *fault, const char *problem)
{
    fault->problem = problem;
    return false;
}

/* The path grows from its end, so that a good answer costs no text. */
static void prepend_step(struct fault *fault, const char *mark, const char *step)
{
    char path[sizeof fault->path];
    if (snprintf(path, sizeof path, "%s%s%s", mark, step, fault->path) > 0)
        memcpy(fault->path, path, sizeof path);
}

static bool check_object(const struct cr_shape_member *shape, const json_t *object,
                         struct fault *fault);

static bool check_value(const struct cr_shape_member *member, json_t *value, struct fault *fault)
{
    if (!has_type(value, member->type)) return refuse(fault, problems[member->type]);
    return member->shape == NULL || check_object(member->shape, value, fault);
}

static bool check_member(const struct cr_shape_member *member, json_t *value, struct fault *fault)
{
    if (value == NULL) return !member->is_required || refuse(fault, "is missing");
    if (has_type(value, member->other_type)) return true;
    if (!member->is_list) return check_value(member, value, fault);
    if (!json_is_array(value)) return refuse(fault, "is not a list");
    for (size_t i = 0; i < json_array_size(value); i++) {
        if (check_value(member, json_array_get(value, i), fault)) continue;
        char index[24];
        (void)snprintf(index, sizeof index, "[%zu]", i);
        prepend_step(fault, "", index);
        return false;
    }
    return true;
}

static bool check_object(const struct cr_shape_member *shape, const json_t *object,
                         struct fault *fault)
{
    for (const struct cr_shape_member *member = shape; member->name != NULL; member++) {
        if (!holds(&member->conditions[0], object) || !holds(&member->conditions[1], object) ||
            !holds(&member->conditions[2], object))
            continue;
        if (check_member(member, json_object_get(object, member->name), fault)) continue;
        prepend_step(fault, ".", member->name);
        return false;
    }
    return true;
}

bool cr_shape_check(const struct cr_shape_member *shape, const json_t *answer,
                    char why[CR_JSON_WHY_BYTES])
{
    struct fault fault = {0};
    if (!json_is_object(answer))
        return cr_json_refuse(why, "its answer is not a JSON object; " ADVICE);
    return check_object(shape, answer, &fault) ||
           cr_json_refuse(why, "in its answer \"%s\" %s; " ADVICE, fault.path + 1, fault.problem);
}
