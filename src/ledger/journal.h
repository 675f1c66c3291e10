/* SPDX-License-Identifier: Apache-2.0 */
/* journal.h: a state backend that passes writes on at once and can undo them. In protocol 2 only
 * the set of entries counts, so what was undone leaves no trace. Expiries are not undone. */
#ifndef CR_LEDGER_JOURNAL_H
#define CR_LEDGER_JOURNAL_H

#include "base/arena.h"
#include "ledger/state.h"

struct cr_journal {
    struct cr_state state; /* get, put, erase and expiry_put; the others are NULL */
    const struct cr_state *below;
    uint8_t *bytes; /* for each write: the old entry, then its key and length */
    size_t count, max;
};

/* Running out of `bytes` is a bug of the caller. */
void cr_journal_init(struct cr_journal *journal, struct cr_arena *arena, size_t bytes);
/* Keeps all writes so far, and goes on with this state. */
void cr_journal_begin(struct cr_journal *journal, const struct cr_state *below);
/* Undoes the writes since journal->count was `mark`. */
void cr_journal_undo(struct cr_journal *journal, size_t mark);

#endif
