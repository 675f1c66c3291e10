/* SPDX-License-Identifier: Apache-2.0 */
/* What a contract can do in a call, what its trace says, and how it fails. */
#include "crypto/keys.h"
#include "crypto/verifier.h"
#include "ledger/contracts/calls.h"
#include "ledger/testing/contracts.h"
#include "ledger/trial.h"

/* Plays the script, and returns the result of its last command. `scratch` may be NULL. */
static int64_t ask(struct world *world, struct cr_hash contract, struct script *script,
                   const uint8_t **scratch)
{
    DO(script, DO_OUTPUT, PUPPET_RESULT, 512);
    EXPECT(play(world, contract, script), OK);
    *script = nothing;
    if (scratch) *scratch = last_step(world, 0).output + 8;
    return (int64_t)cr_load_le(last_step(world, 0).output, 8);
}

static void expect_trap(const struct world *world, enum cr_trap_reason reason, uint32_t function)
{
    const struct cr_step step = last_step(world, 0);
    struct cr_trap trap;
    EXPECT(world->results[0].result, TRAPPED);
    assert_true(cr_trap_decode(step.output, step.output_bytes, &trap));
    assert_int_equal(trap.reason, reason);
    assert_int_equal(trap.function, function);
    assert_int_equal(step.actions_count, 0);
}

/* A paid call writes, emits, pays and deletes. Its trace has these in order, with their actors. */
static void the_trace_has_every_action(void **unused)
{
    (void)unused;
    struct world *world = contracts_world_open();
    const struct cr_hash id = deploy_puppet(world), caller = test_account(CALLER);
    struct script s = {0};
    DO(&s, DO_AMOUNT);
    DO(&s, DO_PUT, TEXT(&s, "a"), TEXT(&s, "1"));
    DO(&s, DO_PUT, TEXT(&s, "b"), TEXT(&s, "2"));
    DO(&s, DO_EMIT, TEXT(&s, "paid"), TEXT(&s, "x"));
    DO(&s, DO_TRANSFER, ID(&s, test_account(3)), 30);
    DO(&s, DO_DELETE, TEXT(&s, "b"));
    DO(&s, DO_DELETE, TEXT(&s, "never written"));
    DO(&s, DO_OUTPUT, TEXT(&s, "done"));
    struct cr_op call = op_call(id, &s);
    call.amount = 100;
    EXPECT(send_op(world, CALLER, call), OK);

    static const enum cr_op_type types[] = {CR_OP_START, CR_OP_TRANSFER, CR_OP_PUT,   CR_OP_PUT,
                                            CR_OP_EVENT, CR_OP_TRANSFER, CR_OP_DELETE};
    struct cr_step step = last_step(world, 0);
    struct cr_hash account;
    struct cr_op action;
    assert_int_equal(step.actions_count, CR_COUNT_OF(types));
    for (size_t i = 0; cr_action_next(&step.actions, &account, &action); i++) {
        assert_int_equal(action.type, types[i]);
        assert_true(cr_hash_equal(&account, i < 2 ? &caller : &id));
    }
    assert_int_equal(step.output_bytes, 4);
    assert_memory_equal(step.output, "done", 4);
    expect_own(world, id, "a", "1");
    expect_own(world, id, "b", NULL);
    assert_int_equal(balance_of(world, id), 70);
    assert_int_equal(world_balance(world, CALLER), WORLD_BALANCE - 100);
    assert_int_equal(world_balance(world, 3), WORLD_BALANCE + 30);
    world_close(world);
}

