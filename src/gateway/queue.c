/* SPDX-License-Identifier: Apache-2.0 */
/* queue.c: requests that wait for a step which is done for all of them together. */
#include "gateway/signer.h"

void cr_signing_leave(struct cr_signing *s)
{
    if (s->queue) TAILQ_REMOVE(s->queue, s, in_queue);
    s->queue = NULL;
    cr_timer_stop(&s->forward->gateway->client->pool.loop, &s->timeout);
}

void cr_signing_move(struct cr_signing *s, struct cr_signings *queue)
{
    cr_signing_leave(s);
    s->queue = queue;
    TAILQ_INSERT_TAIL(queue, s, in_queue);
}

void cr_signing_wait(struct cr_signing *s, struct cr_signings *queue,
                     void (*then)(struct cr_forward *forward))
{
    CR_ASSERT(!s->queue);
    s->then = then;
    s->fault = NULL;
    cr_signing_move(s, queue);
}

void cr_signing_resume(struct cr_signing *s)
{
    cr_signing_leave(s);
    s->then(s->forward);
}

void cr_signings_resume(struct cr_signings *queue, const char *fault)
{
    const struct cr_signing *last = TAILQ_LAST(queue, cr_signings);
    for (struct cr_signing *s = NULL; s != last;) {
        s = TAILQ_FIRST(queue);
        if (fault) s->fault = fault;
        cr_signing_resume(s);
    }
}
