/* SPDX-License-Identifier: Apache-2.0 */
/* expiries.h: the entries of the state to erase after each commit. Kept in memory, and written
 * with the state and its saved index. One thread changes them. Another one may save them meanwhile,
 * and sees all that existed when the save began. Internal to store/. */
#ifndef CR_STORE_STATE_EXPIRIES_H
#define CR_STORE_STATE_EXPIRIES_H

#include "base/base.h"

struct cr_expiries;

struct cr_expiries *cr_expiries_new(void); /* NULL: out of memory */
void cr_expiries_free(struct cr_expiries *expiries);

/* False: out of memory. */
CR_MUST_CHECK bool cr_expiries_put(struct cr_expiries *expiries, uint64_t commit,
                                   const struct cr_hash *key);
/* Takes out up to `max` keys of this commit, ascending. False: out of memory. */
CR_MUST_CHECK bool cr_expiries_take(struct cr_expiries *expiries, uint64_t commit,
                                    struct cr_hash *keys, uint32_t max, uint32_t *count);
/* Forgets the keys of all commits before this one, for good. No change or save may be in
 * progress. */
void cr_expiries_drop(struct cr_expiries *expiries, uint64_t commit);
uint64_t cr_expiries_count(const struct cr_expiries *expiries);

/* Keeps or undoes all changes since the last call of either. */
void cr_expiries_keep(struct cr_expiries *expiries);
void cr_expiries_undo(struct cr_expiries *expiries);

/* ---- saving: begin and end on the thread that changes it, the rest on any ---- */
CR_MUST_CHECK bool cr_expiries_begin_save(struct cr_expiries *expiries); /* false: no memory */
void cr_expiries_end_save(struct cr_expiries *expiries);
typedef bool cr_expiries_each(void *context, uint64_t commit, const struct cr_hash *key);
/* Visits all keys that existed when the save began, perhaps newer ones too. False: `each`
 * failed. */
CR_MUST_CHECK bool cr_expiries_save(struct cr_expiries *expiries, cr_expiries_each *each,
                                    void *context);

#endif
