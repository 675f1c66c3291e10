/* SPDX-License-Identifier: Apache-2.0 */
/* state_sample.h: the state whose files are the seeds of state_open_fuzz. */
#ifndef CR_FUZZ_STATE_SAMPLE_H
#define CR_FUZZ_STATE_SAMPLE_H

#include "store/state/state_internal.h"

static const struct cr_hash sample_genesis_id = {{1}}, sample_state_key = {{2}};

/* Leaves the files of one execution and a clean stop. */
static inline void write_sample_state(const struct cr_files *io, const char *folder)
{
    const struct cr_hash *key = &sample_state_key, other = {{3}};
    const struct cr_state_options options = {
        .io = io, .file_bytes = 64 * 1024, .rows_bytes = 1024, .saved_bytes = UINT64_MAX};
    const struct cr_ledger_head next = {.index = 9};
    const struct cr_commit_row row = {.index = 9};
    struct cr_state_db *db;
    struct cr_ledger_head head;
    struct cr_store_failure failure;
    bool rebuilt;
    CR_ASSERT(cr_state_db_open_with(folder, &sample_genesis_id, &options, &db, &head, &rebuilt,
                                    &failure) == CR_OK);
    const struct cr_state *state = cr_state_db_writer(db);
    CR_ASSERT(cr_state_db_begin(db, &failure) == CR_OK);
    state->put(state->context, key, key->bytes, 20);
    state->put(state->context, &other, key->bytes, 3);
    state->expiry_put(state->context, 12, key);
    state->bucket_put(state->context, 5, &other);
    cr_state_db_put_commit(db, &row);
    CR_ASSERT(cr_state_db_end(db, &next, &failure) == CR_OK);
    cr_state_db_close(db);
}

#endif
