/* SPDX-License-Identifier: Apache-2.0 */
/* stamp.h: a file apart from a journal that names its newest key (docs/spec/files.md). A journal
 * without that key is a new file or an old copy. A missing or old stamp only shows less, so it is
 * never synced, and no failure of it stops a gateway. */
#ifndef CR_GATEWAY_STAMP_H
#define CR_GATEWAY_STAMP_H

#include "gateway/entries.h"

/* Returns the file, or -1, which the other functions accept. `folder` may be NULL. */
int cr_stamp_open(const char *folder, const char *journal_path, const struct cr_hash *account);
void cr_stamp_close(int stamp);
/* The journal must have `key` durably. */
void cr_stamp_write(int stamp, const struct cr_hash *genesis_id, const struct cr_hash *key);
void cr_stamp_clear(int stamp);
bool cr_stamp_shows_loss(int stamp, const struct cr_hash *genesis_id, struct cr_packs *packs);

#endif