static void money_is_taken_only_by_code_that_asks_for_it(void **unused)
{
    (void)unused;
    struct world *world = contracts_world_open();
    const struct cr_hash id = deploy_puppet(world), other = deploy_puppet(world);
    struct cr_op call = op_call(id, &nothing),
                 creation = op_deploy(store_puppet(world, 0), &nothing);
    call.amount = creation.amount = 5;
    EXPECT(send_op(world, CALLER, call), NOT_PAYABLE);
    EXPECT(send_op(world, CALLER, creation), NOT_PAYABLE);
    EXPECT(send_op(world, CALLER, (struct cr_op){.type = CR_OP_TRANSFER, .to = id}), IS_CONTRACT);
    assert_int_equal(world_balance(world, CALLER), WORLD_BALANCE);

    struct script s = {0};
    DO(&s, DO_AMOUNT);
    DO(&s, DO_TRANSFER, ID(&s, other), 5); /* an action needs no consent */
    call = op_call(id, &s);
    call.amount = WORLD_BALANCE + 1;
    EXPECT(send_op(world, CALLER, call), OVERDRAFT);
    call.amount = 4;
    EXPECT(send_op(world, CALLER, call), OVERDRAFT);
    call.amount = 5;
    EXPECT(send_op(world, CALLER, call), OK);
    assert_int_equal(balance_of(world, other), 5);
    world_close(world);
}

static void a_call_names_a_contract_its_code_and_a_function(void **unused)
{
    (void)unused;
    struct world *world = contracts_world_open();
    const struct cr_hash id = deploy_puppet(world);
    struct cr_op call = op_call(id, &nothing);
    EXPECT(play(world, test_account(0), &nothing), NO_SUCH_CONTRACT);
    call.other = store_puppet(world, 1);
    EXPECT(send_op(world, CALLER, call), OTHER_CODE);
    call.other = get_contract(world, id).code;
    EXPECT(send_op(world, CALLER, call), OK);
    static const char *const names[] = {"init", "migrate", "takes", "ru"};
    for (size_t i = 0; i < CR_COUNT_OF(names); i++) {
        call.key = (const uint8_t *)names[i];
        call.key_bytes = (uint32_t)strlen(names[i]);
        EXPECT(send_op(world, CALLER, call), NO_SUCH_FUNCTION);
    }
    world_close(world);
}

/* Four contracts may nest; a fifth, or one that runs already, traps. A failure of the innermost
 * one undoes the writes of all, and its message is the operation's. */
static void calls_nest_four_deep_and_fail_together(void **unused)
{
    (void)unused;
    struct world *world = contracts_world_open();
    struct cr_hash ids[5];
    struct script scripts[5] = {0};
    for (size_t i = 0; i < 5; i++)
        ids[i] = deploy_puppet(world);
    DO(&scripts[4], DO_OUTPUT, TEXT(&scripts[4], "deep"));
    for (size_t i = 4; i-- > 0;) {
        DO(&scripts[i], DO_PUT, TEXT(&scripts[i], "k"), TEXT(&scripts[i], "v"));
        script_call(&scripts[i], ids[i + 1], 0, &scripts[i + 1]);
        DO(&scripts[i], DO_OUTPUT, PUPPET_SCRATCH, 4);
    }
    (void)play(world, ids[0], &scripts[0]);
    expect_trap(world, CR_TRAP_TOO_DEEP, PUPPET_PLAY);
    (void)play(world, ids[3], &scripts[1]);
    expect_trap(world, CR_TRAP_REENTRY, PUPPET_PLAY);
    expect_own(world, ids[2], "k", NULL);
    EXPECT(play(world, ids[1], &scripts[1]), OK);
    assert_memory_equal(last_step(world, 0).output, "deep", 4);
    expect_own(world, ids[2], "k", "v");

    struct script inner = {0}, outer = {0};
    DO(&inner, DO_FAIL, PUPPET_SCRATCH, 300);
    DO(&outer, DO_PUT, TEXT(&outer, "k"), TEXT(&outer, "changed"));
    script_call(&outer, ids[3], 0, &inner);
    EXPECT(play(world, ids[2], &outer), CONTRACT_FAILED);
    assert_int_equal(last_step(world, 0).output_bytes, CR_FAILURE_BYTES_MAX);
    assert_in_range(last_step(world, 0).fuel_used, 1, TEST_FUEL / 10);
    expect_own(world, ids[2], "k", "v");
    world_close(world);
}

