/* SPDX-License-Identifier: Apache-2.0 */
#include "ledger/postings.h"

void cr_postings_begin(struct cr_postings *postings, const struct cr_tx *tx, const uint8_t *results,
                       struct cr_trace trace, struct cr_movements movements)
{
    postings->posting.is_transfer = false;
    postings->movements = movements;
    postings->next_early = postings->next_bond = 0;
    postings->has_transfers = tx != NULL;
    if (tx != NULL) cr_applied_begin(&postings->applied, tx, results, trace);
}

static bool take_movement(struct cr_postings *postings, uint32_t *next, bool wants_bond)
{
    while (*next < postings->movements.count) {
        const struct cr_movement m = cr_movement_at(postings->movements, (*next)++);
        if (m.kind == CR_MOVEMENT_SLASH || (m.kind == CR_MOVEMENT_BOND) != wants_bond) continue;
        const bool leaves = m.kind == CR_MOVEMENT_FEE || m.kind == CR_MOVEMENT_BOND;
        postings->posting = (struct cr_posting){
            .account = m.account, .amount = (int64_t)m.amount * (leaves ? -1 : 1), .kind = m.kind};
        return true;
    }
    return false;
}

/* The payer's side comes first. */
static bool take_transfer(struct cr_postings *postings)
{
    const struct cr_posting *last = &postings->posting;
    const struct cr_op *op = &postings->applied.op;
    if (last->is_transfer && last->amount < 0) {
        postings->posting = (struct cr_posting){.account = op->to,
                                                .amount = (int64_t)op->amount,
                                                .is_transfer = true,
                                                .party = postings->applied.account};
        return true;
    }
    while (postings->has_transfers && cr_applied_next(&postings->applied)) {
        if (op->type != CR_OP_TRANSFER || op->amount == 0 || op->amount > INT64_MAX) continue;
        postings->posting = (struct cr_posting){.account = postings->applied.account,
                                                .amount = -(int64_t)op->amount,
                                                .is_transfer = true,
                                                .party = op->to};
        return true;
    }
    postings->has_transfers = false;
    return false;
}

bool cr_postings_next(struct cr_postings *postings)
{
    return take_movement(postings, &postings->next_early, false) || take_transfer(postings) ||
           take_movement(postings, &postings->next_bond, true);
}
