/* SPDX-License-Identifier: Apache-2.0 */
#include "api/work.h"

#include <stdlib.h>
#include <sys/resource.h>

#include "api/request.h"
#include "os/thread.h"

struct cr_work {
    void (*serve)(struct cr_request *request);
    struct cr_thread thread;
    struct queue {
        struct cr_request *first, *last;
    } queues[2]; /* by `is_lone`; they take turns */
    bool turn;
    int niceness;
};

/* NULL: the queue is empty and the worker is stopping. */
static struct cr_request *take(struct cr_work *work)
{
    cr_thread_lock(&work->thread);
    while (!work->queues[0].first && !work->queues[1].first && !work->thread.stopping)
        cr_thread_wait(&work->thread);
    if (work->queues[!work->turn].first) work->turn = !work->turn;
    struct queue *queue = &work->queues[work->turn];
    struct cr_request *request = queue->first;
    if (request) queue->first = request->next;
    cr_thread_unlock(&work->thread);
    return request;
}

static void *run(void *context)
{
    struct cr_work *work = context;
    struct cr_request *request;
    /* On Linux this changes only this thread. */
    if (work->niceness > 0) (void)setpriority(PRIO_PROCESS, 0, work->niceness);
    while ((request = take(work)) != NULL)
        work->serve(request);
    return NULL;
}

struct cr_work *cr_work_start(const char *name, int niceness,
                              void (*serve)(struct cr_request *request))
{
    struct cr_work *work = calloc(1, sizeof *work);
    if (!work) return NULL;
    work->serve = serve;
    work->niceness = niceness;
    cr_thread_init(&work->thread);
    if (cr_thread_start(&work->thread, name, run, work)) return work;
    cr_work_free(work);
    return NULL;
}

bool cr_work_put(struct cr_work *work, struct cr_request *request)
{
    cr_thread_lock(&work->thread);
    const bool open = !work->thread.stopping;
    if (open) {
        struct queue *queue = &work->queues[request->is_lone];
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
