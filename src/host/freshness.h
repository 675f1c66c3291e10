/* SPDX-License-Identifier: Apache-2.0 */
/* freshness.h: which transactions our next vertex may carry (docs/spec/proposing.md 4.7).
 *
 * A commit takes its time from vertices of the round before. After a pause or an outage these are
 * old, and a receipt would date a write before it was signed. So a transaction waits until
 * vertices that are about as young as itself decide the time. */
#ifndef CR_HOST_FRESHNESS_H
#define CR_HOST_FRESHNESS_H

#include "core/core.h"

enum {
    CR_FRESH_MS = 800, /* a transaction may be dated so long before its arrival */
    /* If a vertex is in commit k, then commit k + 5 and all later ones are dated after it. */
    CR_FRESH_COMMITS = 5,
};

/* Times of the monotonic clock; 0: none. Zero it before the first use. It outlasts epochs. */
struct cr_freshness {
    uint64_t proposed_us[CR_ROUND_WINDOW];   /* of our vertices, by round */
    uint64_t committed_us[CR_FRESH_COMMITS]; /* of our newest one in each commit, by index */
    uint64_t passed_us;                      /* every later commit is dated after this moment */
};

/* For a PROPOSE effect. Returns the latest arrival of a transaction that the vertex may carry. */
uint64_t cr_freshness_on_propose(struct cr_freshness *freshness, const struct cr_effect *propose,
                                 uint64_t now_us);
void cr_freshness_on_commit(struct cr_freshness *freshness, const struct cr_commit *commit,
                            uint32_t self);

#endif
