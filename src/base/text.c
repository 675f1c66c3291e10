/* SPDX-License-Identifier: Apache-2.0 */
#include "base/text.h"

#include <string.h>

enum { REPLACEMENT = 0xfffd }; /* replaces an unpaired surrogate */

static size_t put_utf8(uint32_t point, char *out)
{
    if (point < 0x80) {
        out[0] = (char)point;
        return 1;
    }
    const uint32_t more = point < 0x800 ? 1 : point < 0x10000 ? 2 : 3; /* continuation bytes */
    static const uint32_t marks[] = {0, 0xc0, 0xe0, 0xf0};
    out[0] = (char)(marks[more] | (point >> (6 * more)));
    for (uint32_t i = 1; i <= more; i++)
        out[i] = (char)(0x80 | ((point >> (6 * (more - i))) & 0x3f));
    return more + 1;
}

/* `high` is the place of the high byte in each pair: 0 or 1. */
static size_t from_utf16(const uint8_t *bytes, size_t count, uint32_t high, char *out)
{
    size_t written = 0;
    for (size_t i = 0; i + 1 < count; i += 2) {
        uint32_t point = (uint32_t)bytes[i + high] << 8 | bytes[i + 1 - high];
        if (point >= 0xd800 && point < 0xe000) {
            const bool has_next = point < 0xdc00 && i + 3 < count;
            const uint32_t next =
                has_next ? (uint32_t)bytes[i + 2 + high] << 8 | bytes[i + 3 - high] : 0;
            const bool is_pair = next >= 0xdc00 && next < 0xe000;
            point = is_pair ? 0x10000 + ((point - 0xd800) << 10) + (next - 0xdc00) : REPLACEMENT;
            if (is_pair) i += 2;
        }
        written += put_utf8(point, out + written);
    }
    return written;
}

/* The length of the special space at `text`; 0: there is none. */
static size_t special_space(const char *text, size_t count)
{
    static const char *const spaces[] = {
        "\xc2\xa0",     /* no-break space */
        "\xe2\x80\xaf", /* narrow no-break space */
        "\xe2\x80\x8b", /* zero width space */
        "\xe3\x80\x80", /* ideographic space */
    };
    for (uint32_t i = 0; i < CR_COUNT_OF(spaces); i++) {
        const size_t bytes = strlen(spaces[i]);
        if (bytes <= count && memcmp(text, spaces[i], bytes) == 0) return bytes;
    }
    return 0;
}

/* Normalizes line ends and special spaces in place. An unclosed quote ends with its line. */
static size_t simplify(char *text, size_t count)
{
    size_t written = 0;
    bool quoted = false, escaped = false;
    for (size_t i = 0; i < count; i++) {
        char c = text[i];
        const size_t space = quoted ? 0 : special_space(text + i, count - i);
        if (space > 0) {
            c = ' ';
            i += space - 1;
        } else if (c == '\r') {
            c = '\n';
            if (i + 1 < count && text[i + 1] == '\n') i++;
        }
        if (c == '\n') quoted = false;
        if (c == '"' && !escaped) quoted = !quoted;
        escaped = quoted && c == '\\' && !escaped;
        text[written++] = c;
    }
    return written;
}

size_t cr_text_plain(const uint8_t *bytes, size_t count, char *out)
{
    static const uint8_t mark[] = {0xef, 0xbb, 0xbf};
    const bool is_pair = count >= 2;
    /* Without a byte order mark, the zero byte of the first character reveals the byte order. */
    const bool big = is_pair && ((bytes[0] == 0xfe && bytes[1] == 0xff) || (!bytes[0] && bytes[1]));
    const bool little =
        is_pair && ((bytes[0] == 0xff && bytes[1] == 0xfe) || (bytes[0] && !bytes[1]));
    if (big || little) {
        const size_t skip = bytes[0] >= 0xfe ? 2 : 0;
        return simplify(out, from_utf16(bytes + skip, count - skip, big ? 0 : 1, out));
    }
    const size_t skip = count >= sizeof mark && memcmp(bytes, mark, sizeof mark) == 0 ? 3 : 0;
    memcpy(out, bytes + skip, count - skip);
    return simplify(out, count - skip);
}

/* Control characters, bidirectional marks and invalid code points. */
static bool is_hidden(uint32_t point)
{
    static const uint32_t ranges[][2] = {
        {0, 0x1f},        {0x7f, 0x9f},                                          /* controls */
        {0x61c, 0x61c},   {0x200e, 0x200f},  {0x2028, 0x202e}, {0x2060, 0x206f}, /* direction */
        {0xad, 0xad},     {0x200b, 0x200b},  {0xfeff, 0xfeff}, {0xfff9, 0xfffb}, /* invisible */
        {0xd800, 0xdfff}, {0xe0000, 0xe007f}};                                   /* halves, tags */
    for (size_t i = 0; i < CR_COUNT_OF(ranges); i++)
        if (point >= ranges[i][0] && point <= ranges[i][1]) return true;
    return point > 0x10ffff;
}

size_t cr_text_visible(const char *text)
{
    static const uint32_t least[] = {0, 0x80, 0x800, 0x10000}; /* minimum code point by length */
    const uint8_t first = (uint8_t)text[0];
    if (first >= ' ' && first < 0x7f) return 1;
    const uint32_t more = first < 0x80 ? 0 : first < 0xe0 ? 1 : first < 0xf0 ? 2 : 3;
    if ((first >= 0x80 && first < 0xc0) || first >= 0xf8) return 0;
    uint32_t point = more == 0 ? first : first & (0x3fU >> more);
    for (uint32_t i = 1; i <= more; i++) {
        const uint8_t next = (uint8_t)text[i];
        if ((next & 0xc0) != 0x80) return 0;
        point = point << 6 | (next & 0x3f);
    }
    return point < least[more] || is_hidden(point) ? 0 : more + 1;
}

uint32_t cr_text_distance(const char *a, const char *b)
{
    const size_t a_count = strlen(a), b_count = strlen(b);
    if (a_count >= CR_TEXT_WORD_BYTES || b_count >= CR_TEXT_WORD_BYTES) return UINT32_MAX;
    uint32_t row[CR_TEXT_WORD_BYTES] = {0};
    for (uint32_t j = 0; j <= b_count; j++)
        row[j] = j;
    for (uint32_t i = 1; i <= a_count; i++) {
        uint32_t diagonal = row[0];
        row[0] = i;
        for (size_t j = 1; j <= b_count; j++) {
            uint32_t best = diagonal + (a[i - 1] == b[j - 1] ? 0 : 1);
            if (row[j] + 1 < best) best = row[j] + 1;
            if (row[j - 1] + 1 < best) best = row[j - 1] + 1;
            diagonal = row[j];
            row[j] = best;
        }
    }
    return row[b_count];
}

void cr_text_make_visible(char *text)
{
    while (*text != 0) {
        const size_t bytes = cr_text_visible(text);
        if (bytes == 0) *text = '?';
        text += bytes > 0 ? bytes : 1;
    }
}
