/* SPDX-License-Identifier: Apache-2.0 */
/* proposals.h: the entries of proposals (docs/groups.md); approvals.h has their rules.
 *
 *   PROPOSAL 19    name: its id; the signed part of its transaction
 *   APPROVALS 30   name: the same id
 *     group[32] | proposer[32] | valid_until_commit u64 | slot u64 | executed_at u64
 *     | position u32 | last_result u8 | count u16 | count x {account[32] | commit_index u64}
 *   PROPOSALS 20   name: list u64;            count u64, above 0
 *                  name: list u64 | slot u64; id[32]
 *                  no name;                   the oldest expired list that is not emptied yet u64
 *     List 0 has the open proposals. List n has those that were proposed with valid_until_commit n.
 *   PROPOSER 21    name: an account; the count of its open proposals u64, above 0
 *
 * Pure. */
#ifndef CR_LEDGER_GOVERNANCE_PROPOSALS_H
#define CR_LEDGER_GOVERNANCE_PROPOSALS_H

#include "ledger/ledger.h"
#include "wire/op_form.h"

enum {
    CR_APPROVALS_MAX = CR_VALIDATORS_MAX, /* the members of the largest group */
    CR_OPEN_PER_PROPOSER_MAX = 16,
    CR_EXPIRY_STEPS_MAX = 1024, /* of one commit; a step takes an id from a list, or leaves it */
};

struct cr_approval {
    struct cr_hash account;
    uint64_t commit_index;
};

struct cr_group_proposal {
    struct cr_hash id, group, proposer;
    uint64_t valid_until_commit;
    uint64_t slot;              /* in the list of open proposals, while it is open */
    uint64_t executed_at;       /* a commit; 0: it is open */
    uint32_t position;          /* in that commit */
    enum cr_result last_result; /* of its last execution; CR_RESULT_OK also if there was none */
    uint32_t approvals_count;
    struct cr_approval approvals[CR_APPROVALS_MAX]; /* the oldest first */
};

bool cr_proposals_find(const struct cr_state *state, const struct cr_hash *id,
                       struct cr_group_proposal *out);
/* Copies the transaction of a proposal into `bytes`, to which the views of `out` point. */
bool cr_proposals_find_tx(const struct cr_state *state, const struct cr_hash *id,
                          uint8_t bytes[CR_PROPOSAL_BYTES_MAX], struct cr_tx *out);

/* The open proposals have the slots below this count. A proposal only ever moves to a lower slot,
 * so a reader that walks down misses none that stays open. */
uint64_t cr_proposals_count_open(const struct cr_state *state);
bool cr_proposals_find_open(const struct cr_state *state, uint64_t slot,
                            struct cr_group_proposal *out);

/* Stores a new proposal without approvals. `bytes` are those of `tx`. CR_RESULT_TOO_MANY. */
enum cr_result cr_proposals_create(const struct cr_state *state, const struct cr_hash *proposer,
                                   const struct cr_tx *tx, const uint8_t *bytes,
                                   struct cr_group_proposal *out);
void cr_proposals_put(const struct cr_state *state, const struct cr_group_proposal *proposal);
/* Ends an open proposal: it stays if `executed_at` is set, and is deleted otherwise. */
void cr_proposals_close(const struct cr_state *state, const struct cr_group_proposal *proposal);
/* Deletes the open proposals that are not valid after this commit. One account can make any number
 * of them expire together, so what exceeds CR_EXPIRY_STEPS_MAX waits for the next call. */
void cr_proposals_expire(const struct cr_state *state, uint64_t commit_index);

#endif
