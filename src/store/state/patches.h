/* SPDX-License-Identifier: Apache-2.0 */
/* patches.h: the true bytes of damaged pages, entries and runs, which a check of a stopped node
 * has found. Either one bit was wrong, or a backup has them at the same place. */
#ifndef CR_STORE_STATE_PATCHES_H
#define CR_STORE_STATE_PATCHES_H

#include "store/files.h"
#include "store/state/state_check.h"

/* Zeros: there are none, and there is no backup. */
struct cr_state_patches {
    const struct cr_files *backup; /* opens the files of its state by their names; or NULL */
    struct cr_state_patch {
        char file[sizeof "history/" + CR_STATE_FILE_NAME_BYTES];
        uint64_t offset;
        uint32_t count;
        uint8_t *bytes; /* owned */
    } * list;
    size_t count;
    uint64_t bytes;
};

/* Copies the bytes of the patch for this place. False: there is none. */
bool cr_state_patches_find(const struct cr_state_patches *patches, const char *file, uint64_t place,
                           void *out);
/* Reads that place of the backup. Nothing is checked. */
bool cr_state_patches_read_backup(const struct cr_state_patches *patches, const char *file,
                                  uint64_t place, void *out);
/* False: there are too many. */
bool cr_state_patches_add(struct cr_state_patches *patches, const char *file, uint64_t place,
                          const void *bytes);
/* Adds those that repair this damaged run. False: there are none. `path`: of the state's folder. */
bool cr_state_patches_add_run(struct cr_state_patches *patches, const struct cr_files *io,
                              const char *path, const char *file, const struct cr_hash *genesis_id);
/* Writes them durably into the folder `path`, which can be repeated. False: errno says why. */
CR_MUST_CHECK bool cr_state_patches_write(const struct cr_state_patches *patches,
                                          const struct cr_files *io, const char *path);
void cr_state_patches_free(struct cr_state_patches *patches);

#endif
