/* SPDX-License-Identifier: Apache-2.0 */
/* manifest.h: the recovery manifest (docs/spec/recovery.md): the certificate of the epoch that a
 * recovery begins, with its commit and the evidence against the validators that it excludes. */
#ifndef CR_AUDIT_MANIFEST_H
#define CR_AUDIT_MANIFEST_H

#include "audit/epoch_json.h"
#include "ledger/entry.h"
#include "ledger/state.h"
#include "json/value.h"

/* How an epoch begins. About 700 KiB. */
struct cr_epoch_table {
    struct cr_epoch epoch;
    struct cr_entry_committee votes;
    struct cr_genesis_validator validators[CR_VALIDATORS_MAX];
};

/* Too large for the stack. */
struct cr_recovery_manifest {
    struct cr_commit commit;
    struct cr_epoch_proof proof;
    struct cr_epoch_chain chain; /* in the new epoch: its origin, members and quorum */
    struct cr_authors signers;
    char why[CR_JSON_WHY_BYTES];
};

/* The seats in the list "guilty" of `json`. False: it is not such a list. */
bool cr_recovery_manifest_excluded(const json_t *json, struct cr_authors *out);
/* A manifest without votes, "guilty" and "commits". NULL: out of memory. */
json_t *cr_recovery_manifest_write(const struct cr_hash *genesis_id, const struct cr_commit *commit,
                                   const struct cr_epoch_table *table);
/* Checks that all parts belong to the origin, and verifies the votes, which need not be a quorum.
 * False: out->why explains it. */
bool cr_recovery_manifest_read(const struct cr_genesis *genesis, const json_t *json,
                               struct cr_recovery_manifest *out);
bool cr_recovery_manifest_has_quorum(const struct cr_recovery_manifest *manifest);
/* Verifies the evidence against each excluded seat, with its key in the manifest, or the one that
 * `state` (may be NULL) has for an epoch that is still punishable. False: as above. */
bool cr_recovery_manifest_check_guilt(struct cr_recovery_manifest *manifest, const json_t *json,
                                      const struct cr_state *state);

#endif
