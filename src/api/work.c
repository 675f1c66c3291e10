/* SPDX-License-Identifier: Apache-2.0 */
#include "api/work.h"

#include <pthread.h>
#include <stdlib.h>

#include "api/request.h"

enum { TURNS = 8 }; /* one turn in TURNS goes to a long request */

struct cr_work {
    void (*serve)(struct cr_request *request);
    pthread_mutex_t lock;
    pthread_cond_t changed;
    pthread_t thread;
    bool stopping;
    uint32_t turn; /* 0: the long queue's turn */
    struct queue {
        struct cr_request *first, *last;
    } queues[2]; /* [1]: long ones */
};

/* NULL: the queues are empty and the worker is stopping. */
static struct cr_request *take(struct cr_work *work)
{
    pthread_mutex_lock(&work->lock);
    while (!work->queues[0].first && !work->queues[1].first && !work->stopping)
        pthread_cond_wait(&work->changed, &work->lock);
    struct queue *queue = &work->queues[work->turn == 0];
    if (!queue->first) queue = &work->queues[work->turn != 0];
    struct cr_request *request = queue->first;
    if (request) queue->first = request->next;
    work->turn = (work->turn + 1) % TURNS;
    pthread_mutex_unlock(&work->lock);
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
    pthread_mutex_init(&work->lock, NULL);
    pthread_cond_init(&work->changed, NULL);
    if (pthread_create(&work->thread, NULL, run, work) == 0) return work;
    work->stopping = true;
    cr_work_free(work);
    return NULL;
}

bool cr_work_put(struct cr_work *work, struct cr_request *request)
{
    pthread_mutex_lock(&work->lock);
    const bool open = !work->stopping;
    if (open) {
        struct queue *queue = &work->queues[request->is_long];
        request->next = NULL;
        if (queue->first)
            queue->last->next = request;
        else
            queue->first = request;
        queue->last = request;
        pthread_cond_signal(&work->changed);
    }
    pthread_mutex_unlock(&work->lock);
    return open;
}

void cr_work_stop(struct cr_work *work)
{
    if (!work) return;
    pthread_mutex_lock(&work->lock);
    work->stopping = true;
    pthread_cond_signal(&work->changed);
    pthread_mutex_unlock(&work->lock);
    pthread_join(work->thread, NULL);
}

void cr_work_free(struct cr_work *work)
{
    if (!work) return;
    pthread_cond_destroy(&work->changed);
    pthread_mutex_destroy(&work->lock);
    free(work);
}
