/* SPDX-License-Identifier: Apache-2.0 */
/* fingerprint.h: 64 bits that stand for the key of an entry and its beginning. The index has them
 * in memory, so a put learns without a read that its signer owns the record.
 *
 * They depend on a secret of this node, and never leave it. Whoever chooses two different keys or
 * beginnings without that secret gets equal fingerprints with a probability of 2^-64, however much
 * they compute. Internal to store/. */
#ifndef CR_STORE_FINGERPRINT_H
#define CR_STORE_FINGERPRINT_H

#include "ledger/state.h"

enum { CR_FINGERPRINT_WORDS = (CR_HASH_BYTES + sizeof(struct cr_state_beginning)) / 8 + 1 };

struct cr_fingerprinter {
    struct cr_hash secret;
    cr_u128 factors[CR_FINGERPRINT_WORDS + 1]; /* derived from it; the last one is added */
};

struct cr_fingerprinter cr_fingerprinter_of(const struct cr_hash *secret);
/* Of an entry, or of its beginning: further bytes do not count. */
uint64_t cr_fingerprint(const struct cr_fingerprinter *fingerprinter, const struct cr_hash *key,
                        const uint8_t *bytes, size_t count);

#endif
