/* SPDX-License-Identifier: Apache-2.0 */
/* shared.h: a transaction that several requests share (docs/spec/files.md).
 *
 * It has one independent put or delete for each request. Its last operation is the manifest, a put
 * that lists their Idempotency-Keys, so that a lost journal can be completed from the ledger. */
#ifndef CR_GATEWAY_SHARED_H
#define CR_GATEWAY_SHARED_H

#include "wire/tx.h"

#define CR_MANIFEST_PREFIX "creto-gateway/"

enum {
    CR_SHARED_WRITES_MAX = 256,
    CR_SHARED_BYTES_MAX = 45000, /* the receipt of a larger one leaves its contents out */
    CR_SHARED_FRAME_BYTES = 192, /* covers all but the signature, the writes and their names */
};

extern const uint8_t cr_shared_client_id[CR_TX_CLIENT_ID_BYTES];

/* `names` has the first CR_TX_CLIENT_ID_BYTES of the journal's key for each write so far. */
void cr_shared_add_manifest(struct cr_tx_builder *builder, const struct cr_hash *account,
                            const uint8_t *names);
/* Returns those names, or NULL if the transaction is not a shared one. */
const uint8_t *cr_shared_find_names(const struct cr_tx *tx);
/* The member `request` of the entry for a put or delete. */
struct cr_hash cr_shared_request_of(const struct cr_hash *account, const struct cr_op *write);
/* A short hash of the record's key. A collision only makes a write wait. */
uint64_t cr_shared_record_of(const struct cr_op *write);
int cr_shared_compare_records(const void *a, const void *b); /* for qsort */

static inline bool cr_shared_takes(const struct cr_op *op)
{
    return op->type == CR_OP_PUT || op->type == CR_OP_DELETE;
}

#endif
