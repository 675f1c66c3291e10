/* SPDX-License-Identifier: Apache-2.0 */
/* prefixes.h: reserved beginnings of keys, and the hand-over of records (docs/spec/accounts.md).
 *
 *   PREFIX 27    name: the prefix; owner[32] | depth u8
 *   CUSTODY 37   name: the key of a record; the owner of a prefix of it[32], which may take it
 *
 * The depth of a prefix with one slash is the most slashes of any prefix that begins with it; that
 * of another one is its own number of slashes. The owner is zero if only the depth is left after a
 * release. The marker (marker.h) is set with the first prefix.
 *
 * The records of enrolled accounts need no CUSTODY entry: their organisation is their guardian
 * anyway. Pure. */
#ifndef CR_LEDGER_GOVERNANCE_PREFIXES_H
#define CR_LEDGER_GOVERNANCE_PREFIXES_H

#include "ledger/context.h"

enum { CR_PREFIX_SLASHES_MAX = 4 };

/* 0: it does not end with a slash, or has too many. */
uint32_t cr_prefix_slashes(const uint8_t *prefix, uint32_t count);
/* The length of the longest reserved prefix of a key, and its owner. 0: there is none. Reads only
 * the `state` of the context, through its `cache` if it has one. */
uint32_t cr_prefixes_find(const struct cr_context *context, const uint8_t *key, uint32_t key_bytes,
                          struct cr_hash *owner);

enum cr_right {
    CR_RIGHT_NONE,
    CR_RIGHT_FULL,
    CR_RIGHT_IN_CUSTODY, /* call cr_prefixes_begin_custody when the record is written */
};
enum cr_right cr_prefixes_right_to_create(const struct cr_context *context,
                                          const struct cr_hash *account, const uint8_t *key,
                                          uint32_t key_bytes);
void cr_prefixes_begin_custody(const struct cr_context *context, const uint8_t *key,
                               uint32_t key_bytes);
/* Before a write after which the record would no longer show who has it in custody. */
void cr_prefixes_keep_custody(const struct cr_context *context, const uint8_t *key,
                              uint32_t key_bytes);
/* When a record is deleted. */
void cr_prefixes_end_custody(const struct cr_context *context, const uint8_t *key,
                             uint32_t key_bytes);
/* GIVE, once it is known whether the sender may take a record that it does not own. */
enum cr_result cr_prefixes_give(const struct cr_context *context, const struct cr_op *op,
                                bool may_take);

void cr_prefixes_write_genesis(const struct cr_context *context);
cr_rule cr_rule_prefix, cr_rule_release, cr_rule_give;

#endif
