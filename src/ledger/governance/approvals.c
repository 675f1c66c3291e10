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
                         struct cr_group_proposal *proposal)
{
    const struct cr_hash *sender = &context->tx->account;
    if (find_approval(proposal, sender) < proposal->approvals_count) return;
    make_room(proposal, group);
    proposal->approvals[proposal->approvals_count++] =
        (struct cr_approval){*sender, context->commit_index};
    cr_proposals_put(context->state, proposal);
}

/* A proposal that no member supports is deleted, so that its proposer can take back a mistake. */
static void withdraw_approval(const struct cr_context *context, const struct cr_group *group,
                              struct cr_group_proposal *proposal)
{
    const uint32_t at = find_approval(proposal, &context->tx->account);
    if (at == proposal->approvals_count) return;
    remove_approval(proposal, at);
    if (cr_approvals_weight(proposal, group) == 0)
        cr_proposals_close(context->state, proposal);
    else
        cr_proposals_put(context->state, proposal);
}

/* ---- operations ---- */

static bool find_own_group(const struct cr_context *context, const struct cr_hash *id,
                           struct cr_group *out)
{
    return cr_groups_find(context, id, out) && cr_group_weight(out, &context->tx->account) > 0;
}

static bool decode_proposal(const struct cr_context *context, const struct cr_op *op,
                            struct cr_tx *out)
{
    return op->value_bytes <= CR_PROPOSAL_BYTES_MAX &&
           cr_tx_decode_unsigned(op->value, op->value_bytes, out) == CR_OK &&
           memcmp(out->chain, context->genesis->id.bytes, CR_TX_CHAIN_BYTES) == 0 &&
           out->valid_until_commit >= context->commit_index &&
           out->valid_until_commit - context->commit_index <= context->settings->proposal_ttl_max;
}

enum cr_result cr_rule_propose(const struct cr_context *context, const struct cr_op *op)
{
    struct cr_group_proposal proposal;
    struct cr_group group;
    struct cr_tx tx;
    if (!decode_proposal(context, op, &tx)) return CR_RESULT_BAD_PROPOSAL;
    if (!find_own_group(context, &tx.account, &group)) return CR_RESULT_NOT_MEMBER;
    if (!cr_proposals_find(context->state, &tx.id, &proposal)) {
        const enum cr_result result =
            cr_proposals_create(context->state, &context->tx->account, &tx, op->value, &proposal);
        if (result != CR_RESULT_OK) return result;
    }
    if (proposal.executed_at > 0) return CR_RESULT_NO_SUCH_PROPOSAL;
    add_approval(context, &group, &proposal);
    return CR_RESULT_OK;
}

enum cr_result cr_rule_approve(const struct cr_context *context, const struct cr_op *op)
{
    struct cr_group_proposal proposal;
    struct cr_group group;
    if (!cr_proposals_find(context->state, &op->to, &proposal) || proposal.executed_at > 0 ||
        proposal.valid_until_commit < context->commit_index)
        return CR_RESULT_NO_SUCH_PROPOSAL;
    if (!find_own_group(context, &proposal.group, &group)) return CR_RESULT_NOT_MEMBER;
    if (op->flags[0])
        withdraw_approval(context, &group, &proposal);
    else
        add_approval(context, &group, &proposal);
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
    return cr_proposals_find(context->state, id, &proposal) && proposal.executed_at == 0 &&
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
    if (result != CR_RESULT_OK) {
        cr_proposals_put(context->state, &proposal);
        return;
    }
    proposal.executed_at = context->commit_index;
    proposal.position = position;
    cr_proposals_close(context->state, &proposal);
}
