/* SPDX-License-Identifier: Apache-2.0 */
/* reader.h: reads the values of the binary format (§5.2) from untrusted bytes.
 *
 * The first refusal stays. After it, the reader is at its end and every read gives 0, so a caller
 * has to check only before it uses a value as an index. */
#ifndef CR_WASM_READER_H
#define CR_WASM_READER_H

#include "wasm/module.h"

struct cr_wasm_reader {
    const uint8_t *bytes; /* the whole module */
    uint32_t at;
    uint32_t end;  /* of the module, section or function that is being read */
    uint32_t item; /* where the current section, entry or instruction begins */
    struct cr_wasm_refusal refusal;
};

/* Features outside Lime1 that compilers use. */
enum cr_wasm_feature {
    FEATURE_SIMD,
    FEATURE_REFERENCES,
    FEATURE_THREADS,
    FEATURE_BULK_MEMORY,
    FEATURE_EXCEPTIONS,
    FEATURE_TAIL_CALLS,
    FEATURE_MEMORY64,
};

/* These return false. */
bool cr_wasm_refuse(struct cr_wasm_reader *reader, const char *reason, const char *advice);
bool cr_wasm_refuse_name(struct cr_wasm_reader *reader, struct cr_wasm_name name,
                         const char *reason, const char *advice);
bool cr_wasm_refuse_feature(struct cr_wasm_reader *reader, enum cr_wasm_feature feature);

static inline bool cr_wasm_ok(const struct cr_wasm_reader *reader)
{
    return reader->refusal.reason == NULL;
}

/* Refuses unless `holds`. True: nothing was refused, now or earlier. */
static inline bool cr_wasm_require(struct cr_wasm_reader *reader, bool holds, const char *reason)
{
    if (holds) return cr_wasm_ok(reader);
    cr_wasm_refuse(reader, reason, NULL);
    return false;
}

static inline uint8_t cr_wasm_read_byte(struct cr_wasm_reader *reader)
{
    if (!cr_wasm_require(reader, reader->at < reader->end, "unexpected end")) return 0;
    return reader->bytes[reader->at++];
}

/* LEB128 (§5.2.2). A signed number is sign-extended to 64 bits. */
uint64_t cr_wasm_read_integer(struct cr_wasm_reader *reader, uint32_t bits, bool is_signed);

static inline uint32_t cr_wasm_read_u32(struct cr_wasm_reader *reader)
{
    if (reader->at < reader->end && reader->bytes[reader->at] < 0x80)
        return reader->bytes[reader->at++];
    return (uint32_t)cr_wasm_read_integer(reader, 32, false);
}

/* The length of a vector (§5.1.3). It is refused unless that many of the least entries fit. */
uint32_t cr_wasm_read_count(struct cr_wasm_reader *reader, uint32_t entry_bytes_min);
/* A vector of bytes, and one that must be UTF-8 (§5.2.4). Both are views of the module. */
struct cr_wasm_name cr_wasm_read_bytes(struct cr_wasm_reader *reader);
struct cr_wasm_name cr_wasm_read_name(struct cr_wasm_reader *reader);
uint8_t cr_wasm_read_value_type(struct cr_wasm_reader *reader);
/* The immediate of one of the four `const` instructions, as a slot holds it. */
uint64_t cr_wasm_read_constant(struct cr_wasm_reader *reader, uint8_t opcode, uint8_t *type);

/* Reads the size of a section or function, and limits the reader to it. The result is the old end,
 * for cr_wasm_end_part, which requires that the whole part was read. */
uint32_t cr_wasm_begin_part(struct cr_wasm_reader *reader);
void cr_wasm_end_part(struct cr_wasm_reader *reader, uint32_t outer_end);

#endif
