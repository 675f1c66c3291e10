/* SPDX-License-Identifier: Apache-2.0 */
/* movements.h: notes the money that rules move, for the history. No rule reads it. Pure. */
#ifndef CR_LEDGER_STAKING_MOVEMENTS_H
#define CR_LEDGER_STAKING_MOVEMENTS_H

#include "ledger/context.h"

/* Code that undoes writes must also reset `count`. */
struct cr_movement_notes {
    uint32_t count;
    uint8_t bytes[CR_MOVEMENTS_BYTES_MAX];
};

/* Both ignore an amount of 0, and a context without notes. */
void cr_movements_note(const struct cr_context *context, struct cr_movement movement);
void cr_movements_note_slash(const struct cr_context *context, uint32_t seat, uint64_t amount);

#endif
