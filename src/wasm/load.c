/* SPDX-License-Identifier: Apache-2.0 */
/* load.c: reads and validates the sections of a module (§5.5, §3.4), in one pass.
 *
 *   memory:  module | what each section adds | unused | stacks of the translator
 *
 * No section adds more than MEMORY_PER_BYTE for each of its bytes, even if it is refused later: the
 * length of a vector is compared with the size of its section before any memory is taken. */
#include "wasm/translator.h"

const struct cr_wasm_limits cr_wasm_contract_limits = {
    .parameters = 32,
    .results = 16,
    .exports = 256,
    .globals = 256,
    .table_elements = 4096,
    .locals = 1024,
    .operands = 1024,
    .blocks = 1024,
    .pages = 64,
    .frames = 1024,
    .slots = 65536,
    .instances = 4,
};

enum {
    MEMORY_PER_BYTE = WORDS_PER_BYTE * sizeof(struct cr_wasm_word),
    MEMORY_SPARE = 256, /* for WORDS_SPARE, and to align about 16 arrays */
    ALIGNMENT = 8,
    ENTRY_BYTES_MIN = 3, /* of a type, import, global, export, segment or function body */
    PAGES_MAX = 65536,   /* §3.2.5 */
};

/* What an entry adds, beside a copy of its bytes. */
#define ENTRY_FITS(bytes) ((bytes) <= (size_t)(MEMORY_PER_BYTE - 1) * ENTRY_BYTES_MIN)
_Static_assert(ENTRY_FITS(sizeof(struct cr_wasm_type)), "a type");
_Static_assert(ENTRY_FITS(sizeof(struct cr_wasm_global)), "a global");
_Static_assert(ENTRY_FITS(sizeof(struct cr_wasm_symbol) + sizeof(uint16_t)), "an export");
_Static_assert(ENTRY_FITS(sizeof(struct cr_wasm_segment)), "a data segment");
_Static_assert(sizeof(struct cr_wasm_function) <= MEMORY_PER_BYTE, "a function has one byte");

struct loader {
    struct cr_wasm_reader reader;
    const struct cr_wasm_environment *environment;
    const struct cr_wasm_limits *limits;
    struct cr_wasm_module *module;
    size_t bytes_max; /* of the module */
    struct cr_wasm_translator translator;
    uint64_t *constants; /* the stack of a constant expression */
    uint32_t bodies_count;
    uint32_t data_count;
    bool has_data_count;
};

/* ---- memory ---- */

static size_t aligned(size_t bytes)
{
    return (bytes + ALIGNMENT - 1) / ALIGNMENT * ALIGNMENT;
}

static size_t module_bytes_max(const struct cr_wasm_limits *limits, size_t code_bytes)
{
    return aligned(sizeof(struct cr_wasm_module) + limits->table_elements * sizeof(uint32_t) +
                   MEMORY_SPARE + cr_min(code_bytes, CR_WASM_CODE_BYTES_MAX) * MEMORY_PER_BYTE);
}

size_t cr_wasm_load_bytes(const struct cr_wasm_limits *limits, size_t code_bytes)
{
    const size_t stacks = (limits->blocks + (size_t)1) * sizeof(struct cr_wasm_block) +
                          limits->operands * (sizeof(uint64_t) + 1) + limits->locals;
    return (module_bytes_max(limits, code_bytes) + stacks + 63) / 64 * 64;
}

size_t cr_wasm_module_bytes(const struct cr_wasm_module *module)
{
    return module->bytes;
}

static void place_stacks(struct loader *loader)
{
    const struct cr_wasm_limits *limits = loader->limits;
    struct cr_wasm_translator *t = &loader->translator;
    t->blocks = (void *)((uint8_t *)loader->module + loader->bytes_max);
    loader->constants = (void *)(t->blocks + limits->blocks + 1);
    t->operands = (void *)(loader->constants + limits->operands);
    t->locals = t->operands + limits->operands;
}

/* Not zeroed. */
static void *take(struct loader *loader, size_t count, size_t bytes_each)
{
    struct cr_wasm_module *module = loader->module;
    const size_t bytes = aligned(count * bytes_each);
    CR_ASSERT(bytes <= loader->bytes_max - module->bytes);
    void *memory = (uint8_t *)module + module->bytes;
    module->bytes += bytes;
    return memory;
}

/* Copies the rest of the section into the module, so that entries can point to their bytes. */
struct copy {
    const uint8_t *original, *kept;
};

