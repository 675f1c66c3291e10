/* SPDX-License-Identifier: Apache-2.0 */
/* history.h: the executed transactions of a chain, kept apart from the log and for longer
 * (docs/spec/history.md). It is a folder of pieces (piece.h). They come from the log
 * (transcriber.h) or from peers (backfill.h). Any thread may call the functions here. */
#ifndef CR_STORE_HISTORY_HISTORY_H
#define CR_STORE_HISTORY_HISTORY_H

#include "store/history/piece.h"
#include "store/state/state.h"

struct cr_handover;
struct cr_history;

struct cr_history_options {
    const struct cr_files *io;
    uint32_t piece_bytes;   /* a piece ends with the commit that reaches this, or with its epoch */
    uint32_t memory_bytes;  /* of new ids, before they become a file */
    uint32_t merge_commits; /* `commits` of struct cr_merge */
    uint64_t budget_bytes;  /* of which it takes shares (store/budget.h); 0: no limit */
    struct cr_handover *handover; /* borrowed; NULL: all commits are read from the log */
};

/* Opens or creates the folder `path`. It borrows `genesis` and `log`. */
CR_MUST_CHECK enum cr_err cr_history_open(const char *path, const struct cr_genesis *genesis,
                                          const struct cr_history_options *options,
                                          struct cr_log *log, struct cr_history **out,
                                          struct cr_store_failure *failure);
void cr_history_close(struct cr_history *history); /* NULL is allowed */

/* History and log together have all commits after this one. It falls as pieces are fetched. */
uint64_t cr_history_floor(struct cr_history *history);

/* Whether it is above the floor, or in a checked piece beyond a gap. */
bool cr_history_has(struct cr_history *history, uint64_t commit);

struct cr_history_stats {
    uint64_t bytes;
    uint64_t newest;   /* the last commit of a piece */
    uint64_t damaged;  /* pieces */
    uint64_t lost;     /* the last commit that damage has taken from pieces and log; 0: none */
    bool is_settled;   /* the last attempt found no peer that has more */
    bool awaits_peers; /* too few of them were asked yet to say that a gap stays */
};
void cr_history_stats(struct cr_history *history, struct cr_history_stats *out);

/* ---- reading ----
 * CR_ERR_NOT_FOUND: no piece has the commit. CR_ERR_CORRUPT: it is damaged, and will be
 * repaired. */

/* Set `history`, and zero the rest. */
struct cr_history_cursor {
    struct cr_history *history;
    struct cr_piece *piece;
    uint64_t file;               /* its identity */
    struct cr_history_item item; /* valid until the next call */
    bool has_item;
    bool is_unconfirmed;        /* the piece */
    struct cr_summaries *chain; /* if not NULL, it is kept at the point after `item` */
};
void cr_history_cursor_close(struct cr_history_cursor *cursor);

#define CR_COMMIT_END UINT32_MAX
/* Moves to the first transaction of the commit from `position` on, or else to the commit's end.
 * That is quickest for a place soon after the last one. */
CR_MUST_CHECK enum cr_err cr_history_seek(struct cr_history_cursor *cursor, uint64_t commit,
                                          uint32_t position);

/* The summary of a commit that a piece has, or that has ended an epoch. `reader` has a snapshot.
 * `history` may be NULL. */
bool cr_history_summary(struct cr_history *history, struct cr_state_reader *reader, uint64_t commit,
                        struct cr_summary *out);
/* The effects digest of any commit; zero: not known. The same arguments. */
struct cr_hash cr_history_effects(struct cr_history *history, struct cr_state_reader *reader,
                                  uint64_t commit);

struct cr_tx_lookup {
    bool found;
    struct cr_tx_row row;
    /* A transaction whose last valid commit is below this one may have been executed, although
     * there is no row of that: the argument of cr_tx_row_is_outcome. */
    uint64_t floor;
    bool was_searched;   /* in the history, which takes some reads */
    bool is_unavailable; /* a part of the history cannot be searched now */
};
/* Searches the history if the snapshot of the state has no outcome. `valid_until_commit` spares
 * that search for a recent transaction; 0: not known. `history` may be NULL if nothing is
 * pruned. */
void cr_history_look_up(struct cr_history *history, struct cr_state_reader *reader,
                        const struct cr_hash *id, uint64_t valid_until_commit,
                        struct cr_tx_lookup *out);
/* Adds the ids of transactions in the pieces. */
CR_MUST_CHECK enum cr_err cr_history_complete_tx(struct cr_history *history,
                                                 struct cr_id_prefix *prefix);

/* Once, before other threads use the history: sets aside pieces that do not lead to the state, such
 * as those of a branch that a recovery has abandoned. `reader` has no snapshot. */
CR_MUST_CHECK enum cr_err cr_history_sort_out(struct cr_history *history,
                                              struct cr_state_reader *reader,
                                              struct cr_store_failure *failure);

/* ---- upkeep: one thread. `reader` has no snapshot ---- */

/* Verifies the next piece that is not checked and has commits up to `commit`, and makes its
 * transactions searchable by id. CR_ERR_NOT_FOUND: there is none. */
CR_MUST_CHECK enum cr_err cr_history_check(struct cr_history *history,
                                           struct cr_state_reader *reader, uint64_t commit,
                                           struct cr_store_failure *failure);
/* The newest commit up to the floor of the log that should have a piece, and has none; or 0. */
uint64_t cr_history_missing(struct cr_history *history);
/* The log may be pruned up to this commit: intact, checked pieces lead from its floor to there. */
uint64_t cr_history_secured(struct cr_history *history);
/* Merges some small pieces that are checked and below the floor of the log, or up to commit `aged`.
 * CR_ERR_NOT_FOUND: there are none. */
CR_MUST_CHECK enum cr_err cr_history_merge(struct cr_history *history, uint64_t aged,
                                           struct cr_store_failure *failure);
/* Verifies a piece whose turn has come; each has one in a period. False: none is due. */
bool cr_history_scrub(struct cr_history *history, uint64_t now_ms, uint64_t period_ms);

struct cr_history_growth {
    uint64_t bytes, pieces;
    uint64_t ms; /* in which the chain has made them */
};
/* Of the newest pieces, back to that time. Zeros: it is not known. */
struct cr_history_growth cr_history_growth_since(struct cr_history *history, uint64_t since_ms);

struct cr_history_limits {
    uint64_t bytes;
    uint64_t since_ms; /* commits before this time are not kept */
};
/* Deletes the oldest piece if it is beyond a limit and the log has none of its commits, or the part
 * of it that is too old. False: there is none. Backfill keeps within the limits of the last call,
 * and waits for the first. */
bool cr_history_trim(struct cr_history *history, struct cr_history_limits limits);

#endif
