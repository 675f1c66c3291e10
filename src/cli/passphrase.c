/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/passphrase.h"

#include <errno.h>
#include <fcntl.h>
#include <openssl/evp.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/text.h"
#include "crypto/pinning.h"

enum secret { PASSPHRASE, NEW_PASSPHRASE, PIN };

const char *cr_passphrase_file;
static char passphrase[1024];
static bool was_needed;

/* A passphrase is taken as it is, so that `openssl -passin file:` gets the same bytes. The line of
 * a PIN may also end with CR LF. */
static const char *read_line(const char *path, enum secret secret)
{
    FILE *file = fopen(path, "re");
    if (file == NULL) return strerror(errno);
    (void)setvbuf(file, NULL, _IONBF, 0); /* leaves no copy */
    const char *fault = NULL;
    size_t count = 0;
    for (int byte; fault == NULL && (byte = fgetc(file)) != EOF && byte != '\n';) {
        if (byte == '\r' && secret == PIN && fgetc(file) == '\n') break;
        if (byte == 0 || byte == '\r') fault = "it must be plain text, with Unix line ends";
        if (count + 2 == sizeof passphrase) fault = "its first line is too long";
        passphrase[count++] = (char)byte;
    }
    (void)fclose(file);
    return fault;
}

static const char *read_terminal(const char *path, enum secret secret)
{
    static const char *const names[] = {"Passphrase", "New passphrase", "PIN"};
    const bool twice = secret == NEW_PASSPHRASE;
    char prompt[256];
    const int terminal = open("/dev/tty", O_RDWR | O_CLOEXEC);
    if (terminal < 0) return "there is no terminal; set CRETO_PASSPHRASE_FILE";
    close(terminal);
    cr_progress_end();
    (void)snprintf(prompt, sizeof prompt, "%s for %.200s: ", names[secret], path);
    cr_text_make_visible(prompt);
    return EVP_read_pw_string(passphrase, sizeof passphrase - 1, prompt, twice) == 0
               ? NULL
               : "it was not confirmed";
}

static const char *named_file(void)
{
    return cr_passphrase_file != NULL ? cr_passphrase_file : getenv("CRETO_PASSPHRASE_FILE");
}

static const char *ask_at(const char *file, const char *path, enum secret secret)
{
    was_needed = true;
    cr_passphrase_forget();
    const char *fault = file != NULL ? read_line(file, secret) : read_terminal(path, secret);
    /* A key that has the mark in its passphrase still opens with the same file. */
    if (fault == NULL && secret != PASSPHRASE && strncmp(passphrase, "\xef\xbb\xbf", 3) == 0)
        fault = "it begins with a byte order mark; save it as UTF-8 without one";
    if (fault == NULL && passphrase[0] != 0) return passphrase;
    cr_passphrase_forget();
    (void)cr_cli_fail(CR_EXIT_AUTH, "no %s %s %s: %s", secret == PIN ? "PIN" : "passphrase",
                      file != NULL ? "in" : "for", file != NULL ? file : path,
                      fault != NULL ? fault : "it is empty");
    return NULL;
}

static const char *ask(const char *path, enum secret secret)
{
    return ask_at(named_file(), path, secret);
}

const char *cr_passphrase_read_pin(const char *file)
{
    return ask_at(file, "", PIN);
}

const char *cr_passphrase_ask(const char *path)
{
    return ask(path, PASSPHRASE);
}

const char *cr_passphrase_ask_new(const char *path)
{
    return ask(path, NEW_PASSPHRASE);
}

const char *cr_passphrase_ask_pin(const char *path)
{
    return ask(path, PIN);
}

const char *cr_passphrase_repeat(const char *path)
{
    (void)path;
    return passphrase[0] != 0 ? passphrase : NULL;
}

void cr_passphrase_forget(void)
{
    explicit_bzero(passphrase, sizeof passphrase);
}

bool cr_passphrase_keep(void)
{
    cr_pin(passphrase, sizeof passphrase);
    cr_secret_key_unlock_by(cr_passphrase_repeat);
    return named_file() == NULL || ask("", PASSPHRASE) != NULL;
}

void cr_passphrase_warn_if_unused(void)
{
    if (!was_needed)
        cr_options_warn_unused("passphrase-file", "here: no encrypted key was opened or made");
}
