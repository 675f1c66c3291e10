/* SPDX-License-Identifier: Apache-2.0 */
/* token_label.h: the name of a consensus key in a hardware module. A signer uses no key with
 * another kind of name, so the keys of accounts in the same token are out of its reach. */
#ifndef CR_NODE_SIGNER_TOKEN_LABEL_H
#define CR_NODE_SIGNER_TOKEN_LABEL_H

#include "crypto/pkcs11_file.h"

#define CR_TOKEN_LABEL_PREFIX "creto-consensus-"
enum { CR_TOKEN_LABEL_DIGITS = 16 };

struct cr_token_label {
    char text[sizeof CR_TOKEN_LABEL_PREFIX + CR_TOKEN_LABEL_DIGITS]; /* empty: not in a token */
};

/* False: the system has no random bytes. */
CR_MUST_CHECK bool cr_token_label_new(struct cr_token_label *out);
/* False: `text` is NULL, or not such a label. It reads at most sizeof *out bytes. */
bool cr_token_label_read(const char *text, struct cr_token_label *out);
/* False: the URI of `key` does not end with such a label. */
bool cr_token_label_of(const struct cr_pkcs11_place *key, struct cr_token_label *out);

/* The URI of a `token` names no object. This adds one. False: the URI would be too long. */
CR_MUST_CHECK bool cr_token_place_key(const struct cr_pkcs11_place *token,
                                      const struct cr_token_label *label,
                                      struct cr_pkcs11_place *out);
/* Whether `key` is a consensus key in this token, reached by the same program and module. */
bool cr_token_has_place(const struct cr_pkcs11_place *token, const struct cr_pkcs11_place *key);

#endif
