/* SPDX-License-Identifier: Apache-2.0 */
/* plain.c: validates and translates the instructions that do not change the flow of control: those
 * for numbers, variables and memory (§3.3.1 to §3.3.7). */
#include "wasm/translator.h"

/* ---- numbers (§3.3.1) ---- */

enum treatment {
    INTEGER = 1,
    DIVISION,
    FLOAT,     /* float.c computes it */
    SAME_BITS, /* the slot stays as it is, so no word is needed */
};

struct signature {
    uint8_t operands, operand_type, result_type;
    uint8_t treatment; /* 0: the opcode is not numeric */
};

/* Ranges of indices are an extension of gcc and clang. */
__extension__ static const struct signature signatures[256] = {
    [OP_I32_EQZ] = {1, TYPE_I32, TYPE_I32, INTEGER},
    [OP_I32_EQ... OP_I32_GE_U] = {2, TYPE_I32, TYPE_I32, INTEGER},
    [OP_I64_EQZ] = {1, TYPE_I64, TYPE_I32, INTEGER},
    [OP_I64_EQ... OP_I64_GE_U] = {2, TYPE_I64, TYPE_I32, INTEGER},
    [OP_F32_EQ... OP_F32_GE] = {2, TYPE_F32, TYPE_I32, FLOAT},
    [OP_F64_EQ... OP_F64_GE] = {2, TYPE_F64, TYPE_I32, FLOAT},
    [OP_I32_CLZ... OP_I32_POPCNT] = {1, TYPE_I32, TYPE_I32, INTEGER},
    [OP_I32_ADD... OP_I32_MUL] = {2, TYPE_I32, TYPE_I32, INTEGER},
    [OP_I32_DIV_S... OP_I32_REM_U] = {2, TYPE_I32, TYPE_I32, DIVISION},
    [OP_I32_AND... OP_I32_ROTR] = {2, TYPE_I32, TYPE_I32, INTEGER},
    [OP_I64_CLZ... OP_I64_POPCNT] = {1, TYPE_I64, TYPE_I64, INTEGER},
    [OP_I64_ADD... OP_I64_MUL] = {2, TYPE_I64, TYPE_I64, INTEGER},
    [OP_I64_DIV_S... OP_I64_REM_U] = {2, TYPE_I64, TYPE_I64, DIVISION},
    [OP_I64_AND... OP_I64_ROTR] = {2, TYPE_I64, TYPE_I64, INTEGER},
    [OP_F32_ABS... OP_F32_SQRT] = {1, TYPE_F32, TYPE_F32, FLOAT},
    [OP_F32_ADD... OP_F32_COPYSIGN] = {2, TYPE_F32, TYPE_F32, FLOAT},
    [OP_F64_ABS... OP_F64_SQRT] = {1, TYPE_F64, TYPE_F64, FLOAT},
    [OP_F64_ADD... OP_F64_COPYSIGN] = {2, TYPE_F64, TYPE_F64, FLOAT},
    [OP_I32_WRAP_I64] = {1, TYPE_I64, TYPE_I32, INTEGER},
    [OP_I32_TRUNC_F32_S... OP_I32_TRUNC_F32_U] = {1, TYPE_F32, TYPE_I32, FLOAT},
    [OP_I32_TRUNC_F64_S... OP_I32_TRUNC_F64_U] = {1, TYPE_F64, TYPE_I32, FLOAT},
    [OP_I64_EXTEND_I32_S] = {1, TYPE_I32, TYPE_I64, INTEGER},
    [OP_I64_EXTEND_I32_U] = {1, TYPE_I32, TYPE_I64, SAME_BITS},
    [OP_I64_TRUNC_F32_S... OP_I64_TRUNC_F32_U] = {1, TYPE_F32, TYPE_I64, FLOAT},
    [OP_I64_TRUNC_F64_S... OP_I64_TRUNC_F64_U] = {1, TYPE_F64, TYPE_I64, FLOAT},
    [OP_F32_CONVERT_I32_S... OP_F32_CONVERT_I32_U] = {1, TYPE_I32, TYPE_F32, FLOAT},
    [OP_F32_CONVERT_I64_S... OP_F32_CONVERT_I64_U] = {1, TYPE_I64, TYPE_F32, FLOAT},
    [OP_F32_DEMOTE_F64] = {1, TYPE_F64, TYPE_F32, FLOAT},
    [OP_F64_CONVERT_I32_S... OP_F64_CONVERT_I32_U] = {1, TYPE_I32, TYPE_F64, FLOAT},
    [OP_F64_CONVERT_I64_S... OP_F64_CONVERT_I64_U] = {1, TYPE_I64, TYPE_F64, FLOAT},
    [OP_F64_PROMOTE_F32] = {1, TYPE_F32, TYPE_F64, FLOAT},
    [OP_I32_REINTERPRET_F32] = {1, TYPE_F32, TYPE_I32, SAME_BITS},
    [OP_I64_REINTERPRET_F64] = {1, TYPE_F64, TYPE_I64, SAME_BITS},
    [OP_F32_REINTERPRET_I32] = {1, TYPE_I32, TYPE_F32, SAME_BITS},
    [OP_F64_REINTERPRET_I64] = {1, TYPE_I64, TYPE_F64, SAME_BITS},
    [OP_I32_EXTEND8_S... OP_I32_EXTEND16_S] = {1, TYPE_I32, TYPE_I32, INTEGER},
    [OP_I64_EXTEND8_S... OP_I64_EXTEND32_S] = {1, TYPE_I64, TYPE_I64, INTEGER},
    [OP_I32_TRUNC_SAT_F32_S... OP_I32_TRUNC_SAT_F32_U] = {1, TYPE_F32, TYPE_I32, FLOAT},
    [OP_I32_TRUNC_SAT_F64_S... OP_I32_TRUNC_SAT_F64_U] = {1, TYPE_F64, TYPE_I32, FLOAT},
    [OP_I64_TRUNC_SAT_F32_S... OP_I64_TRUNC_SAT_F32_U] = {1, TYPE_F32, TYPE_I64, FLOAT},
    [OP_I64_TRUNC_SAT_F64_S... OP_I64_TRUNC_SAT_F64_U] = {1, TYPE_F64, TYPE_I64, FLOAT},
};

