/* SPDX-License-Identifier: Apache-2.0 */
/* text.h: normalizes hand-edited text. Editors and other systems add a byte order mark, write
 * UTF-16 or other line ends, and put no-break spaces where a space was typed. */
#ifndef CR_BASE_TEXT_H
#define CR_BASE_TEXT_H

#include "base/base.h"

/* The most bytes that the plain form of `count` bytes can have. */
#define CR_TEXT_PLAIN_BYTES(count) ((count) / 2 * 3 + 3)

/* Writes the plain form of a text and returns its length: UTF-8 without a byte order mark, LF line
 * ends, and ordinary spaces for special ones outside of double quotes. */
size_t cr_text_plain(const uint8_t *bytes, size_t count, char *out);

/* The length in bytes of the first UTF-8 character of the zero-terminated `text`. 0: the character
 * is invalid, or would control a terminal instead of being displayed. */
size_t cr_text_visible(const char *text);
/* Replaces each byte of such characters by '?'. */
void cr_text_make_visible(char *text);

enum { CR_TEXT_WORD_BYTES = 64 };
/* Edit distance: how many insertions, deletions and changes of a byte make one word the other. For
 * "did you mean". UINT32_MAX if a word has CR_TEXT_WORD_BYTES or more. */
uint32_t cr_text_distance(const char *a, const char *b);

#endif
