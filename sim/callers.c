/* SPDX-License-Identifier: Apache-2.0 */
#include "callers.h"

#include <inttypes.h>

#include "cluster.h"
#include "faults/operator.h"
#include "ledger/governance/settings.h"
#include "ledger/testing/rebuilt.h"

enum {
    FIRST_NUMBER = 300000, /* above those of the transactions of the counter */
    CONTRACTS_WANTED = 4,
    DEPLOYS_MAX = 200,
    READS_PER_SECOND = 10000, /* enough, since simulated clients do not repeat a refusal */
    FUEL = 300 * 1000,
    TICK_US = 100 * 1000, /* calls are sent at its multiples, so that they meet in one commit */
};

/* A chain that gets contracts by a change of its protocol has the default budgets. */
static void set_budgets(struct cr_sim *sim)
{
    static const uint64_t rates[] = {200000, 5000000, 50000000};
    struct cr_genesis *genesis = sim->genesis;
    if (!cr_protocol_has(genesis->protocol, CR_FEATURE_CONTRACTS)) return;
    genesis->settings[genesis->settings_count++] = (struct cr_genesis_setting){
        cr_setting_named("fuel_per_second")->id, rates[sim->seed % CR_COUNT_OF(rates)]};
    const struct cr_setting *reads = cr_setting_named("reads_per_second");
    if (cr_protocol_reaches(genesis->protocol, reads->since) && sim->seed % 2 == 0) {
        genesis->settings[genesis->settings_count++] =
            (struct cr_genesis_setting){reads->id, READS_PER_SECOND};
    }
}

void cr_callers_init(struct cr_sim *sim)
{
    struct cr_arena arena;
    if (sim->plan.calls == 0) return;
    set_budgets(sim);
    cr_arena_init_measure(&arena);
    (void)cr_runner_init(&arena);
    cr_arena_init(&arena, cr_run_take_aligned(arena.bytes_used), arena.bytes_used);
    sim->callers.runner = cr_runner_init(&arena);
    sim->callers.rebuilt = cr_run_take(sizeof *sim->callers.rebuilt);
}

struct cr_runner *cr_callers_runner(const struct cr_sim *sim, uint32_t node, struct cr_arena *arena)
{
    return sim->callers.runner && node % 2 == 1 ? cr_runner_init(arena) : sim->callers.runner;
}

void cr_callers_schedule(struct cr_sim *sim)
{
    struct cr_prng prng = cr_prng_stream(sim->seed, CR_PURPOSE_CALLERS, 0);
    for (uint32_t i = 0; i < sim->plan.calls; i++) {
        const uint64_t at_us = cr_prng_below(&prng, sim->plan.faults_until_us);
        const uint32_t node = script_below(&prng, sim->nodes_count);
        cr_heap_push(&sim->heap, (struct cr_happening){.at_us = at_us / TICK_US * TICK_US,
                                                       .kind = CR_HAPPENING_CALL,
                                                       .node = node});
    }
}

/* One call in sixteen traps with much fuel, so that budgets run out. */
static struct cr_op draw_call(const struct script_cast *cast, struct cr_prng *prng,
                              struct script *script)
{
    struct cr_op op = {.type = CR_OP_CALL, .key = (const uint8_t *)"run", .key_bytes = 3};
    const bool is_greedy = cast->contracts_count > 0 && script_below(prng, 16) == 0;
    if (cast->contracts_count > 0)
        op.to = cast->contracts[script_below(prng, cast->contracts_count)];
    op.amount = script_below(prng, 10);
    op.fuel = is_greedy ? CR_FUEL_MAX / 2 : FUEL;
    if (is_greedy) DO(script, DO_TRAP);
    script_draw(script, prng, cast, true, 0);
    op.value = script->bytes;
    op.value_bytes = script->count;
    return op;
}

void cr_callers_send(struct cr_sim *sim, uint32_t node)
{
    struct cr_sim_callers *callers = &sim->callers;
    const uint32_t protocol = sim->economy.protocol;
    if (!cr_protocol_has(protocol, CR_FEATURE_CONTRACTS)) return; /* not yet */
    struct cr_prng prng = cr_prng_stream(sim->seed, CR_PURPOSE_CALLERS, ++callers->sent);
    struct cr_client_tx tx = {.submit_us = sim->now_us};
    struct script_cast cast = {.protocol = protocol, .accounts_count = SCRIPT_IDS_MAX};
    struct script scripts[2] = {{0}};
    struct puppet_module module;
    struct cr_op ops[2];
    memcpy(cast.accounts, sim->clients.accounts, sizeof cast.accounts);
    rebuilt_cast(callers->rebuilt, &cast);
    for (size_t i = 0; i < CR_COUNT_OF(ops); i++)
        ops[i] = draw_call(&cast, &prng, &scripts[i]);
    size_t count = 1 + script_below(&prng, 2);
    if (cast.contracts_count < CONTRACTS_WANTED && callers->sent < DEPLOYS_MAX) {
        module = puppet_module_of(protocol, (int32_t)script_below(&prng, 2));
        ops[0] =
            (struct cr_op){.type = CR_OP_CODE, .value = module.bytes, .value_bytes = module.count};
        ops[1].type = CR_OP_DEPLOY;
        ops[1].other = cr_hash_of(module.bytes, module.count);
        count = 2;
    }
    const uint32_t signer = script_below(&prng, CR_SIM_CLIENTS_GENESIS_ACCOUNTS);
    cr_operator_make_tx(sim, &sim->clients.keys[signer], FIRST_NUMBER + callers->sent, ops, count,
                        &tx);
    cr_sim_clients_send(sim, &tx, node);
}

void cr_callers_on_result(struct cr_sim *sim, const struct cr_ledger_tx_result *result)
{
    struct cr_sim_callers *callers = &sim->callers;
    if (callers->runner == NULL) return;
    const char *wrong = rebuilt_follow(callers->rebuilt, result);
    if (wrong) cr_run_fail("CONTRACTS: in commit %" PRIu64 " %s", result->commit_index, wrong);
    callers->has_news = true;
    callers->contracts = callers->rebuilt->count;
    callers->actions = callers->rebuilt->actions;
}

void cr_callers_check(const struct cr_sim_executor *executor)
{
    struct cr_sim_callers *callers = &executor->sim->callers;
    if (!callers->has_news) return;
    callers->has_news = false;
    const char *wrong = rebuilt_compare_all(callers->rebuilt, &executor->host.state);
    if (wrong == NULL) return;
    cr_run_fail("CONTRACTS: after commit %" PRIu64 " at node %" PRIu32 " %s",
                cr_ledger_head(executor->ledger)->index, executor->node, wrong);
}
