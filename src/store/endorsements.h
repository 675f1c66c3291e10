/* SPDX-License-Identifier: Apache-2.0 */
/* endorsements.h: which cosigner keys a node keeps, for as long as the history
 * (docs/spec/receipts.md). The records are in the file of store/epochs.h; this is their index.
 *
 * A *signer* is a consensus key in one era. A correct one endorses one key. A faulty one can show
 * each node another, so one is kept for each peer that passes one on. One thread. */
#ifndef CR_STORE_ENDORSEMENTS_H
#define CR_STORE_ENDORSEMENTS_H

#include "store/epochs.h"
#include "wire/keys_message.h"

struct cr_endorsement_id {
    uint8_t bytes[CR_KEYS_ID_BYTES];
};

struct cr_endorsements {
    struct cr_epochs *file; /* borrowed */
    uint32_t count, count_max;
    struct cr_endorsed {
        struct cr_endorsement_id id;
        struct cr_hash signer;
        uint32_t source;
        uint32_t number; /* in the file */
    } * items;           /* in the order in which they were stored */
};

/* Leaves out damaged records, so that they are fetched again. False: out of memory. */
CR_MUST_CHECK bool cr_endorsements_open(struct cr_endorsements *all, struct cr_epochs *file);
void cr_endorsements_close(struct cr_endorsements *all);

/* Of a valid endorsement. CR_OK: it is durable. CR_ERR_EXISTS: it is known, or its source has given
 * another one of this signer. CR_ERR_FULL: the disk or memory is full. */
enum cr_err cr_endorsements_add(struct cr_endorsements *all, const struct cr_kept_key *key);
/* The one that was stored first for the signer with this hash of its consensus key. */
bool cr_endorsements_first(const struct cr_endorsements *all, const struct cr_hash *consensus_key,
                           uint64_t era, struct cr_kept_key *out);

#endif
