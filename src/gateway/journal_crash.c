/* SPDX-License-Identifier: Apache-2.0 */
#include "gateway/journal_crash.h"

#include <poll.h>
#include <signal.h>
#include <unistd.h>

#include "base/base.h"

/* Calls only async-signal-safe functions (signal-safety(7)). */
static void on_crash(int number, siginfo_t *info, void *context)
{
    static const char line[] =
        "level=error part=gateway event=journal-failed text=\"the gateway has crashed because of a "
        "bug or a damaged journal; if that happens again, see "
        "docs/guides/gateway.md#if-the-journal-is-lost\"\n";
    const bool is_from_other_process = info->si_code <= 0 && info->si_pid != getpid();
    (void)context;
    /* A full pipe that nobody reads must not keep the process alive. */
    struct pollfd log = {.fd = STDERR_FILENO, .events = POLLOUT};
    if (!is_from_other_process && poll(&log, 1, 0) > 0)
        (void)!write(STDERR_FILENO, line, sizeof line - 1);
    (void)signal(number, SIG_DFL);
    (void)raise(number);
}

void cr_journal_crash_watch(void)
{
    static const int numbers[] = {SIGSEGV, SIGBUS, SIGABRT, SIGFPE};
    const struct sigaction action = {.sa_sigaction = on_crash, .sa_flags = SA_SIGINFO};
    for (size_t i = 0; i < CR_COUNT_OF(numbers); i++)
        (void)sigaction(numbers[i], &action, NULL); /* cannot fail for valid signals */
}
