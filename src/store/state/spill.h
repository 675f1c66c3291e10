/* SPDX-License-Identifier: Apache-2.0 */
/* spill.h: a file without a name, for chunks of keys that do not fit into memory. It exists while
 * it has a chunk, and is never synced, because no other process reads it. The caller must lock.
 * Internal to store/. */
#ifndef CR_STORE_STATE_SPILL_H
#define CR_STORE_STATE_SPILL_H

#include "store/files.h"

enum { CR_SPILL_KEYS = 16 }; /* of a chunk */

/* The caller sets the first two members, and zeros the rest. */
struct cr_spill {
    const struct cr_files *io;
    int folder; /* borrowed */

    uint32_t chunks;
    int fd;                     /* open while there are chunks */
    uint64_t *used;             /* a bit for each slot of the file */
    uint32_t words, full_words; /* of `used`; so many at its beginning have no free slot */
};

struct cr_spill_chunk {
    uint32_t slot, checksum;
};

/* False: the disk or the memory is full, or the file cannot be written. */
CR_MUST_CHECK bool cr_spill_write(struct cr_spill *spill, const struct cr_hash keys[CR_SPILL_KEYS],
                                  struct cr_spill_chunk *out);
/* False: errno says why. */
CR_MUST_CHECK bool cr_spill_read(const struct cr_spill *spill, struct cr_spill_chunk chunk,
                                 struct cr_hash keys[CR_SPILL_KEYS]);
/* The last one frees everything. */
void cr_spill_release(struct cr_spill *spill, struct cr_spill_chunk chunk);

#endif