static void translate_numeric(struct cr_wasm_translator *t, uint8_t opcode)
{
    static const uint8_t prices[] = {[INTEGER] = FUEL_PLAIN,
                                     [DIVISION] = FUEL_DIVISION,
                                     [FLOAT] = FUEL_FLOAT,
                                     [SAME_BITS] = FUEL_PLAIN};
    const struct signature *signature = &signatures[opcode];
    CR_ASSERT(signature->treatment != 0);
    for (uint32_t i = 0; i < signature->operands; i++)
        pop(t, signature->operand_type);
    charge(t, prices[signature->treatment]);
    if (signature->treatment == FLOAT)
        emit(t, OP_FLOAT, opcode)->count = signature->operands;
    else if (signature->treatment != SAME_BITS)
        emit(t, opcode, 0);
    push(t, signature->result_type);
}

static void translate_constant(struct cr_wasm_translator *t, uint8_t opcode)
{
    uint8_t type;
    const uint64_t bits = cr_wasm_read_constant(t->reader, opcode, &type);
    charge(t, FUEL_PLAIN);
    emit(t, bits <= UINT32_MAX ? OP_I32_CONST : OP_I64_CONST, (uint32_t)bits);
    if (bits > UINT32_MAX) emit(t, OP_UNREACHABLE, (uint32_t)(bits >> 32));
    push(t, type);
}

/* ---- parametric instructions and variables (§3.3.4, §3.3.5) ---- */

static void translate_select(struct cr_wasm_translator *t)
{
    pop(t, TYPE_I32);
    const uint8_t second = pop(t, TYPE_UNKNOWN);
    const uint8_t first = pop(t, second);
    charge(t, FUEL_PLAIN);
    emit(t, OP_SELECT, 0);
    push(t, second == TYPE_UNKNOWN ? first : second);
}

static void translate_local(struct cr_wasm_translator *t, uint8_t opcode)
{
    const uint32_t index = cr_wasm_read_u32(t->reader);
    if (!cr_wasm_require(t->reader, index < t->locals_count, "unknown local")) return;
    if (opcode != OP_LOCAL_GET) pop(t, t->locals[index]);
    charge(t, FUEL_PLAIN);
    emit(t, opcode == OP_LOCAL_TEE ? OP_LOCAL_SET : opcode, index);
    if (opcode != OP_LOCAL_SET) push(t, t->locals[index]);
}

