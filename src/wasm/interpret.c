/* SPDX-License-Identifier: Apache-2.0 */
/* interpret.c: executes translated code (§4.4). module.h describes its words.
 *
 * The loader has proven that every slot, index and target in a word is in range. What depends on
 * values is checked here: addresses, table indices, fuel, and the room for a frame. A call pushes a
 * frame of the machine, and none of C.
 *
 * A function that returns bool returns false when the run has ended. */
#include "wasm/integer.h"
#include "wasm/machine.h"

/* The compiler can keep `struct run` in registers only if its address never leaves the loop. */
#define INLINE static inline __attribute__((always_inline))

struct run {
    const struct cr_wasm_word *next;
    uint64_t *slots; /* of the current frame */
    /* Copies. The machine gets the fuel back whenever other code may use it. */
    uint64_t fuel;
    struct cr_wasm_linear_memory memory;

    const struct cr_wasm_word *words;
    struct cr_wasm_instance *instance;
    struct cr_wasm_machine *machine;
    enum cr_wasm_trap trap;
};

INLINE bool stop(struct run *run, enum cr_wasm_trap trap)
{
    run->trap = trap;
    return false;
}

INLINE bool proceed_unless(struct run *run, enum cr_wasm_trap trap)
{
    return trap == CR_WASM_OK || stop(run, trap);
}

INLINE bool pay(struct run *run, uint64_t fuel)
{
    if (__builtin_expect(fuel > run->fuel, false)) {
        run->fuel = 0;
        return stop(run, CR_WASM_OUT_OF_FUEL);
    }
    run->fuel -= fuel;
    return true;
}

/* ---- control (§4.4.8) ---- */

INLINE bool enter_stretch(struct run *run, const struct cr_wasm_word *stretch)
{
    CR_ASSERT(stretch->op == OP_STRETCH);
    run->next = stretch + 1;
    return pay(run, stretch->value);
}

/* `to` is not above `from`. */
INLINE void move_down(uint64_t *to, const uint64_t *from, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++)
        to[i] = from[i];
}

/* Goes to one of the TARGETs that follow `word`. */
INLINE bool branch(struct run *run, const struct cr_wasm_word *word, uint64_t choice)
{
    const struct cr_wasm_word *target = word + 1 + choice;
    move_down(run->slots + target->slot, run->slots + word->slot, word->count);
    return enter_stretch(run, run->words + target->value);
}

INLINE bool branch_if(struct run *run, const struct cr_wasm_word *word, bool is_taken)
{
    return is_taken ? branch(run, word, 0) : enter_stretch(run, word + 2);
}

static bool has_room(const struct cr_wasm_machine *machine, const struct cr_wasm_function *function)
{
    return machine->frames_count < machine->limits.frames &&
           function->slots <= machine->limits.slots - machine->slots_count;
}

/* The arguments become the first slots of the new frame. */
INLINE bool call(struct run *run, uint32_t index, uint64_t *arguments)
{
    struct cr_wasm_machine *machine = run->machine;
    const struct cr_wasm_function *function = &run->instance->module->functions[index];
    if (!has_room(machine, function)) return stop(run, CR_WASM_STACK_EXHAUSTED);
    CR_ASSERT(arguments <= machine->slots + machine->slots_count);
    machine->frames[machine->frames_count++] =
        (struct cr_wasm_frame){run->next, run->slots, index, function->slots};
    machine->slots_count += function->slots;
    run->slots = arguments;
    if (function->locals > 0)
        memset(arguments + function->type->parameters_count, 0,
               function->locals * sizeof *arguments);
    return enter_stretch(run, run->words + function->entry);
}

INLINE bool return_from_call(struct run *run, const uint64_t *results, uint32_t count)
{
    struct cr_wasm_machine *machine = run->machine;
    const struct cr_wasm_frame *frame = &machine->frames[--machine->frames_count];
    machine->slots_count -= frame->slots_count;
    move_down(run->slots, results, count);
    run->next = frame->caller_next;
    run->slots = frame->caller_slots;
    return run->next != NULL;
}

/* The host cannot change the size of this instance's memory. */
INLINE bool call_host(struct run *run, uint32_t index, uint64_t *arguments)
{
    run->machine->fuel = run->fuel;
    const enum cr_wasm_trap trap = cr_wasm_call_host(run->machine, index, arguments);
    run->fuel = run->machine->fuel;
    return proceed_unless(run, trap);
}

