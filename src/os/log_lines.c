/* SPDX-License-Identifier: Apache-2.0 */
#include "os/log_lines.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <string.h>
#include <unistd.h>

#include "os/clock.h"
#include "os/thread.h"

static struct {
    pthread_mutex_t lock;
    pthread_cond_t filled, written;
    int fd;
    bool held, started, writing;
    size_t count; /* bytes in buffers[filling]; the thread writes the other one */
    uint32_t filling;
    char buffers[2][CR_LOG_LINES_BYTES_MAX];
} lines = {
    .lock = PTHREAD_MUTEX_INITIALIZER, .filled = PTHREAD_COND_INITIALIZER, .fd = STDERR_FILENO};

/* Drops the line when the descriptor fails: a broken log must not stop a validator. */
static void write_line(int fd, const char *line, size_t count)
{
    while (count > 0) {
        const ssize_t wrote = write(fd, line, count);
        if (wrote >= 0) {
            line += wrote;
            count -= (size_t)wrote;
        } else if (errno == EAGAIN) { /* another process made the shared pipe non-blocking */
            struct pollfd writable = {.fd = fd, .events = POLLOUT};
            (void)poll(&writable, 1, -1);
        } else if (errno != EINTR) {
            return;
        }
    }
}

/* One write per line: other processes may write into the same pipe, and lines must stay whole. */
static void write_lines(int fd, const char *text, size_t count)
{
    while (count > 0) {
        const char *end = memchr(text, '\n', count);
        const size_t line = end ? (size_t)(end - text) + 1 : count;
        write_line(fd, text, line);
        text += line;
        count -= line;
    }
}

static void *write_queued_lines(void *context)
{
    (void)context;
    pthread_mutex_lock(&lines.lock);
    for (;;) {
        while (lines.count == 0)
            pthread_cond_wait(&lines.filled, &lines.lock);
        const char *text = lines.buffers[lines.filling];
        const size_t count = lines.count;
        lines.filling = 1 - lines.filling;
        lines.count = 0;
        lines.writing = true;
        pthread_mutex_unlock(&lines.lock);
        write_lines(lines.fd, text, count);
        pthread_mutex_lock(&lines.lock);
        lines.writing = false;
        pthread_cond_broadcast(&lines.written);
    }
    return NULL;
}

void cr_log_lines_hold(void)
{
    CR_ASSERT(!lines.started);
    lines.held = true;
}

bool cr_log_lines_start(int fd)
{
    sigset_t all, before;
    CR_ASSERT(!lines.started);
    lines.fd = fd;
    cr_cond_init(&lines.written);
    /* Signals are for the other threads, which may begin to watch for them later. */
    sigfillset(&all);
    pthread_sigmask(SIG_BLOCK, &all, &before);
    /* Detached, because a write may hang for ever. */
    lines.started = cr_thread_create(NULL, "cr-log-lines", write_queued_lines, NULL);
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    lines.held = false;
    if (!lines.started) write_lines(fd, lines.buffers[lines.filling], lines.count);
    return lines.started;
}

bool cr_log_lines_put(const char *line, size_t count)
{
    pthread_mutex_lock(&lines.lock);
    if (!lines.started && !lines.held) {
        pthread_mutex_unlock(&lines.lock);
        write_line(lines.fd, line, count);
        return true;
    }
    const bool room = count <= CR_LOG_LINES_BYTES_MAX - lines.count;
    if (room) {
        memcpy(lines.buffers[lines.filling] + lines.count, line, count);
        lines.count += count;
        pthread_cond_signal(&lines.filled);
    }
    pthread_mutex_unlock(&lines.lock);
    return room;
}

void cr_log_lines_flush(void)
{
    const struct timespec until =
        cr_timespec_of_us(cr_now_us() + CR_LOG_LINES_FLUSH_MS * UINT64_C(1000));
    pthread_mutex_lock(&lines.lock);
    int code = 0;
    while (lines.started && (lines.count > 0 || lines.writing) && code == 0)
        code = pthread_cond_timedwait(&lines.written, &lines.lock, &until);
    pthread_mutex_unlock(&lines.lock);
}