static void an_abort_leaves_only_the_fuel_of_earlier_steps(void **unused)
{
    (void)unused;
    struct world *world = contracts_world_open();
    const struct cr_hash id = deploy_puppet(world);
    struct script writes = {0}, fails = {0};
    DO(&writes, DO_PUT, TEXT(&writes, "k"), TEXT(&writes, "v"));
    DO(&writes, DO_OUTPUT, TEXT(&writes, "yes"));
    DO(&fails, DO_PUT, TEXT(&fails, "other"), TEXT(&fails, "v"));
    DO(&fails, DO_FAIL, TEXT(&fails, "no"));
    const struct cr_op ops[] = {op_call(id, &writes), op_call(id, &fails), op_call(id, &writes)};
    for (uint32_t flags = 0; flags <= CR_TX_INDEPENDENT; flags++) {
        tx_begin(world, CALLER, flags);
        for (size_t i = 0; i < CR_COUNT_OF(ops); i++)
            cr_tx_add(&world->builder, &ops[i]);
        assert_int_equal(tx_run(world), flags ? CR_RESULT_OK : CR_RESULT_CONTRACT_FAILED);
        assert_true(last_step(world, 0).fuel_used > 0);
        assert_int_equal(last_step(world, 0).output_bytes, flags ? 3 : 0);
        assert_int_equal(last_step(world, 0).actions_count, flags ? 2 : 0);
        assert_memory_equal(last_step(world, 1).output, "no", 2);
        assert_int_equal(last_step(world, 1).actions_count, 0);
        assert_int_equal(last_step(world, 2).fuel_used > 0, flags);
        expect_own(world, id, "k", flags ? "v" : NULL);
        expect_own(world, id, "other", NULL);
    }
    world_close(world);
}

/* ---- host functions ---- */

static void reads_see_earlier_writes_and_copy_what_fits(void **unused)
{
    (void)unused;
    struct world *world = contracts_world_open();
    const struct cr_hash id = deploy_puppet(world);
    const struct cr_genesis_group rule = rule_of(1, 1, 2);
    const struct cr_hash group = create_group(world, &rule);
    const uint8_t *got;
    struct script s = {0};
    DO(&s, DO_PUT, TEXT(&s, "k"), TEXT(&s, "value"));
    DO(&s, DO_GET, TEXT(&s, "k"), PUPPET_SCRATCH, 3);
    assert_int_equal(ask(world, id, &s, &got), 5);
    assert_memory_equal(got, "val\0", 4);
    DO(&s, DO_GET, TEXT(&s, "none"), PUPPET_SCRATCH, 3);
    assert_int_equal(ask(world, id, &s, &got), -1);
    assert_memory_equal(got, "\0\0\0", 3); /* no call sees the memory of an earlier one */
    DO(&s, DO_BALANCE, ID(&s, test_account(5)));
    assert_int_equal(ask(world, id, &s, NULL), WORLD_BALANCE);
    DO(&s, DO_BALANCE, ID(&s, test_account(PEOPLE)));
    assert_int_equal(ask(world, id, &s, NULL), -1);
    DO(&s, DO_WEIGHT, ID(&s, group), ID(&s, test_account(2)));
    assert_int_equal(ask(world, id, &s, NULL), 1);
    DO(&s, DO_WEIGHT, ID(&s, group), ID(&s, test_account(3)));
    assert_int_equal(ask(world, id, &s, NULL), 0);
    DO(&s, DO_WEIGHT, ID(&s, id), ID(&s, test_account(2)));
    assert_int_equal(ask(world, id, &s, NULL), -1);
    world_close(world);
}

