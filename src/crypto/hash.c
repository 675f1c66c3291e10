/* SPDX-License-Identifier: Apache-2.0 */
#include "crypto/hash.h"

#include "crypto/hash_tails.h"

_Static_assert(BLAKE3_OUT_LEN == CR_HASH_BYTES, "one digest type");

void cr_hasher_init(struct cr_hasher *hasher)
{
    blake3_hasher_init(&hasher->state);
}

void cr_hasher_copy(struct cr_hasher *hasher, const struct cr_hasher *from)
{
    enum { STACK_AT = offsetof(blake3_hasher, cv_stack) };
    _Static_assert(sizeof from->state - STACK_AT - sizeof from->state.cv_stack < 8, "it is last");
    if (from->state.cv_stack_len == 0)
        memcpy(hasher, from, STACK_AT);
    else
        *hasher = *from;
}

void cr_hasher_add(struct cr_hasher *hasher, const void *bytes, size_t count)
{
    if (count > 0) blake3_hasher_update(&hasher->state, bytes, count);
}

void cr_hasher_add_le(struct cr_hasher *hasher, uint64_t value, size_t count)
{
    CR_ASSERT(count >= 1);
    uint8_t bytes[8];
    cr_store_le(bytes, value, count);
    blake3_hasher_update(&hasher->state, bytes, count);
}

static struct cr_hash end_long(const struct cr_hasher *hasher)
{
    struct cr_hash hash;
    blake3_hasher_finalize(&hasher->state, hash.bytes, sizeof hash.bytes);
    return hash;
}

/* Uses the library's general hasher, whose state is 2 KB. */
static struct cr_hash hash_long(const void *bytes, size_t count)
{
    struct cr_hasher hasher __attribute__((uninitialized)); /* initialized below */
    cr_hasher_init(&hasher);
    cr_hasher_add(&hasher, bytes, count);
    return end_long(&hasher);
}

struct cr_hash cr_hash_keyed(const uint8_t key[CR_HASH_BYTES], const void *bytes, size_t count)
{
    struct cr_hasher hasher __attribute__((uninitialized));
    blake3_hasher_init_keyed(&hasher.state, key);
    cr_hasher_add(&hasher, bytes, count);
    return cr_hasher_end(&hasher);
}

#ifdef CR_BLAKE3_LANES

/* Internal functions of the library (blake3_impl.h) that dispatch to a kernel. The build checks
 * that they can be linked, and a test compares their results with the public interface. */
void blake3_hash_many(const uint8_t *const *inputs, size_t num_inputs, size_t blocks,
                      const uint32_t key[8], uint64_t counter, bool increment_counter,
                      uint8_t flags, uint8_t flags_start, uint8_t flags_end, uint8_t *out);
void blake3_compress_in_place(uint32_t cv[8], const uint8_t block[BLAKE3_BLOCK_LEN],
                              uint8_t block_len, uint64_t counter, uint8_t flags);
size_t blake3_simd_degree(void);

/* Flags of the BLAKE3 paper, table 3. */
enum { CHUNK_START = 1, CHUNK_END = 2, PARENT = 4, ROOT = 8, KEYED_HASH = 16 };

enum { WINDOW = 64 }; /* inputs grouped at a time: four times the lanes of the widest kernel */

enum {
    CHUNKS_MAX = 3, /* of an input in lanes; the library spreads a longer one over them itself */
    LANES_MIN = 3,  /* fewer blocks are faster one by one */
};
_Static_assert(__BYTE_ORDER__ == __ORDER_LITTLE_ENDIAN__, "words are copied as bytes");

/* Hashes a single chunk block by block. Most inputs have one or two blocks, and for those this
 * takes half the time of the library's hasher. */
static struct cr_hash hash_chunk(const uint8_t *bytes, size_t count)
{
    struct cr_hash hash;
    uint32_t cv[8];
    uint8_t flags = CHUNK_START;
    memcpy(cv, cr_hash_iv, sizeof cv);
    for (; count > BLAKE3_BLOCK_LEN; count -= BLAKE3_BLOCK_LEN, bytes += BLAKE3_BLOCK_LEN) {
        blake3_compress_in_place(cv, bytes, BLAKE3_BLOCK_LEN, 0, flags);
        flags = 0;
    }
    uint8_t last[BLAKE3_BLOCK_LEN] = {0};
    if (count > 0) memcpy(last, bytes, count);
    blake3_compress_in_place(cv, last, (uint8_t)count, 0, flags | CHUNK_END | ROOT);
    for (uint32_t i = 0; i < 8; i++)
        cr_store_le(hash.bytes + 4 * (size_t)i, cv[i], 4);
    return hash;
}

struct cr_hash cr_hash_of(const void *bytes, size_t count)
{
    return count <= BLAKE3_CHUNK_LEN ? hash_chunk(bytes, count) : hash_long(bytes, count);
}

