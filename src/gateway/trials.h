/* SPDX-License-Identifier: Apache-2.0 */
/* trials.h: the dry runs and queries of a gateway's callers.
 *
 * To a node the gateway is one client, whose requests it runs in their order. So each caller gets
 * an equal share of a few places in that order, and its further requests wait here. The
 * cost of a request is not known before, so there are fewer places after a slow answer. */
#ifndef CR_GATEWAY_TRIALS_H
#define CR_GATEWAY_TRIALS_H

#include "base/base.h"

enum {
    /* With the default budget, a node runs so many of the slowest queries before it refuses one. */
    CR_TRIALS_PLACES = 32,
    CR_TRIALS_FEW_PLACES = CR_TRIALS_PLACES / 4, /* a quote takes up to four runs */
    CR_TRIALS_FEW_US = 60 * 1000 * 1000,
    CR_TRIALS_SLOW_US = 1000 * 1000,
    CR_TRIALS_WAIT_US_MAX = 10 * 1000 * 1000,
};

struct cr_call;
struct cr_forward;
struct cr_trials;

/* An answer is slow after `slow_us`.
 * NULL: out of memory. Give it to free() when no request and no call is left. */
struct cr_trials *cr_trials_new(uint64_t slow_us);
/* When the request has a place, `ask` answers it, or starts a call by cr_gateway_await. */
void cr_trials_add(struct cr_forward *forward, void (*ask)(struct cr_forward *forward));
/* Starts the requests that have a place, and refuses those that have waited too long. */
void cr_trials_advance(struct cr_trials *trials, uint64_t now_us);
/* For each call that is done. True: it is freed, as its caller has left or `ask` runs again. */
bool cr_trials_end(struct cr_trials *trials, struct cr_call *call);
/* Its stream has closed. A call that has a place is taken over, since the nodes still run it. */
void cr_trials_leave(struct cr_forward *forward);

#endif
