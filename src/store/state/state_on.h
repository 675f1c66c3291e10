/* SPDX-License-Identifier: Apache-2.0 */
/* state_on.h: opens a state on any disk. */
#ifndef CR_STORE_STATE_STATE_ON_H
#define CR_STORE_STATE_STATE_ON_H

#include "store/state/state.h"

/* Like cr_state_db_open. */
CR_MUST_CHECK enum cr_err cr_state_db_open_on(const struct cr_files *io, const char *path,
                                              const struct cr_hash *genesis_id,
                                              struct cr_state_db **out, struct cr_ledger_head *head,
                                              bool *rebuilt, struct cr_store_failure *failure);

#endif
