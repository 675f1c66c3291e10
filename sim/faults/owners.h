/* SPDX-License-Identifier: Apache-2.0 */
/* owners.h: the settings of the genesis, and in the scenarios `economy` and `absent`
 * the transactions of the validators' owners and of the deciding account. They are drawn before the
 * run, so the ledger refuses many of them.
 *
 * The liars must hold at most F in every epoch. The ledger sees to that if there is one. If there
 * are more, nothing may take votes from correct nodes or give more to liars: then there is no jail
 * for absence, only correct nodes bond, and only liars unbond. */
#ifndef CR_SIM_OWNERS_H
#define CR_SIM_OWNERS_H

#include "node.h"

/* Call it after cr_operator_init. */
void cr_owners_init(struct cr_sim *sim);
/* Makes the transactions, which are sent before `until_us`. */
void cr_owners_schedule(struct cr_sim *sim, uint64_t until_us);

#endif
