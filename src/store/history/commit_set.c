/* SPDX-License-Identifier: Apache-2.0 */
#include "store/history/commit_set.h"

#include "store/history/history_internal.h"

/* No range of the set begins after `range`. */
static void append(struct cr_commit_set *set, struct cr_commit_range range)
{
    struct cr_commit_range *newest = set->count > 0 ? &set->ranges[set->count - 1] : NULL;
    if (range.first > range.last) return;
    if (newest != NULL && range.first <= newest->last + 1)
        newest->last = cr_max(newest->last, range.last);
    else if (set->count < CR_COMMIT_SET_RANGES_MAX)
        set->ranges[set->count++] = range;
}

void cr_commit_set_add(struct cr_commit_set *set, struct cr_commit_range range)
{
    const struct cr_commit_set old = *set;
    while (set->count > 0 && set->ranges[set->count - 1].first > range.first)
        set->count--;
    const uint32_t later = set->count;
    append(set, range);
    for (uint32_t i = later; i < old.count; i++)
        append(set, old.ranges[i]);
}

void cr_commit_set_intersect(struct cr_commit_set *set, const struct cr_commit_set *other)
{
    const struct cr_commit_set old = *set;
    set->count = 0;
    for (uint32_t i = 0, j = 0; i < old.count && j < other->count;) {
        const struct cr_commit_range a = old.ranges[i], b = other->ranges[j];
        append(set, (struct cr_commit_range){cr_max(a.first, b.first), cr_min(a.last, b.last)});
        i += a.last <= b.last;
        j += b.last <= a.last;
    }
}

bool cr_commit_set_find_missing(const struct cr_commit_set *part, const struct cr_commit_set *all,
                                struct cr_commit_range *out)
{
    uint32_t next = 0; /* of `part` */
    for (uint32_t i = 0; i < all->count; i++) {
        struct cr_commit_range range = all->ranges[i];
        if (next < part->count && part->ranges[next].first == range.first)
            range.first = part->ranges[next++].last + 1;
        if (next < part->count) range.last = cr_min(range.last, part->ranges[next].first - 1);
        if (range.first > range.last) continue;
        *out = range;
        return true;
    }
    return false;
}

struct cr_commit_range cr_commit_set_find(const struct cr_commit_set *set, uint64_t commit)
{
    for (uint32_t i = set->count; i > 0; i--)
        if (set->ranges[i - 1].first <= commit) return set->ranges[i - 1];
    return (struct cr_commit_range){0};
}

void cr_commit_set_of_history(struct cr_history *h, uint64_t last, struct cr_commit_set *out)
{
    out->count = 0;
    if (last == 0) return;
    const uint64_t floor = cr_history_floor(h);
    pthread_mutex_lock(&h->lock);
    for (size_t i = 0; i < h->count && h->entries[i].range.first <= last; i++) {
        const struct cr_piece_entry *entry = &h->entries[i];
        const struct cr_commit_range range = {entry->range.first, cr_min(entry->range.last, last)};
        if (entry->health == CR_PIECE_INTACT && (entry->has_ids || range.first > floor))
            append(out, range);
    }
    pthread_mutex_unlock(&h->lock);
}
