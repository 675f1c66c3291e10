/* SPDX-License-Identifier: Apache-2.0 */
/* epoch_counts.h: what the consensus has counted in an epoch, for the ledger at its closing commit.
 * A pure function of the committed vertices. */
#ifndef CR_WIRE_EPOCH_COUNTS_H
#define CR_WIRE_EPOCH_COUNTS_H

#include "wire/silence.h"

struct cr_epoch_counts {
    uint32_t rounds;  /* the leader round of the closing commit, less one */
    uint32_t windows; /* that were scored */
    /* By seat. */
    uint64_t score_sums[CR_VALIDATORS_MAX]; /* over these windows; a perfect score is 2^32 */
    uint32_t seen[CR_VALIDATORS_MAX];       /* rounds with a committed vertex */
    uint32_t last_seen[CR_VALIDATORS_MAX];  /* the highest of these rounds; 0: none */
    struct cr_silence silence;
};

#endif
