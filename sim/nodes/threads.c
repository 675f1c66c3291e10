/* SPDX-License-Identifier: Apache-2.0 */
#include "threads.h"

#include <errno.h>
#include <linux/futex.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <ucontext.h>

#include "os/thread.h"

enum {
    THREADS_MAX = 256,
    STACK_BYTES = 8 * 1024 * 1024,
    PREEMPT_EVERY = 128,   /* locks */
    LONG_PAUSE_EVERY = 32, /* preemptions */
};

struct thread {
    bool is_used, has_ended, is_detached;
    struct cr_process *process;
    void *(*run)(void *);
    void *argument, *stack;
    char name[16];
    uint32_t hurried_waits;
    ucontext_t context;
};

/* Thread 0 is that of main. */
static struct thread threads[THREADS_MAX];
static struct {
    const void *address;
    uint64_t until_us;
} waits[THREADS_MAX];
static uint32_t threads_count = 1, current, lock_waiters;

/* ---- the disk of the running thread ---- */

static struct cr_files files;
CR_REPLACE(cr_files_system, files);

static int sync_slowly(void *disk, int file)
{
    cr_threads_sleep(100 + cr_draw(2 * CR_MS));
    return cr_memory_disk_files(disk)->sync(disk, file);
}

static uint64_t disk_now_us(void *disk)
{
    (void)disk;
    return cr_world.now_us;
}

void cr_threads_enter(struct cr_process *process)
{
    threads[current].process = process;
    if (!process) return;
    files = *cr_memory_disk_files(process->disk);
    files.sync = sync_slowly;
    files.now_us = disk_now_us;
}

struct cr_process *cr_threads_process(void)
{
    return threads[current].process;
}

/* ---- scheduling ---- */

static uint32_t choose_thread(void)
{
    uint32_t earliest[THREADS_MAX], count = 0;
    uint64_t first_us = CR_NEVER;
    for (uint32_t i = 0; i < threads_count; i++) {
        if (waits[i].until_us > first_us) continue;
        if (waits[i].until_us < first_us) count = 0;
        first_us = waits[i].until_us;
        earliest[count++] = i;
    }
    if (first_us == CR_NEVER) cr_world_fail("DEADLOCK: all threads wait");
    cr_world.now_us = first_us;
    return earliest[cr_draw(count)];
}

void cr_threads_wait(const void *address, uint64_t until_us)
{
    const int error = errno;
    struct thread *self = &threads[current];
    waits[current].address = address;
    waits[current].until_us = cr_max(until_us, cr_world.now_us + 1);
    current = choose_thread();
    if (self != &threads[current]) swapcontext(&self->context, &threads[current].context);
    cr_threads_enter(self->process);
    errno = error;
}

void cr_threads_wake(const void *address)
{
    for (uint32_t i = 0; i < threads_count; i++)
        if (waits[i].address == address) waits[i].until_us = cr_world.now_us;
}

void cr_threads_sleep(uint64_t us)
{
    cr_threads_wait(NULL, cr_world.now_us + us);
}

static void run_thread(void)
{
    struct thread *self = &threads[current];
    cr_threads_enter(self->process);
    self->run(self->argument);
    self->has_ended = true;
    self->is_used = !self->is_detached;
    cr_threads_wake(self);
    cr_threads_wait(NULL, CR_NEVER);
}

static void prepare_context(struct thread *thread)
{
    if (!thread->stack) thread->stack = cr_world_take(STACK_BYTES);
    getcontext(&thread->context);
    thread->context.uc_stack = (stack_t){.ss_sp = thread->stack, .ss_size = STACK_BYTES};
    makecontext(&thread->context, run_thread, 0);
}

uint32_t cr_threads_start(struct cr_process *process, void *(*run)(void *), void *context)
{
    uint32_t number = 1;
    while (number < threads_count && threads[number].is_used)
        number++;
    CR_ASSERT(number < THREADS_MAX);
    threads_count = cr_max32(threads_count, number + 1);
    struct thread *thread = &threads[number];
    *thread = (struct thread){.is_used = true,
                              .process = process,
                              .run = run,
                              .argument = context,
                              .stack = thread->stack};
    prepare_context(thread);
    waits[number].until_us = cr_world.now_us;
    return number;
}

void cr_threads_join(uint32_t number)
{
    while (!threads[number].has_ended)
        cr_threads_wait(&threads[number], CR_NEVER);
    threads[number].is_used = false;
}

