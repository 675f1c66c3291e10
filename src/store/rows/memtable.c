/* SPDX-License-Identifier: Apache-2.0 */
#include "store/rows/memtable.h"

#include <stdlib.h>
#include <string.h>

#include "store/rows/run.h"

enum {
    CHUNK_BYTES = 1024 * 1024,
    SLOTS_MIN = 4096,
    AHEAD = 8,             /* rows of each part that a merge prefetches */
    PARTS_MAX = 1024,      /* enough for the rows that come during the longest merge of runs */
    PART_ROWS = 32 * 1024, /* larger parts are not merged: that would take many milliseconds */
};

/* Ordered rows: sorted parts, stored back to back. Each new row is a part of its own, and the last
 * two are merged while they have about the same size. */
struct ordered {
    const uint8_t **rows;
    const uint8_t **merged; /* scratch for two parts */
    uint32_t count, max;
    uint32_t parts[PARTS_MAX], parts_count; /* rows of each; the newest last */
};

struct cr_memtable {
    struct chunk {
        struct chunk *before;
        uint32_t bytes;
        _Alignas(8) uint8_t data[CHUNK_BYTES];
    } * chunks;
    cr_weigh_row *weigh;   /* NULL: the memtable is ordered */
    const uint8_t **slots; /* rows by the hash of their key; NULL: free */
    uint32_t slots_max, hashed;
    struct ordered ordered;
    uint64_t bytes;
};

struct cr_memtable *cr_memtable_new(cr_weigh_row *weigh)
{
    struct cr_memtable *memory = calloc(1, sizeof *memory);
    if (memory != NULL) memory->weigh = weigh;
    return memory;
}

void cr_memtable_free(struct cr_memtable *memory)
{
    if (memory == NULL) return;
    while (memory->chunks != NULL) {
        struct chunk *chunk = memory->chunks;
        memory->chunks = chunk->before;
        free(chunk);
    }
    free(memory->slots);
    free(memory->ordered.rows);
    free(memory->ordered.merged);
    free(memory);
}

struct cr_batch_record cr_memtable_row(const uint8_t *bytes)
{
    struct cr_batch_record record = {0};
    CR_ASSERT(cr_batch_record_read(bytes, CR_BATCH_RECORD_BYTES_MAX, &record) > 0);
    return record;
}

/* Returns a row's key without validating the row, which would make comparisons too slow. */
static const uint8_t *key_of(const uint8_t *row, uint32_t *key_bytes)
{
    *key_bytes = row[2] | (uint32_t)row[3] << 8;
    return row + CR_BATCH_RECORD_HEADER_BYTES;
}

static uint64_t hash_of(const uint8_t *key, uint32_t key_bytes)
{
    uint64_t sum = key_bytes;
    for (uint32_t at = 0; at < key_bytes; at += 8) {
        const uint32_t left = key_bytes - at;
        sum = (sum ^ cr_load_le(key + at, left < 8 ? left : 8)) * UINT64_C(0x9fb21c651e98df25);
        sum ^= sum >> 32;
    }
    return sum;
}

/* `bytes`: a multiple of 8. */
static void *room_for(struct cr_memtable *memory, uint32_t bytes)
{
    struct chunk *chunk = memory->chunks;
    if (chunk == NULL || CHUNK_BYTES - chunk->bytes < bytes) {
        chunk = malloc(sizeof *chunk);
        if (chunk == NULL) return NULL;
        chunk->before = memory->chunks;
        chunk->bytes = 0;
        memory->chunks = chunk;
    }
    void *room = chunk->data + chunk->bytes;
    chunk->bytes += bytes;
    memory->bytes += bytes;
    return room;
}

static const uint8_t *copy_row(struct cr_memtable *memory, const struct cr_batch_record *row)
{
    uint8_t *copy = room_for(memory, cr_batch_record_bytes(row->key_bytes, row->value_bytes));
    if (copy != NULL) cr_batch_record_write(row, copy);
    return copy;
}

/* ---- by hash ---- */

/* Where the row of this key is, or could be. */
static uint32_t slot_of(const struct cr_memtable *memory, const uint8_t *key, uint32_t key_bytes)
{
    const uint32_t mask = memory->slots_max - 1;
    uint32_t at = (uint32_t)hash_of(key, key_bytes) & mask;
    for (; memory->slots[at] != NULL; at = (at + 1) & mask) {
        uint32_t other_bytes;
        const uint8_t *other = key_of(memory->slots[at], &other_bytes);
        if (other_bytes == key_bytes && memcmp(other, key, key_bytes) == 0) break;
    }
    return at;
}

