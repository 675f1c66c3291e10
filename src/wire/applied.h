/* SPDX-License-Identifier: Apache-2.0 */
/* applied.h: iterates over the operations of an executed transaction that took effect. Indexes,
 * events and receipts all use it, so that they agree on what has happened. Pure. */
#ifndef CR_WIRE_APPLIED_H
#define CR_WIRE_APPLIED_H

#include "wire/tx.h"

struct cr_applied {
    /* Valid after cr_applied_next has returned true: */
    const struct cr_hash *account; /* that has acted */
    uint32_t number;               /* of the operation in its transaction, from 0 */
    struct cr_op op;

    const struct cr_tx *tx;
    const uint8_t *results;
    uint32_t next;
    size_t position;
};

/* `results` has one result for each operation; with NULL, every operation counts. Both `tx` and
 * `results` are borrowed. */
void cr_applied_begin(struct cr_applied *applied, const struct cr_tx *tx, const uint8_t *results);
/* Goes to the next operation that took effect. False: there is none. */
bool cr_applied_next(struct cr_applied *applied);
/* Goes forward to the operation with this number. False: it has not taken effect. */
bool cr_applied_seek(struct cr_applied *applied, uint32_t number);

#endif
