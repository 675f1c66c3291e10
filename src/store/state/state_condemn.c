/* SPDX-License-Identifier: Apache-2.0 */
/* state_condemn.c: marks the state as untrusted. The next start rebuilds it from the log. */
#include "store/state/state_internal.h"

void cr_state_db_condemn_in_crash(const struct cr_state_db *db)
{
    (void)cr_files_open(db->options.io, db->folder, CR_STATE_CONDEMNED, O_WRONLY | O_CREAT);
}

void cr_state_db_condemn(struct cr_state_db *db)
{
    if (!atomic_exchange_explicit(&db->condemned, true, memory_order_relaxed))
        cr_state_db_condemn_in_crash(db);
}

void cr_state_hinder(struct cr_state_db *db, enum cr_err err)
{
    if (atomic_exchange_explicit(&db->condemned, true, memory_order_relaxed)) return;
    if (err == CR_ERR_FULL)
        (void)cr_state_fail_memory(db, &db->hindered);
    else
        (void)cr_store_fail_errno(&db->hindered, "read files in", db->path);
}
