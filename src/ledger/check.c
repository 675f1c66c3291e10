/* SPDX-License-Identifier: Apache-2.0 */
#include "ledger/check.h"

#include <string.h>

#include "ledger/contracts/budgets.h"
#include "ledger/contracts/contract.h"
#include "ledger/contracts/loaded.h"
#include "ledger/entry.h"
#include "ledger/epochs/validators.h"
#include "ledger/named_entry.h"
#include "ledger/root.h"
#include "ledger/staking/invariants.h"
#include "ledger/staking/replacement.h"
#include "ledger/staking/stake.h"
#include "wire/features.h"

struct walk {
    const struct cr_genesis *genesis;
    const struct cr_ledger_head *head;
    uint32_t bucket;
    uint32_t entries_count; /* in this bucket so far */
    struct cr_hash last;
    cr_u128 balances;
};

static void check_account(struct walk *walk, const struct cr_state_value *value)
{
    struct cr_entry_account account;
    const enum cr_err err = cr_entry_decode_account(value->bytes, value->count, &account);
    CR_ASSERT(err == CR_OK);
    CR_ASSERT(account.registered_at <= walk->head->index);
    walk->balances += account.balance;
}

static void check_record(const struct walk *walk, const struct cr_state_value *value)
{
    struct cr_entry_record record;
    const enum cr_err err = cr_entry_decode_record(value->bytes, value->count, &record);
    CR_ASSERT(err == CR_OK);
    CR_ASSERT(record.version >= 1 && record.version <= walk->head->index);
}

static void check_recent(const struct walk *walk, const struct cr_state_value *value)
{
    struct cr_entry_recent recent;
    const enum cr_err err = cr_entry_decode_recent(value->bytes, value->count, &recent);
    CR_ASSERT(err == CR_OK);
    /* Protocol 2 can lower the limit, and earlier entries stay until they expire. */
    const uint64_t ttl_max =
        recent.commit_index > 0 ? CR_TX_TTL_MAX : walk->genesis->params.tx_ttl_max;
    CR_ASSERT(recent.valid_until_commit >= walk->head->index);
    CR_ASSERT(recent.valid_until_commit <= walk->head->index + ttl_max ||
              recent.result == CR_RESULT_VOIDED);
}

static void check_offence(const struct walk *walk, const struct cr_state_value *value)
{
    struct cr_entry_offence offence;
    const enum cr_err err = cr_entry_decode_offence(value->bytes, value->count, &offence);
    CR_ASSERT(err == CR_OK);
    CR_ASSERT(offence.commit_index >= 1 && offence.commit_index <= walk->head->index);
}

static void check_validator(const struct walk *walk, const struct cr_state_value *value)
{
    struct cr_entry_validator validator;
    const enum cr_err err = cr_entry_decode_validator(value->bytes, value->count, &validator);
    CR_ASSERT(err == CR_OK);
    CR_ASSERT(validator.since_epoch > CR_GENESIS_EPOCH);
    CR_ASSERT(validator.since_epoch <= walk->head->epoch.number + 1);
    CR_ASSERT(validator.seat >= walk->genesis->validators_count);
}

static void check_committee(const struct walk *walk, const struct cr_state_value *value)
{
    struct cr_entry_committee committee;
    const enum cr_err err = cr_entry_decode_committee(value->bytes, value->count, &committee);
    CR_ASSERT(err == CR_OK);
    CR_ASSERT(cr_validators_are_written(walk->genesis, committee.protocol) ||
              cr_era_start(committee.epoch + 1) > 0);
    CR_ASSERT(committee.epoch <= walk->head->epoch.number + 1);
    CR_ASSERT(committee.count >= walk->genesis->validators_count);
}

static bool are_budgets_valid(struct cr_entry_name name, struct cr_reader *body)
{
    struct cr_budgets budgets;
    struct cr_loaded loaded;
    if (name.count == strlen("loaded")) return cr_loaded_read(body, &loaded);
    return cr_budgets_read(body, name.count == 0 ? CR_BUDGET_FUEL : CR_BUDGET_READS, &budgets);
}

