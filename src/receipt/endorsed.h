/* SPDX-License-Identifier: Apache-2.0 */
/* endorsed.h: endorsements of cosigner keys as JSON (docs/spec/receipts.md). */
#ifndef CR_RECEIPT_ENDORSED_H
#define CR_RECEIPT_ENDORSED_H

#include "receipt/trust.h"

/* The field of a network file's trust that lists endorsements. Each proves itself, so the
 * fingerprint leaves them out, and they can be added after the founders have compared it. */
#define CR_ENDORSEMENTS "cosigners"
enum { CR_ENDORSEMENTS_MAX = 1024 };

/* False: a length is wrong. */
bool cr_endorsement_read(const json_t *json, struct cr_endorsement *out);
/* NULL: out of memory. */
json_t *cr_endorsement_json(const struct cr_endorsement *endorsement);
/* Adds the endorsed keys to the signers of `trust`. False: an endorsement is invalid. */
CR_MUST_CHECK bool cr_trust_add_endorsed(const struct cr_trust *trust, const json_t *endorsements);

#endif
