/* SPDX-License-Identifier: Apache-2.0 */
/* expiries.h: the entries of the state to erase after each commit. They are written
 * with the state and its saved index. One thread changes them. Another one may save them meanwhile,
 * and sees all that existed when the save began. Internal to store/. */
#ifndef CR_STORE_STATE_EXPIRIES_H
#define CR_STORE_STATE_EXPIRIES_H

#include "store/files.h"

struct cr_expiries;

/* With more than `bytes_max` of keys in memory, those that are kept go to a file in the borrowed
 * folder (spill.h), as far as it can be written. NULL: out of memory. */
struct cr_expiries *cr_expiries_new(const struct cr_files *io, int folder, uint64_t bytes_max);
void cr_expiries_free(struct cr_expiries *expiries);

/* False: out of memory. */
CR_MUST_CHECK bool cr_expiries_put(struct cr_expiries *expiries, uint64_t commit,
                                   const struct cr_hash *key);
/* Once one of more keys than this is taken, their commit must get no others, and all must be taken
 * before cr_expiries_keep. They are not loaded together. */
enum { CR_EXPIRIES_MANY = 4096 };
/* Takes out up to `max` keys of this commit, ascending. CR_ERR_FULL: out of memory.
 * CR_ERR_UNAVAILABLE: errno says why the file cannot be read; the next start does not need it. */
CR_MUST_CHECK enum cr_err cr_expiries_take(struct cr_expiries *expiries, uint64_t commit,
                                           struct cr_hash *keys, uint32_t max, uint32_t *count);
/* Forgets the keys of the commits from `first` to before `end`, for good. No change or save may be
 * in progress. */
void cr_expiries_drop(struct cr_expiries *expiries, uint64_t first, uint64_t end);
uint64_t cr_expiries_count(const struct cr_expiries *expiries);
uint32_t cr_expiries_count_at(const struct cr_expiries *expiries, uint64_t commit);

/* Keeps or undoes all changes since the last call of either. */
void cr_expiries_keep(struct cr_expiries *expiries);
void cr_expiries_undo(struct cr_expiries *expiries);

/* ---- saving: begin and end on the thread that changes it, the rest on any ---- */
CR_MUST_CHECK bool cr_expiries_begin_save(struct cr_expiries *expiries); /* false: no memory */
void cr_expiries_end_save(struct cr_expiries *expiries);
typedef bool cr_expiries_each(void *context, uint64_t commit, const struct cr_hash *key);
/* Visits all keys that existed when the save began, perhaps newer ones too. False: `each`
 * failed, or errno says why the file cannot be read. */
CR_MUST_CHECK bool cr_expiries_save(struct cr_expiries *expiries, cr_expiries_each *each,
                                    void *context);

#endif
