/* SPDX-License-Identifier: Apache-2.0 */
/* state_internal.h: the insides of the state: entries in files (batch_files.h), found by a Merkle
 * tree (ledger/tree/tree.h) with pages in files (page_files.h); rows (rows.h); expiries. Internal
 * to store/. */
#ifndef CR_STORE_STATE_STATE_INTERNAL_H
#define CR_STORE_STATE_STATE_INTERNAL_H

#include <pthread.h>
#include <stdatomic.h>

#include "ledger/tree/tree_mend.h"
#include "store/rows/rows.h"
#include "store/state/batch_files.h"
#include "store/state/changes.h"
#include "store/state/expiries.h"
#include "store/state/fingerprint.h"
#include "store/state/hot_entries.h"
#include "store/state/page_files.h"
#include "store/state/past.h"
#include "store/state/snapshot.h"

/* ---- rows ---- */

enum cr_row_table {
    CR_ROWS_COMMITS = 1, /* by index, big-endian */
    CR_ROWS_TXS,         /* by id */
    CR_ROWS_VERTICES,    /* by digest */
    CR_ROWS_HEADS,       /* by index, big-endian */
    CR_ROWS_MOVEMENTS,   /* by the digest of the commit, and a position */
    CR_ROWS_TRACES,      /* by the id of the transaction, and a part */
};

enum {
    CR_HEAD_ROW_BYTES = 8 + 32 + 32 + 8 + 32 + 8 + 8 + (8 + 8 + 32 + 32 + 32 + 8),
    CR_HEAD_ROW_BYTES_MAX = CR_HEAD_ROW_BYTES + 32 + 32 + 8 + 32 * CR_TLOG_ROOTS_MAX,
    CR_POSITION_ROW_BYTES = 8 + 4 + 4,
    CR_VERTEX_ROW_BYTES = 8 + CR_POSITION_ROW_BYTES,
    CR_COMMIT_ROW_BYTES = 8 + 3 * 32 + 4 + 4 + 8 + 4 + CR_POSITION_ROW_BYTES,
    CR_COMMIT_ROW_BYTES_MAX = CR_COMMIT_ROW_BYTES + 1, /* with movements */
    CR_TX_ROW_HEAD_BYTES = 8 + 4 + 1 + 2 + 2,
    CR_TX_ROW_BYTES_MAX = CR_TX_ROW_HEAD_BYTES + CR_OPS_MAX,
    CR_TRACE_ROW_HEAD_BYTES = 8 + 2,
    CR_TRACE_PART_BYTES = 8192,
};

struct cr_row_key {
    uint8_t bytes[1 + CR_HASH_BYTES];
    uint32_t count;
};
struct cr_row_key cr_row_key_number(enum cr_row_table table, uint64_t number);
struct cr_row_key cr_row_key_hash(enum cr_row_table table, const struct cr_hash *hash);
struct cr_row_key cr_row_key_movements(const struct cr_hash *commit_digest, uint32_t position);
struct cr_row_key cr_row_key_trace(const struct cr_hash *tx_id, uint32_t offset);
enum cr_row_weight cr_row_weigh(const struct cr_batch_record *row);
cr_age_of_row cr_row_age;

/* Returns the length: CR_HEAD_ROW_BYTES, or more after a commit of protocol 2. */
uint32_t cr_row_encode_head(const struct cr_ledger_head *head,
                            uint8_t bytes[CR_HEAD_ROW_BYTES_MAX]);
size_t cr_row_encode_commit(const struct cr_commit_row *row,
                            uint8_t bytes[CR_COMMIT_ROW_BYTES_MAX]);
size_t cr_row_encode_tx(const struct cr_ledger_tx_result *result,
                        uint8_t bytes[CR_TX_ROW_BYTES_MAX]);
void cr_row_encode_vertex(uint64_t commit, const struct cr_log_position *position,
                          uint8_t bytes[CR_VERTEX_ROW_BYTES]);
/* False when the length is wrong. */
bool cr_row_decode_head(const struct cr_state_value *value, struct cr_ledger_head *out);
bool cr_row_decode_commit(const struct cr_state_value *value, struct cr_commit_row *out);
bool cr_row_decode_tx(const struct cr_state_value *value, struct cr_tx_row *out);
bool cr_row_decode_vertex(const struct cr_state_value *value, uint64_t *commit,
                          struct cr_log_position *out);
