/* SPDX-License-Identifier: Apache-2.0 */
/* epochs_places.h: `epochs.places` says where the older records of `epochs` are, so that a start
 * need not read them (docs/spec/files.md). It is derived, and made again if it does not fit. */
#ifndef CR_STORE_EPOCHS_PLACES_H
#define CR_STORE_EPOCHS_PLACES_H

#include "store/files.h"

enum {
    CR_EPOCHS_HEAD_BYTES = 4 + 4 + 8 + 8 + 8,
    CR_PLACES_RECORDS = 256, /* of a block */
    CR_PLACES_BYTES = 4 + 8 + 8 + CR_EPOCHS_HEAD_BYTES + CR_PLACES_RECORDS * 21 + 8,
};

enum cr_epochs_kind {
    CR_EPOCHS_CERTIFICATE,
    CR_EPOCHS_KEPT, /* a vote for a conflicting epoch end */
    CR_EPOCHS_KEY,
};

struct cr_epochs_record {
    enum cr_epochs_kind kind;
    uint32_t bytes; /* without the head */
    uint64_t number, offset;
};

struct cr_places {
    uint64_t file;                           /* the identity of `epochs` */
    uint64_t from;                           /* where the block before has ended */
    uint8_t last_head[CR_EPOCHS_HEAD_BYTES]; /* of its last record */
    struct cr_epochs_record records[CR_PLACES_RECORDS];
};

/* Whether a record of this kind can have this size. */
bool cr_epochs_record_fits(const struct cr_epochs_record *record);
static inline uint64_t cr_epochs_record_end(const struct cr_epochs_record *record)
{
    return record->offset + CR_EPOCHS_HEAD_BYTES + record->bytes;
}

void cr_places_encode(const struct cr_places *places, uint8_t out[CR_PLACES_BYTES]);
/* False: it is damaged. Else the records fit, and follow `from` and each other. */
CR_MUST_CHECK bool cr_places_decode(const uint8_t bytes[CR_PLACES_BYTES], struct cr_places *out);

#endif
