/* SPDX-License-Identifier: Apache-2.0 */
#include "store/state/changes.h"

#include <stdlib.h>
#include <string.h>

enum {
    CHUNK_BYTES = 1024 * 1024,
    ITEMS_MIN = 1024,
    SLOTS_PER_ITEM = 8, /* a collision costs a cache miss, to compare the key of the other item */
};

struct cr_changes_chunk {
    struct cr_changes_chunk *next;
    uint32_t bytes;
    uint8_t data[CHUNK_BYTES];
};

/* Keys are hashes, but those of an import share their first bytes. */
static uint32_t first_slot(const struct cr_changes *changes, const struct cr_hash *key)
{
    return (uint32_t)cr_load_le(key->bytes + 8, 8) & (changes->slots_max - 1);
}

void cr_changes_prefetch(const struct cr_changes *changes, const struct cr_hash *key)
{
    if (changes->slots != NULL) __builtin_prefetch(&changes->slots[first_slot(changes, key)]);
}

static uint32_t slot_of(const struct cr_changes *changes, const struct cr_hash *key)
{
    const uint32_t mask = changes->slots_max - 1;
    uint32_t at = first_slot(changes, key);
    while (changes->slots[at] != 0 &&
           !cr_hash_equal(&changes->items[changes->slots[at] - 1].key, key))
        at = (at + 1) & mask;
    return at;
}

static bool grow(struct cr_changes *changes)
{
    const uint32_t max = changes->max == 0 ? ITEMS_MIN : 2 * changes->max;
    struct cr_change *items = realloc(changes->items, max * sizeof *items);
    if (items == NULL) return false;
    changes->items = items;
    uint32_t *written = realloc(changes->written, 2 * sizeof *written * max); /* and sorted */
    if (written == NULL) return false;
    changes->written = written;
    uint32_t *slots = calloc(SLOTS_PER_ITEM * (size_t)max, sizeof *slots);
    if (slots == NULL) return false;
    free(changes->slots);
    changes->slots = slots;
    changes->slots_max = SLOTS_PER_ITEM * max;
    changes->max = max;
    for (uint32_t i = 0; i < changes->count; i++) {
        changes->items[i].slot = slot_of(changes, &changes->items[i].key);
        changes->slots[changes->items[i].slot] = i + 1;
    }
    return true;
}

struct cr_change *cr_changes_at(struct cr_changes *changes, const struct cr_hash *key, bool *found)
{
    if (changes->count == changes->max && !grow(changes)) return NULL;
    const uint32_t slot = slot_of(changes, key);
    *found = changes->slots[slot] != 0;
    if (*found) return &changes->items[changes->slots[slot] - 1];
    struct cr_change *item = &changes->items[changes->count++];
    *item = (struct cr_change){.key = *key, .slot = slot};
    changes->slots[slot] = changes->count;
    return item;
}

bool cr_changes_has(const struct cr_changes *changes, const struct cr_hash *key)
{
    return changes->count > 0 && changes->slots[slot_of(changes, key)] != 0;
}

static bool has_old_value(const struct cr_change *change)
{
    if (!change->knows_old) return false;
    if (change->bytes == NULL || change->old_bytes == NULL)
        return change->bytes == change->old_bytes;
    return change->count == change->old_count &&
           memcmp(change->bytes, change->old_bytes, change->count) == 0;
}

void cr_changes_write(struct cr_changes *changes, struct cr_change *change)
{
    /* If a commit has ended with another value, its readers need the entry to move (past.h). */
    const bool is_one_commit = change->first_step == change->last_step;
    change->is_undone = change->written && is_one_commit && has_old_value(change);
    if (change->written) return;
    change->written = true;
    changes->written[changes->written_count++] = (uint32_t)(change - changes->items);
}

void cr_changes_drop_undone(struct cr_changes *changes)
{
    uint32_t kept = 0;
    for (uint32_t i = 0; i < changes->written_count; i++) {
        struct cr_change *change = &changes->items[changes->written[i]];
        change->written = !change->is_undone;
        if (change->written) changes->written[kept++] = changes->written[i];
    }
    changes->written_count = kept;
}

const uint32_t *cr_changes_sort(struct cr_changes *changes)
{
    if (changes->written_count < 2) return changes->written;
    uint32_t starts[UINT8_MAX + 2] = {0}, *sorted = changes->written + changes->max;
    for (uint32_t i = 0; i < changes->written_count; i++)
        starts[changes->items[changes->written[i]].key.bytes[0] + 1]++;
    for (uint32_t byte = 1; byte <= UINT8_MAX; byte++)
        starts[byte] += starts[byte - 1];
    for (uint32_t i = 0; i < changes->written_count; i++)
        sorted[starts[changes->items[changes->written[i]].key.bytes[0]]++] = changes->written[i];
    return sorted;
}

uint8_t *cr_changes_room(struct cr_changes *changes, uint32_t bytes)
{
    struct cr_changes_chunk *chunk = changes->chunks;
    CR_ASSERT(bytes <= CHUNK_BYTES);
    if (chunk == NULL || CHUNK_BYTES - chunk->bytes < bytes) {
        chunk = changes->unused;
        if (chunk != NULL)
            changes->unused = chunk->next;
        else
            chunk = malloc(sizeof *chunk);
        if (chunk == NULL) return NULL;
        chunk->next = changes->chunks;
        chunk->bytes = 0;
        changes->chunks = chunk;
    }
    uint8_t *room = chunk->data + chunk->bytes;
    chunk->bytes += bytes;
    changes->room_bytes += bytes;
    return room;
}

uint64_t cr_changes_bytes(const struct cr_changes *changes)
{
    const uint64_t item_bytes = sizeof(struct cr_change) + (SLOTS_PER_ITEM + 2) * sizeof(uint32_t);
    return changes->room_bytes + changes->count * item_bytes;
}

void cr_changes_clear(struct cr_changes *changes)
{
    for (uint32_t i = 0; i < changes->count; i++)
        changes->slots[changes->items[i].slot] = 0;
    changes->count = changes->written_count = 0;
    changes->room_bytes = 0;
    while (changes->chunks != NULL) {
        struct cr_changes_chunk *chunk = changes->chunks;
        changes->chunks = chunk->next;
        chunk->next = changes->unused;
        changes->unused = chunk;
    }
}

static void free_chunks(struct cr_changes_chunk *chunk)
{
    while (chunk != NULL) {
        struct cr_changes_chunk *next = chunk->next;
        free(chunk);
        chunk = next;
    }
}

void cr_changes_free(struct cr_changes *changes)
{
    free_chunks(changes->chunks);
    free_chunks(changes->unused);
    free(changes->items);
    free(changes->slots);
    free(changes->written);
    *changes = (struct cr_changes){0};
}
