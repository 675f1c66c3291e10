/* SPDX-License-Identifier: Apache-2.0 */
#include "ledger/contracts/runner.h"

#include "ledger/contracts/calls.h"

struct cr_runner *cr_runner_init(struct cr_arena *arena)
{
    const struct cr_wasm_limits *limits = &cr_wasm_contract_limits;
    struct cr_runner *runner = cr_arena_take(arena, 1, sizeof *runner);
    struct cr_wasm_machine *machine = cr_wasm_machine_init(arena, limits);
    struct cr_code_cache *cache = cr_code_cache_init(arena, cr_contract_environment);
    cr_journal_init(runner ? &runner->journal : NULL, arena,
                    (size_t)CR_RULE_OPS_MAX * CR_RULE_UNDO_BYTES + CR_ACTIONS_UNDO_BYTES);
    if (!runner) return NULL; /* the arena only measures */
    CR_ASSERT(limits->instances >= CR_CALL_DEPTH_MAX);
    runner->machine = machine;
    runner->cache = cache;
    return runner;
}
