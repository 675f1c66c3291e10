/* SPDX-License-Identifier: Apache-2.0 */
/* state_progress.h: shows how far the conversion of an old state is, in the log and to systemd. */
#ifndef CR_STORE_STATE_STATE_PROGRESS_H
#define CR_STORE_STATE_STATE_PROGRESS_H

#include "store/files.h"

struct cr_state_progress {
    uint64_t entries; /* of the state */
    uint64_t percent; /* as last shown */
};

struct cr_state_progress cr_state_progress_begin(uint64_t entries);
/* False: the process is asked to stop, so the conversion must fail. */
CR_MUST_CHECK bool cr_state_progress_step(struct cr_state_progress *progress, uint64_t done,
                                          uint64_t total);
/* Returns `err`, the result of the conversion, or CR_ERR_UNAVAILABLE if it was stopped. */
CR_MUST_CHECK enum cr_err cr_state_progress_end(struct cr_state_progress *progress, enum cr_err err,
                                                struct cr_store_failure *failure);

#endif
