/* SPDX-License-Identifier: Apache-2.0 */
#include "ledger/governance/approvals.h"

#include <string.h>

/* ---- the approvals of one proposal ---- */

uint64_t cr_approvals_weight(const struct cr_group_proposal *proposal, const struct cr_group *group)
{
    uint64_t weight = 0;
    for (uint32_t i = 0; i < proposal->approvals_count; i++)
        weight += cr_group_weight(group, &proposal->approvals[i].account);
    return weight;
}

/* approvals_count: the account has not approved. */
static uint32_t find_approval(const struct cr_group_proposal *proposal,
                              const struct cr_hash *account)
{
    uint32_t at = 0;
    while (at < proposal->approvals_count &&
           !cr_hash_equal(&proposal->approvals[at].account, account))
        at++;
    return at;
}

static void remove_approval(struct cr_group_proposal *proposal, uint32_t at)
{
    memmove(&proposal->approvals[at], &proposal->approvals[at + 1],
            (--proposal->approvals_count - at) * sizeof proposal->approvals[0]);
}

/* A full list has an approval of a former member, because the sender is a member and not in it. */
static void make_room(struct cr_group_proposal *proposal, const struct cr_group *group)
{
    uint32_t at = 0;
    if (proposal->approvals_count < CR_APPROVALS_MAX) return;
    while (at + 1 < CR_APPROVALS_MAX &&
           cr_group_weight(group, &proposal->approvals[at].account) > 0)
        at++;
    remove_approval(proposal, at);
}

static void add_approval(const struct cr_context *context, const struct cr_group *group,
                         bool has_proposed, struct cr_group_proposal *proposal)
{
    const struct cr_hash *sender = &context->tx->account;
    uint32_t at = find_approval(proposal, sender);
    if (at == proposal->approvals_count) {
        make_room(proposal, group);
        at = proposal->approvals_count++;
        proposal->approvals[at] = (struct cr_approval){*sender, context->commit_index, false};
    }
    proposal->approvals[at].has_proposed |= has_proposed;
    cr_proposals_put(context->state, proposal);
}

bool cr_approvals_remove(const struct cr_context *context, struct cr_group_proposal *proposal)
{
    const uint32_t at = find_approval(proposal, &context->tx->account);
    if (at == proposal->approvals_count) return false;
    remove_approval(proposal, at);
    return true;
}

/* A member that has sent the same PROPOSE takes the place of the proposer. Otherwise a validator
 * could end any proposal, by having its own copy ordered first and withdrawing it. */
static bool pass_on(const struct cr_state *state, struct cr_group_proposal *proposal)
{
    for (uint32_t i = 0; i < proposal->approvals_count; i++) {
        const struct cr_approval *approval = &proposal->approvals[i];
        if (approval->has_proposed && cr_proposals_pass(state, proposal, &approval->account))
            return true;
    }
    return false;
}

/* ---- operations ---- */

static bool find_own_group(const struct cr_context *context, const struct cr_hash *id,
                           struct cr_group *out)
{
    return cr_groups_find(context, id, out) && cr_group_weight(out, &context->tx->account) > 0;
}

bool cr_approvals_decode(const struct cr_context *context, const struct cr_op *op,
                         struct cr_tx *out)
{
    return op->value_bytes <= CR_PROPOSAL_BYTES_MAX &&
           cr_tx_decode_unsigned(op->value, op->value_bytes, out) == CR_OK &&
           cr_tx_fits_protocol(out, (uint32_t)context->settings->rules) &&
           memcmp(out->chain, context->genesis->id.bytes, CR_TX_CHAIN_BYTES) == 0 &&
           out->valid_until_commit >= context->commit_index;
}

enum cr_result cr_rule_propose(const struct cr_context *context, const struct cr_op *op)
{
    struct cr_group_proposal proposal;
    struct cr_group group;
    struct cr_tx tx;
    if (!cr_approvals_decode(context, op, &tx)) return CR_RESULT_BAD_PROPOSAL;
    if (!find_own_group(context, &tx.account, &group)) return CR_RESULT_NOT_MEMBER;
    if (!cr_proposals_find(context->state, &tx.id, &proposal)) {
        const enum cr_result result =
            cr_proposals_create(context->state, &context->tx->account, &tx, op->value, &proposal);
        if (result != CR_RESULT_OK) return result;
        proposal.expires_ms = context->now_ms + context->settings->proposal_ttl_ms;
    }
    if (cr_proposal_state_of(context, &proposal) != CR_PROPOSAL_OPEN)
        return CR_RESULT_NO_SUCH_PROPOSAL;
    add_approval(context, &group, true, &proposal);
    return CR_RESULT_OK;
}

