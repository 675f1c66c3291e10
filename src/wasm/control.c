/* SPDX-License-Identifier: Apache-2.0 */
/* control.c: validates and translates functions and control instructions (§3.3.8, §5.4.1). */
#include "wasm/translator.h"

struct types {
    const uint8_t *list;
    uint8_t count;
};

static struct types parameters_of(const struct cr_wasm_type *type)
{
    return (struct types){type->parameters, type->parameters_count};
}

static struct types results_of(const struct cr_wasm_type *type)
{
    return (struct types){type->results, type->results_count};
}

/* What a branch to this block carries. */
static struct types label_types(const struct cr_wasm_block *block)
{
    return block->opcode == OP_LOOP ? parameters_of(&block->type) : results_of(&block->type);
}

/* ---- several operands at once, so that a long type takes hardly more time ---- */

/* Requires these types on top of the stack. Returns how many of them the block really has. */
static uint32_t match_all(struct cr_wasm_translator *t, struct types types)
{
    const struct cr_wasm_block *block = innermost(t);
    const uint32_t present = (uint32_t)cr_min(types.count, t->height - block->height);
    cr_wasm_require(t->reader, present == types.count || block->is_unreachable,
                    "an operand is missing");
    if (present == 0) return 0;
    /* Only `select` pushes an unknown type, and only after it has emptied the block's stack. So no
     * operand but the lowest can be unknown. */
    const uint32_t known = present - (t->operands[t->height - present] == TYPE_UNKNOWN);
    cr_wasm_require(
        t->reader,
        memcmp(t->operands + t->height - known, types.list + types.count - known, known) == 0,
        "an operand has the wrong type");
    return present;
}

static void pop_all(struct cr_wasm_translator *t, struct types types)
{
    t->height -= match_all(t, types);
}

static void push_all(struct cr_wasm_translator *t, struct types types)
{
    if (types.count > 0 && raise_height(t, types.count))
        memcpy(t->operands + t->height - types.count, types.list, types.count);
}

/* ---- stretches and targets ---- */

/* An empty stretch is used again. So a series of `end` or `loop`, which costs no fuel, also takes
 * no time. */
static void begin_stretch(struct cr_wasm_translator *t)
{
    if (t->stretch + 1 == t->words_count && t->words[t->stretch].value == 0) return;
    t->stretch = t->words_count;
    emit(t, OP_STRETCH, 0);
}

static void begin_unreachable(struct cr_wasm_translator *t)
{
    struct cr_wasm_block *block = innermost(t);
    t->height = block->height;
    block->is_unreachable = true;
    begin_stretch(t);
}

static void emit_target(struct cr_wasm_translator *t, struct cr_wasm_block *block)
{
    const uint32_t index = t->words_count;
    emit(t, OP_TARGET, block->label)->slot = (uint16_t)(t->locals_count + block->height);
    if (block->opcode != OP_LOOP) block->label = index;
}

/* Points a list of TARGETs to the current stretch. */
static void resolve_targets(struct cr_wasm_translator *t, uint32_t index)
{
    while (index != 0) {
        struct cr_wasm_word *target = &t->words[index];
        CR_ASSERT(target->op == OP_TARGET);
        CR_ASSERT(target->value < index);
        index = target->value;
        target->value = t->stretch;
    }
}

/* ---- blocks ---- */

static struct cr_wasm_type read_block_type(struct cr_wasm_translator *t)
{
    enum { EMPTY = 0x40 };
    struct cr_wasm_reader *reader = t->reader;
    const uint8_t *first = reader->bytes + reader->at;
    struct cr_wasm_type type = {0};
    if (reader->at == reader->end || *first == EMPTY) {
        cr_wasm_read_byte(reader);
    } else if (*first > EMPTY && *first < 0x80) {
        cr_wasm_read_value_type(reader);
        type = (struct cr_wasm_type){.results = first, .results_count = 1};
    } else {
        const uint64_t index = cr_wasm_read_integer(reader, 33, true);
        if (cr_wasm_require(reader, index < t->module->types_count, "unknown type"))
            type = t->module->types[index];
    }
    return type;
}

