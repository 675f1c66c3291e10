/* SPDX-License-Identifier: Apache-2.0 */
/* profile.h: name, address and keys of a validator.
 *
 *   short form   name_bytes u8 | name | address_bytes u8 | address
 *                | consensus key[1952] | transport key[1952]
 *   long form    0 u8 | name_bytes u8 | name | address_bytes u8 | address
 *                | alg u8 | consensus key | alg u8 | transport key
 *
 * The keys of the short form are ML-DSA-65. The long form needs protocol 2, which allows no other
 * algorithm either. Its address may be empty: a PROFILE operation then leaves the address alone.
 * Pure. */
#ifndef CR_WIRE_PROFILE_H
#define CR_WIRE_PROFILE_H

#include "base/name.h"
#include "crypto/mldsa.h"
#include "wire/cursor.h"

enum {
    CR_PROFILE_BYTES_MAX =
        1 + 1 + CR_NAME_BYTES_MAX + 1 + CR_ADDRESS_BYTES_MAX - 1 + 2 * (1 + CR_MLDSA65_KEY_BYTES),
};

struct cr_profile {
    char name[CR_NAME_BYTES_MAX + 1];
    char address[CR_ADDRESS_BYTES_MAX]; /* where peers dial */
    const uint8_t *consensus_key;       /* both keys are borrowed */
    const uint8_t *transport_key;
    bool is_long; /* the form */
};

/* Reads the next profile. Form: a name, an address, two different keys. `out` is written only on
 * CR_OK. */
CR_MUST_CHECK enum cr_err cr_profile_read(struct cr_reader *reader, struct cr_profile *out);
/* The same for a profile that fills `bytes`. */
CR_MUST_CHECK enum cr_err cr_profile_decode(const uint8_t *bytes, size_t count,
                                            struct cr_profile *out);
/* `out` holds CR_PROFILE_BYTES_MAX and overlaps no key. Returns the count of bytes written. */
uint32_t cr_profile_encode(const struct cr_profile *profile, uint8_t *out);

#endif
