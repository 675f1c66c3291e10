/* SPDX-License-Identifier: Apache-2.0 */
/* state_fetcher.h: lets the ledger read ahead, and tells how much the writer needs the disk. */
#ifndef CR_STORE_STATE_STATE_FETCHER_H
#define CR_STORE_STATE_STATE_FETCHER_H

#include "ledger/fetcher.h"
#include "store/state/state.h"

/* It belongs to cr_state_db_writer, and has the same rules. */
struct cr_fetcher cr_state_db_fetcher(struct cr_state_db *db);
/* Whether a recent execution has missed the page cache. For the writer's thread. */
bool cr_state_db_is_cold(const struct cr_state_db *db);
/* Counts the writer's reads of pages, and of entries that were not cached. From any thread. */
uint64_t cr_state_db_slow_reads(const struct cr_state_db *db);
/* How many ids the execution of this commit erases. For the writer's thread. */
uint32_t cr_state_db_expiring(const struct cr_state_db *db, uint64_t commit);

#endif
