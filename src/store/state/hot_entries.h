/* SPDX-License-Identifier: Apache-2.0 */
/* hot_entries.h: copies of the entries that the writer has lately read and then changed, such as
 * accounts. A copy spares the next execution a system call and the check of a digest.
 *
 * A copy is found only by the place of its record in the files. So it can never be outdated, unless
 * places are given out again. The oldest copies make room for new ones. Internal to store/. */
#ifndef CR_STORE_STATE_HOT_ENTRIES_H
#define CR_STORE_STATE_HOT_ENTRIES_H

#include "ledger/state.h"

/* Zeros are an empty cache that keeps nothing. Its owner may then set `bytes_max`. */
struct cr_hot_entries {
    uint64_t bytes_max; /* of all its memory, which it takes when it keeps its first copy */
    struct cr_hot_set *sets;
    uint8_t *ring;
    uint64_t sets_count, ring_bytes;
    uint64_t first, end; /* of the valid bytes of the ring, counted without wrapping */
};

/* Without memory it keeps nothing. */
void cr_hot_entries_keep(struct cr_hot_entries *hot, const struct cr_hash *key, uint64_t place,
                         struct cr_state_value entry);
/* *out is valid until the next change of the cache. */
bool cr_hot_entries_find(const struct cr_hot_entries *hot, const struct cr_hash *key,
                         uint64_t place, struct cr_state_value *out);
/* Advice: this key is used soon. */
void cr_hot_entries_prefetch(const struct cr_hot_entries *hot, const struct cr_hash *key);
/* Call it before places are given out again. */
void cr_hot_entries_forget(struct cr_hot_entries *hot);
void cr_hot_entries_free(struct cr_hot_entries *hot);

#endif