void cr_threads_hurry(const struct cr_process *process, const char *name, uint32_t waits_count)
{
    for (uint32_t i = 0; i < threads_count; i++) {
        struct thread *thread = &threads[i];
        if (thread->has_ended || thread->process != process || strcmp(thread->name, name) != 0)
            continue;
        thread->hurried_waits = waits_count;
        waits[i].until_us = cr_world.now_us;
        while (!thread->has_ended && thread->hurried_waits > 0)
            cr_threads_sleep(10 * CR_MS);
        return;
    }
}

/* ---- what the product calls ---- */

static int create_thread(pthread_t *id, const pthread_attr_t *attributes, void *(*run)(void *),
                         void *context)
{
    (void)attributes;
    *id = cr_threads_start(cr_threads_process(), run, context);
    return 0;
}
CR_REPLACE(pthread_create, create_thread);

static int name_thread(pthread_t id, const char *name)
{
    (void)id; /* each thread names itself */
    snprintf(threads[current].name, sizeof threads[current].name, "%s", name);
    return 0;
}
CR_REPLACE(pthread_setname_np, name_thread);

static int detach_thread(pthread_t id)
{
    threads[id].is_detached = true;
    return 0;
}
CR_REPLACE(pthread_detach, detach_thread);

static int join_thread(pthread_t id, void **result)
{
    CR_ASSERT(result == NULL);
    cr_threads_join((uint32_t)id);
    return 0;
}
CR_REPLACE(pthread_join, join_thread);

/* Each call of a disk in memory takes a lock, so threads are preempted there, too. */
static int lock_mutex(pthread_mutex_t *mutex)
{
    const struct cr_process *process = cr_threads_process();
    if (process && !process->is_killed && threads[current].hurried_waits == 0 &&
        cr_draw(PREEMPT_EVERY) == 0)
        cr_threads_sleep(cr_draw(cr_draw(LONG_PAUSE_EVERY) == 0 ? 30 * CR_MS : 200));
    while (pthread_mutex_trylock(mutex) != 0) {
        lock_waiters++;
        cr_threads_wait(mutex, CR_NEVER);
        lock_waiters--;
    }
    return 0;
}
CR_REPLACE(pthread_mutex_lock, lock_mutex);

CR_ORIGINAL(pthread_mutex_unlock, cr_original_unlock);
static int unlock_mutex(pthread_mutex_t *mutex)
{
    if (lock_waiters > 0) cr_threads_wake(mutex);
    return cr_original_unlock(mutex);
}
CR_REPLACE(pthread_mutex_unlock, unlock_mutex);

static int wait_cond_until(pthread_cond_t *cond, pthread_mutex_t *mutex,
                           const struct timespec *until)
{
    const uint64_t until_us = until ? cr_us_of_timespec(until) : CR_NEVER;
    if (until && threads[current].hurried_waits > 0) {
        threads[current].hurried_waits--;
        return ETIMEDOUT;
    }
    unlock_mutex(mutex);
    cr_threads_wait(cond, until_us);
    lock_mutex(mutex);
    return cr_world.now_us >= until_us ? ETIMEDOUT : 0;
}
CR_REPLACE(pthread_cond_timedwait, wait_cond_until);

static int wait_cond(pthread_cond_t *cond, pthread_mutex_t *mutex)
{
    return wait_cond_until(cond, mutex, NULL);
}
CR_REPLACE(pthread_cond_wait, wait_cond);

static int wake_cond(pthread_cond_t *cond)
{
    cr_threads_wake(cond);
    return 0;
}
CR_REPLACE(pthread_cond_broadcast, wake_cond);
CR_REPLACE(pthread_cond_signal, wake_cond);

static int yield_thread(void)
{
    cr_threads_sleep(10);
    return 0;
}
CR_REPLACE(sched_yield, yield_thread);

static long call_futex(long number, ...)
{
    va_list arguments;
    CR_ASSERT(number == SYS_futex);
    va_start(arguments, number);
    const uint32_t *word = va_arg(arguments, const uint32_t *);
    if (va_arg(arguments, int) == FUTEX_WAKE_PRIVATE)
        cr_threads_wake(word);
    else if (*word == va_arg(arguments, uint32_t))
        cr_threads_wait(word, CR_NEVER);
    va_end(arguments);
    return 0;
}
CR_REPLACE(syscall, call_futex);
