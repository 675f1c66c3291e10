/* SPDX-License-Identifier: Apache-2.0 */
/* hole_walk.h: searches a part of a log for holes, by reading all of its records. */
#ifndef CR_STORE_LOG_HOLE_WALK_H
#define CR_STORE_LOG_HOLE_WALK_H

#include "store/log/hole.h"

/* Finds the first hole that begins between `from` and record `last`. CR_ERR_NOT_FOUND: there is
 * none. A segment that was cut short may get its size back. */
CR_MUST_CHECK enum cr_err cr_log_seek_hole(struct cr_log *log, struct cr_log_position from,
                                           uint64_t last, struct cr_log_hole *out,
                                           struct cr_store_failure *failure);
/* CR_OK: this record of this segment is in a hole. CR_ERR_NOT_FOUND: it is not. */
CR_MUST_CHECK enum cr_err cr_log_find_lost(struct cr_log *log, uint32_t segment, uint64_t sequence,
                                           struct cr_store_failure *failure);

#endif
