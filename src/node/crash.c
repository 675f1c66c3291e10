/* SPDX-License-Identifier: Apache-2.0 */
#include "node/crash.h"

#include <poll.h>
#include <signal.h>
#include <stdatomic.h>
#include <sys/prctl.h>
#include <unistd.h>

static const int numbers[] = {SIGSEGV, SIGBUS, SIGABRT};
static struct sigaction before[CR_COUNT_OF(numbers)]; /* previous handlers */
static const struct cr_state_db *_Atomic watched;
static const struct cr_recorder *_Atomic watched_recorder;
static _Atomic bool was_ready;

void cr_crash_forbid_dumps(void)
{
    /* RLIMIT_CORE is not enough: the kernel ignores it if it pipes dumps to a program, as with
     * systemd. */
    (void)prctl(PR_SET_DUMPABLE, 0); /* cannot fail with a valid argument */
}

void cr_crash_watch_recorder(const struct cr_recorder *recorder)
{
    atomic_store(&watched_recorder, recorder);
}

void cr_crash_note_ready(void)
{
    atomic_store(&was_ready, true);
}

/* Calls only async-signal-safe functions (signal-safety(7)). After the return the faulty
 * instruction runs again, and the previous handler gets the signal. */
static void on_crash(int number, siginfo_t *info, void *context)
{
    static const char line[] =
        "level=error part=node event=crashed text=\"a bug, or a damaged state: the next start "
        "rebuilds the state from the log\"\n";
    const struct cr_state_db *db = atomic_load(&watched);
    const bool condemns = db != NULL && (number != SIGABRT || !atomic_load(&was_ready));
    (void)context;
    if (condemns) cr_state_db_condemn_in_crash(db);
    cr_recorder_flush_in_crash(atomic_load(&watched_recorder));
    for (size_t i = 0; i < CR_COUNT_OF(numbers); i++)
        (void)sigaction(numbers[i], &before[i], NULL); /* cannot fail: it was valid before */
    /* Do not block on a full pipe that nobody reads: the process could not end, and its service
     * could not restart it. */
    struct pollfd log = {.fd = STDERR_FILENO, .events = POLLOUT};
    const bool tells = condemns && poll(&log, 1, 0) > 0;
    if (tells && write(STDERR_FILENO, line, sizeof line - 1) < 0) return;
    if (info->si_code <= 0) (void)raise(number); /* from a process: it does not come again */
}

void cr_crash_watch(const struct cr_state_db *db)
{
    const struct sigaction action = {.sa_sigaction = on_crash, .sa_flags = SA_SIGINFO};
    const bool was_watching = atomic_exchange(&watched, db) != NULL;
    if (was_watching == (db != NULL)) return;
    for (size_t i = 0; i < CR_COUNT_OF(numbers); i++) {
        if (db != NULL)
            (void)sigaction(numbers[i], &action, &before[i]); /* cannot fail for valid signals */
        else
            (void)sigaction(numbers[i], &before[i], NULL);
    }
}
