/* SPDX-License-Identifier: Apache-2.0 */
#include "pkcs11/uri.h"

/* Takes "NAME=" from the text. */
static struct cr_uri_value *take_name(const char **text, struct cr_uri *uri)
{
    const struct {
        const char *name;
        struct cr_uri_value *value;
    } attributes[] = {
        {"token=", &uri->token},     {"manufacturer=", &uri->manufacturer},
        {"model=", &uri->model},     {"serial=", &uri->serial},
        {"slot-id=", &uri->slot_id}, {"object=", &uri->object},
        {"id=", &uri->id},           {"type=", &uri->type},
    };
    for (size_t i = 0; i < CR_COUNT_OF(attributes); i++) {
        const size_t count = strlen(attributes[i].name);
        if (strncmp(*text, attributes[i].name, count) != 0) continue;
        *text += count;
        return attributes[i].value;
    }
    return NULL;
}

static const char *decode_value(const char *text, size_t count, struct cr_uri_value *out)
{
    if (out->is_given) return "an attribute is given twice";
    out->is_given = true;
    for (size_t i = 0; i < count; i++) {
        uint8_t byte = (uint8_t)text[i];
        if (byte == '%') {
            if (count - i < 3 || cr_hex_decode(text + i + 1, 2, &byte, 1) != CR_OK)
                return "'%' needs two hexadecimal digits; write %25 for the sign itself";
            i += 2;
        }
        if (out->count == sizeof out->bytes - 1) return "a value has more than 127 bytes";
        out->bytes[out->count++] = (char)byte;
    }
    return NULL;
}

const char *cr_uri_decode(const char *text, struct cr_uri *out)
{
    static const char scheme[] = "pkcs11:";
    struct cr_uri uri = {0};
    if (strncmp(text, scheme, strlen(scheme)) != 0) return "it must begin with pkcs11:";
    if (strchr(text, '?')) return "it may have no '?'";
    for (text += strlen(scheme); *text != 0;) {
        struct cr_uri_value *value = take_name(&text, &uri);
        if (!value)
            return "its attributes may be token, manufacturer, model, serial, slot-id, object, id "
                   "and type";
        const size_t count = strcspn(text, ";");
        const char *fault = decode_value(text, count, value);
        if (fault) return fault;
        text += count + (text[count] == ';');
    }
    if (uri.object.count == 0 || strlen(uri.object.bytes) != uri.object.count)
        return "it needs the key's label, as in 'pkcs11:token=bank;object=payments' with quotes";
    if (!cr_uri_matches(&uri.type, "private", 7) && !cr_uri_matches(&uri.type, "public", 6))
        return "its type must be private or public";
    *out = uri;
    return NULL;
}

size_t cr_unpadded_length(const void *field, size_t bytes)
{
    const char *text = field;
    size_t count = strnlen(text, bytes);
    while (count > 0 && text[count - 1] == ' ')
        count--;
    return count;
}

bool cr_uri_matches(const struct cr_uri_value *value, const void *field, size_t bytes)
{
    return !value->is_given || (value->count == cr_unpadded_length(field, bytes) &&
                                memcmp(value->bytes, field, value->count) == 0);
}
