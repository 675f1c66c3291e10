/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/contract/sections.h"

#include <string.h>

#include "wasm/reader.h"

enum { PREAMBLE_BYTES = 8, CUSTOM = 0, IMPORTS = 2, CODE = 10, TEXT_BYTES = 100 };

struct section {
    uint8_t id;
    char name[TEXT_BYTES];
    struct cr_wasm_reader contents;
};

static void copy_printable(struct cr_wasm_name text, char out[TEXT_BYTES])
{
    const size_t count = cr_min(text.count, TEXT_BYTES - 1);
    for (size_t i = 0; i < count; i++)
        out[i] = (char)(text.bytes[i] >= ' ' && text.bytes[i] <= '~' ? text.bytes[i] : '?');
    out[count] = 0;
}

static struct cr_wasm_reader open_module(const uint8_t *bytes, size_t count)
{
    return (struct cr_wasm_reader){
        .bytes = bytes, .at = PREAMBLE_BYTES, .end = (uint32_t)cr_min(count, CR_MODULE_BYTES_MAX)};
}

static bool next_section(struct cr_wasm_reader *module, struct section *out)
{
    static const char *const names[] = {"custom", "type",   "import",    "function", "table",
                                        "memory", "global", "export",    "start",    "element",
                                        "code",   "data",   "data count"};
    if (module->at >= module->end) return false;
    out->id = cr_wasm_read_byte(module);
    const struct cr_wasm_name contents = cr_wasm_read_bytes(module);
    if (!cr_wasm_ok(module) || out->id >= CR_COUNT_OF(names)) return false;
    out->contents = (struct cr_wasm_reader){.bytes = contents.bytes, .end = contents.count};
    if (out->id == CUSTOM)
        copy_printable(cr_wasm_read_bytes(&out->contents), out->name);
    else
        (void)snprintf(out->name, sizeof out->name, "%s", names[out->id]);
    return true;
}

static bool is_stamp(const struct section *section)
{
    return strcmp(section->name, "creto") == 0;
}

static void read_stamp_line(struct cr_wasm_reader *reader, json_t *stamp)
{
    char name[TEXT_BYTES];
    struct cr_wasm_name line = {reader->bytes + reader->at, 0};
    while (reader->at < reader->end && cr_wasm_read_byte(reader) != '\n')
        line.count++;
    copy_printable(line, name);
    char *value = strchr(name, '=');
    if (value == NULL) return;
    *value++ = 0;
    struct cr_hash hash;
    if (strcmp(name, "compiler") == 0 || strcmp(name, "options") == 0)
        json_object_set_new(stamp, name, json_string(value));
    if (strcmp(name, "interface") == 0 &&
        cr_hex_decode(value, strlen(value), hash.bytes, sizeof hash.bytes) == CR_OK)
        json_object_set_new(stamp, name, cr_json_id(&hash));
}

json_t *cr_module_stamp(const uint8_t *bytes, size_t count)
{
    json_t *stamp = json_object();
    struct cr_wasm_reader module = open_module(bytes, count);
    for (struct section section; next_section(&module, &section);) {
        while (is_stamp(&section) && section.contents.at < section.contents.end)
            read_stamp_line(&section.contents, stamp);
    }
    return stamp;
}

static void add_part(json_t *parts, const char *kind, const char *name, struct cr_wasm_name part)
{
    char key[2 * TEXT_BYTES];
    const struct cr_hash hash = cr_hash_of(part.bytes, part.count);
    (void)snprintf(key, sizeof key, "%s %s", kind, name);
    json_object_set_new(parts, key, cr_json_id(&hash));
}

static void add_functions(json_t *parts, const struct cr_wasm_reader *module,
                          struct cr_wasm_reader *code, uint32_t first)
{
    const uint32_t count = cr_wasm_read_count(code, 3);
    for (uint32_t index = first; index < first + count; index++) {
        char text[TEXT_BYTES];
        const struct cr_wasm_name body = cr_wasm_read_bytes(code);
        if (!cr_wasm_ok(code)) return;
        struct cr_wasm_name name = {0};
        name.bytes = cr_wasm_function_name(module->bytes, module->end, index, &name.count);
        if (name.bytes != NULL)
            copy_printable(name, text);
        else
            (void)snprintf(text, sizeof text, "%u", index);
        add_part(parts, "function", text, body);
    }
}

json_t *cr_module_parts(const uint8_t *bytes, size_t count)
{
    json_t *parts = json_object();
    struct cr_wasm_reader module = open_module(bytes, count);
    uint32_t imports = 0; /* a contract imports only functions, and they are numbered first */
    for (struct section section; next_section(&module, &section);) {
        const struct cr_wasm_name whole = {section.contents.bytes, section.contents.end};
        if (section.id == IMPORTS) imports = cr_wasm_read_count(&section.contents, 1);
        if (section.id == CODE)
            add_functions(parts, &module, &section.contents, imports);
        else if (!is_stamp(&section))
            add_part(parts, "section", section.name, whole);
    }
    return parts;
}
