/* SPDX-License-Identifier: Apache-2.0 */
/* epochs_summaries.h: the summary of the commit after which an epoch has begun. A link needs it
 * with the certificate, also when that commit is pruned.
 *
 * Its record in `epochs` has the tag "CEX1", the certificate without its votes, and the summary. */
#ifndef CR_STORE_EPOCHS_SUMMARIES_H
#define CR_STORE_EPOCHS_SUMMARIES_H

#include "ledger/summary.h"
#include "store/epochs.h"

enum { CR_EPOCHS_SUMMARY_BYTES = CR_EPOCH_CERT_HEAD_BYTES + CR_SUMMARY_BYTES }; /* of a record */

/* Any thread. The second is also false if the summary is damaged, or does not fit this epoch. */
bool cr_epochs_has_summary(struct cr_epochs *epochs, uint64_t epoch);
bool cr_epochs_get_summary(struct cr_epochs *epochs, const struct cr_epoch *epoch,
                           struct cr_summary *out);
/* Any thread. It becomes durable with the next certificate. False: the disk or memory is full. */
bool cr_epochs_put_summary(struct cr_epochs *epochs, const struct cr_epoch *epoch,
                           const struct cr_summary *summary);

#endif
