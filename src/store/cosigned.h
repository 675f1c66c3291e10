/* SPDX-License-Identifier: Apache-2.0 */
/* cosigned.h: the file that keeps signed tree heads over a restart (docs/spec/receipts.md). It has
 * slots of a fixed size and is never synced: what is lost or damaged is requested again. */
#ifndef CR_STORE_COSIGNED_H
#define CR_STORE_COSIGNED_H

#include "receipt/note.h"
#include "store/files.h"

enum { CR_KEYS_OF_SEAT = 16 };

struct cr_cosigned {
    const struct cr_files *io;
    int fd; /* negative: nothing is kept */
    struct cr_hash genesis_id;
};

/* A tree head with the signatures of a quorum. It is freed with free(). */
struct cr_signed_head {
    struct cr_summary summary; /* of its commit */
    uint64_t era;
    size_t count;
    uint8_t note[];
};

/* Stores the head. The file keeps two; this overwrites the older one. */
void cr_cosigned_put_head(const struct cr_cosigned *file, const struct cr_signed_head *head);
/* The newest one; NULL: none. */
struct cr_signed_head *cr_cosigned_get_head(const struct cr_cosigned *file);

/* Version 0.3.0 kept the keys of cosigners here, too. `slot` is below CR_KEYS_OF_SEAT. False: it is
 * empty. */
bool cr_cosigned_get_key(const struct cr_cosigned *file, uint32_t seat, uint32_t slot,
                         struct cr_endorsement *out);

#endif
