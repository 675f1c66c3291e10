/* SPDX-License-Identifier: Apache-2.0 */
/* Fuel counts for quota and fee of its sender, and for the budget of its validator. */
#include "ledger/contracts/budgets.h"

#include "ledger/governance/organisations.h"
#include "ledger/testing/contracts.h"
#include "ledger/view.h"

/* A trap uses all of its fuel, and takes no time. */
static struct cr_op op_burn(struct cr_hash contract, uint64_t fuel)
{
    static struct script traps;
    if (traps.count == 0) DO(&traps, DO_TRAP);
    struct cr_op op = op_call(contract, &traps);
    op.fuel = fuel;
    return op;
}

/* Sends so many in one vertex of the seat. Returns how many have run. */
static uint32_t burn(struct world *world, uint32_t seat, struct cr_op op, uint32_t count)
{
    uint32_t ran = 0;
    world->author = seat;
    for (uint32_t i = 0; i < count; i++) {
        tx_begin(world, CALLER, 0);
        cr_tx_add(&world->builder, &op);
        tx_end(world);
    }
    world_commit(world);
    for (uint32_t i = 0; i < count; i++) {
        assert_int_equal(world->results[i].authentic,
                         world->results[i].result != CR_RESULT_OVER_FUEL);
        ran += world->results[i].authentic;
    }
    return ran;
}

/* Seat 0 floods for ten seconds. It gets the whole rate, less what seat 1 uses; and seat 1, which
 * asks for less than its quarter, is never refused. */
static void a_flood_gets_only_what_the_others_leave(void **unused)
{
    (void)unused;
    enum { RATE = 50 * 1000 * 1000, UNIT = 1000 * 1000, TURNS = 100 };
    struct world *world = contracts_world_open();
    const struct cr_op op = op_burn(deploy_puppet(world), UNIT);
    uint32_t flood = 0;
    world->unchecked = true;
    for (uint32_t turn = 0; turn < TURNS; turn++) {
        world->waited_ms += 80; /* and two commits of 10 */
        flood += burn(world, 0, op, 30);
        assert_int_equal(burn(world, 1, op, 1), 1);
    }
    const uint32_t left = 10 * (RATE / UNIT) - TURNS, burst = 2 * CR_BUDGET_MAX / UNIT;
    assert_in_range(flood, left, left + burst + 1);
    world_close(world);
}

static void over_fuel_is_no_outcome_and_holds_up_nothing_else(void **unused)
{
    (void)unused;
    struct world *world = contracts_world_open();
    const struct cr_hash id = deploy_puppet(world);
    assert_int_equal(burn(world, 0, op_burn(id, CR_FUEL_MAX - 1), 4), 3);
    const struct cr_tx fields = tx_fields(world, CALLER, WORLD_TTL);
    const struct cr_public_key key = test_key(CALLER);
    EXPECT(send_op(world, CALLER, op_nothing()), OK);
    for (uint32_t seat = 0; seat < 2; seat++) {
        world->author = seat;
        add_signed(world, &fields, &key, op_call(id, &nothing));
        world_commit(world);
        assert_int_equal(world->results[0].result, seat ? CR_RESULT_OK : CR_RESULT_OVER_FUEL);
    }
    world_close(world);
}

static void a_due_proposal_waits_for_an_approval_with_a_budget(void **unused)
{
    (void)unused;
    struct world *world = contracts_world_open();
    const struct cr_hash id = deploy_puppet(world);
    const struct cr_genesis_group rule = rule_of(1, CALLER, 1);
    const struct draft draft = draft_of(world, create_group(world, &rule), op_call(id, &nothing));
    assert_int_equal(burn(world, 0, op_burn(id, CR_FUEL_MAX - 1), 4), 3);
    assert_int_equal(propose(world, CALLER, &draft), 0);
    world->author = 1;
    assert_int_equal(approve(world, CALLER, &draft), 1);
    world_close(world);
}

static void a_failed_proposal_takes_its_fuel(void **unused)
{
    (void)unused;
    struct world *world = contracts_world_open();
    const struct cr_op op = op_burn(deploy_puppet(world), CR_FUEL_MAX);
    const struct cr_genesis_group rule = rule_of(1, CALLER, 1);
    const struct draft draft = draft_of(world, create_group(world, &rule), op);
    assert_int_equal(propose(world, CALLER, &draft), 0);
    assert_int_equal(get_proposal(world, &draft).last_result, CR_RESULT_TRAPPED);
    assert_int_equal(cr_ledger_fuel_used(world->ledger), CR_FUEL_MAX);
    assert_in_range(cr_ledger_fuel_available(world->ledger, 0), CR_BUDGET_MAX,
                    CR_BUDGET_MAX * 3 / 2);
    world_close(world);
}

