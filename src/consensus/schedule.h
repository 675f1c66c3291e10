/* SPDX-License-Identifier: Apache-2.0 */
/* schedule.h: which validators may lead, and in which order in each round (docs/spec/commits.md 6).
 *
 * The schedule is a pure function of the epoch and the committed prefix. Nothing local (time,
 * arrival, opinions) enters. A validator leaves the allowed set when it is *absent* (checked after
 * every commit) or *bad* (a low score over a window of commits, score.h).
 *
 * Invariant: the stake of the allowed leaders is at least a quorum.
 */
#ifndef CR_CONSENSUS_SCHEDULE_H
#define CR_CONSENSUS_SCHEDULE_H

#include "consensus/score.h"

enum {
    CR_SCHEDULE_WINDOW = 8, /* commits; one bit each in a byte */
    CR_SCHEDULE_STATE_BYTES = 6144,
};

/* The schedule after a commit, saved for a restart. Its size grows with the committee: 5.9 KiB for
 * 128 validators, 0.2 KiB for 4, then zeros. Opaque; all zero means "before the first commit". */
struct cr_schedule_state {
    uint8_t bytes[CR_SCHEDULE_STATE_BYTES];
};

struct cr_schedule_author {
    uint8_t present; /* bit i: in time for the i-th last commit */
    uint8_t stay;    /* while bad: windows left before the author may return */
    uint8_t stays;   /* length of its last exclusion, in windows; 0: never bad */
    uint8_t since;   /* windows since it returned; saturates */
};

struct cr_schedule {
    const struct cr_committee *committee; /* borrowed, outlives this object */
    uint64_t number;                      /* counts changes of `allowed`; the first is 1 */
    struct cr_authors allowed;            /* neither absent nor bad */
    struct cr_authors absent, bad;
    struct cr_schedule_author authors[CR_VALIDATORS_MAX];
    /* For statistics, not saved. */
    uint64_t median;            /* of the scores that were judged last */
    uint64_t bad_changes_total; /* windows that have changed the bad set */
};

void cr_schedule_init(struct cr_schedule *schedule, const struct cr_committee *committee);
/* Protocol 2, before the first commit: validators with a low reputation (0 to CR_SCORE_ONE) begin
 * the epoch as bad. */
void cr_schedule_begin(struct cr_schedule *schedule, const uint64_t reputation[CR_VALIDATORS_MAX]);
/* Accounts for one more commit: `in_time` are the authors that count as present in it. Returns
 * whether the allowed set changed: then every decision not yet delivered must be made anew. */
bool cr_schedule_advance(struct cr_schedule *schedule, const struct cr_authors *in_time);
/* Updates the bad set from the scores of a finished window. Returns whether `allowed` changed. */
bool cr_schedule_judge(struct cr_schedule *schedule, const uint64_t scores[CR_VALIDATORS_MAX]);
/* The leaders of a round in order: a weighted permutation of the allowed set drawn from
 * (epoch seed, schedule number, round). Returns how many. */
uint32_t cr_schedule_leaders(const struct cr_schedule *schedule, uint32_t round,
                             uint8_t order[CR_VALIDATORS_MAX]);

void cr_schedule_save(const struct cr_schedule *schedule, const struct cr_score *score,
                      struct cr_schedule_state *out);
/* Restores the state saved at the commit with this leader round and horizon. `schedule` and `score`
 * must be as before the first commit. CR_ERR_CORRUPT: not a state that cr_schedule_save wrote for
 * this committee; nothing is changed. */
CR_MUST_CHECK enum cr_err cr_schedule_load(struct cr_schedule *schedule, struct cr_score *score,
                                           uint32_t leader_round, uint32_t gc_round,
                                           const struct cr_schedule_state *state);
/* What the ledger gets with a commit (cr_ledger_commit.counts), from the state that was saved after
 * it; zeros at the end of that may be missing. Returns `out`, or NULL if the commit does not close
 * an epoch of protocol 2. */
const struct cr_epoch_counts *cr_schedule_counts(const struct cr_commit *commit,
                                                 const uint8_t *state, size_t state_bytes,
                                                 struct cr_epoch_counts *out);

#endif
