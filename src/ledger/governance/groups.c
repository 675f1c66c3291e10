/* SPDX-License-Identifier: Apache-2.0 */
#include "ledger/governance/groups.h"

#include "ledger/accounts.h"
#include "ledger/epochs/validators.h"
#include "ledger/governance/rule_cache.h"
#include "ledger/governance/seats.h"
#include "ledger/named_entry.h"

_Static_assert((int)CR_GROUP_MEMBERS_MAX <= (int)CR_VALIDATORS_MAX, "struct cr_group holds both");
_Static_assert(sizeof((struct cr_genesis_group *)0)->salt == CR_GROUP_SALT_BYTES &&
                   sizeof((struct cr_genesis_group *)0)->members ==
                       (size_t)CR_GROUP_MEMBERS_MAX * CR_MEMBER_BYTES,
               "a group of the genesis has the fields of the operation");

static struct cr_entry_name name_of(const struct cr_hash *id)
{
    return (struct cr_entry_name){CR_ENTRY_GROUP, id->bytes, CR_HASH_BYTES};
}

/* ---- rules ---- */

static struct cr_member read_member(struct cr_reader *reader)
{
    struct cr_member member = {.account = cr_read_hash(reader)};
    member.weight = cr_read_le(reader, 4);
    return member;
}

struct cr_hash cr_groups_id(const struct cr_op *op)
{
    struct cr_hasher hasher;
    CR_ASSERT(op->key_bytes == CR_GROUP_SALT_BYTES);
    cr_hasher_init(&hasher);
    cr_hasher_add(&hasher, "CRGRP1", 7); /* with its zero byte */
    cr_hasher_add(&hasher, op->key, op->key_bytes);
    cr_hasher_add_le(&hasher, op->amount, 8);
    cr_hasher_add_le(&hasher, op->value_bytes / CR_MEMBER_BYTES, 2);
    cr_hasher_add(&hasher, op->value, op->value_bytes);
    return cr_hasher_end(&hasher);
}

bool cr_groups_is_rule(const struct cr_op *op)
{
    struct cr_reader reader = cr_reader_of(op->value, op->value_bytes);
    struct cr_hash last = {{0}};
    uint64_t total = 0;
    for (uint32_t i = 0; i < op->value_bytes / CR_MEMBER_BYTES; i++) {
        const struct cr_member member = read_member(&reader);
        if (member.weight == 0 || cr_hash_compare(&last, &member.account) >= 0) return false;
        last = member.account;
        total += member.weight;
    }
    return op->amount >= 1 && op->amount <= total;
}

struct cr_op cr_groups_op_of(const struct cr_genesis_group *group)
{
    return (struct cr_op){.type = CR_OP_GROUP,
                          .key = group->salt,
                          .key_bytes = sizeof group->salt,
                          .amount = group->threshold,
                          .value = group->members,
                          .value_bytes = group->count * CR_MEMBER_BYTES};
}

/* ---- reading ---- */

/* The owner of several seats is one member. */
static void add_weight(struct cr_group *group, const struct cr_hash *account, uint64_t weight)
{
    uint32_t at = 0;
    while (at < group->count && !cr_hash_equal(&group->members[at].account, account))
        at++;
    if (at == group->count) group->members[group->count++] = (struct cr_member){*account, 0};
    group->members[at].weight += weight;
}

static bool read_validators(const struct cr_context *context, struct cr_group *out)
{
    const uint64_t epoch = context->epoch->number;
    struct cr_entry_committee committee;
    uint64_t total = 0;
    if (!cr_validators_stakes(context->genesis, context->state, epoch, &committee)) return false;
    out->count = 0;
    for (uint32_t seat = 0; seat < committee.count; seat++) {
        if (committee.stake[seat] == 0) continue;
        const struct cr_hash owner = cr_seats_owner(context->genesis, context->state, epoch, seat);
        add_weight(out, &owner, committee.stake[seat]);
        total += committee.stake[seat];
    }
    out->threshold = total - (total - 1) / 3;
    return total > 0;
}

