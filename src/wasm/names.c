/* SPDX-License-Identifier: Apache-2.0 */
/* names.c: exports by name, and the names and sizes of functions. */
#include "wasm/reader.h"

enum { PREAMBLE_BYTES = 8 };

static int compare_names(struct cr_wasm_name a, struct cr_wasm_name b)
{
    if (a.count != b.count) return a.count < b.count ? -1 : 1;
    return a.count == 0 ? 0 : memcmp(a.bytes, b.bytes, a.count);
}

/* Binary search. `place` is where the name is in symbols_by_name, or where it belongs. */
static bool search(const struct cr_wasm_module *module, struct cr_wasm_name name, uint32_t *place)
{
    uint32_t low = 0, high = module->symbols_count;
    while (low < high) {
        *place = low + (high - low) / 2;
        const int order =
            compare_names(name, module->symbols[module->symbols_by_name[*place]].name);
        if (order == 0) return true;
        if (order < 0)
            high = *place;
        else
            low = *place + 1;
    }
    *place = low;
    return false;
}

const struct cr_wasm_symbol *cr_wasm_find_symbol(const struct cr_wasm_module *module,
                                                 struct cr_wasm_name name)
{
    uint32_t place;
    return search(module, name, &place) ? &module->symbols[module->symbols_by_name[place]] : NULL;
}

bool cr_wasm_add_symbol(struct cr_wasm_module *module, const struct cr_wasm_symbol *symbol)
{
    uint32_t place;
    CR_ASSERT(module->symbols_count < UINT16_MAX);
    if (search(module, symbol->name, &place)) return false;
    uint16_t *order = &module->symbols_by_name[place];
    memmove(order + 1, order, (module->symbols_count - place) * sizeof *order);
    *order = (uint16_t)module->symbols_count;
    module->symbols[module->symbols_count++] = *symbol;
    return true;
}

static bool describe_export(const struct cr_wasm_module *module,
                            const struct cr_wasm_symbol *symbol, struct cr_wasm_export *out)
{
    if (!symbol || symbol->kind != KIND_FUNCTION) return false;
    const struct cr_wasm_type *type = module->functions[symbol->index].type;
    *out = (struct cr_wasm_export){symbol->name.bytes, symbol->name.count, symbol->index,
                                   type->parameters_count, type->results_count};
    return true;
}

bool cr_wasm_find_export(const struct cr_wasm_module *module, const uint8_t *name,
                         size_t name_bytes, struct cr_wasm_export *out)
{
    if (name_bytes > CR_WASM_CODE_BYTES_MAX) return false;
    const struct cr_wasm_name wanted = {name, (uint32_t)name_bytes};
    return describe_export(module, cr_wasm_find_symbol(module, wanted), out);
}

bool cr_wasm_export_at(const struct cr_wasm_module *module, uint32_t number,
                       struct cr_wasm_export *out)
{
    for (uint32_t i = 0; i < module->symbols_count; i++) {
        if (module->symbols[i].kind != KIND_FUNCTION) continue;
        if (number-- == 0) return describe_export(module, &module->symbols[i], out);
    }
    return false;
}

/* Limits the reader to the next section or subsection with this id. */
static bool enter_part(struct cr_wasm_reader *reader, uint8_t id)
{
    while (reader->at < reader->end) {
        if (cr_wasm_read_byte(reader) == id) {
            cr_wasm_begin_part(reader);
            return cr_wasm_ok(reader);
        }
        cr_wasm_read_bytes(reader);
    }
    return false;
}

/* §7.4.1 */
const uint8_t *cr_wasm_function_name(const uint8_t *code, size_t code_bytes, uint32_t function,
                                     uint32_t *name_bytes)
{
    enum { CUSTOM_SECTION = 0, FUNCTION_NAMES = 1 };
    const struct cr_wasm_name section = {(const uint8_t *)"name", 4};
    if (code_bytes < PREAMBLE_BYTES || code_bytes > CR_WASM_CODE_BYTES_MAX) return NULL;
    struct cr_wasm_reader reader = {.bytes = code, .end = PREAMBLE_BYTES};
    do {
        reader.at = reader.end;
        reader.end = (uint32_t)code_bytes;
        if (!enter_part(&reader, CUSTOM_SECTION)) return NULL;
    } while (compare_names(cr_wasm_read_bytes(&reader), section) != 0);

    if (!enter_part(&reader, FUNCTION_NAMES)) return NULL;
    for (uint32_t left = cr_wasm_read_count(&reader, 2); left > 0; left--) {
        const uint32_t index = cr_wasm_read_u32(&reader);
        const struct cr_wasm_name name = cr_wasm_read_bytes(&reader);
        if (!cr_wasm_ok(&reader)) break;
        if (index != function) continue;
        *name_bytes = name.count;
        return name.bytes;
    }
    return NULL;
}

size_t cr_wasm_largest_functions(const uint8_t *code, size_t code_bytes, struct cr_wasm_size *out,
                                 size_t room)
{
    enum { IMPORT_SECTION = 2, CODE_SECTION = 10 };
    if (code_bytes < PREAMBLE_BYTES || code_bytes > CR_WASM_CODE_BYTES_MAX) return 0;
    struct cr_wasm_reader bodies = {
        .bytes = code, .at = PREAMBLE_BYTES, .end = (uint32_t)code_bytes};
    struct cr_wasm_reader imports = bodies;
    /* Only functions can be imported, and they have the first indices. */
    uint32_t function = enter_part(&imports, IMPORT_SECTION) ? cr_wasm_read_u32(&imports) : 0;
    if (!enter_part(&bodies, CODE_SECTION)) return 0;

    size_t count = 0;
    for (uint32_t left = cr_wasm_read_count(&bodies, 1); left > 0; left--) {
        const struct cr_wasm_size size = {function++, cr_wasm_read_bytes(&bodies).count};
        size_t place = 0;
        while (place < count && out[place].bytes >= size.bytes)
            place++;
        if (place == room) continue;
        if (count < room) count++;
        memmove(&out[place + 1], &out[place], (count - 1 - place) * sizeof *out);
        out[place] = size;
    }
    return count;
}
