/* SPDX-License-Identifier: Apache-2.0 */
#include "node/signer/token_label.h"

#include <stdio.h>
#include <string.h>
#include <sys/random.h>

enum { PREFIX_BYTES = sizeof CR_TOKEN_LABEL_PREFIX - 1 };

bool cr_token_label_new(struct cr_token_label *out)
{
    uint8_t id[CR_TOKEN_LABEL_DIGITS / 2];
    if (getrandom(id, sizeof id, 0) != sizeof id) return false;
    *out = (struct cr_token_label){CR_TOKEN_LABEL_PREFIX};
    cr_hex_encode(id, sizeof id, out->text + PREFIX_BYTES);
    return true;
}

bool cr_token_label_read(const char *text, struct cr_token_label *out)
{
    if (text == NULL || strnlen(text, sizeof out->text) != sizeof out->text - 1 ||
        memcmp(text, CR_TOKEN_LABEL_PREFIX, PREFIX_BYTES) != 0 ||
        strspn(text + PREFIX_BYTES, "0123456789abcdef") != CR_TOKEN_LABEL_DIGITS)
        return false;
    memcpy(out->text, text, sizeof out->text);
    return true;
}

bool cr_token_label_of(const struct cr_pkcs11_place *key, struct cr_token_label *out)
{
    const char *equals = strrchr(key->uri, '=');
    return equals != NULL && cr_token_label_read(equals + 1, out);
}

bool cr_token_place_key(const struct cr_pkcs11_place *token, const struct cr_token_label *label,
                        struct cr_pkcs11_place *out)
{
    const char *separator = strcmp(token->uri, "pkcs11:") == 0 ? "" : ";";
    *out = *token;
    return snprintf(out->uri, sizeof out->uri, "%s%sobject=%s", token->uri, separator,
                    label->text) < (int)sizeof out->uri;
}

bool cr_token_has_place(const struct cr_pkcs11_place *token, const struct cr_pkcs11_place *key)
{
    struct cr_token_label label;
    struct cr_pkcs11_place own;
    if (!cr_token_label_of(key, &label) || !cr_token_place_key(token, &label, &own)) return false;
    return strcmp(own.uri, key->uri) == 0 && strcmp(own.parameters, key->parameters) == 0 &&
           strcmp(own.module, key->module) == 0 && strcmp(own.program, key->program) == 0;
}
