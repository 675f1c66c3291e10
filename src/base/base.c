/* SPDX-License-Identifier: Apache-2.0 */
#include "base/base.h"

#include <string.h>

#define ROW(name, code, text) {name, #name, text},
static const struct {
    enum cr_err err;
    const char *name;
    const char *text;
} rows[] = {CR_ERRORS(ROW)};

const char *cr_err_name(enum cr_err err)
{
    for (size_t i = 0; i < CR_COUNT_OF(rows); i++) {
        if (rows[i].err == err) return rows[i].name;
    }
    return "CR_ERR_UNKNOWN";
}

const char *cr_err_text(enum cr_err err)
{
    for (size_t i = 0; i < CR_COUNT_OF(rows); i++) {
        if (rows[i].err == err) return rows[i].text;
    }
    return "unknown error";
}

bool cr_hash_is_zero(const struct cr_hash *hash)
{
    static const struct cr_hash zero;
    return cr_hash_equal(hash, &zero);
}

int cr_hash_compare(const struct cr_hash *a, const struct cr_hash *b)
{
    return memcmp(a->bytes, b->bytes, CR_HASH_BYTES);
}

void cr_hex_encode(const uint8_t *bytes, size_t count, char *text)
{
    static const char digits[] = "0123456789abcdef";
    for (size_t i = 0; i < count; i++) {
        text[2 * i] = digits[bytes[i] >> 4];
        text[2 * i + 1] = digits[bytes[i] & 15];
    }
    text[2 * count] = 0;
}

/* The digits of keys and signatures are random, so a branch on them would often be mispredicted. */
static bool is_digit(uint8_t c)
{
    const bool is_decimal = (uint8_t)(c - '0') < 10;
    const bool is_letter = (uint8_t)((c | 0x20) - 'a') < 6;
    return is_decimal != is_letter;
}

/* Only letters have bit 6, and their low bits count from 1. */
static uint32_t digit(char c)
{
    return (uint32_t)((c & 15) + 9 * (c >> 6));
}

enum cr_err cr_hex_decode(const char *text, size_t text_count, uint8_t *bytes, size_t count)
{
    if (text_count < 2 * count) return CR_ERR_TRUNCATED;
    if (text_count > 2 * count) return CR_ERR_TRAILING;
    for (size_t i = 0; i < text_count; i++) {
        if (!is_digit((uint8_t)text[i])) return CR_ERR_MALFORMED;
    }
    for (size_t i = 0; i < count; i++)
        bytes[i] = (uint8_t)(digit(text[2 * i]) << 4 | digit(text[2 * i + 1]));
    return CR_OK;
}
