/* SPDX-License-Identifier: Apache-2.0 */
#include "ledger/governance/allowance.h"

#include "ledger/accounts.h"
#include "ledger/epochs/validators.h"
#include "ledger/governance/account_keys.h"
#include "ledger/governance/approvals.h"
#include "ledger/governance/organisations.h"
#include "ledger/governance/seats.h"
#include "ledger/named_entry.h"
#include "ledger/staking/target.h"

/* ---- what a node sends ---- */

/* REGISTER, one report, or both in this order. */
static bool is_report(const struct cr_tx *tx)
{
    struct cr_op op = {0};
    size_t position = 0;
    const uint32_t registers = tx->ops[0] == CR_OP_REGISTER;
    if (tx->ops_count > registers + 1) return false;
    for (uint32_t i = 0; i < tx->ops_count; i++)
        (void)cr_tx_op_next(tx, &position, &op);
    return tx->ops_count == registers || op.type == CR_OP_EVIDENCE || op.type == CR_OP_UNJAIL ||
           op.type == CR_OP_READY;
}

static bool is_report_of_node(const struct cr_context *context, uint32_t *seat)
{
    return is_report(context->tx) &&
           cr_seats_find_signer(context, context->epoch->number, &context->tx->account, seat);
}

/* ---- what people send ---- */

static bool is_for_own_validator(const struct cr_context *context, const struct cr_op *op)
{
    struct cr_target target;
    if (!cr_target_find(context, &op->to, &target)) return false;
    return cr_target_is_owned_by_sender(context, &target) ||
           (op->type == CR_OP_CLAIM &&
            cr_hash_equal(&context->tx->account, &target.stake.commission_account));
}

static bool is_against_thief(const struct cr_context *context, const struct cr_op *op)
{
    const struct cr_hash *sender = &context->tx->account;
    struct cr_account account __attribute__((uninitialized));
    if (!cr_hash_equal(sender, &op->to))
        return cr_account_keys_is_guardian(context, sender, &op->to);
    return op->flags[0] && cr_ledger_find_account(context->state, sender, &account) &&
           account.key.alg != 0;
}

static bool is_protected_op(const struct cr_context *context, const struct cr_op *op)
{
    const struct cr_hash *sender = &context->tx->account;
    const enum cr_op_type type = op->type;
    const bool decides = cr_hash_equal(sender, &context->settings->decider);
    struct cr_organisation organisation;
    if (type == CR_OP_SETTINGS || type == CR_OP_VALIDATOR || type == CR_OP_PARDON) return decides;
    if (type == CR_OP_GROUP)
        return decides ||
               (op->key == NULL && cr_organisations_find(context->state, sender, &organisation));
    if (type == CR_OP_DECIDER) {
        const struct cr_hash validators = cr_validators_group();
        return decides || cr_hash_equal(sender, &validators);
    }
    if (type == CR_OP_QUOTA) return cr_hash_equal(sender, &context->settings->registrar);
    if (type == CR_OP_KEY || type == CR_OP_LEAVE) return is_against_thief(context, op);
    if (type == CR_OP_PROFILE) return decides || is_for_own_validator(context, op);
    return (type == CR_OP_UNBOND || type == CR_OP_WITHDRAW || type == CR_OP_CLAIM ||
            type == CR_OP_UNJAIL) &&
           is_for_own_validator(context, op);
}

static bool has_only_protected_ops(const struct cr_context *context)
{
    struct cr_op op;
    if (context->tx->ops_count > CR_RULE_OPS_MAX) return false;
    for (size_t position = 0; cr_tx_op_next(context->tx, &position, &op);)
        if (!is_protected_op(context, &op)) return false;
    return true;
}

static bool is_one_approval(const struct cr_tx *tx)
{
    return tx->ops_count == 1 && (tx->ops[0] == CR_OP_PROPOSE || tx->ops[0] == CR_OP_APPROVE);
}

/* Of any proposal: the proposer may need its place for a protected one. */
static bool is_withdrawal_by_proposer(const struct cr_state *state, const struct cr_tx *tx)
{
    struct cr_group_proposal proposal __attribute__((uninitialized));
    struct cr_op op;
    size_t position = 0;
    (void)cr_tx_op_next(tx, &position, &op);
    return op.type == CR_OP_APPROVE && op.flags[0] && cr_proposals_find(state, &op.to, &proposal) &&
           cr_hash_equal(&proposal.proposer, &tx->account);
}

