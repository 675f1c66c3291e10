/* SPDX-License-Identifier: Apache-2.0 */
/* historian.h: the thread that moves commits from the log to the history. It writes pieces, checks
 * them, and only then prunes the log (docs/spec/history.md). */
#ifndef CR_NODE_UPKEEP_HISTORIAN_H
#define CR_NODE_UPKEEP_HISTORIAN_H

#include "node/upkeep/pruner.h"

struct cr_historian;

/* NULL: out of memory, or no thread could be started. It rests until the first tick. */
struct cr_historian *cr_historian_start(struct cr_history *history, struct cr_log *log,
                                        struct cr_state_db *db, struct cr_epochs *epochs,
                                        uint64_t scrub_ms);
void cr_historian_stop(struct cr_historian *historian); /* NULL is allowed */

/* Once a second. While space is short, it writes only the pieces that pruning waits for. */
void cr_historian_tick(struct cr_historian *historian, const struct cr_retention *retention,
                       bool is_space_short);
/* Commits wait for it. Only after the first tick. */
void cr_historian_wake(struct cr_historian *historian);
/* Whether pruning is stalled, or the history cannot be written. Any thread. */
bool cr_historian_is_stalled(struct cr_historian *historian);
/* Of the last week. Any thread. */
struct cr_history_growth cr_historian_growth(struct cr_historian *historian);

#endif
