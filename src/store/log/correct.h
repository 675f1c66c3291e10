/* SPDX-License-Identifier: Apache-2.0 */
/* correct.h: repairs a record with one wrong bit without any copy. It tries each bit until the
 * checksum of the record is right, whose 128 bits rule out a false match. */
#ifndef CR_STORE_LOG_CORRECT_H
#define CR_STORE_LOG_CORRECT_H

#include "store/log/hole.h"

/* Of the body. The time grows with its square, and is some seconds here. */
enum { CR_LOG_CORRECT_BYTES_MAX = 32 * 1024 };

/* Corrects a record in memory, which has at most `room` bytes, and sets its kind and count. */
bool cr_log_flip_wrong_bit(const struct cr_hasher *hasher, struct cr_log_patch *patch, size_t room);
/* Corrects the first record of a hole, by cr_log_fill. CR_ERR_NOT_FOUND: more than one bit is
 * wrong,
 * or it is too long. */
CR_MUST_CHECK enum cr_err cr_log_correct(struct cr_log *log, const struct cr_log_hole *hole,
                                         struct cr_store_failure *failure);

#endif
