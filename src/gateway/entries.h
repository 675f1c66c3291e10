/* SPDX-License-Identifier: Apache-2.0 */
/* entries.h: the entry of an idempotency key. It is the journal's row under that key, or else a
 * write in a pack. Any change of an entry gives it a row. These return NULL, or why they failed. */
#ifndef CR_GATEWAY_ENTRIES_H
#define CR_GATEWAY_ENTRIES_H

#include "gateway/packs.h"

/* *entry is NULL if there is none. The caller owns it. */
const char *cr_entries_find(struct cr_packs *packs, const struct cr_hash *name, json_t **entry);
/* Within a group. Returns cr_journal_race unless the key has this entry, which is NULL for none. */
const char *cr_entries_expect(struct cr_packs *packs, const struct cr_hash *name,
                              const json_t *entry);
/* Within a group. As cr_journal_replace. */
const char *cr_entries_replace(struct cr_packs *packs, const struct cr_hash *name,
                               const json_t *old, json_t *next);
/* NULL: out of memory. */
json_t *cr_entries_of_write(const struct cr_packed_write *write);

#endif