static void translate_block(struct cr_wasm_translator *t, uint8_t opcode)
{
    struct cr_wasm_block block = {.type = read_block_type(t), .opcode = opcode};
    if (t->depth > t->limits->blocks) {
        cr_wasm_refuse(t->reader, "a function has too many nested blocks",
                       "split the function, or its largest switch");
        return;
    }
    if (opcode == OP_IF) {
        pop(t, TYPE_I32);
        charge(t, FUEL_BRANCH);
        emit(t, OP_IF, 0);
        block.if_target = t->words_count;
        emit(t, OP_TARGET, 0);
    }
    if (opcode != OP_BLOCK) begin_stretch(t);
    if (opcode == OP_LOOP) block.label = t->stretch;
    pop_all(t, parameters_of(&block.type));
    block.height = t->height;
    t->blocks[t->depth++] = block;
    push_all(t, parameters_of(&block.type));
}

static void pop_results(struct cr_wasm_translator *t, const struct cr_wasm_block *block)
{
    pop_all(t, results_of(&block->type));
    cr_wasm_require(t->reader, t->height == block->height, "a block leaves too many operands");
}

static void translate_else(struct cr_wasm_translator *t)
{
    struct cr_wasm_block *block = innermost(t);
    if (!cr_wasm_require(t->reader, block->opcode == OP_IF, "else without if")) return;
    pop_results(t, block);
    emit(t, OP_BR, 0); /* the results are in their slots already */
    emit_target(t, block);
    begin_stretch(t);
    resolve_targets(t, block->if_target);
    block->if_target = 0;
    block->opcode = OP_ELSE;
    block->is_unreachable = false;
    push_all(t, parameters_of(&block->type));
}

static void translate_end(struct cr_wasm_translator *t)
{
    const struct cr_wasm_block *block = innermost(t);
    const struct cr_wasm_type *type = &block->type;
    pop_results(t, block);
    const bool is_balanced =
        block->opcode != OP_IF || cr_wasm_same_types(type->parameters, type->parameters_count,
                                                     type->results, type->results_count);
    cr_wasm_require(t->reader, is_balanced, "an if without else changes the types of its operands");
    begin_stretch(t);
    resolve_targets(t, block->if_target);
    if (block->opcode != OP_LOOP) resolve_targets(t, block->label);
    if (--t->depth == 0) emit(t, OP_RETURN, 0)->count = type->results_count;
    push_all(t, results_of(type));
}

/* ---- branches ---- */

static struct cr_wasm_block *read_label(struct cr_wasm_translator *t)
{
    const uint32_t label = cr_wasm_read_u32(t->reader);
    if (!cr_wasm_require(t->reader, label < t->depth, "unknown label")) return NULL;
    return &t->blocks[t->depth - 1 - label];
}

static void translate_branch(struct cr_wasm_translator *t, uint8_t opcode)
{
    struct cr_wasm_block *block = read_label(t);
    if (!block) return;
    const struct types types = label_types(block);
    if (opcode == OP_BR_IF) pop(t, TYPE_I32);
    pop_all(t, types);
    charge(t, FUEL_BRANCH);
    emit(t, opcode, 0)->count = types.count;
    emit_target(t, block);
    if (opcode == OP_BR_IF) {
        push_all(t, types);
        begin_stretch(t);
    } else {
        begin_unreachable(t);
    }
}

static void translate_br_table(struct cr_wasm_translator *t)
{
    const uint32_t last = cr_wasm_read_count(t->reader, 1);
    struct types types = {0};
    pop(t, TYPE_I32);
    charge(t, FUEL_BR_TABLE);
    struct cr_wasm_word *word = emit(t, OP_BR_TABLE, last);
    for (uint32_t i = 0; i <= last; i++) {
        struct cr_wasm_block *block = read_label(t);
        if (!block) return;
        cr_wasm_require(t->reader, i == 0 || label_types(block).count == types.count,
                        "the labels of br_table take different numbers of operands");
        types = label_types(block);
        match_all(t, types);
        emit_target(t, block);
    }
    pop_all(t, types);
    word->slot = next_slot(t);
    word->count = types.count;
    begin_unreachable(t);
}

