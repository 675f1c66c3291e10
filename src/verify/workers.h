/* SPDX-License-Identifier: Apache-2.0 */
/* workers.h: worker threads that run small tasks and steal tasks from each other.
 *
 * Tasks wait in deques without locks (base/deque.h). Each worker owns one. Four more, the queues,
 * are filled from outside, each by one thread. Before each task a worker looks into the urgent
 * queue first, then into that of the team, then into its own deque (newest first), then into the
 * other queues. If all are empty, it steals the oldest task of another worker. If there is none
 * either, it parks (verify/park.h) until somebody puts a task.
 *
 * A large task splits itself: it takes one piece, puts the rest back with cr_worker_put, and does
 * the piece. Putting the rest wakes an idle worker, so all workers can share a large task. */
#ifndef CR_VERIFY_WORKERS_H
#define CR_VERIFY_WORKERS_H

#include "base/base.h"
#include "base/team.h"

enum {
    CR_WORKERS_MAX = 64,
    CR_WORKERS_TASKS_MAX = 2048, /* of one deque */
};

/* The queues for threads that are not workers. */
enum cr_task_queue {
    CR_QUEUE_URGENT = 0,
    CR_QUEUE_LATER,
    CR_QUEUE_SHARED, /* its owner works, too: it takes back tasks that no worker has taken */
    CR_QUEUE_TEAM,   /* the same, for the parts of an execution */
    CR_QUEUES_COUNT,
};

struct cr_worker;

/* A task is embedded in the object that it works on. The object must stay until `run` has returned
 * or has put the task again. A task is never in two deques. */
struct cr_task {
    void (*run)(struct cr_task *task, struct cr_worker *worker);
};

struct cr_workers;

enum { CR_WORKERS_AUTO_MAX = 16 }; /* more workers help only on an otherwise idle machine */

/* How many workers to start. `configured`: node.workers, used as it is; 0 means automatic: all
 * cores but the one of the main loop. */
uint32_t cr_workers_count(uint32_t configured, long cores);

/* The threads are named "cr-work-0" and so on. NULL: out of memory, or no thread could be
 * started. */
struct cr_workers *cr_workers_start(uint32_t count);
/* Waits for the tasks that are running; those in deques are never run. NULL is allowed. */
void cr_workers_stop(struct cr_workers *all);
/* Only the thread that owns the queue may call it. False: the queue is full. */
bool cr_workers_put(struct cr_workers *all, enum cr_task_queue queue, struct cr_task *task);
/* Only the thread that owns the queue may call it. Returns the newest task that no worker has
 * taken, or NULL. */
struct cr_task *cr_workers_take_back(struct cr_workers *all, enum cr_task_queue queue);

/* The workers together with the thread that runs a job. It must end before they are stopped. */
struct cr_team *cr_workers_team(struct cr_workers *all);

/* ---- only for a running task ---- */

uint32_t cr_worker_index(const struct cr_worker *worker); /* 0..count-1 */
/* Takes another urgent task, so that both can be done as one batch. NULL: there is none. */
struct cr_task *cr_worker_more_urgent(struct cr_worker *worker);
void cr_worker_put(struct cr_worker *worker, struct cr_task *task);
/* True: the workers are stopping. The task returns and leaves the rest undone. */
bool cr_worker_must_stop(const struct cr_worker *worker);

struct cr_workers_stats {
    uint64_t tasks;  /* tasks run */
    uint64_t steals; /* tasks stolen from another worker */
    uint64_t parks;
    uint64_t kept_us; /* CPU time of the parts of jobs that their caller has done itself */
};
/* Any thread. */
void cr_workers_stats(const struct cr_workers *all, struct cr_workers_stats *out);

#endif
