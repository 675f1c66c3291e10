/* SPDX-License-Identifier: Apache-2.0 */
/* index.h: versions of records, records by prefix and owner, transactions by account. The rows
 * name places in the log; the contents are there (docs/spec/rows.md).
 *
 * The index is derived from log and state. A thread adds each commit soon after its execution
 * (index_builder.c), so that only searches wait for it, and results of transactions do not. */
#ifndef CR_STORE_INDEX_INDEX_H
#define CR_STORE_INDEX_INDEX_H

#include "store/history/commit_walk.h"
#include "store/history/history.h"

struct cr_index;

struct cr_index_options {
    const struct cr_files *io;
    uint32_t memory_bytes;        /* of new rows, before they become a file */
    uint64_t budget_bytes;        /* of which it takes shares (store/budget.h); 0: no limit */
    struct cr_handover *handover; /* borrowed; NULL: all commits are read from the log */
    bool keeps_replaced;          /* the history is limited, so it copies what commits replace */
};

/* Opens or creates the folder `path`. `newest`: the last commit of the state. Later ones are added
 * again, since their places in the log may differ. A damaged index is deleted and rebuilt. */
CR_MUST_CHECK enum cr_err cr_index_open(const char *path, const struct cr_hash *genesis_id,
                                        const struct cr_index_options *options, uint64_t newest,
                                        struct cr_index **out, struct cr_store_failure *failure);
/* Before a recovery gives the numbers after `kept` to other commits: deletes all rows if any is of
 * such a commit. It reads the whole index. No builder may run. */
CR_MUST_CHECK enum cr_err cr_index_abandon(struct cr_index *index, uint64_t kept,
                                           struct cr_store_failure *failure);
/* Deletes an index that is not open. */
CR_MUST_CHECK enum cr_err cr_index_delete(const struct cr_files *io, const char *path,
                                          struct cr_store_failure *failure);
/* NULL is allowed. All searches and the builder must have ended. */
void cr_index_close(struct cr_index *index);

/* ---- the thread that adds commits ---- */

struct cr_index_builder;
/* NULL: it cannot start. */
struct cr_index_builder *cr_index_builder_start(struct cr_index *index, struct cr_history *history,
                                                struct cr_log *log, struct cr_state_db *db);
void cr_index_builder_stop(struct cr_index_builder *builder); /* NULL is allowed */
/* Tells the builder that commits were executed. */
void cr_index_wake(struct cr_index *index);

struct cr_index_stats {
    uint64_t newest; /* the last commit that was added */
    uint64_t bytes;  /* on the disk */
};
void cr_index_stats(struct cr_index *index, struct cr_index_stats *out);

/* ---- searches ----
 * A search moves forward only. CR_ERR_NOT_FOUND: nothing follows.
 * CR_ERR_CORRUPT: the index is damaged and will be rebuilt. */

struct cr_index_search;
/* Waits a moment until `commit` was added. CR_ERR_BUSY: it will take longer. */
CR_MUST_CHECK enum cr_err cr_index_begin(struct cr_index *index, uint64_t commit,
                                         struct cr_index_search **out);
/* Searches the commits up to the floor that the history still has, because they are before a gap.
 * *range is the newest unbroken range of them that begins with `commit` or before it. A version
 * from before that range may have been replaced in a gap. CR_ERR_NOT_FOUND: there is no range. */
CR_MUST_CHECK enum cr_err cr_index_begin_earlier(struct cr_index *index, uint64_t commit,
                                                 struct cr_commit_range *range,
                                                 struct cr_index_search **out);
void cr_index_end(struct cr_index_search *search); /* NULL is allowed */
/* The index has all commits after this one. It is above the floor of the history while that is
 * being fetched. */
uint64_t cr_index_floor(const struct cr_index_search *search);
/* Of the versions up to the floor, only the last one of each record is certain, and
 * not its place. If the index was made from the state, even that one may be missing when it was
 * replaced up to the commit that this returns. */
uint64_t cr_index_complete_from(const struct cr_index_search *search);

/* The last write of a record in a commit. */
struct cr_version {
    uint64_t commit; /* 0: there was no record with this key */
    bool deleted;
    struct cr_tx_place place;
    uint32_t operation; /* its number in the transaction, as in wire/applied.h */
    /* `place` and `operation` are those of the PUT or DELETE of this commit. It differs from
     * `commit` only after a GIVE. 0: pruned. */
    uint64_t value_commit;
    struct cr_hash given_to, given_by_tx; /* zeros unless the last write is a GIVE */
};

struct cr_index_key {
    uint32_t count;
    uint8_t bytes[CR_STATE_KEY_BYTES_MAX + 1]; /* room for the successor of a key */
};

/* The newest version up to commit `newest`. */
CR_MUST_CHECK enum cr_err cr_index_version(struct cr_index_search *search, const uint8_t *key,
                                           uint32_t key_bytes, uint64_t newest,
                                           struct cr_version *out);
/* Finds the first key from `key` on that was ever written (by `owner`, if that is not NULL), and
 * its newest version up to commit `newest`, or none if `owner` has given it away. It may pass over
 * keys without a record. Call it again with the successor of that key, and the same `owner` and
 * `newest`. */
CR_MUST_CHECK enum cr_err cr_index_next_record(struct cr_index_search *search,
                                               const struct cr_hash *owner,
                                               struct cr_index_key *key, uint64_t newest,
                                               struct cr_version *out);

struct cr_written_record {
    struct cr_record record;
    struct cr_hash writer; /* the account whose PUT has written the value; zero: not known */
};
/* The newest copy up to a version that a later commit has replaced, valid until the next call. Keys
 * must ascend, and the versions of one key descend. CR_ERR_NOT_FOUND: there is no copy. */
CR_MUST_CHECK enum cr_err cr_index_replaced(struct cr_index_search *search, const uint8_t *key,
                                            uint32_t key_bytes, uint64_t version,
                                            struct cr_written_record *out);
/* Advances `key` to the smallest greater key. */
void cr_index_key_succeed(struct cr_index_key *key);

struct cr_account_tx {
    struct cr_hash id;
    uint64_t commit;
    uint32_t position;
    enum cr_result result;
};
/* The newest transaction up to this place in the order that the account has signed or received. */
CR_MUST_CHECK enum cr_err cr_index_account_tx(struct cr_index_search *search,
                                              const struct cr_hash *account, uint64_t commit,
                                              uint32_t position, struct cr_account_tx *out);
/* Adds the accounts that have such a transaction. */
CR_MUST_CHECK enum cr_err cr_index_complete_account(struct cr_index_search *search,
                                                    struct cr_id_prefix *prefix);

#endif