static void translate_global(struct cr_wasm_translator *t, uint8_t opcode)
{
    const uint32_t index = cr_wasm_read_u32(t->reader);
    if (!cr_wasm_require(t->reader, index < t->module->globals_count, "unknown global")) return;
    const struct cr_wasm_global *global = &t->module->globals[index];
    if (opcode == OP_GLOBAL_SET) {
        cr_wasm_require(t->reader, global->is_mutable, "the global is immutable");
        pop(t, global->type);
    }
    charge(t, FUEL_PLAIN);
    emit(t, opcode, index);
    if (opcode == OP_GLOBAL_GET) push(t, global->type);
}

/* ---- memory (§3.3.7) ---- */

/* Slots have no types, so instructions that move the same bits share an `op`. */
static const struct access {
    uint8_t type, log2_bytes, op;
} accesses[] = {
    [OP_I32_LOAD] = {TYPE_I32, 2, OP_I32_LOAD},
    [OP_I64_LOAD] = {TYPE_I64, 3, OP_I64_LOAD},
    [OP_F32_LOAD] = {TYPE_F32, 2, OP_I32_LOAD},
    [OP_F64_LOAD] = {TYPE_F64, 3, OP_I64_LOAD},
    [OP_I32_LOAD8_S] = {TYPE_I32, 0, OP_I32_LOAD8_S},
    [OP_I32_LOAD8_U] = {TYPE_I32, 0, OP_I32_LOAD8_U},
    [OP_I32_LOAD16_S] = {TYPE_I32, 1, OP_I32_LOAD16_S},
    [OP_I32_LOAD16_U] = {TYPE_I32, 1, OP_I32_LOAD16_U},
    [OP_I64_LOAD8_S] = {TYPE_I64, 0, OP_I64_LOAD8_S},
    [OP_I64_LOAD8_U] = {TYPE_I64, 0, OP_I32_LOAD8_U},
    [OP_I64_LOAD16_S] = {TYPE_I64, 1, OP_I64_LOAD16_S},
    [OP_I64_LOAD16_U] = {TYPE_I64, 1, OP_I32_LOAD16_U},
    [OP_I64_LOAD32_S] = {TYPE_I64, 2, OP_I64_LOAD32_S},
    [OP_I64_LOAD32_U] = {TYPE_I64, 2, OP_I32_LOAD},
    [OP_I32_STORE] = {TYPE_I32, 2, OP_I32_STORE},
    [OP_I64_STORE] = {TYPE_I64, 3, OP_I64_STORE},
    [OP_F32_STORE] = {TYPE_F32, 2, OP_I32_STORE},
    [OP_F64_STORE] = {TYPE_F64, 3, OP_I64_STORE},
    [OP_I32_STORE8] = {TYPE_I32, 0, OP_I32_STORE8},
    [OP_I32_STORE16] = {TYPE_I32, 1, OP_I32_STORE16},
    [OP_I64_STORE8] = {TYPE_I64, 0, OP_I32_STORE8},
    [OP_I64_STORE16] = {TYPE_I64, 1, OP_I32_STORE16},
    [OP_I64_STORE32] = {TYPE_I64, 2, OP_I32_STORE},
};

static void translate_access(struct cr_wasm_translator *t, uint8_t opcode)
{
    const struct access *access = &accesses[opcode];
    const bool is_load = opcode < OP_I32_STORE;
    const uint32_t alignment = cr_wasm_read_u32(t->reader);
    const uint32_t offset = cr_wasm_read_u32(t->reader);
    cr_wasm_require(t->reader, t->module->has_memory, "unknown memory");
    cr_wasm_require(t->reader, alignment <= access->log2_bytes, "the alignment is too large");
    if (!is_load) pop(t, access->type);
    pop(t, TYPE_I32);
    charge(t, is_load && t->module->pages_max > NEAR_PAGES_MAX ? FUEL_FAR_LOAD : FUEL_ACCESS);
    emit(t, access->op, offset);
    if (is_load) push(t, access->type);
}

static void read_memory_index(struct cr_wasm_translator *t)
{
    const uint8_t index = cr_wasm_read_byte(t->reader);
    cr_wasm_require(t->reader, index == 0 && t->module->has_memory, "unknown memory");
}

