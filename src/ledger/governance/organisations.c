/* SPDX-License-Identifier: Apache-2.0 */
#include "ledger/governance/organisations.h"

#include "ledger/draft/periods.h"
#include "ledger/governance/marker.h"
#include "ledger/governance/possession.h"

bool cr_organisations_find(const struct cr_state *state, const struct cr_hash *id,
                           struct cr_organisation *out)
{
    struct cr_reader body;
    if (!cr_named_find(state, cr_named_by(CR_ENTRY_ORGANISATION, id), &body)) return false;
    out->quota.transactions = cr_read_le(&body, 8);
    out->quota.bytes = cr_read_le(&body, 8);
    out->quota.accounts = cr_read_le(&body, 8);
    out->enrolled = cr_read_le(&body, 8);
    out->usage.since_commit = cr_read_le(&body, 8);
    out->usage.transactions = cr_read_le(&body, 8);
    out->usage.bytes = cr_read_le(&body, 8);
    out->usage.since_ms = cr_named_is_version_2(&body) ? cr_read_le(&body, 8) : 0;
    return true;
}

static void put_organisation(const struct cr_state *state, const struct cr_hash *id,
                             const struct cr_organisation *organisation)
{
    uint8_t bytes[CR_ENTRY_BYTES_MAX] __attribute__((uninitialized));
    struct cr_writer entry = cr_named_begin(cr_named_by(CR_ENTRY_ORGANISATION, id), bytes);
    cr_write_le(&entry, organisation->quota.transactions, 8);
    cr_write_le(&entry, organisation->quota.bytes, 8);
    cr_write_le(&entry, organisation->quota.accounts, 8);
    cr_write_le(&entry, organisation->enrolled, 8);
    cr_write_le(&entry, organisation->usage.since_commit, 8);
    cr_write_le(&entry, organisation->usage.transactions, 8);
    cr_write_le(&entry, organisation->usage.bytes, 8);
    if (organisation->usage.since_ms > 0) {
        cr_named_set_version_2(&entry);
        cr_write_le(&entry, organisation->usage.since_ms, 8);
    }
    cr_named_put(state, &entry);
}

void cr_organisations_put_usage(const struct cr_state *state, const struct cr_hash *id,
                                const struct cr_usage *usage)
{
    struct cr_organisation organisation;
    if (!cr_organisations_find(state, id, &organisation)) return; /* the backend has failed */
    organisation.usage = *usage;
    put_organisation(state, id, &organisation);
}

struct cr_usage cr_usage_at(const struct cr_usage *usage, const struct cr_context *context)
{
    if (cr_settings_are_draft(context->settings)) return cr_draft_usage_at(usage, context);
    if (usage->since_ms > 0 &&
        context->now_ms < usage->since_ms + context->settings->quota_window_ms)
        return *usage;
    return (struct cr_usage){.since_commit = context->commit_index, .since_ms = context->now_ms};
}

struct cr_enrolment cr_organisations_enrolment(const struct cr_state *state,
                                               const struct cr_hash *account)
{
    struct cr_enrolment enrolment = {0};
    struct cr_reader body;
    if (!cr_named_find(state, cr_named_by(CR_ENTRY_ENROLMENT, account), &body)) return enrolment;
    enrolment.organisation = cr_read_hash(&body);
    if (cr_named_is_version_2(&body)) enrolment.left_at = cr_read_le(&body, 8);
    return enrolment;
}

static void put_enrolment(const struct cr_state *state, const struct cr_hash *account,
                          const struct cr_enrolment *enrolment)
{
    uint8_t bytes[CR_ENTRY_BYTES_MAX] __attribute__((uninitialized));
    struct cr_writer entry = cr_named_begin(cr_named_by(CR_ENTRY_ENROLMENT, account), bytes);
    cr_write_hash(&entry, &enrolment->organisation);
    if (enrolment->left_at > 0) {
        cr_named_set_version_2(&entry);
        cr_write_le(&entry, enrolment->left_at, 8);
    }
    cr_named_put(state, &entry);
}

struct cr_hash cr_organisations_of(const struct cr_state *state, const struct cr_hash *account)
{
    const struct cr_enrolment enrolment = cr_organisations_enrolment(state, account);
    return enrolment.left_at == 0 ? enrolment.organisation : (struct cr_hash){{0}};
}

void cr_organisations_leave(const struct cr_context *context, const struct cr_hash *account)
{
    struct cr_enrolment enrolment = cr_organisations_enrolment(context->state, account);
    struct cr_organisation organisation;
    if (!cr_organisations_find(context->state, &enrolment.organisation, &organisation))
        return; /* the backend has failed */
    organisation.enrolled--;
    enrolment.left_at = context->commit_index;
    put_organisation(context->state, &enrolment.organisation, &organisation);
    put_enrolment(context->state, account, &enrolment);
}

/* The usage so far and the enrolled accounts stay. */
static void set_quota(const struct cr_state *state, const struct cr_hash *id,
                      const struct cr_quota *quota)
{
    struct cr_organisation organisation = {0};
    (void)cr_organisations_find(state, id, &organisation);
    if (quota->transactions != CR_NUMBER_STAYS)
        organisation.quota.transactions = quota->transactions;
    if (quota->bytes != CR_NUMBER_STAYS) organisation.quota.bytes = quota->bytes;
    if (quota->accounts != CR_NUMBER_STAYS) organisation.quota.accounts = quota->accounts;
    put_organisation(state, id, &organisation);
    cr_marker_set(state, CR_ENTRY_ENROLMENT);
}

void cr_organisations_write_genesis(const struct cr_context *context)
{
    const struct cr_genesis *genesis = context->genesis;
    for (uint32_t i = 0; i < genesis->organisations_count; i++) {
        const struct cr_genesis_organisation *organisation = &genesis->organisations[i];
        set_quota(context->state, &organisation->account, &organisation->quota);
    }
}

enum cr_result cr_rule_quota(const struct cr_context *context, const struct cr_op *op)
{
    const struct cr_quota quota = {op->amount, op->numbers[0], op->numbers[1]};
    if (!cr_hash_equal(&context->tx->account, &context->settings->registrar))
        return CR_RESULT_NOT_OPERATOR;
    if (!cr_accounts_has(context->state, &op->to)) return CR_RESULT_UNKNOWN_RECEIVER;
    set_quota(context->state, &op->to, &quota);
    return CR_RESULT_OK;
}

/* The key must consent by its proof: the organisation can replace it afterwards. */
enum cr_result cr_rule_enrol(const struct cr_context *context, const struct cr_op *op)
{
    const struct cr_state *state = context->state;
    const struct cr_hash *sender = &context->tx->account;
    struct cr_account account = {.registered_at = context->commit_index};
    struct cr_organisation organisation;
    cr_op_public_key(op, &account.key);
    const struct cr_hash id = cr_public_key_account(&account.key);
    if (!cr_organisations_find(state, sender, &organisation)) return CR_RESULT_NO_SUCH_ORGANISATION;
    if (cr_accounts_has(state, &id)) return CR_RESULT_ALREADY_REGISTERED;
    if (organisation.enrolled >= organisation.quota.accounts) return CR_RESULT_TOO_MANY;
    const enum cr_result result = cr_possession_check(context, op, &account.key, sender);
    if (result != CR_RESULT_OK) return result;

    put_enrolment(state, &id, &(struct cr_enrolment){.organisation = *sender});
    cr_accounts_put(state, &id, &account);
    organisation.enrolled++;
    put_organisation(state, sender, &organisation);
    return CR_RESULT_OK;
}
