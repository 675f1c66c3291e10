/* SPDX-License-Identifier: Apache-2.0 */
#include "receipt/lines.h"

#include <inttypes.h>
#include <stdio.h>

static const char digits[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";

/* Of 1 to 3 bytes. */
static void encode_group(const uint8_t *bytes, size_t count, char out[4])
{
    uint32_t bits = 0;
    for (size_t i = 0; i < 3; i++)
        bits = bits << 8 | (i < count ? bytes[i] : 0U);
    memset(out, '=', 4);
    for (size_t i = 0; i <= count; i++)
        out[i] = digits[bits >> (18 - 6 * i) & 63];
}

/* Returns how many bytes it holds; 0: encode_group would not write it so. */
static size_t decode_group(const uint8_t text[4], uint8_t out[3])
{
    const size_t count = text[2] == '=' ? 1 : text[3] == '=' ? 2 : 3;
    uint32_t bits = 0;
    char again[4];
    for (size_t i = 0; i < 4; i++) {
        const char *digit = memchr(digits, text[i], sizeof digits - 1);
        bits = bits << 6 | (digit ? (uint32_t)(digit - digits) : 0);
    }
    cr_store_be(out, bits, 3);
    encode_group(out, count, again);
    return memcmp(again, text, sizeof again) == 0 ? count : 0;
}

static bool is_blank(char c)
{
    return c == ' ' || c == '\t';
}

size_t cr_lines_tidy(char *text, size_t count)
{
    size_t kept = 0;
    text[count] = '\n';
    for (size_t i = 0; i <= count; i++) {
        if (text[i] == '\n') {
            while (kept > 0 && is_blank(text[kept - 1]))
                kept--;
            if (kept == 0) continue;
        }
        const bool begins_line = kept == 0 || text[kept - 1] == '\n';
        if (!begins_line || !is_blank(text[i])) text[kept++] = text[i];
    }
    while (kept > 1 && text[kept - 2] == '\n')
        kept--;
    return kept;
}

size_t cr_lines_fault(const struct cr_reader *in)
{
    size_t line = 1;
    for (size_t i = 0; i + 1 < in->position; i++)
        line += in->bytes[i] == '\n';
    return line;
}

struct cr_reader cr_line_read(struct cr_reader *in)
{
    size_t count = 0;
    while (in->position + count < in->count && in->bytes[in->position + count] != '\n')
        count++;
    const uint8_t *line = cr_read_bytes(in, count + 1);
    return cr_reader_of(line, line ? count : 0);
}

uint64_t cr_line_read_number(struct cr_reader *in)
{
    const struct cr_reader line = cr_line_read(in);
    uint64_t number = 0;
    in->bad |= line.count == 0 || line.count > 19 || (line.count > 1 && line.bytes[0] == '0');
    for (size_t i = 0; i < line.count && !in->bad; i++) {
        in->bad = line.bytes[i] < '0' || line.bytes[i] > '9';
        number = number * 10 + line.bytes[i] % 16;
    }
    in->bad |= number > INT64_MAX;
    return in->bad ? 0 : number;
}

size_t cr_line_read_base64(struct cr_reader *in, uint8_t *out, size_t out_max)
{
    const struct cr_reader line = cr_line_read(in);
    size_t count = 0;
    in->bad |= line.count % 4 != 0;
    for (size_t at = 0; at < line.count && !in->bad; at += 4) {
        uint8_t group[3];
        const size_t more = decode_group(line.bytes + at, group);
        in->bad = more == 0 || count % 3 != 0 || more > out_max - count;
        if (!in->bad) memcpy(out + count, group, more);
        count += more;
    }
    return in->bad ? 0 : count;
}

struct cr_hash cr_line_read_hash(struct cr_reader *in)
{
    struct cr_hash hash = {{0}};
    if (cr_line_read_base64(in, hash.bytes, sizeof hash) != sizeof hash) in->bad = true;
    return hash;
}

bool cr_line_skip(struct cr_reader *in, const char *text)
{
    struct cr_reader after = *in;
    const uint8_t *next = cr_read_bytes(&after, strlen(text));
    if (!next || memcmp(next, text, strlen(text)) != 0) return false;
    *in = after;
    return true;
}

void cr_line_expect(struct cr_reader *in, const char *text)
{
    if (cr_line_skip(in, text)) return;
    (void)cr_line_read(in);
    in->bad = true;
}

void cr_line_write_text(struct cr_writer *out, const char *text)
{
    cr_write_bytes(out, text, strlen(text));
}

void cr_line_write_number(struct cr_writer *out, uint64_t number)
{
    char text[24];
    (void)snprintf(text, sizeof text, "%" PRIu64 "\n", number);
    cr_line_write_text(out, text);
}

void cr_line_write_base64(struct cr_writer *out, const void *bytes, size_t count)
{
    for (size_t at = 0; at < count; at += 3) {
        char group[4];
        encode_group((const uint8_t *)bytes + at, cr_min(count - at, 3), group);
        cr_write_bytes(out, group, sizeof group);
    }
    cr_line_write_text(out, "\n");
}
