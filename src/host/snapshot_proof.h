/* SPDX-License-Identifier: Apache-2.0 */
/* snapshot_proof.h: proves the state root of a snapshot to a node that knows only an earlier epoch
 * (docs/spec/state-sync.md 8.6). The proof has steps. Each is the certificate of a later epoch,
 * signed by a quorum of the epoch proven so far, so only changes of the validators cost further
 * steps.
 *
 *   step  certificate | protocol u32 | settings[32] | count u16 | count x {stake u64 | profile}
 *         | only in the last step: summary | roots of the transparency log */
#ifndef CR_HOST_SNAPSHOT_PROOF_H
#define CR_HOST_SNAPSHOT_PROOF_H

#include "ledger/ledger.h"
#include "wire/epoch_cert.h"

/* The byte that may follow the trusted epoch in a request for a step. */
enum cr_proof_wish {
    CR_WISH_TRUSTED_STEP = 1,
    CR_WISH_NEW_SNAPSHOT = 2, /* the step is sent as without this byte */
};

struct cr_snapshot_prover {
    const struct cr_genesis *genesis;
    const struct cr_state *state; /* that of the snapshot, or a later one */
    void *context;
    size_t (*get_cert)(void *context, uint64_t epoch, uint8_t *out); /* 0: it is missing */
};

/* Writes the step after epoch `proven`; none leaps over epoch `trusted`. `out` has room for a
 * frame. False: there is none, and `out` has not moved. */
CR_MUST_CHECK bool cr_snapshot_proof_write(const struct cr_snapshot_prover *prover,
                                           const struct cr_ledger_head *snapshot, uint64_t proven,
                                           uint64_t trusted, struct cr_writer *out);

/* An epoch whose validators are known. About 700 KiB. */
struct cr_proven_epoch {
    uint64_t number;
    uint32_t protocol; /* only if a step has proven the epoch */
    uint32_t count;
    struct cr_genesis_validator validators[CR_VALIDATORS_MAX];
};

struct cr_snapshot_checker {
    struct cr_hash genesis_id;
    struct cr_trusted_epoch trusted;
    bool (*verify)(const struct cr_hash *origin, const struct cr_public_key *key,
                   const uint8_t *signature);
};

enum cr_proof_step {
    CR_PROOF_GOES_ON = 0,
    CR_PROOF_COMPLETE,  /* *snapshot is proven */
    CR_PROOF_FORGED,    /* from here on, *to is not valid */
    CR_PROOF_UNTRUSTED, /* the trusted epoch has another origin */
};
/* `to` may be `from`. */
enum cr_proof_step cr_snapshot_proof_check(const struct cr_snapshot_checker *checker,
                                           const struct cr_proven_epoch *from,
                                           struct cr_reader *step, struct cr_proven_epoch *to,
                                           struct cr_ledger_head *snapshot);

/* For a snapshot before the trusted epoch. The provider writes the step to that epoch, which has
 * its validators. The receiver needs votes of more than F of their stake in the last step of the
 * snapshot's proof. */
CR_MUST_CHECK bool cr_snapshot_proof_write_trusted(const struct cr_snapshot_prover *prover,
                                                   uint64_t trusted, struct cr_writer *out);
bool cr_snapshot_is_vouched_for(const struct cr_snapshot_checker *checker,
                                const struct cr_proven_epoch *trusted, struct cr_reader step);

#endif
