/* SPDX-License-Identifier: Apache-2.0 */
/* age.h: files in the format age v1 (https://c2sp.org/age), as far as sealed records use it:
 * binary, with one stanza of the type mlkem768x25519, and one chunk. So the header has a fixed
 * form. */
#ifndef CR_AGE_AGE_H
#define CR_AGE_AGE_H

#include "age/hybrid.h"

#define CR_AGE_INTRO "age-encryption.org/v1\n"

enum {
    CR_AGE_HEADER_BYTES = 1627,
    CR_AGE_ADDED_BYTES = CR_AGE_HEADER_BYTES + 16 + CR_CIPHER_TAG_BYTES, /* with nonce and tag */
    CR_AGE_PLAIN_BYTES_MAX = 64 * 1024,
};

/* Writes `count` + CR_AGE_ADDED_BYTES bytes. False: the recipient is no valid key. */
CR_MUST_CHECK bool cr_age_encrypt(const struct cr_age_recipient *recipient, const uint8_t *plain,
                                  size_t count, uint8_t *out);
/* The same with the caller's nonce, which must look random. It follows the header in the file. */
struct cr_age_nonce {
    uint8_t bytes[16];
};
CR_MUST_CHECK bool cr_age_encrypt_with(const struct cr_age_recipient *recipient,
                                       const struct cr_age_nonce *chosen, const uint8_t *plain,
                                       size_t count, uint8_t *out);

/* A file of the right form. It borrows the bytes. */
struct cr_age_file {
    const uint8_t *bytes;
    size_t plain_bytes;
    struct cr_age_stanza stanza; /* cr_age_unwrap gives the file key */
    struct cr_hash mac;
};
CR_MUST_CHECK bool cr_age_read(const uint8_t *bytes, size_t count, struct cr_age_file *out);
/* Writes `plain_bytes` bytes. False: the key is wrong or the file was changed, and `out` has no
 * plaintext. */
CR_MUST_CHECK bool cr_age_decrypt(const struct cr_age_file *file, const struct cr_age_file_key *key,
                                  uint8_t *out);

#endif
