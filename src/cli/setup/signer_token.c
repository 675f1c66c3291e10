/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/setup/signer_token.h"

#include "cli/passphrase.h"

/* The options are checked as those of a key in the token. */
static int read_place(struct cr_pkcs11_options options, struct cr_pkcs11_place *out)
{
    static const struct cr_token_label sample = {CR_TOKEN_LABEL_PREFIX "0123456789abcdef"};
    struct cr_pkcs11_place token = {0}, key;
    (void)snprintf(token.uri, sizeof token.uri, "%s", options.uri);
    if (strstr(token.uri, "object=") || strstr(token.uri, ";id=") || strstr(token.uri, ":id=") ||
        strchr(token.uri, '?') || !cr_token_place_key(&token, &sample, &key)) {
        return cr_cli_fail(CR_EXIT_USAGE, "--pkcs11-uri: name only the token, as in "
                                          "'pkcs11:token=LABEL'; a signer names its keys itself");
    }
    options.uri = key.uri;
    const int code = cr_cli_pkcs11_place(&options, out);
    if (code == CR_EXIT_OK) memcpy(out->uri, token.uri, sizeof out->uri);
    return code;
}

int cr_cli_signer_token(const struct cr_token_options *options, struct cr_token_access *out)
{
    if (options->pkcs11.uri == NULL || (options->pkcs11.module && options->pin_file == NULL)) {
        return cr_cli_fail(CR_EXIT_USAGE, "a hardware module needs --pkcs11-uri and --pin-file; "
                                          "see docs/reference/hardware.md#consensus-keys");
    }
    const int code = read_place(options->pkcs11, &out->place);
    out->pin[0] = 0; /* a key service needs none */
    if (code != CR_EXIT_OK || options->pin_file == NULL) return code;
    const char *pin = cr_passphrase_read_pin(options->pin_file);
    if (pin == NULL) return CR_EXIT_USAGE;
    (void)snprintf(out->pin, sizeof out->pin, "%s", pin);
    cr_passphrase_forget();
    return CR_EXIT_OK;
}
