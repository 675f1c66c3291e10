/* SPDX-License-Identifier: Apache-2.0 */
/* integer.h: the integer instructions (§4.3.2, §4.3.4), on the bits of slots.
 *
 * gcc and clang define what C leaves open here: a conversion to a signed type wraps, and >> of a
 * negative number keeps its sign. */
#ifndef CR_WASM_INTEGER_H
#define CR_WASM_INTEGER_H

#include "wasm/module.h"

/* X(name, result) of the operand `a`. A result of 32 bits must be unsigned. */
#define UNARY_INSTRUCTIONS(X)                                      \
    X(I32_EQZ, a == 0)                                             \
    X(I32_CLZ, a == 0 ? 32 : (uint32_t)__builtin_clz((uint32_t)a)) \
    X(I32_CTZ, a == 0 ? 32 : (uint32_t)__builtin_ctz((uint32_t)a)) \
    X(I32_POPCNT, (uint32_t)__builtin_popcount((uint32_t)a))       \
    X(I32_WRAP_I64, (uint32_t)a)                                   \
    X(I32_EXTEND8_S, (uint64_t)(int8_t)a &UINT32_MAX)              \
    X(I32_EXTEND16_S, (uint64_t)(int16_t)a &UINT32_MAX)            \
    X(I64_EQZ, a == 0)                                             \
    X(I64_CLZ, a == 0 ? 64 : (uint32_t)__builtin_clzll(a))         \
    X(I64_CTZ, a == 0 ? 64 : (uint32_t)__builtin_ctzll(a))         \
    X(I64_POPCNT, (uint32_t)__builtin_popcountll(a))               \
    X(I64_EXTEND_I32_S, (uint64_t)(int32_t)a)                      \
    X(I64_EXTEND8_S, (uint64_t)(int8_t)a)                          \
    X(I64_EXTEND16_S, (uint64_t)(int16_t)a)                        \
    X(I64_EXTEND32_S, (uint64_t)(int32_t)a)

/* The same, of the operands `a` and `b`. */
#define BINARY_INSTRUCTIONS(X)                                      \
    X(I32_EQ, a == b)                                               \
    X(I32_NE, a != b)                                               \
    X(I32_LT_S, (int32_t)a < (int32_t)b)                            \
    X(I32_LT_U, a < b)                                              \
    X(I32_GT_S, (int32_t)a > (int32_t)b)                            \
    X(I32_GT_U, a > b)                                              \
    X(I32_LE_S, (int32_t)a <= (int32_t)b)                           \
    X(I32_LE_U, a <= b)                                             \
    X(I32_GE_S, (int32_t)a >= (int32_t)b)                           \
    X(I32_GE_U, a >= b)                                             \
    X(I32_ADD, (uint32_t)(a + b))                                   \
    X(I32_SUB, (uint32_t)(a - b))                                   \
    X(I32_MUL, (uint32_t)(a * b))                                   \
    X(I32_AND, (a & b))                                             \
    X(I32_OR, a | b)                                                \
    X(I32_XOR, a ^ b)                                               \
    X(I32_SHL, (uint32_t)a << (b & 31))                             \
    X(I32_SHR_S, (uint32_t)((int32_t)a >> (b & 31)))                \
    X(I32_SHR_U, (uint32_t)a >> (b & 31))                           \
    X(I32_ROTL, (uint32_t)a << (b & 31) | (uint32_t)a >> (-b & 31)) \
    X(I32_ROTR, (uint32_t)a >> (b & 31) | (uint32_t)a << (-b & 31)) \
    X(I64_EQ, a == b)                                               \
    X(I64_NE, a != b)                                               \
    X(I64_LT_S, (int64_t)a < (int64_t)b)                            \
    X(I64_LT_U, a < b)                                              \
    X(I64_GT_S, (int64_t)a > (int64_t)b)                            \
    X(I64_GT_U, a > b)                                              \
    X(I64_LE_S, (int64_t)a <= (int64_t)b)                           \
    X(I64_LE_U, a <= b)                                             \
    X(I64_GE_S, (int64_t)a >= (int64_t)b)                           \
    X(I64_GE_U, a >= b)                                             \
    X(I64_ADD, a + b)                                               \
    X(I64_SUB, a - b)                                               \
    X(I64_MUL, (a * b))                                             \
    X(I64_AND, (a & b))                                             \
    X(I64_OR, a | b)                                                \
    X(I64_XOR, a ^ b)                                               \
    X(I64_SHL, a << (b & 63))                                       \
    X(I64_SHR_S, (uint64_t)((int64_t)a >> (b & 63)))                \
    X(I64_SHR_U, a >> (b & 63))                                     \
    X(I64_ROTL, a << (b & 63) | a >> (-b & 63))                     \
    X(I64_ROTR, a >> (b & 63) | a << (-b & 63))

/* X(name, overflows, result), where `b` is not 0. The least number divided by -1 overflows. Its
 * remainder is 0 in WebAssembly, but undefined in C. */
#define DIVISION_INSTRUCTIONS(X)                                                                  \
    X(I32_DIV_S, (int32_t)a == INT32_MIN && b == UINT32_MAX, (uint32_t)((int32_t)a / (int32_t)b)) \
    X(I32_DIV_U, false, (uint32_t)a / (uint32_t)b)                                                \
    X(I32_REM_S, false, b == UINT32_MAX ? 0 : (uint32_t)((int32_t)a % (int32_t)b))                \
    X(I32_REM_U, false, (uint32_t)a % (uint32_t)b)                                                \
    X(I64_DIV_S, (int64_t)a == INT64_MIN && b == UINT64_MAX, (uint64_t)((int64_t)a / (int64_t)b)) \
    X(I64_DIV_U, false, a / b)                                                                    \
    X(I64_REM_S, false, b == UINT64_MAX ? 0 : (uint64_t)((int64_t)a % (int64_t)b))                \
    X(I64_REM_U, false, a % b)

#endif