/* Reading hashes the key of each seat, and any account can cause 32 reads per transaction. */
static bool find_validators(const struct cr_context *context, struct cr_group *out)
{
    struct cr_rule_cache *cache = context->cache;
    if (cache == NULL) return read_validators(context, out);
    if (cache->validators_epoch != context->epoch->number) {
        if (!read_validators(context, &cache->validators)) return false;
        cache->validators_epoch = context->epoch->number;
    }
    *out = cache->validators;
    return true;
}

bool cr_groups_find(const struct cr_context *context, const struct cr_hash *id,
                    struct cr_group *out)
{
    const struct cr_hash validators = cr_validators_group();
    struct cr_reader body;
    if (cr_hash_equal(id, &validators)) return find_validators(context, out);
    if (!cr_named_find(context->state, name_of(id), &body)) return false;
    out->threshold = cr_read_le(&body, 8);
    out->count = (uint32_t)cr_min(cr_read_le(&body, 2), CR_GROUP_MEMBERS_MAX);
    for (uint32_t i = 0; i < out->count; i++)
        out->members[i] = read_member(&body);
    return cr_reader_end(&body) == CR_OK;
}

uint64_t cr_group_weight(const struct cr_group *group, const struct cr_hash *account)
{
    for (uint32_t i = 0; i < group->count; i++)
        if (cr_hash_equal(&group->members[i].account, account)) return group->members[i].weight;
    return 0;
}

bool cr_groups_has_member(const struct cr_context *context, const struct cr_hash *group,
                          const struct cr_hash *account)
{
    struct cr_group found __attribute__((uninitialized));
    return cr_groups_find(context, group, &found) && cr_group_weight(&found, account) > 0;
}

/* ---- writing ---- */

static void put_rule(const struct cr_state *state, const struct cr_hash *id, const struct cr_op *op)
{
    uint8_t bytes[CR_ENTRY_BYTES_MAX] __attribute__((uninitialized));
    struct cr_writer entry = cr_named_begin(name_of(id), bytes);
    cr_write_le(&entry, op->amount, 8);
    cr_write_le(&entry, op->value_bytes / CR_MEMBER_BYTES, 2);
    cr_write_bytes(&entry, op->value, op->value_bytes);
    cr_named_put(state, &entry);
}

/* False: it exists. */
static bool create_account(const struct cr_context *context, const struct cr_hash *id)
{
    if (cr_accounts_has(context->state, id)) return false;
    cr_accounts_put(context->state, id,
                    &(struct cr_account){.registered_at = context->commit_index});
    return true;
}

static enum cr_result create_group(const struct cr_context *context, const struct cr_op *op)
{
    const struct cr_hash id = cr_groups_id(op);
    if (!create_account(context, &id)) return CR_RESULT_ALREADY_REGISTERED;
    put_rule(context->state, &id, op);
    return CR_RESULT_OK;
}

void cr_groups_begin(const struct cr_context *context)
{
    const struct cr_hash validators = cr_validators_group();
    (void)create_account(context, &validators);
    for (uint32_t i = 0; i < context->genesis->groups_count; i++) {
        const struct cr_op op = cr_groups_op_of(&context->genesis->groups[i]);
        (void)create_group(context, &op);
    }
}

/* A mistyped member could make a threshold unreachable for ever. */
static bool are_other_accounts(const struct cr_context *context, const struct cr_op *op)
{
    struct cr_reader reader = cr_reader_of(op->value, op->value_bytes);
    for (uint32_t i = 0; i < op->value_bytes / CR_MEMBER_BYTES; i++) {
        const struct cr_member member = read_member(&reader);
        if (!cr_accounts_has(context->state, &member.account)) return false;
        if (op->key == NULL && cr_hash_equal(&member.account, &context->tx->account)) return false;
    }
    return true;
}

enum cr_result cr_rule_group(const struct cr_context *context, const struct cr_op *op)
{
    const struct cr_hash *sender = &context->tx->account;
    struct cr_reader body;
    if (!cr_groups_is_rule(op) || !are_other_accounts(context, op)) return CR_RESULT_BAD_GROUP;
    if (op->key != NULL) return create_group(context, op);
    if (!cr_named_find(context->state, name_of(sender), &body)) return CR_RESULT_BAD_GROUP;
    put_rule(context->state, sender, op);
    return CR_RESULT_OK;
}
