/* SPDX-License-Identifier: Apache-2.0 */
/* proposals.h: the entries of proposals (docs/spec/groups.md); approvals.h has their rules.
 *
 *   PROPOSAL 19    name: its id; the signed part of its transaction
 *   APPROVALS 30   name: the same id
 *     group[32] | proposer[32] | valid_until_commit u64 | slot u64 | executed_at u64
 *     | position u32 | last_result u8 | count u16 | count x {account[32] | commit_index u64}
 *     | in version 2: expires, a ledger time u64 | count x has proposed u8
 *   PROPOSALS 20   name: list u64;            count u64, above 0
 *                  name: list u64 | slot u64; id[32]
 *     List 0 has the open proposals. Only the draft has other lists.
 *   PROPOSER 21    name: an account; the count of its open proposals u64, above 0
 *
 * Pure. */
#ifndef CR_LEDGER_GOVERNANCE_PROPOSALS_H
#define CR_LEDGER_GOVERNANCE_PROPOSALS_H

#include "ledger/context.h"
#include "wire/op_form.h"

enum {
    CR_APPROVALS_MAX = CR_VALIDATORS_MAX, /* the members of the largest group */
    CR_OPEN_PER_PROPOSER_MAX = 16,
    CR_EXPIRY_STEPS_MAX = 1024, /* proposals that one commit examines */
};

struct cr_approval {
    struct cr_hash account;
    uint64_t commit_index;
    bool has_proposed; /* it came by PROPOSE */
};

struct cr_group_proposal {
    struct cr_hash id, group, proposer;
    uint64_t valid_until_commit;
    uint64_t expires_ms;        /* 0: it was made in the draft */
    uint64_t slot;              /* in the list of open proposals, while it is open */
    uint64_t executed_at;       /* a commit; 0: it was not executed */
    uint32_t position;          /* in that commit */
    enum cr_result last_result; /* of its execution; CR_RESULT_OK also if there was none */
    uint32_t approvals_count;
    struct cr_approval approvals[CR_APPROVALS_MAX]; /* the oldest first */
};

enum cr_proposal_state {
    CR_PROPOSAL_OPEN,
    CR_PROPOSAL_EXECUTED,
    CR_PROPOSAL_FAILED,
    CR_PROPOSAL_EXPIRED, /* and not deleted yet */
};

enum cr_proposal_state cr_proposal_state_of(const struct cr_context *context,
                                            const struct cr_group_proposal *proposal);
/* The ledger time. One that the draft has left is as old as protocol 2. */
uint64_t cr_proposal_expiry(const struct cr_context *context,
                            const struct cr_group_proposal *proposal);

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

/* Gives `proposal` a place among the open ones, and stores its transaction. It has no approvals and
 * is not put yet. CR_RESULT_TOO_MANY. */
enum cr_result cr_proposals_create(const struct cr_state *state, const struct cr_hash *proposer,
                                   const struct cr_tx *tx, const uint8_t *bytes,
                                   struct cr_group_proposal *out);
void cr_proposals_put(const struct cr_state *state, const struct cr_group_proposal *proposal);
/* Gives an open proposal another proposer. False: that one has no place left. */
bool cr_proposals_pass(const struct cr_state *state, struct cr_group_proposal *proposal,
                       const struct cr_hash *heir);
/* Both take a proposal from the open ones. The first keeps it for ever. */
void cr_proposals_close(const struct cr_state *state, struct cr_group_proposal *proposal);
void cr_proposals_delete(const struct cr_state *state, const struct cr_group_proposal *proposal);
/* At the end of an epoch: deletes expired proposals. If there are too many to examine, the epochs
 * go through them in turn. */
void cr_proposals_expire(const struct cr_context *context);

/* The lists by their numbers. False: it is empty. */
uint64_t cr_proposals_push(const struct cr_state *state, uint64_t number, const struct cr_hash *id);
bool cr_proposals_pop(const struct cr_state *state, uint64_t number, struct cr_hash *id);

#endif
