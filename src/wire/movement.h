/* SPDX-License-Identifier: Apache-2.0 */
/* movement.h: money that the rules move, and that no operation states: fees, payouts, slashes
 * (docs/spec/economy.md#movements). A list of them is their encodings, one after the other:
 *
 *   kind u8 | account[32] | amount u64
 *
 * No digest covers them. Pure. */
#ifndef CR_WIRE_MOVEMENT_H
#define CR_WIRE_MOVEMENT_H

#include "base/limits.h"
#include "wire/cursor.h"

enum cr_movement_kind {
    /* out of the balance of the account */
    CR_MOVEMENT_FEE = 1,
    CR_MOVEMENT_BOND,
    /* into it */
    CR_MOVEMENT_WITHDRAWAL,
    CR_MOVEMENT_REWARD,
    CR_MOVEMENT_COMMISSION,
    CR_MOVEMENT_TREASURY,
    /* out of the stake of the validator with this id; no balance changes */
    CR_MOVEMENT_SLASH,
    CR_MOVEMENT_KINDS_END,
};

enum {
    CR_MOVEMENT_BYTES = 1 + CR_HASH_BYTES + 8,
    CR_MOVEMENTS_MAX = 256, /* in one list */
    CR_MOVEMENTS_BYTES_MAX = CR_MOVEMENTS_MAX * CR_MOVEMENT_BYTES,
};

struct cr_movement {
    enum cr_movement_kind kind;
    struct cr_hash account;
    uint64_t amount; /* from 1 to 2^63 - 1 */
};

/* A view of a list. */
struct cr_movements {
    const uint8_t *bytes;
    uint32_t count;
};

static inline struct cr_movement cr_movement_at(struct cr_movements list, uint32_t i)
{
    CR_ASSERT(i < list.count);
    const uint8_t *bytes = list.bytes + (size_t)i * CR_MOVEMENT_BYTES;
    struct cr_movement movement = {.kind = (enum cr_movement_kind)bytes[0],
                                   .amount = cr_load_le(bytes + 1 + CR_HASH_BYTES, 8)};
    memcpy(movement.account.bytes, bytes + 1, CR_HASH_BYTES);
    return movement;
}

static inline size_t cr_movements_bytes(struct cr_movements list)
{
    return (size_t)list.count * CR_MOVEMENT_BYTES;
}

/* Reads a list that is not empty. Sets in->bad if it is malformed. */
static inline struct cr_movements cr_movements_read(struct cr_reader *in, size_t count)
{
    in->bad |= count == 0 || count > CR_MOVEMENTS_MAX;
    const struct cr_movements list = {cr_read_bytes(in, count * CR_MOVEMENT_BYTES),
                                      (uint32_t)count};
    for (uint32_t i = 0; list.bytes && !in->bad && i < list.count; i++) {
        const struct cr_movement movement = cr_movement_at(list, i);
        in->bad = movement.kind < CR_MOVEMENT_FEE || movement.kind >= CR_MOVEMENT_KINDS_END ||
                  movement.amount == 0 || movement.amount > INT64_MAX;
    }
    return in->bad ? (struct cr_movements){0} : list;
}

#endif
