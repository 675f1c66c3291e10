/* SPDX-License-Identifier: Apache-2.0 */
/* json.c: reads and writes JSON (RFC 8259).
 *
 * json_open checks the syntax of all values. What a string or number means is decoded only when it
 * is taken, so a module has only the decoders that it uses. */
#include "creto.h"

static struct bytes from_string(const char *string)
{
    size_t count = 0;
    while (string[count])
        count++;
    return (struct bytes){(const uint8_t *)string, count};
}

static _Noreturn void refuse_member(struct bytes name, const char *problem)
{
    creto_fail(bytes_join(bytes_join(TEXT("\""), name), from_string(problem)));
}

/* ---- syntax ---- */

struct scanner {
    const uint8_t *at, *end;
};

static void check_syntax(bool holds)
{
    REQUIRE(holds, "invalid JSON");
}

/* Takes the next byte if it lies in the range. */
static bool take_range(struct scanner *s, uint8_t low, uint8_t high)
{
    if (s->at == s->end || *s->at < low || *s->at > high) return false;
    s->at++;
    return true;
}

static bool take(struct scanner *s, uint8_t c)
{
    return take_range(s, c, c);
}

static void skip_space(struct scanner *s)
{
    while (s->at < s->end && (*s->at == ' ' || *s->at == '\n' || *s->at == '\r' || *s->at == '\t'))
        s->at++;
}

static bool take_token(struct scanner *s, uint8_t c)
{
    skip_space(s);
    return take(s, c);
}

static bool take_word(struct scanner *s, const char *word)
{
    if (!take(s, (uint8_t)*word)) return false;
    while (*++word)
        check_syntax(take(s, (uint8_t)*word));
    return true;
}

static void skip_digits(struct scanner *s)
{
    check_syntax(take_range(s, '0', '9'));
    while (take_range(s, '0', '9')) {
    }
}

static void skip_number(struct scanner *s)
{
    take(s, '-');
    if (!take(s, '0')) skip_digits(s);
    if (take(s, '.')) skip_digits(s);
    if (take(s, 'e') || take(s, 'E')) {
        if (!take(s, '+')) take(s, '-');
        skip_digits(s);
    }
}

/* Whether eight bytes have no quote, backslash or control character. Subtracting a bound sets the
 * top bit of the first byte that is below it. */
static bool are_plain(const uint8_t *bytes)
{
    uint64_t word;
    memcpy(&word, bytes, sizeof word);
    uint64_t below = ((word ^ EACH_BYTE('"')) - EACH_BYTE(1)) |
                     ((word ^ EACH_BYTE('\\')) - EACH_BYTE(1)) | (word - EACH_BYTE(' '));
    return (below & ~word & EACH_BYTE(0x80)) == 0;
}

/* Begins behind the opening quote. Returns whether the string has escapes. */
static bool skip_string(struct scanner *s)
{
    bool escapes = false;
    const uint8_t *at = s->at, *end = s->end;
    while (end - at >= 8 && are_plain(at))
        at += 8;
    for (; at < end && *at != '"' && *at >= ' '; at++) {
        if (*at == '\\' && at + 1 < end) {
            escapes = true;
            at++;
        }
    }
    s->at = at;
    check_syntax(take(s, '"'));
    return escapes;
}

static struct bytes scan_name(struct scanner *s)
{
    check_syntax(take_token(s, '"'));
    const uint8_t *first = s->at;
    REQUIRE(!skip_string(s), "a JSON name has an escape");
    struct bytes name = {first, (size_t)(s->at - first) - 1};
    check_syntax(take_token(s, ':'));
    return name;
}

static struct bytes scan_value(struct scanner *s, int depth)
{
    skip_space(s);
    const uint8_t *first = s->at;
    if (take(s, '"')) {
        skip_string(s);
    } else if (take(s, '{') || take(s, '[')) {
        REQUIRE(depth < JSON_DEPTH_MAX, "JSON is nested too deeply");
        uint8_t last = *first == '{' ? '}' : ']';
        for (bool more = false; !take_token(s, last); more = true) {
            if (more) check_syntax(take(s, ','));
            if (last == '}') scan_name(s);
            scan_value(s, depth + 1);
        }
    } else if (!take_word(s, "true") && !take_word(s, "false") && !take_word(s, "null")) {
        skip_number(s);
    }
    return (struct bytes){first, (size_t)(s->at - first)};
}

