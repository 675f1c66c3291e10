/* SPDX-License-Identifier: Apache-2.0 */
/* memtable.h: new rows in memory, until they are written to a run. An unordered memtable finds
 * exact keys (a hash table); an ordered one seeks to the next key (sorted arrays). The caller must
 * lock, but any thread may read a memtable that gets no more puts. Internal to store/. */
#ifndef CR_STORE_ROWS_MEMTABLE_H
#define CR_STORE_ROWS_MEMTABLE_H

#include "store/batch.h"

/* Of several rows with the same key the heaviest wins, and of equally heavy ones the newest. */
enum cr_row_weight {
    CR_ROW_PLAIN = 0, /* all rows with this key are plain */
    CR_ROW_WEAK,
    CR_ROW_PLACEHOLDER, /* stands for a final row that may be missing */
    CR_ROW_FINAL,       /* all final rows with this key are equal */
};
typedef enum cr_row_weight cr_weigh_row(const struct cr_batch_record *row);

struct cr_memtable;

/* Without `weigh` the memtable is ordered and all rows are plain. NULL: out of memory. */
struct cr_memtable *cr_memtable_new(cr_weigh_row *weigh);
/* `heir` gets its memory for rows, whose pages would have to be cleared again. NULL is allowed for
 * both. */
void cr_memtable_free(struct cr_memtable *memory, struct cr_memtable *heir);

/* Copies the row, unless one with the same key is final or heavier. False: out of memory. */
CR_MUST_CHECK bool cr_memtable_put(struct cr_memtable *memory, const struct cr_batch_record *row);
/* Returns the key's record (batch.h), or NULL. Unordered memtables only. */
const uint8_t *cr_memtable_find(const struct cr_memtable *memory, const uint8_t *key,
                                uint32_t key_bytes);
/* Returns the first row whose key is >= `key`, or NULL. Ordered memtables only. */
const uint8_t *cr_memtable_seek(const struct cr_memtable *memory, const uint8_t *key,
                                uint32_t key_bytes);

/* The rows that an unordered memtable has at one moment. */
struct cr_memtable_mark {
    const void *chunk;
    uint32_t bytes;
};
struct cr_memtable_mark cr_memtable_mark(const struct cr_memtable *memory);
/* Like cr_memtable_seek, but it reads all rows of the mark, also overridden ones. It needs no lock,
 * because rows never move or change. */
const uint8_t *cr_memtable_scan(struct cr_memtable_mark mark, const uint8_t *key,
                                uint32_t key_bytes);

/* An upper bound on the number of rows. */
uint32_t cr_memtable_rows(const struct cr_memtable *memory);
uint64_t cr_memtable_bytes(const struct cr_memtable *memory); /* of all rows that were put */
/* All rows, ascending by key: `out` has room for cr_memtable_rows. Returns how many. One thread
 * only, after the last put. */
uint32_t cr_memtable_sort(struct cr_memtable *memory, const uint8_t **out);

/* The record at a place that a memtable has returned. */
struct cr_batch_record cr_memtable_row(const uint8_t *bytes);

#endif
