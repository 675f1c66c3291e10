/* SPDX-License-Identifier: Apache-2.0 */
/* hybrid.h: age's keys of the type mlkem768x25519, and how they wrap a file key: HPKE (RFC 9180)
 * with the KEM MLKEM768-X25519, also called X-Wing. OpenSSL has both halves of that KEM, but its
 * HPKE cannot use them. */
#ifndef CR_AGE_HYBRID_H
#define CR_AGE_HYBRID_H

#include "age/bech32.h"
#include "age/cipher.h"

#define CR_AGE_IDENTITY_PREFIX  "AGE-SECRET-KEY-PQ-1"
#define CR_AGE_RECIPIENT_PREFIX "age1pq1"

enum {
    CR_AGE_SEED_BYTES = 32,
    CR_AGE_RECIPIENT_BYTES = 1216,
    CR_AGE_SHARE_BYTES = 1120,
    /* With the zero byte. */
    CR_AGE_IDENTITY_TEXT_BYTES =
        sizeof CR_AGE_IDENTITY_PREFIX + CR_BECH32_DIGITS(CR_AGE_SEED_BYTES),
    CR_AGE_RECIPIENT_TEXT_BYTES =
        sizeof CR_AGE_RECIPIENT_PREFIX + CR_BECH32_DIGITS(CR_AGE_RECIPIENT_BYTES),
};

struct cr_age_recipient {
    uint8_t bytes[CR_AGE_RECIPIENT_BYTES];
};

struct cr_age_identity {
    uint8_t seed[CR_AGE_SEED_BYTES];
    struct cr_age_recipient recipient;
    void *mlkem, *x25519; /* owned; each is an EVP_PKEY */
};

struct cr_age_file_key {
    uint8_t bytes[16];
};

struct cr_age_stanza {
    uint8_t share[CR_AGE_SHARE_BYTES];
    uint8_t wrapped[sizeof(struct cr_age_file_key) + CR_CIPHER_TAG_BYTES];
};

void cr_age_identity_new(struct cr_age_identity *out);
CR_MUST_CHECK bool cr_age_identity_read(const char *text, size_t count,
                                        struct cr_age_identity *out);
void cr_age_identity_write(const struct cr_age_identity *identity,
                           char out[CR_AGE_IDENTITY_TEXT_BYTES]);
/* It may be all zero. */
void cr_age_identity_free(struct cr_age_identity *identity);

/* Checks the text only; cr_age_wrap checks the key. */
CR_MUST_CHECK bool cr_age_recipient_read(const char *text, size_t count,
                                         struct cr_age_recipient *out);
void cr_age_recipient_write(const struct cr_age_recipient *recipient,
                            char out[CR_AGE_RECIPIENT_TEXT_BYTES]);

/* False: its ML-KEM key is invalid, or its X25519 key gives a result of zeros. */
CR_MUST_CHECK bool cr_age_wrap(const struct cr_age_recipient *recipient,
                               const struct cr_age_file_key *key, struct cr_age_stanza *out);
/* False: it is not for this identity. */
CR_MUST_CHECK bool cr_age_unwrap(const struct cr_age_identity *identity,
                                 const struct cr_age_stanza *stanza, struct cr_age_file_key *out);

#endif
