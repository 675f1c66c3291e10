/* SPDX-License-Identifier: Apache-2.0 */
/* pkcs11_line.h: the requests and answers on the pipe to creto-pkcs11 (docs/spec/pkcs11.md). An
 * encoded line ends with LF; the decoders take it without. */
#ifndef CR_CRYPTO_PKCS11_LINE_H
#define CR_CRYPTO_PKCS11_LINE_H

#include "crypto/pkcs11_file.h"

enum { CR_PKCS11_FIELDS_MAX = 3, CR_PKCS11_LINE_BYTES = 2 * CR_SIG_BYTES_MAX + 16 };

enum cr_pkcs11_verb {
    CR_PKCS11_OPEN,  /* module, URI, parameters */
    CR_PKCS11_LOGIN, /* PIN */
    CR_PKCS11_NEW,   /* name of the algorithm */
    CR_PKCS11_ATTACH,
    CR_PKCS11_UNDO,
    CR_PKCS11_PUBLIC,
    CR_PKCS11_SIGN, /* context, message */
    CR_PKCS11_HMAC, /* message */
};

struct cr_pkcs11_request {
    enum cr_pkcs11_verb verb;
    size_t count;
    struct cr_pkcs11_field {
        char bytes[CR_PKCS11_TEXT_BYTES]; /* a zero follows them */
        size_t count;
    } fields[CR_PKCS11_FIELDS_MAX];
};

struct cr_pkcs11_answer {
    enum cr_err err;
    uint8_t bytes[CR_SIG_BYTES_MAX];
    size_t count;
    char why[CR_PKCS11_WHY_BYTES]; /* of an error; visible text */
};

/* `count` is below CR_PKCS11_TEXT_BYTES. */
void cr_pkcs11_request_add(struct cr_pkcs11_request *request, const void *bytes, size_t count);
size_t cr_pkcs11_request_encode(const struct cr_pkcs11_request *request,
                                char line[CR_PKCS11_LINE_BYTES]);
CR_MUST_CHECK bool cr_pkcs11_request_decode(const char *line, struct cr_pkcs11_request *out);

/* Makes the answer an error, and returns false. */
__attribute__((format(printf, 3, 4))) bool cr_pkcs11_fail(struct cr_pkcs11_answer *answer,
                                                          enum cr_err err, const char *format, ...);
size_t cr_pkcs11_answer_encode(const struct cr_pkcs11_answer *answer,
                               char line[CR_PKCS11_LINE_BYTES]);
CR_MUST_CHECK bool cr_pkcs11_answer_decode(const char *line, struct cr_pkcs11_answer *out);

#endif