static void the_context_names_the_direct_caller(void **unused)
{
    (void)unused;
    struct world *world = contracts_world_open();
    const struct cr_hash id = deploy_puppet(world), inner_id = deploy_puppet(world);
    const uint8_t *got;
    struct script s = {0}, inner = {0};
    EXPECT(send_op(world, 0, op_quota(test_account(CALLER), NO_LIMITS)), OK);
    DO(&s, DO_CONTEXT, PUPPET_SCRATCH, 500);
    assert_int_equal(ask(world, id, &s, &got), 216);
    const struct cr_hash ids[] = {id,
                                  test_account(OWNER),
                                  test_account(CALLER),
                                  test_account(CALLER),
                                  world->results[0].id,
                                  world->genesis.id};
    assert_memory_equal(got, ids, sizeof ids);
    assert_int_equal(cr_load_le(got + 192, 8), world_head(world)->index);
    assert_int_equal(cr_load_le(got + 200, 8), world_head(world)->timestamp_ms);
    assert_int_equal(cr_load_le(got + 208, 8), 1 + 10 * world_head(world)->index);

    DO(&inner, DO_CONTEXT, PUPPET_SCRATCH, 500);
    DO(&inner, DO_OUTPUT, PUPPET_SCRATCH, 128);
    script_call(&s, inner_id, 0, &inner);
    assert_int_equal(ask(world, id, &s, &got), 128);
    const struct cr_hash nested[] = {inner_id, test_account(OWNER), id, {{0}}};
    assert_memory_equal(got, nested, sizeof nested);
    world_close(world);
}

static void expect_read(struct world *world, struct cr_hash id, uint32_t owner,
                        struct cr_hash writer)
{
    const struct cr_hash expected[] = {test_account(owner), writer};
    const uint8_t *got;
    struct script s = {0};
    DO(&s, DO_READ, TEXT(&s, "price"), PUPPET_SCRATCH, 100);
    assert_int_equal(ask(world, id, &s, &got), 72 + 1);
    assert_memory_equal(got, expected, sizeof expected);
}

static struct cr_op op_price(enum cr_op_type type, uint32_t to, const char *value)
{
    return (struct cr_op){.type = type,
                          .to = test_account(to),
                          .key = (const uint8_t *)"price",
                          .key_bytes = 5,
                          .value = (const uint8_t *)value,
                          .value_bytes = (uint32_t)strlen(value)};
}

/* 3 writes a record and gives it to 4, which gives it to 5. It stays 3's word until 5 writes, also
 * if that is in the commit of a GIVE. A record from before protocol 3 has no known writer. */
static void the_owner_of_a_given_record_is_not_its_writer(void **unused)
{
    (void)unused;
    struct world *world = contracts_world_new();
    world->genesis.protocol = CR_PROTOCOL_2;
    cr_ledger_start_genesis(world->ledger);
    EXPECT(send_op(world, 3, op_price(CR_OP_PUT, 0, "1")), OK);
    upgrade_to_protocol(world, CR_PROTOCOL_3);
    set_setting(world, "deployers", 0);
    const struct cr_hash id = deploy_puppet(world);
    expect_read(world, id, 3, (struct cr_hash){{0}});
    EXPECT(send_op(world, 3, op_price(CR_OP_PUT, 0, "2")), OK);
    expect_read(world, id, 3, test_account(3));
    EXPECT(send_op(world, 3, op_price(CR_OP_GIVE, 4, "")), OK);
    EXPECT(send_op(world, 4, op_price(CR_OP_GIVE, 5, "")), OK);
    expect_read(world, id, 5, test_account(3));

    const struct cr_op give = op_price(CR_OP_GIVE, 6, ""), put = op_price(CR_OP_PUT, 0, "9");
    tx_begin(world, 5, 0);
    cr_tx_add(&world->builder, &give);
    tx_end(world);
    EXPECT(send_op(world, 6, put), OK);
    expect_read(world, id, 6, test_account(6));
    world_close(world);
}

/* 3 gives its record to 4, which puts the same value in that commit, and then has one more
 * operation. */
static void expect_writer_after_equal_put(uint32_t protocol, struct cr_op last, uint32_t owner,
                                          uint32_t writer)
{
    struct world *world = contracts_world_open_at(protocol);
    const struct cr_op give = op_price(CR_OP_GIVE, 4, ""), put = op_price(CR_OP_PUT, 0, "1");
    const struct cr_hash id = deploy_puppet(world);
    EXPECT(send_op(world, 3, put), OK);
    tx_begin(world, 3, 0);
    cr_tx_add(&world->builder, &give);
    tx_end(world);
    tx_begin(world, 4, 0);
    cr_tx_add(&world->builder, &put);
    cr_tx_add(&world->builder, &last);
    tx_end(world);
    world_commit(world);
    expect_read(world, id, owner, test_account(writer));
    world_close(world);
}

