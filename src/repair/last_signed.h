/* SPDX-License-Identifier: Apache-2.0 */
/* last_signed.h: finds in the log what a lost guard has said. */
#ifndef CR_REPAIR_LAST_SIGNED_H
#define CR_REPAIR_LAST_SIGNED_H

#include "crypto/keys.h"
#include "store/files.h"
#include "wire/guard_record.h"

/* The newest vertex of `key` in the last epoch of the log in folder `path`; round 0: it has none.
 * CR_ERR_NOT_FOUND: the log is empty. CR_ERR_CORRUPT: it is damaged, so it may have had a newer
 * vertex. CR_ERR_EXISTS: the birth times of its files show that it is a copy. */
CR_MUST_CHECK enum cr_err cr_last_signed_find(const char *path, const struct cr_hash *genesis_id,
                                              const struct cr_public_key *key,
                                              struct cr_guard_record *out,
                                              struct cr_store_failure *failure);

#endif
