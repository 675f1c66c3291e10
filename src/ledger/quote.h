/* SPDX-License-Identifier: Apache-2.0 */
/* quote.h: a dry run of the transaction that will be signed. It chooses the fuel that the sender
 * leaves open, and judges fee and quota with it (docs/reference/dry-runs.md). Pure. */
#ifndef CR_LEDGER_QUOTE_H
#define CR_LEDGER_QUOTE_H

#include "ledger/trial.h"

enum { CR_FUEL_LEAST = 200 * 1000 }; /* that an operation gets with the usual reserve */

struct cr_quote_order {
    uint32_t open;    /* a bit for each operation whose fuel is to be chosen */
    uint64_t fee_max; /* above it the reserve is the small one; UINT64_MAX: no limit */
    bool skips_notice;
    void (*forget_logs)(void *log_context); /* is called before each run; may be NULL */
};

struct cr_quote {
    bool exists; /* false: it has failed before its fuel was chosen */
    uint64_t fee;
    uint32_t fuel[CR_RULE_OPS_MAX]; /* by operation */
};

/* As cr_trial_run, but it runs the transaction up to four times. *out is of the last run. */
struct cr_quote cr_quote_run(struct cr_trial *trial, const struct cr_view *view,
                             const struct cr_quote_order *order, struct cr_ledger_tx_result *out);
/* Whether a quote would tell more than this outcome of cr_trial_run. */
bool cr_quote_is_needed(struct cr_trial *trial, const struct cr_view *view,
                        const struct cr_ledger_tx_result *outcome);

#endif
