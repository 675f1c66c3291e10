/* SPDX-License-Identifier: Apache-2.0 */
/* prefixes.h: reserved beginnings of keys, and the hand-over of records (docs/accounts.md).
 *
 *   PREFIX 27   name: the prefix; owner[32] | depth u8
 *
 * The depth of a prefix with one slash is the most slashes of any prefix that begins with it; that
 * of another one is its own number of slashes. The marker (marker.h) is set with the first prefix.
 * Pure. */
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
bool cr_prefixes_may_create(const struct cr_context *context, const struct cr_hash *account,
                            const uint8_t *key, uint32_t key_bytes);

void cr_prefixes_write_genesis(const struct cr_context *context);
cr_rule cr_rule_prefix, cr_rule_give;

#endif