/* Replaces `tx` by the proposal that it makes or approves. Its views may point into `bytes`. */
static bool enter_proposal(const struct cr_state *state, struct cr_tx *tx,
                           uint8_t bytes[CR_PROPOSAL_BYTES_MAX])
{
    struct cr_op op;
    size_t position = 0;
    (void)cr_tx_op_next(tx, &position, &op);
    if (op.type == CR_OP_APPROVE) return cr_proposals_find_tx(state, &op.to, bytes, tx);
    return cr_tx_decode_unsigned(op.value, op.value_bytes, tx) == CR_OK;
}

bool cr_allowance_protects(const struct cr_context *context)
{
    uint8_t bytes[CR_PROPOSAL_BYTES_MAX] __attribute__((uninitialized));
    struct cr_context inner = *context;
    struct cr_tx tx = *context->tx;
    uint32_t seat;
    if (is_report_of_node(context, &seat)) return true;
    if (tx.bytes_count > CR_PROTECTED_BYTES_MAX) return false;
    inner.tx = &tx;
    for (uint32_t depth = 0; depth < CR_EXECUTIONS_MAX && is_one_approval(&tx); depth++) {
        if (is_withdrawal_by_proposer(context->state, &tx)) return true;
        const struct cr_hash member = tx.account;
        if (!enter_proposal(context->state, &tx, bytes) ||
            !cr_groups_has_member(context, &tx.account, &member))
            return false;
    }
    return has_only_protected_ops(&inner);
}

bool cr_allowance_may_protect(enum cr_op_type type)
{
    static const uint8_t types[] = {CR_OP_REGISTER,  CR_OP_EVIDENCE, CR_OP_READY, CR_OP_SETTINGS,
                                    CR_OP_VALIDATOR, CR_OP_PARDON,   CR_OP_GROUP, CR_OP_DECIDER,
                                    CR_OP_QUOTA,     CR_OP_KEY,      CR_OP_LEAVE, CR_OP_PROFILE,
                                    CR_OP_UNBOND,    CR_OP_WITHDRAW, CR_OP_CLAIM, CR_OP_UNJAIL,
                                    CR_OP_PROPOSE,   CR_OP_APPROVE};
    return memchr(types, (int)type, sizeof types) != NULL;
}

/* ---- how many ---- */

struct use {
    uint64_t epoch, since_ms, count;
};

static struct use get_use(const struct cr_context *context)
{
    const struct use none = {context->epoch->number, context->now_ms, 0};
    struct cr_reader body;
    if (!cr_named_find(context->state, cr_named_by(CR_ENTRY_ALLOWANCE, &context->tx->account),
                       &body))
        return none;
    struct use use = {.epoch = cr_read_le(&body, 8)};
    use.since_ms = cr_read_le(&body, 8);
    use.count = cr_read_le(&body, 8);
    return use.epoch == none.epoch && context->now_ms < use.since_ms + CR_ALLOWANCE_MS ? use : none;
}

/* Every member reports every offence, and a seat can commit one of each kind in an epoch. */
static uint64_t allowance_of(const struct cr_context *context)
{
    struct cr_entry_committee votes;
    uint32_t seat;
    const bool is_member =
        is_report_of_node(context, &seat) &&
        cr_validators_stakes(context->genesis, context->state, context->epoch->number, &votes) &&
        seat < votes.count && votes.stake[seat] > 0;
    return CR_ALLOWANCE + (is_member ? (uint64_t)CR_CONFLICT_EPOCH * votes.count : 0);
}

bool cr_allowance_covers(const struct cr_context *context)
{
    const uint8_t first = context->tx->ops[0];
    if (first == CR_OP_PUT || first == CR_OP_TRANSFER) return false; /* most end here */
    return cr_allowance_protects(context) && get_use(context).count < allowance_of(context);
}

bool cr_allowance_is_half_used(const struct cr_context *context)
{
    return get_use(context).count >= CR_ALLOWANCE / 2;
}

void cr_allowance_use(const struct cr_context *context)
{
    const struct use use = get_use(context);
    uint8_t body[3 * 8];
    struct cr_writer writer = cr_writer_of(body, sizeof body);
    cr_write_le(&writer, use.epoch, 8);
    cr_write_le(&writer, use.since_ms, 8);
    cr_write_le(&writer, use.count + 1, 8);
    cr_named_put_body(context->state, cr_named_by(CR_ENTRY_ALLOWANCE, &context->tx->account), body,
                      sizeof body);
}