static void an_equal_put_changes_the_writer_from_protocol_4_on(void **unused)
{
    (void)unused;
    const struct cr_op put = op_price(CR_OP_PUT, 0, "1"), fails = op_price(CR_OP_GIVE, 9999, "");
    expect_writer_after_equal_put(CR_PROTOCOL_3, put, 4, 3);
    expect_writer_after_equal_put(CR_PROTOCOL_4, put, 4, 4);
    expect_writer_after_equal_put(CR_PROTOCOL_4, op_price(CR_OP_GIVE, 5, ""), 5, 4);
    expect_writer_after_equal_put(CR_PROTOCOL_4, fails, 4, 3);
}

static void hashes_are_the_standard_ones(void **unused)
{
    (void)unused;
    struct world *world = contracts_world_open();
    const struct cr_hash id = deploy_puppet(world);
    const uint8_t *got;
    struct script s = {0};
    DO(&s, DO_SHA256, TEXT(&s, "abc"), PUPPET_SCRATCH);
    DO(&s, DO_BLAKE3, 0, 0, 0, 0, PUPPET_SCRATCH + 32);
    DO(&s, DO_BLAKE3, TEXT(&s, "whats the Elvish word for friend"), 0, 0, PUPPET_SCRATCH + 64);
    (void)ask(world, id, &s, &got);
    const struct cr_hash *hashes = (const void *)got;
    expect_hash(&hashes[0], "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad");
    expect_hash(&hashes[1], "af1349b9f5f9a1a6a0404dea36dcc9499bcb25c9adc112b7cc9a93cae41f3262");
    expect_hash(&hashes[2], "92b2b75604ed3c761f9d6f62392c8a9227ad0ea3f09573e783f1498a4ed60d26");
    world_close(world);
}

/* Real signatures of each size, with an empty context and with another one. */
static void verify_accepts_only_valid_signatures(void **unused)
{
    (void)unused;
    struct world *world = contracts_world_open();
    const struct cr_hash id = deploy_puppet(world);
    cr_verifier_use(cr_verifier_start(NULL));
    for (enum cr_alg alg = CR_ALG_MLDSA44; alg <= CR_ALG_MLDSA87; alg++) {
        struct cr_secret_key *key;
        uint8_t signature[CR_SIG_BYTES_MAX];
        const char *context = alg == CR_ALG_MLDSA65 ? "context" : "";
        struct cr_public_key public;
        size_t sig_bytes;
        assert_int_equal(cr_secret_key_new(alg, &key), CR_OK);
        assert_int_equal(cr_sign(key, (const uint8_t *)context, strlen(context),
                                 (const uint8_t *)"message", 7, signature, &sig_bytes),
                         CR_OK);
        cr_secret_key_public(key, &public);
        const uint64_t key_bytes = cr_alg_key_bytes(alg);
        for (uint32_t fault = 0; fault < 5; fault++) {
            struct script s = {0};
            const uint64_t key_at = script_data(&s, public.bytes, key_bytes);
            const uint64_t signature_at = script_data(&s, signature, sig_bytes);
            const uint64_t context_at = script_data(&s, context, strlen(context));
            DO(&s, DO_VERIFY, key_at, key_bytes - (fault == 1), TEXT(&s, "message") - (fault == 2),
               context_at, fault == 3 ? 256 : strlen(context), signature_at,
               sig_bytes - (fault == 4));
            assert_int_equal(ask(world, id, &s, NULL), fault == 0);
        }
        cr_secret_key_free(key);
    }
    world_close(world);
}

/* ---- bad input ---- */

struct bad_case {
    enum cr_result result;
    enum cr_trap_reason reason;
    uint64_t words[10];
};

