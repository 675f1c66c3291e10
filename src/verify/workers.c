/* SPDX-License-Identifier: Apache-2.0 */
#include "verify/workers.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/deque.h"
#include "os/clock.h"
#include "os/thread.h"
#include "verify/park.h"

struct cr_worker {
    struct cr_deque deque; /* owner: this worker */
    struct cr_workers *all;
    uint32_t index;
    pthread_t thread;
    /* Statistics. Only this worker writes them, any thread reads them: relaxed is enough. */
    _Atomic uint64_t tasks, steals, parks;
    _Atomic(void *) slots[CR_WORKERS_TASKS_MAX];
};

struct part {
    struct cr_task task; /* first: the task is cast to its part */
    uint32_t number;
};

struct team {
    struct cr_team base; /* first, too */
    struct cr_workers *all;
    cr_team_job *each;
    void *job;
    struct part parts[CR_TEAM_PARTS_MAX];
    struct cr_thread caller;  /* never started; its lock protects `done` */
    uint32_t done;            /* parts that workers have ended */
    _Atomic uint64_t kept_us; /* statistics */
};

struct cr_workers {
    struct cr_deque queues[CR_QUEUES_COUNT];
    _Alignas(64) struct cr_park park;
    _Atomic bool stopping; /* relaxed: workers are woken after it is set */
    uint32_t count, started;
    struct cr_worker *workers;
    struct team team;
    _Atomic(void *) slots[CR_QUEUES_COUNT][CR_WORKERS_TASKS_MAX];
};

static void count_one(_Atomic uint64_t *figure)
{
    atomic_store_explicit(figure, atomic_load_explicit(figure, memory_order_relaxed) + 1,
                          memory_order_relaxed);
}

static struct cr_task *steal_task(struct cr_worker *own)
{
    const struct cr_workers *all = own->all;
    for (uint32_t i = 1; i < all->count; i++) {
        struct cr_worker *other = &all->workers[(own->index + i) % all->count];
        struct cr_task *task = cr_deque_steal(&other->deque);
        if (!task) continue;
        count_one(&own->steals);
        return task;
    }
    return NULL;
}

static struct cr_task *find_task(struct cr_worker *own)
{
    struct cr_task *task = cr_deque_steal(&own->all->queues[CR_QUEUE_URGENT]);
    if (!task) task = cr_deque_steal(&own->all->queues[CR_QUEUE_TEAM]);
    if (!task) task = cr_deque_take(&own->deque);
    if (!task) task = cr_deque_steal(&own->all->queues[CR_QUEUE_LATER]);
    if (!task) task = cr_deque_steal(&own->all->queues[CR_QUEUE_SHARED]);
    if (!task) task = steal_task(own);
    return task;
}

static bool has_reason_to_wake(struct cr_workers *all)
{
    for (uint32_t i = 0; i < CR_QUEUES_COUNT; i++) {
        if (cr_deque_count(&all->queues[i]) > 0) return true;
    }
    for (uint32_t i = 0; i < all->count; i++) {
        if (cr_deque_count(&all->workers[i].deque) > 0) return true;
    }
    return atomic_load(&all->stopping);
}

static void park_worker(struct cr_worker *own)
{
    struct cr_park *place = &own->all->park;
    cr_park_begin(place);
    if (has_reason_to_wake(own->all)) {
        cr_park_cancel(place);
        return;
    }
    count_one(&own->parks);
    cr_park_sleep(place);
}

static void *run_tasks(void *context)
{
    struct cr_worker *own = context;
    while (!cr_worker_must_stop(own)) {
        struct cr_task *task = find_task(own);
        if (task) {
            count_one(&own->tasks);
            task->run(task, own);
        } else {
            park_worker(own);
        }
    }
    return NULL;
}

static void run_part(struct cr_task *task, struct cr_worker *worker)
{
    struct team *team = &worker->all->team;
    team->each(team->job, ((struct part *)task)->number, 1 + worker->index);
    cr_thread_lock(&team->caller);
    team->done++;
    cr_thread_unlock(&team->caller);
    cr_thread_wake(&team->caller);
}

/* The caller takes back what no worker has begun, so it never waits for a busy one. */
static void run_job(struct cr_team *base, cr_team_job *each, void *job, uint32_t parts)
{
    struct team *team = (struct team *)base;
    struct cr_task *task;
    CR_ASSERT(parts >= 1 && parts <= CR_TEAM_PARTS_MAX);
    team->each = each;
    team->job = job;
    for (uint32_t i = 1; i < parts; i++) {
        team->parts[i] = (struct part){{run_part}, i};
        CR_ASSERT(cr_workers_put(team->all, CR_QUEUE_TEAM, &team->parts[i].task));
    }
    const uint64_t begin_us = cr_clock_us(CLOCK_THREAD_CPUTIME_ID);
    each(job, 0, 0);
    uint32_t given = parts - 1;
    for (; (task = cr_workers_take_back(team->all, CR_QUEUE_TEAM)) != NULL; given--)
        each(job, ((struct part *)task)->number, 0);
    team->kept_us += cr_clock_us(CLOCK_THREAD_CPUTIME_ID) - begin_us;
    cr_thread_lock(&team->caller);
    while (team->done < given)
        cr_thread_wait(&team->caller);
    team->done = 0;
    cr_thread_unlock(&team->caller);
}

