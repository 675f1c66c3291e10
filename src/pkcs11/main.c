/* SPDX-License-Identifier: Apache-2.0 */
/* creto-pkcs11: answers the requests of docs/spec/pkcs11.md with a vendor's PKCS#11 module. */
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <sys/prctl.h>
#include <unistd.h>

#include "os/thread.h"
#include "pkcs11/objects.h"

static bool is_in_order(const struct cr_p11_token *token, enum cr_pkcs11_verb verb)
{
    if (verb == CR_PKCS11_OPEN) return token->module == NULL;
    const bool makes_objects = verb == CR_PKCS11_NEW || verb == CR_PKCS11_ATTACH;
    return token->session != 0 && !(makes_objects && token->made_count > 0);
}

static bool answer_request(struct cr_p11_token *token, struct cr_pkcs11_request *request)
{
    struct cr_pkcs11_field *fields = request->fields;
    if (!is_in_order(token, request->verb))
        return cr_pkcs11_fail(&token->answer, CR_ERR_CONFIG, "the request is out of order");
    switch (request->verb) {
    case CR_PKCS11_OPEN:
        return cr_p11_open(token, fields[0].bytes, fields[1].bytes, fields[2].bytes) &&
               cr_p11_check_unique(token);
    case CR_PKCS11_LOGIN: return cr_p11_login(token, &fields[0]);
    case CR_PKCS11_NEW: return cr_p11_new(token, fields[0].bytes);
    case CR_PKCS11_ATTACH: return cr_p11_attach(token);
    case CR_PKCS11_UNDO: return cr_p11_undo(token);
    case CR_PKCS11_PUBLIC: return cr_p11_public(token);
    case CR_PKCS11_SIGN: return cr_p11_sign(token, &fields[0], &fields[1]);
    case CR_PKCS11_HMAC: return cr_p11_hmac(token, &fields[0]);
    }
    CR_UNREACHABLE();
}

static void serve(FILE *input, int output)
{
    struct cr_p11_token token = {0};
    struct cr_pkcs11_request request;
    char line[CR_PKCS11_LINE_BYTES];
    bool is_heard = true;
    /* A line that was cut short is not answered: half a PIN would be a wrong one. */
    while (is_heard && fgets(line, sizeof line, input) && strchr(line, '\n')) {
        line[strcspn(line, "\n")] = 0;
        if (cr_pkcs11_request_decode(line, &request))
            answer_request(&token, &request);
        else
            cr_pkcs11_fail(&token.answer, CR_ERR_CONFIG,
                           "creto-pkcs11 " CR_VERSION " does not know this request; update it");
        const size_t count = cr_pkcs11_answer_encode(&token.answer, line);
        is_heard = write(output, line, count) == (ssize_t)count;
        explicit_bzero(line, sizeof line);
        explicit_bzero(&request, sizeof request);
        explicit_bzero(&token.answer, sizeof token.answer);
    }
    cr_p11_close(&token);
}

/* Ends the process when nobody reads its answers any more, even if the module hangs. */
static void *watch_reader(void *output)
{
    while (poll(&(struct pollfd){.fd = *(int *)output}, 1, -1) != 1)
        continue;
    sleep(1);
    _exit(1);
}

/* The module may read or print what it likes: its input is empty, and its output goes to the
 * standard error. */
static bool detach_standard_files(void)
{
    int empty[2];
    if (pipe2(empty, O_CLOEXEC) != 0 || close(empty[1]) != 0) return false;
    return dup2(empty[0], STDIN_FILENO) >= 0 && dup2(STDERR_FILENO, STDOUT_FILENO) >= 0;
}

static int explain_program(const char *word)
{
    if (strcmp(word, "--version") == 0) return puts("creto-pkcs11 " CR_VERSION) < 0;
    const bool is_asked = strcmp(word, "--help") == 0;
    (void)fputs(
        "creto runs this program to use a key in a hardware module. It takes no arguments.\n"
        "See docs/guides/hardware-keys.md and docs/spec/pkcs11.md.\n",
        is_asked ? stdout : stderr);
    return is_asked ? 0 : 2;
}

int main(int count, char **word)
{
    if (count > 1 || isatty(STDIN_FILENO)) return explain_program(count > 1 ? word[1] : "");
    (void)prctl(PR_SET_DUMPABLE, 0); /* a core file would have the PIN */
    FILE *input = fdopen(fcntl(STDIN_FILENO, F_DUPFD_CLOEXEC, STDERR_FILENO + 1), "r");
    int output = fcntl(STDOUT_FILENO, F_DUPFD_CLOEXEC, STDERR_FILENO + 1);
    if (!input || output < 0 || !detach_standard_files() ||
        !cr_thread_create(NULL, "watcher", watch_reader, &output)) {
        perror("creto-pkcs11");
        _exit(1);
    }
    (void)setvbuf(input, NULL, _IONBF, 0); /* leaves no copy of the PIN */
    serve(input, output);
    _exit(0); /* without the module's exit handlers */
}
