/* SPDX-License-Identifier: Apache-2.0 */
/* wide.c: the routines that the compiler calls for integers of 128 bits.
 *
 * They are weak, so a contract may define its own. They add, compare and shift by constants in 128
 * bits, for which the compiler needs no routine. */
#include "creto.h"

#define WEAK __attribute__((weak))

typedef unsigned __int128 uint128;
typedef __int128 int128;

static uint64_t low(uint128 a)
{
    return (uint64_t)a;
}

static uint64_t high(uint128 a)
{
    return (uint64_t)(a >> 64);
}

static uint128 join(uint64_t upper, uint64_t lower)
{
    return (uint128)upper << 64 | lower;
}

WEAK uint128 __ashlti3(uint128 a, int bits)
{
    if (bits == 0) return a;
    if (bits >= 64) return join(low(a) << (bits - 64), 0);
    return join(high(a) << bits | low(a) >> (64 - bits), low(a) << bits);
}

WEAK uint128 __lshrti3(uint128 a, int bits)
{
    if (bits == 0) return a;
    if (bits >= 64) return high(a) >> (bits - 64);
    return join(high(a) >> bits, low(a) >> bits | high(a) << (64 - bits));
}

WEAK int128 __ashrti3(int128 a, int bits)
{
    uint128 sign = (uint128)(a >> 127);
    return (int128)(__lshrti3((uint128)a ^ sign, bits) ^ sign);
}

WEAK uint128 __multi3(uint128 a, uint128 b)
{
    uint64_t a0 = (uint32_t)a, a1 = low(a) >> 32, b0 = (uint32_t)b, b1 = low(b) >> 32;
    uint128 middle = (uint128)(a0 * b1) + a1 * b0;
    return join(a1 * b1 + high(a) * low(b) + low(a) * high(b), a0 * b0) + (middle << 32);
}

/* Long division: the bits of the quotient enter `a` as those of the dividend leave it. */
static uint128 divide(uint128 a, uint128 b, uint128 *remainder)
{
    if (b == 0 || (high(a) == 0 && high(b) == 0)) { /* A division by 0 traps here. */
        *remainder = low(a) % low(b);
        return low(a) / low(b);
    }
    uint128 rest = 0;
    for (int i = 0; i < 128; i++) {
        rest = rest << 1 | a >> 127;
        a <<= 1;
        if (rest >= b) {
            rest -= b;
            a |= 1;
        }
    }
    *remainder = rest;
    return a;
}

WEAK uint128 __udivti3(uint128 a, uint128 b)
{
    uint128 remainder;
    return divide(a, b, &remainder);
}

WEAK uint128 __umodti3(uint128 a, uint128 b)
{
    uint128 remainder;
    divide(a, b, &remainder);
    return remainder;
}

static uint128 magnitude(int128 a)
{
    return a < 0 ? -(uint128)a : (uint128)a;
}

WEAK int128 __divti3(int128 a, int128 b)
{
    uint128 quotient = __udivti3(magnitude(a), magnitude(b));
    return (int128)((a < 0) != (b < 0) ? -quotient : quotient);
}

WEAK int128 __modti3(int128 a, int128 b)
{
    uint128 remainder = __umodti3(magnitude(a), magnitude(b));
    return (int128)(a < 0 ? -remainder : remainder);
}

WEAK int128 __muloti4(int128 a, int128 b, int *overflow)
{
    uint128 most = join(INT64_MAX, UINT64_MAX) + ((a < 0) != (b < 0));
    *overflow = a != 0 && magnitude(b) > __udivti3(most, magnitude(a));
    return (int128)__multi3((uint128)a, (uint128)b);
}

uint64_t creto_mul_div(uint64_t a, uint64_t b, uint64_t divisor)
{
    REQUIRE(divisor != 0, "division by 0");
    uint128 quotient = (uint128)a * b / divisor;
    REQUIRE(quotient <= AMOUNT_MAX, "amount too large");
    return low(quotient);
}
