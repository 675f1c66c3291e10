/* SPDX-License-Identifier: Apache-2.0 */
#include "verify/workers.h"

#include <stdatomic.h>
#include <time.h>

#include "base/testing/unit.h"

enum { TASKS = 1000, PIECES = 100, WORKERS = 4 };

struct piece_task {
    struct cr_task task;
    uint32_t pieces_left; /* changed only by the worker that has the task */
    uint32_t order;       /* position of its first run among all tasks */
    _Atomic uint32_t runs;
};

static struct piece_task tasks[TASKS];
static _Atomic uint32_t finished, started, urgent_with;
static _Atomic bool gate;

static void wait_for(const _Atomic uint32_t *figure, uint32_t value)
{
    const struct timespec ms = {.tv_nsec = 1000000};
    for (uint32_t i = 0; i < 20000 && atomic_load(figure) < value; i++)
        nanosleep(&ms, NULL);
    assert_int_equal(atomic_load(figure), value);
}

static void run(struct cr_task *task, struct cr_worker *worker)
{
    struct piece_task *own = (struct piece_task *)task;
    (void)worker;
    while (atomic_load(&gate))
        continue;
    own->order = atomic_fetch_add(&started, 1);
    atomic_fetch_add(&own->runs, 1);
    atomic_fetch_add(&finished, 1);
}

static void run_piece(struct cr_task *task, struct cr_worker *worker)
{
    struct piece_task *own = (struct piece_task *)task;
    assert_true(cr_worker_index(worker) < WORKERS);
    if (--own->pieces_left > 0) cr_worker_put(worker, task);
    /* `own` may be with another worker now. */
    nanosleep(&(struct timespec){.tv_nsec = 20000}, NULL);
    atomic_fetch_add(&own->runs, 1);
    atomic_fetch_add(&finished, 1);
}

static void clear(void (*task)(struct cr_task *, struct cr_worker *))
{
    for (uint32_t i = 0; i < TASKS; i++)
        tasks[i] = (struct piece_task){.task = {.run = task}, .pieces_left = PIECES};
    atomic_store(&finished, 0);
    atomic_store(&started, 0);
    atomic_store(&gate, false);
}

/* Set up: tasks in two queues, with pauses in which all workers park. Must hold: each task runs
 * once. */
static void each_task_runs_once(void **state)
{
    (void)state;
    clear(run);
    struct cr_workers *workers = cr_workers_start(WORKERS);
    assert_non_null(workers);
    for (uint32_t i = 0; i < TASKS; i++) {
        const enum cr_task_queue queue = i % 2 ? CR_QUEUE_URGENT : CR_QUEUE_LATER;
        assert_true(cr_workers_put(workers, queue, &tasks[i].task));
        if (i % 100 == 99) wait_for(&finished, i + 1);
    }
    wait_for(&finished, TASKS);
    for (uint32_t i = 0; i < TASKS; i++)
        assert_int_equal(atomic_load(&tasks[i].runs), 1);
    struct cr_workers_stats stats;
    cr_workers_stats(workers, &stats);
    assert_int_equal(stats.tasks, TASKS);
    assert_true(stats.parks > 0);
    cr_workers_stop(workers);
}

/* Set up: two tasks that split themselves into many pieces, and four workers. Must hold: each piece
 * is done once, and workers have stolen some. */
static void idle_workers_steal_pieces_of_a_large_task(void **state)
{
    enum { LARGE = 2 };
    (void)state;
    clear(run_piece);
    struct cr_workers *workers = cr_workers_start(WORKERS);
    assert_non_null(workers);
    for (uint32_t i = 0; i < LARGE; i++)
        assert_true(cr_workers_put(workers, CR_QUEUE_LATER, &tasks[i].task));
    wait_for(&finished, LARGE * PIECES);
    for (uint32_t i = 0; i < LARGE; i++)
        assert_int_equal(atomic_load(&tasks[i].runs), PIECES);
    struct cr_workers_stats stats;
    cr_workers_stats(workers, &stats);
    assert_true(stats.steals > 0);
    cr_workers_stop(workers);
}

