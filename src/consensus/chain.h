/* SPDX-License-Identifier: Apache-2.0 */
/* chain.h: turns decided leaders into commits: linear order, agreed time, digest
 * (docs/spec/commits.md 6).
 *
 * Deterministic: a commit is a function of the commits before it and the causal history of its
 * leaders. Invariants: indices are consecutive, leader rounds rise, time never falls, no vertex is
 * committed twice, none at or below the horizon of the previous commit.
 */
#ifndef CR_CONSENSUS_CHAIN_H
#define CR_CONSENSUS_CHAIN_H

#include "consensus/decide.h"

/* Every epoch is long enough for a node that enters it late to take part. Seed 0x1388 had epochs of
 * one commit each, and one node was too late for all of them. */
enum { CR_EPOCH_ROUNDS_MIN = 8 };

struct cr_chain {
    const struct cr_committee *committee; /* borrowed */
    uint32_t gc_depth;
    uint32_t end_round; /* the first commit to reach end_round or end_ms closes the epoch */
    uint64_t end_ms;
    const struct cr_silence_rule *rule; /* borrowed; NULL: silence is not counted */
    struct cr_silence *silence;         /* borrowed */
    uint64_t watched_since_ms;          /* the beginning of the epoch */
    /* The last commit. */
    uint64_t index;
    struct cr_hash digest;
    uint32_t leader_round;
    uint32_t gc_round;
    uint64_t timestamp_ms;
    bool closed; /* the last commit closed the epoch */
};

void cr_chain_init(struct cr_chain *chain, const struct cr_committee *committee, uint32_t gc_depth);
/* The round limit of an epoch, from the genesis parameters. From protocol 2 on, `rounds` 0 means as
 * many as fit into `ms`, so that every epoch ends even if the agreed time stands still. */
uint32_t cr_chain_rounds(const struct cr_committee *committee, uint32_t rounds, uint32_t ms,
                         uint32_t round_delay_us);
/* Continues index, digest and time from the end of the previous epoch. 0 disables a limit, but from
 * protocol 2 on an epoch lasts at most a week. */
void cr_chain_begin(struct cr_chain *chain, const struct cr_epoch *epoch, uint32_t rounds,
                    uint32_t ms);
/* Before the first commit: counts the silence of the members in `silence`, and lets it end the
 * epoch (docs/spec/replacement.md). Both are borrowed, and outlive the chain. */
void cr_chain_watch(struct cr_chain *chain, const struct cr_silence_rule *rule,
                    struct cr_silence *silence);
/* Whether a watched member has been silent for the limit / `divisor`, or longer. It is false
 * during the wait of the rule. */
bool cr_chain_has_silent(const struct cr_chain *chain, uint32_t divisor);
/* Whether a commit with these values, and the silence counted so far, is the last of the epoch. */
bool cr_chain_ends(const struct cr_chain *chain, uint32_t leader_round, uint64_t timestamp_ms);

/* Where a commit is written. The arrays are the caller's; `refs` takes leaders, then vertices. */
struct cr_chain_commit {
    struct cr_commit record;
    struct cr_hash digest;
    struct cr_authors in_time; /* for cr_schedule_advance */
    struct cr_ref *refs;
    uint32_t refs_max;
    uint32_t *bodies; /* as many as record.vertices_count */
};

/* Makes the next commit from the leaders of `round` and marks its vertices committed. Returns false
 * and changes nothing when a vertex of their history has not arrived (only in sync, protocol 8.3).
 * Does not advance the schedule. */
bool cr_chain_append(struct cr_chain *chain, struct cr_dag *dag, const struct cr_decider *decider,
                     uint32_t round, struct cr_chain_commit *out);

#endif
