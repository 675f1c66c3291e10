/* SPDX-License-Identifier: Apache-2.0 */
#include "base/testing/unit.h"

#include <signal.h>

#include "os/clock.h"
#include "os/thread.h"

enum { PATIENCE_US = 10 * 1000 * 1000 };

/* Answers each request. Before it ends, it notes its name and its signal mask. */
struct echo {
    struct cr_thread thread;
    uint32_t requests, answers;
    char name[CR_THREAD_NAME_BYTES_MAX + 1];
    sigset_t blocked;
};

static void *answer(void *context)
{
    struct echo *echo = context;
    cr_thread_lock(&echo->thread);
    while (!echo->thread.stopping) {
        echo->answers = echo->requests;
        cr_thread_wake(&echo->thread);
        (void)cr_thread_wait_until(&echo->thread, UINT64_MAX);
    }
    cr_thread_unlock(&echo->thread);
    (void)pthread_getname_np(pthread_self(), echo->name, sizeof echo->name);
    pthread_sigmask(SIG_BLOCK, NULL, &echo->blocked);
    return NULL;
}

/* With the lock. */
static void await_answer(struct echo *echo)
{
    const uint64_t until_us = cr_now_us() + PATIENCE_US;
    while (echo->answers < echo->requests)
        assert_true(cr_thread_wait_until(&echo->thread, until_us));
}

/* A thousand requests and answers: a lost wake-up in either direction ends in the time limit. The
 * stop finds the thread asleep, and returns only when it has ended. */
static void a_thread_is_woken_and_stopped(void **state)
{
    (void)state;
    struct echo echo = {0};
    cr_thread_init(&echo.thread);
    assert_true(cr_thread_start(&echo.thread, "cr-fifteen-long", answer, &echo));
    for (uint32_t i = 0; i < 1000; i++) {
        cr_thread_lock(&echo.thread);
        echo.requests++;
        cr_thread_wake(&echo.thread);
        await_answer(&echo);
        cr_thread_unlock(&echo.thread);
    }
    cr_thread_stop(&echo.thread);
    assert_string_equal(echo.name, "cr-fifteen-long");
    cr_thread_deinit(&echo.thread);
}

/* The node reads SIGTERM from a descriptor, which works only while all threads block it. */
static void a_thread_has_the_signal_mask_of_its_creator(void **state)
{
    (void)state;
    struct echo echo = {0};
    sigset_t term, before;
    sigemptyset(&term);
    sigaddset(&term, SIGTERM);
    pthread_sigmask(SIG_SETMASK, &term, &before);
    cr_thread_init(&echo.thread);
    assert_true(cr_thread_start(&echo.thread, "cr-echo", answer, &echo));
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    cr_thread_stop(&echo.thread);
    assert_true(sigismember(&echo.blocked, SIGTERM));
    assert_false(sigismember(&echo.blocked, SIGSEGV));
    cr_thread_deinit(&echo.thread);
}

/* No thread is started, as in the simulator. On the wall clock the limit would lie in the past. */
static void a_wait_ends_by_the_monotonic_clock(void **state)
{
    (void)state;
    struct cr_thread thread;
    const uint64_t until_us = cr_now_us() + 20000;
    cr_thread_init(&thread);
    cr_thread_lock(&thread);
    while (cr_thread_wait_until(&thread, until_us))
        continue;
    cr_thread_unlock(&thread);
    assert_true(cr_now_us() >= until_us);
    cr_thread_stop(&thread);
    cr_thread_deinit(&thread);
}

/* Linux would refuse it, and the thread would silently keep the name of its creator. */
static void a_name_that_is_too_long_is_a_bug(void **state)
{
    (void)state;
    expect_assert_failure((void)!cr_thread_create(NULL, "cr-sixteen-bytes", answer, NULL));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_thread_is_woken_and_stopped),
        cmocka_unit_test(a_thread_has_the_signal_mask_of_its_creator),
        cmocka_unit_test(a_wait_ends_by_the_monotonic_clock),
        cmocka_unit_test(a_name_that_is_too_long_is_a_bug),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
