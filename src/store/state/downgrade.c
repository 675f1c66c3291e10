/* SPDX-License-Identifier: Apache-2.0 */
#include "store/state/downgrade.h"

#include "store/state/state_index.h"

enum cr_err cr_state_db_downgrade(struct cr_state_db *db, struct cr_store_failure *failure)
{
    const enum cr_err err = cr_state_save(db, failure);
    atomic_store(&db->condemned, true); /* only in memory: closing must not save pages again */
    return err == CR_OK ? cr_index_flatten_all(db, failure) : err;
}