static bool grow_slots(struct cr_memtable *memory)
{
    struct cr_memtable grown = *memory;
    grown.slots_max = memory->slots_max == 0 ? SLOTS_MIN : 2 * memory->slots_max;
    grown.slots = calloc(grown.slots_max, sizeof *grown.slots);
    if (grown.slots == NULL) return false;
    for (uint32_t i = 0; i < memory->slots_max; i++) {
        if (memory->slots[i] == NULL) continue;
        uint32_t key_bytes;
        const uint8_t *key = key_of(memory->slots[i], &key_bytes);
        grown.slots[slot_of(&grown, key, key_bytes)] = memory->slots[i];
    }
    free(memory->slots);
    memory->slots = grown.slots;
    memory->slots_max = grown.slots_max;
    return true;
}

static bool put_hashed(struct cr_memtable *memory, const struct cr_batch_record *row)
{
    if (2 * (memory->hashed + 1) > memory->slots_max && !grow_slots(memory)) return false;
    const uint32_t slot = slot_of(memory, row->key, row->key_bytes);
    if (memory->slots[slot] != NULL) {
        const struct cr_batch_record old = cr_memtable_row(memory->slots[slot]);
        const enum cr_row_weight weight = memory->weigh(&old);
        if (weight == CR_ROW_FINAL || weight > memory->weigh(row)) return true;
    }
    const uint8_t *copy = copy_row(memory, row);
    if (copy == NULL) return false;
    memory->hashed += memory->slots[slot] == NULL;
    memory->slots[slot] = copy;
    return true;
}

const uint8_t *cr_memtable_find(const struct cr_memtable *memory, const uint8_t *key,
                                uint32_t key_bytes)
{
    CR_ASSERT(memory->weigh != NULL);
    return memory->slots_max == 0 ? NULL : memory->slots[slot_of(memory, key, key_bytes)];
}

/* ---- in order ---- */

static int compare_rows(const uint8_t *a, const uint8_t *b)
{
    uint32_t a_bytes, b_bytes;
    const uint8_t *const a_key = key_of(a, &a_bytes), *const b_key = key_of(b, &b_bytes);
    return cr_row_compare(a_key, a_bytes, b_key, b_bytes);
}

__attribute__((always_inline)) static inline void fetch_key(const uint8_t *row)
{
    __builtin_prefetch(row);
    __builtin_prefetch(row + 64);
}

/* Merges two neighbouring parts into `out`, and returns the number of rows. Of rows with the same
 * key the newer one stays. */
static uint32_t merge_two(const uint8_t *const *rows, uint32_t older, uint32_t newer,
                          const uint8_t **out)
{
    uint32_t i = 0, k = 0, count = 0;
    while (i < older && k < newer) {
        if (i + AHEAD < older) fetch_key(rows[i + AHEAD]);
        if (k + AHEAD < newer) fetch_key(rows[older + k + AHEAD]);
        const int order = compare_rows(rows[i], rows[older + k]);
        out[count++] = order < 0 ? rows[i] : rows[older + k];
        i += order <= 0;
        k += order >= 0;
    }
    for (; i < older; i++)
        out[count++] = rows[i];
    for (; k < newer; k++)
        out[count++] = rows[older + k];
    return count;
}

static void merge_last(struct ordered *ordered)
{
    const uint32_t older = ordered->parts[ordered->parts_count - 2];
    const uint32_t newer = ordered->parts[ordered->parts_count - 1];
    const uint8_t **rows = ordered->rows + ordered->count - older - newer;
    const uint32_t count = merge_two(rows, older, newer, ordered->merged);
    memcpy(rows, ordered->merged, count * sizeof *rows);
    ordered->count -= older + newer - count;
    ordered->parts_count--;
    ordered->parts[ordered->parts_count - 1] = count;
}