/* The proposer can free its place also after the expiry, and after it has left the group. */
static enum cr_result withdraw_proposal(const struct cr_context *context,
                                        struct cr_group_proposal *proposal)
{
    const enum cr_proposal_state state = cr_proposal_state_of(context, proposal);
    if (state == CR_PROPOSAL_EXECUTED || state == CR_PROPOSAL_FAILED)
        return CR_RESULT_NO_SUCH_PROPOSAL;
    (void)cr_approvals_remove(context, proposal);
    if (state == CR_PROPOSAL_OPEN && pass_on(context->state, proposal))
        cr_proposals_put(context->state, proposal);
    else
        cr_proposals_delete(context->state, proposal);
    return CR_RESULT_OK;
}

enum cr_result cr_rule_approve(const struct cr_context *context, const struct cr_op *op)
{
    const bool withdraws = op->flags[0];
    struct cr_group_proposal proposal;
    struct cr_group group;
    if (!cr_proposals_find(context->state, &op->to, &proposal)) return CR_RESULT_NO_SUCH_PROPOSAL;
    if (withdraws && cr_hash_equal(&context->tx->account, &proposal.proposer))
        return withdraw_proposal(context, &proposal);
    if (cr_proposal_state_of(context, &proposal) != CR_PROPOSAL_OPEN)
        return CR_RESULT_NO_SUCH_PROPOSAL;
    if (!find_own_group(context, &proposal.group, &group)) return CR_RESULT_NOT_MEMBER;
    if (!withdraws)
        add_approval(context, &group, false, &proposal);
    else if (cr_approvals_remove(context, &proposal))
        cr_proposals_put(context->state, &proposal);
    return CR_RESULT_OK;
}

/* ---- execution ---- */

void cr_approved_add(struct cr_approved *approved, const struct cr_tx *tx, const uint8_t *results)
{
    struct cr_op op;
    size_t position = 0;
    for (uint32_t i = 0; cr_tx_op_next(tx, &position, &op); i++) {
        if (results[i] != CR_RESULT_OK || approved->end == CR_COUNT_OF(approved->ids)) continue;
        if (op.type == CR_OP_PROPOSE)
            approved->ids[approved->end++] = cr_hash_of(op.value, op.value_bytes);
        else if (op.type == CR_OP_APPROVE && !op.flags[0])
            approved->ids[approved->end++] = op.to;
    }
}

static bool is_due(const struct cr_context *context, const struct cr_hash *id)
{
    struct cr_group_proposal proposal;
    struct cr_group group;
    return cr_proposals_find(context->state, id, &proposal) &&
           cr_proposal_state_of(context, &proposal) == CR_PROPOSAL_OPEN &&
           cr_groups_find(context, &proposal.group, &group) &&
           cr_approvals_weight(&proposal, &group) >= group.threshold;
}

bool cr_approved_take_due(struct cr_approved *approved, const struct cr_context *context,
                          uint8_t bytes[CR_PROPOSAL_BYTES_MAX], struct cr_tx *out)
{
    while (approved->first < approved->end) {
        const struct cr_hash *id = &approved->ids[approved->first++];
        if (is_due(context, id)) return cr_proposals_find_tx(context->state, id, bytes, out);
    }
    return false;
}

void cr_approvals_settle(const struct cr_context *context, const struct cr_hash *id,
                         enum cr_result result, uint32_t position)
{
    struct cr_group_proposal proposal;
    if (!cr_proposals_find(context->state, id, &proposal)) return; /* the backend has failed */
    proposal.last_result = result;
    if (result == CR_RESULT_OK) {
        proposal.executed_at = context->commit_index;
        proposal.position = position;
    }
    cr_proposals_close(context->state, &proposal);
}
