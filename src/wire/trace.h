/* SPDX-License-Identifier: Apache-2.0 */
/* trace.h: what the contracts of a transaction have done (docs/spec/contracts.md#traces).
 *
 *   trace   a step for each DEPLOY, CALL and UPGRADE, in their order
 *   step    operation u16 | fuel used u32 | bytes u16 | output | actions u16 | actions
 *   action  account[32] | PUT, DELETE, TRANSFER, EVENT or START, as an operation
 *
 * The leaf of a transaction has the digest of its results, and these include the trace. So a
 * receipt proves it, and only the executor has to run code. Pure. */
#ifndef CR_WIRE_TRACE_H
#define CR_WIRE_TRACE_H

#include "wire/tx.h"

enum {
    CR_STEP_HEAD_BYTES = 2 + 4 + 2 + 2,
    CR_STEPS_RUN_MAX = 32, /* a transaction with more fails as a whole, and its steps are empty */
    CR_TRACE_BYTES_MAX =
        CR_ACTIONS_BYTES_MAX + CR_STEPS_RUN_MAX * (CR_STEP_HEAD_BYTES + CR_FAILURE_BYTES_MAX),
    CR_TRACE_MARK = 255, /* between the results of the operations and the trace; it is no result */
    CR_TRAP_BYTES = 1 + 4 + CR_HASH_BYTES,
};

_Static_assert(CR_OPS_MAX *CR_STEP_HEAD_BYTES <= CR_TRACE_BYTES_MAX, "the empty steps fit, too");

/* Why an operation has the result `trapped`. Stable numbers; those below 16 are the engine's. */
#define CR_TRAPS(X)                                                                               \
    X(UNREACHABLE, 1, "unreachable", "the code has panicked or aborted")                          \
    X(OUT_OF_BOUNDS, 2, "out-of-bounds", "an address is outside the memory")                      \
    X(DIVISION_BY_ZERO, 3, "division-by-zero", "an integer is divided by zero")                   \
    X(INTEGER_OVERFLOW, 4, "integer-overflow", "a quotient or a converted float does not fit")    \
    X(INVALID_CONVERSION, 5, "invalid-conversion", "NaN is converted to an integer")              \
    X(BAD_INDIRECT_CALL, 6, "bad-indirect-call", "a function pointer is null or of another type") \
    X(STACK_EXHAUSTED, 7, "stack-exhausted", "functions are nested too deeply")                   \
    X(TOO_MANY_PAGES, 8, "too-many-pages", "the running contracts need more than 4 MiB")          \
    X(BAD_KEY, 16, "bad-key", "an own key has 1 to 191 bytes, any other 1 to 256")                \
    X(BAD_NAME, 17, "bad-name", "a name has 1 to 64 letters, digits, '_', '-' and '.'")           \
    X(TOO_LONG, 18, "too-long", "a value, input, output or event has at most 8,192 bytes")        \
    X(BAD_ARGUMENT, 19, "bad-argument",                                                           \
      "an amount is negative, or a key for BLAKE3 is not 32 "                                     \
      "bytes")                                                                                    \
    X(TOO_MANY_ACTIONS, 20, "too-many-actions",                                                   \
      "a transaction has at most 256 actions, and 32 KiB of actions and outputs")                 \
    X(TOO_DEEP, 21, "too-deep", "calls of contracts nest at most 4 deep")                         \
    X(REENTRY, 22, "reentry", "the contract that is called is running already")                   \
    X(WRITE_IN_QUERY, 23, "write-in-query", "a query cannot write, pay or emit; send a call")

#define CR_TRAP_ENUM(name, code, label, text) CR_TRAP_##name = (code),
enum cr_trap_reason { CR_TRAPS(CR_TRAP_ENUM) };

/* NULL for an unknown reason. */
const char *cr_trap_label(uint32_t reason);
const char *cr_trap_text(uint32_t reason);

/* The output of an operation that has trapped: reason u8 | function u32 | code[32]. */
struct cr_trap {
    uint32_t reason;
    uint32_t function;   /* its index in that code; UINT32_MAX: none */
    struct cr_hash code; /* of the innermost contract */
};
void cr_trap_encode(const struct cr_trap *trap, uint8_t out[CR_TRAP_BYTES]);
bool cr_trap_decode(const uint8_t *bytes, size_t count, struct cr_trap *out);

/* A view. It is empty if the transaction runs no code. */
struct cr_trace {
    const uint8_t *bytes;
    uint32_t count;
};

struct cr_step {
    uint32_t operation; /* its number in the transaction, from 0 */
    uint32_t fuel_used;
    const uint8_t *output; /* of a failed operation: its message or its trap */
    uint32_t output_bytes;
    uint32_t actions_count;
    struct cr_reader actions;
};

/* Whether any bytes are a trace. With `tx`, it must have exactly the steps of that transaction. */
bool cr_trace_is_valid(struct cr_trace trace, const struct cr_tx *tx);

/* Both return false at the end, or at malformed bytes. Views point into the trace. */
bool cr_step_next(struct cr_reader *trace, struct cr_step *out);
bool cr_action_next(struct cr_reader *actions, struct cr_hash *account, struct cr_op *action);
/* The step of one operation. False: it has none. */
bool cr_trace_find(struct cr_trace trace, uint32_t operation, struct cr_step *out);

/* What all its steps have used. */
uint64_t cr_trace_fuel(struct cr_trace trace);

/* The action must be within the limits of its type. */
size_t cr_action_bytes(const struct cr_op *action);
void cr_action_write(struct cr_writer *out, const struct cr_hash *account,
                     const struct cr_op *action);
void cr_step_write(struct cr_writer *out, const struct cr_step *step);

/* For the leaf: BLAKE3 of the results, then of CR_TRACE_MARK and the trace if there is one. */
struct cr_hash cr_results_digest(const uint8_t *results, uint32_t count, struct cr_trace trace);

#endif
