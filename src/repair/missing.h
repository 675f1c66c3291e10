/* SPDX-License-Identifier: Apache-2.0 */
/* missing.h: finds what a stopped node should have and does not (docs/spec/repairs.md).
 *
 * A healthy node may still be fetching something. So a thing counts as lost only if other files
 * prove that the node has had it. Failures stay in the job. */
#ifndef CR_REPAIR_MISSING_H
#define CR_REPAIR_MISSING_H

#include "repair/stopped.h"

struct cr_missing {
    const char *file, *problem, *remedy; /* valid during the call */
    bool is_lost;
};

typedef void cr_missing_each(void *context, const struct cr_missing *missing);
void cr_missing_find(struct cr_repair_job *job, const struct cr_hash *genesis_id,
                     const struct cr_stopped *stopped, cr_missing_each *each, void *context);

#endif
