/* SPDX-License-Identifier: Apache-2.0 */
/* mend_message.h: the request for a part of the tree, and its answers (docs/spec/pages.md#damage).
 * A part of CR_TREE_PART_BITS_MAX bits is one leaf, and the answer is its entry. Pure. */
#ifndef CR_STORE_STATE_MEND_MESSAGE_H
#define CR_STORE_STATE_MEND_MESSAGE_H

#include "ledger/tree/tree_mend.h"
#include "store/state/mend.h"

/* Returns the `number` of the message. */
uint64_t cr_mend_write_request(const struct cr_tree_part *part, uint8_t out[CR_MEND_REQUEST_BYTES]);
struct cr_tree_part cr_mend_read_request(uint64_t number, struct cr_reader request);

void cr_mend_write_leaves(const struct cr_tree_leaf *leaves, uint32_t count, struct cr_writer *out);
/* Returns their number; 0: they are not those of the part, or more than `max`. */
uint32_t cr_mend_read_leaves(struct cr_reader answer, const struct cr_tree_part *part,
                             struct cr_tree_leaf *out, uint32_t max);

void cr_mend_write_entry(struct cr_tree_entry entry, struct cr_writer *out);
/* Makes a record of `count` bytes. False: it is not the entry of the part. */
bool cr_mend_read_entry(struct cr_reader answer, const struct cr_tree_part *part, uint8_t *record,
                        uint32_t count);

#endif
