/* SPDX-License-Identifier: Apache-2.0 */
/* creto version */
#include <blake3.h>
#include <openssl/crypto.h>

#include "cli/cli.h"
#include "crypto/verifier.h"

static int run_version(const struct cr_command *command, int words, char **word)
{
    bool json = false;
    const struct cr_option list[] = {CR_OPT_JSON(&json)};
    const int code = cr_options_read(command, words, word, list, 1, NULL);
    if (code >= 0) return code;
    const char *openssl = OpenSSL_version(OPENSSL_VERSION_STRING);
    if (json) {
        cr_cli_print_json(json_pack("{s:s,s:s,s:s,s:s,s:s}", "version", CR_VERSION, "compiler",
                                    __VERSION__, "openssl", openssl, "blake3", blake3_version(),
                                    "mldsa", cr_verifier()->name));
        return CR_EXIT_OK;
    }
    printf("creto %s\nopenssl %s, blake3 %s, jansson %s, compiler %s\nML-DSA is verified by %s\n",
           CR_VERSION, openssl, blake3_version(), JANSSON_VERSION, __VERSION__,
           cr_verifier()->name);
    return CR_EXIT_OK;
}

const struct cr_command cr_version_commands[] = {
    {"version", "", run_version, "Print the version, libraries and kernels in use",
     "  $ creto version --json\n", "--version"},
    {0},
};
