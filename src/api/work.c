/* SPDX-License-Identifier: Apache-2.0 */
#include "api/work.h"

#include <stdlib.h>

#include "api/request.h"
#include "os/thread.h"

/* The other turns are those of transactions. */
static const enum cr_work_queue turns[8] = {
    [0] = CR_WORK_LONG, [3] = CR_WORK_SHORT, [6] = CR_WORK_SHORT};

struct cr_work {
    void (*serve)(struct cr_request *request);
    struct cr_thread thread;
    size_t turn;
    struct queue {
        struct cr_request *first, *last;
    } queues[CR_WORK_QUEUES];
};

/* The queue whose turn it is, or else the most urgent one that has a request. */
static struct queue *next_queue(struct cr_work *work)
{
    struct queue *queue = &work->queues[turns[work->turn]];
    for (uint32_t i = 0; i < CR_WORK_QUEUES && !queue->first; i++)
        queue = &work->queues[i];
    return queue;
}

/* NULL: the queues are empty and the worker is stopping. */
static struct cr_request *take(struct cr_work *work)
{
    cr_thread_lock(&work->thread);
    while (!next_queue(work)->first && !work->thread.stopping)
        cr_thread_wait(&work->thread);
    struct queue *queue = next_queue(work);
    struct cr_request *request = queue->first;
    if (request) queue->first = request->next;
    work->turn = (work->turn + 1) % CR_COUNT_OF(turns);
    cr_thread_unlock(&work->thread);
    return request;
}

static void *run(void *context)
{
    struct cr_work *work = context;
    struct cr_request *request;
    while ((request = take(work)) != NULL)
        work->serve(request);
    return NULL;
}

struct cr_work *cr_work_start(void (*serve)(struct cr_request *request))
{
    struct cr_work *work = calloc(1, sizeof *work);
    if (!work) return NULL;
    work->serve = serve;
    cr_thread_init(&work->thread);
    if (cr_thread_start(&work->thread, "cr-api-work", run, work)) return work;
    cr_work_free(work);
    return NULL;
}

bool cr_work_put(struct cr_work *work, struct cr_request *request)
{
    cr_thread_lock(&work->thread);
    const bool open = !work->thread.stopping;
    if (open) {
        struct queue *queue = &work->queues[request->queue];
        request->next = NULL;
        if (queue->first)
            queue->last->next = request;
        else
            queue->first = request;
        queue->last = request;
        cr_thread_wake(&work->thread);
    }
    cr_thread_unlock(&work->thread);
    return open;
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
