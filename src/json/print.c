/* SPDX-License-Identifier: Apache-2.0 */
#include "json/print.h"

#include <stdlib.h>
#include <time.h>

#include "base/text.h"

const char *cr_utc_time(uint64_t unix_ms, char out[CR_UTC_TIME_BYTES])
{
    const time_t seconds = (time_t)(unix_ms / 1000);
    struct tm utc;
    if (unix_ms == 0 || gmtime_r(&seconds, &utc) == NULL ||
        strftime(out, CR_UTC_TIME_BYTES, "%Y-%m-%dT%H:%M:%SZ", &utc) == 0)
        out[0] = 0;
    return out;
}

/* Escapes the character at `at`, which jansson has written as valid UTF-8. Returns its bytes. */
static size_t print_escaped(const char *at)
{
    const uint8_t first = (uint8_t)at[0];
    const size_t count = first < 0x80 ? 1 : first < 0xe0 ? 2 : first < 0xf0 ? 3 : 4;
    uint32_t point = count == 1 ? first : first & (0x7fU >> count);
    for (size_t i = 1; i < count; i++)
        point = point << 6 | ((uint8_t)at[i] & 0x3f);
    if (point > 0xffff) printf("\\u%04X", 0xd7c0 + (point >> 10));
    printf("\\u%04X", point > 0xffff ? 0xdc00 + (point & 0x3ff) : point);
    return count;
}

size_t cr_print_quoted(const json_t *json)
{
    char *text = json_dumps(json, JSON_ENCODE_ANY | JSON_COMPACT | JSON_REAL_PRECISION(9));
    size_t at = 0;
    while (text != NULL && text[at] != 0) {
        const size_t first = at;
        for (size_t bytes; (bytes = cr_text_visible(text + at)) > 0;)
            at += bytes;
        (void)fwrite(text + first, 1, at - first, stdout);
        if (text[at] != 0) at += print_escaped(text + at);
    }
    free(text);
    return at;
}
