/* SPDX-License-Identifier: Apache-2.0 */
/* head.h: the record that names the readers of a collection, and the recipient to which writers
 * seal (docs/spec/sealed.md#collections). */
#ifndef CR_CLIENT_SEAL_HEAD_H
#define CR_CLIENT_SEAL_HEAD_H

#include "age/hybrid.h"

enum {
    /* With these two, the change of a head fits a proposal. */
    CR_SEAL_READERS_MAX = 32,
    CR_SEAL_NAME_BYTES_MAX = 100,
    CR_SEAL_HEAD_BYTES_MAX = 4 + 8 + 4 + CR_HASH_BYTES + CR_AGE_RECIPIENT_BYTES + 1 +
                             CR_SEAL_READERS_MAX * (2 * CR_HASH_BYTES + 8),
    CR_KEY_NAME_BYTES = 32 + 1,
};

struct cr_seal_reader {
    struct cr_hash account, key_hash;
    uint64_t key_version;
};

struct cr_seal_head {
    uint64_t era;
    uint32_t generation; /* 0: there is no head */
    struct cr_hash previous;
    struct cr_age_recipient recipient;
    uint32_t readers_count;
    struct cr_seal_reader readers[CR_SEAL_READERS_MAX]; /* ascending by account */
};

/* Returns the length. */
size_t cr_seal_head_encode(const struct cr_seal_head *head, uint8_t out[CR_SEAL_HEAD_BYTES_MAX]);
CR_MUST_CHECK bool cr_seal_head_decode(const uint8_t *bytes, size_t count,
                                       struct cr_seal_head *out);
bool cr_seal_head_equal(const struct cr_seal_head *a, const struct cr_seal_head *b);
const struct cr_seal_reader *cr_seal_head_find(const struct cr_seal_head *head,
                                               const struct cr_hash *account);

/* What stays of a head when the next one replaces it. These are its bytes. */
struct cr_seal_link {
    struct cr_hash previous, key_hash;
};
struct cr_seal_link cr_seal_link_of(const struct cr_seal_head *head);

struct cr_hash cr_seal_key_hash(const struct cr_age_recipient *recipient);
/* Returns `out`. */
const char *cr_seal_key_name(const struct cr_hash *key_hash, char out[CR_KEY_NAME_BYTES]);

#endif
