/* SPDX-License-Identifier: Apache-2.0 */
#include "ledger/rules.h"

#include "ledger/accounts.h"
#include "ledger/contracts/contract.h"
#include "ledger/contracts/contract_rules.h"
#include "ledger/contracts/writers.h"
#include "ledger/draft/draft.h"
#include "ledger/epochs/clock.h"
#include "ledger/epochs/lost.h"
#include "ledger/epochs/validators.h"
#include "ledger/governance/account_keys.h"
#include "ledger/governance/admission.h"
#include "ledger/governance/allowance.h"
#include "ledger/governance/approvals.h"
#include "ledger/governance/decider.h"
#include "ledger/governance/organisations.h"
#include "ledger/governance/prefixes.h"
#include "ledger/governance/rule_cache.h"
#include "ledger/governance/seats.h"
#include "ledger/staking/epoch_end.h"
#include "ledger/staking/fees.h"
#include "ledger/staking/staking.h"
#include "wire/features.h"

static cr_rule *const rules[CR_OP_UPGRADE + 1] = {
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
    [CR_OP_LEAVE] = cr_rule_leave,
    [CR_OP_RELEASE] = cr_rule_release,
    [CR_OP_JOIN] = cr_rule_join,
    [CR_OP_BOND] = cr_rule_bond,
    [CR_OP_UNBOND] = cr_rule_unbond,
    [CR_OP_WITHDRAW] = cr_rule_withdraw,
    [CR_OP_UNJAIL] = cr_rule_unjail,
    [CR_OP_CLAIM] = cr_rule_claim,
    [CR_OP_COMMISSION] = cr_rule_commission,
    [CR_OP_PARDON] = cr_rule_pardon,
    [CR_OP_READY] = cr_rule_ready,
    [CR_OP_CODE] = cr_rule_code,
    [CR_OP_DEPLOY] = cr_rule_deploy,
    [CR_OP_CALL] = cr_rule_call,
    [CR_OP_UPGRADE] = cr_rule_upgrade,
};

static cr_rule *const draft_rules[CR_COUNT_OF(rules)] = {
    [CR_OP_VALIDATOR] = cr_draft_validator, [CR_OP_PROPOSE] = cr_draft_propose,
    [CR_OP_APPROVE] = cr_draft_approve,     [CR_OP_KEY] = cr_draft_key,
    [CR_OP_PROFILE] = cr_draft_profile,     [CR_OP_SETTINGS] = cr_draft_settings,
    [CR_OP_DECIDER] = cr_draft_decider,     [CR_OP_GIVE] = cr_draft_give,
    [CR_OP_JOIN] = cr_draft_join,
};

static bool is_draft(const struct cr_context *context)
{
    return cr_settings_are_draft(context->settings);
}

cr_rule *cr_rules_find(const struct cr_context *context, enum cr_op_type type)
{
    return draft_rules[type] != NULL && is_draft(context) ? draft_rules[type] : rules[type];
}

/* ---- beginnings and ends ---- */

void cr_rules_write_genesis(const struct cr_context *context)
{
    cr_groups_begin(context);
    cr_organisations_write_genesis(context);
    cr_prefixes_write_genesis(context);
    cr_replacement_write_genesis(context);
}

/* All other entries of the draft stay as they are until they change. */
static void upgrade_to_2(const struct cr_context *context, uint32_t earlier)
{
    const struct cr_settings before = cr_settings_running(context->genesis, context->state);
    const struct cr_settings settings = cr_settings_upgrade(&before, earlier);
    struct cr_economy economy = cr_economy_get(context->genesis, context->state);
    economy.is_draft = false;
    cr_economy_put(context->state, &economy);
    cr_settings_put_running(context->state, &settings);
    cr_draft_leave_keys(context);
}

/* A chain that somebody governs does not let everybody deploy without a decision. */
static void upgrade_to_3(const struct cr_context *context)
{
    const struct cr_settings before = cr_settings_running(context->genesis, context->state);
    struct cr_settings settings = cr_settings_carry_over(&before, CR_PROTOCOL_3);
    settings.deployers = !cr_hash_is_zero(&settings.decider);
    cr_settings_put_running(context->state, &settings);
    cr_writers_begin(context);
}

static void upgrade_to_4(const struct cr_context *context)
{
    const struct cr_settings before = cr_settings_running(context->genesis, context->state);
    const struct cr_settings settings = cr_settings_carry_over(&before, CR_PROTOCOL_4);
    cr_settings_put_running(context->state, &settings);
}

void cr_rules_upgrade(const struct cr_context *context, uint32_t earlier, uint32_t next)
{
    CR_ASSERT(!cr_protocol_reaches(earlier, next));
    if (!cr_protocol_has(earlier, CR_FEATURE_GOVERNANCE)) cr_groups_begin(context);
    switch ((enum cr_protocol)next) { /* lint: allow, the compiler asks for each protocol */
    case CR_PROTOCOL_1:
    case CR_PROTOCOL_DRAFT: return;
    case CR_PROTOCOL_2: upgrade_to_2(context, earlier); return;
    case CR_PROTOCOL_3: upgrade_to_3(context); return;
    case CR_PROTOCOL_4: upgrade_to_4(context); return;
    }
}

void cr_rules_begin_commit(const struct cr_context *context)
{
    if (is_draft(context))
        cr_draft_expire(context->state, context->commit_index - 1);
    else
        cr_rule_cache_begin_commit(context->cache);
}

void cr_rules_end_commit(const struct cr_context *context)
{
    cr_admission_end_commit(context);
}

