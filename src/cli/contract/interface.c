/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/contract/interface.h"

#include <string.h>

#include "base/text.h"
#include "wire/op_form.h"
#include "json/parse.h"

/* The first two count with references replaced, since a short file can refer to much. */
enum { DEPTH_MAX = 16, ITEMS_MAX = 10000, DESCRIPTION_BYTES_MAX = 1000 };

#define LABEL_RULE "1 to 64 letters, digits, '_', '-' and '.'"

const char *const cr_schema_type_names[CR_SCHEMA_TYPES] = {"object", "array",   "integer", "number",
                                                           "string", "boolean", "null"};

static bool is_text(const json_t *json, const char *text)
{
    return json_is_string(json) && strcmp(json_string_value(json), text) == 0;
}

bool cr_interface_is_callable(const char *function)
{
    return strcmp(function, "init") != 0 && strcmp(function, "migrate") != 0;
}

bool cr_schema_lists(const json_t *schema, const char *keyword, const char *text)
{
    const json_t *list = json_object_get(schema, keyword);
    for (size_t i = 0; i < json_array_size(list); i++)
        if (is_text(json_array_get(list, i), text)) return true;
    return is_text(list, text);
}

bool cr_schema_names_type(const json_t *schema, enum cr_schema_type type)
{
    return cr_schema_lists(schema, "type", cr_schema_type_names[type]);
}

bool cr_schema_allows_type(const json_t *schema, enum cr_schema_type type)
{
    return json_object_get(schema, "type") == NULL || cr_schema_names_type(schema, type) ||
           (type == CR_SCHEMA_INTEGER && cr_schema_names_type(schema, CR_SCHEMA_NUMBER));
}

bool cr_schema_has_format(const json_t *schema, const char *format)
{
    return is_text(json_object_get(schema, "format"), format);
}

/* ---- keywords ---- */

static bool is_label(const char *text)
{
    return text != NULL && cr_label_ok((const uint8_t *)text, strlen(text));
}

static bool is_label_list(json_t *json)
{
    for (size_t i = 0; i < json_array_size(json); i++)
        if (!is_label(json_string_value(json_array_get(json, i)))) return false;
    return json_is_array(json);
}

static bool is_enum(json_t *json)
{
    return is_label_list(json) && json_array_size(json) > 0;
}

static bool is_label_map(json_t *json)
{
    for (void *at = json_object_iter(json); at != NULL; at = json_object_iter_next(json, at))
        if (!is_label(json_object_iter_key(at))) return false;
    return json_is_object(json);
}

static bool is_type_name(const json_t *json)
{
    for (size_t i = 0; i < CR_SCHEMA_TYPES; i++)
        if (is_text(json, cr_schema_type_names[i])) return true;
    return false;
}

static bool is_type(json_t *json)
{
    for (size_t i = 0; i < json_array_size(json); i++)
        if (!is_type_name(json_array_get(json, i))) return false;
    return json_array_size(json) > 0 || is_type_name(json);
}

static bool is_format(json_t *json)
{
    return is_text(json, "id") || is_text(json, "amount") || is_text(json, "bytes");
}

static bool is_description(json_t *json)
{
    const char *text = json_string_value(json);
    if (text == NULL || strlen(text) > DESCRIPTION_BYTES_MAX) return false;
    while (*text != 0 && cr_text_visible(text) > 0)
        text += cr_text_visible(text);
    return *text == 0;
}

static bool is_object(json_t *json)
{
    return json_is_object(json);
}

static bool is_string(json_t *json)
{
    return json_is_string(json);
}

static bool is_integer(json_t *json)
{
    return json_is_integer(json);
}

static bool is_boolean(json_t *json)
{
    return json_is_boolean(json);
}

enum place { IN_FILE = 1, IN_FUNCTION = 2, IN_SCHEMA = 4, IN_REFERENCE = 8, ANYWHERE = 15 };

static const struct keyword {
    const char *name;
    enum place places;
    bool (*is_valid)(json_t *value);
    const char *rule;
} keywords[] = {
    {"description", ANYWHERE, is_description, "one line of up to 1000 bytes of visible text"},
    {"format", IN_FILE, is_string, "text"},
    {"functions", IN_FILE, is_label_map, "an object with names of " LABEL_RULE},
    {"events", IN_FILE, is_label_map, "an object with names of " LABEL_RULE},
    {"$defs", IN_FILE, is_label_map, "an object with names of " LABEL_RULE},
    {"query", IN_FUNCTION, is_boolean, "true or false"},
    {"input", IN_FUNCTION, is_object, "an object"},
    {"output", IN_FUNCTION, is_object, "an object"},
    {"$ref", IN_REFERENCE, is_string, "text"},
    {"type", IN_SCHEMA, is_type, "a type of JSON Schema, or a list of them"},
    {"format", IN_SCHEMA, is_format, "id, amount or bytes"},
    {"enum", IN_SCHEMA, is_enum, "a list of texts of " LABEL_RULE},
    {"properties", IN_SCHEMA, is_label_map, "an object with names of " LABEL_RULE},
    {"required", IN_SCHEMA, is_label_list, "a list of names"},
    {"additionalProperties", IN_SCHEMA, is_boolean, "true or false"},
    {"items", IN_SCHEMA, is_object, "an object"},
    {"minimum", IN_SCHEMA, is_integer, "an integer"},
    {"maximum", IN_SCHEMA, is_integer, "an integer"},
    {"minLength", IN_SCHEMA, is_integer, "an integer"},
    {"maxLength", IN_SCHEMA, is_integer, "an integer"},
    {"minItems", IN_SCHEMA, is_integer, "an integer"},
    {"maxItems", IN_SCHEMA, is_integer, "an integer"},
};

