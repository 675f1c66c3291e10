/* SPDX-License-Identifier: Apache-2.0 */
/* plain_put.h: reads the most common file of operations (tx_file.h) without a tree of JSON. That is
 * one object with exactly "op": "put", "key" and "value", whose strings are ASCII and have no \u.
 * tests/fuzz/tx_file_fuzz.c compares it with the general reader. */
#ifndef CR_JSON_PLAIN_PUT_H
#define CR_JSON_PLAIN_PUT_H

#include "wire/tx.h"

struct cr_plain_put {
    struct cr_op op; /* points to the other members */
    uint8_t key[CR_STATE_KEY_BYTES_MAX], value[CR_STATE_VALUE_BYTES_MAX];
};

/* False: the text is something else, which only the general reader can judge. */
bool cr_plain_put_read(const char *text, size_t count, struct cr_plain_put *out);

#endif
