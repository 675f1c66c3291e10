/* SPDX-License-Identifier: Apache-2.0 */
/* keyring.h: the folder of a signer process, and its answers to a node that it does not trust. */
#ifndef CR_NODE_SIGNER_KEYRING_H
#define CR_NODE_SIGNER_KEYRING_H

#include "node/signer/request.h"
#include "node/signer/token.h"
#include "store/files.h"

enum { CR_KEYRING_KEYS_MAX = 256 };

struct cr_keyring {
    const char *folder;
    const char *passphrase; /* for the keys that are added; NULL: none */
    struct cr_token *token; /* NULL: it has no hardware module */
    uint32_t count;
    struct cr_keyring_entry {
        struct cr_hash account;
        struct cr_secret_key *secret;
        int headers;
        /* The last vertex that this process has signed, or zeros. The file may have lost a later
         * one than it shows, by a loss of power. */
        struct cr_hash witnessed;
    } open[CR_KEYRING_KEYS_MAX];
};

/* `bytes`: an encoded request, whose first byte is its use. CR_ERR_BUSY: the token is away. */
CR_MUST_CHECK enum cr_err cr_keyring_answer(struct cr_keyring *ring, const uint8_t *bytes,
                                            size_t count, union cr_key_answer *out,
                                            struct cr_store_failure *failure);
/* Makes the records of a key in a token, or keeps those that exist. The key then signs nothing for
 * the epochs up to `retired_epoch`, which may be 0. */
CR_MUST_CHECK enum cr_err cr_keyring_restore_records(const struct cr_keyring *ring,
                                                     const struct cr_hash *account,
                                                     uint64_t retired_epoch,
                                                     struct cr_store_failure *failure);
/* False, with errno: what was signed could not be synced. The ring can be used again. */
bool cr_keyring_close(struct cr_keyring *ring);

#endif
