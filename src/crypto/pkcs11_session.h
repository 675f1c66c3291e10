/* SPDX-License-Identifier: Apache-2.0 */
/* pkcs11_session.h: the session behind a key in a hardware module. Not for other layers. After
 * false, `answer` has the error. */
#ifndef CR_CRYPTO_PKCS11_SESSION_H
#define CR_CRYPTO_PKCS11_SESSION_H

#include "crypto/mldsa/sign.h"
#include "crypto/pkcs11_pipe.h"

struct cr_pkcs11_session {
    struct cr_pkcs11_file file;
    struct cr_pkcs11_pipe pipe;
    struct cr_pkcs11_answer answer;
    char pin[CR_PKCS11_TEXT_BYTES];
};

/* Starts the program, and logs in. */
CR_MUST_CHECK bool cr_pkcs11_session_start(struct cr_pkcs11_session *session);
/* The same, and checks that the module has the key of the file. */
CR_MUST_CHECK bool cr_pkcs11_session_open(struct cr_pkcs11_session *session);
/* Also wipes the PIN. */
void cr_pkcs11_session_close(struct cr_pkcs11_session *session);

/* These need a started session, and ask once. */
CR_MUST_CHECK bool cr_pkcs11_session_ask(struct cr_pkcs11_session *session,
                                         const struct cr_pkcs11_request *request);
CR_MUST_CHECK bool cr_pkcs11_session_public(struct cr_pkcs11_session *session,
                                            struct cr_public_key *out);
/* Has a signature made and verified, and sets file.hmac_check. */
CR_MUST_CHECK bool cr_pkcs11_session_test(struct cr_pkcs11_session *session);

/* These open the session if need be. The errors are those of pkcs11_key.h. */
CR_MUST_CHECK enum cr_err cr_pkcs11_session_sign(struct cr_pkcs11_session *session,
                                                 const struct cr_mldsa_to_sign *what,
                                                 uint8_t *signature);
CR_MUST_CHECK enum cr_err cr_pkcs11_session_derive(struct cr_pkcs11_session *session,
                                                   const struct cr_hash *purpose,
                                                   struct cr_hash *seed);

#endif
