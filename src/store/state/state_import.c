/* SPDX-License-Identifier: Apache-2.0 */
/* state_import.c: takes over the entries of a snapshot, and derives from them what executions would
 * have written besides: expiries, and the results of recent transactions. */
#include "store/state/state_internal.h"

/* A client may still ask for this result. Entries of protocol 1 say only that the transaction was
 * executed. They give a placeholder, which counts only if the node has no row with the result. */
static void put_result(struct cr_state_db *db, const struct cr_entry_recent *recent)
{
    static const uint8_t executed = CR_RESULT_DUPLICATE;
    const bool known = recent->commit_index > 0;
    const struct cr_ledger_tx_result result = {
        .commit_index = recent->commit_index,
        .position = recent->position,
        .result = (enum cr_result)(known ? recent->result : executed),
        .ops_count = known ? recent->ops_count : 1,
        .ops = known ? recent->ops : &executed};
    const struct cr_row_key key = cr_row_key_hash(CR_ROWS_TXS, &recent->id);
    uint8_t bytes[CR_TX_ROW_BYTES_MAX];
    cr_state_put_row(db, &key, bytes, cr_row_encode_tx(&result, bytes));
}

/* ---- the snapshot of a peer ---- */

struct cr_hash cr_import_digest(struct cr_state_db *db, const struct cr_subtree_path *path)
{
    const struct cr_tree_view now = cr_tree_now(db->tree);
    return cr_tree_digest(&now, &path->key, path->depth);
}

static bool begin_batch(struct cr_state_db *db)
{
    cr_state_save_cancel(db);
    db->importing = true;
    return db->executing ||
           (db->failed.err == CR_OK && cr_state_db_begin(db, &db->failed) == CR_OK);
}

struct replacement {
    struct cr_state_db *db;
    const struct cr_subtree_path *path;
    const struct cr_subtree *subtree;
    bool is_there[CR_SUBTREE_ENTRIES_MAX];
};

static void keep_or_erase(void *context, uint64_t place, const struct cr_hash *digest)
{
    struct replacement *r = context;
    struct cr_state_db *db = r->db;
    for (uint32_t i = 0; i < r->subtree->entries_count; i++) {
        if (!cr_hash_equal(digest, &r->subtree->leaves[i])) continue;
        r->is_there[i] = true;
        return;
    }
    const enum cr_err err = cr_state_read_newest(db, place, digest);
    if (err == CR_ERR_UNAVAILABLE) cr_state_hinder(db, err);
    if (err != CR_OK) {
        cr_state_db_condemn(db);
        return;
    }
    const struct cr_hash key = db->read.key;
    if (cr_subtree_has(r->path, &key)) db->keeper.erase(db, &key);
}

void cr_import_subtree(struct cr_state_db *db, const struct cr_subtree_path *path,
                       const struct cr_subtree *subtree)
{
    struct replacement r = {.db = db, .path = path, .subtree = subtree};
    if (!begin_batch(db)) return;
    const struct cr_tree_view now = cr_tree_now(db->tree);
    cr_tree_scan(&now, &path->key, (uint32_t)cr_min(path->depth, 64), keep_or_erase, &r);
    for (uint32_t i = 0; i < subtree->entries_count; i++) {
        const struct cr_state_value *entry = &subtree->entries[i];
        struct cr_entry_recent recent;
        if (r.is_there[i]) continue;
        db->keeper.put(db, &subtree->keys[i], entry->bytes, entry->count);
        if (cr_entry_decode_recent(entry->bytes, entry->count, &recent) != CR_OK) continue;
        db->keeper.expiry_put(db, recent.valid_until_commit, &subtree->keys[i]);
        put_result(db, &recent);
    }
}

enum cr_err cr_import_flush(struct cr_state_db *db, struct cr_store_failure *failure)
{
    const struct cr_ledger_head head = db->head;
    if (db->executing) return cr_state_db_end(db, &head, failure);
    if (db->failed.err != CR_OK) *failure = db->failed;
    return db->failed.err;
}

enum cr_err cr_import_end(struct cr_state_db *db, const struct cr_ledger_head *head,
                          struct cr_store_failure *failure)
{
    CR_ASSERT(!db->executing && head->index > db->head.index);
    const struct cr_hash top = cr_tree_top(db->tree);
    if (!begin_batch(db)) return cr_import_flush(db, failure); /* a page may be damaged */
    CR_ASSERT(cr_hash_equal(&top, &head->state_root));
    enum cr_err err = cr_state_db_end(db, head, failure);
    if (err != CR_OK) return err;
    cr_expiries_drop(db->expiries, 0, head->index); /* no execution takes them */
    err = cr_state_save(db, failure);
    db->importing = err != CR_OK;
    return err;
}

/* ---- this node's own snapshots ---- */

enum { ROWS_AT_ONCE = 16 * 1024 }; /* an execution has its rows in memory */

/* The runs may have been deleted. If not, these rows change nothing (cr_row_weigh). */
static void put_result_of_entry(void *context, const struct cr_hash *key,
                                const struct cr_state_value *entry)
{
    struct cr_entry_recent recent;
    (void)key;
    if (cr_entry_decode_recent(entry->bytes, entry->count, &recent) == CR_OK)
        put_result(context, &recent);
}

enum cr_err cr_state_verify(struct cr_state_db *db, struct cr_store_failure *failure)
{
    const struct cr_ledger_head head = db->head;
    enum cr_err err = CR_OK;
    for (uint32_t bucket = 0; err == CR_OK && bucket < CR_BUCKETS;) {
        err = cr_state_db_begin(db, failure);
        if (err != CR_OK) return err;
        for (; bucket < CR_BUCKETS && db->new_rows_count < ROWS_AT_ONCE; bucket++)
            db->keeper.scan(db, bucket, put_result_of_entry, db);
        err = cr_state_db_end(db, &head, failure);
    }
    return err;
}
