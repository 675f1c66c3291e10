/* SPDX-License-Identifier: Apache-2.0 */
/* identities.h: the file with the secret keys of a reader, in the form that age reads. */
#ifndef CR_CLIENT_SEAL_IDENTITIES_H
#define CR_CLIENT_SEAL_IDENTITIES_H

#include <jansson.h>

#include "client/client.h"
#include "client/seal/head.h"

enum { CR_IDENTITIES_MAX = 16 };

struct cr_identities {
    uint32_t count;
    struct cr_age_identity list[CR_IDENTITIES_MAX];
};

/* *out is all zero before. Free it also after an error. No message quotes the file. */
CR_MUST_CHECK enum cr_err cr_identities_load(const char *path, struct cr_identities *out,
                                             char why[CR_WHY_BYTES]);
void cr_identities_free(struct cr_identities *identities);

/* Makes the file if there is none, and gives the recipient of its last identity. */
CR_MUST_CHECK enum cr_err cr_identities_provide(const char *path, struct cr_age_recipient *out,
                                                char why[CR_WHY_BYTES]);

/* A key of a record as text. All that collections use have no zero byte. */
struct cr_seal_key {
    char text[CR_STATE_KEY_BYTES_MAX + 1];
};
/* The record of a reader's key; without `key_hash`, the prefix of all keys of this account. */
struct cr_seal_key cr_reader_key_record(const struct cr_hash *account,
                                        const struct cr_hash *key_hash);
/* The PUT with which an account publishes a recipient. */
json_t *cr_reader_key_put(const struct cr_hash *account, const struct cr_age_recipient *recipient);

#endif