static struct copy copy_section(struct loader *loader)
{
    const uint8_t *original = loader->reader.bytes + loader->reader.at;
    const size_t count = loader->reader.end - loader->reader.at;
    return (struct copy){original, memcpy(take(loader, count, 1), original, count)};
}

static const uint8_t *in_copy(struct copy copy, const uint8_t *original)
{
    return copy.kept + (original - copy.original);
}

/* The condition of a loop over the entries of a section. */
static bool begin_entry(struct cr_wasm_reader *reader, uint32_t index, uint32_t count)
{
    reader->item = reader->at;
    return index < count && cr_wasm_ok(reader);
}

/* ---- types, imports and functions (§5.5.4 to §5.5.6) ---- */

static const uint8_t *read_value_types(struct cr_wasm_reader *reader, uint32_t limit,
                                       const char *too_many, uint8_t *count)
{
    const uint32_t declared = cr_wasm_read_count(reader, 1);
    if (declared > limit) cr_wasm_refuse(reader, too_many, "pass a pointer to a structure");
    const uint8_t *types = reader->bytes + reader->at;
    *count = cr_wasm_ok(reader) ? (uint8_t)declared : 0;
    for (uint32_t i = 0; i < *count; i++)
        cr_wasm_read_value_type(reader);
    return types;
}

static void read_types(struct loader *loader)
{
    enum { FUNCTION_TYPE = 0x60 };
    struct cr_wasm_reader *reader = &loader->reader;
    const uint32_t count = cr_wasm_read_count(reader, ENTRY_BYTES_MIN);
    const struct copy copy = copy_section(loader);
    struct cr_wasm_type *types = take(loader, count, sizeof *types);
    for (uint32_t i = 0; begin_entry(reader, i, count); i++) {
        struct cr_wasm_type *type = &types[i];
        cr_wasm_require(reader, cr_wasm_read_byte(reader) == FUNCTION_TYPE,
                        "a type is not a function type");
        type->parameters =
            in_copy(copy, read_value_types(reader, loader->limits->parameters,
                                           "too many parameters", &type->parameters_count));
        type->results = in_copy(copy, read_value_types(reader, loader->limits->results,
                                                       "too many results", &type->results_count));
    }
    loader->module->types = types;
    loader->module->types_count = count;
}

/* Reads the index of a type, and appends a function. Imports and functions are neighbouring
 * sections that take no other memory, so they fill one array. */
static struct cr_wasm_function *read_function(struct loader *loader)
{
    struct cr_wasm_module *module = loader->module;
    const uint32_t type = cr_wasm_read_u32(&loader->reader);
    if (!cr_wasm_require(&loader->reader, type < module->types_count, "unknown type")) return NULL;
    struct cr_wasm_function *function = take(loader, 1, sizeof *function);
    if (module->functions_count == 0) module->functions = function;
    CR_ASSERT(function == &module->functions[module->functions_count]);
    module->functions_count++;
    *function = (struct cr_wasm_function){.type = &module->types[type]};
    return function;
}

static bool begins_with(struct cr_wasm_name name, const char *text)
{
    for (uint32_t i = 0; text[i] != 0; i++)
        if (i == name.count || name.bytes[i] != (uint8_t)text[i]) return false;
    return true;
}

static bool is_named(struct cr_wasm_name name, const char *text)
{
    return begins_with(name, text) && strlen(text) == name.count;
}

static bool has_signature(const struct cr_wasm_type *type, const char *signature)
{
    static const char letters[] = "iIfF";
    for (uint32_t i = 0; i < type->parameters_count; i++)
        if (*signature++ != letters[TYPE_I32 - type->parameters[i]]) return false;
    if (*signature++ != ':') return false;
    for (uint32_t i = 0; i < type->results_count; i++)
        if (*signature++ != letters[TYPE_I32 - type->results[i]]) return false;
    return *signature == 0;
}

static void refuse_import(struct cr_wasm_reader *reader, struct cr_wasm_name from,
                          struct cr_wasm_name name)
{
    const char *reason = "unknown import", *advice = NULL;
    if (begins_with(from, "wasi")) {
        reason = "WASI is not supported";
        advice = "compile with --target=wasm32 -nostdlib (Rust: --target wasm32-unknown-unknown)";
    } else if (begins_with(from, "__wbindgen") || is_named(from, "wbg")) {
        advice = "remove the crates that use wasm-bindgen";
    } else if (is_named(from, "env") && is_named(name, "abort")) {
        advice = "define this function (AssemblyScript: compile with --use abort=)";
    } else if (is_named(from, "env")) {
        advice = "define this function, or declare the module that it is imported from";
    }
    cr_wasm_refuse_name(reader, name, reason, advice);
}