/* Within the first chunk only its last block is left, which the library has padded with zeros. */
struct cr_hash cr_hasher_end(const struct cr_hasher *hasher)
{
    const blake3_chunk_state *chunk = &hasher->state.chunk;
    const uint8_t start = chunk->blocks_compressed == 0 ? CHUNK_START : 0;
    struct cr_hash hash;
    uint32_t cv[8];
    if (hasher->state.cv_stack_len > 0) return end_long(hasher);
    memcpy(cv, chunk->cv, sizeof cv);
    blake3_compress_in_place(cv, chunk->buf, chunk->buf_len, 0,
                             (uint8_t)(chunk->flags | start | CHUNK_END | ROOT));
    for (uint32_t i = 0; i < 8; i++)
        cr_store_le(hash.bytes + 4 * (size_t)i, cv[i], 4);
    return hash;
}

/* ---- many inputs, one in each lane ---- */

/* Partial last blocks that wait for more of their kind. */
struct tails {
    uint32_t count;
    struct cr_hash_tail lanes[CR_HASH_TAILS];
    struct cr_hash *out[CR_HASH_TAILS];
};

static void compress_tails(struct tails *tails)
{
#ifdef __x86_64__
    if (tails->count >= LANES_MIN && blake3_simd_degree() >= CR_HASH_TAILS) { /* AVX2 or more */
        cr_hash_tails_avx2(tails->lanes);
        return;
    }
#endif
    for (struct cr_hash_tail *tail = tails->lanes; tail < tails->lanes + tails->count; tail++) {
        blake3_compress_in_place(tail->cv, (const uint8_t *)tail->block, (uint8_t)tail->bytes,
                                 tail->counter, (uint8_t)tail->flags);
    }
}

static void flush_tails(struct tails *tails)
{
    compress_tails(tails);
    for (uint32_t i = 0; i < tails->count; i++)
        memcpy(tails->out[i], tails->lanes[i].cv, CR_HASH_BYTES);
    tails->count = 0;
}

/* What the lanes of one call of the library have in common. */
struct shape {
    uint8_t blocks; /* whole ones */
    uint8_t counter;
    uint8_t first_flags, last_flags;
};

/* A chunk or a parent in the tree of an input. */
struct node {
    const uint8_t *bytes;
    struct cr_hash *out;
    struct shape shape;
    uint8_t tail_bytes;
    uint8_t tail_flags; /* 0: it has no partial block */
};

static struct node chunk_of(const struct cr_hash_input *input, size_t number, struct cr_hash *out)
{
    const size_t at = number * BLAKE3_CHUNK_LEN,
                 count = cr_min(input->count - at, BLAKE3_CHUNK_LEN);
    const uint8_t end = count == input->count ? CHUNK_END | ROOT : CHUNK_END;
    struct node node = {
        .bytes = input->bytes + at,
        .out = out,
        .shape = {(uint8_t)(count / BLAKE3_BLOCK_LEN), (uint8_t)number, CHUNK_START, 0},
        .tail_bytes = (uint8_t)(count % BLAKE3_BLOCK_LEN)};
    if (node.tail_bytes == 0)
        node.shape.last_flags = end;
    else
        node.tail_flags = (uint8_t)(node.shape.blocks == 0 ? end | CHUNK_START : end);
    return node;
}

static struct node parent_of(const struct cr_hash children[2], uint8_t flags, struct cr_hash *out)
{
    return (struct node){.bytes = (const uint8_t *)children,
                         .out = out,
                         .shape = {.blocks = 1, .last_flags = flags}};
}

/* `cv` is the chaining value after the whole blocks. */
static void end_node(struct tails *tails, const struct node *node, const void *cv)
{
    struct cr_hash_tail *tail = &tails->lanes[tails->count];
    if (node->tail_flags == 0) {
        memcpy(node->out, cv, CR_HASH_BYTES);
        return;
    }
    memcpy(tail->cv, cv, sizeof tail->cv);
    memset(tail->block, 0, sizeof tail->block);
    memmove(tail->block, node->bytes + (size_t)node->shape.blocks * BLAKE3_BLOCK_LEN,
            node->tail_bytes);
    tail->counter = node->shape.counter;
    tail->bytes = node->tail_bytes;
    tail->flags = node->tail_flags;
    tails->out[tails->count++] = node->out;
    if (tails->count == CR_HASH_TAILS) flush_tails(tails);
}

/* Hashes the nodes that have the shape of the first one, and removes them. Returns how many are
 * left. */
static uint32_t hash_alike(struct tails *tails, struct node *nodes, uint32_t count)
{
    struct node alike[WINDOW] __attribute__((uninitialized)); /* an input has one of each shape */
    const uint8_t *views[WINDOW] __attribute__((uninitialized));
    uint8_t cvs[WINDOW][CR_HASH_BYTES] __attribute__((uninitialized));
    const struct shape shape = nodes[0].shape;
    uint32_t taken = 0, left = 0;
    views[0] = NULL; /* at least one node matches, which gcc -O1 does not see */
    for (uint32_t i = 0; i < count; i++) {
        if (memcmp(&nodes[i].shape, &shape, sizeof shape) == 0) {
            views[taken] = nodes[i].bytes;
            alike[taken++] = nodes[i];
        } else {
            nodes[left++] = nodes[i];
        }
    }
    /* The library would hash 7 as 4, 2 and 1, one after the other. 8 take half of that time. */
    uint32_t lanes = taken;
    while (lanes % 8 == 3 || lanes % 8 > 4)
        views[lanes++] = views[0];
    if (shape.blocks > 0) {
        blake3_hash_many(views, lanes, shape.blocks, cr_hash_iv, shape.counter, false, 0,
                         shape.first_flags, shape.last_flags, cvs[0]);
    }
    for (uint32_t i = 0; i < taken; i++)
        end_node(tails, &alike[i], shape.blocks > 0 ? (const void *)cvs[i] : cr_hash_iv);
    return left;
}