/* `return` and `unreachable` */
static void translate_exit(struct cr_wasm_translator *t, uint8_t opcode)
{
    const struct types types = opcode == OP_RETURN ? label_types(&t->blocks[0]) : (struct types){0};
    pop_all(t, types);
    charge(t, FUEL_PLAIN);
    emit(t, opcode, 0)->count = types.count;
    begin_unreachable(t);
}

/* ---- calls ---- */

static void emit_call(struct cr_wasm_translator *t, uint8_t op, uint32_t index,
                      const struct cr_wasm_type *type)
{
    pop_all(t, parameters_of(type));
    charge(t, FUEL_CALL);
    emit(t, op, index)->count = type->parameters_count;
    push_all(t, results_of(type));
}

static void translate_call(struct cr_wasm_translator *t)
{
    const struct cr_wasm_module *module = t->module;
    const uint32_t index = cr_wasm_read_u32(t->reader);
    if (!cr_wasm_require(t->reader, index < module->functions_count, "unknown function")) return;
    emit_call(t, index < module->imports_count ? OP_CALL_HOST : OP_CALL, index,
              module->functions[index].type);
}

static void translate_call_indirect(struct cr_wasm_translator *t)
{
    const uint32_t type = cr_wasm_read_u32(t->reader);
    const uint32_t table = cr_wasm_read_u32(t->reader); /* Lime1 allows a padded 0 */
    cr_wasm_require(t->reader, table == 0 && t->module->has_table, "unknown table");
    if (!cr_wasm_require(t->reader, type < t->module->types_count, "unknown type")) return;
    pop(t, TYPE_I32);
    emit_call(t, OP_CALL_INDIRECT, type, &t->module->types[type]);
}

/* ---- functions ---- */

static void read_locals(struct cr_wasm_translator *t, const struct cr_wasm_type *type)
{
    t->locals_count = type->parameters_count;
    memcpy(t->locals, type->parameters, type->parameters_count);
    for (uint32_t left = cr_wasm_read_count(t->reader, 2); left > 0; left--) {
        const uint32_t count = cr_wasm_read_u32(t->reader);
        const uint8_t value_type = cr_wasm_read_value_type(t->reader);
        if (count > t->limits->locals - t->locals_count)
            cr_wasm_refuse(t->reader, "a function has too many locals",
                           "compile with -O2 (Rust: --release), or split the function");
        if (!cr_wasm_ok(t->reader)) return;
        memset(t->locals + t->locals_count, value_type, count);
        t->locals_count += count;
    }
}

static void translate_instruction(struct cr_wasm_translator *t, uint8_t opcode)
{
    switch (opcode) {
    case OP_NOP: break;
    case OP_BLOCK:
    case OP_LOOP:
    case OP_IF: translate_block(t, opcode); break;
    case OP_ELSE: translate_else(t); break;
    case OP_END: translate_end(t); break;
    case OP_BR:
    case OP_BR_IF: translate_branch(t, opcode); break;
    case OP_BR_TABLE: translate_br_table(t); break;
    case OP_UNREACHABLE:
    case OP_RETURN: translate_exit(t, opcode); break;
    case OP_CALL: translate_call(t); break;
    case OP_CALL_INDIRECT: translate_call_indirect(t); break;
    default: cr_wasm_translate_plain(t, opcode);
    }
}

void cr_wasm_translate(struct cr_wasm_translator *t, struct cr_wasm_function *function)
{
    struct cr_wasm_reader *reader = t->reader;
    const struct cr_wasm_type *type = function->type;
    read_locals(t, type);
    function->locals = (uint16_t)(t->locals_count - type->parameters_count);
    function->entry = t->stretch = t->words_count;
    t->height = t->height_max = 0;
    t->blocks[0] = (struct cr_wasm_block){
        .type = {.results = type->results, .results_count = type->results_count},
        .opcode = OP_BLOCK,
    };
    t->depth = 1;
    emit(t, OP_STRETCH, (uint32_t)function->locals * FUEL_LOCAL);
    while (t->depth > 0) {
        reader->item = reader->at;
        const uint8_t opcode = cr_wasm_read_byte(reader);
        if (!cr_wasm_ok(reader)) return;
        translate_instruction(t, opcode);
    }
    function->slots = (uint16_t)(t->locals_count + t->height_max);
}