#define TRAPS(reason, ...)                   \
    {                                        \
        CR_RESULT_TRAPPED, CR_TRAP_##reason, \
        {                                    \
            __VA_ARGS__                      \
        }                                    \
    }
static const struct bad_case bad_cases[] = {
    {CR_RESULT_OUT_OF_FUEL, 0, {DO_SPIN}},
    {CR_RESULT_CONTRACT_FAILED, 0, {DO_FAIL, 0, 0}},
    {CR_RESULT_OVERDRAFT, 0, {DO_TRANSFER, 8, 1}},
    {CR_RESULT_UNKNOWN_RECEIVER, 0, {DO_TRANSFER, PUPPET_SCRATCH, 0}},
    {CR_RESULT_NO_SUCH_CONTRACT, 0, {DO_CALL, 8, PUPPET_SCRATCH, 40, 3, 0, 0, 0, 0, 0}},
    TRAPS(UNREACHABLE, DO_TRAP),
    TRAPS(STACK_EXHAUSTED, DO_RECURSE),
    TRAPS(TOO_MANY_PAGES, DO_GROW, 64),
    TRAPS(OUT_OF_BOUNDS, DO_LOG, UINT32_MAX, 2),
    TRAPS(OUT_OF_BOUNDS, DO_LOG, 2, UINT32_MAX),
    TRAPS(OUT_OF_BOUNDS, DO_INPUT, CR_WASM_PAGE_BYTES - 1, 2),
    TRAPS(OUT_OF_BOUNDS, DO_BALANCE, CR_WASM_PAGE_BYTES - 31),
    TRAPS(OUT_OF_BOUNDS, DO_SHA256, 0, 0, CR_WASM_PAGE_BYTES - 31),
    TRAPS(BAD_KEY, DO_PUT, 0, CR_OWN_KEY_BYTES_MAX + 1, 0, 0),
    TRAPS(BAD_KEY, DO_DELETE, 0, 0),
    TRAPS(BAD_KEY, DO_READ, 0, CR_STATE_KEY_BYTES_MAX + 1, 0, 0),
    TRAPS(TOO_LONG, DO_PUT, 0, 1, 0, CR_CALL_BYTES_MAX + 1),
    TRAPS(TOO_LONG, DO_OUTPUT, 0, CR_CALL_BYTES_MAX + 1),
    TRAPS(BAD_NAME, DO_EMIT, PUPPET_SCRATCH, 1, 0, 0),
    TRAPS(BAD_ARGUMENT, DO_TRANSFER, 8, UINT64_MAX),
    TRAPS(BAD_ARGUMENT, DO_BLAKE3, 0, 31, 0, 0, 0),
};

static struct cr_ledger_tx_result try_out(struct world *world, struct cr_hash account,
                                          struct cr_op op)
{
    static _Alignas(64) uint8_t memory[16 << 20];
    static struct draft draft;
    static struct cr_tx tx;
    struct cr_ledger_tx_result outcome;
    struct cr_arena arena;
    struct cr_view view;
    draft = draft_of(world, account, op);
    assert_int_equal(cr_tx_decode_unsigned(draft.bytes, draft.count, &tx), CR_OK);
    if (!cr_hash_is_zero(&account)) tx.signature = draft.bytes; /* it is not read */
    cr_view_init(&view, &world->genesis, &world->host.state, world_head(world), 0);
    view.context.host = &world->host;
    view.context.tx = &tx;
    cr_arena_init(&arena, memory, sizeof memory);
    cr_trial_run(cr_trial_init(&arena), &view, &outcome);
    return outcome;
}