static void hash_nodes(struct tails *tails, struct node *nodes, uint32_t count)
{
    while (count > 0)
        count = hash_alike(tails, nodes, count);
    flush_tails(tails);
}

static void hash_window(const struct cr_hash_input *inputs, uint32_t count, struct cr_hash *out)
{
    struct node chunks[CHUNKS_MAX * WINDOW] __attribute__((uninitialized));
    struct node parents[WINDOW] __attribute__((uninitialized));
    struct node roots[WINDOW] __attribute__((uninitialized));
    struct cr_hash cvs[WINDOW][CHUNKS_MAX] __attribute__((uninitialized));
    struct tails tails = {0};
    uint32_t chunks_count = 0, parents_count = 0, roots_count = 0;
    for (uint32_t i = 0; i < count; i++) {
        const size_t own = (inputs[i].count + BLAKE3_CHUNK_LEN - 1) / BLAKE3_CHUNK_LEN;
        if (own == 0 || own > CHUNKS_MAX) {
            out[i] = cr_hash_of(inputs[i].bytes, inputs[i].count);
            continue;
        }
        for (size_t j = 0; j < own; j++)
            chunks[chunks_count++] = chunk_of(&inputs[i], j, own == 1 ? &out[i] : &cvs[i][j]);
        /* Of three chunks, the parent of the first two takes the place of the second. */
        if (own == 3) parents[parents_count++] = parent_of(cvs[i], PARENT, &cvs[i][1]);
        if (own > 1) roots[roots_count++] = parent_of(&cvs[i][own - 2], PARENT | ROOT, &out[i]);
    }
    hash_nodes(&tails, chunks, chunks_count);
    hash_nodes(&tails, parents, parents_count);
    hash_nodes(&tails, roots, roots_count);
}

void cr_hash_many(const struct cr_hash_input *inputs, uint32_t count, struct cr_hash *out)
{
    if (count == 1) {
        *out = cr_hash_of(inputs->bytes, inputs->count);
        return;
    }
    for (uint32_t at = 0; at < count; at += WINDOW)
        hash_window(inputs + at, count - at < WINDOW ? count - at : WINDOW, out + at);
}

void cr_hash_blocks(const struct cr_hash *key, const uint8_t *const *blocks, uint32_t count,
                    struct cr_hash *out)
{
    uint32_t words[8];
    for (size_t i = 0; i < 8; i++)
        words[i] = (uint32_t)cr_load_le(key->bytes + 4 * i, 4);
    blake3_hash_many(blocks, count, 1, words, 0, false, KEYED_HASH, CHUNK_START, CHUNK_END | ROOT,
                     out->bytes);
}

uint32_t cr_hash_lanes(void)
{
    return (uint32_t)blake3_simd_degree();
}

#else

struct cr_hash cr_hasher_end(const struct cr_hasher *hasher)
{
    return end_long(hasher);
}

struct cr_hash cr_hash_of(const void *bytes, size_t count)
{
    return hash_long(bytes, count);
}

void cr_hash_many(const struct cr_hash_input *inputs, uint32_t count, struct cr_hash *out)
{
    for (uint32_t i = 0; i < count; i++)
        out[i] = cr_hash_of(inputs[i].bytes, inputs[i].count);
}

void cr_hash_blocks(const struct cr_hash *key, const uint8_t *const *blocks, uint32_t count,
                    struct cr_hash *out)
{
    for (uint32_t i = 0; i < count; i++) {
        struct cr_hasher hasher;
        blake3_hasher_init_keyed(&hasher.state, key->bytes);
        cr_hasher_add(&hasher, blocks[i], BLAKE3_BLOCK_LEN);
        out[i] = cr_hasher_end(&hasher);
    }
}

uint32_t cr_hash_lanes(void)
{
    return 1;
}

#endif

/* The library does not report its kernel, so this repeats its choice (blake3_dispatch.c). */
const char *cr_hash_kernel(void)
{
#if defined(__x86_64__)
    if (__builtin_cpu_supports("avx512f") && __builtin_cpu_supports("avx512vl")) return "avx512";
    if (__builtin_cpu_supports("avx2")) return "avx2";
    return __builtin_cpu_supports("sse4.1") ? "sse4.1" : "sse2";
#elif defined(__aarch64__)
    return "neon";
#else
    return "portable";
#endif
}
