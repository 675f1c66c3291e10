/* SPDX-License-Identifier: Apache-2.0 */
/* run_mend.h: repairs a run of the state in place (docs/spec/rows.md#damage). A block gets one
 * wrong bit corrected, or its bytes from a copy. The blocks determine the index and the filter. */
#ifndef CR_STORE_ROWS_RUN_MEND_H
#define CR_STORE_ROWS_RUN_MEND_H

#include "store/rows/run.h"

struct cr_run_patching {
    const struct cr_files *io, *copy_io;
    int fd, copy_fd; /* copy_fd: a file that may be the same run; -1: none */
    const struct cr_hash *genesis_id;
    void *context;
    /* Gets verified bytes that differ from those in the file. False ends the search. */
    bool (*patch)(void *context, uint64_t offset, const uint8_t *bytes, uint32_t count);
};

/* Reads the whole run. True: with the patches, if any, it is intact. */
CR_MUST_CHECK bool cr_run_find_patches(const struct cr_run_patching *patching);
/* Also writes them durably, and logs that. Other threads may read or repair the run meanwhile. */
CR_MUST_CHECK bool cr_run_mend(const struct cr_files *io, int folder, const char *name,
                               const struct cr_hash *genesis_id);

#endif
