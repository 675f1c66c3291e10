/* SPDX-License-Identifier: Apache-2.0 */
/* bech32.h: Bech32 (BIP 173) without its limit of length, in which age writes keys. The prefix
 * includes its last character "1". If it is in capitals, so is the whole text. */
#ifndef CR_AGE_BECH32_H
#define CR_AGE_BECH32_H

#include "base/base.h"

/* Of the text after the prefix. */
#define CR_BECH32_DIGITS(count) ((8 * (count) + 4) / 5 + 6)

/* A zero byte ends the text. */
void cr_bech32_write(const char *prefix, const uint8_t *bytes, size_t count, char *out);
/* False: it is not the one spelling of exactly `count` bytes. */
CR_MUST_CHECK bool cr_bech32_read(const char *prefix, const char *text, size_t text_bytes,
                                  uint8_t *out, size_t count);

#endif
