/* SPDX-License-Identifier: Apache-2.0 */
/* A trial gives the results of a proposal, and leaves the state alone. */
#include "ledger/trial.h"

#include "ledger/testing/accounts.h"
#include "ledger/view.h"

static uint8_t results[CR_OPS_MAX];

static enum cr_result try_out(const struct world *world, const struct draft *draft)
{
    struct cr_state state = world->host.state;
    struct cr_arena arena;
    struct cr_view view;
    struct cr_tx tx;
    struct cr_ledger_tx_result outcome;
    state.put = NULL;
    state.erase = NULL;
    assert_int_equal(cr_tx_decode_unsigned(draft->bytes, draft->count, &tx), CR_OK);
    cr_view_init(&view, &world->genesis, &state, world_head(world), 0);
    view.context.host = &world->host;
    view.context.tx = &tx;
    cr_arena_init_measure(&arena);
    (void)cr_trial_init(&arena);
    void *memory = aligned_alloc(64, arena.bytes_used);
    cr_arena_init(&arena, memory, arena.bytes_used);
    cr_trial_run(cr_trial_init(&arena), &view, &outcome);
    if (outcome.ops != NULL) memcpy(results, outcome.ops, tx.ops_count);
    free(memory);
    return outcome.result;
}

/* Each prefix needs the one before it, so the operations must see each other's writes. */
static void a_trial_ends_as_the_execution_does(void **unused)
{
    (void)unused;
    struct world *world = accounts_world_new();
    const struct cr_genesis_group rule = rule_of(1, 1, 1);
    const struct cr_hash group = rule_id(&rule);
    world->genesis.groups[world->genesis.groups_count++] = rule;
    world->genesis.operator_account = group;
    cr_ledger_start_genesis(world->ledger);
    const struct cr_op ops[] = {
        {.type = CR_OP_PREFIX, .key = (const uint8_t *)"a/", .key_bytes = 2, .to = group},
        {.type = CR_OP_PREFIX,
         .key = (const uint8_t *)"a/b/",
         .key_bytes = 4,
         .to = test_account(2)},
        {.type = CR_OP_PUT, .key = (const uint8_t *)"a/b/c", .key_bytes = 5}};
    for (uint32_t count = 3; count >= 2; count--) {
        const struct cr_tx fields = draft_fields(world, group, 9);
        const struct draft draft = draft_with(&fields, ops, count);
        const enum cr_result result = try_out(world, &draft);
        assert_int_equal(result, count == 3 ? CR_RESULT_RESERVED : CR_RESULT_OK);
        assert_int_equal(results[count - 1], result);
        (void)propose(world, 1, &draft);
        assert_int_equal(get_proposal(world, &draft).last_result, result);
    }
    world_close(world);
}

static void a_trial_knows_the_quota_of_the_group(void **unused)
{
    (void)unused;
    struct world *world = accounts_world_open();
    const struct cr_genesis_group rule = rule_of(1, 1, 1);
    const struct draft draft = draft_of(world, create_group(world, &rule), op_nothing());
    EXPECT(try_out(world, &draft), OK);
    EXPECT(send_op(world, 0, op_quota(rule_id(&rule), (struct cr_quota){0})), OK);
    EXPECT(try_out(world, &draft), OVER_QUOTA);
    world_close(world);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_trial_ends_as_the_execution_does),
        cmocka_unit_test(a_trial_knows_the_quota_of_the_group),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
