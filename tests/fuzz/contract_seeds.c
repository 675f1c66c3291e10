/* SPDX-License-Identifier: Apache-2.0 */
/* contract_seeds.c: the seeds with the operations and traces of contracts. */
#include "contract_samples.h"
#include "ledger/testing/random_script.h"
#include "receipt/receipt.h"
#include "seeds.h"
#include "json/tx.h"

enum { SCRIPTS = 12, NEWEST_SCRIPTS = 8, FUEL = 300000 };

static uint8_t bytes[64 * 1024];

static struct cr_op call_of(uint32_t contract, const struct script *script)
{
    return (struct cr_op){.type = CR_OP_CALL,
                          .to = trial_mark(SAMPLE_FIRST_CONTRACT + contract),
                          .key = (const uint8_t *)"run",
                          .key_bytes = 3,
                          .amount = 5,
                          .fuel = FUEL,
                          .value = script->bytes,
                          .value_bytes = script->count};
}

/* Four operations with random scripts: a call, a deploy, an upgrade and a call. */
static void put_scripts(uint32_t number)
{
    struct cr_prng prng = cr_prng_stream(1, 51, number);
    struct cr_writer out = cr_writer_of(bytes, sizeof bytes);
    struct script_cast cast = {.accounts_count = 1, .contracts_count = SAMPLE_CONTRACTS};
    char name[16];
    cast.accounts[0] = trial_mark(1);
    for (uint32_t i = 0; i < SAMPLE_CONTRACTS; i++)
        cast.contracts[i] = trial_mark(SAMPLE_FIRST_CONTRACT + i);
    cr_write_le(&out, (number % 4 != 0) + (number < NEWEST_SCRIPTS ? 0u : SAMPLE_PROTOCOL_3), 1);
    for (uint32_t i = 0; i < 4; i++) {
        struct script script = {0};
        script_draw(&script, &prng, &cast, true, 0);
        struct cr_op op = call_of(script_below(&prng, SAMPLE_CONTRACTS), &script);
        if (i == 1 || i == 2) {
            op.type = i == 1 ? CR_OP_DEPLOY : CR_OP_UPGRADE;
            op.other = trial_mark(SAMPLE_FIRST_CODE + 1);
        }
        cr_op_write(&out, &op);
    }
    snprintf(name, sizeof name, "scripts-%u", number);
    cr_seeds_write("contract_fuzz", name, bytes, out.position);
}

/* Calls each host function that came after protocol 3, with an account, a contract and an unknown
 * id, and emits the results. */
static void put_later_imports(void)
{
    const struct cr_hash ids[] = {trial_mark(1), trial_mark(SAMPLE_FIRST_CONTRACT), {{1}}};
    struct cr_writer out = cr_writer_of(bytes, sizeof bytes);
    struct script script = {0};
    for (size_t i = 0; i < CR_COUNT_OF(ids); i++) {
        const uint64_t id_at = ID(&script, ids[i]);
        for (uint32_t later = 0; later < puppet_later_imports(CR_PROTOCOL_NEWEST); later++) {
            DO(&script, PUPPET_COMMANDS + later, id_at, id_at, id_at);
            DO(&script, DO_EMIT, TEXT(&script, "x"), PUPPET_RESULT, 8);
        }
    }
    DO(&script, DO_AMOUNT);
    const struct cr_op op = call_of(0, &script);
    cr_write_le(&out, 0, 1);
    cr_op_write(&out, &op);
    cr_seeds_write("contract_fuzz", "later-imports", bytes, out.position);
}

static struct cr_trace make_trace(void)
{
    static uint8_t actions[1024], trace[2048];
    static const uint8_t text[] = {'a', '.', 0xff};
    const struct cr_hash id = trial_mark(SAMPLE_FIRST_CONTRACT);
    const struct cr_op ops[] = {
        {.type = CR_OP_START, .to = id, .other = id, .key = text, .key_bytes = 2},
        {.type = CR_OP_TRANSFER, .to = id, .amount = 5},
        {.type = CR_OP_PUT, .key = text, .key_bytes = 2, .value = text, .value_bytes = 3},
        {.type = CR_OP_DELETE, .key = text, .key_bytes = 1},
        {.type = CR_OP_EVENT, .key = text, .key_bytes = 1, .value = text, .value_bytes = 3}};
    struct cr_writer list = cr_writer_of(actions, sizeof actions);
    struct cr_writer out = cr_writer_of(trace, sizeof trace);
    uint8_t trap[CR_TRAP_BYTES];
    for (size_t i = 0; i < CR_COUNT_OF(ops); i++)
        cr_action_write(&list, &id, &ops[i]);
    cr_trap_encode(&(struct cr_trap){CR_TRAP_REENTRY, 7, id}, trap);
    cr_step_write(&out, &(struct cr_step){1, 9000, text, 3, CR_COUNT_OF(ops),
                                          cr_reader_of(actions, list.position)});
    cr_step_write(&out, &(struct cr_step){2, FUEL, trap, sizeof trap, 0, {0}});
    cr_step_write(&out, &(struct cr_step){.operation = 3});
    return (struct cr_trace){trace, (uint32_t)out.position};
}

