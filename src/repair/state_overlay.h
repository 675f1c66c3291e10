/* SPDX-License-Identifier: Apache-2.0 */
/* state_overlay.h: lets a command open the state of a stopped node without changing its files. A
 * state needs a disk for that: it converts old files, and writes the pages beyond its budget. */
#ifndef CR_REPAIR_STATE_OVERLAY_H
#define CR_REPAIR_STATE_OVERLAY_H

#include "repair/job.h"
#include "repair/overlay.h"

/* For an overlay on which a state is opened: a share of the budget, on top of it. */
size_t cr_state_overlay_memory_bytes(const struct cr_config *config);
/* Whether opening the state would leave files that the version which wrote it may not know. */
bool cr_state_overlay_is_needed(struct cr_repair_job *job);
/* It shows the files of the state at their own paths. Free it also if the job has failed. */
struct cr_overlay *cr_state_overlay_new(struct cr_repair_job *job);
/* If the state was found damaged on the overlay, marks the node's own. NULL is allowed. */
void cr_state_overlay_keep_verdict(struct cr_repair_job *job, const struct cr_overlay *overlay);

#endif
