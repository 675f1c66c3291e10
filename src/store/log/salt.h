/* SPDX-License-Identifier: Apache-2.0 */
/* salt.h: a random number in the checksums of a log. Clients and peers do not know it, so their
 * bytes do not pass for records in the search behind a hole (docs/spec/log.md#the-salt). */
#ifndef CR_STORE_LOG_SALT_H
#define CR_STORE_LOG_SALT_H

#include "store/log/log.h"

/* From protocol 4 on, which rules out a rollback, all further segments get a salt. Any thread. */
void cr_log_follow_protocol(struct cr_log *log, uint32_t protocol);
/* The same right after opening. It also salts the first segment, if that has no record yet. */
CR_MUST_CHECK enum cr_err cr_log_begin_with_protocol(struct cr_log *log, uint32_t protocol,
                                                     struct cr_store_failure *failure);

#endif