/* ---- objects and arrays ---- */

/* The count of the members if there is no such member. */
static size_t find_member(const struct json *object, struct bytes name)
{
    size_t i = 0;
    while (i < object->count && !bytes_equal(object->members[i].name, name))
        i++;
    return i;
}

void json_open(struct json *object, struct bytes text)
{
    object->count = 0;
    if (text.count == 0) return;
    struct scanner s = {text.data, text.data + text.count};
    REQUIRE(take_token(&s, '{'), "expected a JSON object");
    while (!take_token(&s, '}')) {
        if (object->count > 0) check_syntax(take(&s, ','));
        struct bytes name = scan_name(&s);
        if (find_member(object, name) < object->count) refuse_member(name, "\" is given twice");
        REQUIRE(object->count < JSON_MEMBERS_MAX, "too many JSON members");
        object->members[object->count++] = (struct json_member){name, scan_value(&s, 1), false};
    }
    skip_space(&s);
    check_syntax(s.at == s.end);
}

void json_close(const struct json *object)
{
    for (size_t i = 0; i < object->count; i++)
        if (!object->members[i].taken) refuse_member(object->members[i].name, "\" is unknown");
}

bool json_has(const struct json *object, const char *name)
{
    return find_member(object, from_string(name)) < object->count;
}

struct bytes json_raw(struct json *object, const char *name)
{
    size_t i = find_member(object, from_string(name));
    if (i == object->count) refuse_member(from_string(name), "\" is missing");
    object->members[i].taken = true;
    return object->members[i].value;
}

bool json_next(struct bytes array, size_t *at, struct json *holder)
{
    struct scanner s = {array.data + *at, array.data + array.count};
    if (*at == 0) REQUIRE(take_token(&s, '['), "expected a JSON array");
    if (take_token(&s, ']')) return false;
    if (*at > 0) check_syntax(take(&s, ','));
    holder->count = 1;
    holder->members[0] = (struct json_member){TEXT("item"), scan_value(&s, 1), false};
    *at = (size_t)(s.at - array.data);
    return true;
}

/* ---- values ---- */

static struct bytes without_quotes(struct bytes value)
{
    return value.data[0] == '"' ? (struct bytes){value.data + 1, value.count - 2} : value;
}

const struct id *json_id(struct json *object, const char *name)
{
    struct bytes value = json_raw(object, name);
    const struct id *id = value.data[0] == '"' ? id_from_hex(without_quotes(value)) : NULL;
    if (!id) refuse_member(from_string(name), "\" must be 64 hexadecimal digits");
    return id;
}

uint64_t json_amount(struct json *object, const char *name)
{
    uint64_t amount;
    if (!amount_from_text(without_quotes(json_raw(object, name)), &amount))
        refuse_member(from_string(name), "\" must be a whole number from 0 to 2^63 - 1");
    return amount;
}

bool json_bool(struct json *object, const char *name)
{
    uint8_t first = json_raw(object, name).data[0];
    if (first != 't' && first != 'f') refuse_member(from_string(name), "\" must be true or false");
    return first == 't';
}

/* The four digits behind \u. */
static uint32_t scan_code_unit(struct scanner *s)
{
    uint32_t unit = 0;
    for (int i = 0; i < 4; i++) {
        bool decimal = take_range(s, '0', '9');
        check_syntax(decimal || take_range(s, 'a', 'f') || take_range(s, 'A', 'F'));
        unit = unit * 16 + (s->at[-1] & 15u) + (decimal ? 0 : 9);
    }
    return unit;
}

/* The code point of what follows a backslash. */
static uint32_t scan_escape(struct scanner *s)
{
    static const uint8_t letters[] = "\"\\/bfnrt", meanings[] = "\"\\/\b\f\n\r\t";
    for (size_t i = 0; letters[i]; i++)
        if (take(s, letters[i])) return meanings[i];
    check_syntax(take(s, 'u'));
    uint32_t high = scan_code_unit(s);
    if (high < 0xd800 || high > 0xdfff) return high;
    check_syntax(high < 0xdc00 && take_word(s, "\\u"));
    uint32_t low = scan_code_unit(s);
    check_syntax(low >= 0xdc00 && low <= 0xdfff);
    return 0x10000 + ((high - 0xd800) << 10) + (low - 0xdc00);
}