/* The format of version 0.1. */
bool cr_row_decode_position(const struct cr_state_value *value, struct cr_log_position *out);

/* ---- bucket digests of protocol 1 ---- */

/* A digest is valid from the execution that stored it (`since`) until an entry of the bucket
 * changes. */
struct cr_state_buckets {
    pthread_mutex_t lock;
    struct cr_hash digests[CR_BUCKETS];
    uint64_t since[CR_BUCKETS]; /* 0: there is none */
    /* Old values of the buckets that the current execution has changed. */
    struct cr_bucket_set changed;
    struct cr_hash digests_before[CR_BUCKETS];
    uint64_t since_before[CR_BUCKETS];
};

/* The least key of a bucket. */
static inline struct cr_hash cr_state_bucket_first(uint32_t bucket)
{
    const uint32_t bits = bucket << (16 - CR_BUCKETS_LOG2);
    return (struct cr_hash){{(uint8_t)(bits >> 8), (uint8_t)bits}};
}

/* ---- space ---- */

enum { CR_STATE_FILES_MAX = 1 << 16 };

/* A live entry that compaction has written again. */
struct cr_state_move {
    struct cr_tree_leaf *leaf;
    uint64_t place;
};

/* The arrays are indexed by file number modulo CR_STATE_FILES_MAX. */
struct cr_state_space {
    uint64_t live_total, live[CR_STATE_FILES_MAX]; /* bytes of the newest versions of entries */
    uint64_t changed[CR_STATE_FILES_MAX];          /* last execution to change it */
    bool skipped[CR_STATE_FILES_MAX];              /* compaction has been through it */
    /* Records that are known to be dead, so that compaction need not look them up: a bit for each
     * 32 bytes of the file, which no two entries share. NULL: none is known. Owned. */
    uint8_t *dead[CR_STATE_FILES_MAX];
    uint64_t dead_bytes_left; /* for more of them */
    /* Changes made by the current execution. */
    int64_t delta[CR_STATE_FILES_MAX];
    bool touched[CR_STATE_FILES_MAX];
    uint32_t touched_slots[CR_STATE_FILES_MAX], touched_count;
    struct cr_batch_cursor cursor; /* in the file that is compacted */
    bool compacting;
};

struct cr_state_pages {
    struct cr_page_files *files;
    struct cr_hash cursor; /* leads to the page that has left last */
    /* By executions: in all, before this one, and before the live ones were last counted. */
    uint64_t written_bytes, written_before, written_counted;
    _Atomic uint64_t read_bytes; /* relaxed */
    uint64_t read_before;
    uint64_t joined_at;             /* bytes read and written when free memory was last joined */
    struct cr_page_file_set sparse; /* their pages move */
    uint64_t slice, slices_left;    /* of the tree, to be searched for those pages */
    uint32_t slice_bits;
    bool may_remove; /* a save has ended since files were last deleted */
};

/* ---- the state ---- */

/* An entry as it was read. */
struct cr_state_entry {
    uint64_t place;  /* 0: none was read */
    bool is_checked; /* its digest matches the tree */
    struct cr_hash key;
    struct cr_state_value value; /* in `buffer` */
    uint8_t buffer[CR_BATCH_RECORD_BYTES_MAX];
};

enum { CR_STATE_SCANNED = 16 }; /* entries that are compared with their digests together */

/* Memory for a scan. It belongs to the reader, because a scan must not fail for lack of memory: the
 * state root would be wrong. */
struct cr_state_scan {
    const struct cr_state_db *db;
    cr_state_each *each;
    void *each_context;
    enum cr_err err; /* the first error */
    uint32_t count;
    struct cr_tree_change replayed[CR_STATE_SCANNED];
    struct cr_hash wanted[CR_STATE_SCANNED];
    uint64_t places[CR_STATE_SCANNED];
    struct cr_hash pairs[CR_STATE_SCANNED][2]; /* parts of a leaf: key, digest of the value */
    struct cr_state_value values[CR_STATE_SCANNED];
    /* Without the padding all of them would begin in the same set of the cache. */
    uint8_t buffers[CR_STATE_SCANNED][CR_BATCH_RECORD_BYTES_MAX + 256];
};

