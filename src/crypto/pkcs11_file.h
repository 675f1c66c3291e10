/* SPDX-License-Identifier: Apache-2.0 */
/* pkcs11_file.h: the text of a key file that names a key in a hardware module
 * (docs/spec/pkcs11.md). It has no secret. */
#ifndef CR_CRYPTO_PKCS11_FILE_H
#define CR_CRYPTO_PKCS11_FILE_H

#include "crypto/mldsa.h"

enum {
    CR_PKCS11_TEXT_BYTES = 1024,
    CR_PKCS11_FILE_BYTES = 4 * CR_PKCS11_TEXT_BYTES + 2 * CR_KEY_BYTES_MAX + 512,
    CR_PKCS11_WHY_BYTES = 512,
    CR_PKCS11_TIMEOUT_MS = 10 * 1000,
    CR_PKCS11_TIMEOUT_MS_MAX = 600 * 1000,
};

/* Where a key is. */
struct cr_pkcs11_place {
    char module[CR_PKCS11_TEXT_BYTES];     /* an absolute path; may be empty with `program` */
    char uri[CR_PKCS11_TEXT_BYTES];        /* pkcs11:token=LABEL;object=LABEL */
    char parameters[CR_PKCS11_TEXT_BYTES]; /* for C_Initialize; mostly empty */
    char program[CR_PKCS11_TEXT_BYTES];    /* an absolute path; empty: creto-pkcs11 */
    uint32_t timeout_ms;                   /* of each request */
};

struct cr_pkcs11_file {
    struct cr_pkcs11_place place;
    struct cr_public_key public;
    struct cr_hash hmac_check; /* recognises the HMAC key from which secrets are derived */
};

/* What is wrong with a place, or NULL. */
const char *cr_pkcs11_place_fault(const struct cr_pkcs11_place *place);

/* `text` has LF line ends, and neither empty lines nor blanks around a line. CR_ERR_MALFORMED: it
 * is another kind of file. CR_ERR_VERSION, CR_ERR_CONFIG: it is of this kind, but not usable. */
CR_MUST_CHECK enum cr_err cr_pkcs11_file_decode(const char *text, size_t count,
                                                struct cr_pkcs11_file *out);
/* Explains the last two of these errors, which cr_secret_key_load passes on; else NULL. */
const char *cr_pkcs11_file_fault(enum cr_err err);
/* Returns the length. */
size_t cr_pkcs11_file_encode(const struct cr_pkcs11_file *file, char text[CR_PKCS11_FILE_BYTES]);

#endif
