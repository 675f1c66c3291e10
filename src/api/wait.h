/* SPDX-License-Identifier: Apache-2.0 */
/* wait.h: requests that wait for the results of transactions.
 *
 * A request that waits registers its ids before it submits them, so that no result can slip by.
 * When the last of its ids has a result, or its time is up, `wake` is called once, under the lock,
 * on the thread that found out. Beyond CR_WAIT_IDS_MAX ids in all, it takes only requests with one.
 * Readers, who wait for ids without submitting them, have as much room of their own. Thread-safe.
 */
#ifndef CR_API_WAIT_H
#define CR_API_WAIT_H

#include "api/api.h"

enum { CR_WAIT_IDS_MAX = 1 << 17 };

struct cr_wait_entry {
    struct cr_hash id;
    bool done;
    enum cr_result result;
    uint64_t commit_index;
    uint32_t position;
    struct cr_waiter *waiter;
    struct cr_wait_entry *next, **link; /* in the chain of its id's bucket; *link is this entry */
};

struct cr_waiter {
    uint32_t entries_count;
    uint32_t open; /* entries without a result */
    struct cr_wait_entry *entries;
    uint64_t deadline_us; /* may change until it is parked */
    bool parked;          /* the request sleeps and wants to be woken */
    bool is_reader;       /* it chooses its ids freely, and hears only of results with a commit */
    void *wake_context;
    struct cr_waiter *next, *previous;
};

struct cr_waiters;

/* `has_left` says whether the client of a parked request has closed its side of the connection. */
struct cr_waiters *cr_waiters_new(void (*wake)(void *wake_context),
                                  bool (*has_left)(void *wake_context));
/* All waiters must have left. */
void cr_waiters_free(struct cr_waiters *waiters);

/* False: too many wait already. The entries' ids are set by the caller and stay in place until
 * cr_waiters_leave. */
bool cr_waiters_join(struct cr_waiters *waiters, struct cr_waiter *waiter);
/* Sets a result known at submission (rejected at once, or executed before). Nothing changes when
 * cr_waiters_final was faster, unless it has reported a late copy of an executed transaction. */
void cr_waiters_settle(struct cr_waiters *waiters, struct cr_wait_entry *entry,
                       const struct cr_api_result *result);
/* Parks the request unless it has all its results or its time is up: calls `park` under the lock
 * and returns true. */
bool cr_waiters_park(struct cr_waiters *waiters, struct cr_waiter *waiter,
                     void (*park)(void *wake_context));
/* Takes the waiter out; afterwards its entries hold what is known and are not written any more. */
void cr_waiters_leave(struct cr_waiters *waiters, struct cr_waiter *waiter);
void cr_waiters_final(struct cr_waiters *waiters, const struct cr_api_result *results,
                      uint32_t count);
/* Call it when slots are scarce: the next tick wakes the requests whose clients have left. A client
 * that has only half-closed its connection gets an early "no result yet". */
void cr_waiters_shed(struct cr_waiters *waiters);
/* For shutdown: wakes all requests and lets no more park. */
void cr_waiters_stop(struct cr_waiters *waiters);

#endif