static const struct keyword *find_keyword(const char *name, enum place place)
{
    for (size_t i = 0; i < CR_COUNT_OF(keywords); i++)
        if ((keywords[i].places & place) && strcmp(keywords[i].name, name) == 0)
            return &keywords[i];
    return NULL;
}

/* ---- parsing ---- */

struct parser {
    const json_t *definitions;
    const char *subject; /* the function or event that is being read */
    size_t items;
    char *why;
};

static bool check_keywords(struct parser *parser, json_t *object, enum place place)
{
    const char *name, *subject = parser->subject;
    json_t *value;
    if (!json_is_object(object))
        return cr_json_refuse(parser->why, "%s: expected an object", subject);
    json_object_foreach(object, name, value)
    {
        const struct keyword *keyword = find_keyword(name, place);
        if (keyword == NULL) {
            return cr_json_refuse(parser->why, "%s: \"%.40s\" is not supported %s", subject, name,
                                  place == IN_REFERENCE ? "beside \"$ref\"" : "here");
        }
        if (!keyword->is_valid(value))
            return cr_json_refuse(parser->why, "%s: \"%s\" must be %s", subject, name,
                                  keyword->rule);
        parser->items += 1 + json_array_size(value) + json_object_size(value);
    }
    if (parser->items <= ITEMS_MAX) return true;
    return cr_json_refuse(parser->why, "it has more than %d keywords and names", ITEMS_MAX);
}

static bool replace_reference(struct parser *parser, json_t *schema)
{
    static const char prefix[] = "#/$defs/";
    if (!check_keywords(parser, schema, IN_REFERENCE)) return false;
    const char *path = json_string_value(json_object_get(schema, "$ref"));
    const bool is_local = strncmp(path, prefix, strlen(prefix)) == 0;
    const json_t *target =
        is_local ? json_object_get(parser->definitions, path + strlen(prefix)) : NULL;
    if (!json_is_object(target)) {
        return cr_json_refuse(parser->why, "%s: \"%.80s\" is not a schema in #/$defs/",
                              parser->subject, path);
    }
    json_object_del(schema, "$ref");
    return json_object_update_missing_new(schema, json_deep_copy(target)) == 0 ||
           cr_json_refuse(parser->why, "out of memory");
}

static bool read_schema(struct parser *parser, json_t *schema, uint32_t depth)
{
    if (schema == NULL) return true;
    if (depth == DEPTH_MAX) {
        return cr_json_refuse(parser->why, "%s: a schema refers to itself, or is more than %d deep",
                              parser->subject, DEPTH_MAX);
    }
    if (json_object_get(schema, "$ref") != NULL)
        return replace_reference(parser, schema) && read_schema(parser, schema, depth + 1);
    if (!check_keywords(parser, schema, IN_SCHEMA)) return false;

    const char *name;
    json_t *member, *members = json_object_get(schema, "properties");
    const json_t *required = json_object_get(schema, "required");
    for (size_t i = 0; i < json_array_size(required); i++) {
        name = json_string_value(json_array_get(required, i));
        if (json_object_get(members, name) != NULL) continue;
        return cr_json_refuse(parser->why, "%s: \"%s\" is required, but is not in \"properties\"",
                              parser->subject, name);
    }
    json_object_foreach(members, name, member)
    {
        if (!read_schema(parser, member, depth + 1)) return false;
    }
    return read_schema(parser, json_object_get(schema, "items"), depth + 1);
}

static bool read_interface(json_t *file, char why[CR_JSON_WHY_BYTES])
{
    struct parser parser = {json_object_get(file, "$defs"), "the file", 0, why};
    json_t *item;
    if (!is_text(json_object_get(file, "format"), "creto-interface-1"))
        return cr_json_refuse(why, "its \"format\" is not \"creto-interface-1\"");
    if (!check_keywords(&parser, file, IN_FILE)) return false;
    json_object_foreach(json_object_get(file, "functions"), parser.subject, item)
    {
        if (!check_keywords(&parser, item, IN_FUNCTION) ||
            !read_schema(&parser, json_object_get(item, "input"), 0) ||
            !read_schema(&parser, json_object_get(item, "output"), 0))
            return false;
    }
    json_object_foreach(json_object_get(file, "events"), parser.subject, item)
    {
        if (!read_schema(&parser, item, 0)) return false;
    }
    json_object_del(file, "$defs");
    return true;
}

json_t *cr_interface_parse(const char *text, size_t count, char why[CR_JSON_WHY_BYTES])
{
    if (count > CR_INTERFACE_BYTES_MAX) {
        (void)cr_json_refuse(why, "it has more than %d bytes", CR_INTERFACE_BYTES_MAX);
        return NULL;
    }
    const size_t order_mark = count >= 3 && memcmp(text, "\xef\xbb\xbf", 3) == 0 ? 3 : 0;
    json_t *file = cr_json_parse(text + order_mark, count - order_mark, 0, why);
    if (file != NULL && read_interface(file, why)) return file;
    json_decref(file);
    cr_text_make_visible(why);
    return NULL;
}
