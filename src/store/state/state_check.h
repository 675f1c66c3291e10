/* SPDX-License-Identifier: Apache-2.0 */
/* state_check.h: checks a saved state in its files, without opening it and in bounded memory. */
#ifndef CR_STORE_STATE_STATE_CHECK_H
#define CR_STORE_STATE_STATE_CHECK_H

#include "ledger/ledger.h"
#include "store/files.h"

enum { CR_STATE_FILE_NAME_BYTES = 24 };

struct cr_checked_save {
    struct cr_ledger_head head;
    uint32_t newest_run; /* that a start needs with it */
    /* After CR_ERR_CORRUPT: the file of entries or pages that is damaged or missing, if any. */
    char damaged[CR_STATE_FILE_NAME_BYTES];
    bool lacks_patch; /* that file is whole, and a peer or a backup could repair it in place */
};

/* Recomputes the tree of the saved index `name` from the pages and entries in its folder, and
 * compares it with the head. CR_ERR_CORRUPT: one of them is damaged or cannot be read; the caller's
 * `io` knows which. CR_ERR_VERSION, CR_ERR_FULL. */
CR_MUST_CHECK enum cr_err cr_state_check_save(const struct cr_files *io, int folder,
                                              const char *name, const struct cr_hash *genesis_id,
                                              struct cr_checked_save *out);

/* Reads single entries of such a state in place; one that is damaged counts as absent. Errors as
 * above. It borrows `io`. */
struct cr_saved_state;
CR_MUST_CHECK enum cr_err cr_saved_state_open(const struct cr_files *io, int folder,
                                              const char *name, const struct cr_hash *genesis_id,
                                              struct cr_saved_state **out);
void cr_saved_state_close(struct cr_saved_state *saved); /* NULL is allowed */
/* From now on, damage for which it finds a patch (patches.h) does not count. NULL is allowed. */
struct cr_state_patches;
void cr_saved_state_use_patches(struct cr_saved_state *saved, struct cr_state_patches *patches);
const struct cr_ledger_head *cr_saved_state_head(const struct cr_saved_state *saved);
/* Where the executions after it begin. */
const struct cr_batch_point *cr_saved_state_point(const struct cr_saved_state *saved);
/* It has only `get`, whose value is valid until the next call. */
const struct cr_state *cr_saved_state_entries(const struct cr_saved_state *saved);
/* Whether it has a page in the file with this number. */
bool cr_saved_state_needs_pages(const struct cr_saved_state *saved, uint32_t number);

/* A state that has passed its check, and so spares another one the check of all that they share. */
struct cr_saved_basis {
    struct cr_saved_state *state; /* NULL: there is none */
    /* How many bytes at the beginning of its file `name` the other state's file has, too;
     * UINT64_MAX: all. NULL: both have the same folder. */
    uint64_t (*shared_bytes)(void *context, const char *name);
    void *context;
};
/* Like cr_state_check_save. Call it once for each state. */
CR_MUST_CHECK enum cr_err cr_saved_state_check(struct cr_saved_state *saved,
                                               const struct cr_saved_basis *basis,
                                               struct cr_checked_save *out);

#endif
