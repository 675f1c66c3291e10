/* SPDX-License-Identifier: Apache-2.0 */
/* last_copy.h: files that were set aside may go only when the node has others in their place. */
#ifndef CR_REPAIR_LAST_COPY_H
#define CR_REPAIR_LAST_COPY_H

#include "ledger/genesis.h"
#include "repair/aside.h"

/* Fails the job with CR_ERR_EXISTS if this repair may have the last copy of something. */
void cr_last_copy_check(struct cr_repair_job *job, const struct cr_genesis *genesis,
                        const json_t *record);

#endif