void cr_rules_close_epoch(const struct cr_context *context, const struct cr_epoch_counts *counts)
{
    if (is_draft(context)) {
        cr_decider_close_epoch(context);
        cr_draft_change_keys(context);
        cr_draft_close_epoch(context, counts);
    } else {
        struct cr_context at_end = *context;
        at_end.now_ms = cr_clock_close_epoch(context, counts->rounds);
        cr_decider_close_epoch(&at_end);
        cr_proposals_expire(&at_end);
        cr_contracts_close_epoch(&at_end);
        cr_staking_close_epoch(&at_end, counts, context->now_ms);
    }
    cr_settings_advance(context->state);
}

/* ---- transactions ---- */

struct terms {
    enum cr_result result; /* of all checks but that of the balance */
    uint64_t fee;
    bool is_free; /* by the allowance */
};

static bool will_be_voided(const struct cr_context *context)
{
    const struct cr_settings *settings = context->settings;
    return context->tx->valid_until_commit > context->commit_index + settings->tx_ttl_max &&
           cr_chain_voids((uint32_t)settings->rules, context->epoch->number);
}

/* A voiding is never free. A REGISTER would stay new, and so free, without end; and anybody could
 * use up the allowance of an account by sending its lost transactions. */
static struct terms find_terms(const struct cr_context *context)
{
    const bool is_voided = will_be_voided(context);
    if (is_voided && !cr_accounts_has(context->state, &context->tx->account))
        return (struct terms){.result = CR_RESULT_UNKNOWN_ACCOUNT};
    const enum cr_result result = cr_admission_check_sender(context);
    if (result != CR_RESULT_OK) return (struct terms){.result = result};
    if (is_draft(context))
        return (struct terms){.result = cr_draft_check_quota(context),
                              .fee = cr_draft_fee(context)};
    const struct terms terms = {.result = cr_admission_check_quota(context),
                                .fee = cr_fees_of(context)};
    if (is_voided) return terms;
    const bool is_hindered = terms.result != CR_RESULT_OK || terms.fee > 0;
    return is_hindered && cr_allowance_covers(context) ? (struct terms){.is_free = true} : terms;
}

enum cr_result cr_rules_judge(const struct cr_context *context)
{
    if (context->tx->needs_budget && context->settings->fuel_per_second == 0)
        return CR_RESULT_OVER_FUEL;
    const struct terms terms = find_terms(context);
    struct cr_account account __attribute__((uninitialized));
    if (terms.result != CR_RESULT_OK || terms.fee == 0) return terms.result;
    const bool found = cr_ledger_find_account(context->state, &context->tx->account, &account);
    return found && account.balance >= terms.fee ? CR_RESULT_OK : CR_RESULT_FEE_UNPAID;
}

enum cr_result cr_rules_admit(const struct cr_context *context)
{
    const struct terms terms = find_terms(context);
    if (terms.result != CR_RESULT_OK) return terms.result;
    const enum cr_result result = cr_fees_take(context, &context->tx->account, terms.fee);
    if (terms.is_free)
        cr_allowance_use(context);
    else if (result == CR_RESULT_OK)
        cr_admission_count(context);
    return result;
}

void cr_rules_end_tx(const struct cr_context *context, const uint8_t *results)
{
    if (is_draft(context)) cr_draft_follow_votes(context, results);
}

/* ---- proposals ---- */

/* The members have paid for the transactions and their bytes; the group pays for the operations. */
enum cr_result cr_rules_admit_proposal(const struct cr_context *context)
{
    const struct cr_tx *tx = context->tx;
    if (is_draft(context)) return cr_draft_check_quota(context);
    if (cr_allowance_protects(context)) return CR_RESULT_OK;
    const enum cr_result result = cr_admission_check_quota(context);
    if (result != CR_RESULT_OK) return result;
    return cr_fees_take(context, &tx->account, cr_rules_fee(context));
}

uint64_t cr_rules_fee(const struct cr_context *context)
{
    if (context->tx->signature) return find_terms(context).fee;
    if (is_draft(context) || cr_allowance_protects(context)) return 0;
    return context->tx->ops_count * context->settings->fee_operation;
}

void cr_rules_settle_proposal(const struct cr_context *context, enum cr_result result,
                              uint32_t position)
{
    if (result == CR_RESULT_OK) cr_admission_count(context);
    if (is_draft(context))
        cr_draft_settle(context, &context->tx->id, result, position);
    else
        cr_approvals_settle(context, &context->tx->id, result, position);
}

/* ---- for readers ---- */

bool cr_rules_next_votes(const struct cr_genesis *genesis, const struct cr_state *state,
                         uint64_t epoch, uint64_t now_ms, struct cr_entry_committee *next,
                         struct cr_vote_goals *goals)
{
    struct cr_entry_committee now;
    struct cr_vote_goals unused;
    if (goals == NULL) goals = &unused;
    if (!cr_validators_stakes(genesis, state, epoch, &now)) return false;
    if (cr_protocol_is_draft(now.protocol))
        return cr_draft_next_votes(genesis, state, epoch, next, goals);
    if (cr_protocol_has(now.protocol, CR_FEATURE_GOVERNANCE))
        return cr_staking_next_votes(genesis, state, epoch, now_ms, next, goals);
    if (!cr_validators_stakes(genesis, state, epoch + 1, next)) return false;
    *goals = (struct cr_vote_goals){0};
    memcpy(goals->goal, next->stake, next->count * sizeof next->stake[0]);
    return true;
}