struct cr_state_options {
    const struct cr_files *io;
    uint32_t file_bytes;   /* of the files with entries */
    uint32_t rows_bytes;   /* in memory */
    uint64_t saved_bytes;  /* written between two saves */
    uint32_t files_max;    /* limit on the span of file numbers; 0: the default */
    uint64_t tree_bytes;   /* 0: as many as the system allows */
    uint64_t budget_bytes; /* for loaded pages; 0: no limit; 1: none stays loaded */
    bool sets_aside;       /* before a state is replaced (aside.h) */
    bool no_threads;       /* a simulation calls cr_rows_work and cr_state_save_work instead */
    struct cr_hash secret; /* for fingerprints, unless the folder has one */
};

struct cr_state_memory {
    uint8_t *base;
    uint64_t bytes, head_bytes; /* in all; before the nodes */
    uint64_t writable[2];       /* at the beginning and at the end */
};

struct cr_state_saved {
    uint64_t execution; /* 0: there is no such save, or it is not known */
    uint64_t commit;    /* its name */
    uint32_t file;      /* in which the executions after the save begin */
    struct cr_page_file_set page_files;
    uint64_t page_clock; /* when it began */
};

struct cr_snapshot {
    struct cr_ledger_head head;
    uint64_t root; /* of the tree in its file */
    struct cr_batch_point point;
    uint32_t newest_run;                   /* of the rows at that time */
    uint8_t needs[CR_STATE_FILES_MAX / 8]; /* a bit for each file of entries, by its slot */
    struct cr_page_file_set page_files;
};

struct cr_snapshots {
    uint64_t genesis_ms, period_ms; /* period 0: none are taken */
    bool time_stands;               /* the agreed time has not advanced during the last epoch */
    /* The writer changes these under `publishing`. */
    uint32_t count;
    struct cr_snapshot items[CR_SNAPSHOTS]; /* the newest first */
    _Atomic uint64_t reading;               /* commit of the snapshot that a peer reads; 0: none */
    _Atomic uint64_t searched;              /* the same for cr_snapshot_reader_open */
    /* Requests of peers for a new snapshot. They also change under `publishing`. */
    _Atomic uint64_t requested_epoch;  /* in which the open request was made; 0: there is none */
    _Atomic uint64_t older_read_epoch; /* in which a peer has last read the older snapshot */
    uint64_t granted_day;
    uint8_t granted[CR_VALIDATORS_MAX]; /* to each seat on that day */
};

static inline bool cr_snapshot_is_replaced(const struct cr_snapshots *snapshots, uint64_t commit)
{
    for (uint32_t i = 0; i < snapshots->count; i++)
        if (snapshots->items[i].head.index == commit) return false;
    return commit != 0;
}

/* Whether a snapshot that was just replaced is being read. Its files are not known. */
static inline bool cr_snapshots_reads_replaced(const struct cr_snapshots *snapshots)
{
    return cr_snapshot_is_replaced(snapshots, atomic_load(&snapshots->reading)) ||
           cr_snapshot_is_replaced(snapshots, atomic_load(&snapshots->searched));
}

/* The commit number in the batches of an import. Replay never applies them: they take effect only
 * through a save. */
#define CR_STATE_IMPORTED UINT64_MAX

/* The past keeps the head like an entry that each commit replaces. No hash gives its key. */
#define CR_STATE_HEAD_KEY (&(const struct cr_hash){{0}})

struct cr_state_db {
    struct cr_state_options options;
    char *path;
    int folder; /* holds the lock */
    struct cr_hash genesis_id;
    struct cr_batch_files *files;
    struct cr_rows *rows;
    struct cr_expiries *expiries;
    struct cr_state_buckets buckets;
    struct cr_tree *tree;
    struct cr_state_memory memory;
    struct cr_state_pages pages; /* the writer's, except for the files */
    struct cr_past past;
    struct cr_state_mender *mender;
    _Atomic uint64_t damaged_runs; /* how often a read has met one */
    _Atomic bool wants_save, wants_snapshot;
    _Atomic bool condemned; /* relaxed: it orders no other data */
    _Atomic uint32_t readers;

    pthread_mutex_t publishing; /* protects the next four members and the tree */
    struct cr_ledger_head head;
    bool has_head; /* something was executed: the genesis at least */
    uint64_t executions;
    struct cr_batch_point point; /* behind these */
    struct cr_snapshots snapshots;

