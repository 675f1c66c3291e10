/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/progress.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/text.h"
#include "os/clock.h"
#include "os/thread.h"

enum { SILENCE_US = 1000 * 1000, REDRAW_US = 200 * 1000 };

static struct {
    bool is_tried, is_on;
    struct cr_thread thread; /* its lock protects the rest, and the terminal */
    char text[200];
    uint64_t begin_us, output_us;
    bool is_shown, is_mid_line;
} progress;

static void put(const char *text)
{
    const ssize_t written = write(STDERR_FILENO, text, strlen(text));
    (void)written; /* the command goes on without it */
}

static void erase(void)
{
    if (progress.is_shown) put("\r\033[K");
    progress.is_shown = false;
}

/* A line that wraps could not be erased, so it is cut to the width of the terminal. */
static void draw(uint64_t now_us)
{
    char line[sizeof progress.text + 32];
    struct winsize size = {0};
    (void)ioctl(STDERR_FILENO, TIOCGWINSZ, &size);
    const size_t room = size.ws_col > 16 ? size.ws_col - 12U : 68;
    size_t count = 0, bytes;
    while ((bytes = cr_text_visible(progress.text + count)) > 0 && count + bytes <= room)
        count += bytes;
    (void)snprintf(line, sizeof line, "\r%.*s ... %us\033[K", (int)count, progress.text,
                   (unsigned)((now_us - progress.begin_us) / 1000000));
    put(line);
    progress.is_shown = true;
}

static void *run(void *context)
{
    struct cr_thread *thread = context;
    cr_thread_lock(thread);
    while (!thread->stopping) {
        const uint64_t now_us = cr_now_us();
        const bool is_foreground = tcgetpgrp(STDERR_FILENO) == getpgrp();
        if (now_us - progress.output_us >= SILENCE_US && !progress.is_mid_line && is_foreground)
            draw(now_us);
        (void)cr_thread_wait_until(thread, now_us + REDRAW_US);
    }
    erase();
    cr_thread_unlock(thread);
    return NULL;
}

static ssize_t write_through(void *cookie, const char *bytes, size_t count)
{
    size_t done = 0;
    cr_thread_lock(&progress.thread);
    erase();
    while (done < count) {
        const ssize_t written = write(*(int *)cookie, bytes + done, count - done);
        if (written < 0 && errno != EINTR) break;
        if (written > 0) done += (size_t)written;
    }
    progress.output_us = cr_now_us();
    if (done > 0) progress.is_mid_line = bytes[done - 1] != '\n';
    cr_thread_unlock(&progress.thread);
    return (ssize_t)done;
}

/* All output to the terminal then passes write_through, so no command has to think of the line. */
static bool divert(FILE **stream, int *fd)
{
    FILE *through = fopencookie(fd, "w", (cookie_io_functions_t){.write = write_through});
    if (through == NULL) return false;
    (void)setvbuf(through, NULL, _IOLBF, 0);
    (void)fflush(*stream);
    *stream = through;
    return true;
}

static bool start(void)
{
    static int out = STDOUT_FILENO, error = STDERR_FILENO;
    const char *kind = getenv("TERM");
    struct stat status;
    if (!isatty(error) || (kind != NULL && strcmp(kind, "dumb") == 0)) return false;
    if (fstat(out, &status) != 0 || S_ISFIFO(status.st_mode)) return false;
    progress.begin_us = progress.output_us = cr_now_us();
    cr_thread_init(&progress.thread);
    return divert(&stderr, &error) && (!isatty(out) || divert(&stdout, &out)) &&
           cr_thread_start(&progress.thread, "progress", run, &progress.thread);
}

void cr_progress(const char *format, ...)
{
    va_list list;
    if (!progress.is_tried) progress.is_on = start();
    progress.is_tried = true;
    if (!progress.is_on) return;
    cr_thread_lock(&progress.thread);
    va_start(list, format);
    (void)vsnprintf(progress.text, sizeof progress.text, format, list);
    va_end(list);
    cr_thread_unlock(&progress.thread);
}

void cr_progress_end(void)
{
    if (progress.is_on) cr_thread_stop(&progress.thread);
    progress.is_on = false;
}
