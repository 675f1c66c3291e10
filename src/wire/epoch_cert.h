/* SPDX-License-Identifier: Apache-2.0 */
/* epoch_cert.h: votes on how an epoch ended, and certificates (a quorum of votes).
 *
 * encoded, little-endian:
 *   epoch u64 | index u64 | commit digest[32] | effects digest[32] | committee[32]
 *   | count u16 | count x {seat u16 | signature[3309]}
 * `epoch` is the one that begins, `committee` the hash of its validator table
 * (ledger/epochs/validators.h); the seats ascend, and are those of the epoch that ends. What is
 * signed, by ML-DSA-65 with the FIPS 204 context "creto/epoch/1", is the origin of the epoch that
 * begins (consensus/committee.h): a hash over all this and the genesis id.
 *
 * Proof that a validator has signed two different ends of one epoch:
 *   tag "CEV2" | two of the above, with one vote each
 * Both have the same epoch and seat. The bytes before the votes differ, and the lower bytes come
 * first. Pure. */
#ifndef CR_WIRE_EPOCH_CERT_H
#define CR_WIRE_EPOCH_CERT_H

#include "wire/commit.h"
#include "wire/cursor.h"

enum {
    CR_EPOCH_VOTE_BYTES = 2 + CR_MLDSA65_SIG_BYTES,
    CR_EPOCH_CERT_HEAD_BYTES = 8 + 8 + 3 * CR_HASH_BYTES + 2,
    CR_EPOCH_CERT_BYTES_MAX = CR_EPOCH_CERT_HEAD_BYTES + CR_VALIDATORS_MAX * CR_EPOCH_VOTE_BYTES,
    CR_EPOCH_EVIDENCE_BYTES = 4 + 2 * (CR_EPOCH_CERT_HEAD_BYTES + CR_EPOCH_VOTE_BYTES),
};
_Static_assert((int)CR_EPOCH_CERT_BYTES_MAX < (int)CR_FRAME_BYTES_MAX,
               "a certificate fits one frame");

#define CR_EPOCH_CONTEXT       "creto/epoch/1"
#define CR_EPOCH_CONTEXT_BYTES (sizeof CR_EPOCH_CONTEXT - 1)

struct cr_epoch_cert {
    struct cr_epoch epoch; /* the epoch that begins; timestamp_ms is not set */
    uint32_t votes_count;
    const uint8_t *votes; /* borrowed: as they are encoded */
};

/* Returns the seat of vote i; `signature` receives a view of CR_MLDSA65_SIG_BYTES. */
uint32_t cr_epoch_cert_vote(const struct cr_epoch_cert *cert, uint32_t i,
                            const uint8_t **signature);

/* Form: epoch >= 2, index >= 1, up to CR_VALIDATORS_MAX votes of ascending seats. `out` is written
 * only on CR_OK, and points into the bytes. */
CR_MUST_CHECK enum cr_err cr_epoch_cert_read(struct cr_reader *reader, struct cr_epoch_cert *out);
size_t cr_epoch_cert_bytes(const struct cr_epoch_cert *cert);
void cr_epoch_cert_write(struct cr_writer *writer, const struct cr_epoch_cert *cert);

/* Views point into the decoded bytes. */
struct cr_epoch_evidence {
    struct cr_epoch_cert votes[2];
};

/* From two certificates of one vote each, in any order. Returns the count of bytes, always
 * CR_EPOCH_EVIDENCE_BYTES; 0 when they prove nothing. */
size_t cr_epoch_evidence_encode(const struct cr_epoch_cert *a, const struct cr_epoch_cert *b,
                                uint8_t out[CR_EPOCH_EVIDENCE_BYTES]);
/* Form only: verifies no signature. `out` is written only on CR_OK. */
CR_MUST_CHECK enum cr_err cr_epoch_evidence_decode(const uint8_t *bytes, size_t count,
                                                   struct cr_epoch_evidence *out);

#endif
