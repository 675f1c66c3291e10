/* SPDX-License-Identifier: Apache-2.0 */
#include "wasm/reader.h"

bool cr_wasm_refuse_name(struct cr_wasm_reader *reader, struct cr_wasm_name name,
                         const char *reason, const char *advice)
{
    CR_ASSERT(reason != NULL);
    if (cr_wasm_ok(reader))
        reader->refusal =
            (struct cr_wasm_refusal){reason, advice, reader->item, name.bytes, name.count};
    reader->at = reader->end;
    return false;
}

bool cr_wasm_refuse(struct cr_wasm_reader *reader, const char *reason, const char *advice)
{
    return cr_wasm_refuse_name(reader, (struct cr_wasm_name){0}, reason, advice);
}

bool cr_wasm_refuse_feature(struct cr_wasm_reader *reader, enum cr_wasm_feature feature)
{
    static const struct {
        const char *reason, *advice;
    } texts[] = {
        [FEATURE_SIMD] = {"SIMD is not supported",
                          "compile without -msimd128 (Rust: without target-feature=+simd128)"},
        [FEATURE_REFERENCES] = {"reference types are not supported",
                                "compile with -mno-reference-types, and without wasm-bindgen"},
        [FEATURE_THREADS] = {"threads are not supported",
                             "build without -pthread, -matomics and --shared-memory"},
        [FEATURE_BULK_MEMORY] = {"of bulk memory, only memory.copy and memory.fill are supported",
                                 "compile with -mno-bulk-memory, and link without --shared-memory"},
        [FEATURE_EXCEPTIONS] = {"exceptions are not supported",
                                "compile with -fno-exceptions (Rust: -C panic=abort)"},
        [FEATURE_TAIL_CALLS] = {"tail calls are not supported", "compile with -mno-tail-call"},
        [FEATURE_MEMORY64] = {"64-bit addresses are not supported",
                              "compile with --target=wasm32 (Rust: wasm32-unknown-unknown)"},
    };
    CR_ASSERT((size_t)feature < CR_COUNT_OF(texts));
    return cr_wasm_refuse(reader, texts[feature].reason, texts[feature].advice);
}

uint64_t cr_wasm_read_integer(struct cr_wasm_reader *reader, uint32_t bits, bool is_signed)
{
    CR_ASSERT(bits >= 32 && bits <= 64);
    uint64_t value = 0;
    uint32_t shift = 0;
    uint8_t byte;
    do {
        byte = cr_wasm_read_byte(reader);
        value |= (uint64_t)(byte & 0x7f) << shift;
        shift += 7;
    } while (byte >= 0x80 && shift < bits);

    const bool is_negative = is_signed && (byte & 0x40) != 0;
    if (shift > bits) {
        /* The last possible byte ends the number. Its spare bits are zero, or equal the sign. */
        const uint32_t digits = bits - (shift - 7) - is_signed;
        cr_wasm_require(reader, byte >> digits == (is_negative ? 0x7f >> digits : 0),
                        "an integer is too long or too large");
    }
    if (is_negative && shift < 64) value |= UINT64_MAX << shift;
    return cr_wasm_ok(reader) ? value : 0;
}

uint32_t cr_wasm_read_count(struct cr_wasm_reader *reader, uint32_t entry_bytes_min)
{
    const uint32_t count = cr_wasm_read_u32(reader);
    const bool fits = (uint64_t)count * entry_bytes_min <= reader->end - reader->at;
    return cr_wasm_require(reader, fits, "unexpected end") ? count : 0;
}

struct cr_wasm_name cr_wasm_read_bytes(struct cr_wasm_reader *reader)
{
    const uint32_t count = cr_wasm_read_count(reader, 1);
    const struct cr_wasm_name bytes = {reader->bytes + reader->at, count};
    reader->at += count;
    return bytes;
}

/* The length of the character that `bytes` begin with (§5.2.4). 0: they are not UTF-8. */
static uint32_t character_bytes(const uint8_t *bytes, uint32_t count)
{
    static const uint32_t least[] = {[2] = 0x80, [3] = 0x800, [4] = 0x10000};
    if (bytes[0] < 0x80) return 1;
    if (bytes[0] < 0xc0 || bytes[0] >= 0xf8) return 0;
    const uint32_t length = bytes[0] < 0xe0 ? 2 : bytes[0] < 0xf0 ? 3 : 4;
    if (length > count) return 0;
    uint32_t point = bytes[0] & (0x7fu >> length);
    for (uint32_t i = 1; i < length; i++) {
        if ((bytes[i] & 0xc0) != 0x80) return 0;
        point = point << 6 | (bytes[i] & 0x3fu);
    }
    const bool is_surrogate = point >= 0xd800 && point < 0xe000;
    return point >= least[length] && point < 0x110000 && !is_surrogate ? length : 0;
}

struct cr_wasm_name cr_wasm_read_name(struct cr_wasm_reader *reader)
{
    const struct cr_wasm_name name = cr_wasm_read_bytes(reader);
    for (uint32_t at = 0; at < name.count;) {
        const uint32_t length = character_bytes(name.bytes + at, name.count - at);
        if (!cr_wasm_require(reader, length > 0, "a name is not UTF-8")) break;
        at += length;
    }
    return name;
}

uint8_t cr_wasm_read_value_type(struct cr_wasm_reader *reader)
{
    enum { TYPE_V128 = 0x7b, REFERENCE_FIRST = 0x63, REFERENCE_LAST = 0x74 };
    const uint8_t type = cr_wasm_read_byte(reader);
    if (type >= TYPE_F64 && type <= TYPE_I32) return type;
    if (type == TYPE_V128)
        cr_wasm_refuse_feature(reader, FEATURE_SIMD);
    else if (type >= REFERENCE_FIRST && type <= REFERENCE_LAST)
        cr_wasm_refuse_feature(reader, FEATURE_REFERENCES);
    else
        cr_wasm_refuse(reader, "unknown value type", NULL);
    return 0;
}

uint64_t cr_wasm_read_constant(struct cr_wasm_reader *reader, uint8_t opcode, uint8_t *type)
{
    CR_ASSERT(opcode >= OP_I32_CONST && opcode <= OP_F64_CONST);
    *type = (uint8_t)(TYPE_I32 - (opcode - OP_I32_CONST));
    if (opcode == OP_I32_CONST) return (uint32_t)cr_wasm_read_integer(reader, 32, true);
    if (opcode == OP_I64_CONST) return cr_wasm_read_integer(reader, 64, true);
    uint64_t bits = 0;
    for (uint32_t shift = 0; shift < (opcode == OP_F32_CONST ? 32u : 64u); shift += 8)
        bits |= (uint64_t)cr_wasm_read_byte(reader) << shift;
    return bits;
}

uint32_t cr_wasm_begin_part(struct cr_wasm_reader *reader)
{
    const uint32_t outer_end = reader->end;
    const uint32_t size = reader->at < reader->end ? cr_wasm_read_u32(reader) : UINT32_MAX;
    if (size <= reader->end - reader->at)
        reader->end = reader->at + size;
    else
        cr_wasm_refuse(reader, "a section or function is cut off", "copy or build the file again");
    return outer_end;
}

void cr_wasm_end_part(struct cr_wasm_reader *reader, uint32_t outer_end)
{
    CR_ASSERT(reader->end <= outer_end);
    reader->item = reader->at;
    cr_wasm_require(reader, reader->at == reader->end,
                    "unexpected bytes at the end of a section or function");
    reader->end = outer_end;
    if (!cr_wasm_ok(reader)) reader->at = outer_end;
}