    /* Owned by the writer. */
    bool executing, importing;
    bool rows_dropped;                /* a snapshot is being loaded without the rows of its past */
    struct cr_store_failure hindered; /* the environment has made this process's view of it wrong */
    struct cr_state_aside aside;
    struct cr_save_failures save_failures;
    struct cr_state keeper;
    struct cr_changes changes;
    struct cr_hot_entries hot;
    struct cr_ledger_head marked; /* after the last commit of the execution so far */
    struct {
        const uint32_t *items; /* of `changes` */
        struct cr_undo *undos; /* one for each; NULL: none are kept */
    } applying;
    struct cr_fingerprints fingerprints;
    struct cr_batch_record *new_rows; /* of the execution; their bytes are in `row_room` */
    struct cr_changes row_room;       /* it has no items, and lasts longer than `changes` */
    uint32_t new_rows_count, new_rows_max;
    struct cr_store_failure failed; /* since begin */
    struct cr_state_entry read;
    struct cr_state_scan scan;
    struct cr_state_space space;
    struct cr_state_team *team;  /* NULL: the writer works alone */
    struct cr_state_move *moves; /* of the execution */
    uint32_t moves_count, moves_max;
    struct cr_state_saved saved[2]; /* the newest first */
    uint64_t unsaved_bytes;         /* written since the newest save */
    uint64_t early_bytes; /* by which the next save comes earlier, unless it is staggered already */
    bool is_staggered;
    uint64_t rows_commit, rows_txs; /* of the head when rows were last due to be written */
    struct cr_state_saver *saver;   /* NULL: no save is under way */
    _Atomic bool saving_tree;       /* that save still reads the tree */
    /* Relaxed: statistics. */
    _Atomic uint64_t slow_reads, cold_until; /* state_fetcher.h; the latter is an execution */
    _Atomic uint64_t index_bytes;            /* of the newest save */
    _Atomic uint64_t saving_bytes;           /* that the save under way has written */
    _Atomic uint64_t saving_page_bytes;
};

CR_MUST_CHECK enum cr_err cr_state_db_open_with(const char *path, const struct cr_hash *genesis_id,
                                                const struct cr_state_options *options,
                                                struct cr_state_db **out,
                                                struct cr_ledger_head *head, bool *rebuilt,
                                                struct cr_store_failure *failure);

#define CR_STATE_CONDEMNED "condemned" /* this file marks the state as untrusted */
#define CR_STATE_SAVING    "saving"    /* a save that is not complete */

enum { CR_STATE_COLD_EXECUTIONS = 256 };

/* The writer or its team has read a page, or has missed the page cache. */
static inline void cr_state_count_slow_read(struct cr_state_db *state, bool is_miss)
{
    const uint64_t until = state->executions + CR_STATE_COLD_EXECUTIONS;
    atomic_fetch_add_explicit(&state->slow_reads, 1, memory_order_relaxed);
    if (is_miss) atomic_store_explicit(&state->cold_until, until, memory_order_relaxed);
}

void cr_state_writer_init(struct cr_state_db *db);

/* Reads an entry without checking it. CR_ERR_BUSY: it would have to wait for the disk. */
CR_MUST_CHECK enum cr_err cr_state_read_record(const struct cr_state_db *db, uint64_t place,
                                               bool may_wait, struct cr_state_entry *entry);
/* Reads an entry, unless `entry` has it already, and compares it with `digest` from the tree. A
 * digest of zeros is unknown. It repairs the entry if it can. */
CR_MUST_CHECK enum cr_err cr_state_read(const struct cr_state_db *db, uint64_t place,
                                        const struct cr_hash *digest, struct cr_state_entry *entry);

/* Like cr_state_read, for the writer: reads into db->read and also sees the current execution. */
CR_MUST_CHECK enum cr_err cr_state_read_newest(struct cr_state_db *db, uint64_t place,
                                               const struct cr_hash *digest);

/* The writer cannot go on, although the files are intact: like cr_state_db_condemn, but only until
 * the next start. `err`: CR_ERR_FULL, or CR_ERR_UNAVAILABLE with errno. */
void cr_state_hinder(struct cr_state_db *db, enum cr_err err);

/* ---- state_apply.c ---- */

struct cr_tree_source cr_state_tree_source(struct cr_state_db *db);
/* Adds the entries that have changed since the last call to the batch and to the tree. */
void cr_state_apply(struct cr_state_db *db);

/* ---- state_memory.c ---- */

