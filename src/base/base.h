/* SPDX-License-Identifier: Apache-2.0 */
/* base.h: definitions that every layer uses: errors, assertions, small macros. No I/O.
 *
 * Three classes of failure are never mixed (CONTRIBUTING.md):
 *   bug    an invariant of ours is broken: CR_ASSERT, always on, the process stops
 *   world  disk full, bad configuration, port taken: enum cr_err, returned and checked
 *   peer   malformed or hostile input: data; a verdict and a counter, never an assertion
 */
#ifndef CR_BASE_BASE_H
#define CR_BASE_BASE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include "base/err.h"
#include "base/limits.h"

/* Always on, also in release builds: a stopped replica is a fault that the protocol tolerates, a
 * wrong one is not. One fact per assertion; none may be reachable from a peer's bytes. */
#define CR_ASSERT(cond)  ((cond) ? (void)0 : cr_assert_failed(#cond, __FILE__, __LINE__))
#define CR_UNREACHABLE() cr_assert_failed("unreachable", __FILE__, __LINE__)
#define CR_IMPLIES(a, b) (!(a) || (b))

/* Supplied by the program: the node logs and aborts, the simulator also prints the seed. */
_Noreturn void cr_assert_failed(const char *cond, const char *file, int line);

#define CR_MUST_CHECK     __attribute__((warn_unused_result))
#define CR_COUNT_OF(list) (sizeof(list) / sizeof((list)[0]))

static inline uint64_t cr_min(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

static inline uint64_t cr_max(uint64_t a, uint64_t b)
{
    return a > b ? a : b;
}

static inline uint32_t cr_max32(uint32_t a, uint32_t b)
{
    return a > b ? a : b;
}

__extension__ typedef unsigned __int128 cr_u128; /* products of stakes; never on the wire */

/* A 256-bit digest: BLAKE3 unless a name says otherwise. All zero means "none". */
struct cr_hash {
    uint8_t bytes[CR_HASH_BYTES];
};

static inline bool cr_hash_equal(const struct cr_hash *a, const struct cr_hash *b)
{
    return memcmp(a->bytes, b->bytes, CR_HASH_BYTES) == 0;
}

bool cr_hash_is_zero(const struct cr_hash *hash);
/* Order of the bytes as an unsigned big-endian number: < 0, 0, > 0. Used for every sort that nodes
 * must agree on. */
int cr_hash_compare(const struct cr_hash *a, const struct cr_hash *b);

/* Little-endian loads and stores of untyped bytes. */
static inline uint64_t cr_load_le(const uint8_t *bytes, size_t count)
{
    uint64_t value = 0;
    CR_ASSERT(count <= sizeof value);
#if __BYTE_ORDER__ == __ORDER_LITTLE_ENDIAN__
    if (__builtin_constant_p(count) || count == sizeof value) { /* one instruction, and no loop */
        memcpy(&value, bytes, count);
        return value;
    }
#endif
    for (size_t i = 0; i < count; i++)
        value |= (uint64_t)bytes[i] << (8 * i);
    return value;
}

static inline void cr_store_le(uint8_t *bytes, uint64_t value, size_t count)
{
    CR_ASSERT(count <= sizeof value);
    CR_ASSERT(count == sizeof value || value >> (8 * count) == 0);
#if __BYTE_ORDER__ == __ORDER_LITTLE_ENDIAN__
    memcpy(bytes, &value, count);
#else
    for (size_t i = 0; i < count; i++)
        bytes[i] = (uint8_t)(value >> (8 * i));
#endif
}

/* Lower-case hexadecimal. `text` holds 2 * count + 1 bytes and is zero-terminated.
 * cr_hex_decode wants exactly 2 * count digits of either case and leaves `bytes` alone on failure.
 */
void cr_hex_encode(const uint8_t *bytes, size_t count, char *text);
CR_MUST_CHECK enum cr_err cr_hex_decode(const char *text, size_t text_count, uint8_t *bytes,
                                        size_t count);

#endif
