/* SPDX-License-Identifier: Apache-2.0 */
/* clock.h: ledger time, in which periods are measured (docs/spec/governance.md).
 *
 *   CLOCK 31   name: epoch u64; the ledger time at its end u64
 *
 * Ledger time advances with the agreed time of the commits, but within bounds for each epoch. So
 * neither an outage nor clocks that jump ahead end a period before people could act, and periods
 * still end while the agreed time stands still after such a jump. Pure. */
#ifndef CR_LEDGER_EPOCHS_CLOCK_H
#define CR_LEDGER_EPOCHS_CLOCK_H

#include "ledger/context.h"

enum { CR_CLOCK_START_MS = 1 }; /* when protocol 2 begins; 0 stands for "no time" in entries */

bool cr_clock_has_ended(const struct cr_state *state, uint64_t epoch); /* in protocol 2 */
/* When an epoch has ended. Those before protocol 2 count as having ended at its start. */
uint64_t cr_clock_at_end(const struct cr_state *state, uint64_t epoch);
/* How far a commit of the running epoch with this agreed time is into that epoch. */
uint64_t cr_clock_elapsed(const struct cr_context *context, uint64_t timestamp_ms);
/* At the closing commit: records the end of the epoch, and returns that time. */
uint64_t cr_clock_close_epoch(const struct cr_context *context, uint32_t rounds);

#endif
