/* SPDX-License-Identifier: Apache-2.0 */
/* hash_bench.c: BLAKE3 of 1,000 records of 512 bytes, by each kernel of the library that this
 * processor has, and as a node calls it. All are measured in turn; a line is its median trial. */
#include <stdio.h>

#include "base/histogram.h"
#include "crypto/hash.h"
#include "os/clock.h"

enum { RECORDS = 1000, RECORD_BYTES = 512, TRIALS = 200 };
enum { CHUNK_START = 1, CHUNK_END = 2, ROOT = 8 };

/* Internal functions of the library. They are NULL where it does not have or show them. */
typedef void kernel_fn(const uint8_t *const *inputs, size_t count, size_t blocks,
                       const uint32_t key[8], uint64_t counter, bool increment_counter,
                       uint8_t flags, uint8_t flags_start, uint8_t flags_end, uint8_t *out);
__attribute__((weak)) kernel_fn blake3_hash_many_portable, blake3_hash_many_sse41,
    blake3_hash_many_neon, blake3_hash_many_avx2, blake3_hash_many_avx512;

static struct line {
    const char *name;
    uint32_t lanes;
    kernel_fn *kernel;
} const lines[] = {{"scalar", 1, blake3_hash_many_portable},
                   {"sse41", 4, blake3_hash_many_sse41},
                   {"neon", 4, blake3_hash_many_neon},
                   {"avx2", 8, blake3_hash_many_avx2},
                   {"avx512", 16, blake3_hash_many_avx512}};

static void print(const char *name, const struct cr_histogram *ns)
{
    if (ns->max == 0) return;
    printf("{\"bench\": \"hash_records\", \"backend\": \"%s\", \"bytes_per_second\": %.0f}\n", name,
           1e9 * RECORDS * RECORD_BYTES / (double)cr_histogram_quantile(ns, 50000));
}

int main(void)
{
    static uint8_t records[RECORDS][RECORD_BYTES];
    static const uint8_t *views[RECORDS];
    static struct cr_hash_input inputs[RECORDS];
    static struct cr_hash right[RECORDS], out[RECORDS];
    static struct cr_histogram node_ns, ns[CR_COUNT_OF(lines)];
    struct cr_hasher empty;
    cr_hasher_init(&empty);
    for (uint32_t i = 0; i < RECORDS; i++) {
        views[i] = memset(records[i], (uint8_t)i, RECORD_BYTES);
        inputs[i] = (struct cr_hash_input){records[i], RECORD_BYTES};
    }
    for (uint32_t trial = 0; trial < TRIALS; trial++) {
        uint64_t begin_ns = cr_now_ns();
        cr_hash_many(inputs, RECORDS, right);
        cr_histogram_add(&node_ns, cr_now_ns() - begin_ns);
        for (size_t i = 0; i < CR_COUNT_OF(lines); i++) {
            if (!lines[i].kernel || lines[i].lanes > cr_hash_lanes()) continue;
            begin_ns = cr_now_ns();
            lines[i].kernel(views, RECORDS, RECORD_BYTES / BLAKE3_BLOCK_LEN, empty.state.key, 0,
                            false, 0, CHUNK_START, CHUNK_END | ROOT, (uint8_t *)out);
            cr_histogram_add(&ns[i], cr_now_ns() - begin_ns);
            CR_ASSERT(memcmp(out, right, sizeof out) == 0);
        }
    }
    for (size_t i = 0; i < CR_COUNT_OF(lines); i++)
        print(lines[i].name, &ns[i]);
    print("node", &node_ns);
    return 0;
}
