/* SPDX-License-Identifier: Apache-2.0 */
/* thread.h: starts every thread of the program, with a name that `top -H` and debuggers show. A
 * thread has the signal mask of its creator and the default stack of the process. */
#ifndef CR_OS_THREAD_H
#define CR_OS_THREAD_H

#include <pthread.h>

#include "base/base.h"

enum { CR_THREAD_NAME_BYTES_MAX = 15 }; /* the limit of Linux */

/* For a thread that needs no lock to be woken or stopped; the caller joins *id. With NULL for `id`
 * it is detached. False: the system has no thread to give. */
CR_MUST_CHECK bool cr_thread_create(pthread_t *id, const char *name, void *(*run)(void *),
                                    void *context);

/* A thread that sleeps until it has work. Its lock also protects the work, and other threads may
 * wait under it for results. `run` has this form:
 *
 *     cr_thread_lock(thread);
 *     while (!thread->stopping)
 *         if (!work_once()) cr_thread_wait(thread);
 *     cr_thread_unlock(thread);
 */
struct cr_thread {
    pthread_mutex_t lock;
    pthread_cond_t changed;
    bool stopping;   /* under the lock; never cleared */
    bool is_started; /* for the owner, which starts and stops it */
    pthread_t id;
};

/* From here on the lock can be used, also if the thread is never started. */
void cr_thread_init(struct cr_thread *thread);
void cr_thread_deinit(struct cr_thread *thread); /* it is stopped, or was never started */
CR_MUST_CHECK bool cr_thread_start(struct cr_thread *thread, const char *name, void *(*run)(void *),
                                   void *context);
/* Without the lock: sets `stopping`, wakes all that wait, and joins the thread if it is started. */
void cr_thread_stop(struct cr_thread *thread);

static inline void cr_thread_lock(struct cr_thread *thread)
{
    pthread_mutex_lock(&thread->lock);
}
static inline void cr_thread_unlock(struct cr_thread *thread)
{
    pthread_mutex_unlock(&thread->lock);
}
/* With the lock, which is released meanwhile. Both may return early, so call them in a loop that
 * tests what it waits for. `until_us` is a time of cr_now_us(), or UINT64_MAX for never. False: it
 * has passed. */
void cr_thread_wait(struct cr_thread *thread);
bool cr_thread_wait_until(struct cr_thread *thread, uint64_t until_us);
/* Wakes all that wait. Make the change that they wait for before it, under the lock. */
void cr_thread_wake(struct cr_thread *thread);

/* A condition whose timed waits take the monotonic clock, so that a jump of the wall clock neither
 * ends nor prolongs them. */
void cr_cond_init(pthread_cond_t *cond);

#endif