static int continuation_bytes(uint32_t point)
{
    return (point >= 0x80) + (point >= 0x800) + (point >= 0x10000);
}

/* The code point of the next character, which must be UTF-8 in its shortest form. */
static uint32_t scan_character(struct scanner *s)
{
    uint32_t point = *s->at++;
    if (point < 0x80) return point;
    check_syntax(point >= 0xc0 && point <= 0xf4);
    int more = 1 + (point >= 0xe0) + (point >= 0xf0);
    point &= 0x3fu >> more;
    for (int i = 0; i < more; i++) {
        check_syntax(take_range(s, 0x80, 0xbf));
        point = point << 6 | (s->at[-1] & 0x3fu);
    }
    check_syntax(continuation_bytes(point) == more && point <= 0x10ffff &&
                 (point < 0xd800 || point > 0xdfff));
    return point;
}

static uint8_t *encode_character(uint8_t *out, uint32_t point)
{
    static const uint8_t leads[] = {0x00, 0xc0, 0xe0, 0xf0};
    int more = continuation_bytes(point);
    *out++ = (uint8_t)(leads[more] | point >> 6 * more);
    while (more-- > 0)
        *out++ = (uint8_t)(0x80 | (point >> 6 * more & 0x3f));
    return out;
}

struct bytes json_text(struct json *object, const char *name)
{
    struct bytes value = json_raw(object, name);
    if (value.data[0] != '"') refuse_member(from_string(name), "\" must be a string");
    struct scanner s = {value.data + 1, value.data + value.count - 1};
    uint8_t *text = creto_allocate(value.count), *end = text; /* Decoding never makes it longer. */
    while (s.at < s.end)
        end = encode_character(end, take(&s, '\\') ? scan_escape(&s) : scan_character(&s));
    return (struct bytes){text, (size_t)(end - text)};
}

/* ---- writing ---- */

static void append(struct json_writer *writer, const void *data, size_t count)
{
    if (count > writer->room - writer->count) {
        writer->room = 2 * writer->room + count + 256;
        writer->data = memcpy(creto_allocate(writer->room), writer->data, writer->count);
    }
    memcpy(writer->data + writer->count, data, count);
    writer->count += count;
}

/* Each member begins with a comma. The first one becomes the opening bracket. */
static void begin_member(struct json_writer *writer, const char *name)
{
    append(writer, ",\"", name ? 2 : 1);
    if (!name) return;
    append(writer, name, from_string(name).count);
    append(writer, "\":", 2);
}

void json_put_raw(struct json_writer *writer, const char *name, struct bytes json)
{
    begin_member(writer, name);
    append(writer, json.data, json.count);
}

void json_put_text(struct json_writer *writer, const char *name, struct bytes text)
{
    json_put_raw(writer, name, TEXT("\""));
    for (size_t i = 0; i < text.count; i++) {
        uint8_t c = text.data[i];
        if (c == '"' || c == '\\') append(writer, "\\", 1);
        if (c < ' ') {
            append(writer, c < 16 ? "\\u000" : "\\u001", 5);
            c = (uint8_t) "0123456789abcdef"[c & 15];
        }
        append(writer, &c, 1);
    }
    append(writer, "\"", 1);
}

void json_put_id(struct json_writer *writer, const char *name, const struct id *id)
{
    json_put_raw(writer, name, TEXT("\""));
    append(writer, id_to_hex(id).data, 64);
    append(writer, "\"", 1);
}

void json_put_amount(struct json_writer *writer, const char *name, uint64_t amount)
{
    json_put_raw(writer, name, amount_to_text(amount));
}

void json_put_bool(struct json_writer *writer, const char *name, bool value)
{
    json_put_raw(writer, name, value ? TEXT("true") : TEXT("false"));
}

static struct bytes finish(struct json_writer *writer, const char brackets[2])
{
    if (writer->count == 0) append(writer, ",", 1);
    writer->data[0] = (uint8_t)brackets[0];
    append(writer, &brackets[1], 1);
    return (struct bytes){writer->data, writer->count};
}

struct bytes json_object(struct json_writer *writer)
{
    return finish(writer, "{}");
}

struct bytes json_array(struct json_writer *writer)
{
    return finish(writer, "[]");
}
