/* SPDX-License-Identifier: Apache-2.0 */
/* memory.c: one list of all blocks of a run; a small map from digests to numbers. */
#include "memory.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct block {
    struct block *previous, *next;
    size_t bytes;
    size_t padding; /* keeps the memory behind the header aligned to 16 bytes */
};

static struct block blocks = {.previous = &blocks, .next = &blocks};

void *cr_run_take_raw(size_t bytes)
{
    struct block *block = malloc(sizeof *block + bytes);
    if (!block) {
        fprintf(stderr, "creto-sim: out of memory\n");
        exit(EXIT_FAILURE);
    }
    block->bytes = bytes;
    block->previous = &blocks;
    block->next = blocks.next;
    blocks.next->previous = block;
    blocks.next = block;
    return block + 1;
}

void *cr_run_take(size_t bytes)
{
    void *memory = cr_run_take_raw(bytes);
    memset(memory, 0, bytes);
    return memory;
}

void *cr_run_take_aligned(size_t bytes)
{
    uint8_t *memory = cr_run_take_raw(bytes + 63);
    return memory + (64 - (uintptr_t)memory % 64) % 64;
}

void *cr_run_keep_aligned(size_t bytes)
{
    void *memory = aligned_alloc(64, (bytes + 63) & ~(size_t)63);
    if (memory) return memory;
    fprintf(stderr, "creto-sim: out of memory\n");
    exit(EXIT_FAILURE);
}

void cr_run_give(void *memory)
{
    if (!memory) return;
    struct block *block = (struct block *)memory - 1;
    block->previous->next = block->next;
    block->next->previous = block->previous;
    free(block);
}

static struct closing {
    struct closing *next;
    void (*close)(void *item);
    void *item;
} * closings;

void cr_run_at_end(void (*close)(void *item), void *item)
{
    struct closing *closing = cr_run_take_raw(sizeof *closing);
    *closing = (struct closing){closings, close, item};
    closings = closing;
}

void cr_run_give_all(void)
{
    for (; closings; closings = closings->next)
        closings->close(closings->item);
    struct block *block = blocks.next;
    while (block != &blocks) {
        struct block *next = block->next;
        free(block);
        block = next;
    }
    blocks.next = blocks.previous = &blocks;
}

void *cr_run_grow(void *list, uint32_t *count_max, uint32_t wanted, size_t bytes_each)
{
    if (wanted <= *count_max) return list;
    uint32_t larger = *count_max ? *count_max : 16;
    while (larger < wanted)
        larger *= 2;
    const size_t kept = list ? *count_max * bytes_each : 0;
    uint8_t *copy = cr_run_take_raw(larger * bytes_each);
    if (list) memcpy(copy, list, kept);
    memset(copy + kept, 0, larger * bytes_each - kept);
    cr_run_give(list);
    *count_max = larger;
    return copy;
}

/* Eight bytes of a digest tell it from all others of a run, and four entries share a cache line. */
struct cr_map_entry {
    uint64_t key;
    uint32_t value;
    bool used;
};

static struct cr_map_entry *slot_of(const struct cr_map *map, uint64_t key)
{
    uint32_t at = (uint32_t)key & (map->count_max - 1);
    while (map->entries[at].used && map->entries[at].key != key)
        at = (at + 1) & (map->count_max - 1);
    return &map->entries[at];
}

static void enlarge(struct cr_map *map)
{
    const struct cr_map old = *map;
    map->count_max = old.count_max ? old.count_max * 2 : 256;
    map->entries = cr_run_take(map->count_max * sizeof *map->entries);
    for (uint32_t i = 0; i < old.count_max; i++) {
        if (old.entries[i].used) *slot_of(map, old.entries[i].key) = old.entries[i];
    }
    cr_run_give(old.entries);
}

/* The entry of the key; a new one has no value yet. */
static struct cr_map_entry *enter(struct cr_map *map, const struct cr_hash *key, bool *is_new)
{
    if (map->count * 2 >= map->count_max) enlarge(map);
    struct cr_map_entry *entry = slot_of(map, cr_load_le(key->bytes, 8));
    *is_new = !entry->used;
    if (*is_new) map->count++;
    entry->key = cr_load_le(key->bytes, 8);
    entry->used = true;
    return entry;
}

void cr_map_put(struct cr_map *map, const struct cr_hash *key, uint32_t value)
{
    bool is_new;
    enter(map, key, &is_new)->value = value;
}

uint32_t cr_map_add(struct cr_map *map, const struct cr_hash *key, uint32_t value)
{
    bool is_new;
    struct cr_map_entry *entry = enter(map, key, &is_new);
    if (is_new) entry->value = value;
    return entry->value;
}

uint32_t cr_map_find(const struct cr_map *map, const struct cr_hash *key)
{
    if (map->count_max == 0) return CR_MAP_NONE;
    const struct cr_map_entry *entry = slot_of(map, cr_load_le(key->bytes, 8));
    return entry->used ? entry->value : CR_MAP_NONE;
}

void cr_map_prefetch(const struct cr_map *map, const struct cr_hash *key)
{
    if (map->count_max > 0)
        __builtin_prefetch(&map->entries[cr_load_le(key->bytes, 8) & (map->count_max - 1)]);
}

void cr_map_clear(struct cr_map *map)
{
    cr_run_give(map->entries);
    *map = (struct cr_map){0};
}
