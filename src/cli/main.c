/* SPDX-License-Identifier: Apache-2.0 */
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <openssl/crypto.h>

#include "cli/cli.h"
#include "cli/help/help.h"
#include "crypto/pinning.h"
#include "crypto/verifier.h"
#include "node/crash.h"
#include "os/log_lines.h"

_Noreturn void cr_assert_failed(const char *cond, const char *file, int line)
{
    char text[400];
    (void)snprintf(text, sizeof text, "creto: bug: %.200s is false at %.150s:%d\n", cond, file,
                   line);
    if (cr_log_lines_put(text, strlen(text)))
        cr_log_lines_flush(); /* after the log lines of the node */
    abort();
}

static int run_command(const struct cr_command *command, int words, char **word)
{
    if (strcmp(command->name, "start") == 0 || strcmp(command->name, "signer start") == 0)
        cr_pinning_start();
    OPENSSL_init_crypto(OPENSSL_INIT_NO_LOAD_CONFIG, NULL);
    const struct cr_verifier *verifier = cr_verifier_start(NULL);
    if (!verifier) {
        return cr_cli_fail(CR_EXIT_USAGE,
                           "CR_MLDSA_BACKEND: '%s' is not a back end on this processor; 'scalar' "
                           "always is",
                           getenv("CR_MLDSA_BACKEND"));
    }
    cr_verifier_use(verifier);
    /* Any command may have a secret key in memory, so core dumps are off. A node follows its
     * configuration instead, and `creto replay` is made for debuggers. */
    if (strcmp(command->name, "start") != 0 && strcmp(command->name, "replay") != 0)
        cr_crash_forbid_dumps();
    return cr_command_run(command, words, word);
}

static bool asks_for_help(const char *word)
{
    return word != NULL && (strcmp(word, "--help") == 0 || strcmp(word, "-h") == 0);
}

static int run(int words, char **word)
{
    const char *first = word[0], *second = word[1]; /* NULL ends the words */
    const struct cr_command *command = second != NULL ? cr_command_find(first, second) : NULL;
    if (command != NULL) return run_command(command, words - 2, word + 2);
    if (asks_for_help(first)) return cr_help(0, word);
    if (strcmp(first, "help") == 0) return cr_help(words - 1, word + 1);
    if (strcmp(first, "completion") == 0) return cr_completion(words - 1, word + 1);
    if (asks_for_help(second) && cr_command_is_noun(first)) return cr_help(1, word);
    command = cr_command_find(first, NULL);
    if (command != NULL) return run_command(command, words - 1, word + 1);
    if (second != NULL || !cr_command_is_noun(first)) return cr_help_unknown(first, second);
    cr_help_verbs(first, stderr);
    return CR_EXIT_USAGE;
}

/* The parent process may have closed standard descriptors. The next opened file, such as a key,
 * would then receive the output. */
static void open_standard_files(void)
{
    int fd = 0;
    while (fd >= 0 && fd <= STDERR_FILENO)
        fd = open("/dev/null", O_RDWR);
    if (fd >= 0) (void)close(fd); /* the first one after standard error is not needed */
}

int main(int count, char **word)
{
    open_standard_files();
    if (count < 2) {
        cr_help_overview(stderr);
        return CR_EXIT_USAGE;
    }
    return cr_cli_finish(run(count - 1, word + 1), count, word);
}
