/* SPDX-License-Identifier: Apache-2.0 */
/* A dry run, the sandbox of `contract test` and the ledger give the same results. Method: each seed
 * makes a chain with random fees, balances and quotas. An account or its group sends random batches
 * of calls with the fuel of their quote, and the sandbox repeats each call. */
#include "ledger/testing/contracts.h"

#include "base/prng.h"
#include "cli/contract/sandbox.h"
#include "ledger/quote.h"

enum { SEEDS = 12, ALL_SEEDS = 1000, BATCHES = 20, CALLS_MAX = 10, RICH = 1000 * 1000 * 1000 };

struct batch {
    struct cr_tx fields;
    bool is_proposal;
    uint32_t count;
    struct cr_op ops[CALLS_MAX];
    struct script scripts[CALLS_MAX];
    bool shows_balance[CALLS_MAX]; /* which is another one in the sandbox */
    struct cr_quote_order order;
};

static struct {
    enum cr_result result;
    struct cr_quote quote;
    uint8_t results[CALLS_MAX], bytes[CR_TRACE_BYTES_MAX];
    struct cr_trace trace;
} dry;

static struct cr_prng prng;
static struct world *world;
static struct cr_sandbox *sandbox;
static struct cr_sandbox_outcome played;
static struct cr_hash puppet, twin, group;
static uint32_t seen[UINT8_MAX + 1]; /* by result */

static uint64_t draw(uint64_t bound)
{
    return cr_prng_below(&prng, bound);
}

static void open_chain(uint64_t fee_operation, uint64_t fee_kib, uint64_t balance)
{
    world = contracts_world_new();
    chain_set(world, "economy", 1);
    chain_set(world, "fee_operation", fee_operation);
    chain_set(world, "fee_kib", fee_kib);
    world->genesis.accounts[0].balance = world->genesis.accounts[OWNER].balance = RICH;
    world->genesis.accounts[CALLER].balance = balance;
    cr_ledger_start_genesis(world->ledger);
    puppet = deploy_puppet(world);
}

static void open_sandbox(void)
{
    const struct puppet_module module = puppet_module(0);
    const struct cr_op code = {
        .type = CR_OP_CODE, .value = module.bytes, .value_bytes = module.count};
    struct cr_op op = op_deploy(cr_hash_of(module.bytes, module.count), &nothing);
    struct cr_hash bank = op.owner = cr_sandbox_bank();
    sandbox = cr_sandbox_open();
    cr_sandbox_send(sandbox, &bank, &code, &played);
    cr_sandbox_send(sandbox, &bank, &op, &played);
    assert_true(cr_action_next(&played.step.actions, &bank, &op));
    twin = op.to;
}

/* ---- batches ---- */

static struct batch *begin_batch(struct cr_hash sender, uint32_t count)
{
    static struct batch batch;
    batch = (struct batch){.fields = draft_fields(world, sender, WORLD_TTL),
                           .count = count,
                           .order = {.open = (1U << count) - 1, .fee_max = UINT64_MAX}};
    return &batch;
}

/* With an equal share of the fuel, as a client declares it. */
static void add_calls(struct batch *batch)
{
    for (uint32_t i = 0; i < batch->count; i++) {
        batch->ops[i] = op_call(puppet, &batch->scripts[i]);
        batch->ops[i].fuel = CR_FUEL_MAX / batch->count;
    }
}

static void add_work(struct script *script)
{
    for (uint32_t i = 0; i < 6; i++)
        DO(script, DO_SHA256, PUPPET_SCRATCH, 40000, PUPPET_SCRATCH);
}

static void draw_script(struct batch *batch, uint32_t number)
{
    struct script *script = &batch->scripts[number];
    const uint64_t key = script_data(script, &"abc"[draw(3)], 1);
    batch->shows_balance[number] = draw(4) == 0;
    DO(script, DO_AMOUNT);
    if (draw(8) == 0) add_work(script);
    DO(script, DO_GET, key, 1, PUPPET_SCRATCH, 8);
    if (batch->shows_balance[number]) DO(script, DO_BALANCE, ID(script, batch->fields.account));
    DO(script, DO_OUTPUT, PUPPET_RESULT, 16);
    const uint64_t value_bytes = draw(900);
    if (draw(2) == 0) DO(script, DO_PUT, key, 1, PUPPET_SCRATCH, value_bytes);
    if (draw(20) == 0) DO(script, DO_FAIL, TEXT(script, "no"));
    if (draw(20) == 0) DO(script, DO_TRAP);
}

