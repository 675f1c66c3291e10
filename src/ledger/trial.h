/* SPDX-License-Identifier: Apache-2.0 */
/* trial.h: executes the transaction of a proposal on top of a state that stays as it is. So a
 * member learns before it proposes what the last approval would bring about. Pure. */
#ifndef CR_LEDGER_TRIAL_H
#define CR_LEDGER_TRIAL_H

#include "base/arena.h"
#include "ledger/context.h"

struct cr_trial;

/* About 4 MiB, of which a trial touches little. NULL when the arena only measures. */
struct cr_trial *cr_trial_init(struct cr_arena *arena);
/* Call it once. `context` is that of a view (view.h) with `tx` and `host`, whose state is not used.
 * The transaction has at most CR_PROPOSAL_BYTES_MAX bytes and fits the protocol. *results: one for
 * each operation, in the trial; NULL if none has run. */
enum cr_result cr_trial_run(struct cr_trial *trial, const struct cr_context *context,
                            const uint8_t **results);

#endif
