/* SPDX-License-Identifier: Apache-2.0 */
/* fingerprint.h: 64 bits that stand for the key of an entry and its beginning. The index has them
 * in memory, so a put learns without a read that its signer owns the record.
 *
 * They are keyed with a secret that never leaves the node, so nobody can search for two that are
 * equal. A fingerprint that was made with another secret only costs a read. Internal to store/. */
#ifndef CR_STORE_STATE_FINGERPRINT_H
#define CR_STORE_STATE_FINGERPRINT_H

#include "ledger/state.h"
#include "store/files.h"

enum { CR_FINGERPRINTS_MAX = 16 }; /* that are computed together */

struct cr_fingerprints {
    struct cr_hash secret;
    uint32_t count;
    uint8_t blocks[CR_FINGERPRINTS_MAX][64];
    uint64_t *out[CR_FINGERPRINTS_MAX];
};

/* Sets *out by the next flush at the latest. Of the entry only the beginning counts, and of the key
 * not the first three bytes: the index compares these itself. */
void cr_fingerprints_add(struct cr_fingerprints *fingerprints, const struct cr_hash *key,
                         struct cr_state_value entry, uint64_t *out);
void cr_fingerprints_flush(struct cr_fingerprints *fingerprints);

/* Takes the secret from its file in this folder. False: there is none, and nothing was changed. */
bool cr_fingerprints_load_secret(struct cr_fingerprints *fingerprints, const struct cr_files *io,
                                 int folder);
/* If it fails, the next start uses another secret. */
void cr_fingerprints_save_secret(const struct cr_fingerprints *fingerprints,
                                 const struct cr_files *io, int folder);

#endif
