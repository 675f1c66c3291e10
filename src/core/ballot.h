/* SPDX-License-Identifier: Apache-2.0 */
/* ballot.h: counts the votes of a committee on the end of its epoch
 * (docs/spec/certificates.md 6.8).
 *
 * The caller verifies the votes first, and keeps them. A faulty validator may vote for two ends:
 * then it counts once for each. */
#ifndef CR_CORE_BALLOT_H
#define CR_CORE_BALLOT_H

#include "consensus/committee.h"
#include "wire/epoch_cert.h"

struct cr_ballot {
    struct cr_epoch epoch;       /* that has begun here; number 0: none */
    struct cr_hash origin;       /* of that epoch: what a vote signs */
    struct cr_committee signers; /* the committee of the epoch before */
    struct cr_authors voted;     /* for our origin */
    struct cr_authors differing; /* for another one */
};

/* CR_ERR_CONFIG: the stakes are not valid for a committee. */
CR_MUST_CHECK enum cr_err cr_ballot_begin(struct cr_ballot *ballot,
                                          const struct cr_hash *genesis_id,
                                          const struct cr_epoch *epoch, const uint64_t *stake,
                                          uint32_t count);
/* Whether a vote of this seat for this origin would count. If not, it need not be verified. */
bool cr_ballot_wants(const struct cr_ballot *ballot, uint32_t seat, const struct cr_hash *origin);
/* Counts a verified vote. True: this seat has now signed two ends of one epoch. */
bool cr_ballot_add(struct cr_ballot *ballot, uint32_t seat, const struct cr_hash *origin);
/* Whether a quorum has signed our origin. */
bool cr_ballot_is_whole(const struct cr_ballot *ballot);
/* Whether more than F stake, so at least one correct validator, has signed another origin. */
bool cr_ballot_is_refuted(const struct cr_ballot *ballot);

/* Whether the key of `seat` has signed this origin. */
typedef bool cr_ballot_verify(void *context, uint32_t seat, const struct cr_hash *origin,
                              const uint8_t *signature);

enum cr_cert_fault {
    CR_CERT_GOOD = 0,
    CR_CERT_NO_MEMBER,     /* `seat` is not in the committee of the epoch that ends */
    CR_CERT_BAD_SIGNATURE, /* of `seat` */
    CR_CERT_NO_QUORUM,     /* `stake` is less than a quorum */
};
struct cr_cert_verdict {
    enum cr_cert_fault fault;
    uint32_t seat;
    uint64_t stake;
    struct cr_authors signers;
};
/* Whether a quorum of `signers`, the committee of the epoch that ends, has signed. A single wrong
 * vote makes the certificate invalid. */
struct cr_cert_verdict cr_epoch_cert_judge(const struct cr_hash *genesis_id,
                                           const struct cr_epoch_cert *cert,
                                           const struct cr_committee *signers,
                                           cr_ballot_verify *verify, void *context);

#endif
