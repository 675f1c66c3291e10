/* SPDX-License-Identifier: Apache-2.0 */
#include "store/state/hot_entries.h"

#include <stdlib.h>
#include <string.h>

#include "base/prefetch.h"

enum {
    WAYS = 4, /* keys that are chosen to meet in a set only displace each other */
    ENTRY_BYTES_MAX = 4096,
    BYTES_FOR_A_SET = 2048,
};

struct cr_hot_set {
    struct hot_item {
        uint64_t place, at;
        uint32_t tag, count;
    } items[WAYS];
};

static struct cr_hot_set *set_of(const struct cr_hot_entries *hot, const struct cr_hash *key)
{
    return &hot->sets[cr_load_le(key->bytes + 8, 4) * hot->sets_count >> 32];
}

static bool is_valid(const struct cr_hot_entries *hot, const struct hot_item *item)
{
    return item->place != 0 && item->at >= hot->first;
}

static bool take_memory(struct cr_hot_entries *hot)
{
    if (hot->bytes_max < 2 * (uint64_t)ENTRY_BYTES_MAX) return false;
    hot->sets_count = hot->bytes_max / BYTES_FOR_A_SET;
    hot->ring_bytes = hot->bytes_max - hot->sets_count * sizeof *hot->sets;
    hot->sets = calloc(hot->sets_count, sizeof *hot->sets);
    hot->ring = malloc(hot->ring_bytes);
    if (hot->sets == NULL || hot->ring == NULL) cr_hot_entries_free(hot);
    return hot->ring != NULL;
}

/* A key and its entry are in one piece, so the end of the ring may stay unused. */
static uint64_t take_room(struct cr_hot_entries *hot, uint32_t count)
{
    const uint64_t left = hot->ring_bytes - hot->end % hot->ring_bytes;
    const uint64_t at = hot->end + (count > left ? left : 0);
    hot->end = at + count;
    if (hot->end - hot->first > hot->ring_bytes) hot->first = hot->end - hot->ring_bytes;
    return at;
}

/* That of the same key, or else a free one, or else the oldest. */
static struct hot_item *choose_item(struct cr_hot_set *set, uint32_t tag)
{
    struct hot_item *oldest = set->items;
    for (struct hot_item *item = set->items; item < set->items + WAYS; item++) {
        if (item->tag == tag) return item;
        if (oldest->place != 0 && (item->place == 0 || item->at < oldest->at)) oldest = item;
    }
    return oldest;
}

void cr_hot_entries_keep(struct cr_hot_entries *hot, const struct cr_hash *key, uint64_t place,
                         struct cr_state_value entry)
{
    if (entry.count > ENTRY_BYTES_MAX || (hot->ring == NULL && !take_memory(hot))) return;
    const uint32_t tag = (uint32_t)cr_load_le(key->bytes + 12, 4);
    struct hot_item *item = choose_item(set_of(hot, key), tag);
    const bool fits = is_valid(hot, item) && item->tag == tag && item->count == entry.count;
    *item = (struct hot_item){.place = place,
                              .at = fits ? item->at : take_room(hot, CR_HASH_BYTES + entry.count),
                              .tag = tag,
                              .count = entry.count};
    uint8_t *copy = hot->ring + item->at % hot->ring_bytes;
    memcpy(mempcpy(copy, key->bytes, CR_HASH_BYTES), entry.bytes, entry.count);
}

bool cr_hot_entries_find(const struct cr_hot_entries *hot, const struct cr_hash *key,
                         uint64_t place, struct cr_state_value *out)
{
    if (hot->ring == NULL) return false;
    const struct cr_hot_set *set = set_of(hot, key);
    for (const struct hot_item *item = set->items; item < set->items + WAYS; item++) {
        if (item->place != place || !is_valid(hot, item)) continue;
        const uint8_t *copy = hot->ring + item->at % hot->ring_bytes;
        *out = (struct cr_state_value){copy + CR_HASH_BYTES, item->count};
        return memcmp(copy, key->bytes, CR_HASH_BYTES) == 0; /* the place may be a guess */
    }
    return false;
}

void cr_hot_entries_prefetch(const struct cr_hot_entries *hot, const struct cr_hash *key)
{
    if (hot->ring != NULL) cr_prefetch(set_of(hot, key), sizeof(struct cr_hot_set));
}

void cr_hot_entries_forget(struct cr_hot_entries *hot)
{
    hot->first = hot->end;
}

void cr_hot_entries_free(struct cr_hot_entries *hot)
{
    free(hot->sets);
    free(hot->ring);
    *hot = (struct cr_hot_entries){0};
}
