/* SPDX-License-Identifier: Apache-2.0 */
#include "ledger/governance/organisations.h"

#include "ledger/governance/marker.h"
#include "ledger/governance/possession.h"

static struct cr_entry_name name_of(enum cr_named_kind kind, const struct cr_hash *account)
{
    return (struct cr_entry_name){kind, account->bytes, sizeof account->bytes};
}

bool cr_organisations_find(const struct cr_state *state, const struct cr_hash *id,
                           struct cr_organisation *out)
{
    struct cr_reader body;
    if (!cr_named_find(state, name_of(CR_ENTRY_ORGANISATION, id), &body)) return false;
    out->quota.transactions = cr_read_le(&body, 8);
    out->quota.bytes = cr_read_le(&body, 8);
    out->quota.accounts = cr_read_le(&body, 8);
    out->enrolled = cr_read_le(&body, 8);
    out->usage.since_commit = cr_read_le(&body, 8);
    out->usage.transactions = cr_read_le(&body, 8);
    out->usage.bytes = cr_read_le(&body, 8);
    return true;
}

static void put_organisation(const struct cr_state *state, const struct cr_hash *id,
                             const struct cr_organisation *organisation)
{
    uint8_t bytes[CR_ENTRY_BYTES_MAX] __attribute__((uninitialized));
    struct cr_writer entry = cr_named_begin(name_of(CR_ENTRY_ORGANISATION, id), bytes);
    cr_write_le(&entry, organisation->quota.transactions, 8);
    cr_write_le(&entry, organisation->quota.bytes, 8);
    cr_write_le(&entry, organisation->quota.accounts, 8);
    cr_write_le(&entry, organisation->enrolled, 8);
    cr_write_le(&entry, organisation->usage.since_commit, 8);
    cr_write_le(&entry, organisation->usage.transactions, 8);
    cr_write_le(&entry, organisation->usage.bytes, 8);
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

struct cr_usage cr_usage_at(const struct cr_usage *usage, uint64_t commit_index, uint64_t window)
{
    const uint64_t first = commit_index - commit_index % window;
    return usage->since_commit == first ? *usage : (struct cr_usage){.since_commit = first};
}

struct cr_hash cr_organisations_of(const struct cr_state *state, const struct cr_hash *account)
{
    struct cr_reader body;
    const bool found = cr_named_find(state, name_of(CR_ENTRY_ENROLMENT, account), &body);
    return found ? cr_read_hash(&body) : (struct cr_hash){{0}};
}

/* The usage so far and the enrolled accounts stay. */
static void set_quota(const struct cr_state *state, const struct cr_hash *id,
                      const struct cr_quota *quota)
{
    struct cr_organisation organisation = {0};
    (void)cr_organisations_find(state, id, &organisation);
    organisation.quota = *quota;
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

    uint8_t bytes[CR_ENTRY_BYTES_MAX] __attribute__((uninitialized));
    struct cr_writer entry = cr_named_begin(name_of(CR_ENTRY_ENROLMENT, &id), bytes);
    cr_write_hash(&entry, sender);
    cr_named_put(state, &entry);
    cr_accounts_put(state, &id, &account);
    organisation.enrolled++;
    put_organisation(state, sender, &organisation);
    return CR_RESULT_OK;
}
