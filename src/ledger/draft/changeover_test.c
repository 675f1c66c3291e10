/* SPDX-License-Identifier: Apache-2.0 */
/* What a chain of the draft takes along into protocol 2 (docs/spec/protocol-1.md). */
#include "ledger/governance/account_keys.h"
#include "ledger/testing/accounts.h"
#include "ledger/testing/staking.h"

enum { MEMBERS = 5, SAFE = 3, CLERK = 100, NEW = 103 };

static struct world *draft_new(void)
{
    struct world *world = chain_new(MEMBERS, 100, 0);
    world->genesis.protocol = CR_PROTOCOL_DRAFT;
    world->host.newest_protocol = CR_PROTOCOL_2;
    world->host.verify = verify_marked;
    return world;
}

static void change_over(struct world *world)
{
    for (uint32_t seat = 0; seat < MEMBERS; seat++)
        tx_signal(world, seat, CR_PROTOCOL_2);
    end_epochs(world, 1);
    assert_int_equal(votes_in(world, chain_epoch(world) - 1).protocol, CR_PROTOCOL_DRAFT);
    assert_int_equal(votes_in(world, chain_epoch(world)).protocol, CR_PROTOCOL_2);
}

static struct cr_settings running(const struct world *world)
{
    return cr_settings_running(&world->genesis, &world->host.state);
}

static void periods_become_times(void **unused)
{
    (void)unused;
    struct world *world = draft_new();
    chain_set(world, "unbonding_epochs", 3);
    EXPECT(change_setting(chain_start(world), "jail_ms", 1), BAD_SETTING);
    EXPECT(change_setting(world, "quota_window", 100), OK);
    change_over(world);
    const struct cr_settings settings = running(world);
    const struct cr_hash hash = cr_settings_hash(&settings);
    assert_int_equal(settings.protocol, CR_PROTOCOL_2);
    assert_int_equal(settings.quota_window_ms, 2500);
    assert_int_equal(settings.unbonding_ms, 3 * WORLD_EPOCH_MS);
    assert_int_equal(settings.proposal_ttl_ms, (uint64_t)CR_COMMIT_MS << 26);
    assert_int_equal(settings.emission_ms, WORLD_EPOCH_MS);
    const struct cr_entry_committee votes = votes_in(world, 2);
    assert_true(cr_hash_equal(&votes.settings, &hash));
    world_close(world);
}

/* Without a deciding account nobody could ever invite a validator. */
static void joining_stays_open_only_where_nobody_decides(void **unused)
{
    (void)unused;
    for (uint32_t has_decider = 0; has_decider <= 1; has_decider++) {
        struct world *world = draft_new();
        chain_set(world, "economy", 1);
        if (!has_decider) world->genesis.operator_account = (struct cr_hash){{0}};
        EXPECT(join(chain_start(world), BANK, MEMBERS, 10), OK);
        change_over(world);
        EXPECT_VOTES(world, 100, 100, 100, 100, 100, 10);
        assert_int_equal(running(world).open_joining, !has_decider);
        world_close(world);
    }
}

/* The epochs after the changeover are short, so the time alone would not free it. */
static void an_unbonding_ends_in_the_epoch_that_the_draft_has_named(void **unused)
{
    (void)unused;
    struct world *world = draft_new();
    chain_set(world, "economy", 1);
    chain_set(world, "unbonding_epochs", 4);
    EXPECT(by_owner(chain_start(world), CR_OP_UNBOND, 0, 7), OK);
    end_epochs(world, 1);
    change_over(world);
    world->epoch_ms = 0;
    end_epochs(world, 2);
    EXPECT(by_owner(world, CR_OP_WITHDRAW, 0, 0), TOO_EARLY);
    EXPECT(report(world, 1, CR_CONFLICT_STATEMENT, 1), OK);
    end_epochs(world, 1);
    assert_int_equal(chain_epoch(world), 1 + 4 + 1);
    EXPECT(by_owner(world, CR_OP_WITHDRAW, 0, 0), OK);
    assert_int_equal(balance_of(world, node_key(0)), 7);
    end_epochs(world, 5);
    EXPECT(report(world, 2, CR_CONFLICT_STATEMENT, 3), OK);
    world_close(world);
}

