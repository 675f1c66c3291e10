/* SPDX-License-Identifier: Apache-2.0 */
/* history_internal.h: the list of pieces, for the files that fill and check it. */
#ifndef CR_STORE_HISTORY_HISTORY_INTERNAL_H
#define CR_STORE_HISTORY_HISTORY_INTERNAL_H

#include <pthread.h>

#include "store/history/history.h"
#include "store/rows/rows.h"

enum cr_piece_health {
    CR_PIECE_INTACT,
    CR_PIECE_DAMAGED, /* its other blocks are still read */
    CR_PIECE_FOREIGN, /* later commits do not continue it; nothing of it is read */
};

struct cr_piece_entry {
    struct cr_commit_range range;
    uint64_t bytes;
    uint64_t file;      /* identity, so that news about a replaced file is ignored */
    uint64_t floor;     /* no commit is missing between that one and this piece's last */
    uint64_t ids_floor; /* the same for the rows of ids */
    enum cr_piece_health health;
    bool has_ids;
    bool was_ahead;  /* of the state at the start, so it is checked as soon as the state has it */
    bool is_checked; /* damage may have kept it from getting all its ids */
    bool is_unconfirmed; /* too few providers have sent its signatures and movements */
    bool is_fetched; /* since the start; peers have vouched for it, so its check needs no anchor */
    uint64_t replaced_us; /* when it was made of other pieces; 0: not since the start */
};

struct cr_history {
    struct cr_history_options options;
    const struct cr_genesis *genesis;
    struct cr_log *log;
    struct cr_piece_folder folder;
    char *path, *ids_path;
    uint64_t next_turn;             /* of scrubbing */
    uint64_t merged;                /* up to this commit there is nothing to merge */
    struct cr_commit_range *hidden; /* pieces that others contained at the start */
    size_t hidden_count;
    bool has_new_marks; /* of merged or fetched pieces, which are not in a file of `ids` yet */

    pthread_mutex_t ids_lock; /* before `lock`. Only the thread of upkeep changes `ids` */
    struct cr_rows *ids;      /* NULL: they could not be opened again */
    bool ids_are_damaged;

    pthread_mutex_t lock;           /* protects the members below; never held for the disk */
    struct cr_piece_entry *entries; /* ascending. They may overlap, but none contains another */
    size_t count, count_max;
    uint64_t bytes, ids_bytes, damaged;
    uint64_t unreadable; /* up to this commit the log is damaged, so only peers can fill gaps */
    uint64_t forgotten;  /* up to this commit pieces were deleted on purpose */
    struct cr_history_limits limits;
    bool has_limits, is_settled, awaits_peers;
};

/* Fills the list from the folder. */
CR_MUST_CHECK enum cr_err cr_history_list(struct cr_history *history,
                                          struct cr_store_failure *failure);
/* With the lock: the first entry that ends at this commit or later; `count`: none. */
size_t cr_history_place(const struct cr_history *history, uint64_t commit);
/* With the lock, after any change of the entries. */
void cr_history_recount(struct cr_history *history);
bool cr_history_find(struct cr_history *history, uint64_t commit, struct cr_piece_entry *out);
/* With the lock. NULL: the file was deleted or replaced meanwhile. */
struct cr_piece_entry *cr_history_entry_of(struct cr_history *history,
                                           const struct cr_piece_entry *copy);
/* Marks the piece for repair if `err` is about its bytes, and then returns CR_ERR_CORRUPT. Other
 * errors are returned as they are. */
enum cr_err cr_history_blame(struct cr_history *history, const struct cr_piece_entry *copy,
                             enum cr_err err);
/* Renames the file. It may be the last copy of a branch that the members have abandoned. */
CR_MUST_CHECK bool cr_history_set_aside(struct cr_history *history,
                                        const struct cr_piece_entry *entry);
/* Finishes a piece, and lists it. `source` is one of these, or the mark of an unconfirmed piece. */
enum { CR_FROM_LOG = CR_PIECE_RELAYED + 1, CR_FROM_PEERS };
CR_MUST_CHECK enum cr_err cr_history_add(struct cr_history *history, struct cr_piece_writer *writer,
                                         uint32_t source, struct cr_store_failure *failure);

/* Lists a piece in place of the one that ends with it, and of all that it contains. Sets the
 * members that describe its file. */
CR_MUST_CHECK enum cr_err cr_history_list_instead(struct cr_history *history,
                                                  struct cr_piece_entry *entry,
                                                  struct cr_store_failure *failure);
/* The first commit from this one on for which cr_history_has holds. */
uint64_t cr_history_next(struct cr_history *history, uint64_t commit);

/* Commits that no intact piece has. */
struct cr_gap {
    struct cr_commit_range range;
    bool is_repair; /* one piece with exactly this range must fill it */
};
/* The oldest gap that the log can fill. After the last piece is one without an end. */
struct cr_gap cr_history_gap_in_log(struct cr_history *history);
/* The newest gap before commit `before` that only peers can fill. */
bool cr_history_gap_for_peers(struct cr_history *history, uint64_t before, struct cr_gap *out);

/* ---- history_read.c ---- */

/* Opens the piece of a commit, unless the cursor has it open. */
CR_MUST_CHECK enum cr_err cr_history_cursor_open(struct cr_history_cursor *cursor, uint64_t commit);
/* cr_history_blame for the open piece. Closes it after an error. */
enum cr_err cr_history_cursor_fail(struct cr_history_cursor *cursor, enum cr_err err);
/* The effects digest after a commit, by the state or by the piece of the next commit, unless that
 * is beyond a gap and not checked. Zero if neither tells. `reader` has no snapshot. */
CR_MUST_CHECK enum cr_err cr_history_anchor(struct cr_history *history,
                                            struct cr_state_reader *reader, uint64_t commit,
                                            struct cr_hash *out);

/* Whether the piece of this commit has another effects digest for it. Marks it as foreign. */
bool cr_history_contradicts(struct cr_history *history, uint64_t commit,
                            const struct cr_hash *effects);
/* The last commit of the state; 0 if that cannot be read. `reader` has no snapshot. */
uint64_t cr_history_executed(struct cr_state_reader *reader);

/* ---- history_upkeep.c ---- */

/* Whether the pieces show that this commit was made before that time. */
bool cr_history_is_older(struct cr_history *history, uint64_t commit, uint64_t since_ms);

/* ---- history_merge.c ---- */

/* Takes a piece that was made of checked ones, in their place. */
CR_MUST_CHECK enum cr_err cr_history_replace(struct cr_history *history,
                                             struct cr_commit_range range, bool is_unconfirmed,
                                             struct cr_store_failure *failure);

/* ---- history_ids.c ---- */

/* Opens the rows of ids, or opens them again after an error. Damaged ones are made again. */
CR_MUST_CHECK enum cr_err cr_history_open_ids(struct cr_history *history,
                                              struct cr_store_failure *failure);
/* False: out of memory. */
CR_MUST_CHECK bool cr_history_put_id(struct cr_history *history,
                                     const struct cr_history_item *item);
/* After all ids of the piece. */
CR_MUST_CHECK bool cr_history_put_piece(struct cr_history *history,
                                        const struct cr_piece_entry *entry);
/* The last commit of the piece that such a row names. 0: it is the row of an id. */
uint64_t cr_history_piece_of_row(const struct cr_batch_record *row);

#endif
