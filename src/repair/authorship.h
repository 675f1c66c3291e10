/* SPDX-License-Identifier: Apache-2.0 */
/* authorship.h: which recovery manifests this node has made. All other nodes take their state from
 * the author of a manifest, so the author must not give that state up. Failures stay in the job. */
#ifndef CR_REPAIR_AUTHORSHIP_H
#define CR_REPAIR_AUTHORSHIP_H

#include "repair/job.h"

/* `origin`: of the epoch that the manifest begins. */
void cr_authorship_add(struct cr_repair_job *job, const struct cr_hash *origin);
bool cr_authorship_has(struct cr_repair_job *job, const struct cr_hash *origin);

#endif