CR_MUST_CHECK bool cr_state_make_tree(struct cr_state_db *db, const struct cr_tree_source *source);
/* Before the tree gets up to 64 changes, and `more` bytes of nodes. False: it is full. */
CR_MUST_CHECK bool cr_state_make_room(struct cr_state_db *db, uint64_t more);
/* The same for the writer. False: db->failed has this or an earlier failure. */
CR_MUST_CHECK bool cr_state_may_change(struct cr_state_db *db, uint64_t more);
void cr_state_free_tree(struct cr_state_db *db);
enum cr_err cr_state_fail_memory(const struct cr_state_db *db, struct cr_store_failure *failure);

/* ---- state_pages.c: for the writer. Failures go to db->failed, or condemn the state ---- */

uint64_t cr_state_budget(const struct cr_state_db *db);
bool cr_state_is_over_budget(const struct cr_state_db *db);
/* For its sources, also on the threads of its team. */
bool cr_state_read_page(struct cr_state_db *db, uint64_t place, const struct cr_hash *digest,
                        bool may_wait, struct cr_tree_page *out);
/* Like cr_tree_find. It loads the page if there is room, and unloads none, so a scan may call
 * it. */
uint64_t cr_state_find(struct cr_state_db *db, const struct cr_hash *key, struct cr_hash *digest);
/* Like cr_tree_match. The disk gets the requests for all pages before the first is waited for.
 * `keeps`: they stay loaded beyond the budget, so that the leaves are valid. */
CR_MUST_CHECK enum cr_err cr_state_match(struct cr_state_db *db, const struct cr_hash *keys,
                                         uint32_t count, struct cr_tree_match *matches, bool keeps);
/* The same for one key, without waiting. False: its page is not at hand. */
bool cr_state_try_match(struct cr_state_db *db, const struct cr_hash *key,
                        struct cr_tree_match *match);
bool cr_state_unload(struct cr_state_db *db, const struct cr_hash *key);
/* After this key was used: unloads its page if the budget demands it. */
void cr_state_release_page(struct cr_state_db *db, const struct cr_hash *key);
/* At the end of an execution: makes room for the next one. */
void cr_state_trim_pages(struct cr_state_db *db);

/* ---- state_page_space.c ---- */

/* db->saved[0] is a new save with these pages, which began at this time of their clock. */
void cr_state_plan_pages(struct cr_state_db *db, const struct cr_page_use *use, uint64_t clock);
/* Moves about as many bytes as the execution has written in pages. */
void cr_state_compact_pages(struct cr_state_db *db);
void cr_state_remove_page_files(struct cr_state_db *db);
/* Then a save is due: it frees the old ones, and spares a start from writing as many again. */
bool cr_state_has_many_new_pages(const struct cr_state_db *db);
/* During a replay, which has no saves and no readers: frees old pages that it has written. */
void cr_state_tidy_pages(struct cr_state_db *db);

/* ---- state_scan.c ---- */

/* Calls `each` for the entries of a bucket, ascending. An error is damage. */
CR_MUST_CHECK enum cr_err cr_state_scan_bucket(struct cr_state_scan *scan,
                                               const struct cr_state_db *db,
                                               const struct cr_tree_view *view, uint32_t bucket,
                                               cr_state_each *each, void *each_context);

/* Reads the entries of up to CR_STATE_FETCHED_MAX keys together, checks them, and adds them to
 * `kept`: under the digest of its leaf, each has its key and then its value. It leaves out what it
 * cannot read. */
enum { CR_STATE_FETCHED_MAX = 5 * CR_TX_MANY };
void cr_state_fetch(struct cr_state_scan *scan, const struct cr_state_db *db,
                    const struct cr_tree_view *view, const struct cr_hash *keys, uint32_t count,
                    struct cr_changes *kept);

/* Adds these entries to db->changes (read_ahead of ledger/state.h). CR_ERR_FULL: out of memory. */
CR_MUST_CHECK enum cr_err cr_state_read_ahead(struct cr_state_db *db, const struct cr_hash *keys,
                                              uint32_t count,
                                              const struct cr_state_beginning *beginning,
                                              bool *known);

/* `fetch` and `try_fetch` of ledger/fetcher.h. They leave out an entry that they cannot read: its
 * own read reports that. */
void cr_state_read_guesses(struct cr_state_db *db, const struct cr_hash *keys, uint32_t count);
bool cr_state_try_guess(struct cr_state_db *db, const struct cr_hash *key);

/* Compares the records that have a match with its digest. One that is repaired in its file loses
 * its match. An error is damage. */
