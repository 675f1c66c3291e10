/* SPDX-License-Identifier: Apache-2.0 */
/* fingerprint.c: multiply-shift hashing of a vector, which is strongly universal (Thorup, "High
 * Speed Hashing for Integers and Strings", 3.5). */
#include "store/fingerprint.h"

#include <string.h>

#include "crypto/hash.h"

struct cr_fingerprinter cr_fingerprinter_of(const struct cr_hash *secret)
{
    struct cr_fingerprinter out = {.secret = *secret};
    uint8_t input[CR_HASH_BYTES + 1];
    memcpy(input, secret->bytes, CR_HASH_BYTES);
    for (size_t i = 0; i < CR_COUNT_OF(out.factors); i++) {
        input[CR_HASH_BYTES] = (uint8_t)i;
        const struct cr_hash hash = cr_hash_of(input, sizeof input);
        out.factors[i] = (cr_u128)cr_load_le(hash.bytes + 8, 8) << 64 | cr_load_le(hash.bytes, 8);
    }
    return out;
}

uint64_t cr_fingerprint(const struct cr_fingerprinter *fingerprinter, const struct cr_hash *key,
                        const uint8_t *bytes, size_t count)
{
    enum { WHOLE = sizeof(struct cr_state_beginning) };
    uint8_t words[8 * CR_FINGERPRINT_WORDS] = {0};
    memcpy(words, key->bytes, CR_HASH_BYTES);
    if (count >= WHOLE)
        memcpy(words + CR_HASH_BYTES, bytes, WHOLE);
    else if (count > 0)
        memcpy(words + CR_HASH_BYTES, bytes, count);
    words[sizeof words - 1] = (uint8_t)cr_min(count, WHOLE);
    cr_u128 sum = fingerprinter->factors[CR_FINGERPRINT_WORDS];
    for (size_t i = 0; i < CR_FINGERPRINT_WORDS; i++)
        sum += fingerprinter->factors[i] * cr_load_le(words + 8 * i, 8);
    return (uint64_t)(sum >> 64);
}
