/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/tx/interrupt.h"

#include <signal.h>
#include <stdio.h>
#include <unistd.h>

#include "cli/tx/tx_report.h"

static const int signals[] = {SIGINT, SIGTERM, SIGHUP};
static char text[320 + CR_TX_ASK_BYTES];
static size_t text_bytes;

static void on_signal(int signal)
{
    const ssize_t written = write(STDERR_FILENO, text, text_bytes);
    (void)written;       /* a signal handler can do nothing about a failed write */
    (void)raise(signal); /* SA_RESETHAND: the signal now ends the process */
}

void cr_interrupt_watch(const struct cr_hash *id, const char *ask, bool kept)
{
    char hex[2 * CR_HASH_BYTES + 1];
    const struct sigaction action = {.sa_handler = on_signal, .sa_flags = (int)SA_RESETHAND};
    cr_hex_encode(id->bytes, sizeof id->bytes, hex);
    const int count = snprintf(
        text, sizeof text, "\ncreto: ended before the outcome of %s was known; %s: %s\n", hex,
        kept ? "run the same command again, which sends no other transaction, or ask"
             : "before you send anything new, ask",
        ask);
    text_bytes = count > 0 ? (size_t)count : 0;
    for (size_t i = 0; i < CR_COUNT_OF(signals); i++)
        (void)sigaction(signals[i], &action, NULL); /* cannot fail for these signals */
}

void cr_interrupt_end(void)
{
    for (size_t i = 0; i < CR_COUNT_OF(signals); i++)
        (void)signal(signals[i], SIG_DFL);
}