CR_MUST_CHECK enum cr_err cr_state_check_records(struct cr_state_db *db,
                                                 const struct cr_batch_record *records,
                                                 struct cr_tree_match *matches, uint32_t count);

/* At a start: collects entries and erasures of the files, and puts them into the tree. */
void cr_state_replay_add(struct cr_state_db *db, uint64_t place,
                         const struct cr_batch_record *record);
void cr_state_replay_flush(struct cr_state_db *db);

/* ---- mend.c. Any thread may repair ---- */

struct cr_state_mender *cr_mender_new(struct cr_state_db *db);  /* NULL: out of memory */
void cr_mender_free(struct cr_state_mender *mender);            /* NULL is allowed */
uint64_t cr_mender_count(const struct cr_state_mender *mender); /* of its repairs */
/* After a read with the result `err`. True: that was damage, and the entry can be read now. */
bool cr_state_mend_entry(const struct cr_state_db *db, enum cr_err err, uint64_t place,
                         const struct cr_hash *digest);
/* Like cr_page_files_read, and it repairs the page if it can. */
CR_MUST_CHECK enum cr_err cr_state_read_stored_page(const struct cr_state_db *db, uint64_t place,
                                                    const struct cr_hash *digest, bool may_wait,
                                                    struct cr_tree_page *out);
/* Writes the answer about a part that has these leaves. False: there is none. */
bool cr_mend_answer(const struct cr_state_db *db, const struct cr_tree_part *part,
                    const struct cr_tree_leaf *leaves, uint32_t count, struct cr_writer *out);
/* Reads stored pages without repairing them. */
struct cr_tree_source cr_mend_sound_pages(struct cr_state_db *db);

/* ---- the writer ---- */

/* Adds a row. Readers find it after the end of the execution. */
void cr_state_put_row(struct cr_state_db *db, const struct cr_row_key *key, const uint8_t *bytes,
                      size_t count);

/* ---- state_convert.c: files of version 0.1 ---- */

uint64_t cr_state_old_checksum(uint32_t table, struct cr_state_value key,
                               struct cr_state_value value);
/* Imports the old files into an empty state and deletes them. CR_ERR_CORRUPT: they are not
 * trusted. */
CR_MUST_CHECK enum cr_err cr_state_convert(struct cr_state_db *db,
                                           struct cr_store_failure *failure);

/* ---- state_live.c, state_space.c ---- */

/* Counts a new version of an entry as live and the old one as dead. Place 0: none. */
void cr_state_space_replace(struct cr_state_db *db, uint64_t old_place, uint64_t new_place);
/* Prepares the replacement of the entry at this place. */
void cr_state_space_prefetch(const struct cr_state_space *space, uint64_t place);
void cr_state_space_end(struct cr_state_db *db, bool keep);
/* False: the record is live, or it died before this start. */
bool cr_state_is_known_dead(const struct cr_state_space *space, uint64_t place);
void cr_state_forget_dead(struct cr_state_space *space, uint32_t slot);
/* If too much space is dead, adds copies of old live entries to the execution. Call it after the
 * last change of the tree. */
CR_MUST_CHECK enum cr_err cr_state_compact(struct cr_state_db *db);
/* Points the tree at these copies, once they are written. */
void cr_state_use_copies(struct cr_state_db *db);
void cr_state_remove_files(struct cr_state_db *db);

/* ---- state_index.c: the index as a file ---- */

/* Loads the state from its files, up to commit `newest`. */
CR_MUST_CHECK enum cr_err cr_state_load(struct cr_state_db *db, uint64_t newest,
                                        struct cr_store_failure *failure);
/* Checks the hash of an open index, and describes it. Errors as for cr_state_check_save. */
CR_MUST_CHECK enum cr_err cr_state_index_check(const struct cr_files *io, int fd,
                                               const struct cr_hash *genesis_id,
                                               struct cr_snapshot *out);
/* Reads all of a snapshot but its tree. CR_ERR_CORRUPT: it is damaged. */
CR_MUST_CHECK enum cr_err cr_state_index_describe(const struct cr_state_db *db, uint64_t commit,
                                                  struct cr_snapshot *out,
                                                  struct cr_store_failure *failure);

/* ---- state_names.c: saved indexes in the folder; a snapshot is a hard link to one ---- */

#define CR_STATE_SAVE     ".tree"
#define CR_STATE_SNAPSHOT ".snapshot"

