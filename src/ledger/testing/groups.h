/* SPDX-License-Identifier: Apache-2.0 */
/* groups.h: groups and proposals for the fixture of ledger/testing.h. */
#ifndef CR_LEDGER_TESTING_GROUPS_H
#define CR_LEDGER_TESTING_GROUPS_H

#include "ledger/governance/approvals.h"
#include "ledger/testing.h"

enum { PEOPLE = 8, SEATS = 4 }; /* accounts and validators of the genesis */

/* A chain of protocol 2 whose genesis the caller may still change. */
static inline struct world *groups_world_new(void)
{
    struct world *world = world_new();
    world_set_protocol(world, CR_PROTOCOL_2);
    world->host.newest_protocol = CR_PROTOCOL_2;
    world_set_validators(world, SEATS, 10);
    world->genesis.accounts_count = PEOPLE;
    for (uint32_t i = 0; i < PEOPLE; i++)
        world->genesis.accounts[i] = (struct cr_genesis_account){test_key(i), WORLD_BALANCE};
    return world;
}

static inline struct world *groups_world_open(void)
{
    struct world *world = groups_world_new();
    cr_ledger_start_genesis(world->ledger);
    return world;
}

static inline struct cr_context world_context(const struct world *world)
{
    return (struct cr_context){.genesis = &world->genesis,
                               .state = &world->host.state,
                               .epoch = &world_head(world)->epoch};
}

/* ---- rules ---- */

static inline int compare_test_members(const void *a, const void *b)
{
    return memcmp(a, b, CR_HASH_BYTES);
}

static inline void rule_add(struct cr_genesis_group *rule, struct cr_hash account, uint32_t weight)
{
    uint8_t *member = rule->members + (size_t)rule->count++ * CR_MEMBER_BYTES;
    memcpy(member, account.bytes, CR_HASH_BYTES);
    cr_store_le(member + CR_HASH_BYTES, weight, 4);
    qsort(rule->members, rule->count, CR_MEMBER_BYTES, compare_test_members);
}

/* `count` people from number `first` on, with the weight 1. */
static inline struct cr_genesis_group rule_of(uint64_t threshold, uint32_t first, uint32_t count)
{
    struct cr_genesis_group rule = {.threshold = threshold};
    for (uint32_t i = first; i < first + count; i++)
        rule_add(&rule, test_account(i), 1);
    return rule;
}

static inline struct cr_hash rule_id(const struct cr_genesis_group *rule)
{
    const struct cr_op op = cr_groups_op_of(rule);
    return cr_groups_id(&op);
}

/* The operation that gives its sender this rule. */
static inline struct cr_op op_change(const struct cr_genesis_group *rule)
{
    struct cr_op op = cr_groups_op_of(rule);
    op.key = NULL;
    op.key_bytes = 0;
    return op;
}

/* ---- proposals ---- */

struct draft {
    struct cr_hash id;
    uint32_t count;
    uint8_t bytes[CR_PROPOSAL_BYTES_MAX + 1];
};

static inline struct draft draft_with(const struct cr_tx *fields, const struct cr_op *ops,
                                      uint32_t count)
{
    struct draft draft;
    struct cr_tx_builder builder;
    cr_tx_begin(&builder, draft.bytes, sizeof draft.bytes, fields);
    for (uint32_t i = 0; i < count; i++)
        cr_tx_add(&builder, &ops[i]);
    assert_int_equal(cr_tx_end(&builder, &draft.id), CR_OK);
    draft.count = (uint32_t)builder.bytes_count;
    return draft;
}

/* Valid until the coming commit plus `ttl`. */
static inline struct cr_tx draft_fields(struct world *world, struct cr_hash group, uint64_t ttl)
{
    struct cr_tx fields = tx_fields(world, 0, ttl);
    fields.account = group;
    return fields;
}

static inline struct draft draft_of(struct world *world, struct cr_hash group, struct cr_op op)
{
    const struct cr_tx fields = draft_fields(world, group, 1000);
    return draft_with(&fields, &op, 1);
}

static inline struct cr_op op_propose(const struct draft *draft)
{
    return (struct cr_op){
        .type = CR_OP_PROPOSE, .value = draft->bytes, .value_bytes = draft->count};
}

static inline struct cr_op op_approve(struct cr_hash id, bool withdraws)
{
    return (struct cr_op){.type = CR_OP_APPROVE, .to = id, .flags = {withdraws}};
}

/* ---- sending ---- */

/* Executes one operation of a person in a commit of its own; returns its result. */
static inline enum cr_result send_op(struct world *world, uint32_t person, struct cr_op op)
{
    tx_begin(world, person, 0);
    cr_tx_add(&world->builder, &op);
    tx_end(world);
    world_commit(world);
    return world->results[0].result;
}

static inline struct cr_hash create_group(struct world *world, const struct cr_genesis_group *rule)
{
    assert_int_equal(send_op(world, 0, cr_groups_op_of(rule)), CR_RESULT_OK);
    return rule_id(rule);
}

/* Both return the count of proposals that were executed. */
static inline uint32_t propose(struct world *world, uint32_t person, const struct draft *draft)
{
    assert_int_equal(send_op(world, person, op_propose(draft)), CR_RESULT_OK);
    return world->results_count - 1;
}

static inline uint32_t approve(struct world *world, uint32_t person, const struct draft *draft)
{
    assert_int_equal(send_op(world, person, op_approve(draft->id, false)), CR_RESULT_OK);
    return world->results_count - 1;
}

static inline struct cr_group_proposal get_proposal(const struct world *world,
                                                    const struct draft *draft)
{
    struct cr_group_proposal proposal;
    assert_true(cr_proposals_find(&world->host.state, &draft->id, &proposal));
    return proposal;
}

#endif
