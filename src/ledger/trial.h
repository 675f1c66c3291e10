/* SPDX-License-Identifier: Apache-2.0 */
/* trial.h: executes a transaction on top of a state that stays as it is: a dry run, the trial of a
 * proposal, or a query of a contract. Fuel counts for no budget. Pure. */
#ifndef CR_LEDGER_TRIAL_H
#define CR_LEDGER_TRIAL_H

#include "base/arena.h"
#include "ledger/ops.h"
#include "ledger/view.h"

struct cr_trial;

/* About 10 MiB, of which a trial touches little. NULL when the arena only measures. */
struct cr_trial *cr_trial_init(struct cr_arena *arena);

/* Fuel is free. The context of the view has `tx` and `host`, whose state is not used. The
 * transaction fits the protocol. It is a proposal if it has no signature, and a query if its
 * account is zero; a signature is not verified. Sets `result`, `ops` and `trace` of *out, whose
 * views are valid until the trial or the runner is used again. CR_RESULT_TOO_MANY without `ops`: it
 * writes more than a trial can hold. */
void cr_trial_run(struct cr_trial *trial, const struct cr_view *view,
                  struct cr_ledger_tx_result *out);

struct cr_trial_terms {
    uint32_t paid_fuel; /* fee and quota count this in place of what the operations declare */
    bool skips_notice;  /* an UPGRADE takes effect at once */
    struct cr_fuel_source fuel;
};
/* The same on these terms. Each run forgets the one before it. */
void cr_trial_run_with(struct cr_trial *trial, const struct cr_view *view,
                       const struct cr_trial_terms *terms, struct cr_ledger_tx_result *out);

struct cr_price {
    uint64_t fee;
    bool fits_quota;
};
/* Of the transaction of the view, if it declared so much fuel. The last outcome stays valid. */
struct cr_price cr_trial_price(struct cr_trial *trial, const struct cr_view *view, uint32_t fuel);

/* The state after the rules have run, for the modules that a CODE has stored. */
const struct cr_state *cr_trial_state(const struct cr_trial *trial);

#endif
