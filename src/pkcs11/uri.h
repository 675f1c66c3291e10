/* SPDX-License-Identifier: Apache-2.0 */
/* uri.h: the path of a pkcs11: URI (RFC 7512). p11-kit's parser would have to be installed wherever
 * the program runs. */
#ifndef CR_PKCS11_URI_H
#define CR_PKCS11_URI_H

#include "base/base.h"

enum { CR_URI_VALUE_BYTES = 128 };

struct cr_uri_value {
    bool is_given;
    size_t count;
    char bytes[CR_URI_VALUE_BYTES]; /* a zero follows them */
};

struct cr_uri {
    struct cr_uri_value token, manufacturer, model, serial, slot_id, object, id, type;
};

/* Returns what is wrong, or NULL. An unknown attribute is wrong: to ignore it could choose another
 * token than was meant. */
const char *cr_uri_decode(const char *text, struct cr_uri *out);
/* Compares with a field of CK_TOKEN_INFO, which is padded. A value that is not given matches. */
bool cr_uri_matches(const struct cr_uri_value *value, const void *field, size_t bytes);
size_t cr_unpadded_length(const void *field, size_t bytes);

#endif
