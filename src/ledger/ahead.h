/* SPDX-License-Identifier: Apache-2.0 */
/* ahead.h: finds the entries that a part of a payload will need, so that a disk fetches them side
 * by side (docs/spec/pages.md#reading-ahead). No result depends on it.
 *
 * A transaction names most of them. Those of a contract come from a *rehearsal*: the call runs
 * without writing and without waiting, and an entry that is not in memory looks absent. Pure. */
#ifndef CR_LEDGER_AHEAD_H
#define CR_LEDGER_AHEAD_H

#include "ledger/context.h"
#include "ledger/fetcher.h"
#include "ledger/prepare.h"

/* Lets the host measure contracts. `end` names the transaction that has caused the work since
 * `begin`, and the fuel that this work has spent. Both may be NULL. */
struct cr_call_watch {
    void *context;
    void (*begin)(void *context);
    void (*end)(void *context, const struct cr_hash *id, uint32_t author, uint64_t fuel);
};

struct cr_ahead;

/* NULL when the arena only measures. */
struct cr_ahead *cr_ahead_init(struct cr_arena *arena, struct cr_fetcher fetcher,
                               struct cr_call_watch watch);
/* The ledger borrows it from now on. The fetcher must be that of the ledger's state. */
void cr_ledger_use_ahead(struct cr_ledger *ledger, struct cr_ahead *ahead);

/* ---- for the ledger. With `ahead` NULL they do nothing ---- */

/* Between two transactions. It fetches for the first `count` ones, if the state is cold. */
void cr_ahead_fetch_part(struct cr_ahead *ahead, const struct cr_context *context,
                         const struct cr_ledger_commit *commit, uint32_t author,
                         const struct cr_prepared *part, uint32_t count);
/* Whenever the ledger holds no view of an entry. It bounds the memory of a commit. */
void cr_ahead_make_room(const struct cr_ahead *ahead);
/* Before a transaction that may run contracts, and after one that did. */
void cr_ahead_begin_call(const struct cr_ahead *ahead);
void cr_ahead_end_call(const struct cr_ahead *ahead, const struct cr_hash *id, uint32_t author,
                       uint64_t fuel);
/* A transaction has taken so much from the budgets, which pays for later rehearsals. `reads` is
 * UINT32_MAX on a chain that does not limit them. */
void cr_ahead_earn(struct cr_ahead *ahead, uint64_t fuel, uint32_t reads);

#endif
