/* SPDX-License-Identifier: Apache-2.0 */
/* token.h: loads a module, chooses the token of a URI, and logs in. Results and errors are put
 * into `answer`. */
#ifndef CR_PKCS11_TOKEN_H
#define CR_PKCS11_TOKEN_H

#include "crypto/pkcs11_line.h"
#include "pkcs11/cryptoki.h"
#include "pkcs11/uri.h"

struct cr_p11_token {
    CK_FUNCTION_LIST *module; /* NULL: not loaded */
    struct cr_uri uri;
    CK_SLOT_ID slot;
    CK_TOKEN_INFO info;
    CK_SESSION_HANDLE session;    /* 0: not open */
    CK_OBJECT_HANDLE private_key; /* 0: not looked up yet */
    CK_OBJECT_HANDLE made[3];     /* by this process */
    size_t made_count;
    struct cr_pkcs11_answer answer;
};

/* Whether a function of the module has succeeded. */
bool cr_p11_succeeded(struct cr_p11_token *token, const char *function, CK_RV result);
#define CR_P11_CALL(token, function, ...) \
    cr_p11_succeeded(token, #function, (token)->module->function(__VA_ARGS__))

bool cr_p11_open(struct cr_p11_token *token, const char *module, const char *uri, char *parameters);
bool cr_p11_login(struct cr_p11_token *token, struct cr_pkcs11_field *pin);
/* Sessions are read-only until an object has to be made. */
bool cr_p11_allow_writes(struct cr_p11_token *token);
void cr_p11_close(struct cr_p11_token *token);

#endif