/* Set up: one worker, held in a task while both queues fill. Must hold: it runs all urgent ones
 * first. */
static void urgent_tasks_run_first(void **state)
{
    (void)state;
    clear(run);
    struct cr_workers *workers = cr_workers_start(1);
    assert_non_null(workers);
    atomic_store(&gate, true);
    for (uint32_t i = 0; i < 20; i++)
        assert_true(cr_workers_put(workers, CR_QUEUE_LATER, &tasks[i].task));
    for (uint32_t i = 20; i < 40; i++)
        assert_true(cr_workers_put(workers, CR_QUEUE_URGENT, &tasks[i].task));
    atomic_store(&gate, false);
    wait_for(&finished, 40);
    uint32_t before = 0; /* the other tasks among the first 20 */
    for (uint32_t i = 0; i < 20; i++)
        before += tasks[i].order < 20;
    assert_true(before <= 1);
    cr_workers_stop(workers);
}

static void run_with_more(struct cr_task *task, struct cr_worker *worker)
{
    run(task, worker);
    for (struct cr_task *more = cr_worker_more_urgent(worker); more;
         more = cr_worker_more_urgent(worker)) {
        atomic_fetch_add(&urgent_with, 1);
        run(more, worker);
    }
}

/* Must hold: a full queue refuses tasks and runs all that it has accepted, a task gets all waiting
 * urgent ones as a batch, and stopping does not wait for tasks that no worker has begun. */
static void full_queue_refuses_and_loses_nothing(void **state)
{
    static struct piece_task many[CR_WORKERS_TASKS_MAX + 2];
    (void)state;
    clear(run);
    struct cr_workers *workers = cr_workers_start(1);
    assert_non_null(workers);
    atomic_store(&gate, true);
    uint32_t put = 0;
    for (uint32_t i = 0; i < CR_COUNT_OF(many); i++) {
        many[i] = (struct piece_task){.task = {.run = run_with_more}};
        put += cr_workers_put(workers, CR_QUEUE_URGENT, &many[i].task);
    }
    assert_in_range(put, CR_WORKERS_TASKS_MAX, CR_WORKERS_TASKS_MAX + 1); /* one is being run */
    atomic_store(&gate, false);
    wait_for(&finished, put);
    assert_int_equal(atomic_load(&urgent_with), put - 1);
    atomic_store(&gate, true);
    for (uint32_t i = 0; i < 10; i++)
        assert_true(cr_workers_put(workers, CR_QUEUE_LATER, &tasks[i].task));
    atomic_store(&gate, false);
    cr_workers_stop(workers);
}

/* Must hold: a configured number of workers is used as it is, also above the automatic limit. */
static void configured_number_of_workers_is_used(void **state)
{
    (void)state;
    assert_int_equal(cr_workers_count(1, 64), 1);
    assert_int_equal(cr_workers_count(40, 4), 40);
    assert_int_equal(cr_workers_count(CR_WORKERS_MAX, 64), CR_WORKERS_MAX);
}

/* Must hold: by default there is a worker for each core but that of the main loop, at least 1 and
 * at most CR_WORKERS_AUTO_MAX. sysconf returns -1 if it does not know the number of cores. */
static void automatic_number_of_workers_follows_the_cores(void **state)
{
    (void)state;
    assert_int_equal(cr_workers_count(0, -1), 1);
    assert_int_equal(cr_workers_count(0, 2), 1);
    assert_int_equal(cr_workers_count(0, 4), 3);
    assert_int_equal(cr_workers_count(0, 17), 16);
    assert_int_equal(cr_workers_count(0, 128), 16);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_task_runs_once),
        cmocka_unit_test(idle_workers_steal_pieces_of_a_large_task),
        cmocka_unit_test(urgent_tasks_run_first),
        cmocka_unit_test(full_queue_refuses_and_loses_nothing),
        cmocka_unit_test(configured_number_of_workers_is_used),
        cmocka_unit_test(automatic_number_of_workers_follows_the_cores),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
