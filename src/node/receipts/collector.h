/* SPDX-License-Identifier: Apache-2.0 */
/* collector.h: collects the cosignatures of a quorum, for one tree head of each kind at a time. One
 * thread; no clock and no network. */
#ifndef CR_NODE_RECEIPTS_COLLECTOR_H
#define CR_NODE_RECEIPTS_COLLECTOR_H

#include "base/authors.h"
#include "store/cosigned.h"
#include "store/endorsements.h"

/* The validators of the running epoch. It has no padding, so memcmp compares it. */
struct cr_cosigners {
    uint64_t era, quorum;
    uint32_t count; /* 0: the epoch has an older protocol */
    uint32_t self;  /* our seat; CR_VALIDATORS_MAX if this node does not sign */
    struct cr_cosigner_seat {
        uint64_t stake;
        char name[CR_NAME_BYTES_MAX + 8];
        struct cr_hash consensus_key; /* its hash */
    } seats[CR_VALIDATORS_MAX];
};

struct cr_collection {
    bool is_open, has_log_signature;
    struct cr_summary summary;
    struct cr_authors signers;
    struct cr_cosignature of_log, of_seat[CR_VALIDATORS_MAX];
};

/* The owner sets the first two members, and zeroes the rest. */
struct cr_collector {
    const struct cr_genesis *genesis;
    struct cr_endorsements *endorsements;
    struct cr_cosigners cosigners;
    struct cr_authors keyed;
    struct cr_public_key keys[CR_VALIDATORS_MAX];
    struct cr_collection collections[CR_TREE_KINDS];
};

/* Ends open collections. */
void cr_collector_use(struct cr_collector *collector, const struct cr_cosigners *cosigners);
void cr_collector_begin(struct cr_collector *collector, enum cr_tree_kind kind,
                        const struct cr_summary *summary);
/* The request for a seat. Returns its length; 0: nothing is needed from that one. */
size_t cr_collector_request(const struct cr_collector *collector, enum cr_tree_kind kind,
                            uint32_t seat, uint8_t out[CR_COSIGN_BYTES_MAX]);
/* Returns the tree head if this answer completes it. Wrong and late answers are ignored. */
struct cr_signed_head *cr_collector_take(struct cr_collector *collector, uint32_t seat,
                                         const struct cr_cosign_message *answer);

#endif
