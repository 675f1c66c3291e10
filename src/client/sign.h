/* SPDX-License-Identifier: Apache-2.0 */
/* sign.h: signs a transaction, for the library and for commands. */
#ifndef CR_CLIENT_SIGN_H
#define CR_CLIENT_SIGN_H

#include "client/client.h"
#include "crypto/keys.h"
#include "wire/tx.h"
#include "json/tx_file.h"

struct cr_client_key {
    struct cr_secret_key *secret;
    struct cr_public_key public;
    struct cr_hash account;
};

/* Ends the transaction of a builder, and sets *count to its length. CR_ERR_CRYPTO,
 * CR_ERR_UNAVAILABLE, CR_ERR_PERMISSION: signing has failed. Others: the transaction is wrong. */
CR_MUST_CHECK enum cr_err cr_sign_built(const struct cr_secret_key *key, enum cr_alg alg,
                                        struct cr_tx_builder *builder, size_t *count,
                                        char why[CR_WHY_BYTES]);

/* Signs a stored transaction with the key that its account has now. The id stays. *out borrows
 * `bytes`, which must not be those of `tx`. */
CR_MUST_CHECK enum cr_err cr_sign_again(const struct cr_secret_key *key, enum cr_alg alg,
                                        const struct cr_tx *tx, uint8_t bytes[CR_TX_BYTES_MAX],
                                        struct cr_tx *out, char why[CR_WHY_BYTES]);
/* Hashes the mode and the operations as they would be signed. False: they are not valid. */
CR_MUST_CHECK bool cr_sign_hash_operations(const struct cr_tx_file *file,
                                           const struct cr_public_key *signer,
                                           uint8_t scratch[CR_TX_BYTES_MAX], struct cr_hash *out);

/* ---- the steps of cr_sign_built and cr_sign_again, for a signature from another thread ---- */

CR_MUST_CHECK enum cr_err cr_sign_end(struct cr_tx_builder *builder, struct cr_hash *id,
                                      char why[CR_WHY_BYTES]);
CR_MUST_CHECK enum cr_err cr_sign_append(struct cr_tx_builder *builder, enum cr_alg alg,
                                         const uint8_t *signature, size_t *count,
                                         char why[CR_WHY_BYTES]);
struct cr_tx_builder cr_sign_rebuild(const struct cr_tx *tx, uint8_t bytes[CR_TX_BYTES_MAX]);
CR_MUST_CHECK enum cr_err cr_sign_decode_rebuilt(const struct cr_tx_builder *builder,
                                                 const struct cr_hash *id, struct cr_tx *out,
                                                 char why[CR_WHY_BYTES]);

/* ---- the steps of cr_client_sign ---- */

/* *file borrows *root, which the caller releases also after a failure. */
CR_MUST_CHECK enum cr_err cr_sign_parse(const char *operations, json_t **root,
                                        struct cr_tx_file *file, char why[CR_WHY_BYTES]);
/* Makes the fields of a new transaction, with a random client id. */
CR_MUST_CHECK enum cr_err cr_sign_fields(const struct cr_client_key *key,
                                         const struct cr_terms *terms, struct cr_tx *out,
                                         char why[CR_WHY_BYTES]);

/* Takes `secret`. NULL: out of memory. */
struct cr_client_key *cr_client_key_of(struct cr_secret_key *secret);

#endif
