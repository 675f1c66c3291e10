/* SPDX-License-Identifier: Apache-2.0 */
#include "node/pipeline/background.h"

#include <stdlib.h>

#include "os/thread.h"
#include "os/wake.h"

struct cr_background {
    struct cr_thread thread;
    bool is_running; /* under the lock */
    void (*run)(void *);
    void *context;
    int wake_fd;
};

static void set_running(struct cr_background *b, bool is_running)
{
    cr_thread_lock(&b->thread);
    b->is_running = is_running;
    cr_thread_unlock(&b->thread);
    cr_thread_wake(&b->thread);
}

static void *work(void *context)
{
    struct cr_background *b = context;
    for (;;) {
        cr_thread_lock(&b->thread);
        while (!b->is_running && !b->thread.stopping)
            cr_thread_wait(&b->thread);
        const bool is_running = b->is_running;
        cr_thread_unlock(&b->thread);
        if (!is_running) return NULL;
        b->run(b->context);
        set_running(b, false);
        cr_wake(b->wake_fd);
    }
}

struct cr_background *cr_background_start(const char *name, void (*run)(void *), void *context,
                                          int wake_fd)
{
    struct cr_background *b = malloc(sizeof *b);
    if (!b) return NULL;
    *b = (struct cr_background){.run = run, .context = context, .wake_fd = wake_fd};
    cr_thread_init(&b->thread);
    if (cr_thread_start(&b->thread, name, work, b)) return b;
    cr_background_stop(b);
    return NULL;
}

void cr_background_stop(struct cr_background *b)
{
    if (!b) return;
    cr_thread_stop(&b->thread);
    cr_thread_deinit(&b->thread);
    free(b);
}

void cr_background_begin(struct cr_background *b)
{
    set_running(b, true);
}

bool cr_background_end(struct cr_background *b, bool waits)
{
    cr_thread_lock(&b->thread);
    while (waits && b->is_running)
        cr_thread_wait(&b->thread);
    const bool has_ended = !b->is_running;
    cr_thread_unlock(&b->thread);
    return has_ended;
}
