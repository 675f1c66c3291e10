/* SPDX-License-Identifier: Apache-2.0 */
/* trust.h: the trust file, which says whose signatures make a quorum (docs/spec/receipts.md). */
#ifndef CR_RECEIPT_TRUST_H
#define CR_RECEIPT_TRUST_H

#include "receipt/note.h"
#include "json/value.h"

#define CR_TRUST_FORMAT "creto-trust-1"
#define CR_RETIRED_TEXT                                                             \
    "its signers are retired, so a thief of their keys could have made it; 'creto " \
    "receipt renew' has it signed again"

/* Views into the JSON of the file. A signer is called NAME/ID-OF-CONSENSUS-KEY/ERA. */
struct cr_trust {
    const char *chain;
    struct cr_hash genesis_id;
    json_t *
        committees; /* [{"epoch", "stakes": {SIGNER: N}, "last_commit", "last_ms"}], oldest first */
    json_t *earlier; /* those before a recovery, with "kept_commit"; may be NULL */
    json_t *keys;    /* {SIGNER: [HEX]} */
};

bool cr_trust_read(const json_t *json, struct cr_trust *out, char why[CR_JSON_WHY_BYTES]);
/* The committees of all eras, oldest first. */
size_t cr_trust_count(const struct cr_trust *trust);
json_t *cr_trust_committee(const struct cr_trust *trust, size_t i);
json_t *cr_trust_newest(const struct cr_trust *trust);
/* The signer with this validator's name in the "stakes" of a committee, or NULL. */
const char *cr_trust_find_signer(json_t *stakes, const char *name);
/* The epoch of the last recovery that it knows, or 0. */
uint64_t cr_trust_era(const struct cr_trust *trust);
/* The validator's name in a signer of a trust file. */
void cr_trust_name_of(const char *signer, char out[CR_NAME_BYTES_MAX + 1]);
/* The stake that a committee needs, and in *total all of it. */
uint64_t cr_trust_quorum_of(const json_t *committee, uint64_t *total);

struct cr_quorum {
    uint64_t epoch; /* from which on the validators had these stakes */
    uint64_t stake, needed, total;
    uint64_t
        kept_commit; /* a recovery has abandoned their later ones; UINT64_MAX: there was none */
    bool is_retired; /* the signers have at most F stake of the newest committee */
    uint32_t count;
    char names[CR_VALIDATORS_MAX][CR_NAME_BYTES_MAX + 1];
};

/* The commit that a receipt is about. */
struct cr_moment {
    uint64_t commit, timestamp_ms;
};

/* Checks the rest of `in`: the signatures of a tree head. CR_ERR_SIGNATURE: one is false, or a
 * recovery has abandoned that commit. CR_ERR_UNAVAILABLE: the signers whose keys it knows are no
 * quorum, or had lost their stake before that moment. */
CR_MUST_CHECK enum cr_err cr_trust_check(const struct cr_trust *trust,
                                         const struct cr_tree_head *head, struct cr_moment moment,
                                         struct cr_reader *in, struct cr_quorum *out,
                                         char why[CR_JSON_WHY_BYTES]);

#endif