static void read_import(struct loader *loader)
{
    struct cr_wasm_reader *reader = &loader->reader;
    const struct cr_wasm_name from = cr_wasm_read_name(reader);
    const struct cr_wasm_name name = cr_wasm_read_name(reader);
    if (cr_wasm_read_byte(reader) != KIND_FUNCTION)
        cr_wasm_refuse_name(reader, name, "only functions can be imported",
                            "link the module, without --import-memory, --import-table and -shared");
    struct cr_wasm_function *function = read_function(loader);
    if (!function) return;
    for (uint32_t i = 0; i < loader->environment->imports_count; i++) {
        const struct cr_wasm_import *import = &loader->environment->imports[i];
        if (!is_named(name, import->name) || !is_named(from, import->module)) continue;
        if (!has_signature(function->type, import->signature))
            cr_wasm_refuse_name(reader, name, "an import has the wrong type", NULL);
        function->entry = i;
        return;
    }
    refuse_import(reader, from, name);
}

static void read_imports(struct loader *loader)
{
    const uint32_t count = cr_wasm_read_count(&loader->reader, ENTRY_BYTES_MIN);
    for (uint32_t i = 0; begin_entry(&loader->reader, i, count); i++)
        read_import(loader);
    loader->module->imports_count = loader->module->functions_count;
}

static void read_functions(struct loader *loader)
{
    const uint32_t count = cr_wasm_read_count(&loader->reader, 1);
    for (uint32_t i = 0; begin_entry(&loader->reader, i, count); i++)
        read_function(loader);
}

/* ---- table, memory and globals (§5.5.7 to §5.5.9) ---- */

/* §5.3.7. Returns the minimum. `maximum` stays if none is declared. */
static uint32_t read_limits(struct cr_wasm_reader *reader, uint32_t *maximum)
{
    enum { HAS_MAXIMUM = 1, IS_SHARED = 2, IS_64 = 4 };
    const uint8_t flags = cr_wasm_read_byte(reader);
    cr_wasm_require(reader, flags <= (HAS_MAXIMUM | IS_SHARED | IS_64), "unknown kind of limits");
    if (flags & IS_SHARED) cr_wasm_refuse_feature(reader, FEATURE_THREADS);
    if (flags & IS_64) cr_wasm_refuse_feature(reader, FEATURE_MEMORY64);
    const uint32_t minimum = cr_wasm_read_u32(reader);
    if (flags & HAS_MAXIMUM) *maximum = cr_wasm_read_u32(reader);
    cr_wasm_require(reader, minimum <= *maximum, "the initial size is above the maximum");
    return minimum;
}

static void read_table(struct loader *loader)
{
    enum { FUNCREF = 0x70 };
    struct cr_wasm_reader *reader = &loader->reader;
    struct cr_wasm_module *module = loader->module;
    const uint32_t count = cr_wasm_read_count(reader, 1);
    if (count == 0) return;
    if (count > 1 || cr_wasm_read_byte(reader) != FUNCREF)
        cr_wasm_refuse_feature(reader, FEATURE_REFERENCES);
    uint32_t maximum = UINT32_MAX;
    const uint32_t elements = read_limits(reader, &maximum);
    if (!cr_wasm_require(reader, elements <= loader->limits->table_elements,
                         "the table has too many elements"))
        return;
    module->has_table = true;
    module->table_count = elements;
    module->table = take(loader, elements, sizeof *module->table);
    memset(module->table, 0xff, elements * sizeof *module->table); /* NO_FUNCTION */
}

static void read_memory(struct loader *loader)
{
    struct cr_wasm_reader *reader = &loader->reader;
    struct cr_wasm_module *module = loader->module;
    const uint32_t count = cr_wasm_read_count(reader, 1);
    if (count == 0) return;
    cr_wasm_require(reader, count == 1, "more than one memory");
    module->has_memory = true;
    module->pages_max = PAGES_MAX;
    module->pages = read_limits(reader, &module->pages_max);
    cr_wasm_require(reader, module->pages_max <= PAGES_MAX, "the memory's maximum is above 4 GiB");
    if (module->pages > loader->limits->pages)
        cr_wasm_refuse(reader, "the memory begins with too many pages",
                       "link with a smaller -z stack-size or --initial-memory");
}