static void open_proposals_go_on_and_failed_ones_are_over(void **unused)
{
    (void)unused;
    struct world *world = chain_start(draft_new());
    const struct cr_genesis_group rule = rule_of(2, BANK, 2);
    const struct cr_hash group = create_group(world, &rule);
    const struct cr_op pay = {.type = CR_OP_TRANSFER, .to = test_account(SAFE), .amount = 1};
    const struct draft open = draft_of(world, group, pay), failed = draft_of(world, group, pay);
    assert_int_equal(propose(world, BANK, &open) + propose(world, BANK, &failed), 0);
    assert_int_equal(approve(world, STRANGER, &failed), 0);
    change_over(world);
    EXPECT(send_op(world, BANK, (struct cr_op){.type = CR_OP_TRANSFER, .to = group, .amount = 2}),
           OK);
    EXPECT(send_op(world, STRANGER, op_approve(failed.id, false)), NO_SUCH_PROPOSAL);
    assert_int_equal(approve(world, STRANGER, &open), 1);
    end_epochs(world, 1);
    assert_int_equal(cr_proposals_count_open(&world->host.state), 0);
    world_close(world);
}

/* The thief of the clerk's key has named STRANGER as its recovery account. */
static void a_pending_key_holds_and_the_organisation_guards(void **unused)
{
    (void)unused;
    struct world *world = chain_start(draft_new());
    const struct cr_op lock = {.type = CR_OP_KEY, .to = test_account(CLERK), .flags = {true}};
    enrol(world, SAFE, CLERK);
    EXPECT(
        send_op(world, CLERK,
                (struct cr_op){.type = CR_OP_KEY, .to = lock.to, .other = test_account(STRANGER)}),
        OK);
    end_epochs(world, 1);
    EXPECT(send_op(world, SAFE, op_key(world, CLERK, NEW)), OK);
    change_over(world);
    EXPECT(send_op(world, STRANGER, lock), NOT_OWNER);
    EXPECT(send_signed(world, CLERK, NEW, op_nothing()), BAD_SIGNATURE);
    end_epochs(world, 1);
    EXPECT(send_signed(world, CLERK, CLERK, op_nothing()), BAD_SIGNATURE);
    EXPECT(send_signed(world, CLERK, NEW, op_nothing()), OK);
    world_close(world);
}

/* One ledger restarts after each commit around the changeover. */
static void a_restart_changes_nothing(void **unused)
{
    (void)unused;
    struct world *worlds[] = {chain_start(draft_new()), chain_start(draft_new())};
    void *memory = NULL;
    for (uint32_t step = 0; step < 4; step++) {
        for (uint32_t i = 0; i < 2; i++) {
            if (step == 1) change_over(worlds[i]);
            if (step != 1) end_epochs(worlds[i], 1);
        }
        const struct cr_ledger_head head = *world_head(worlds[1]);
        free(memory);
        memory = world_restart(worlds[1], &head);
        assert_memory_equal(world_head(worlds[0]), world_head(worlds[1]), sizeof head);
    }
    free(memory);
    world_close(worlds[0]);
    world_close(worlds[1]);
}

static void a_lock_drops_the_key_that_a_thief_has_named_in_the_draft(void **unused)
{
    (void)unused;
    struct world *world = chain_start(draft_new());
    struct cr_op op = {.type = CR_OP_KEY, .to = test_account(CLERK), .other = test_account(SAFE)};
    enrol(world, BANK, CLERK);
    EXPECT(send_op(world, CLERK, op), OK);
    end_epochs(world, 1);
    EXPECT(send_op(world, SAFE, op_key(world, CLERK, NEW)), OK);
    change_over(world);
    op = (struct cr_op){.type = CR_OP_KEY, .to = test_account(CLERK), .flags = {true}};
    EXPECT(send_op(world, BANK, op), OK);
    end_epochs(world, 1);
    EXPECT(send_signed(world, CLERK, NEW, op_nothing()), BAD_SIGNATURE);
    world_close(world);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(periods_become_times),
        cmocka_unit_test(joining_stays_open_only_where_nobody_decides),
        cmocka_unit_test(an_unbonding_ends_in_the_epoch_that_the_draft_has_named),
        cmocka_unit_test(open_proposals_go_on_and_failed_ones_are_over),
        cmocka_unit_test(a_pending_key_holds_and_the_organisation_guards),
        cmocka_unit_test(a_restart_changes_nothing),
        cmocka_unit_test(a_lock_drops_the_key_that_a_thief_has_named_in_the_draft),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
