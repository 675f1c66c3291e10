/* SPDX-License-Identifier: Apache-2.0 */
/* correct.h: finds the one wrong bit of a page or of an entry's record, by trying each. Only the
 * true bytes match the digest from the tree. Internal to store/. */
#ifndef CR_STORE_STATE_CORRECT_H
#define CR_STORE_STATE_CORRECT_H

#include "ledger/tree/tree_page.h"

enum { CR_LEAF_CHECK_BYTES = 16 }; /* of a leaf's digest are compared, as many as a check has */

/* Whether these bytes are the record of the entry with this leaf digest. */
bool cr_record_is_entry(const uint8_t *bytes, uint32_t count, const uint8_t *digest);
/* Both return whether the bytes are right afterwards. Otherwise they are unchanged. */
bool cr_correct_entry(uint8_t *bytes, uint32_t count, const uint8_t *digest);
bool cr_correct_page(struct cr_tree_page *page, uint32_t count, const struct cr_hash *digest);

#endif
