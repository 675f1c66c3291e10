/* SPDX-License-Identifier: Apache-2.0 */
/* postings.h: iterates over the changes of balances that a transaction or the end of an epoch has
 * made. The index and statements both use it, so that they agree. No rule does. Pure. */
#ifndef CR_LEDGER_POSTINGS_H
#define CR_LEDGER_POSTINGS_H

#include "wire/applied.h"
#include "wire/movement.h"

/* Each transfer has two postings, and takes at least the bytes of an account in a trace. */
enum { CR_POSTINGS_MAX = 2 * (CR_OPS_MAX + CR_TRACE_BYTES_MAX / CR_HASH_BYTES) + CR_MOVEMENTS_MAX };

struct cr_posting {
    struct cr_hash account;
    int64_t amount; /* negative if the money leaves; never 0 */
    bool is_transfer;
    struct cr_hash party;       /* of a transfer */
    enum cr_movement_kind kind; /* otherwise */
};

/* A movement does not name its operation. So fees and payouts come before the transfers, and bonds
 * after them. In that order no balance is ever negative. */
struct cr_postings {
    struct cr_posting posting; /* valid after cr_postings_next has returned true */

    struct cr_applied applied;
    struct cr_movements movements;
    uint32_t next_early, next_bond;
    bool has_transfers;
};

/* Takes what cr_applied_begin takes, and borrows it. `tx` is NULL for the end of an epoch. */
void cr_postings_begin(struct cr_postings *postings, const struct cr_tx *tx, const uint8_t *results,
                       struct cr_trace trace, struct cr_movements movements);
bool cr_postings_next(struct cr_postings *postings);

#endif
