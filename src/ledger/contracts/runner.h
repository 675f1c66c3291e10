/* SPDX-License-Identifier: Apache-2.0 */
/* runner.h: the memory in which contracts run: engine, cache of modules, and the trace of the
 * running transaction. A ledger of protocol 3 needs one (cr_ledger_host.runner).
 *
 * It keeps nothing from one transaction to the next that could change a result. So several ledgers
 * of one thread may share it. `verify` uses cr_verifier(). Pure. */
#ifndef CR_LEDGER_CONTRACTS_RUNNER_H
#define CR_LEDGER_CONTRACTS_RUNNER_H

#include "wasm/wasm.h"
#include "wire/features.h"

struct cr_runner;

/* Takes tens of MiB, of which it touches what contracts use. NULL when the arena only measures. */
struct cr_runner *cr_runner_init(struct cr_arena *arena);

/* The limits and host functions of contracts in a protocol (docs/spec/host.md). */
struct cr_wasm_environment cr_contract_environment(uint32_t protocol);

#endif