static void stored_code_and_closing_commits_are_limited(void **unused)
{
    (void)unused;
    struct world *world = contracts_world_open();
    (void)store_puppet(world, 0);
    assert_int_equal(cr_ledger_fuel_available(world->ledger, 0), 2 * CR_BUDGET_MAX);
    static const uint8_t junk[CR_MODULE_BYTES_MAX];
    const struct cr_op code = {.type = CR_OP_CODE, .value = junk, .value_bytes = sizeof junk};
    assert_int_equal(burn(world, 0, code, 11), 10);

    world->waited_ms += 5000;
    const struct cr_op op = op_burn(deploy_puppet(world), CR_FUEL_MAX / 2);
    world->closing = true;
    assert_int_equal(burn(world, 1, op, 4), 2);
    world_close(world);
}

static void a_pause_stops_contracts_and_not_its_own_end(void **unused)
{
    (void)unused;
    struct world *world = contracts_world_open();
    const struct cr_hash id = deploy_puppet(world);
    set_setting(world, "fuel_per_second", 0);
    EXPECT(play(world, id, &nothing), OVER_FUEL);
    assert_int_equal(cr_ledger_fuel_available(world->ledger, 0), INT64_MIN);
    set_setting(world, "fuel_per_second", 1);
    EXPECT(play(world, id, &nothing), OK);
    world_close(world);
}

/* The time stands, as after clocks that had jumped ahead. */
static void commits_refill_budgets_without_time(void **unused)
{
    (void)unused;
    struct world *world = contracts_world_open();
    const struct cr_op op = op_burn(deploy_puppet(world), CR_FUEL_MAX);
    world->waited_ms += UINT64_C(100) * WORLD_EPOCH_MS;
    assert_int_equal(burn(world, 0, op, 3), 2);
    const int64_t before = cr_ledger_fuel_available(world->ledger, 0);
    world_skip_to(world, world_head(world)->index + 10);
    assert_int_equal(cr_ledger_fuel_available(world->ledger, 0) - before, 10 * 5000 * 50);
    world_close(world);
}

/* A call with a module takes more than the pool holds, and the seat has almost no share. Returns
 * how many of twenty such transactions run, one each second. */
static uint32_t overdraw_small_seat(uint32_t protocol)
{
    enum { SMALL = 3 };
    static const uint8_t junk[CR_MODULE_BYTES_MAX];
    const struct cr_op code = {.type = CR_OP_CODE, .value = junk, .value_bytes = sizeof junk};
    struct world *world = contracts_world_new();
    uint32_t ran = 0;
    world->genesis.protocol = world->host.newest_protocol = protocol;
    world->genesis.params.epoch_ms = CR_DAY_MS; /* it caps the ledger time */
    for (uint32_t seat = 0; seat < world->genesis.validators_count; seat++)
        world->genesis.validators[seat].stake = seat == SMALL ? 1 : 100000;
    cr_ledger_start_genesis(world->ledger);
    const struct cr_op call = op_burn(deploy_puppet(world), CR_FUEL_MAX);
    world->author = SMALL;
    for (uint32_t turn = 0; turn < 20; turn++) {
        world->waited_ms += 1000;
        tx_begin(world, CALLER, 0);
        cr_tx_add(&world->builder, &call);
        cr_tx_add(&world->builder, &code);
        ran += tx_run(world) != CR_RESULT_OVER_FUEL;
    }
    world_close(world);
    return ran;
}

static void fuel_that_nobody_can_save_pays_debts(void **unused)
{
    (void)unused;
    assert_in_range(overdraw_small_seat(CR_PROTOCOL_3), 10, 11);
    assert_int_equal(overdraw_small_seat(CR_PROTOCOL_4), 20);
}

/* The other seats are full, so all of the refill helps. */
static void a_seat_knows_when_it_can_go_on(void **unused)
{
    (void)unused;
    struct world *world = contracts_world_open();
    const struct cr_op op = op_burn(deploy_puppet(world), 7000000);
    assert_int_equal(cr_ledger_fuel_wait_us(world->ledger, 0), 0);
    set_setting(world, "fuel_per_second", 1000000);
    assert_int_equal(burn(world, 0, op, 4), 3);
    const uint64_t wait_us = cr_ledger_fuel_wait_us(world->ledger, 0);
    assert_int_equal(wait_us, 1 - cr_ledger_fuel_available(world->ledger, 0));
    world->waited_ms += wait_us / 1000 - 10; /* a commit takes 10 ms */
    assert_int_equal(burn(world, 0, op, 1), 0);
    assert_int_equal(burn(world, 0, op, 1), 1);
    world_close(world);
}

