/* SPDX-License-Identifier: Apache-2.0 */
#include "store/rows/run_name.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "store/rows/rows.h"

void cr_run_name(uint32_t from, uint32_t to, char name[CR_RUN_NAME_BYTES])
{
    (void)snprintf(name, CR_RUN_NAME_BYTES, "%08" PRIu32 "-%08" PRIu32 ".run", from, to);
}

bool cr_run_parse_name(const char *name, uint32_t *from, uint32_t *to)
{
    char expected[CR_RUN_NAME_BYTES];
    char *end;
    const unsigned long first = strtoul(name, &end, 10);
    if (*end != '-') return false;
    const unsigned long last = strtoul(end + 1, NULL, 10);
    if (first > last || last > UINT32_MAX) return false;
    *from = (uint32_t)first;
    *to = (uint32_t)last;
    cr_run_name(*from, *to, expected);
    return strcmp(name, expected) == 0;
}

bool cr_rows_is_foreign(const char *name)
{
    uint32_t from, to;
    return !cr_run_parse_name(name, &from, &to) && strcmp(name, CR_RUN_NEW) != 0 &&
           strcmp(name, CR_RUN_MERGING) != 0;
}
