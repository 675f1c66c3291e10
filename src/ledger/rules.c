/* SPDX-License-Identifier: Apache-2.0 */
#include "ledger/rules.h"

#include "ledger/governance/account_keys.h"
#include "ledger/governance/admission.h"
#include "ledger/governance/approvals.h"
#include "ledger/governance/decider.h"
#include "ledger/governance/organisations.h"
#include "ledger/governance/prefixes.h"
#include "ledger/governance/seats.h"
#include "ledger/staking/fees.h"
#include "ledger/staking/staking.h"
#include "ledger/staking/votes.h"

static cr_rule *const rules[CR_OP_PARDON + 1] = {
    [CR_OP_EVIDENCE] = cr_rule_evidence,
    [CR_OP_VALIDATOR] = cr_rule_validator,
    [CR_OP_GROUP] = cr_rule_group,
    [CR_OP_PROPOSE] = cr_rule_propose,
    [CR_OP_APPROVE] = cr_rule_approve,
    [CR_OP_KEY] = cr_rule_key,
    [CR_OP_PROFILE] = cr_rule_profile,
    [CR_OP_SETTINGS] = cr_decider_change_settings,
    [CR_OP_DECIDER] = cr_decider_hand_over,
    [CR_OP_QUOTA] = cr_rule_quota,
    [CR_OP_ENROL] = cr_rule_enrol,
    [CR_OP_PREFIX] = cr_rule_prefix,
    [CR_OP_GIVE] = cr_rule_give,
    [CR_OP_JOIN] = cr_rule_join,
    [CR_OP_BOND] = cr_rule_bond,
    [CR_OP_UNBOND] = cr_rule_unbond,
    [CR_OP_WITHDRAW] = cr_rule_withdraw,
    [CR_OP_UNJAIL] = cr_rule_unjail,
    [CR_OP_CLAIM] = cr_rule_claim,
    [CR_OP_COMMISSION] = cr_rule_commission,
    [CR_OP_PARDON] = cr_rule_pardon,
};

cr_rule *cr_rules_find(enum cr_op_type type)
{
    return rules[type];
}

void cr_rules_write_genesis(const struct cr_context *context)
{
    cr_groups_begin(context);
    cr_organisations_write_genesis(context);
    cr_prefixes_write_genesis(context);
}

enum cr_result cr_rules_admit(const struct cr_context *context)
{
    enum cr_result result = cr_admission_check(context);
    if (result == CR_RESULT_OK)
        result = cr_fees_take(context, &context->tx->account, cr_fees_due(context));
    if (result == CR_RESULT_OK) cr_admission_count(context);
    return result;
}

bool cr_rules_moves_votes(enum cr_op_type type)
{
    return type == CR_OP_EVIDENCE || type == CR_OP_VALIDATOR || type == CR_OP_JOIN ||
           type == CR_OP_BOND || type == CR_OP_UNBOND || type == CR_OP_UNJAIL ||
           type == CR_OP_PARDON;
}

void cr_rules_update_votes(const struct cr_context *context)
{
    cr_votes_update(context->genesis, context->state, context->epoch->number);
}

void cr_rules_close_epoch(const struct cr_context *context, const struct cr_epoch_counts *counts)
{
    cr_decider_close_epoch(context);
    cr_account_keys_close_epoch(context);
    cr_staking_close_epoch(context, counts);
    cr_settings_advance(context->state);
}
