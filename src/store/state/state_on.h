/* SPDX-License-Identifier: Apache-2.0 */
/* state_on.h: opens a state on any disk. */
#ifndef CR_STORE_STATE_STATE_ON_H
#define CR_STORE_STATE_STATE_ON_H

#include "store/state/state.h"

/* The budget for loaded pages that a value of storage.memory_bytes gives: that value, or for 0 a
 * quarter of the machine. Other buffers of the store take their sizes from it. */
uint64_t cr_state_memory_budget(uint64_t memory_bytes);

struct cr_state_machine {
    const struct cr_files *io;
    uint64_t memory_bytes; /* that setting */
};

/* Like cr_state_db_open, which has the disk of the system and the default budget. */
CR_MUST_CHECK enum cr_err cr_state_db_open_on(struct cr_state_machine machine, const char *path,
                                              const struct cr_hash *genesis_id,
                                              struct cr_state_db **out, struct cr_ledger_head *head,
                                              bool *rebuilt, struct cr_store_failure *failure);

#endif
