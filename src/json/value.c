/* SPDX-License-Identifier: Apache-2.0 */
#include "json/value.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

bool cr_json_refuse(char why[CR_JSON_WHY_BYTES], const char *format, ...)
{
    va_list list;
    va_start(list, format);
    (void)vsnprintf(why, CR_JSON_WHY_BYTES, format, list); /* truncation is harmless */
    va_end(list);
    return false;
}

const char *cr_json_type_name(json_type type)
{
    switch (type) {
    case JSON_OBJECT: return "an object";
    case JSON_ARRAY: return "a list";
    case JSON_STRING: return "text";
    case JSON_INTEGER: return "a whole number";
    case JSON_REAL: return "a number with a fraction or exponent";
    case JSON_TRUE:
    case JSON_FALSE: return "true or false";
    case JSON_NULL: break;
    }
    return "null";
}

/* Allocates through jansson, so that its user sees every failure in one place. */
json_t *cr_json_hex(const uint8_t *bytes, size_t count)
{
    json_malloc_t allocate;
    json_free_t release;
    json_get_alloc_funcs(&allocate, &release);
    char *text = allocate(2 * count + 1);
    if (text == NULL) return NULL;
    cr_hex_encode(bytes, count, text);
    json_t *json = json_stringn_nocheck(text, 2 * count);
    release(text);
    return json;
}

json_t *cr_json_id(const struct cr_hash *id)
{
    return cr_json_hex(id->bytes, CR_HASH_BYTES);
}

json_t *cr_json_bytes(const uint8_t *bytes, size_t count)
{
    json_t *text = json_stringn(count > 0 ? (const char *)bytes : "", count);
    return text != NULL ? text : json_pack("{s:o}", "hex", cr_json_hex(bytes, count));
}

json_t *cr_json_number(uint64_t number)
{
    return number <= INT64_MAX ? json_integer((json_int_t)number) : json_real((double)number);
}

static size_t text_size(const char *text, size_t count)
{
    size_t escaped = 0;
    for (size_t i = 0; i < count; i++)
        escaped += (size_t)(((uint8_t)text[i] < ' ') | (text[i] == '"') | (text[i] == '\\'));
    return 2 + count + 5 * escaped;
}

size_t cr_json_size(json_t *json) /* NOLINT(misc-no-recursion): as deep as our answers */
{
    if (json_is_string(json)) return text_size(json_string_value(json), json_string_length(json));
    size_t size = json_is_number(json) ? 24 : 5;
    for (size_t i = 0; i < json_array_size(json); i++)
        size += cr_json_size(json_array_get(json, i)) + 1;
    for (void *at = json_object_iter(json); at; at = json_object_iter_next(json, at)) {
        const char *name = json_object_iter_key(at);
        size += text_size(name, strlen(name)) + cr_json_size(json_object_iter_value(at)) + 2;
    }
    return size;
}

const char *cr_json_word(const json_t *json)
{
    const char *text = json_string_value(json);
    return text != NULL && strlen(text) == json_string_length(json) ? text : NULL;
}

bool cr_json_is_count(const json_t *json)
{
    return json_is_integer(json) && json_integer_value(json) >= 0;
}

bool cr_json_read_hex(const json_t *text, uint8_t *out, size_t count)
{
    static const char blanks[] = " \t\n";
    const char *hex = json_string_value(text);
    if (hex == NULL) return false;
    const char *end = hex + json_string_length(text); /* the text may contain NUL */
    hex += strspn(hex, blanks);
    const size_t digits = strcspn(hex, blanks);
    return hex + digits + strspn(hex + digits, blanks) == end &&
           cr_hex_decode(hex, digits, out, count) == CR_OK;
}

bool cr_json_read_bytes(const json_t *json, uint8_t *out, size_t count_max, size_t *count)
{
    const json_t *hex = json_object_get(json, "hex");
    const size_t bytes = hex ? json_string_length(hex) / 2 : json_string_length(json);
    if (!json_is_string(hex ? hex : json) || bytes > count_max) return false;
    if (hex && !cr_json_read_hex(hex, out, bytes)) return false;
    if (!hex) memcpy(out, json_string_value(json), bytes);
    *count = bytes;
    return true;
}