/* The operators of extended constant expressions. False: it is not one for this type. */
static bool apply_operator(uint8_t opcode, uint8_t type, uint64_t *a, uint64_t b)
{
    if (type != TYPE_I32 && type != TYPE_I64) return false;
    switch (opcode - (type == TYPE_I32 ? 0 : OP_I64_ADD - OP_I32_ADD)) {
    case OP_I32_ADD: *a += b; break;
    case OP_I32_SUB: *a -= b; break;
    case OP_I32_MUL: *a *= b; break;
    default: return false;
    }
    if (type == TYPE_I32) *a = (uint32_t)*a;
    return true;
}

/* §3.3.10. No constant instruction converts or drops a value, so all values have the type of the
 * result. `global.get` could only name an imported global, and there are none. */
static uint64_t read_expression(struct loader *loader, uint8_t type)
{
    static const char invalid[] = "invalid constant expression";
    struct cr_wasm_reader *reader = &loader->reader;
    uint64_t *stack = loader->constants;
    uint32_t height = 0;
    for (uint8_t opcode; (opcode = cr_wasm_read_byte(reader)) != OP_END;) {
        bool is_valid;
        if (opcode >= OP_I32_CONST && opcode <= OP_F64_CONST) {
            if (!cr_wasm_require(reader, height < loader->limits->operands,
                                 "a constant expression has too many operands"))
                return 0;
            uint8_t found;
            stack[height++] = cr_wasm_read_constant(reader, opcode, &found);
            is_valid = found == type;
        } else {
            is_valid =
                height >= 2 && apply_operator(opcode, type, &stack[height - 2], stack[height - 1]);
            height--;
        }
        if (!cr_wasm_require(reader, is_valid, invalid)) return 0;
    }
    return cr_wasm_require(reader, height == 1, invalid) ? stack[0] : 0;
}

static void read_globals(struct loader *loader)
{
    struct cr_wasm_reader *reader = &loader->reader;
    const uint32_t count = cr_wasm_read_count(reader, ENTRY_BYTES_MIN);
    if (count > loader->limits->globals)
        cr_wasm_refuse(reader, "too many globals", "link without --export-all");
    struct cr_wasm_global *globals = take(loader, count, sizeof *globals);
    for (uint32_t i = 0; begin_entry(reader, i, count); i++) {
        const uint8_t type = cr_wasm_read_value_type(reader);
        const uint8_t mutability = cr_wasm_read_byte(reader);
        cr_wasm_require(reader, mutability <= 1, "unknown mutability");
        globals[i] = (struct cr_wasm_global){read_expression(loader, type), type, mutability == 1};
    }
    loader->module->globals = globals;
    loader->module->globals_count = count;
}

/* ---- exports and start (§5.5.10, §5.5.11) ---- */

static void read_exports(struct loader *loader)
{
    struct cr_wasm_reader *reader = &loader->reader;
    struct cr_wasm_module *module = loader->module;
    const uint32_t counts[] = {[KIND_FUNCTION] = module->functions_count,
                               [KIND_TABLE] = module->has_table,
                               [KIND_MEMORY] = module->has_memory,
                               [KIND_GLOBAL] = module->globals_count};
    const uint32_t count = cr_wasm_read_count(reader, ENTRY_BYTES_MIN);
    if (count > loader->limits->exports)
        cr_wasm_refuse(reader, "too many exports", "link without --export-all, --export-dynamic");
    const struct copy copy = copy_section(loader);
    module->symbols = take(loader, count, sizeof *module->symbols);
    module->symbols_by_name = take(loader, count, sizeof *module->symbols_by_name);
    for (uint32_t i = 0; begin_entry(reader, i, count); i++) {
        const struct cr_wasm_name name = cr_wasm_read_name(reader);
        struct cr_wasm_symbol symbol = {.name = {in_copy(copy, name.bytes), name.count}};
        symbol.kind = cr_wasm_read_byte(reader);
        symbol.index = cr_wasm_read_u32(reader);
        if (symbol.kind >= CR_COUNT_OF(counts) || symbol.index >= counts[symbol.kind])
            cr_wasm_refuse_name(reader, name, "an export refers to nothing", NULL);
        else if (!cr_wasm_add_symbol(module, &symbol))
            cr_wasm_refuse_name(reader, name, "two exports have the same name", NULL);
    }
}

static void read_start(struct loader *loader)
{
    struct cr_wasm_reader *reader = &loader->reader;
    struct cr_wasm_module *module = loader->module;
    module->start = cr_wasm_read_u32(reader);
    if (!cr_wasm_require(reader, module->start < module->functions_count, "unknown function"))
        return;
    cr_wasm_require(reader, has_signature(module->functions[module->start].type, ":"),
                    "the start function has parameters or results");
}

