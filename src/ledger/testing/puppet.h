/* SPDX-License-Identifier: Apache-2.0 */
/* puppet.h: a contract that does what its input says, so that one module can play any author.
 *
 * The input is a script: a linked list of commands, between which lie their data. The module copies
 * it to address 0. A command is `kind u32 | next u32 | arguments, u64 each`. Its result goes to
 * PUPPET_RESULT, and PUPPET_SCRATCH follows directly, so one output can show both.
 * `run`, `init` and `migrate` are the same function. */
#ifndef CR_LEDGER_TESTING_PUPPET_H
#define CR_LEDGER_TESTING_PUPPET_H

#include "ledger/contracts/runner.h"
#include "wasm/testing.h"
#include "wire/features.h"

/* From 1 on in the order of the imports of cr_contract_environment(CR_PROTOCOL_3). */
enum puppet_command {
    DO_NOTHING = 0,
    DO_INPUT,
    DO_OUTPUT,
    DO_AMOUNT,
    DO_FAIL,
    DO_LOG,
    DO_CONTEXT,
    DO_GET,
    DO_READ,
    DO_BALANCE,
    DO_WEIGHT,
    DO_PUT,
    DO_DELETE,
    DO_TRANSFER,
    DO_EMIT,
    DO_CALL,
    DO_BLAKE3,
    DO_SHA256,
    DO_VERIFY,
    DO_TRAP,
    DO_SPIN,
    DO_RECURSE,
    DO_GROW,         /* by so many pages */
    PUPPET_COMMANDS, /* from here on: the host functions of later protocols, in their order */
};

enum {
    PUPPET_RESULT = 16 * 1024 - 8,
    PUPPET_SCRATCH = 16 * 1024, /* zeros, up to the end of the page */
    PUPPET_PLAY = DO_VERIFY,    /* the function that plays the script, with protocol 3 */
    PUPPET_MODULE_BYTES_MAX = 2048,
};

/* ---- the module ---- */

static inline void puppet_put_argument(struct wasm_buffer *body, uint32_t number, char type)
{
    wasm_put(body, WASM(OP_LOCAL_GET, 0, type == 'I' ? OP_I64_LOAD : OP_I32_LOAD, 0));
    wasm_put_number(body, 8 + 8 * number);
}

static inline void puppet_put_host_call(struct wasm_buffer *body, uint32_t import)
{
    const char *signature = cr_contract_environment(CR_PROTOCOL_NEWEST).imports[import].signature;
    const char result = strchr(signature, ':')[1];
    if (result != 0) wasm_put_op(body, OP_I32_CONST, PUPPET_RESULT);
    for (uint32_t i = 0; signature[i] != ':'; i++)
        puppet_put_argument(body, i, signature[i]);
    wasm_put_op(body, OP_CALL, import);
    if (result == 'i') wasm_put(body, WASM(OP_I64_EXTEND_I32_S));
    if (result != 0) wasm_put(body, WASM(OP_I64_STORE, 0, 0));
}

/* The number of host functions that `protocol` has beyond those of protocol 3. */
static inline uint32_t puppet_later_imports(uint32_t protocol)
{
    if (!cr_protocol_has(protocol, CR_FEATURE_CONTRACTS)) return 0;
    return cr_contract_environment(protocol).imports_count - DO_VERIFY;
}

/* `play` is the index of the function that plays the script. */
static inline void puppet_put_command(struct wasm_buffer *body, uint32_t command, uint32_t play)
{
    CR_ASSERT(command < 64); /* a constant of one byte */
    wasm_put(body, WASM(OP_LOCAL_GET, 0, OP_I32_LOAD, 0, 0, OP_I32_CONST, (uint8_t)command,
                        OP_I32_EQ, OP_IF, WASM_VOID));
    if (command <= DO_VERIFY) puppet_put_host_call(body, command - 1);
    if (command >= PUPPET_COMMANDS)
        puppet_put_host_call(body, DO_VERIFY + command - PUPPET_COMMANDS);
    if (command == DO_TRAP) wasm_put(body, WASM(OP_UNREACHABLE));
    if (command == DO_SPIN) wasm_put(body, WASM(OP_LOOP, WASM_VOID, OP_BR, 0, OP_END));
    if (command == DO_RECURSE) wasm_put_op(body, OP_CALL, play + 1);
    if (command == DO_GROW) {
        puppet_put_argument(body, 0, 'i');
        wasm_put(body, WASM(OP_MEMORY_GROW, 0, OP_DROP));
    }
    wasm_put(body, WASM(OP_END));
}

struct puppet_module {
    uint32_t count;
    uint8_t bytes[PUPPET_MODULE_BYTES_MAX];
};

