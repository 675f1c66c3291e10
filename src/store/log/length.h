/* SPDX-License-Identifier: Apache-2.0 */
/* length.h: a file that says how many records of a log were durable, while the guard does not
 * (docs/spec/log.md, "Holes"). It only tells holes from torn tails, so a log opens without it. */
#ifndef CR_STORE_LOG_LENGTH_H
#define CR_STORE_LOG_LENGTH_H

#include "store/log/log.h"

/* 0: the file is missing, damaged or cannot be read. */
uint64_t cr_log_noted_length(const struct cr_log *log);
/* A failure is not reported: a full disk must not prevent a start. */
void cr_log_note_length(const struct cr_log *log, uint64_t durable);

#endif
