/* SPDX-License-Identifier: Apache-2.0 */
/* decider.h: the operations of the deciding account, and how the validators replace one that is
 * lost (docs/governance.md).
 *
 *   DECIDER 17   name: none
 *     deciding account[32] | registrar[32] | epoch u64
 *     the takeover that the validators have asked for, and the first epoch in which it holds
 *
 * Pure. */
#ifndef CR_LEDGER_GOVERNANCE_DECIDER_H
#define CR_LEDGER_GOVERNANCE_DECIDER_H

#include "ledger/context.h"

enum { CR_TAKEOVER_EPOCHS = 8 }; /* whole epochs in which the deciding account can object */

struct cr_takeover {
    struct cr_hash decider, registrar;
    uint64_t epoch;
};

/* Whether the transaction in execution is one of the deciding account. */
bool cr_decider_is_sender(const struct cr_context *context);

cr_rule cr_decider_change_settings; /* SETTINGS */
cr_rule cr_decider_hand_over;       /* DECIDER */

/* False: no takeover is pending. */
bool cr_decider_find_takeover(const struct cr_state *state, struct cr_takeover *out);
/* The settings of the epoch after `epoch` if it began now, with a takeover that is due. */
struct cr_settings cr_decider_next_settings(const struct cr_genesis *genesis,
                                            const struct cr_state *state, uint64_t epoch);
/* Writes a takeover that is due into the settings of the next epoch. */
void cr_decider_close_epoch(const struct cr_context *context);

#endif