/* It imports all host functions of `protocol`. Each variant has another hash. */
static inline struct puppet_module puppet_module_of(uint32_t protocol, int32_t variant)
{
    static struct wasm_builder b;
    static struct wasm_buffer body;
    struct puppet_module module;
    const struct cr_wasm_import *imports = cr_contract_environment(CR_PROTOCOL_NEWEST).imports;
    const uint32_t later = puppet_later_imports(protocol), play = PUPPET_PLAY + later;
    CR_ASSERT(cr_contract_environment(CR_PROTOCOL_3).imports_count == DO_VERIFY);
    wasm_begin(&b);
    for (uint32_t i = 0; i < DO_VERIFY + later; i++)
        wasm_import(&b, imports[i].module, imports[i].name, imports[i].signature);
    wasm_memory(&b, 1, WASM_NO_MAXIMUM);
    wasm_global(&b, variant);

    body.count = 0;
    wasm_put_op(&body, OP_I32_CONST, 0);
    wasm_put_op(&body, OP_I32_CONST, CR_CALL_BYTES_MAX);
    wasm_put(&body, WASM(OP_CALL, DO_INPUT - 1, OP_DROP, OP_LOOP, WASM_VOID));
    for (uint32_t command = DO_INPUT; command < PUPPET_COMMANDS + later; command++)
        puppet_put_command(&body, command, play);
    wasm_put(&body, WASM(OP_LOCAL_GET, 0, OP_I32_LOAD, 0, 4, OP_LOCAL_TEE, 0, OP_BR_IF, 0, OP_END));
    wasm_function(&b, ":", 1, wasm_view(&body));
    wasm_function(&b, ":", 0, WASM(OP_CALL, (uint8_t)(play + 1)));
    wasm_export(&b, "run", play);
    wasm_export(&b, "init", play);
    wasm_export(&b, "migrate", play);
    wasm_export(&b, "takes", wasm_function(&b, "i:", 0, WASM(OP_NOP)));

    const struct wasm_bytes code = wasm_finish(&b);
    CR_ASSERT(code.count <= sizeof module.bytes);
    memcpy(module.bytes, code.bytes, code.count);
    module.count = (uint32_t)code.count;
    return module;
}

/* Every protocol with contracts accepts this one. */
static inline struct puppet_module puppet_module(int32_t variant)
{
    return puppet_module_of(CR_PROTOCOL_3, variant);
}

/* ---- scripts ---- */

/* All zeros: it does nothing. */
struct script {
    uint32_t count, last; /* `last`: the address of the last command */
    uint8_t bytes[CR_CALL_BYTES_MAX];
};

/* Returns the address. */
static inline uint64_t script_data(struct script *script, const void *bytes, size_t count)
{
    if (script->count == 0) script->count = 8; /* the first command, DO_NOTHING */
    CR_ASSERT(count <= sizeof script->bytes - script->count);
    const uint32_t address = script->count;
    if (count > 0) memcpy(script->bytes + address, bytes, count);
    script->count += (uint32_t)count;
    return address;
}

static inline void script_add(struct script *script, const uint64_t *words, size_t count)
{
    uint8_t bytes[8 * 10];
    CR_ASSERT(count * 8 <= sizeof bytes);
    for (size_t i = 0; i < count; i++)
        cr_store_le(bytes + 8 * i, words[i], 8);
    const uint32_t address = (uint32_t)script_data(script, bytes, 8 * count);
    cr_store_le(script->bytes + script->last + 4, address, 4);
    script->last = address;
}

/* DO(&script, DO_PUT, TEXT(&script, "key"), PUPPET_SCRATCH, 8192) */
#define DO(script, ...)                                \
    do {                                               \
        const uint64_t words[] = {__VA_ARGS__};        \
        script_add(script, words, CR_COUNT_OF(words)); \
    } while (0)
#define TEXT(script, text) script_data(script, text, strlen(text)), strlen(text)
#define ID(script, id)     script_data(script, (id).bytes, CR_HASH_BYTES)

/* Calls `run` of another puppet. Its output goes to PUPPET_SCRATCH. */
static inline void script_call(struct script *script, struct cr_hash contract, uint64_t amount,
                               const struct script *inner)
{
    const struct cr_hash any_code = {{0}};
    const uint64_t contract_at = ID(script, contract), code_at = ID(script, any_code);
    const uint64_t name_at = script_data(script, "run", 3);
    const uint64_t input_at = script_data(script, inner->bytes, inner->count);
    DO(script, DO_CALL, contract_at, code_at, name_at, 3, amount, input_at, inner->count,
       PUPPET_SCRATCH, CR_CALL_BYTES_MAX);
}

#endif
