/* SPDX-License-Identifier: Apache-2.0 */
/* sign.h: signs a transaction, for the library and for commands. */
#ifndef CR_CLIENT_SIGN_H
#define CR_CLIENT_SIGN_H

#include "client/client.h"
#include "crypto/keys.h"
#include "wire/tx.h"

/* Ends the transaction of a builder, and sets *count to its length. CR_ERR_CRYPTO: signing has
 * failed. Others: the transaction is wrong. */
CR_MUST_CHECK enum cr_err cr_sign_built(const struct cr_secret_key *key, enum cr_alg alg,
                                        struct cr_tx_builder *builder, size_t *count,
                                        char why[CR_WHY_BYTES]);

/* Takes `secret`. NULL: out of memory. */
struct cr_client_key *cr_client_key_of(struct cr_secret_key *secret);

#endif
