/* SPDX-License-Identifier: Apache-2.0 */
/* calls.h: runs the code of contracts for one operation (docs/spec/contracts.md#running). It is
 * what the rules and the host functions share. Writes go to the state at once, through the journal
 * of the runner. Pure. */
#ifndef CR_LEDGER_CONTRACTS_CALLS_H
#define CR_LEDGER_CONTRACTS_CALLS_H

#include "ledger/contracts/code.h"
#include "ledger/contracts/contract.h"
#include "ledger/contracts/loaded.h"
#include "ledger/contracts/runner.h"
#include "ledger/contracts/steps.h"
#include "ledger/entry.h"
#include "ledger/journal.h"

enum {
    CR_FUEL_PER_RUN = 2000,    /* finding the contract and its code */
    CR_FUEL_PER_CODE_BYTE = 4, /* covers the slowest module to load */
    /* An action replaces one record, or two accounts. */
    CR_ACTIONS_UNDO_BYTES = CR_ACTIONS_MAX * (CR_ENTRY_BYTES_MAX + 128),
};

_Static_assert(2 * (CR_ENTRY_ACCOUNT_HEAD_BYTES + CR_HASH_BYTES + CR_KEY_BYTES_MAX) <=
                   CR_ENTRY_BYTES_MAX,
               "two accounts are no larger than a record");

/* Its views are valid while it runs. */
struct cr_call {
    struct cr_hash caller, contract;
    struct cr_state_value function; /* a label, or empty for none */
    bool is_optional;               /* `init` or `migrate`: the code need not export it */
    uint64_t amount;
    struct cr_state_value input;
};

/* A contract that runs. Its host functions get it as their context. */
struct cr_frame {
    struct cr_runner *runner;
    const struct cr_call *call;
    struct cr_hash owner;
    bool has_asked_amount;
    uint32_t output_bytes;
    uint8_t output[CR_CALL_BYTES_MAX];
};

struct cr_runner {
    struct cr_wasm_machine *machine;
    struct cr_code_cache *cache;
    struct cr_journal journal; /* in place of the smaller one of ops.h */
    /* Of the transaction. */
    const struct cr_ledger_commit *commit;
    struct cr_steps steps;
    bool is_rehearsal; /* ledger/ahead.h */
    bool has_list;     /* the protocol has `loaded`, and cr_calls_use_list has read it */
    struct cr_loaded loaded;
    uint64_t listed_fuel; /* what runs have paid for the bytes of listed modules */
    uint32_t reads;       /* of runs and host functions (ledger/reads.h) */
    /* Of the operation. */
    const struct cr_context *context;
    uint32_t depth;
    struct cr_frame frames[CR_CALL_DEPTH_MAX];
    enum cr_result stopped_with; /* why a host function has returned CR_WASM_STOPPED */
    struct cr_trap trap;         /* with CR_RESULT_TRAPPED; its code is zero until it is known */
    uint32_t message_bytes;      /* with CR_RESULT_CONTRACT_FAILED */
    uint8_t message[CR_FAILURE_BYTES_MAX];
};

/* Before the operations of a transaction that needs a budget. `commit` is borrowed. */
void cr_calls_begin_tx(struct cr_runner *runner, const struct cr_ledger_commit *commit);
/* Reads the list of loaded modules, once in a transaction. cr_calls_run does so itself. */
void cr_calls_use_list(struct cr_runner *runner, const struct cr_context *context);
/* The module for the next run, as cr_code_cache_load returns it. */
const struct cr_wasm_module *cr_calls_load(struct cr_runner *runner,
                                           const struct cr_context *context,
                                           const struct cr_hash *code);
/* After its operations, whatever their results: writes the list. Returns the part of the used fuel
 * that the budgets do not pay. */
uint64_t cr_calls_end_tx(struct cr_runner *runner, const struct cr_state *state);
/* Runs the outermost call of an operation, and ends its step. */
enum cr_result cr_calls_run(const struct cr_context *context, const struct cr_contract *contract,
                            const struct cr_call *call, uint64_t fuel);

/* ---- for host functions. Any result but CR_RESULT_OK ends the operation ---- */

/* Finds the contract of a call. `code` is the one that the caller expects, or zero. */
enum cr_result cr_calls_find(const struct cr_state *state, const struct cr_hash *id,
                             const struct cr_hash *code, struct cr_contract *out);
/* Afterwards the output is in runner->frames[runner->depth]. */
enum cr_result cr_calls_nest(struct cr_runner *runner, const struct cr_call *call,
                             const struct cr_hash *code);
enum cr_result cr_calls_trap(struct cr_runner *runner, enum cr_trap_reason reason);
enum cr_result cr_calls_pay(struct cr_runner *runner, uint64_t fuel);
/* Adds an action to the trace, and pays for it. */
enum cr_result cr_calls_act(struct cr_runner *runner, const struct cr_hash *account,
                            const struct cr_op *action);
/* The same for a transfer, which it also performs. */
enum cr_result cr_calls_transfer(struct cr_runner *runner, const struct cr_hash *from,
                                 const struct cr_hash *to, uint64_t amount);

#endif
