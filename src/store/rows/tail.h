/* SPDX-License-Identifier: Apache-2.0 */
/* tail.h: the index and the filter of a run, which follow its blocks. They are in memory, or else
 * stay in the file. The file has only one check for all of them, so opening notes a checksum for
 * each KiB. Any thread reads. Internal to store/. */
#ifndef CR_STORE_ROWS_TAIL_H
#define CR_STORE_ROWS_TAIL_H

#include "crypto/hash.h"
#include "store/files.h"

/* The caller sets the members up to `bytes`, and zeros the rest. */
struct cr_tail {
    const struct cr_files *io;
    int fd; /* borrowed */
    uint64_t offset, bytes;

    uint8_t *kept; /* all bytes; NULL: there are `checksums` instead */
    uint32_t *checksums;
};

/* Adds all bytes to `hasher`. Close it also after an error. */
CR_MUST_CHECK enum cr_err cr_tail_open(struct cr_tail *tail, bool keeps, struct cr_hasher *hasher);
void cr_tail_close(struct cr_tail *tail);
/* `at`: from its beginning. CR_ERR_CORRUPT: the file has changed since it was opened, or the disk
 * cannot read it. CR_ERR_UNAVAILABLE. */
CR_MUST_CHECK enum cr_err cr_tail_read(const struct cr_tail *tail, uint64_t at, uint8_t *out,
                                       size_t count);

#endif
