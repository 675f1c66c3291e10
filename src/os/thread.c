/* SPDX-License-Identifier: Apache-2.0 */
#include "os/thread.h"

#include <errno.h>
#include <malloc.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>

#include "os/clock.h"

struct start {
    char name[CR_THREAD_NAME_BYTES_MAX + 1];
    void *(*run)(void *);
    void *context;
};

/* A thread names itself: another one would have to write in /proc, which the sandbox forbids. */
static void *run_named(void *context)
{
    const struct start start = *(struct start *)context;
    free(context);
    (void)pthread_setname_np(pthread_self(), start.name);
    return start.run(start.context);
}

/* The allocator reserves 64 MiB for each thread, and twice that for a moment. Under a limit, that
 * leaves no room for stacks. */
static void save_address_space(void)
{
    struct rlimit limit;
    if (getrlimit(RLIMIT_AS, &limit) == 0 && limit.rlim_cur != RLIM_INFINITY)
        (void)mallopt(M_ARENA_MAX, (int)cr_max(1, cr_min(limit.rlim_cur >> 30, 64)));
}

/* The default follows `ulimit -s`, which the plan of the memory does not know. */
enum { STACK_BYTES = 8 << 20 };

bool cr_thread_create(pthread_t *id, const char *name, void *(*run)(void *), void *context)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    pthread_t created;
    pthread_once(&once, save_address_space);
    CR_ASSERT(strlen(name) <= CR_THREAD_NAME_BYTES_MAX);
    struct start *start = malloc(sizeof *start);
    if (!start) return false;
    *start = (struct start){.run = run, .context = context};
    memcpy(start->name, name, strlen(name) + 1);
    pthread_attr_t attributes;
    pthread_attr_init(&attributes);
    pthread_attr_setstacksize(&attributes, STACK_BYTES);
    const int error =
        pthread_create(&created, &attributes, run_named, start); /* lint: allow, the one */
    pthread_attr_destroy(&attributes);
    if (error != 0) {
        free(start);
        return false;
    }
    if (id)
        *id = created;
    else
        pthread_detach(created);
    return true;
}

void cr_cond_init(pthread_cond_t *cond)
{
    pthread_condattr_t attributes;
    pthread_condattr_init(&attributes);
    pthread_condattr_setclock(&attributes, CLOCK_MONOTONIC);
    pthread_cond_init(cond, &attributes);
    pthread_condattr_destroy(&attributes);
}

void cr_thread_init(struct cr_thread *thread)
{
    *thread = (struct cr_thread){.stopping = false};
    pthread_mutex_init(&thread->lock, NULL);
    cr_cond_init(&thread->changed);
}

void cr_thread_deinit(struct cr_thread *thread)
{
    CR_ASSERT(!thread->is_started);
    pthread_cond_destroy(&thread->changed);
    pthread_mutex_destroy(&thread->lock);
}

bool cr_thread_start(struct cr_thread *thread, const char *name, void *(*run)(void *),
                     void *context)
{
    CR_ASSERT(!thread->is_started);
    thread->is_started = cr_thread_create(&thread->id, name, run, context);
    return thread->is_started;
}

void cr_thread_stop(struct cr_thread *thread)
{
    cr_thread_lock(thread);
    thread->stopping = true;
    cr_thread_wake(thread);
    cr_thread_unlock(thread);
    if (thread->is_started) pthread_join(thread->id, NULL);
    thread->is_started = false;
}

void cr_thread_wait(struct cr_thread *thread)
{
    pthread_cond_wait(&thread->changed, &thread->lock);
}

bool cr_thread_wait_until(struct cr_thread *thread, uint64_t until_us)
{
    if (until_us == UINT64_MAX) {
        cr_thread_wait(thread);
        return true;
    }
    const struct timespec until = cr_timespec_of_us(until_us);
    return pthread_cond_timedwait(&thread->changed, &thread->lock, &until) != ETIMEDOUT;
}

void cr_thread_wake(struct cr_thread *thread)
{
    pthread_cond_broadcast(&thread->changed);
}
