/* SPDX-License-Identifier: Apache-2.0 */
#include "api/work.h"

#include <stdlib.h>

#include "api/request.h"
#include "os/thread.h"

struct cr_work {
    void (*serve)(struct cr_request *request);
    struct cr_thread thread;
    struct cr_request *first, *last;
};

/* NULL: the queue is empty and the worker is stopping. */
static struct cr_request *take(struct cr_work *work)
{
    cr_thread_lock(&work->thread);
    while (!work->first && !work->thread.stopping)
        cr_thread_wait(&work->thread);
    struct cr_request *request = work->first;
    if (request) work->first = request->next;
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

struct cr_work *cr_work_start(const char *name, void (*serve)(struct cr_request *request))
{
    struct cr_work *work = calloc(1, sizeof *work);
    if (!work) return NULL;
    work->serve = serve;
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
        request->next = NULL;
        if (work->first)
            work->last->next = request;
        else
            work->first = request;
        work->last = request;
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
