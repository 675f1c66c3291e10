/* SPDX-License-Identifier: Apache-2.0 */
#include "ledger/rules.h"

#include "ledger/governance/account_keys.h"
#include "ledger/governance/admission.h"
#include "ledger/governance/approvals.h"
#include "ledger/governance/decider.h"
#include "ledger/governance/organisations.h"
#include "ledger/governance/prefixes.h"
#include "ledger/governance/seats.h"

static cr_rule *const rules[CR_OP_PARDON + 1] = {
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
    const enum cr_result result = cr_admission_check(context);
    if (result == CR_RESULT_OK) cr_admission_count(context);
    return result;
}

void cr_rules_close_epoch(const struct cr_context *context, const struct cr_epoch_counts *counts)
{
    cr_decider_close_epoch(context);
    cr_account_keys_close_epoch(context);
    (void)counts;
    cr_settings_advance(context->state);
}