/* ---- segments and code (§5.5.12 to §5.5.15) ---- */

enum { SEGMENT_ACTIVE = 0, SEGMENT_ACTIVE_WITH_INDEX = 2 };

/* Reads a segment up to its offset, and returns that. */
static uint32_t read_segment_head(struct loader *loader, uint32_t form, bool has_destination)
{
    struct cr_wasm_reader *reader = &loader->reader;
    if (form != SEGMENT_ACTIVE && form != SEGMENT_ACTIVE_WITH_INDEX)
        cr_wasm_refuse_feature(reader, form == 1 ? FEATURE_BULK_MEMORY : FEATURE_REFERENCES);
    const uint32_t index = form == SEGMENT_ACTIVE_WITH_INDEX ? cr_wasm_read_u32(reader) : 0;
    cr_wasm_require(reader, index == 0 && has_destination, "a segment has no table or memory");
    return (uint32_t)read_expression(loader, TYPE_I32);
}

static void read_elements(struct loader *loader)
{
    struct cr_wasm_reader *reader = &loader->reader;
    struct cr_wasm_module *module = loader->module;
    const uint32_t count = cr_wasm_read_count(reader, ENTRY_BYTES_MIN);
    for (uint32_t i = 0; begin_entry(reader, i, count); i++) {
        const uint32_t form = cr_wasm_read_u32(reader);
        const uint64_t offset = read_segment_head(loader, form, module->has_table);
        if (form == SEGMENT_ACTIVE_WITH_INDEX)
            cr_wasm_require(reader, cr_wasm_read_byte(reader) == 0, "unknown kind of elements");
        const uint64_t end = offset + cr_wasm_read_count(reader, 1);
        cr_wasm_require(reader, end <= module->table_count, "a segment does not fit the table");
        for (uint64_t at = offset; at < end; at++) {
            const uint32_t function = cr_wasm_read_u32(reader);
            if (!cr_wasm_require(reader, function < module->functions_count, "unknown function"))
                return;
            module->table[at] = function;
        }
    }
}

static void read_data_count(struct loader *loader)
{
    loader->has_data_count = true;
    loader->data_count = cr_wasm_read_u32(&loader->reader);
}

static void read_code(struct loader *loader)
{
    struct cr_wasm_reader *reader = &loader->reader;
    struct cr_wasm_module *module = loader->module;
    struct cr_wasm_translator *t = &loader->translator;
    const uint32_t count = cr_wasm_read_count(reader, ENTRY_BYTES_MIN);
    cr_wasm_require(reader, count == module->functions_count - module->imports_count,
                    "the numbers of functions and bodies differ");
    t->words_max = (reader->end - reader->at) * WORDS_PER_BYTE + WORDS_SPARE;
    module->words = t->words = take(loader, t->words_max, sizeof *t->words);
    for (uint32_t i = 0; begin_entry(reader, i, count); i++) {
        const uint32_t section_end = cr_wasm_begin_part(reader);
        cr_wasm_translate(t, &module->functions[module->imports_count + i]);
        cr_wasm_end_part(reader, section_end);
    }
    module->bytes -= (t->words_max - t->words_count) * sizeof *t->words;
    loader->bodies_count = count;
}

static void read_data(struct loader *loader)
{
    struct cr_wasm_reader *reader = &loader->reader;
    struct cr_wasm_module *module = loader->module;
    const uint32_t count = cr_wasm_read_count(reader, ENTRY_BYTES_MIN);
    const struct copy copy = copy_section(loader);
    struct cr_wasm_segment *segments = take(loader, count, sizeof *segments);
    for (uint32_t i = 0; begin_entry(reader, i, count); i++) {
        const uint32_t form = cr_wasm_read_u32(reader);
        const uint32_t address = read_segment_head(loader, form, module->has_memory);
        const struct cr_wasm_name data = cr_wasm_read_bytes(reader);
        const uint64_t end = (uint64_t)address + data.count;
        cr_wasm_require(reader, end <= (uint64_t)module->pages * CR_WASM_PAGE_BYTES,
                        "a segment does not fit the memory");
        segments[i] = (struct cr_wasm_segment){in_copy(copy, data.bytes), data.count, address};
    }
    module->segments = segments;
    module->segments_count = count;
}

/* ---- the module (§5.5.16) ---- */

