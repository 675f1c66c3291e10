/* SPDX-License-Identifier: Apache-2.0 */
/* pending_ids.h: finds out whether a folder of pending transactions has a client id already.
 *
 * The name of a pending file does not show its id, so each file is read once and noted in a cache
 * (docs/spec/files.md). A cache that is missing, damaged or out of date changes no result. */
#ifndef CR_CLIENT_PENDING_IDS_H
#define CR_CLIENT_PENDING_IDS_H

#include "client/pending.h"

#define CR_PENDING_IDS_FILE ".creto-pending.ids"

/* Looks for a file other than `name` with the chain, account and client id of `tx`. CR_OK: *other
 * is the id of its transaction. CR_ERR_NOT_FOUND: there is none. Other errors: it is not known.
 *
 * Other searches for this client id wait until the caller has stored `tx` and closed *lock, which
 * is -1 if there is no lock. */
CR_MUST_CHECK enum cr_err cr_pending_find_same_id(const char *folder, const char *name,
                                                  const struct cr_tx *tx, struct cr_hash *other,
                                                  int *lock);

#endif