/* `memory.size` and `memory.grow` */
static void translate_pages(struct cr_wasm_translator *t, uint8_t opcode)
{
    read_memory_index(t);
    if (opcode == OP_MEMORY_GROW) pop(t, TYPE_I32);
    charge(t, opcode == OP_MEMORY_GROW ? FUEL_BULK : FUEL_PLAIN);
    emit(t, opcode, 0);
    push(t, TYPE_I32);
}

static void translate_bulk(struct cr_wasm_translator *t, uint8_t op)
{
    read_memory_index(t);
    if (op == OP_MEMORY_COPY) read_memory_index(t);
    for (uint32_t i = 0; i < 3; i++)
        pop(t, TYPE_I32);
    charge(t, FUEL_BULK);
    emit(t, op, 0);
}

/* ---- opcodes (§5.4) ---- */

static void translate_prefixed(struct cr_wasm_translator *t)
{
    enum { TABLE_COPY = 14, TABLE_FILL = 17 };
    const uint32_t number = cr_wasm_read_u32(t->reader);
    if (number <= PREFIXED_TRUNC_SAT_LAST)
        translate_numeric(t, (uint8_t)(OP_I32_TRUNC_SAT_F32_S + number));
    else if (number == PREFIXED_MEMORY_COPY || number == PREFIXED_MEMORY_FILL)
        translate_bulk(t, number == PREFIXED_MEMORY_COPY ? OP_MEMORY_COPY : OP_MEMORY_FILL);
    else if (number <= TABLE_COPY)
        cr_wasm_refuse_feature(t->reader, FEATURE_BULK_MEMORY);
    else if (number <= TABLE_FILL)
        cr_wasm_refuse_feature(t->reader, FEATURE_REFERENCES);
    else
        cr_wasm_refuse(t->reader, "unknown instruction", NULL);
}

static void refuse_opcode(struct cr_wasm_reader *reader, uint8_t opcode)
{
    static const struct {
        uint8_t first, last;
        enum cr_wasm_feature feature;
    } ranges[] = {
        {0x06, 0x0a, FEATURE_EXCEPTIONS}, {0x12, 0x13, FEATURE_TAIL_CALLS},
        {0x14, 0x15, FEATURE_REFERENCES}, {0x18, 0x19, FEATURE_EXCEPTIONS},
        {0x1c, 0x1c, FEATURE_REFERENCES}, {0x1f, 0x1f, FEATURE_EXCEPTIONS},
        {0x25, 0x26, FEATURE_REFERENCES}, {0xd0, 0xd6, FEATURE_REFERENCES},
        {0xfb, 0xfb, FEATURE_REFERENCES}, {0xfd, 0xfd, FEATURE_SIMD},
        {0xfe, 0xfe, FEATURE_THREADS},
    };
    for (size_t i = 0; i < CR_COUNT_OF(ranges); i++) {
        if (opcode < ranges[i].first || opcode > ranges[i].last) continue;
        cr_wasm_refuse_feature(reader, ranges[i].feature);
        return;
    }
    cr_wasm_refuse(reader, "unknown instruction", NULL);
}

void cr_wasm_translate_plain(struct cr_wasm_translator *t, uint8_t opcode)
{
    if (opcode >= OP_I32_EQZ && opcode <= OP_I64_EXTEND32_S) {
        translate_numeric(t, opcode);
    } else if (opcode >= OP_LOCAL_GET && opcode <= OP_LOCAL_TEE) {
        translate_local(t, opcode);
    } else if (opcode >= OP_I32_CONST && opcode <= OP_F64_CONST) {
        translate_constant(t, opcode);
    } else if (opcode >= OP_I32_LOAD && opcode <= OP_I64_STORE32) {
        translate_access(t, opcode);
    } else if (opcode == OP_GLOBAL_GET || opcode == OP_GLOBAL_SET) {
        translate_global(t, opcode);
    } else if (opcode == OP_MEMORY_SIZE || opcode == OP_MEMORY_GROW) {
        translate_pages(t, opcode);
    } else if (opcode == OP_SELECT) {
        translate_select(t);
    } else if (opcode == OP_DROP) {
        pop(t, TYPE_UNKNOWN);
        charge(t, FUEL_PLAIN);
    } else if (opcode == OP_PREFIX) {
        translate_prefixed(t);
    } else {
        refuse_opcode(t->reader, opcode);
    }
}
