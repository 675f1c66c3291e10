/* SPDX-License-Identifier: Apache-2.0 */
/* dry_run.h: runs transactions and queries for clients, on a snapshot of the state. Only the lane
 * for trials uses this; turns.h limits its time. */
#ifndef CR_API_DRY_RUN_H
#define CR_API_DRY_RUN_H

#include "api/request.h"
#include "ledger/quote.h"

struct cr_dry_runs;
void cr_dry_runs_free(struct cr_dry_runs *runs); /* NULL is allowed */

/* False: the node has no time or no memory for it. The request is answered then, with *served. */
bool cr_dry_run_admit(struct cr_request *request, enum cr_served *served);
/* The same for a transaction with a module that this node may not load. Takes a snapshot itself. */
bool cr_dry_run_admit_modules(struct cr_request *request, const struct cr_tx *tx,
                              enum cr_served *served);
/* Afterwards, between cr_read_begin and cr_read_end: runs `tx` as cr_trial_run does. Returns
 * `result`, `operations` and `commit_index`, and `trace` and `logs` if it has any. With an
 * `order` it runs as cr_quote_run does, and adds `quote`. */
json_t *cr_dry_run(struct cr_request *request, struct cr_view *view, const struct cr_tx *tx,
                   const struct cr_quote_order *order);

#endif
