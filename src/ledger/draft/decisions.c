/* SPDX-License-Identifier: Apache-2.0 */
/* decisions.c: proposals, SETTINGS and DECIDER in the draft.
 *
 * List n of PROPOSALS has the proposals that were made with valid_until_commit n. The entry without
 * a name has the oldest expired list that is not emptied yet, as a u64. */
#include "ledger/draft/draft.h"
#include "ledger/epochs/validators.h"
#include "ledger/governance/approvals.h"
#include "ledger/governance/decider.h"
#include "ledger/named_entry.h"
#include "ledger/staking/economy.h"
#include "wire/features.h"

enum { TAKEOVER_EPOCHS = 8 };

/* ---- a proposal ends by a commit, and neither by a failure nor by its proposer ---- */

enum cr_result cr_draft_propose(const struct cr_context *context, const struct cr_op *op)
{
    struct cr_group_proposal known;
    struct cr_tx tx;
    if (!cr_approvals_decode(context, op, &tx) ||
        tx.valid_until_commit - context->commit_index > context->settings->proposal_ttl_max)
        return CR_RESULT_BAD_PROPOSAL;
    if (!cr_proposals_find(context->state, &tx.id, &known))
        (void)cr_proposals_push(context->state, tx.valid_until_commit, &tx.id);
    return cr_rule_propose(context, op);
}

enum cr_result cr_draft_approve(const struct cr_context *context, const struct cr_op *op)
{
    struct cr_group_proposal proposal;
    struct cr_group group;
    if (!op->flags[0]) return cr_rule_approve(context, op);
    if (!cr_proposals_find(context->state, &op->to, &proposal) ||
        cr_proposal_state_of(context, &proposal) != CR_PROPOSAL_OPEN)
        return CR_RESULT_NO_SUCH_PROPOSAL;
    if (!cr_groups_find(context, &proposal.group, &group) ||
        cr_group_weight(&group, &context->tx->account) == 0)
        return CR_RESULT_NOT_MEMBER;
    if (!cr_approvals_remove(context, &proposal)) return CR_RESULT_OK;
    if (cr_approvals_weight(&proposal, &group) == 0)
        cr_proposals_delete(context->state, &proposal);
    else
        cr_proposals_put(context->state, &proposal);
    return CR_RESULT_OK;
}

void cr_draft_settle(const struct cr_context *context, const struct cr_hash *id,
                     enum cr_result result, uint32_t position)
{
    struct cr_group_proposal proposal;
    if (result == CR_RESULT_OK) {
        cr_approvals_settle(context, id, result, position);
    } else if (cr_proposals_find(context->state, id, &proposal)) {
        proposal.last_result = result;
        cr_proposals_put(context->state, &proposal);
    }
}

/* False: the steps have run out before the list was empty. */
static bool empty_list(const struct cr_state *state, uint64_t number, uint32_t *steps)
{
    struct cr_group_proposal proposal __attribute__((uninitialized));
    struct cr_hash id;
    while (*steps < CR_EXPIRY_STEPS_MAX) {
        ++*steps;
        if (!cr_proposals_pop(state, number, &id)) return true;
        if (cr_proposals_find(state, &id, &proposal) && proposal.executed_at == 0)
            cr_proposals_delete(state, &proposal);
    }
    return false;
}

void cr_draft_expire(const struct cr_state *state, uint64_t commit_index)
{
    static const struct cr_entry_name backlog = {CR_ENTRY_PROPOSALS, "", 0};
    struct cr_reader found;
    uint8_t body[8];
    if (commit_index == 0) return; /* list 0 has the open ones */
    const bool is_behind = cr_named_find(state, backlog, &found);
    uint64_t number = is_behind ? cr_read_le(&found, 8) : commit_index;
    uint32_t steps = 0;
    while (number <= commit_index && empty_list(state, number, &steps))
        number++;
    cr_store_le(body, number, sizeof body);
    if (number <= commit_index)
        cr_named_put_body(state, backlog, body, sizeof body);
    else if (is_behind)
        cr_named_erase(state, backlog);
}

/* ---- the deciding account ---- */

enum cr_result cr_draft_settings(const struct cr_context *context, const struct cr_op *op)
{
    struct cr_settings next;
    struct cr_entry_committee votes;
    if (!cr_decider_is_sender(context)) return CR_RESULT_NOT_OPERATOR;
    if (!cr_decider_read_settings(context, op, &next) ||
        !cr_protocol_is_draft((uint32_t)next.protocol))
        return CR_RESULT_BAD_SETTING;
    if (next.economy && !context->settings->economy &&
        !(cr_validators_stakes(context->genesis, context->state, context->epoch->number, &votes) &&
          cr_economy_can_start(context->genesis, &votes, next.vote_value)))
        return CR_RESULT_BAD_SETTING;
    cr_settings_put_next(context->state, &next);
    return CR_RESULT_OK;
}

enum cr_result cr_draft_decider(const struct cr_context *context, const struct cr_op *op)
{
    const struct cr_takeover named = {.decider = op->to,
                                      .registrar = cr_hash_is_zero(&op->other) ? op->to : op->other,
                                      .epoch = context->epoch->number + 1 + TAKEOVER_EPOCHS};
    return cr_decider_name(context, &named);
}
