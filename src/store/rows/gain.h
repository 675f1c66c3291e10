/* SPDX-License-Identifier: Apache-2.0 */
/* gain.h: what a merge of runs would gain. Internal to store/. */
#ifndef CR_STORE_ROWS_GAIN_H
#define CR_STORE_ROWS_GAIN_H

#include "store/rows/rows.h"

/* Estimates the bytes of the rows of a run that have at least this age. Merges report damage. */
uint64_t cr_run_estimate_bytes(const struct cr_run *run, cr_age_of_row *age_of, uint64_t floor,
                               enum cr_row_age age);
/* Whether `previous` is a deletion, and `row` is not what it deletes: that is in an older run. */
bool cr_row_deletes_in_older_run(cr_end_of_row *end_of, const struct cr_batch_record *previous,
                                 const struct cr_batch_record *row);

#endif
