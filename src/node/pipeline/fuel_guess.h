/* SPDX-License-Identifier: Apache-2.0 */
/* fuel_guess.h: what calls have lately taken from the budgets, by their shape: the contracts and
 * functions of a transaction, and the magnitudes of its inputs. A wrong guess changes no outcome.
 * The table has a fixed size, and a shape may displace another one. */
#ifndef CR_NODE_PIPELINE_FUEL_GUESS_H
#define CR_NODE_PIPELINE_FUEL_GUESS_H

#include "wire/tx.h"

/* All zeros: it knows nothing. */
struct cr_fuel_guesses {
    struct cr_fuel_guess {
        uint64_t shape;
        uint32_t fuel;
    } slots[1024];
};

/* 0: it has no calls, or also other operations that need a budget. */
uint64_t cr_fuel_guess_shape(const struct cr_tx *tx, uint64_t seed);
/* UINT32_MAX: unknown. */
uint32_t cr_fuel_guess(const struct cr_fuel_guesses *guesses, uint64_t shape);
/* A guess rises at once, and falls by half of its error. */
void cr_fuel_guess_learn(struct cr_fuel_guesses *guesses, uint64_t shape, uint32_t fuel);

#endif
