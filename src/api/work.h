/* SPDX-License-Identifier: Apache-2.0 */
/* work.h: serves requests that take longer, one after the other, on a thread of its own: they read
 * the state or the log, or check signatures. The thread of the server stays free to answer health
 * checks, however much is asked of the node. Transactions, short reads, long reads, events,
 * dry runs and awaited outcomes have a thread each, so payments do not wait behind queries. */
#ifndef CR_API_WORK_H
#define CR_API_WORK_H

#include "base/base.h"

enum cr_work_queue {
    CR_WORK_TRANSACTIONS = 0,
    CR_WORK_SHORT,
    CR_WORK_LONG,
    CR_WORK_EVENTS,
    CR_WORK_TRIALS,
    CR_WORK_OUTCOMES,
    CR_WORK_QUEUES
};

struct cr_request;
struct cr_work;

/* Unless `percent` is 0, clients take turns within that share of a processor (turns.h). NULL: the
 * thread could not be started. */
struct cr_work *cr_work_start(const char *name, int niceness, uint32_t percent,
                              void (*serve)(struct cr_request *request));
/* False: it is stopping. */
CR_MUST_CHECK bool cr_work_put(struct cr_work *work, struct cr_request *request);
bool cr_work_has_requests(struct cr_work *work); /* that wait in its queue */
/* For the next second, clients with several requests at once get only a share of its time if the
 * processors are busy. A low priority is not enough: each answer also costs the server's thread. */
void cr_work_give_way(struct cr_work *work);
/* Waits until all queued requests are served. NULL is allowed. Call cr_work_free once no thread can
 * call cr_work_put any more. */
void cr_work_stop(struct cr_work *work);
void cr_work_free(struct cr_work *work);

#endif
