/* SPDX-License-Identifier: Apache-2.0 */
#include "ledger/rules.h"

#include "ledger/governance/approvals.h"
#include "ledger/governance/decider.h"
#include "ledger/governance/seats.h"

static cr_rule *const rules[CR_OP_PARDON + 1] = {
    [CR_OP_GROUP] = cr_rule_group,
    [CR_OP_PROPOSE] = cr_rule_propose,
    [CR_OP_APPROVE] = cr_rule_approve,
    [CR_OP_PROFILE] = cr_rule_profile,
    [CR_OP_SETTINGS] = cr_decider_change_settings,
    [CR_OP_DECIDER] = cr_decider_hand_over,
};

cr_rule *cr_rules_find(enum cr_op_type type)
{
    return rules[type];
}

void cr_rules_write_genesis(const struct cr_context *context)
{
    cr_groups_begin(context);
}

enum cr_result cr_rules_admit(const struct cr_context *context)
{
    (void)context;
    return CR_RESULT_OK;
}

void cr_rules_close_epoch(const struct cr_context *context, const struct cr_epoch_counts *counts)
{
    cr_decider_close_epoch(context);
    (void)counts;
    cr_settings_advance(context->state);
}
