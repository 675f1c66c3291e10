/* SPDX-License-Identifier: Apache-2.0 */
/* scrubber.h: reads the files of a node from the disk again and again, slowly, in a thread of its
 * own. So a node finds damage in data that nobody uses while other validators still have a good
 * copy (docs/guides/incidents.md#damaged-files). */
#ifndef CR_NODE_UPKEEP_SCRUBBER_H
#define CR_NODE_UPKEEP_SCRUBBER_H

#include "store/state/state.h"

struct cr_scrubber;

/* All of it is borrowed, and outlives the scrubber. */
struct cr_scrubber_config {
    struct cr_log *log;
    struct cr_state_db *db;
    const struct cr_hash *genesis_id;
    const char *data, *keys; /* folders */
    uint64_t period_us;      /* for reading everything once */
};

/* NULL: out of memory, or no thread could be started. */
struct cr_scrubber *cr_scrubber_start(const struct cr_scrubber_config *config);
uint64_t cr_scrubber_findings(const struct cr_scrubber *scrubber);
uint64_t cr_scrubber_passes(const struct cr_scrubber *scrubber); /* complete ones */
/* Also writes a damaged floor again, so no other thread may prune the log. NULL is allowed. */
void cr_scrubber_stop(struct cr_scrubber *scrubber);

#endif
