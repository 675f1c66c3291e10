/* SPDX-License-Identifier: Apache-2.0 */
/* forensics.h: finds the validators that caused a fork, in the logs and epoch votes of two nodes
 * that disagree.
 *
 * Both nodes followed the commit rule (docs/spec/decisions.md 5) on the vertices that they have.
 * Together these vertices are one DAG. The rule gives the same result on all parts of a DAG in
 * which validators with at most F stake have equivocated (10). So if the commits differ, validators
 * with more than F stake, a third, have signed two vertices for one round, and each such pair is
 * evidence. Two different certificates for one epoch have votes of two quorums, so validators with
 * more than F stake have signed both (docs/spec/certificates.md 6.8). No correct validator is
 * accused: it signs one vertex for each round and one end for each epoch. */
#ifndef CR_AUDIT_FORENSICS_H
#define CR_AUDIT_FORENSICS_H

#include "audit/roster.h"
#include "store/epochs.h"
#include "store/log/survey.h"
#include "wire/evidence.h"

struct cr_culprit {
    uint32_t author;
    enum cr_conflict conflict;
    uint64_t epoch;    /* of the vertices; of votes: the epoch that they end */
    uint32_t round;    /* of the first vertex; of votes: 0 */
    uint8_t *evidence; /* encoded (wire/evidence.h); owned by the finding */
    size_t evidence_bytes;
};

struct cr_finding {
    uint64_t firsts[2];        /* lowest commit of each log */
    uint64_t tips[2];          /* highest commit of each log */
    uint64_t common;           /* highest commit that is the same in both logs */
    uint64_t conflict;         /* first commit that differs; 0: none differs */
    uint64_t epoch;            /* of that commit, or of the last common one; its stakes count */
    struct cr_hash digests[2]; /* of that commit */
    struct cr_log_survey surveys[2];
    struct cr_epochs_survey epochs[2];
    uint64_t vertices;   /* distinct vertices in both logs together */
    uint64_t unverified; /* pairs that prove nothing: a signature is invalid, or no
                            certificate proves who has the seat */
    uint32_t culprits_count;
    struct cr_culprit culprits[CR_VALIDATORS_MAX]; /* one for each validator, by ascending author */
    uint64_t guilty_stake, total_stake;
};

struct cr_forensics_node {
    const char *log;    /* its folder */
    const char *epochs; /* its file of epoch certificates and votes; it need not exist */
};

/* Compares the files of two nodes. CR_OK also if they do not differ; errors are those of
 * cr_log_survey and cr_epochs_survey. `out` is too large for the stack; release it with
 * cr_finding_free, also after an error. */
CR_MUST_CHECK enum cr_err cr_forensics(const struct cr_roster *roster,
                                       const struct cr_forensics_node nodes[2],
                                       struct cr_finding *out, struct cr_store_failure *failure);
void cr_finding_free(struct cr_finding *finding);

/* Whether encoded evidence of any kind is signed by a validator of the roster. Then *out describes
 * the offence; its member `evidence` stays empty. */
bool cr_forensics_verify(const struct cr_roster *roster, const uint8_t *evidence, size_t bytes,
                         struct cr_culprit *out);

#endif
