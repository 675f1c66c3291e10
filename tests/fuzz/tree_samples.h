/* SPDX-License-Identifier: Apache-2.0 */
/* tree_samples.h: what the fuzz targets of the state tree and their seeds share. */
#ifndef CR_FUZZ_TREE_SAMPLES_H
#define CR_FUZZ_TREE_SAMPLES_H

#include "ledger/testing/tree_disk.h"

/* A place of two bytes gives bytes 0 and 9 of its key, so some keys share their first 64 bits. */
static inline struct cr_hash sample_key(uint64_t place)
{
    return (struct cr_hash){{[0] = (uint8_t)place, [9] = (uint8_t)(place >> 8)}};
}

/* Other places cannot be read. */
static inline struct cr_tree_entry sample_entry(void *context, uint64_t place,
                                                const struct cr_hash *digest)
{
    static struct cr_hash key;
    (void)context, (void)digest;
    key = sample_key(place);
    return (struct cr_tree_entry){place <= UINT16_MAX ? &key : NULL, {key.bytes, 10}};
}

/* An empty tree and disk, until the next call. */
static inline struct cr_tree *sample_tree(void)
{
    static _Alignas(64) uint8_t memory[1 << 20];
    static const struct cr_tree_source source = {NULL, sample_entry, disk_read_page};
    struct cr_arena arena;
    cr_arena_init(&arena, memory, sizeof memory);
    disk_clear();
    return cr_tree_init(&arena, sizeof memory / 4, &source);
}

#endif