/* The function in the table, if it has this type. Types are compared by their structure. */
static uint32_t find_element(const struct cr_wasm_module *module, uint64_t element, uint32_t type)
{
    if (element >= module->table_count || module->table[element] == NO_FUNCTION) return NO_FUNCTION;
    const uint32_t index = module->table[element];
    const struct cr_wasm_type *a = &module->types[type], *b = module->functions[index].type;
    const bool matches =
        a == b || (cr_wasm_same_types(a->parameters, a->parameters_count, b->parameters,
                                      b->parameters_count) &&
                   cr_wasm_same_types(a->results, a->results_count, b->results, b->results_count));
    return matches ? index : NO_FUNCTION;
}

INLINE bool call_indirect(struct run *run, const struct cr_wasm_word *word, uint64_t *arguments)
{
    const struct cr_wasm_module *module = run->instance->module;
    const uint32_t index = find_element(module, arguments[word->count], word->value);
    if (index == NO_FUNCTION) return stop(run, CR_WASM_BAD_INDIRECT_CALL);
    if (index < module->imports_count) return call_host(run, index, arguments);
    return call(run, index, arguments);
}

/* ---- memory (§4.4.7) ---- */

enum extension { ZEROS, SIGN_TO_32, SIGN_TO_64 };

/* An address and an offset have 32 bits each, so their sum does not wrap. */
INLINE bool load(struct run *run, uint64_t *operands, uint32_t offset, uint32_t bytes,
                 enum extension extension)
{
    const uint64_t address = operands[0] + offset;
    if (!in_bounds(run->memory, address, bytes)) return stop(run, CR_WASM_OUT_OF_BOUNDS);
    uint64_t value = cr_load_le(run->memory.bytes + address, bytes);
    const uint32_t spare_bits = 64 - 8 * bytes;
    if (extension != ZEROS) value = (uint64_t)((int64_t)(value << spare_bits) >> spare_bits);
    operands[0] = extension == SIGN_TO_32 ? (uint32_t)value : value;
    return true;
}

INLINE bool store(struct run *run, const uint64_t *operands, uint32_t offset, uint32_t bytes)
{
    const uint64_t address = operands[0] + offset;
    if (!in_bounds(run->memory, address, bytes)) return stop(run, CR_WASM_OUT_OF_BOUNDS);
    cr_store_le(run->memory.bytes + address, operands[1] & UINT64_MAX >> (64 - 8 * bytes), bytes);
    return true;
}

INLINE bool copy_memory(struct run *run, uint64_t to, uint64_t from, uint64_t count)
{
    if (!in_bounds(run->memory, to, count) || !in_bounds(run->memory, from, count))
        return stop(run, CR_WASM_OUT_OF_BOUNDS);
    if (!pay(run, count / BULK_BYTES_PER_FUEL)) return false;
    memmove(run->memory.bytes + to, run->memory.bytes + from, count);
    return true;
}

INLINE bool fill_memory(struct run *run, uint64_t to, uint8_t byte, uint64_t count)
{
    if (!in_bounds(run->memory, to, count)) return stop(run, CR_WASM_OUT_OF_BOUNDS);
    if (!pay(run, count / BULK_BYTES_PER_FUEL)) return false;
    memset(run->memory.bytes + to, byte, count);
    return true;
}

/* Only the module's own maximum gives -1. A lack of shared pages is a trap, so that a caller cannot
 * choose the result. */
INLINE bool grow_memory(struct run *run, uint64_t *operands)
{
    const uint64_t pages = run->memory.count / CR_WASM_PAGE_BYTES, added = operands[0];
    if (pages + added > run->instance->module->pages_max) {
        operands[0] = UINT32_MAX;
        return true;
    }
    operands[0] = pages;
    run->machine->fuel = run->fuel;
    const enum cr_wasm_trap trap = cr_wasm_add_pages(run->machine, (uint32_t)added);
    run->fuel = run->machine->fuel;
    run->memory = run->instance->memory;
    return proceed_unless(run, trap);
}

/* ---- the loop ---- */

#define UNARY_CASE(name, result) \
    case OP_##name: {            \
        const uint64_t a = x[0]; \
        x[0] = (result);         \
        return true;             \
    }

#define BINARY_CASE(name, result)          \
    case OP_##name: {                      \
        const uint64_t a = x[0], b = x[1]; \
        x[0] = (result);                   \
        return true;                       \
    }

#define DIVISION_CASE(name, overflows, result)                     \
    case OP_##name: {                                              \
        const uint64_t a = x[0], b = x[1];                         \
        if (b == 0) return stop(run, CR_WASM_DIVISION_BY_ZERO);    \
        if (overflows) return stop(run, CR_WASM_INTEGER_OVERFLOW); \
        x[0] = (result);                                           \
        return true;                                               \
    }