struct cr_team *cr_workers_team(struct cr_workers *all)
{
    return &all->team.base;
}

static bool start_one(struct cr_workers *all, uint32_t index)
{
    char name[CR_THREAD_NAME_BYTES_MAX + 1];
    struct cr_worker *worker = &all->workers[index];
    snprintf(name, sizeof name, "cr-worker-%u", index % 1000);
    return cr_thread_create(&worker->thread, name, run_tasks, worker);
}

uint32_t cr_workers_count(uint32_t configured, long cores)
{
    if (configured > 0) return configured;
    if (cores <= 2) return 1;
    return cores - 1 < CR_WORKERS_AUTO_MAX ? (uint32_t)cores - 1 : CR_WORKERS_AUTO_MAX;
}

struct cr_workers *cr_workers_start(uint32_t count)
{
    CR_ASSERT(count >= 1 && count <= CR_WORKERS_MAX);
    struct cr_workers *all = aligned_alloc(_Alignof(struct cr_workers), sizeof *all);
    if (!all) return NULL;
    memset(all, 0, sizeof *all);
    all->count = count;
    all->workers = aligned_alloc(_Alignof(struct cr_worker), count * sizeof all->workers[0]);
    if (!all->workers) {
        free(all);
        return NULL;
    }
    memset(all->workers, 0, count * sizeof all->workers[0]);
    all->team = (struct team){.base = {1 + count, run_job}, .all = all};
    cr_thread_init(&all->team.caller);
    for (uint32_t i = 0; i < CR_QUEUES_COUNT; i++)
        cr_deque_init(&all->queues[i], all->slots[i], CR_WORKERS_TASKS_MAX);
    for (uint32_t i = 0; i < count; i++) {
        struct cr_worker *worker = &all->workers[i];
        cr_deque_init(&worker->deque, worker->slots, CR_WORKERS_TASKS_MAX);
        worker->all = all;
        worker->index = i;
    }
    while (all->started < count && start_one(all, all->started))
        all->started++;
    if (all->started == count) return all;
    cr_workers_stop(all);
    return NULL;
}

void cr_workers_stop(struct cr_workers *all)
{
    if (!all) return;
    atomic_store(&all->stopping, true);
    for (uint32_t i = 0; i < all->started; i++)
        cr_park_wake(&all->park);
    for (uint32_t i = 0; i < all->started; i++)
        pthread_join(all->workers[i].thread, NULL);
    cr_thread_deinit(&all->team.caller);
    free(all->workers);
    free(all);
}

bool cr_workers_put(struct cr_workers *all, enum cr_task_queue queue, struct cr_task *task)
{
    if (!cr_deque_push(&all->queues[queue], task)) return false;
    cr_park_wake(&all->park);
    return true;
}

struct cr_task *cr_workers_take_back(struct cr_workers *all, enum cr_task_queue queue)
{
    return cr_deque_take(&all->queues[queue]);
}

uint32_t cr_worker_index(const struct cr_worker *worker)
{
    return worker->index;
}

struct cr_task *cr_worker_more_urgent(struct cr_worker *worker)
{
    return cr_deque_steal(&worker->all->queues[CR_QUEUE_URGENT]);
}

/* The deque cannot be full: a worker puts at most one task for each that it runs. */
void cr_worker_put(struct cr_worker *worker, struct cr_task *task)
{
    CR_ASSERT(cr_deque_push(&worker->deque, task));
    cr_park_wake(&worker->all->park);
}

bool cr_worker_must_stop(const struct cr_worker *worker)
{
    return atomic_load_explicit(&worker->all->stopping, memory_order_relaxed);
}

void cr_workers_stats(const struct cr_workers *all, struct cr_workers_stats *out)
{
    *out = (struct cr_workers_stats){.kept_us = all->team.kept_us};
    for (uint32_t i = 0; i < all->count; i++) {
        const struct cr_worker *worker = &all->workers[i];
        out->tasks += atomic_load_explicit(&worker->tasks, memory_order_relaxed);
        out->steals += atomic_load_explicit(&worker->steals, memory_order_relaxed);
        out->parks += atomic_load_explicit(&worker->parks, memory_order_relaxed);
    }
}
