/* SPDX-License-Identifier: Apache-2.0 */
/* transcriber.h: makes pieces of the history from executed commits. Their transactions are in the
 * log, and the results of these in the state. A piece that a stop interrupts is begun again. */
#ifndef CR_STORE_HISTORY_TRANSCRIBER_H
#define CR_STORE_HISTORY_TRANSCRIBER_H

#include "store/history/history.h"

struct cr_transcriber;

/* NULL: out of memory. */
struct cr_transcriber *cr_transcriber_new(struct cr_history *history, struct cr_state_db *db);
void cr_transcriber_free(struct cr_transcriber *transcriber); /* NULL is allowed */

/* Works for some milliseconds. CR_ERR_NOT_FOUND: it has all executed commits. Where the log is
 * damaged, it leaves a gap for peers to fill. */
CR_MUST_CHECK enum cr_err cr_transcriber_step(struct cr_transcriber *transcriber,
                                              struct cr_store_failure *failure);
/* Makes all executed commits durable, although their epoch has not ended. */
CR_MUST_CHECK enum cr_err cr_transcriber_drain(struct cr_transcriber *transcriber,
                                               struct cr_store_failure *failure);
/* The same, but it writes only pieces that their digests prove. Others give no receipts, and would
 * keep the node from fetching better ones. */
CR_MUST_CHECK enum cr_err cr_transcriber_rescue(struct cr_transcriber *transcriber,
                                                struct cr_store_failure *failure);

#endif