/* Whether no state has a file of this name. Such a file is never deleted. */
bool cr_state_is_foreign(const char *name);
CR_MUST_CHECK enum cr_err cr_state_has_file(const struct cr_state_db *db, const char *name,
                                            bool *out, struct cr_store_failure *failure);

struct cr_save_name {
    char text[16 + sizeof CR_STATE_SNAPSHOT];
};
struct cr_save_name cr_save_name(uint64_t commit, const char *kind);

struct cr_saves {
    const char *kind;
    uint64_t commits[16]; /* the newest first */
    uint32_t count;
};
CR_MUST_CHECK enum cr_err cr_saves_list(const struct cr_state_db *db, const char *kind,
                                        struct cr_saves *out, struct cr_store_failure *failure);
/* Deletes all but the newest `kept`. If that fails, the next call does it. */
void cr_saves_retire(const struct cr_state_db *db, const char *kind, uint32_t kept);
/* Durably deletes the saves at positions [first, end). */
CR_MUST_CHECK enum cr_err cr_saves_delete(const struct cr_state_db *db,
                                          const struct cr_saves *saves, uint32_t first,
                                          uint32_t end, struct cr_store_failure *failure);
/* Durably hard-links a saved index under the suffix `to`. False: errno says why. */
CR_MUST_CHECK bool cr_save_link(const struct cr_state_db *db, uint64_t commit, const char *from,
                                const char *to);

/* ---- snapshot.c ---- */

/* After cr_state_load. Deletes snapshots that are damaged, or newer than the state. */
CR_MUST_CHECK enum cr_err cr_snapshots_load(struct cr_state_db *db,
                                            struct cr_store_failure *failure);
bool cr_snapshot_is_due(const struct cr_state_db *db);
/* Makes the save of this commit a snapshot, and deletes the oldest one. From any thread. */
CR_MUST_CHECK enum cr_err cr_snapshot_make(const struct cr_state_db *db, uint64_t commit,
                                           struct cr_snapshot *out,
                                           struct cr_store_failure *failure);
/* cr_mend_answer from any snapshot. `leaves` is scratch memory. */
bool cr_snapshots_serve_part(struct cr_state_db *db, const struct cr_tree_part *part,
                             struct cr_tree_leaf *leaves, struct cr_writer *out);
void cr_snapshots_add(struct cr_state_db *db, const struct cr_snapshot *snapshot);

/* ---- state_import.c ---- */

/* Compares all entries with their digests, and puts the results of recent transactions again. */
CR_MUST_CHECK enum cr_err cr_state_verify(struct cr_state_db *db, struct cr_store_failure *failure);

/* ---- state_save.c: when and how it is saved; between two executions ---- */

/* Ends a save that is done, deletes the files that nothing needs any more, and begins a save if it
 * is time. One that fails is tried again later. */
void cr_state_save_now_and_then(struct cr_state_db *db);
/* With `no_threads`: writes the save that is under way, if there is one. */
void cr_state_save_work(struct cr_state_db *db);
/* Saves the current state, and waits. */
CR_MUST_CHECK enum cr_err cr_state_save(struct cr_state_db *db, struct cr_store_failure *failure);
void cr_state_save_cancel(struct cr_state_db *db); /* waits for a save that is under way */

/* What a save writes, as it was between two executions. */
struct cr_state_capture {
    struct cr_tree_view view;
    uint64_t entries, execution, page_clock;
    struct cr_ledger_head head;
    struct cr_batch_point point;
    uint32_t first_file, first_unsynced;
    struct cr_hash digests[CR_BUCKETS];
    struct cr_bucket_set has_digest;
    uint64_t live[CR_STATE_FILES_MAX];
};

/* A save has two steps, so that it holds its state of the tree only during the first one. */
struct cr_index_file;
/* Writes the tree, and counts its pages in `use`, which it borrows. NULL: `failure` says why. */
struct cr_index_file *cr_state_index_begin(struct cr_state_db *db,
                                           const struct cr_state_capture *capture,
                                           struct cr_page_use *use,
                                           struct cr_store_failure *failure);
/* Writes the rest, and makes the file durable under its name. */
CR_MUST_CHECK enum cr_err cr_state_index_end(struct cr_state_db *db,
                                             const struct cr_state_capture *capture,
                                             struct cr_index_file *file,
                                             struct cr_store_failure *failure);
void cr_state_index_close(struct cr_index_file *file); /* NULL is allowed */

#endif
