/* SPDX-License-Identifier: Apache-2.0 */
/* rescue.h: completes the history of a stopped node before its log and its state are parted. A
 * piece needs the transactions of the one and the results of the other (docs/spec/repairs.md). */
#ifndef CR_REPAIR_RESCUE_H
#define CR_REPAIR_RESCUE_H

#include "ledger/genesis.h"
#include "repair/job.h"

/* The caller has locked the data folder. Log and state may be damaged, and are only read. */
CR_MUST_CHECK enum cr_err cr_rescue_history(const struct cr_repair_job *job,
                                            const struct cr_genesis *genesis,
                                            struct cr_store_failure *failure);

#endif
