/* SPDX-License-Identifier: Apache-2.0 */
#include "ledger/contracts/contract_rules.h"

#include "ledger/accounts.h"
#include "ledger/contracts/calls.h"
#include "ledger/governance/decider.h"
#include "wire/op_form.h"

static struct cr_call call_of(const struct cr_context *context, const struct cr_hash *contract,
                              const struct cr_op *op)
{
    return (struct cr_call){.caller = context->tx->account,
                            .contract = *contract,
                            .function = {op->key, op->key_bytes},
                            .is_optional = op->type != CR_OP_CALL,
                            .amount = op->amount,
                            .input = {op->value, op->value_bytes}};
}

static enum cr_result check_owner(const struct cr_state *state, const struct cr_hash *owner)
{
    if (cr_hash_is_zero(owner)) return CR_RESULT_OK;
    if (!cr_accounts_has(state, owner)) return CR_RESULT_UNKNOWN_RECEIVER;
    return cr_contracts_has(state, owner) ? CR_RESULT_IS_CONTRACT : CR_RESULT_OK;
}

enum cr_result cr_rule_code(const struct cr_context *context, const struct cr_op *op)
{
    if (!cr_code_cache_accepts(context->host->runner->cache, (uint32_t)context->settings->rules,
                               op->value, op->value_bytes))
        return CR_RESULT_BAD_MODULE;
    cr_code_put(context->state, op->value, op->value_bytes);
    return CR_RESULT_OK;
}

enum cr_result cr_rule_deploy(const struct cr_context *context, const struct cr_op *op)
{
    const struct cr_hash *commit_digest = &context->host->runner->commit->digest;
    const struct cr_hash id = cr_contract_id(commit_digest, &context->tx->id, context->operation);
    if (context->settings->deployers && !cr_decider_is_sender(context))
        return CR_RESULT_NOT_OPERATOR;
    const struct cr_contract contract = {.code = op->other,
                                         .code_bytes = cr_code_bytes(context->state, &op->other),
                                         .owner = op->owner,
                                         .notice_ms = op->numbers[0],
                                         .is_frozen = cr_hash_is_zero(&op->owner)};
    if (contract.code_bytes == 0) return CR_RESULT_NO_SUCH_CODE;
    const enum cr_result result = check_owner(context->state, &op->owner);
    if (result != CR_RESULT_OK) return result;

    cr_contracts_create(context, &id, &contract);
    struct cr_call call = call_of(context, &id, op);
    call.function = (struct cr_state_value){(const uint8_t *)"init", 4};
    return cr_calls_run(context, &contract, &call, op->fuel);
}

enum cr_result cr_rule_call(const struct cr_context *context, const struct cr_op *op)
{
    const struct cr_call call = call_of(context, &op->to, op);
    struct cr_contract contract;
    const enum cr_result result = cr_calls_find(context->state, &op->to, &op->other, &contract);
    return result == CR_RESULT_OK ? cr_calls_run(context, &contract, &call, op->fuel) : result;
}

/* ---- UPGRADE ---- */

static bool is_announced(const struct cr_contract *contract, const struct cr_upgrade *upgrade,
                         uint64_t now_ms)
{
    const struct cr_upgrade *announced = &contract->announced;
    return cr_contract_has_upgrade(contract, now_ms) &&
           cr_hash_equal(&announced->code, &upgrade->code) &&
           cr_hash_equal(&announced->owner, &upgrade->owner) &&
           announced->notice_ms == upgrade->notice_ms && announced->freezes == upgrade->freezes &&
           cr_hash_equal(&announced->input, &upgrade->input);
}

static enum cr_result take_effect(const struct cr_context *context, const struct cr_op *op,
                                  struct cr_contract *contract)
{
    struct cr_call call = call_of(context, &op->to, op);
    if (!cr_hash_is_zero(&op->other) && !cr_hash_equal(&op->other, &contract->code)) {
        contract->code = op->other;
        contract->upgraded_at = context->commit_index;
        contract->code_bytes = cr_code_bytes(context->state, &op->other);
        call.function = (struct cr_state_value){(const uint8_t *)"migrate", 7};
    }
    if (!cr_hash_is_zero(&op->owner)) contract->owner = op->owner;
    if (op->numbers[0] != CR_NUMBER_STAYS) contract->notice_ms = op->numbers[0];
    contract->is_frozen = op->flags[0];
    contract->due_ms = 0;
    cr_contracts_put(context->state, &op->to, contract);
    return cr_calls_run(context, contract, &call, op->fuel);
}

enum cr_result cr_rule_upgrade(const struct cr_context *context, const struct cr_op *op)
{
    const struct cr_state *state = context->state;
    const struct cr_upgrade upgrade = {.code = op->other,
                                       .owner = op->owner,
                                       .notice_ms = op->numbers[0],
                                       .freezes = op->flags[0],
                                       .input = cr_hash_of(op->value, op->value_bytes)};
    struct cr_contract contract;
    if (!cr_contracts_find(state, &op->to, &contract)) return CR_RESULT_NO_SUCH_CONTRACT;
    if (contract.is_frozen) return CR_RESULT_FROZEN;
    if (!cr_hash_equal(&contract.owner, &context->tx->account)) return CR_RESULT_NOT_OWNER;
    if (!cr_hash_is_zero(&upgrade.code) && cr_code_bytes(state, &upgrade.code) == 0)
        return CR_RESULT_NO_SUCH_CODE;
    const enum cr_result result = check_owner(state, &upgrade.owner);
    if (result != CR_RESULT_OK) return result;

    if (cr_upgrade_cancels(op)) {
        contract.due_ms = 0;
    } else if (contract.notice_ms == 0) {
        return take_effect(context, op, &contract);
    } else if (is_announced(&contract, &upgrade, context->now_ms)) {
        if (context->now_ms < contract.due_ms) return CR_RESULT_TOO_EARLY;
        return take_effect(context, op, &contract);
    } else {
        contract.announced = upgrade;
        contract.due_ms = context->now_ms + contract.notice_ms;
    }
    cr_contracts_put(state, &op->to, &contract);
    return CR_RESULT_OK;
}

/* ---- other operations ---- */

static bool has_contract_as_member(const struct cr_state *state, const struct cr_op *group)
{
    for (uint32_t at = 0; at < group->value_bytes; at += CR_MEMBER_BYTES) {
        const struct cr_hash member =
            cr_read_hash(&(struct cr_reader){.bytes = group->value + at, .count = CR_HASH_BYTES});
        if (cr_contracts_has(state, &member)) return true;
    }
    return false;
}

bool cr_contracts_are_named(const struct cr_context *context, const struct cr_op *op)
{
    const struct cr_state *state = context->state;
    const enum cr_op_type type = op->type;
    if (!cr_context_has_contracts(context)) return false;
    if (type == CR_OP_GROUP) return has_contract_as_member(state, op);
    const bool names_to =
        type == CR_OP_GIVE || type == CR_OP_PREFIX || type == CR_OP_QUOTA || type == CR_OP_DECIDER;
    const bool names_other = type == CR_OP_KEY || type == CR_OP_PROFILE ||
                             type == CR_OP_COMMISSION || type == CR_OP_DECIDER;
    return (names_to && cr_contracts_has(state, &op->to)) ||
           (names_other && cr_contracts_has(state, &op->other));
}
