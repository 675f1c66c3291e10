/* SPDX-License-Identifier: Apache-2.0 */
/* records.h: the records that the unsettled writes of a shared writer name. All writes of one key
 * find the same record, and through it the transaction for which they must wait. */
#ifndef CR_CLIENT_SHARED_RECORDS_H
#define CR_CLIENT_SHARED_RECORDS_H

#include "base/base.h"

struct cr_shared_record {
    const uint8_t *key;
    uint32_t key_bytes;
    uint32_t references;
    const void *holder; /* the transaction without an outcome that writes it, or NULL */
};

/* All zero: empty. It is a balanced tree, so no choice of keys makes it slow. */
struct cr_shared_records {
    void *root;
};

/* Adds a reference to the record of this key, which is copied. NULL: out of memory. */
struct cr_shared_record *cr_shared_records_take(struct cr_shared_records *records,
                                                const uint8_t *key, uint32_t key_bytes);
/* Drops a reference. The last one frees the record. */
void cr_shared_records_give(struct cr_shared_records *records, struct cr_shared_record *record);

#endif
