/* SPDX-License-Identifier: Apache-2.0 */
/* scrubber.h: reads all live entries and the log again and again, slowly, in a thread of its own.
 * So a node finds damage in data that nobody uses while other validators still have a good copy. A
 * damaged entry condemns the state; a damaged record is reported. */
#ifndef CR_NODE_UPKEEP_SCRUBBER_H
#define CR_NODE_UPKEEP_SCRUBBER_H

#include "store/state/state.h"

struct cr_scrubber;

/* `period_us`: for reading everything once. NULL: out of memory, or no thread could be started. */
struct cr_scrubber *cr_scrubber_start(struct cr_log *log, struct cr_state_db *db,
                                      uint64_t period_us);
void cr_scrubber_stop(struct cr_scrubber *scrubber); /* NULL is allowed */

#endif
