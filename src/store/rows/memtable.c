/* SPDX-License-Identifier: Apache-2.0 */
#include "store/rows/memtable.h"

#include <stdlib.h>
#include <string.h>

#include "store/rows/run.h"

enum {
    CHUNK_BYTES = 1024 * 1024,
    SLOTS_MIN = 4096,
    AHEAD = 8,  /* rows of each part that a merge prefetches */
    STREAK = 4, /* rows of one part in a row, after which a merge searches for the end of them */
    TABLES = 7, /* by the first byte of the key; the last one has all higher ones */
    PARTS_MAX = 1024,      /* enough for the rows that come during the longest merge of runs */
    PART_ROWS = 32 * 1024, /* larger parts are not merged: that would take many milliseconds */
};

/* Ordered rows of one table: sorted parts, stored back to back. A new row prolongs the last part if
 * it can, and the last two are merged while they have about the same size. Keys often come in
 * ascending stretches, and then few of them are compared. */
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
    } * chunks, *spare;
    cr_weigh_row *weigh;   /* NULL: the memtable is ordered */
    const uint8_t **slots; /* rows by the hash of their key */
    uint32_t *hashes;      /* of their keys, so that a search touches no other row; 0: free */
    uint32_t slots_max, hashed;
    struct ordered tables[TABLES];
    uint64_t bytes;
};

struct cr_memtable *cr_memtable_new(cr_weigh_row *weigh)
{
    struct cr_memtable *memory = calloc(1, sizeof *memory);
    if (memory != NULL) memory->weigh = weigh;
    return memory;
}

static void free_chunks(struct chunk *chunk)
{
    while (chunk != NULL) {
        struct chunk *before = chunk->before;
        free(chunk);
        chunk = before;
    }
}

