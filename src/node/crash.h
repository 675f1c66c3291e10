/* SPDX-License-Identifier: Apache-2.0 */
/* crash.h: prepares for crashes: no core dump with secret keys, and no restart with a damaged state
 * cache that crashes the node again. */
#ifndef CR_NODE_CRASH_H
#define CR_NODE_CRASH_H

#include "node/upkeep/recorder.h"
#include "store/state/state.h"

/* Forbids core dumps. Call it before keys are loaded. Afterwards only root can attach a
 * debugger. */
void cr_crash_forbid_dumps(void);

/* If the process crashes from now on, the next start rebuilds this state from the log: it may have
 * caused the crash, or the bug that did may have damaged it. Pass NULL before the state is closed.
 * A process has one state. */
void cr_crash_watch(const struct cr_state_db *db);
/* While a state is watched, a crash also flushes this recorder. Pass NULL before it is closed. */
void cr_crash_watch_recorder(const struct cr_recorder *recorder);
/* The start is complete. Before this, a failed assertion also causes a rebuild, because a damaged
 * state could fail it at every start. After this it does not: rebuilding a large state takes long,
 * and the cause is probably another bug. */
void cr_crash_note_ready(void);

#endif
