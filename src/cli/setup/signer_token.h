/* SPDX-License-Identifier: Apache-2.0 */
/* signer_token.h: the options that name the hardware module of a signer. */
#ifndef CR_CLI_SETUP_SIGNER_TOKEN_H
#define CR_CLI_SETUP_SIGNER_TOKEN_H

#include "cli/pkcs11.h"
#include "node/signer/token_worker.h"

struct cr_token_options {
    struct cr_pkcs11_options pkcs11;
    const char *pin_file; /* a signer may also have a passphrase, for its keys in files */
};

/* The first row takes the place of the shared one with its name. */
#define CR_OPT_SIGNER_TOKEN(options)                                            \
    CR_OPT_TEXT("pkcs11-uri", "URI", &(options)->pkcs11.uri,                    \
                "the hardware token for consensus keys: 'pkcs11:token=LABEL'"), \
        CR_OPT_PKCS11(&(options)->pkcs11),                                      \
        CR_OPT_TEXT("pin-file", "FILE", &(options)->pin_file,                   \
                    "file that contains the hardware token's PIN")

/* Checks the options and reads the PIN, without using the module. Prints a failure and returns the
 * exit code. */
int cr_cli_signer_token(const struct cr_token_options *options, struct cr_token_access *out);

#endif
