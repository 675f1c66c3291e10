/* SPDX-License-Identifier: Apache-2.0 */
/* objects.h: the key pair that the URI names in an open token, and the HMAC key beside it. Each
 * function but the first is a request of docs/spec/pkcs11.md. */
#ifndef CR_PKCS11_OBJECTS_H
#define CR_PKCS11_OBJECTS_H

#include "pkcs11/token.h"

/* Fails if the URI matches several keys. Before the login, tokens show only public ones. */
bool cr_p11_check_unique(struct cr_p11_token *token);
bool cr_p11_new(struct cr_p11_token *token, const char *algorithm);
bool cr_p11_attach(struct cr_p11_token *token);
bool cr_p11_undo(struct cr_p11_token *token);
bool cr_p11_public(struct cr_p11_token *token);
bool cr_p11_sign(struct cr_p11_token *token, struct cr_pkcs11_field *context,
                 struct cr_pkcs11_field *message);
bool cr_p11_hmac(struct cr_p11_token *token, struct cr_pkcs11_field *message);

#endif
