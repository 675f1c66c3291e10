/* SPDX-License-Identifier: Apache-2.0 */
/* lines.h: the lines of which the C2SP formats are made. Each value has only one spelling. */
#ifndef CR_RECEIPT_LINES_H
#define CR_RECEIPT_LINES_H

#include "wire/cursor.h"

#define CR_BASE64_BYTES(count) (((count) + 2) / 3 * 4)

/* Their integers are big-endian. */
static inline void cr_store_be(uint8_t *bytes, uint64_t value, size_t count)
{
    for (size_t i = 0; i < count; i++)
        bytes[i] = (uint8_t)(value >> 8 * (count - 1 - i));
}

/* Undoes what mail and editors do to a plain text (base/text.h): drops blanks at both ends of its
 * lines and empty lines at its own ends, and ends the last line. Returns the new length, which is
 * at most `count` + 1. */
size_t cr_lines_tidy(char *text, size_t count);
/* The line that has made `in` bad, from 1. */
size_t cr_lines_fault(const struct cr_reader *in);

/* Each reader takes a line with its line feed, or makes `in` bad. */
struct cr_reader cr_line_read(struct cr_reader *in);
/* Decimal, below 2^63. */
uint64_t cr_line_read_number(struct cr_reader *in);
/* Returns how many bytes it has decoded. */
size_t cr_line_read_base64(struct cr_reader *in, uint8_t *out, size_t out_max);
struct cr_hash cr_line_read_hash(struct cr_reader *in);
/* Takes this text, if it comes next. */
bool cr_line_skip(struct cr_reader *in, const char *text);
/* The same, but any other text makes `in` bad. */
void cr_line_expect(struct cr_reader *in, const char *text);

void cr_line_write_text(struct cr_writer *out, const char *text);
/* These two end the line. */
void cr_line_write_number(struct cr_writer *out, uint64_t number);
void cr_line_write_base64(struct cr_writer *out, const void *bytes, size_t count);

#endif
