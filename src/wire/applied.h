/* SPDX-License-Identifier: Apache-2.0 */
/* applied.h: iterates over what an executed transaction has done: the operations that took effect,
 * each followed by the actions of the contracts that it ran. Indexes, events and receipts all use
 * it, so that they agree on what has happened. Pure. */
#ifndef CR_WIRE_APPLIED_H
#define CR_WIRE_APPLIED_H

#include "wire/trace.h"

enum { CR_FIRST_ACTION = CR_OPS_MAX };

struct cr_applied {
    /* Valid after cr_applied_next has returned true: */
    struct cr_hash account; /* that has acted */
    uint32_t
        number; /* operations count from 0 in their transaction, actions from CR_FIRST_ACTION */
    struct cr_op op;
    const struct cr_step *step; /* of an operation that runs code, if the trace is known; or NULL */

    const struct cr_tx *tx;
    const uint8_t *results;
    uint32_t next, next_action;
    size_t position;
    struct cr_reader trace;
    struct cr_step last_step;
};

/* `results` has one result for each operation; with NULL, every operation counts. The trace is
 * valid for `tx`, or empty. A transaction without operations stands for one that is not known: then
 * only the actions follow. All three are borrowed. */
void cr_applied_begin(struct cr_applied *applied, const struct cr_tx *tx, const uint8_t *results,
                      struct cr_trace trace);
/* Goes to the next operation or action. False: there is none. */
bool cr_applied_next(struct cr_applied *applied);
/* Goes forward to the one with this number. False: it has not taken effect. */
bool cr_applied_seek(struct cr_applied *applied, uint32_t number);

#endif