static void read_preamble(struct cr_wasm_reader *reader)
{
    const struct cr_wasm_name all = {reader->bytes, reader->end};
    if (all.count == 0) {
        cr_wasm_refuse(reader, "the module is empty", NULL);
    } else if (begins_with(all, "(") || begins_with(all, ";;")) {
        cr_wasm_refuse(reader, "this is the text format", "convert it with wat2wasm");
    } else if (memcmp(all.bytes, "\0asm", cr_min(all.count, 4)) != 0) {
        cr_wasm_refuse(reader, "this is not WebAssembly",
                       "compile with --target=wasm32 (Rust: --target wasm32-unknown-unknown)");
    } else if (all.count < 8) {
        cr_wasm_refuse(reader, "the module is cut off", "copy or build the file again");
    } else if (cr_load_le(all.bytes + 4, 4) != 1) {
        reader->item = 4;
        cr_wasm_refuse(reader, "this is a component, or an unknown version of WebAssembly",
                       "build a core module (Rust: --target wasm32-unknown-unknown)");
    } else {
        reader->at = 8;
    }
}

static void read_sections(struct loader *loader)
{
    enum { CUSTOM = 0, TAGS = 13 };
    static const struct {
        uint8_t id;
        void (*read)(struct loader *loader);
    } order[] = {
        {1, read_types},    {2, read_imports},     {3, read_functions}, {4, read_table},
        {5, read_memory},   {6, read_globals},     {7, read_exports},   {8, read_start},
        {9, read_elements}, {12, read_data_count}, {10, read_code},     {11, read_data},
    };
    struct cr_wasm_reader *reader = &loader->reader;
    size_t next = 0;
    while (reader->at < reader->end) {
        reader->item = reader->at;
        const uint8_t id = cr_wasm_read_byte(reader);
        const uint32_t module_end = cr_wasm_begin_part(reader);
        if (id == CUSTOM) {
            cr_wasm_read_name(reader);
            reader->at = reader->end;
        } else if (id == TAGS) {
            cr_wasm_refuse_feature(reader, FEATURE_EXCEPTIONS);
        } else {
            while (next < CR_COUNT_OF(order) && order[next].id != id)
                next++;
            if (cr_wasm_require(reader, next < CR_COUNT_OF(order),
                                "a section is unknown, repeated or out of order"))
                order[next++].read(loader);
        }
        cr_wasm_end_part(reader, module_end);
    }
}

/* The fields of words and functions must be wide enough. */
static void check_limits(const struct cr_wasm_limits *limits)
{
    CR_ASSERT(limits->parameters <= UINT8_MAX);
    CR_ASSERT(limits->results <= UINT8_MAX);
    CR_ASSERT(limits->exports <= UINT16_MAX);
    CR_ASSERT(limits->parameters <= limits->locals);
    CR_ASSERT((uint64_t)limits->locals + limits->operands <= UINT16_MAX);
}

const struct cr_wasm_module *cr_wasm_load(const struct cr_wasm_environment *environment,
                                          const uint8_t *code, size_t code_bytes, void *memory,
                                          struct cr_wasm_refusal *refusal)
{
    const struct cr_wasm_limits *limits = environment->limits;
    struct cr_wasm_module *module = memory;
    check_limits(limits);
    CR_ASSERT((uintptr_t)memory % ALIGNMENT == 0);
    *module = (struct cr_wasm_module){
        .host = environment->imports, .start = NO_FUNCTION, .bytes = aligned(sizeof *module)};
    struct loader loader = {
        .reader = {.bytes = code, .end = (uint32_t)cr_min(code_bytes, CR_WASM_CODE_BYTES_MAX)},
        .environment = environment,
        .limits = limits,
        .module = module,
        .bytes_max = module_bytes_max(limits, code_bytes),
        .translator = {.reader = &loader.reader, .module = module, .limits = limits},
    };
    struct cr_wasm_reader *reader = &loader.reader;
    place_stacks(&loader);

    if (cr_wasm_require(reader, code_bytes <= CR_WASM_CODE_BYTES_MAX, "the module is too large"))
        read_preamble(reader);
    read_sections(&loader);
    if (loader.bodies_count != module->functions_count - module->imports_count)
        cr_wasm_refuse(reader, "the module is cut off before its code",
                       "copy or build the file again");
    cr_wasm_require(reader, !loader.has_data_count || loader.data_count == module->segments_count,
                    "the number of data segments is not the declared one");
    if (cr_wasm_ok(reader)) return module;
    *refusal = reader->refusal;
    return NULL;
}