static void check_named(const struct cr_state_value *value)
{
    struct cr_entry_name name;
    struct cr_reader body;
    struct cr_stake stake;
    struct cr_service service;
    struct cr_replacement replacement;
    struct cr_economy economy;
    struct cr_contract contract;
    const enum cr_err err = cr_named_open(value->bytes, value->count, &name, &body);
    CR_ASSERT(err == CR_OK);
    CR_ASSERT(name.kind != CR_ENTRY_STAKE || cr_stake_read(&body, &stake));
    CR_ASSERT(name.kind != CR_ENTRY_REPLACEMENT || cr_replacement_read(&body, &replacement));
    CR_ASSERT(name.kind != CR_ENTRY_SERVICE || cr_service_read(&body, &service));
    CR_ASSERT(name.kind != CR_ENTRY_ECONOMY || cr_economy_read(&body, &economy));
    CR_ASSERT(name.kind != CR_ENTRY_CONTRACT || cr_contract_read(&body, &contract));
    CR_ASSERT(name.kind != CR_ENTRY_BUDGETS || are_budgets_valid(name, &body));
}

static void check_entry(void *context, const struct cr_hash *key,
                        const struct cr_state_value *value)
{
    struct walk *walk = context;
    struct cr_hash own = {{0}};
    CR_ASSERT(cr_state_bucket(key) == walk->bucket);
    CR_ASSERT(walk->entries_count == 0 || cr_hash_compare(&walk->last, key) < 0);
    const enum cr_err err = cr_entry_key_of(value->bytes, value->count, &own);
    CR_ASSERT(err == CR_OK);
    CR_ASSERT(cr_hash_equal(&own, key));
    walk->last = *key;
    walk->entries_count++;

    switch ((enum cr_entry_kind)value->bytes[0]) {
    case CR_ENTRY_ACCOUNT: check_account(walk, value); return;
    case CR_ENTRY_RECORD: check_record(walk, value); return;
    case CR_ENTRY_RECENT: check_recent(walk, value); return;
    case CR_ENTRY_OFFENCE: check_offence(walk, value); return;
    case CR_ENTRY_VALIDATOR: check_validator(walk, value); return;
    case CR_ENTRY_COMMITTEE: check_committee(walk, value); return;
    }
    check_named(value);
}

/* Fails with the name of the invariant. */
static void check_invariants(const struct cr_state *state, const struct cr_genesis *genesis,
                             const struct cr_economy *economy, uint64_t epoch)
{
    struct cr_entry_committee running;
    if (!cr_validators_stakes(genesis, state, epoch, &running) ||
        !cr_protocol_has(running.protocol, CR_FEATURE_GOVERNANCE))
        return;
    const uint32_t broken = cr_invariants_broken(genesis, state, epoch);
    for (uint32_t i = 0; i < CR_INVARIANTS; i++)
        if ((broken >> i & 1) != 0 || economy->failures[i] > 0)
            cr_assert_failed(cr_invariant_name((enum cr_invariant)i), __FILE__, __LINE__);
}

void cr_ledger_check_state(const struct cr_state *state, const struct cr_genesis *genesis,
                           const struct cr_ledger_head *head)
{
    struct walk walk = {.genesis = genesis, .head = head};
    for (uint32_t bucket = 0; bucket < CR_BUCKETS; bucket++) {
        walk.bucket = bucket;
        walk.entries_count = 0;
        state->scan(state->context, bucket, check_entry, &walk);
        struct cr_hash cached;
        if (state->bucket_get(state->context, bucket, &cached)) {
            const struct cr_hash now = cr_root_bucket(state, bucket);
            CR_ASSERT(cr_hash_equal(&cached, &now));
        }
    }
    const struct cr_economy economy = cr_economy_get(genesis, state);
    CR_ASSERT(walk.balances ==
              (economy.since > 0 ? economy.liquid : cr_economy_genesis_money(genesis)));
    check_invariants(state, genesis, &economy, head->epoch.number);
}
