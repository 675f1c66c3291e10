/* SPDX-License-Identifier: Apache-2.0 */
/* pkcs11.h: the options that name a key in a hardware module, and its PIN. The functions that
 * return an exit code have printed their failure. */
#ifndef CR_CLI_PKCS11_H
#define CR_CLI_PKCS11_H

#include "cli/cli.h"
#include "crypto/pkcs11_key.h"

struct cr_pkcs11_options {
    const char *uri, *module, *parameters, *program;
};

#define CR_OPT_PKCS11(options)                                                                    \
    CR_OPT_TEXT("pkcs11-uri", "URI", &(options)->uri,                                             \
                "a key in a hardware module: 'pkcs11:token=LABEL;object=LABEL'"),                 \
        CR_OPT_TEXT("pkcs11-module", "FILE", &(options)->module, "the vendor's PKCS#11 library"), \
        CR_OPT_TEXT("pkcs11-parameters", "TEXT", &(options)->parameters,                          \
                    "initialisation parameters, for a module such as NSS"),                       \
        CR_OPT_TEXT("pkcs11-program", "FILE", &(options)->program,                                \
                    "run this program instead of creto-pkcs11, for example for a key service")

bool cr_cli_pkcs11_is_given(const struct cr_pkcs11_options *options);
int cr_cli_pkcs11_place(const struct cr_pkcs11_options *options, struct cr_pkcs11_place *out);
/* Asks for the PIN, and calls cr_pkcs11_key_make. */
int cr_cli_pkcs11_make(const struct cr_pkcs11_place *place, enum cr_alg alg, const char *path,
                       struct cr_public_key *out);
/* Asks for the PIN, and logs in. It does nothing for a key that is not in a module.
 * A service logs in as the last step of its start, and goes on if the module is away or refuses the
 * PIN. If it exited, its supervisor would restart it until the wrong PIN has locked the module. */
int cr_cli_pkcs11_login(const char *path, struct cr_secret_key *key, bool is_service);
/* The exit code for a failure of cr_sign_built. */
int cr_cli_exit_of_signing(enum cr_err err);

/* cr_cli_secret_key_load without the login. */
int cr_cli_secret_key_read(const char *path, struct cr_secret_key **out);

#endif
