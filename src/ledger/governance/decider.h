/* SPDX-License-Identifier: Apache-2.0 */
/* decider.h: the operations of the deciding account, and how the validators replace one that is
 * lost (docs/spec/governance.md).
 *
 *   DECIDER 17   name: none
 *     deciding account[32] | registrar[32] | epoch u64 | in version 2: ledger time u64
 *     the takeover that the validators have asked for, and from when on it can hold
 *
 * Pure. */
#ifndef CR_LEDGER_GOVERNANCE_DECIDER_H
#define CR_LEDGER_GOVERNANCE_DECIDER_H

#include "ledger/context.h"

struct cr_takeover {
    struct cr_hash decider;
    struct cr_hash registrar; /* zero: it changes only if it is the deciding account */
    uint64_t epoch, from_ms;  /* it holds in no epoch that begins before these */
};

/* Whether the transaction in execution is one of the deciding account. */
bool cr_decider_is_sender(const struct cr_context *context);

cr_rule cr_decider_change_settings; /* SETTINGS */
cr_rule cr_decider_hand_over;       /* DECIDER */

/* The parts of these two that the draft shares. False: CR_RESULT_BAD_SETTING. */
bool cr_decider_read_settings(const struct cr_context *context, const struct cr_op *op,
                              struct cr_settings *next);
enum cr_result cr_decider_name(const struct cr_context *context, const struct cr_takeover *named);

/* False: no takeover is pending. */
bool cr_decider_find_takeover(const struct cr_state *state, struct cr_takeover *out);
void cr_takeover_apply(const struct cr_takeover *takeover, struct cr_settings *settings);
/* The settings of the next epoch if it began now, with a takeover that is due. */
struct cr_settings cr_decider_next_settings(const struct cr_context *context);
/* Writes a takeover that is due into the settings of the next epoch. */
void cr_decider_close_epoch(const struct cr_context *context);
/* If this account decides: undoes its SETTINGS and DECIDER of the running epoch. */
void cr_decider_drop_changes(const struct cr_context *context, const struct cr_hash *account);

#endif
