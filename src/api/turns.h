/* SPDX-License-Identifier: Apache-2.0 */
/* turns.h: a queue whose clients share the time of one thread, within a budget of processor time.
 *
 * The client that has had the least time goes next, and an idle client saves none (start-time fair
 * queuing). So a small request waits for at most one request of each other client. The owner locks,
 * and passes the time in. */
#ifndef CR_API_TURNS_H
#define CR_API_TURNS_H

#include "base/base.h"

enum {
    CR_TURNS_CLIENTS = 1024,         /* others share the turns of one of these */
    CR_TURNS_BURST_US = 1000 * 1000, /* the budget of this time can be spent at once */
    CR_TURNS_WAIT_US_MAX = 4 * 1000 * 1000,
};

struct cr_request;

/* Its owner sets `percent`, and zeroes the rest. */
struct cr_turns {
    uint32_t percent;         /* of one processor, from 1 on */
    uint64_t paid_us;         /* when the budget will be full again */
    struct cr_request *first; /* in the order of arrival */
    uint64_t used_us[CR_TURNS_CLIENTS];
    uint64_t floor_us; /* each client counts as having used at least this */
};

void cr_turns_put(struct cr_turns *turns, struct cr_request *request, uint64_t now_us);
/* From when on a request may be taken. UINT64_MAX: none waits. */
uint64_t cr_turns_due_us(const struct cr_turns *turns);
/* While the budget is used up, it gives the oldest request with `is_over_budget`, to be refused.
 * NULL: none waits. */
struct cr_request *cr_turns_take(struct cr_turns *turns, uint64_t now_us);
/* A request was served. The time that it waited for the disk counts only against its client. */
void cr_turns_charge(struct cr_turns *turns, uint32_t client, uint64_t began_us, uint64_t ended_us,
                     uint64_t processor_us);

#endif
