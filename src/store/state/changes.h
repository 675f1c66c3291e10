/* SPDX-License-Identifier: Apache-2.0 */
/* changes.h: what an execution has read and written of the state so far. Its views stay valid until
 * cr_changes_clear. Internal to store/. */
#ifndef CR_STORE_STATE_CHANGES_H
#define CR_STORE_STATE_CHANGES_H

#include "ledger/state.h"

struct cr_change {
    struct cr_hash key;
    const uint8_t *bytes; /* of the entry; NULL: there is none */
    uint64_t place;       /* in the batch, while it is applied */
    uint32_t count;
    uint32_t slot; /* its index in `slots` */
    /* While it is `written`: the steps (past.h) of its first and its last write. */
    uint16_t first_step, last_step;
    bool exists;  /* the key is in the tree; false: not known */
    bool unread;  /* it exists, but `bytes` are not known yet */
    bool written; /* it is in `written` */
    /* While it is `written`: what the tree has, if that was read before the first write. */
    bool knows_old, is_undone;
    uint32_t old_count;
    const uint8_t *old_bytes;
};

struct cr_changes {
    struct cr_change *items; /* in the order of the first access */
    uint32_t count, max;
    uint32_t *slots; /* hash table: item + 1; 0: free */
    uint32_t slots_max;
    uint32_t *written; /* items that are not in the tree yet, in the order of their first write */
    uint32_t written_count;
    struct cr_changes_chunk *chunks, *unused;
    uint64_t room_bytes; /* given out of the chunks */
};

/* NULL: out of memory. *found is false for a new item, of which only the key is set. */
struct cr_change *cr_changes_at(struct cr_changes *changes, const struct cr_hash *key, bool *found);
bool cr_changes_has(const struct cr_changes *changes, const struct cr_hash *key);
/* Advice: this key is looked up soon. */
void cr_changes_prefetch(const struct cr_changes *changes, const struct cr_hash *key);
/* Notes that the item has a new value. */
void cr_changes_write(struct cr_changes *changes, struct cr_change *change);
/* Takes the items out of `written` that one commit has changed and then restored. */
void cr_changes_drop_undone(struct cr_changes *changes);
/* The items of `written`, by the first byte of their keys; valid until an item is added. */
const uint32_t *cr_changes_sort(struct cr_changes *changes);
/* Memory for an entry or other bytes, until cr_changes_clear. NULL: out of memory. */
uint8_t *cr_changes_room(struct cr_changes *changes, uint32_t bytes);
/* The memory that is in use for items and their entries. */
uint64_t cr_changes_bytes(const struct cr_changes *changes);
void cr_changes_clear(struct cr_changes *changes);
void cr_changes_free(struct cr_changes *changes);

#endif
