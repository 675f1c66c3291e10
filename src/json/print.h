/* SPDX-License-Identifier: Apache-2.0 */
/* print.h: JSON and times for terminals. */
#ifndef CR_JSON_PRINT_H
#define CR_JSON_PRINT_H

#include "json/value.h"

/* Prints what a user has written, such as a key, a value or operations: as compact JSON, in which
 * control, direction and invisible characters are escaped. Returns the bytes printed. */
size_t cr_print_quoted(const json_t *json);
/* A Unix time as "2026-01-31T12:00:00Z"; empty if it is 0. Returns `out`. */
enum { CR_UTC_TIME_BYTES = 32 };
const char *cr_utc_time(uint64_t unix_ms, char out[CR_UTC_TIME_BYTES]);

#endif
