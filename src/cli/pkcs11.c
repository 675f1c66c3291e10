/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/pkcs11.h"

#include <unistd.h>

#include "cli/passphrase.h"

bool cr_cli_pkcs11_is_given(const struct cr_pkcs11_options *options)
{
    return options->uri || options->module || options->parameters || options->program;
}

static bool copy_text(const char *text, char out[CR_PKCS11_TEXT_BYTES])
{
    return snprintf(out, CR_PKCS11_TEXT_BYTES, "%s", text ? text : "") < CR_PKCS11_TEXT_BYTES;
}

/* Links are not resolved: an update of the vendor's library changes their targets. */
static bool copy_path(const char *path, char out[CR_PKCS11_TEXT_BYTES])
{
    char folder[CR_PKCS11_TEXT_BYTES];
    if (!path || !path[0] || path[0] == '/' || !getcwd(folder, sizeof folder))
        return copy_text(path, out);
    return snprintf(out, CR_PKCS11_TEXT_BYTES, "%s/%s", folder, path) < CR_PKCS11_TEXT_BYTES;
}

int cr_cli_pkcs11_place(const struct cr_pkcs11_options *options, struct cr_pkcs11_place *out)
{
    *out = (struct cr_pkcs11_place){.timeout_ms = CR_PKCS11_TIMEOUT_MS};
    if (!copy_path(options->module, out->module) || !copy_path(options->program, out->program) ||
        !copy_text(options->uri, out->uri) || !copy_text(options->parameters, out->parameters)) {
        return cr_cli_fail(CR_EXIT_USAGE, "a --pkcs11 option has more than %d bytes",
                           CR_PKCS11_TEXT_BYTES - 1);
    }
    const char *fault = cr_pkcs11_place_fault(out);
    return fault ? cr_cli_fail(CR_EXIT_USAGE, "%s", fault) : CR_EXIT_OK;
}

static const char *ask_for_pin(const struct cr_pkcs11_place *place, const char *path)
{
    return place->module[0] ? cr_passphrase_ask_pin(path) : "";
}

int cr_cli_pkcs11_make(const struct cr_pkcs11_place *place, enum cr_alg alg, const char *path,
                       struct cr_public_key *out)
{
    char why[CR_PKCS11_WHY_BYTES];
    struct cr_pkcs11_file file;
    const char *pin = ask_for_pin(place, path);
    if (!pin) return CR_EXIT_AUTH;
    const enum cr_err err = cr_pkcs11_key_make(place, alg, pin, path, &file, why);
    cr_passphrase_forget();
    if (err != CR_OK) return cr_cli_fail(cr_cli_exit_of(err), "%s", why);
    *out = file.public;
    return CR_EXIT_OK;
}

int cr_cli_pkcs11_login(const char *path, struct cr_secret_key *key, bool is_service)
{
    const struct cr_pkcs11_file *file = cr_pkcs11_file_of(key);
    if (!file) return CR_EXIT_OK;
    const char *pin = ask_for_pin(&file->place, path);
    if (!pin) return CR_EXIT_AUTH;
    const enum cr_err err = cr_pkcs11_login(key, pin);
    cr_passphrase_forget();
    if (err == CR_OK) return CR_EXIT_OK;
    const char *why = cr_secret_key_why(key, err);
    if (!is_service || (err != CR_ERR_PERMISSION && err != CR_ERR_UNAVAILABLE))
        return cr_cli_fail(cr_cli_exit_of(err), "%s: %s", path, why);
    return cr_cli_fail(CR_EXIT_OK, "warning: nothing is signed until %s: %s: %s",
                       err == CR_ERR_PERMISSION ? "a restart with a PIN that works"
                                                : "the module is back",
                       path, why);
}

int cr_cli_exit_of_signing(enum cr_err err)
{
    return err == CR_ERR_UNAVAILABLE || err == CR_ERR_PERMISSION ? cr_cli_exit_of(err)
                                                                 : CR_EXIT_FAILED;
}
