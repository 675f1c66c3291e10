/* SPDX-License-Identifier: Apache-2.0 */
/* translator.h: the state while a function is validated and translated, and its two stacks. It
 * follows the validation algorithm of §7.3. */
#ifndef CR_WASM_TRANSLATOR_H
#define CR_WASM_TRANSLATOR_H

#include "wasm/reader.h"

/* No instruction becomes more than two words for each of its bytes, if `else` counts with its `if`.
 * An instruction that is refused may exceed that, and is the last one. */
enum { WORDS_PER_BYTE = 2, WORDS_SPARE = 4 };

enum { TYPE_UNKNOWN = 0 }; /* in unreachable code; it matches every type */

struct cr_wasm_block {
    struct cr_wasm_type type;
    uint32_t height; /* of the operand stack below its parameters */
    /* A loop: its first STRETCH. Otherwise the last TARGET that waits for the end, whose value is
     * the one before it; 0 ends this list. */
    uint32_t label;
    uint32_t if_target; /* the TARGET of an `if` that waits for `else` or `end` */
    uint8_t opcode;
    bool is_unreachable;
};

struct cr_wasm_translator {
    struct cr_wasm_reader *reader;
    const struct cr_wasm_module *module;
    const struct cr_wasm_limits *limits;
    struct cr_wasm_word *words;
    uint32_t words_count, words_max;
    uint32_t stretch; /* the current one */

    uint8_t *locals; /* types; with the parameters */
    uint32_t locals_count;
    uint8_t *operands; /* types */
    uint32_t height, height_max;
    struct cr_wasm_block *blocks; /* the body of the function, then up to limits->blocks */
    uint32_t depth;
};

/* Reads the locals and the body of a function (§5.5.13), and appends its words. */
void cr_wasm_translate(struct cr_wasm_translator *t, struct cr_wasm_function *function);
/* For it: any instruction other than those of control (§2.4.8). */
void cr_wasm_translate_plain(struct cr_wasm_translator *t, uint8_t opcode);

static inline struct cr_wasm_block *innermost(const struct cr_wasm_translator *t)
{
    CR_ASSERT(t->depth > 0);
    return &t->blocks[t->depth - 1];
}

static inline bool raise_height(struct cr_wasm_translator *t, uint32_t count)
{
    if (count > t->limits->operands - t->height) {
        cr_wasm_refuse(t->reader, "a function has too many operands", "split the function");
        return false;
    }
    t->height += count;
    t->height_max = cr_max32(t->height_max, t->height);
    return true;
}

static inline void push(struct cr_wasm_translator *t, uint8_t type)
{
    if (raise_height(t, 1)) t->operands[t->height - 1] = type;
}

static inline uint8_t pop(struct cr_wasm_translator *t, uint8_t expected)
{
    const struct cr_wasm_block *block = innermost(t);
    if (t->height == block->height) {
        cr_wasm_require(t->reader, block->is_unreachable, "an operand is missing");
        return TYPE_UNKNOWN;
    }
    const uint8_t type = t->operands[--t->height];
    cr_wasm_require(t->reader, type == expected || type == TYPE_UNKNOWN || expected == TYPE_UNKNOWN,
                    "an operand has the wrong type");
    return type;
}

/* The slot above the operand stack. After an instruction's operands are popped, it is the slot of
 * the first of them. In unreachable code it may be another one, but that code never runs. */
static inline uint16_t next_slot(const struct cr_wasm_translator *t)
{
    return (uint16_t)(t->locals_count + t->height);
}

static inline struct cr_wasm_word *emit(struct cr_wasm_translator *t, uint8_t op, uint32_t value)
{
    CR_ASSERT(t->words_count < t->words_max);
    struct cr_wasm_word *word = &t->words[t->words_count++];
    *word = (struct cr_wasm_word){.op = op, .slot = next_slot(t), .value = value};
    return word;
}

/* The sum cannot wrap: a byte costs at most 16, and CR_WASM_CODE_BYTES_MAX is 2^24. */
static inline void charge(struct cr_wasm_translator *t, uint32_t fuel)
{
    t->words[t->stretch].value += fuel;
}

#endif
