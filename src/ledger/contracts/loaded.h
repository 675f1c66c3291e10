/* SPDX-License-Identifier: Apache-2.0 */
/* loaded.h: the agreed list of modules that nodes keep loaded, so that their bytes take nothing
 * from the budgets (docs/spec/contracts.md#loaded-modules).
 *
 *   BUDGETS 43   name "loaded"; bytes of all u32 | count u8 | count x code[32]
 *
 * Pure. */
#ifndef CR_LEDGER_CONTRACTS_LOADED_H
#define CR_LEDGER_CONTRACTS_LOADED_H

#include "ledger/state.h"
#include "wire/cursor.h"

enum { CR_LOADED_MODULES_MAX = 32, CR_LOADED_BYTES_MAX = 1000 * 1000 };

struct cr_loaded {
    uint32_t bytes, count;
    bool is_changed, was_emptied; /* since it was read */
    struct cr_hash codes[CR_LOADED_MODULES_MAX];
};

bool cr_loaded_read(struct cr_reader *body, struct cr_loaded *out);
void cr_loaded_get(const struct cr_state *state, struct cr_loaded *out);
void cr_loaded_put(const struct cr_state *state, const struct cr_loaded *loaded);

bool cr_loaded_has(const struct cr_loaded *loaded, const struct cr_hash *code);
/* Adds a module that it does not have. If that does not fit, the list is emptied first. */
void cr_loaded_add(struct cr_loaded *loaded, const struct cr_hash *code, uint32_t bytes);

#endif
