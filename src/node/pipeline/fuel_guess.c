/* SPDX-License-Identifier: Apache-2.0 */
#include "node/pipeline/fuel_guess.h"

#include "crypto/hash.h"
#include "wire/cursor.h"
#include "wire/op_form.h"
#include "wire/trace.h"

static uint64_t add_call(uint64_t shape, const struct cr_op *call)
{
    uint8_t bytes[8 + CR_HASH_BYTES + 1 + CR_CALL_NAME_BYTES_MAX];
    struct cr_writer writer = cr_writer_of(bytes, sizeof bytes);
    cr_write_le(&writer, shape, 8);
    cr_write_hash(&writer, &call->to);
    cr_write_le(&writer, (uint64_t)__builtin_clz(call->value_bytes | 1), 1);
    cr_write_bytes(&writer, call->key, call->key_bytes);
    const struct cr_hash hash = cr_hash_of(bytes, writer.position);
    return cr_load_le(hash.bytes, 8);
}

uint64_t cr_fuel_guess_shape(const struct cr_tx *tx, uint64_t seed)
{
    struct cr_op op __attribute__((uninitialized));
    uint64_t shape = seed;
    if (!tx->has_trace || tx->module_bytes > 0) return 0;
    for (size_t position = 0; cr_tx_op_next(tx, &position, &op);) {
        if (!cr_op_runs_code(op.type)) continue;
        if (op.type != CR_OP_CALL) return 0;
        shape = add_call(shape, &op);
    }
    return shape;
}

uint32_t cr_fuel_guess(const struct cr_fuel_guesses *guesses, uint64_t shape)
{
    const struct cr_fuel_guess *slot = &guesses->slots[shape % CR_COUNT_OF(guesses->slots)];
    return shape != 0 && slot->shape == shape ? slot->fuel : UINT32_MAX;
}

void cr_fuel_guess_learn(struct cr_fuel_guesses *guesses, uint64_t shape, uint32_t fuel)
{
    struct cr_fuel_guess *slot = &guesses->slots[shape % CR_COUNT_OF(guesses->slots)];
    if (shape == 0) return;
    if (slot->shape == shape && slot->fuel > fuel) fuel += (slot->fuel - fuel) / 2;
    *slot = (struct cr_fuel_guess){shape, fuel};
}
