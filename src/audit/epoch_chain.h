/* SPDX-License-Identifier: Apache-2.0 */
/* epoch_chain.h: verifies the chain of epoch certificates from the genesis on, without trust in any
 * node (docs/spec/certificates.md 6.8). */
#ifndef CR_AUDIT_EPOCH_CHAIN_H
#define CR_AUDIT_EPOCH_CHAIN_H

#include "config/config.h"
#include "core/ballot.h"
#include "ledger/genesis.h"
#include "wire/epoch_cert.h"

/* Verifies one vote for the origin of an epoch. Any thread. */
bool cr_epoch_vote_valid(const struct cr_hash *origin, const struct cr_public_key *key,
                         const uint8_t *signature);

/* A certificate together with the table of validators whose hash it signs. Too large for the
 * stack. */
struct cr_epoch_proof {
    struct cr_epoch_cert cert; /* votes: a view of the bytes below */
    uint32_t protocol;         /* of the epoch that the certificate begins */
    struct cr_hash settings;   /* their hash, from protocol 2 on */
    uint32_t count;            /* number of seats */
    uint64_t stake[CR_VALIDATORS_MAX];
    /* By seat. An empty name: the validator is as in the genesis. */
    struct cr_genesis_validator added[CR_VALIDATORS_MAX];
    uint8_t bytes[CR_EPOCH_CERT_BYTES_MAX];
    char text[160]; /* why the proof could not be read */
};

/* The validators of the last proven epoch. About 1.4 MiB. */
struct cr_epoch_chain {
    const struct cr_genesis *genesis; /* borrowed */
    uint64_t epoch;
    struct cr_epoch began;         /* what its certificate says; zeros for the first epoch */
    struct cr_committee committee; /* of that epoch */
    /* Trusted checkpoint, zeros after cr_epoch_chain_begin. It protects against long-range attacks:
     * former validators can sign another history, but not with this origin. */
    struct cr_trusted_epoch trusted;
    /* A recovery counts only on the way to the trusted checkpoint, which the caller must see
     * reached; or with this, where the result only names peers whose answers are verified. */
    bool takes_any_recovery;
    bool begins_at_trusted; /* its origin alone proves that epoch */
    struct cr_genesis_validator validators[CR_VALIDATORS_MAX];
    struct cr_genesis_validator scratch[CR_VALIDATORS_MAX];
    char text[200]; /* why a certificate was refused */
};

/* The genesis must be valid, as after cr_genesis_load. */
void cr_epoch_chain_begin(struct cr_epoch_chain *chain, const struct cr_genesis *genesis);
/* Adds the certificate of the next epoch. From protocol 2 on it may be of any later one, if its
 * signers are a quorum by the stakes and keys of the last proven epoch. False: chain->text explains
 * it, and the chain is unchanged. */
bool cr_epoch_chain_add(struct cr_epoch_chain *chain, const struct cr_epoch_proof *proof);

#endif