static struct batch *draw_batch(void)
{
    const bool is_proposal = draw(3) == 0;
    const uint32_t count = 1 + (uint32_t)draw(draw(2) ? 2 : CALLS_MAX);
    struct batch *batch = begin_batch(is_proposal ? group : test_account(CALLER), count);
    batch->is_proposal = is_proposal;
    batch->fields.flags = draw(3) == 0 ? CR_TX_INDEPENDENT : 0;
    if (draw(4) == 0) batch->order.fee_max = draw(500);
    for (uint32_t i = 0; i < count; i++)
        draw_script(batch, i);
    add_calls(batch);
    for (uint32_t i = 0; i < count; i++) {
        if (draw(8) == 0) batch->ops[i].amount = draw(300);
        if (draw(6) > 0) continue;
        batch->ops[i].fuel = draw(100000);
        batch->order.open &= ~(1U << i);
    }
    return batch;
}

/* ---- the three ways to run one ---- */

/* Fills `dry`, and gives the operations the fuel of the quote. */
static void run_dry(struct batch *batch)
{
    static _Alignas(64) uint8_t memory[16 << 20];
    const struct draft draft = draft_with(&batch->fields, batch->ops, batch->count);
    struct cr_ledger_tx_result outcome;
    struct cr_arena arena;
    struct cr_view view;
    struct cr_tx tx;
    assert_int_equal(cr_tx_decode_unsigned(draft.bytes, draft.count, &tx), CR_OK);
    if (!batch->is_proposal) {
        tx.signature = draft.bytes; /* it is not read */
        tx.bytes_count += 3 + (uint32_t)cr_alg_sig_bytes(test_key(CALLER).alg);
    }
    cr_view_init(&view, &world->genesis, &world->host.state, world_head(world), 0);
    view.context.host = &world->host;
    view.context.tx = &tx;
    cr_arena_init(&arena, memory, sizeof memory);
    dry.quote = cr_quote_run(cr_trial_init(&arena), &view, &batch->order, &outcome);
    dry.result = outcome.result;
    dry.trace = (struct cr_trace){dry.bytes, outcome.trace.count};
    if (outcome.ops != NULL) {
        memcpy(dry.results, outcome.ops, batch->count);
        memcpy(dry.bytes, outcome.trace.bytes, outcome.trace.count);
    }
    for (uint32_t i = 0; i < batch->count && dry.quote.exists; i++)
        batch->ops[i].fuel = dry.quote.fuel[i];
}

/* NULL: a proposal has failed, and so has left nothing but its result. */
static const struct cr_trace *execute(const struct batch *batch, enum cr_result *result)
{
    if (batch->is_proposal) {
        const struct draft draft = draft_with(&batch->fields, batch->ops, batch->count);
        const bool is_executed = propose(world, OWNER, &draft) > 0;
        *result = is_executed ? CR_RESULT_OK : get_proposal(world, &draft).last_result;
        if (is_executed) return &world->results[1].trace;
        (void)send_op(world, OWNER, op_approve(draft.id, true)); /* some failures leave it open */
        return NULL;
    }
    tx_begin_with(world, test_key(CALLER).alg, &batch->fields);
    for (uint32_t i = 0; i < batch->count; i++)
        cr_tx_add(&world->builder, &batch->ops[i]);
    tx_end(world);
    world_commit(world);
    *result = world->results[0].result;
    return &world->results[0].trace;
}

static void compare_with_ledger(const struct batch *batch)
{
    uint64_t balance = balance_of(world, batch->fields.account);
    enum cr_result result;
    const struct cr_trace *trace = execute(batch, &result);
    assert_int_equal(result, dry.result);
    seen[result]++;
    if (dry.trace.count > 0) balance -= dry.quote.fee;
    for (uint32_t i = 0; i < batch->count && result == CR_RESULT_OK; i++)
        if (dry.results[i] == CR_RESULT_OK) balance -= batch->ops[i].amount;
    assert_int_equal(balance_of(world, batch->fields.account), balance);
    if (trace == NULL) return;
    assert_int_equal(trace->count, dry.trace.count);
    if (trace->count > 0) assert_memory_equal(trace->bytes, dry.bytes, trace->count);
}

static void compare_with_sandbox(const struct batch *batch, uint32_t number)
{
    const struct cr_hash bank = cr_sandbox_bank();
    struct cr_op op = batch->ops[number];
    struct cr_step step;
    if (dry.results[number] == CR_RESULT_OVERDRAFT) return; /* the bank has more money */
    op.to = twin;
    cr_sandbox_send(sandbox, &bank, &op, &played);
    assert_true(cr_trace_find(dry.trace, number, &step));
    assert_int_equal(played.result, dry.results[number]);
    assert_int_equal(played.step.fuel_used, step.fuel_used);
    assert_int_equal(played.step.actions_count, step.actions_count);
    assert_int_equal(played.step.output_bytes, step.output_bytes);
    if (!batch->shows_balance[number])
        assert_memory_equal(played.step.output, step.output, step.output_bytes);
}

