/* SPDX-License-Identifier: Apache-2.0 */
#include "age/bech32.h"

enum { CHECKSUM_DIGITS = 6, CASE_BIT = 0x20 };

static const char *digits_for(const char *prefix)
{
    return prefix[0] & CASE_BIT ? "qpzry9x8gf2tvdw0s3jn54khce6mua7l"
                                : "QPZRY9X8GF2TVDW0S3JN54KHCE6MUA7L";
}

static uint32_t add_to_checksum(uint32_t checksum, uint32_t value)
{
    static const uint32_t generator[] = {0x3b6a57b2, 0x26508e6d, 0x1ea119fa, 0x3d4233dd,
                                         0x2a1462b3};
    uint32_t next = (checksum & 0x1ffffff) << 5 ^ value;
    for (uint32_t i = 0; i < CR_COUNT_OF(generator); i++)
        next ^= generator[i] * (checksum >> (25 + i) & 1);
    return next;
}

/* Our prefixes have letters, digits and '-', so the case bit makes them lower case. */
static uint32_t begin_checksum(const char *prefix)
{
    const size_t count = strlen(prefix) - 1;
    uint32_t checksum = 1;
    for (size_t i = 0; i < count; i++)
        checksum = add_to_checksum(checksum, (uint32_t)(prefix[i] | CASE_BIT) >> 5);
    checksum = add_to_checksum(checksum, 0);
    for (size_t i = 0; i < count; i++)
        checksum = add_to_checksum(checksum, (uint32_t)prefix[i] & 31);
    return checksum;
}

void cr_bech32_write(const char *prefix, const uint8_t *bytes, size_t count, char *out)
{
    const char *digits = digits_for(prefix);
    uint32_t checksum = begin_checksum(prefix);
    out = mempcpy(out, prefix, strlen(prefix));
    for (size_t bit = 0; bit < 8 * count; bit += 5) {
        const size_t at = bit / 8;
        const uint32_t pair = (uint32_t)bytes[at] << 8 | (at + 1 < count ? bytes[at + 1] : 0U);
        const uint32_t value = pair >> (11 - bit % 8) & 31;
        checksum = add_to_checksum(checksum, value);
        *out++ = digits[value];
    }
    for (uint32_t i = 0; i < CHECKSUM_DIGITS; i++)
        checksum = add_to_checksum(checksum, 0);
    for (uint32_t i = 1; i <= CHECKSUM_DIGITS; i++)
        *out++ = digits[(checksum ^ 1) >> 5 * (CHECKSUM_DIGITS - i) & 31];
    *out = 0;
}

bool cr_bech32_read(const char *prefix, const char *text, size_t text_bytes, uint8_t *out,
                    size_t count)
{
    const char *digits = digits_for(prefix);
    const size_t first = strlen(prefix);
    uint32_t checksum = begin_checksum(prefix), held = 0, held_bits = 0;
    if (text_bytes != first + CR_BECH32_DIGITS(count) || memcmp(text, prefix, first) != 0)
        return false;
    for (size_t i = first; i < text_bytes; i++) {
        const char *digit = memchr(digits, text[i], 32);
        if (digit == NULL) return false;
        checksum = add_to_checksum(checksum, (uint32_t)(digit - digits));
        if (i >= text_bytes - CHECKSUM_DIGITS) continue;
        held = held << 5 | (uint32_t)(digit - digits);
        held_bits += 5;
        if (held_bits < 8) continue;
        held_bits -= 8;
        *out++ = (uint8_t)(held >> held_bits);
        held &= (1U << held_bits) - 1;
    }
    return checksum == 1 && held == 0;
}
