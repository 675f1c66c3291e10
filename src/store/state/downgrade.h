/* SPDX-License-Identifier: Apache-2.0 */
/* downgrade.h: gives a state the format of version 0.4.0 (docs/spec/pages.md#converting). */
#ifndef CR_STORE_STATE_DOWNGRADE_H
#define CR_STORE_STATE_DOWNGRADE_H

#include "store/state/state.h"

/* Rewrites all saves and snapshots without pages, and deletes the pages. Afterwards `db` can only
 * be closed. This program can open the state again, also after a failure or a crash. */
CR_MUST_CHECK enum cr_err cr_state_db_downgrade(struct cr_state_db *db,
                                                struct cr_store_failure *failure);

#endif