/* Each case in a call, in `init`, in `migrate`, in a proposal and in a query. */
static void bad_input_is_a_result_everywhere(void **unused)
{
    (void)unused;
    struct world *world = contracts_world_open();
    const struct cr_hash id = deploy_puppet(world), code = store_puppet(world, 1);
    const struct cr_genesis_group rule = rule_of(1, CALLER, 1);
    const struct cr_hash group = create_group(world, &rule), first = get_contract(world, id).code;
    for (const struct bad_case *c = bad_cases; c < bad_cases + CR_COUNT_OF(bad_cases); c++) {
        struct script s = {0};
        assert_int_equal(ID(&s, test_account(0)), 8);
        assert_int_equal(script_data(&s, "run", 3), 40);
        script_add(&s, c->words, CR_COUNT_OF(c->words));
        world->waited_ms += 1000; /* for the budget */
        assert_int_equal(play(world, id, &s), c->result);
        if (c->reason) expect_trap(world, c->reason, PUPPET_PLAY + (c->words[0] == DO_RECURSE));
        assert_int_equal(last_step(world, 0).fuel_used == TEST_FUEL,
                         c->result == CR_RESULT_TRAPPED || c->result == CR_RESULT_OUT_OF_FUEL);
        assert_int_equal(send_op(world, OWNER, op_deploy(code, &s)), c->result);
        assert_int_equal(send_op(world, OWNER, op_upgrade(id, code, &s)), c->result);
        const struct draft draft = draft_of(world, group, op_call(id, &s));
        assert_int_equal(propose(world, CALLER, &draft), 0);
        assert_int_equal(get_proposal(world, &draft).last_result, c->result);
        const bool pays = c->words[0] == DO_TRANSFER && !c->reason;
        assert_int_equal(try_out(world, (struct cr_hash){{0}}, op_call(id, &s)).result,
                         pays ? CR_RESULT_TRAPPED : c->result);
    }
    struct cr_hash second;
    assert_false(cr_contracts_at(&world->host.state, 1, &second));
    const struct cr_contract contract = get_contract(world, id);
    assert_true(cr_hash_equal(&contract.code, &first));
    world_close(world);
}

/* The most fuel would cost 5,000 units. */
static void a_small_account_can_try_a_call_with_the_most_fuel(void **unused)
{
    (void)unused;
    struct world *world = contracts_world_new();
    chain_set(world, "economy", 1);
    chain_set(world, "fee_operation", 1);
    world->genesis.accounts[OWNER].balance = 1000000;
    world->genesis.accounts[CALLER].balance = 1;
    cr_ledger_start_genesis(world->ledger);
    struct cr_op call = op_call(deploy_puppet(world), &(struct script){0});
    call.fuel = CR_FUEL_MAX;
    EXPECT(try_out(world, test_account(CALLER), call).result, OK);
    EXPECT(send_op(world, CALLER, call), FEE_UNPAID);
    world_close(world);
}

static void a_query_cannot_write(void **unused)
{
    (void)unused;
    struct world *world = contracts_world_open();
    const struct cr_hash id = deploy_puppet(world), other = deploy_puppet(world), nobody = {{0}};
    struct script writes = {0}, nests = {0}, reads = {0};
    DO(&writes, DO_PUT, TEXT(&writes, "k"), TEXT(&writes, "v"));
    script_call(&nests, other, 0, &writes);
    script_call(&reads, other, 0, &nothing);
    EXPECT(try_out(world, nobody, op_call(id, &writes)).result, TRAPPED);
    EXPECT(try_out(world, nobody, op_call(id, &nests)).result, TRAPPED);
    EXPECT(try_out(world, nobody, op_call(id, &reads)).result, OK);
    EXPECT(try_out(world, test_account(CALLER), op_call(id, &nests)).result, OK);
    expect_own(world, other, "k", NULL);
    world_close(world);
}

/* 255 deletes of the largest records follow the START. The journal has room to undo them all. One
 * more action is too many, and so are five large puts. */
