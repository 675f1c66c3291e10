/* SPDX-License-Identifier: Apache-2.0 */
/* quantity.h: numbers, durations and amounts of money, as people write and read them. Each text
 * that is written here is read back as the same value. */
#ifndef CR_CONFIG_QUANTITY_H
#define CR_CONFIG_QUANTITY_H

#include "base/base.h"

enum { CR_QUANTITY_BYTES = 48 };

/* A whole number below 2^63. If `unit_us` is not 0 it counts such units of time, and may also be a
 * duration such as "1h30m", made of d, h, m, s, ms and us in this order. */
bool cr_quantity_read(const char *text, size_t count, uint64_t unit_us, uint64_t *out);
/* Returns `out`. */
const char *cr_quantity_text(uint64_t number, uint64_t unit_us, char out[CR_QUANTITY_BYTES]);
/* What cr_quantity_read wants, for a message: "a whole number". */
const char *cr_quantity_form(uint64_t unit_us);
/* The unit of a setting or of a key of the configuration, by the end of its name. */
uint64_t cr_quantity_unit_of(const char *name);

/* "10.50" is 1050 units with 2 decimals. The units are always the digits that were written, so
 * neither a node's answer nor a change of token_decimals can multiply a payment. */
bool cr_amount_read(const char *text, uint64_t *units, uint32_t *decimals);
/* Returns `out`. `decimals` is at most 9. */
const char *cr_amount_text(uint64_t units, uint32_t decimals, char out[CR_QUANTITY_BYTES]);

#endif