static void compare_batch(void)
{
    world->waited_ms += 1000; /* for the budget */
    world_commit(world);
    struct batch *batch = draw_batch();
    run_dry(batch);
    if (!dry.quote.exists) { /* the sender insists, and names the fuel */
        assert_int_not_equal(dry.result, CR_RESULT_OK);
        batch->order.open = 0;
        run_dry(batch);
        assert_int_not_equal(dry.result, CR_RESULT_OK);
    }
    compare_with_ledger(batch);
    for (uint32_t i = 0; i < batch->count && dry.result == CR_RESULT_OK; i++)
        compare_with_sandbox(batch, i);
}

static void dry_run_sandbox_and_ledger_agree(void **unused)
{
    (void)unused;
    const struct cr_genesis_group rule = rule_of(1, OWNER, 1);
    for (uint64_t seed = 0; seed < (getenv("CR_EXHAUSTIVE") ? ALL_SEEDS : SEEDS); seed++) {
        prng = cr_prng_stream(seed, 0, 0);
        open_chain(seed % 3, seed % 2, draw(2) ? RICH : draw(3000));
        open_sandbox();
        group = create_group(world, &rule);
        const struct cr_op gift = {.type = CR_OP_TRANSFER, .to = group, .amount = draw(400)};
        const struct cr_quota quota = {INT64_MAX, 5000 + draw(100000), INT64_MAX};
        EXPECT(send_op(world, 0, gift), OK);
        if (draw(2)) EXPECT(send_op(world, 0, op_quota(test_account(CALLER), quota)), OK);
        for (uint32_t i = 0; i < BATCHES; i++)
            compare_batch();
        cr_sandbox_close(sandbox);
        world_close(world);
    }
    const enum cr_result wanted[] = {CR_RESULT_OK,          CR_RESULT_FEE_UNPAID,
                                     CR_RESULT_ABOVE_QUOTA, CR_RESULT_OVERDRAFT,
                                     CR_RESULT_OUT_OF_FUEL, CR_RESULT_CONTRACT_FAILED};
    for (size_t i = 0; i < CR_COUNT_OF(wanted); i++)
        if (seen[wanted[i]] == 0) fail_msg("no batch ends with %s", cr_result_label(wanted[i]));
}

/* ---- the choice of the fuel ---- */

static void a_call_gets_more_than_an_equal_share(void **unused)
{
    (void)unused;
    open_chain(0, 0, 0);
    for (uint32_t place = 0; place < CALLS_MAX; place += 3) {
        struct batch *batch = begin_batch(test_account(CALLER), CALLS_MAX);
        struct cr_step step;
        batch->fields.flags = place % 2 ? CR_TX_INDEPENDENT : 0;
        add_work(&batch->scripts[place]);
        add_calls(batch);
        run_dry(batch);
        EXPECT(dry.results[place], OK);
        assert_true(cr_trace_find(dry.trace, place, &step));
        assert_true(step.fuel_used > CR_FUEL_MAX / CALLS_MAX);
        compare_with_ledger(batch);
    }
    world_close(world);
}

/* The usual reserve costs 101. */
static void the_reserve_yields_to_the_balance_and_the_limit(void **unused)
{
    (void)unused;
    const uint64_t rows[][3] = {{101, 101, true}, {100, 101, false}, {101, 100, false}};
    for (size_t i = 0; i < CR_COUNT_OF(rows); i++) {
        open_chain(1, 0, rows[i][0]);
        struct batch *batch = begin_batch(test_account(CALLER), 1);
        batch->order.fee_max = rows[i][1];
        add_calls(batch);
        run_dry(batch);
        EXPECT(dry.result, OK);
        assert_int_equal(dry.quote.fee == 101, rows[i][2]);
        compare_with_ledger(batch);
        world_close(world);
    }
}

static void a_migration_runs_if_its_notice_is_skipped(void **unused)
{
    (void)unused;
    open_chain(0, 0, 0);
    struct cr_op op = op_deploy(store_puppet(world, 0), &nothing);
    op.numbers[0] = CR_DAY_MS;
    const struct cr_hash id = deploy(world, op), code = store_puppet(world, 1);
    struct batch *batch = begin_batch(test_account(OWNER), 1);
    DO(&batch->scripts[0], DO_TRAP);
    batch->ops[0] = op_upgrade(id, code, &batch->scripts[0]);
    run_dry(batch);
    EXPECT(dry.result, OK);
    batch->order.skips_notice = true;
    run_dry(batch);
    EXPECT(dry.result, TRAPPED);
    assert_int_equal(get_contract(world, id).notice_ms, CR_DAY_MS);
    world_close(world);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(dry_run_sandbox_and_ledger_agree),
        cmocka_unit_test(a_call_gets_more_than_an_equal_share),
        cmocka_unit_test(the_reserve_yields_to_the_balance_and_the_limit),
        cmocka_unit_test(a_migration_runs_if_its_notice_is_skipped),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
