/* SPDX-License-Identifier: Apache-2.0 */
#include "crypto/pkcs11_line.h"

#include <stdarg.h>
#include <stdio.h>

#include "base/text.h"

_Static_assert(16 + CR_PKCS11_FIELDS_MAX * 2 * CR_PKCS11_TEXT_BYTES <= CR_PKCS11_LINE_BYTES,
               "a line holds any request");

static const struct {
    const char *word;
    size_t fields;
} verbs[] = {
    [CR_PKCS11_OPEN] = {"open/1", 3}, [CR_PKCS11_LOGIN] = {"login", 1},
    [CR_PKCS11_NEW] = {"new", 1},     [CR_PKCS11_ATTACH] = {"attach", 0},
    [CR_PKCS11_UNDO] = {"undo", 0},   [CR_PKCS11_PUBLIC] = {"public", 0},
    [CR_PKCS11_SIGN] = {"sign", 2},   [CR_PKCS11_HMAC] = {"hmac", 1},
};

static const struct {
    const char *word;
    enum cr_err err;
} errors[] = {
    {"away", CR_ERR_UNAVAILABLE},  {"denied", CR_ERR_PERMISSION}, {"invalid", CR_ERR_CONFIG},
    {"missing", CR_ERR_NOT_FOUND}, {"exists", CR_ERR_EXISTS},     {"failed", CR_ERR_CRYPTO},
};

static bool take_word(const char **line, const char *word)
{
    const size_t count = strcspn(*line, " ");
    if (count != strlen(word) || memcmp(*line, word, count) != 0) return false;
    *line += count;
    return true;
}

static bool take_field(const char **line, void *out, size_t room, size_t *count)
{
    if (**line != ' ') return false;
    const char *hex = *line + 1;
    const size_t digits = strcspn(hex, " ");
    if (digits / 2 > room || cr_hex_decode(hex, digits, out, digits / 2) != CR_OK) return false;
    *count = digits / 2;
    *line = hex + digits;
    return true;
}

static char *put_text(char *end, const char *text)
{
    memcpy(end, text, strlen(text) + 1);
    return end + strlen(text);
}

static char *put_field(char *end, const void *bytes, size_t count)
{
    *end++ = ' ';
    cr_hex_encode(bytes, count, end);
    return end + 2 * count;
}

void cr_pkcs11_request_add(struct cr_pkcs11_request *request, const void *bytes, size_t count)
{
    CR_ASSERT(request->count < verbs[request->verb].fields);
    CR_ASSERT(count < CR_PKCS11_TEXT_BYTES);
    struct cr_pkcs11_field *field = &request->fields[request->count++];
    *field = (struct cr_pkcs11_field){.count = count};
    if (count > 0) memcpy(field->bytes, bytes, count);
}

size_t cr_pkcs11_request_encode(const struct cr_pkcs11_request *request,
                                char line[CR_PKCS11_LINE_BYTES])
{
    CR_ASSERT(request->count == verbs[request->verb].fields);
    char *end = put_text(line, verbs[request->verb].word);
    for (size_t i = 0; i < request->count; i++)
        end = put_field(end, request->fields[i].bytes, request->fields[i].count);
    return (size_t)(put_text(end, "\n") - line);
}

bool cr_pkcs11_request_decode(const char *line, struct cr_pkcs11_request *out)
{
    size_t verb = 0;
    while (!take_word(&line, verbs[verb].word)) {
        if (++verb == CR_COUNT_OF(verbs)) return false;
    }
    *out = (struct cr_pkcs11_request){.verb = (enum cr_pkcs11_verb)verb};
    while (out->count < verbs[verb].fields) {
        struct cr_pkcs11_field *field = &out->fields[out->count++];
        if (!take_field(&line, field->bytes, sizeof field->bytes - 1, &field->count)) return false;
    }
    return *line == 0;
}

bool cr_pkcs11_fail(struct cr_pkcs11_answer *answer, enum cr_err err, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(answer->why, sizeof answer->why, format, arguments);
    va_end(arguments);
    cr_text_make_visible(answer->why);
    answer->err = err;
    answer->count = 0;
    return false;
}

size_t cr_pkcs11_answer_encode(const struct cr_pkcs11_answer *answer,
                               char line[CR_PKCS11_LINE_BYTES])
{
    for (size_t i = 0; i < CR_COUNT_OF(errors); i++) {
        if (errors[i].err != answer->err) continue;
        return (size_t)snprintf(line, CR_PKCS11_LINE_BYTES, "%s %s\n", errors[i].word, answer->why);
    }
    CR_ASSERT(answer->err == CR_OK);
    char *end = put_text(line, "ok");
    if (answer->count > 0) end = put_field(end, answer->bytes, answer->count);
    return (size_t)(put_text(end, "\n") - line);
}

bool cr_pkcs11_answer_decode(const char *line, struct cr_pkcs11_answer *out)
{
    *out = (struct cr_pkcs11_answer){0};
    for (size_t i = 0; i < CR_COUNT_OF(errors); i++) {
        if (!take_word(&line, errors[i].word)) continue;
        cr_pkcs11_fail(out, errors[i].err, "%s", *line ? line + 1 : errors[i].word);
        return true;
    }
    if (!take_word(&line, "ok")) return false;
    if (*line != 0 && !take_field(&line, out->bytes, sizeof out->bytes, &out->count)) return false;
    return *line == 0;
}