void cr_memtable_free(struct cr_memtable *memory, struct cr_memtable *heir)
{
    if (memory == NULL) return;
    free_chunks(memory->spare);
    if (heir != NULL && heir->spare == NULL)
        heir->spare = memory->chunks;
    else
        free_chunks(memory->chunks);
    free(memory->slots);
    free(memory->hashes);
    for (uint32_t i = 0; i < TABLES; i++) {
        free(memory->tables[i].rows);
        free(memory->tables[i].merged);
    }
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

/* Never 0. */
static uint32_t hash_of(const uint8_t *key, uint32_t key_bytes)
{
    uint64_t sum = key_bytes;
    for (uint32_t at = 0; at < key_bytes; at += 8) {
        const uint32_t left = key_bytes - at;
        sum = (sum ^ cr_load_le(key + at, left < 8 ? left : 8)) * UINT64_C(0x9fb21c651e98df25);
        sum ^= sum >> 32;
    }
    return (uint32_t)sum | UINT32_C(1) << 31;
}

/* `bytes`: a multiple of 8. */
static void *room_for(struct cr_memtable *memory, uint32_t bytes)
{
    struct chunk *chunk = memory->chunks;
    if (chunk == NULL || CHUNK_BYTES - chunk->bytes < bytes) {
        chunk = memory->spare != NULL ? memory->spare : malloc(sizeof *chunk);
        if (chunk == NULL) return NULL;
        if (chunk == memory->spare) memory->spare = chunk->before;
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
static uint32_t slot_of(const struct cr_memtable *memory, const uint8_t *key, uint32_t key_bytes,
                        uint32_t hash)
{
    const uint32_t mask = memory->slots_max - 1;
    uint32_t at = hash & mask;
    for (; memory->hashes[at] != 0; at = (at + 1) & mask) {
        uint32_t other_bytes;
        if (memory->hashes[at] != hash) continue;
        const uint8_t *other = key_of(memory->slots[at], &other_bytes);
        if (other_bytes == key_bytes && memcmp(other, key, key_bytes) == 0) break;
    }
    return at;
}

static bool grow_slots(struct cr_memtable *memory)
{
    const uint32_t max = memory->slots_max == 0 ? SLOTS_MIN : 2 * memory->slots_max;
    const uint8_t **slots = malloc(max * sizeof *slots);
    uint32_t *hashes = calloc(max, sizeof *hashes);
    if (slots == NULL || hashes == NULL) {
        free(slots);
        free(hashes);
        return false;
    }
    for (uint32_t i = 0; i < memory->slots_max; i++) {
        if (memory->hashes[i] == 0) continue;
        uint32_t at = memory->hashes[i] & (max - 1);
        while (hashes[at] != 0)
            at = (at + 1) & (max - 1);
        hashes[at] = memory->hashes[i];
        slots[at] = memory->slots[i];
    }
    free(memory->slots);
    free(memory->hashes);
    memory->slots = slots;
    memory->hashes = hashes;
    memory->slots_max = max;
    return true;
}

static bool put_hashed(struct cr_memtable *memory, const struct cr_batch_record *row)
{
    if (2 * (memory->hashed + 1) > memory->slots_max && !grow_slots(memory)) return false;
    const uint32_t hash = hash_of(row->key, row->key_bytes);
    const uint32_t slot = slot_of(memory, row->key, row->key_bytes, hash);
    if (memory->hashes[slot] != 0) {
        const struct cr_batch_record old = cr_memtable_row(memory->slots[slot]);
        const enum cr_row_weight weight = memory->weigh(&old);
        if (weight == CR_ROW_FINAL || weight > memory->weigh(row)) return true;
    }
    const uint8_t *copy = copy_row(memory, row);
    if (copy == NULL) return false;
    memory->hashed += memory->hashes[slot] == 0;
    memory->hashes[slot] = hash;
    memory->slots[slot] = copy;
    return true;
}

const uint8_t *cr_memtable_find(const struct cr_memtable *memory, const uint8_t *key,
                                uint32_t key_bytes)
{
    CR_ASSERT(memory->weigh != NULL);
    if (memory->slots_max == 0) return NULL;
    const uint32_t slot = slot_of(memory, key, key_bytes, hash_of(key, key_bytes));
    return memory->hashes[slot] != 0 ? memory->slots[slot] : NULL;
}

/* ---- in order ---- */

static int compare_rows(const uint8_t *a, const uint8_t *b)
{
    uint32_t a_bytes, b_bytes;
    const uint8_t *const a_key = key_of(a, &a_bytes), *const b_key = key_of(b, &b_bytes);
    return cr_row_compare(a_key, a_bytes, b_key, b_bytes);
}

struct cr_memtable_mark cr_memtable_mark(const struct cr_memtable *memory)
{
    return (struct cr_memtable_mark){memory->chunks, memory->chunks ? memory->chunks->bytes : 0};
}

const uint8_t *cr_memtable_scan(struct cr_memtable_mark mark, const uint8_t *key,
                                uint32_t key_bytes)
{
    const uint8_t *first = NULL;
    for (const struct chunk *chunk = mark.chunk; chunk != NULL; chunk = chunk->before) {
        const uint32_t bytes = chunk == mark.chunk ? mark.bytes : chunk->bytes;
        for (uint32_t at = 0; at < bytes;) {
            const uint8_t *place = chunk->data + at;
            const struct cr_batch_record row = cr_memtable_row(place);
            if (cr_row_compare(row.key, row.key_bytes, key, key_bytes) >= 0 &&
                (first == NULL || compare_rows(place, first) < 0))
                first = place;
            at += cr_batch_record_bytes(row.key_bytes, row.value_bytes);
        }
    }
    return first;
}

__attribute__((always_inline)) static inline void fetch_key(const uint8_t *row)
{
    __builtin_prefetch(row);
    __builtin_prefetch(row + 64);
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

/* Copies the rows of a part that are before `limit`, and returns how many. */
static uint32_t copy_before(const uint8_t *const *rows, uint32_t count, const uint8_t *limit,
                            const uint8_t **out)
{
    uint32_t known = 0, step = 2 * STREAK, key_bytes;
    const uint8_t *key = key_of(limit, &key_bytes);
    for (; step <= count - known && compare_rows(rows[known + step - 1], limit) < 0; step *= 2)
        known += step;
    known += find_in_part(rows + known, (uint32_t)cr_min(step, count - known), key, key_bytes);
    memcpy(out, rows, known * sizeof *rows);
    return known;
}

/* Merges two neighbouring parts into `out`, and returns the number of rows. Of rows with the same
 * key the newer one stays. */
static uint32_t merge_two(const uint8_t *const *rows, uint32_t older, uint32_t newer,
                          const uint8_t **out)
{
    uint32_t i = 0, k = 0, count = 0, olders = 0, newers = 0;
    while (i < older && k < newer) {
        if (olders == STREAK) {
            const uint32_t copied = copy_before(rows + i, older - i, rows[older + k], out + count);
            i += copied, count += copied, olders = 0;
            continue;
        }
        if (newers == STREAK) {
            const uint32_t copied = copy_before(rows + older + k, newer - k, rows[i], out + count);
            k += copied, count += copied, newers = 0;
            continue;
        }
        if (i + AHEAD < older) fetch_key(rows[i + AHEAD]);
        if (k + AHEAD < newer) fetch_key(rows[older + k + AHEAD]);
        const int order = compare_rows(rows[i], rows[older + k]);
        out[count++] = order < 0 ? rows[i] : rows[older + k];
        i += order <= 0;
        k += order >= 0;
        olders = order < 0 ? olders + 1 : 0;
        newers = order > 0 ? newers + 1 : 0;
    }
    memcpy(out + count, rows + i, (older - i) * sizeof *rows);
    memcpy(out + count + older - i, rows + older + k, (newer - k) * sizeof *rows);
    return count + older - i + newer - k;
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
    return count == PARTS_MAX || (older < 2 * newer && older < PART_ROWS);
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

static uint32_t table_of(const uint8_t *key, uint32_t key_bytes)
{
    return key_bytes == 0 ? 0 : (uint32_t)cr_min(key[0], TABLES - 1);
}

static bool put_ordered(struct cr_memtable *memory, const struct cr_batch_record *row)
{
    struct ordered *ordered = &memory->tables[table_of(row->key, row->key_bytes)];
    if (ordered->count == ordered->max && !grow_ordered(ordered)) return false;
    const uint8_t *copy = copy_row(memory, row);
    if (copy == NULL) return false;
    if (ordered->count == 0 || compare_rows(ordered->rows[ordered->count - 1], copy) >= 0) {
        while (is_merge_due(ordered))
            merge_last(ordered);
        ordered->parts[ordered->parts_count++] = 0;
    }
    ordered->rows[ordered->count++] = copy;
    ordered->parts[ordered->parts_count - 1]++;
    return true;
}

static const uint8_t *seek_in_table(const struct ordered *ordered, const uint8_t *key,
                                    uint32_t key_bytes)
{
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

const uint8_t *cr_memtable_seek(const struct cr_memtable *memory, const uint8_t *key,
                                uint32_t key_bytes)
{
    const uint8_t *found = NULL;
    for (uint32_t i = table_of(key, key_bytes); found == NULL && i < TABLES; i++)
        found = seek_in_table(&memory->tables[i], key, key_bytes);
    return found;
}

/* ---- all ---- */

bool cr_memtable_put(struct cr_memtable *memory, const struct cr_batch_record *row)
{
    return memory->weigh != NULL ? put_hashed(memory, row) : put_ordered(memory, row);
}

uint32_t cr_memtable_rows(const struct cr_memtable *memory)
{
    uint32_t count = memory->hashed;
    for (uint32_t i = 0; i < TABLES; i++)
        count += memory->tables[i].count;
    return count;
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
        for (uint32_t i = 0; i < TABLES; i++) {
            struct ordered copy = memory->tables[i]; /* `memory` is still being searched */
            if (copy.count == 0) continue;
            copy.rows = memcpy(out + count, copy.rows, copy.count * sizeof *copy.rows);
            merge_all(&copy);
            count += copy.count;
        }
        return count;
    }
    for (uint32_t i = 0; i < memory->slots_max; i++)
        if (memory->hashes[i] != 0) out[count++] = memory->slots[i];
    CR_ASSERT(count == memory->hashed);
    qsort(out, count, sizeof *out, compare_places);
    return count;
}