INLINE bool step(struct run *run)
{
    const struct cr_wasm_word *word = run->next++;
    uint64_t *x = run->slots + word->slot; /* the operands, and then the result */
    switch (word->op) {
    case OP_STRETCH: return pay(run, word->value);
    case OP_UNREACHABLE: return stop(run, CR_WASM_UNREACHABLE);
    case OP_IF: return branch_if(run, word, x[0] == 0);
    case OP_BR: return branch(run, word, 0);
    case OP_BR_IF: return branch_if(run, word, x[word->count] != 0);
    case OP_BR_TABLE: return branch(run, word, cr_min(x[word->count], word->value));
    case OP_RETURN: return return_from_call(run, x, word->count);
    case OP_CALL: return call(run, word->value, x);
    case OP_CALL_HOST: return call_host(run, word->value, x);
    case OP_CALL_INDIRECT: return call_indirect(run, word, x);

    case OP_SELECT: x[0] = x[x[2] == 0]; return true;
    case OP_LOCAL_GET: x[0] = run->slots[word->value]; return true;
    case OP_LOCAL_SET: run->slots[word->value] = x[0]; return true;
    case OP_GLOBAL_GET: x[0] = run->instance->globals[word->value]; return true;
    case OP_GLOBAL_SET: run->instance->globals[word->value] = x[0]; return true;
    case OP_I32_CONST: x[0] = word->value; return true;
    case OP_I64_CONST: x[0] = word->value | (uint64_t)run->next++->value << 32; return true;

    case OP_I32_LOAD: return load(run, x, word->value, 4, ZEROS);
    case OP_I64_LOAD: return load(run, x, word->value, 8, ZEROS);
    case OP_I32_LOAD8_U: return load(run, x, word->value, 1, ZEROS);
    case OP_I32_LOAD16_U: return load(run, x, word->value, 2, ZEROS);
    case OP_I32_LOAD8_S: return load(run, x, word->value, 1, SIGN_TO_32);
    case OP_I32_LOAD16_S: return load(run, x, word->value, 2, SIGN_TO_32);
    case OP_I64_LOAD8_S: return load(run, x, word->value, 1, SIGN_TO_64);
    case OP_I64_LOAD16_S: return load(run, x, word->value, 2, SIGN_TO_64);
    case OP_I64_LOAD32_S: return load(run, x, word->value, 4, SIGN_TO_64);
    case OP_I32_STORE8: return store(run, x, word->value, 1);
    case OP_I32_STORE16: return store(run, x, word->value, 2);
    case OP_I32_STORE: return store(run, x, word->value, 4);
    case OP_I64_STORE: return store(run, x, word->value, 8);
    case OP_MEMORY_SIZE: x[0] = run->memory.count / CR_WASM_PAGE_BYTES; return true;
    case OP_MEMORY_GROW: return grow_memory(run, x);
    case OP_MEMORY_COPY: return copy_memory(run, x[0], x[1], x[2]);
    case OP_MEMORY_FILL: return fill_memory(run, x[0], (uint8_t)x[1], x[2]);

    case OP_FLOAT:
        return proceed_unless(run, cr_wasm_float(word->value, x, x[word->count - 1]));
        UNARY_INSTRUCTIONS(UNARY_CASE)
        BINARY_INSTRUCTIONS(BINARY_CASE)
        DIVISION_INSTRUCTIONS(DIVISION_CASE)
    default: CR_UNREACHABLE();
    }
}

enum cr_wasm_trap cr_wasm_interpret(struct cr_wasm_machine *machine, uint32_t function,
                                    uint64_t *values)
{
    struct cr_wasm_instance *instance = top_instance(machine);
    const struct cr_wasm_function *entry = &instance->module->functions[function];
    const uint32_t frames_before = machine->frames_count, slots_before = machine->slots_count;
    uint64_t *slots = machine->slots + slots_before;
    if (!has_room(machine, entry)) return CR_WASM_STACK_EXHAUSTED;
    memcpy(slots, values, entry->type->parameters_count * sizeof *slots);

    struct run run = {
        .fuel = machine->fuel,
        .memory = instance->memory,
        .words = instance->module->words,
        .instance = instance,
        .machine = machine,
    };
    if (call(&run, function, slots))
        while (step(&run)) {
        }

    machine->fuel = run.fuel;
    if (run.trap == CR_WASM_OK) {
        CR_ASSERT(machine->frames_count == frames_before);
        CR_ASSERT(machine->slots_count == slots_before);
        memcpy(values, slots, entry->type->results_count * sizeof *slots);
    } else {
        CR_ASSERT(machine->frames_count > frames_before);
        instance->trapped_function = machine->frames[machine->frames_count - 1].function;
        machine->frames_count = frames_before;
        machine->slots_count = slots_before;
    }
    return run.trap;
}