static void the_largest_call_can_be_undone(void **unused)
{
    (void)unused;
    struct world *world = contracts_world_open();
    const struct cr_hash id = deploy_puppet(world);
    uint8_t keys[CR_ACTIONS_MAX];
    struct script deletes = {0}, puts = {0};
    world->unchecked = true;
    for (uint32_t i = 0; i < CR_ACTIONS_MAX; i++) {
        keys[i] = (uint8_t)i;
        puts = nothing;
        DO(&puts, DO_PUT, script_data(&puts, &keys[i], 1), 1, PUPPET_SCRATCH, CR_CALL_BYTES_MAX);
        EXPECT(play(world, id, &puts), OK);
    }
    for (uint32_t i = 0; i < 3; i++)
        DO(&puts, DO_PUT, 0, 1, PUPPET_SCRATCH, CR_CALL_BYTES_MAX);
    (void)play(world, id, &puts);
    expect_trap(world, CR_TRAP_TOO_MANY_ACTIONS, PUPPET_PLAY);

    const uint64_t keys_at = script_data(&deletes, keys, sizeof keys);
    for (uint32_t i = 0; i < CR_ACTIONS_MAX - 1; i++)
        DO(&deletes, DO_DELETE, keys_at + i, 1);
    struct script one_more = deletes;
    DO(&one_more, DO_DELETE, keys_at + CR_ACTIONS_MAX - 1, 1);
    struct cr_op call = op_call(id, &one_more);
    call.fuel = CR_FUEL_MAX;
    world->waited_ms += 1000;
    (void)send_op(world, CALLER, call);
    expect_trap(world, CR_TRAP_TOO_MANY_ACTIONS, PUPPET_PLAY);
    EXPECT(try_out(world, test_account(CALLER), call).result, TRAPPED);

    call = op_call(id, &deletes);
    call.fuel = CR_FUEL_MAX;
    EXPECT(send_op(world, CALLER, call), OK);
    assert_int_equal(last_step(world, 0).actions_count, CR_ACTIONS_MAX);
    cr_ledger_check(world->ledger);
    world_close(world);
}

/* More codes than the cache holds, nested so that it fills while one runs. A call uses the same
 * fuel whether its module was cached or not. */
static void the_cache_changes_no_fuel(void **unused)
{
    (void)unused;
    enum { CODES = 300, AT_ONCE = 30 };
    struct world *world = contracts_world_open();
    static struct cr_hash ids[CODES];
    uint32_t fuel = 0;
    world->unchecked = true;
    for (int32_t i = 0; i < CODES; i++)
        ids[i] = deploy(world, op_deploy(store_puppet(world, 1000 + i), &nothing));
    for (uint32_t turn = 0; turn < 3 * CODES / AT_ONCE; turn++) {
        struct script s = {0};
        const uint32_t first = turn * AT_ONCE % CODES;
        for (uint32_t i = 1; i < AT_ONCE; i++)
            script_call(&s, ids[first + i], 0, &nothing);
        for (uint32_t again = 0; again < 2; again++) {
            EXPECT(play(world, ids[first], &s), OK);
            if (fuel == 0) fuel = last_step(world, 0).fuel_used;
            assert_int_equal(last_step(world, 0).fuel_used, fuel);
        }
    }
    world_close(world);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_trace_has_every_action),
        cmocka_unit_test(money_is_taken_only_by_code_that_asks_for_it),
        cmocka_unit_test(a_call_names_a_contract_its_code_and_a_function),
        cmocka_unit_test(calls_nest_four_deep_and_fail_together),
        cmocka_unit_test(an_abort_leaves_only_the_fuel_of_earlier_steps),
        cmocka_unit_test(reads_see_earlier_writes_and_copy_what_fits),
        cmocka_unit_test(the_context_names_the_direct_caller),
        cmocka_unit_test(the_owner_of_a_given_record_is_not_its_writer),
        cmocka_unit_test(an_equal_put_changes_the_writer_from_protocol_4_on),
        cmocka_unit_test(hashes_are_the_standard_ones),
        cmocka_unit_test(verify_accepts_only_valid_signatures),
        cmocka_unit_test(bad_input_is_a_result_everywhere),
        cmocka_unit_test(a_small_account_can_try_a_call_with_the_most_fuel),
        cmocka_unit_test(a_query_cannot_write),
        cmocka_unit_test(the_largest_call_can_be_undone),
        cmocka_unit_test(the_cache_changes_no_fuel),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
