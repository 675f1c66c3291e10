/* SPDX-License-Identifier: Apache-2.0 */
#include "config/quantity.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define SECOND_US UINT64_C(1000000)
#define DAY_US    (86400 * SECOND_US)

static const struct {
    const char *name;
    uint64_t us;
} times[] = {{"d", DAY_US},         {"h", 3600 * SECOND_US},
             {"m", 60 * SECOND_US}, {"s", SECOND_US},
             {"ms", 1000},          {"us", 1}};

/* Appends the digits at *at to *number. False: there are none, or it reaches 2^63. */
static bool read_digits(const char **at, const char *end, uint64_t *number)
{
    const char *first = *at;
    for (; *at < end && **at >= '0' && **at <= '9'; ++*at) {
        const uint64_t digit = (uint64_t)(**at - '0');
        if (*number > ((uint64_t)INT64_MAX - digit) / 10) return false;
        *number = *number * 10 + digit;
    }
    return *at > first;
}

static bool read_duration(const char *at, const char *end, uint64_t *us)
{
    size_t i = 0;
    for (*us = 0; at < end; i++) {
        uint64_t number = 0;
        size_t letters = 0;
        if (!read_digits(&at, end, &number)) return false;
        while (at + letters < end && at[letters] > '9')
            letters++;
        while (i < CR_COUNT_OF(times) &&
               (strlen(times[i].name) != letters || memcmp(times[i].name, at, letters) != 0))
            i++;
        if (i == CR_COUNT_OF(times) || number > ((uint64_t)INT64_MAX - *us) / times[i].us)
            return false;
        *us += number * times[i].us;
        at += letters;
    }
    return i > 0;
}

bool cr_quantity_read(const char *text, size_t count, uint64_t unit_us, uint64_t *out)
{
    const char *at = text, *end = text + count;
    uint64_t number = 0;
    if (!read_digits(&at, end, &number)) return false;
    if (at < end) {
        if (unit_us == 0 || !read_duration(text, end, &number) || number % unit_us != 0)
            return false;
        number /= unit_us;
    }
    *out = number;
    return true;
}

const char *cr_quantity_text(uint64_t number, uint64_t unit_us, char out[CR_QUANTITY_BYTES])
{
    (void)snprintf(out, CR_QUANTITY_BYTES, "%" PRIu64, number);
    if (unit_us == 0 || number > (uint64_t)INT64_MAX / unit_us) return out;
    uint64_t us = number * unit_us;
    for (size_t i = 0, used = 0; us > 0; us %= times[i++].us) {
        if (us < times[i].us) continue;
        used += (size_t)snprintf(out + used, CR_QUANTITY_BYTES - used, "%" PRIu64 "%s",
                                 us / times[i].us, times[i].name);
    }
    return out;
}

const char *cr_quantity_form(uint64_t unit_us)
{
    if (unit_us == 0) return "a whole number from 0 to 2^63 - 1";
    if (unit_us == SECOND_US) return "a time in whole seconds, such as 45s, 10m or 1h30m";
    if (unit_us == DAY_US) return "a time in whole days, such as 7d";
    return "a time such as 500ms, 45s, 10m, 1h30m or 7d";
}

uint64_t cr_quantity_unit_of(const char *name)
{
    const char *end = strrchr(name, '_');
    if (end == NULL) return 0;
    if (strcmp(end, "_days") == 0) return DAY_US;
    if (strcmp(end, "_seconds") == 0) return SECOND_US;
    return strcmp(end, "_ms") == 0 ? 1000 : strcmp(end, "_us") == 0;
}

bool cr_amount_read(const char *text, uint64_t *units, uint32_t *decimals)
{
    const char *at = text, *end = text + strlen(text), *point = strchr(text, '.');
    uint64_t number = 0;
    if (!read_digits(&at, end, &number)) return false;
    if (at == point) {
        at++;
        if (!read_digits(&at, end, &number)) return false;
    }
    if (at < end) return false;
    *units = number;
    *decimals = point != NULL ? (uint32_t)(end - point - 1) : 0;
    return true;
}

const char *cr_amount_text(uint64_t units, uint32_t decimals, char out[CR_QUANTITY_BYTES])
{
    CR_ASSERT(decimals <= 9);
    const int count = snprintf(out, CR_QUANTITY_BYTES, "%0*" PRIu64, (int)decimals + 1, units);
    char *point = out + count - decimals;
    if (decimals == 0) return out;
    memmove(point + 1, point, decimals + 1);
    *point = '.';
    return out;
}
