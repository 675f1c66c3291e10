/* SPDX-License-Identifier: Apache-2.0 */
#include "os/loop.h"

#include <sys/eventfd.h>
#include <unistd.h>

#include "base/prng.h"
#include "base/testing/unit.h"

enum { TIMERS = 100, WATCHES = 200 };

static struct cr_loop loop;
static uint64_t last_us;
static uint32_t calls;

static void note_time(void *context)
{
    uint64_t *at_us = context;
    assert_true(*at_us >= last_us && *at_us != UINT64_MAX);
    last_us = *at_us;
    *at_us = UINT64_MAX;
}

/* Method: random changes, compared with an array of the times. All of them are in the past. */
static void timers_fire_once_and_in_order(void **state)
{
    (void)state;
    struct cr_timer timers[TIMERS];
    uint64_t times[TIMERS];
    struct cr_prng prng = cr_prng_stream(1, 0, 0);
    assert_true(cr_loop_open(&loop));
    for (uint32_t i = 0; i < TIMERS; i++) {
        timers[i] = (struct cr_timer){.fire = note_time, .context = &times[i]};
        times[i] = UINT64_MAX;
    }
    for (uint32_t step = 1; step <= 20000; step++) {
        const uint64_t i = cr_prng_below(&prng, TIMERS);
        uint64_t first_us = UINT64_MAX;
        times[i] = step % 3 == 0 ? UINT64_MAX : 1 + cr_prng_below(&prng, 500);
        if (times[i] == UINT64_MAX)
            cr_timer_stop(&loop, &timers[i]);
        else
            cr_timer_set(&loop, &timers[i], times[i]);
        last_us = 0;
        if (step % 1000 == 0) cr_loop_turn(&loop, 0);
        for (uint32_t k = 0; k < TIMERS; k++)
            first_us = cr_min(first_us, times[k]);
        assert_int_equal(cr_loop_deadline_us(&loop), first_us);
    }
    assert_int_equal(cr_loop_deadline_us(&loop), UINT64_MAX);
    cr_loop_close(&loop);
}

static void stop_all(void *context, uint32_t events)
{
    struct cr_watch *watches = context;
    assert_int_equal(events, EPOLLIN);
    calls++;
    for (uint32_t i = 0; i < WATCHES; i++)
        cr_watch_stop(&loop, &watches[i]);
}

static void a_stopped_watch_is_not_called(void **state)
{
    (void)state;
    struct cr_watch watches[WATCHES];
    assert_true(cr_loop_open(&loop));
    for (uint32_t i = 0; i < WATCHES; i++) {
        watches[i] = (struct cr_watch){.fd = eventfd(1, 0), .ready = stop_all, .context = watches};
        assert_true(cr_watch_set(&loop, &watches[i], EPOLLIN));
    }
    cr_loop_turn(&loop, UINT64_MAX);
    cr_loop_turn(&loop, 0);
    assert_int_equal(calls, 1);
    for (uint32_t i = 0; i < WATCHES; i++)
        close(watches[i].fd);
    cr_loop_close(&loop);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(timers_fire_once_and_in_order),
        cmocka_unit_test(a_stopped_watch_is_not_called),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
