/* SPDX-License-Identifier: Apache-2.0 */
/* Checks the input of a call against its schema. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "cli/contract/interface.h"
#include "json/parse.h"

enum { PATH_BYTES = 100 };

static enum cr_schema_type type_of(const json_t *value)
{
    if (json_is_object(value)) return CR_SCHEMA_OBJECT;
    if (json_is_array(value)) return CR_SCHEMA_ARRAY;
    if (json_is_integer(value)) return CR_SCHEMA_INTEGER;
    if (json_is_real(value)) return CR_SCHEMA_NUMBER;
    if (json_is_string(value)) return CR_SCHEMA_STRING;
    return json_is_null(value) ? CR_SCHEMA_NULL : CR_SCHEMA_BOOLEAN;
}

static bool read_amount(const json_t *value, json_int_t *out)
{
    const char *text = json_string_value(value);
    errno = 0;
    *out = text != NULL ? strtoll(text, NULL, 10) : json_integer_value(value);
    if (text == NULL) return json_is_integer(value) && *out >= 0;
    return errno == 0 && *text != 0 && strspn(text, "0123456789") == json_string_length(value);
}

static json_int_t count_characters(const json_t *text)
{
    json_int_t count = 0;
    for (size_t i = 0; i < json_string_length(text); i++)
        count += (json_string_value(text)[i] & 0xc0) != 0x80;
    return count;
}

/* The keyword of the bound that `value` exceeds, or NULL. A long double holds all 64 bits. */
static const char *exceeded(const json_t *schema, const char *low, const char *high,
                            long double value)
{
    const json_t *least = json_object_get(schema, low), *most = json_object_get(schema, high);
    if (least != NULL && value < (long double)json_integer_value(least)) return low;
    return most != NULL && value > (long double)json_integer_value(most) ? high : NULL;
}

static const char *exceeded_bound(const json_t *schema, const json_t *value)
{
    json_int_t number = json_integer_value(value);
    if (json_is_integer(value) ||
        (cr_schema_has_format(schema, "amount") && read_amount(value, &number)))
        return exceeded(schema, "minimum", "maximum", (long double)number);
    if (json_is_real(value))
        return exceeded(schema, "minimum", "maximum", (long double)json_real_value(value));
    if (json_is_string(value))
        return exceeded(schema, "minLength", "maxLength", (long double)count_characters(value));
    if (json_is_array(value))
        return exceeded(schema, "minItems", "maxItems", (long double)json_array_size(value));
    return NULL;
}

/* Checks all but the members and items of a value. */
static bool check_own(const json_t *schema, const json_t *value, const char *path, char *why)
{
    const char *text = json_string_value(value), *bound = exceeded_bound(schema, value);
    const bool is_plain_text = text != NULL && strlen(text) == json_string_length(value);
    struct cr_hash id;
    json_int_t amount;
    if (!cr_schema_allows_type(schema, type_of(value)))
        return cr_json_refuse(why, "%s cannot have the type %s", path,
                              cr_schema_type_names[type_of(value)]);
    if (json_object_get(schema, "enum") &&
        !(is_plain_text && cr_schema_lists(schema, "enum", text)))
        return cr_json_refuse(why, "%s is not one of the listed values", path);
    if (json_is_null(value)) return true;
    if (cr_schema_has_format(schema, "id") && !cr_json_read_hex(value, id.bytes, sizeof id.bytes))
        return cr_json_refuse(why, "%s is not an id of 64 hexadecimal digits", path);
    if (cr_schema_has_format(schema, "amount") && !read_amount(value, &amount))
        return cr_json_refuse(why, "%s is not a whole number from 0 to 2^63 - 1", path);
    if (bound == NULL) return true;
    return cr_json_refuse(why, "%s is outside its %s of %lld", path, bound,
                          json_integer_value(json_object_get(schema, bound)));
}

static bool check_value(const json_t *schema, json_t *value, const char *path, char *why)
{
    char inner[PATH_BYTES];
    if (schema == NULL) return true;
    if (!check_own(schema, value, path, why)) return false;
    for (size_t i = 0; i < json_array_size(value); i++) {
        (void)snprintf(inner, sizeof inner, "%.64s[%zu]", path, i);
        if (!check_value(json_object_get(schema, "items"), json_array_get(value, i), inner, why))
            return false;
    }
    if (!json_is_object(value)) return true;

    const char *name;
    json_t *member, *known = json_object_get(schema, "properties");
    const bool is_closed = json_is_false(json_object_get(schema, "additionalProperties"));
    json_object_foreach(value, name, member)
    {
        (void)snprintf(inner, sizeof inner, "%.64s.%.32s", path, name);
        if (is_closed && json_object_get(known, name) == NULL)
            return cr_json_refuse(why, "%s is an unknown member", inner);
        if (!check_value(json_object_get(known, name), member, inner, why)) return false;
    }
    json_object_foreach(known, name, member)
    {
        if (json_object_get(value, name) == NULL && cr_schema_lists(schema, "required", name))
            return cr_json_refuse(why, "%s.%s is missing", path, name);
    }
    return true;
}

bool cr_interface_allows(const json_t *interface, const char *function, const char *input,
                         size_t count, char why[CR_JSON_WHY_BYTES])
{
    char mistake[CR_JSON_WHY_BYTES];
    const json_t *found = json_object_get(json_object_get(interface, "functions"), function);
    const json_t *schema = json_object_get(found, "input");
    if (found == NULL) return cr_json_refuse(why, "there is no function %s", function);
    if (cr_schema_has_format(schema, "bytes")) return true;
    /* The kits read an empty input as {}. */
    const bool is_empty = count == 0 || (count == 2 && memcmp(input, "{}", 2) == 0);
    if (schema == NULL) return is_empty || cr_json_refuse(why, "%s takes no input", function);
    json_t *value = is_empty
                        ? json_object()
                        : cr_json_parse(input, count, JSON_DECODE_ANY | JSON_ALLOW_NUL, mistake);
    if (value == NULL)
        return cr_json_refuse(why, "the input is not JSON: %s",
                              is_empty ? "out of memory" : mistake);
    const bool fits = check_value(schema, value, "input", why);
    json_decref(value);
    return fits;
}