static uint64_t used_bytes(const struct world *world)
{
    const struct cr_hash id = test_account(CALLER);
    struct cr_organisation organisation;
    assert_true(cr_organisations_find(&world->host.state, &id, &organisation));
    return organisation.usage.bytes;
}

/* A call, a proposal of it, and a proposal of that cost the sender the same for the fuel. */
static void declared_fuel_counts_for_quota_and_fee_at_any_depth(void **unused)
{
    (void)unused;
    enum { FUEL = 160 * 1000, MONEY = 1000 * 1000 };
    struct world *world = contracts_world_new();
    chain_set(world, "economy", 1);
    chain_set(world, "fee_operation", 1);
    world->genesis.accounts[OWNER].balance = world->genesis.accounts[CALLER].balance = MONEY;
    cr_ledger_start_genesis(world->ledger);
    const struct cr_genesis_group rule = rule_of(2, CALLER, 2);
    const struct cr_hash group = create_group(world, &rule);
    struct cr_op op = op_burn(deploy_puppet(world), FUEL);
    struct draft drafts[8];
    EXPECT(send_op(world, 0, op_quota(test_account(CALLER), NO_LIMITS)), OK);
    for (size_t depth = 0; depth < CR_COUNT_OF(drafts); depth++) {
        const uint64_t bytes = used_bytes(world), balance = world_balance(world, CALLER);
        tx_begin(world, CALLER, 0);
        cr_tx_add(&world->builder, &op);
        tx_end(world);
        const uint64_t tx_bytes = world->payload_bytes - 4;
        world_commit(world);
        assert_int_equal(used_bytes(world) - bytes, tx_bytes + FUEL / CR_FUEL_PER_BYTE);
        assert_int_equal(balance - world_balance(world, CALLER), 1 + FUEL / CR_FUEL_PER_OPERATION);
        drafts[depth] = draft_of(world, group, op);
        op = op_propose(&drafts[depth]);
    }
    world_close(world);
}

static uint64_t fuel_of_proposals(struct world *world, struct cr_op op)
{
    const struct draft draft = draft_of(world, test_account(CALLER), op);
    struct cr_view view;
    struct cr_tx tx;
    assert_int_equal(cr_tx_decode_unsigned(draft.bytes, draft.count, &tx), CR_OK);
    cr_view_init(&view, &world->genesis, &world->host.state, world_head(world), 0);
    view.context.tx = &tx;
    return cr_fuel_of_proposals(&view.context);
}

static void a_node_sees_the_fuel_behind_an_approval(void **unused)
{
    (void)unused;
    struct world *world = contracts_world_open();
    const struct cr_genesis_group rule = rule_of(2, CALLER, 2);
    const struct cr_hash group = create_group(world, &rule);
    const struct draft call = draft_of(world, group, op_call(deploy_puppet(world), &nothing));
    const struct draft outer = draft_of(world, group, op_approve(call.id, false));
    const struct draft plain = draft_of(world, group, op_nothing());
    assert_int_equal(fuel_of_proposals(world, op_propose(&call)), TEST_FUEL);
    assert_int_equal(fuel_of_proposals(world, op_approve(call.id, false)), CR_FUEL_MAX);
    assert_int_equal(propose(world, CALLER, &call) + propose(world, CALLER, &plain), 0);
    assert_int_equal(fuel_of_proposals(world, op_approve(call.id, false)), TEST_FUEL);
    assert_int_equal(fuel_of_proposals(world, op_propose(&outer)), TEST_FUEL);
    assert_int_equal(fuel_of_proposals(world, op_approve(call.id, true)), 0);
    assert_int_equal(fuel_of_proposals(world, op_approve(plain.id, false)), 0);
    world_close(world);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_flood_gets_only_what_the_others_leave),
        cmocka_unit_test(over_fuel_is_no_outcome_and_holds_up_nothing_else),
        cmocka_unit_test(a_due_proposal_waits_for_an_approval_with_a_budget),
        cmocka_unit_test(a_failed_proposal_takes_its_fuel),
        cmocka_unit_test(stored_code_and_closing_commits_are_limited),
        cmocka_unit_test(a_pause_stops_contracts_and_not_its_own_end),
        cmocka_unit_test(commits_refill_budgets_without_time),
        cmocka_unit_test(fuel_that_nobody_can_save_pays_debts),
        cmocka_unit_test(a_seat_knows_when_it_can_go_on),
        cmocka_unit_test(declared_fuel_counts_for_quota_and_fee_at_any_depth),
        cmocka_unit_test(a_node_sees_the_fuel_behind_an_approval),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
