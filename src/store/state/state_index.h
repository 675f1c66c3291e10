/* SPDX-License-Identifier: Apache-2.0 */
/* state_index.h: what the writer and the reader of a saved index share (docs/spec/state.md). */
#ifndef CR_STORE_STATE_STATE_INDEX_H
#define CR_STORE_STATE_STATE_INDEX_H

#include "ledger/tree/tree_save.h"
#include "store/state/state_internal.h"
#include "store/state/state_progress.h"

#define CR_INDEX_MAGIC "CRETOTRE"

enum {
    CR_INDEX_VERSION = 4,
    CR_INDEX_VERSION_WITHOUT_PAGES = 3,
    CR_INDEX_MAGIC_BYTES = sizeof CR_INDEX_MAGIC - 1,
    CR_INDEX_HEADER_BYTES = 128,
    CR_INDEX_END_BYTES = 8 + 8 + 8 + 4 + 4 + CR_BATCH_CHECK_BYTES + CR_HASH_BYTES,
    CR_INDEX_BUFFER_BYTES = 1024 * 1024,
    CR_INDEX_STEP_BYTES = 8 * CR_INDEX_BUFFER_BYTES, /* between two syncs of a large tree */
};

struct cr_index_end {
    uint64_t file_bytes, records_at, root, entries;
    struct cr_batch_point point;
};

/* Beyond this many bytes an index stays out of the page cache. */
static inline uint64_t cr_index_cached_bytes(const struct cr_state_db *db)
{
    return cr_max(2 * (uint64_t)db->options.file_bytes, CR_INDEX_BUFFER_BYTES);
}

static inline bool cr_index_is_about_pages(const struct cr_batch_record *record)
{
    return record->kind == CR_BATCH_ROW && record->key_bytes == 8 && record->value_bytes == 8;
}

/* Replaces the save of this commit, which is open, intact and without pages, by one with pages. */
CR_MUST_CHECK enum cr_err cr_index_convert(struct cr_state_db *db, uint64_t commit, int fd,
                                           const struct cr_index_end *end,
                                           struct cr_state_progress *progress,
                                           struct cr_store_failure *failure);
/* The reverse, for the save or snapshot of this name. */
CR_MUST_CHECK enum cr_err cr_index_flatten(struct cr_state_db *db, const char *name, int fd,
                                           const struct cr_index_end *end,
                                           struct cr_store_failure *failure);
/* That for all of them. It then deletes the pages. */
CR_MUST_CHECK enum cr_err cr_index_flatten_all(struct cr_state_db *db,
                                               struct cr_store_failure *failure);

#endif