/* Each turn merges every part with the next one, so all rows are copied only a few times. */
static void merge_all(struct ordered *ordered)
{
    while (ordered->parts_count > 1) {
        uint32_t from = 0, count = 0, parts = 0;
        for (uint32_t i = 0; i < ordered->parts_count; i += 2) {
            const uint32_t older = ordered->parts[i];
            const uint32_t newer = i + 1 < ordered->parts_count ? ordered->parts[i + 1] : 0;
            const uint32_t merged =
                merge_two(ordered->rows + from, older, newer, ordered->merged + count);
            from += older + newer;
            count += merged;
            ordered->parts[parts++] = merged;
        }
        memcpy(ordered->rows, ordered->merged, count * sizeof *ordered->rows);
        ordered->count = count;
        ordered->parts_count = parts;
    }
}

static bool is_merge_due(const struct ordered *ordered)
{
    const uint32_t count = ordered->parts_count;
    if (count < 2) return false;
    const uint32_t older = ordered->parts[count - 2], newer = ordered->parts[count - 1];
    return count == PARTS_MAX || (older <= newer && older < PART_ROWS);
}

static bool grow_ordered(struct ordered *ordered)
{
    const uint32_t max = ordered->max == 0 ? SLOTS_MIN : 2 * ordered->max;
    const uint8_t **rows = realloc(ordered->rows, max * sizeof *rows);
    if (rows == NULL) return false;
    ordered->rows = rows;
    const uint8_t **merged = realloc(ordered->merged, max * sizeof *merged);
    if (merged == NULL) return false;
    ordered->merged = merged;
    ordered->max = max;
    return true;
}

static bool put_ordered(struct cr_memtable *memory, const struct cr_batch_record *row)
{
    struct ordered *ordered = &memory->ordered;
    if (ordered->count == ordered->max && !grow_ordered(ordered)) return false;
    const uint8_t *copy = copy_row(memory, row);
    if (copy == NULL) return false;
    ordered->rows[ordered->count++] = copy;
    ordered->parts[ordered->parts_count++] = 1;
    while (is_merge_due(ordered))
        merge_last(ordered);
    return true;
}

/* The first row of a part whose key is >= `key`; `count`: none. */
static uint32_t find_in_part(const uint8_t *const *rows, uint32_t count, const uint8_t *key,
                             uint32_t key_bytes)
{
    uint32_t before = 0, behind = count;
    while (before < behind) {
        const uint32_t middle = before + (behind - before) / 2;
        uint32_t row_bytes;
        const uint8_t *row_key = key_of(rows[middle], &row_bytes);
        if (cr_row_compare(row_key, row_bytes, key, key_bytes) < 0)
            before = middle + 1;
        else
            behind = middle;
    }
    return before;
}

const uint8_t *cr_memtable_seek(const struct cr_memtable *memory, const uint8_t *key,
                                uint32_t key_bytes)
{
    const struct ordered *ordered = &memory->ordered;
    const uint8_t *best = NULL;
    uint32_t end = ordered->count;
    for (uint32_t i = ordered->parts_count; i > 0; i--) { /* from the newest on */
        const uint32_t count = ordered->parts[i - 1];
        const uint8_t **rows = ordered->rows + end - count;
        const uint32_t at = find_in_part(rows, count, key, key_bytes);
        if (at < count && (best == NULL || compare_rows(rows[at], best) < 0)) best = rows[at];
        end -= count;
    }
    return best;
}

/* ---- all ---- */

bool cr_memtable_put(struct cr_memtable *memory, const struct cr_batch_record *row)
{
    return memory->weigh != NULL ? put_hashed(memory, row) : put_ordered(memory, row);
}

uint32_t cr_memtable_rows(const struct cr_memtable *memory)
{
    return memory->hashed + memory->ordered.count;
}

uint64_t cr_memtable_bytes(const struct cr_memtable *memory)
{
    return memory->bytes;
}

static int compare_places(const void *a, const void *b)
{
    return compare_rows(*(const uint8_t *const *)a, *(const uint8_t *const *)b);
}

uint32_t cr_memtable_sort(struct cr_memtable *memory, const uint8_t **out)
{
    uint32_t count = 0;
    if (memory->weigh == NULL) {
        struct ordered copy = memory->ordered; /* `memory` is still being searched */
        copy.rows = out;
        memcpy(copy.rows, memory->ordered.rows, copy.count * sizeof *copy.rows);
        merge_all(&copy);
        return copy.count;
    }
    for (uint32_t i = 0; i < memory->slots_max; i++)
        if (memory->slots[i] != NULL) out[count++] = memory->slots[i];
    CR_ASSERT(count == memory->hashed);
    qsort(out, count, sizeof *out, compare_places);
    return count;
}