struct cr_ledger_tx_result cr_seeds_contract_result(void)
{
    static const uint8_t results[] = {CR_RESULT_OK, CR_RESULT_OK, CR_RESULT_TRAPPED,
                                      CR_RESULT_FROZEN};
    static const uint8_t signature[CR_MLDSA44_SIG_BYTES];
    static const struct script script = {.count = 8};
    static uint8_t encoded[4096];
    static struct cr_tx tx;
    struct cr_op op = call_of(0, &script);
    struct cr_tx_builder builder;
    cr_tx_begin(&builder, encoded, sizeof encoded, &(struct cr_tx){.flags = CR_TX_INDEPENDENT});
    for (op.type = CR_OP_CODE; op.type <= CR_OP_UPGRADE; op.type++)
        cr_tx_add(&builder, &op);
    (void)trial_end(&builder);
    const size_t count = cr_tx_sign_with(&builder, CR_ALG_MLDSA44, signature, sizeof signature);
    CR_ASSERT(cr_tx_decode(encoded, count, &tx) == CR_OK && cr_trace_is_valid(make_trace(), &tx));
    return (struct cr_ledger_tx_result){.tx = &tx,
                                        .commit_index = 1,
                                        .authentic = true,
                                        .ops_count = tx.ops_count,
                                        .ops = results,
                                        .trace = make_trace()};
}

/* A proposal that calls the contract of trial_fuzz.c, deploys another and upgrades the first. */
static void put_trial(void)
{
    static const enum cr_op_type types[] = {CR_OP_CALL, CR_OP_DEPLOY, CR_OP_UPGRADE};
    struct cr_tx_builder builder;
    struct script script = {0};
    DO(&script, DO_AMOUNT);
    DO(&script, DO_PUT, TEXT(&script, "k"), PUPPET_SCRATCH, CR_CALL_BYTES_MAX);
    DO(&script, DO_TRANSFER, ID(&script, trial_mark(TRIAL_OUTSIDER)), 1);
    struct cr_op op = call_of(0, &script);
    op.to = trial_mark(TRIAL_CONTRACT);
    op.other = trial_mark(TRIAL_CODE);
    bytes[0] = 0;
    trial_begin(&builder, bytes + 1, TRIAL_GROUP);
    for (size_t i = 0; i < CR_COUNT_OF(types); i++) {
        op.type = types[i];
        cr_tx_add(&builder, &op);
    }
    cr_seeds_write("trial_fuzz", "contracts", bytes, 1 + trial_end(&builder));
}

/* The only leaf of its log, without cosignatures. */
static void put_receipt(const struct cr_ledger_tx_result *result)
{
    static struct cr_receipt_claim claim;
    static struct cr_receipt read;
    const struct cr_tlog_leaf leaf = {
        .commit_index = 1,
        .id = result->tx->id,
        .results = cr_results_digest(result->ops, result->ops_count, result->trace)};
    struct cr_tree_head head = {.origin = "creto/localnet/00", .size = 1};
    struct cr_writer out = cr_writer_of(bytes, sizeof bytes);
    uint8_t encoded[CR_TLOG_LEAF_BYTES];
    cr_tlog_encode(&leaf, encoded);
    head.root = cr_tlog_hash_leaf(encoded, sizeof encoded);
    cr_receipt_claim_tx(&claim, encoded, result->tx, result->ops, result->trace);
    cr_receipt_claim_write(&out, &claim);
    cr_tree_head_write(&out, &head);
    cr_seeds_write("receipt_fuzz", "trace", bytes, out.position);
    CR_ASSERT(cr_receipt_read(&read, bytes, out.position) && read.trace.count > 0);
}

void cr_seeds_write_contracts(void)
{
    const struct cr_ledger_tx_result result = cr_seeds_contract_result();
    const struct cr_tx *tx = result.tx;
    json_t *json = cr_tx_json(tx);
    for (uint32_t i = 0; i < SCRIPTS; i++)
        put_scripts(i);
    put_later_imports();
    put_trial();
    cr_seeds_write("trace_fuzz", "three-steps", result.trace.bytes, result.trace.count);
    cr_seeds_write("tx_fuzz", "contracts", cr_tx_bytes(tx), tx->bytes_count);
    cr_seeds_write("proposal_fuzz", "contracts", cr_tx_bytes(tx), cr_tx_signed_bytes(tx));
    cr_seeds_write("tx_json_fuzz", "contracts.json", bytes,
                   json_dumpb(json, (char *)bytes, sizeof bytes, JSON_COMPACT));
    json_decref(json);
    put_receipt(&result);
}
