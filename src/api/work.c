/* SPDX-License-Identifier: Apache-2.0 */
#include "api/work.h"

#include <stdlib.h>
#include <sys/resource.h>

#include "api/request.h"
#include "api/turns.h"
#include "os/clock.h"
#include "os/thread.h"

struct cr_work {
    void (*serve)(struct cr_request *request);
    struct cr_thread thread;
    struct queue {
        struct cr_request *first, *last;
    } queues[2]; /* by `is_lone`; they take turns */
    bool turn;
    int niceness;
    _Atomic uint64_t gives_way_until_us;
    uint64_t rest_until_us; /* until then only lone requests are served */
    uint64_t used_us;       /* since the last rest */
    long preemptions;
    struct cr_turns turns; /* with a percent, it replaces `queues` */
};

enum { GIVE_WAY_US = 1000 * 1000, REST_FACTOR = 8, WORK_US_MAX = 2000 };

void cr_work_give_way(struct cr_work *work)
{
    atomic_store_explicit(&work->gives_way_until_us, cr_now_us() + GIVE_WAY_US,
                          memory_order_relaxed);
}

/* A preemption shows that threads compete for the processors. */
static void rest_if_preempted(struct cr_work *work, uint64_t began_us)
{
    struct rusage usage;
    if (began_us >= work->gives_way_until_us || getrusage(RUSAGE_THREAD, &usage) != 0) return;
    const bool was_preempted = usage.ru_nivcsw != work->preemptions;
    const uint64_t now_us = cr_now_us();
    work->preemptions = usage.ru_nivcsw;
    work->used_us = cr_min(work->used_us + now_us - began_us, WORK_US_MAX);
    if (was_preempted) work->rest_until_us = now_us + REST_FACTOR * work->used_us;
    if (was_preempted || work->used_us == WORK_US_MAX) work->used_us = 0;
}

static bool may_serve(const struct cr_work *work, bool is_lone)
{
    return work->queues[is_lone].first &&
           (is_lone || work->thread.stopping || cr_now_us() >= work->rest_until_us);
}

/* NULL: the queue is empty and the worker is stopping. */
static struct cr_request *take(struct cr_work *work)
{
    cr_thread_lock(&work->thread);
    while (!may_serve(work, false) && !may_serve(work, true) && !work->thread.stopping) {
        (void)cr_thread_wait_until(&work->thread,
                                   work->queues[false].first ? work->rest_until_us : UINT64_MAX);
    }
    if (may_serve(work, !work->turn)) work->turn = !work->turn;
    struct queue *queue = &work->queues[work->turn];
    struct cr_request *request = queue->first;
    if (request) queue->first = request->next;
    cr_thread_unlock(&work->thread);
    return request;
}

static void serve_queues(struct cr_work *work)
{
    for (struct cr_request *request; (request = take(work)) != NULL;) {
        const uint64_t began_us = cr_now_us();
        work->serve(request);
        rest_if_preempted(work, began_us);
    }
}

static void serve_turns(struct cr_work *work)
{
    struct cr_turns *turns = &work->turns;
    cr_thread_lock(&work->thread);
    while (turns->first || !work->thread.stopping) {
        const uint64_t began_us = cr_now_us(), due_us = cr_turns_due_us(turns);
        if (began_us < due_us && !work->thread.stopping) {
            (void)cr_thread_wait_until(&work->thread, due_us);
            continue;
        }
        struct cr_request *request = cr_turns_take(turns, began_us);
        const uint32_t client = request->client;
        const bool is_charged = !request->is_over_budget;
        cr_thread_unlock(&work->thread);
        const uint64_t before_us = cr_clock_us(CLOCK_THREAD_CPUTIME_ID);
        work->serve(request);
        const uint64_t processor_us = cr_clock_us(CLOCK_THREAD_CPUTIME_ID) - before_us;
        cr_thread_lock(&work->thread);
        if (is_charged) cr_turns_charge(turns, client, began_us, cr_now_us(), processor_us);
    }
    cr_thread_unlock(&work->thread);
}

static void *run(void *context)
{
    struct cr_work *work = context;
    /* On Linux this changes only this thread. */
    if (work->niceness > 0) (void)setpriority(PRIO_PROCESS, 0, work->niceness);
    if (work->turns.percent > 0)
        serve_turns(work);
    else
        serve_queues(work);
    return NULL;
}

struct cr_work *cr_work_start(const char *name, int niceness, uint32_t percent,
                              void (*serve)(struct cr_request *request))
{
    struct cr_work *work = calloc(1, sizeof *work);
    if (!work) return NULL;
    work->serve = serve;
    work->niceness = niceness;
    work->turns.percent = percent;
    cr_thread_init(&work->thread);
    if (cr_thread_start(&work->thread, name, run, work)) return work;
    cr_work_free(work);
    return NULL;
}

bool cr_work_put(struct cr_work *work, struct cr_request *request)
{
    cr_thread_lock(&work->thread);
    const bool open = !work->thread.stopping;
    if (open && work->turns.percent > 0) {
        cr_turns_put(&work->turns, request, cr_now_us());
    } else if (open) {
        struct queue *queue = &work->queues[request->is_lone];
        request->next = NULL;
        if (queue->first)
            queue->last->next = request;
        else
            queue->first = request;
        queue->last = request;
    }
    cr_thread_wake(&work->thread);
    cr_thread_unlock(&work->thread);
    return open;
}

bool cr_work_has_requests(struct cr_work *work)
{
    cr_thread_lock(&work->thread);
    const bool has = work->queues[false].first || work->queues[true].first || work->turns.first;
    cr_thread_unlock(&work->thread);
    return has;
}

void cr_work_stop(struct cr_work *work)
{
    if (!work) return;
    cr_thread_stop(&work->thread);
}

void cr_work_free(struct cr_work *work)
{
    if (!work) return;
    cr_thread_deinit(&work->thread);
    free(work);
}
