/* SPDX-License-Identifier: Apache-2.0 */
/* value.h: bytes, ids and words as JSON values. A function that makes a value returns NULL when
 * memory has run out. */
#ifndef CR_JSON_VALUE_H
#define CR_JSON_VALUE_H

#include <jansson.h>

#include "crypto/hash.h"

enum { CR_JSON_WHY_BYTES = 256 };

/* Writes the reason for refusing some JSON. Returns false. */
bool cr_json_refuse(char why[CR_JSON_WHY_BYTES], const char *format, ...)
    __attribute__((format(printf, 2, 3)));
/* For messages: "text", "a whole number". */
const char *cr_json_type_name(json_type type);

json_t *cr_json_hex(const uint8_t *bytes, size_t count);
json_t *cr_json_id(const struct cr_hash *id);
/* A string where the bytes are UTF-8, {"hex": ...} otherwise. */
json_t *cr_json_bytes(const uint8_t *bytes, size_t count);
/* A JSON integer ends below 2^63. A larger number is rounded. */
json_t *cr_json_number(uint64_t number);
/* An upper bound on its compact text, close for ordinary values and much faster than writing it. */
size_t cr_json_size(json_t *json);

/* NULL: it is not text, or has a zero byte. */
const char *cr_json_word(const json_t *json);
/* Whether it is a whole number from 0. */
bool cr_json_is_count(const json_t *json);
/* Reads `count` bytes from text in hexadecimal. People paste such text, so blanks around it are
 * allowed. False: it is not hexadecimal, or has another length. */
bool cr_json_read_hex(const json_t *text, uint8_t *out, size_t count);
/* The reverse of cr_json_bytes. False: it is neither text nor {"hex": ...}, or has more than
 * `count_max` bytes. */
bool cr_json_read_bytes(const json_t *json, uint8_t *out, size_t count_max, size_t *count);

#endif
