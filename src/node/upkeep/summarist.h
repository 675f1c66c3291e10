/* SPDX-License-Identifier: Apache-2.0 */
/* summarist.h: copies the summary of each closing commit to the file of certificates, where pruning
 * does not reach it. After a start it goes back as far as the node has the commits. */
#ifndef CR_NODE_UPKEEP_SUMMARIST_H
#define CR_NODE_UPKEEP_SUMMARIST_H

#include "store/epochs.h"
#include "store/history/history.h"

/* It begins with zeros. A pass goes from epoch `newest` down to the one after `floor`. */
struct cr_summarist {
    uint64_t newest, next, floor;
    uint8_t certificate[CR_EPOCH_CERT_BYTES_MAX];
};

/* Copies a few. `reader` has no snapshot. False: there is nothing more to do now. */
bool cr_summarist_step(struct cr_summarist *summarist, struct cr_epochs *epochs,
                       struct cr_history *history, struct cr_state_reader *reader);

#endif
