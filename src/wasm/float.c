/* SPDX-License-Identifier: Apache-2.0 */
/* float.c: the instructions on floats (§4.3.3, §4.3.4). No other agreed code has floats.
 *
 * IEEE 754 defines the result of each operation that is used here, except for the bits of a NaN. So
 * every NaN that is computed becomes the positive canonical one. The build must not fuse operations
 * (-ffp-contract=off), and sqrt must be an instruction of the processor (-fno-math-errno). */
#include "wasm/machine.h"

#if defined(__FAST_MATH__) || __FINITE_MATH_ONLY__ || __FLT_EVAL_METHOD__ != 0
#error "floats must follow IEEE 754, without excess precision"
#endif

#define SIGN_32 UINT64_C(0x80000000)
#define SIGN_64 UINT64_C(0x8000000000000000)
#define NAN_32  UINT64_C(0x7fc00000)
#define NAN_64  UINT64_C(0x7ff8000000000000)

static float f32(uint64_t slot)
{
    const uint32_t bits = (uint32_t)slot;
    float value;
    memcpy(&value, &bits, sizeof value);
    return value;
}

static double f64(uint64_t slot)
{
    double value;
    memcpy(&value, &slot, sizeof value);
    return value;
}

static uint64_t slot32(float value)
{
    uint32_t bits;
    memcpy(&bits, &value, sizeof bits);
    return __builtin_isnan(value) ? NAN_32 : bits;
}

static uint64_t slot64(double value)
{
    uint64_t bits;
    memcpy(&bits, &value, sizeof bits);
    return __builtin_isnan(value) ? NAN_64 : bits;
}

/* ---- operations that are exact in f64, also for an f32 ---- */

enum direction { UP, DOWN, TO_ZERO, TO_NEAREST };

static double round_to_integer(double value, enum direction direction)
{
    const double magnitude = __builtin_fabs(value);
    if (!(magnitude < 0x1p52)) return value; /* an integer, an infinity or a NaN */
    const int64_t whole = (int64_t)magnitude;
    const double fraction = magnitude - (double)whole;
    bool is_away = false;
    switch (direction) {
    case UP: is_away = fraction > 0 && value > 0; break;
    case DOWN: is_away = fraction > 0 && value < 0; break;
    case TO_ZERO: break;
    case TO_NEAREST: is_away = fraction > 0.5 || (fraction == 0.5 && whole % 2 == 1); break;
    }
    return __builtin_copysign((double)(whole + is_away), value);
}

static uint64_t round32(uint64_t a, enum direction direction)
{
    return slot32((float)round_to_integer((double)f32(a), direction));
}

/* -0 is less than +0. */
static double minimum(double a, double b)
{
    if (__builtin_isunordered(a, b)) return f64(NAN_64);
    return a < b || (a == b && __builtin_signbit(a)) ? a : b;
}

static double maximum(double a, double b)
{
    return -minimum(-a, -b);
}

/* ---- instructions that cannot trap ---- */

static uint64_t compute(uint32_t opcode, uint64_t a, uint64_t b)
{
    switch (opcode) {
    case OP_F32_EQ: return f32(a) == f32(b);
    case OP_F32_NE: return f32(a) != f32(b);
    case OP_F32_LT: return f32(a) < f32(b);
    case OP_F32_GT: return f32(a) > f32(b);
    case OP_F32_LE: return f32(a) <= f32(b);
    case OP_F32_GE: return f32(a) >= f32(b);
    case OP_F32_ABS: return a & ~SIGN_32;
    case OP_F32_NEG: return a ^ SIGN_32;
    case OP_F32_COPYSIGN: return (a & ~SIGN_32) | (b & SIGN_32);
    case OP_F32_CEIL: return round32(a, UP);
    case OP_F32_FLOOR: return round32(a, DOWN);
    case OP_F32_TRUNC: return round32(a, TO_ZERO);
    case OP_F32_NEAREST: return round32(a, TO_NEAREST);
    case OP_F32_SQRT: return slot32(__builtin_sqrtf(f32(a)));
    case OP_F32_ADD: return slot32(f32(a) + f32(b));
    case OP_F32_SUB: return slot32(f32(a) - f32(b));
    case OP_F32_MUL: return slot32(f32(a) * f32(b));
    case OP_F32_DIV: return slot32(f32(a) / f32(b));
    case OP_F32_MIN: return slot32((float)minimum((double)f32(a), (double)f32(b)));
    case OP_F32_MAX: return slot32((float)maximum((double)f32(a), (double)f32(b)));
    case OP_F32_CONVERT_I32_S: return slot32((float)(int32_t)a);
    case OP_F32_CONVERT_I32_U: return slot32((float)(uint32_t)a);
    case OP_F32_CONVERT_I64_S: return slot32((float)(int64_t)a);
    case OP_F32_CONVERT_I64_U: return slot32((float)a);
    case OP_F32_DEMOTE_F64: return slot32((float)f64(a));

    case OP_F64_EQ: return f64(a) == f64(b);
    case OP_F64_NE: return f64(a) != f64(b);
    case OP_F64_LT: return f64(a) < f64(b);
    case OP_F64_GT: return f64(a) > f64(b);
    case OP_F64_LE: return f64(a) <= f64(b);
    case OP_F64_GE: return f64(a) >= f64(b);
    case OP_F64_ABS: return a & ~SIGN_64;
    case OP_F64_NEG: return a ^ SIGN_64;
    case OP_F64_COPYSIGN: return (a & ~SIGN_64) | (b & SIGN_64);
    case OP_F64_CEIL: return slot64(round_to_integer(f64(a), UP));
    case OP_F64_FLOOR: return slot64(round_to_integer(f64(a), DOWN));
    case OP_F64_TRUNC: return slot64(round_to_integer(f64(a), TO_ZERO));
    case OP_F64_NEAREST: return slot64(round_to_integer(f64(a), TO_NEAREST));
    case OP_F64_SQRT: return slot64(__builtin_sqrt(f64(a)));
    case OP_F64_ADD: return slot64(f64(a) + f64(b));
    case OP_F64_SUB: return slot64(f64(a) - f64(b));
    case OP_F64_MUL: return slot64(f64(a) * f64(b));
    case OP_F64_DIV: return slot64(f64(a) / f64(b));
    case OP_F64_MIN: return slot64(minimum(f64(a), f64(b)));
    case OP_F64_MAX: return slot64(maximum(f64(a), f64(b)));
    case OP_F64_CONVERT_I32_S: return slot64((double)(int32_t)a);
    case OP_F64_CONVERT_I32_U: return slot64((double)(uint32_t)a);
    case OP_F64_CONVERT_I64_S: return slot64((double)(int64_t)a);
    case OP_F64_CONVERT_I64_U: return slot64((double)a);
    case OP_F64_PROMOTE_F32: return slot64((double)f32(a));
    default: CR_UNREACHABLE();
    }
}

/* ---- conversions to integers ---- */

/* `form` counts as the opcodes do: f32 signed, f32 unsigned, f64 signed, f64 unsigned. */
static enum cr_wasm_trap truncate_float(uint64_t *slot, uint32_t form, bool is_64, bool saturates)
{
    /* A value fits if it is strictly between `below` and `above`. For i64, `below` is the f64 next
     * to -2^63. */
    static const struct range {
        double below, above;
        uint64_t least, greatest;
    } ranges[2][2] = {
        {{-0x1p31 - 1, 0x1p31, SIGN_32, INT32_MAX}, {-1, 0x1p32, 0, UINT32_MAX}},
        {{-0x1.0000000000001p63, 0x1p63, SIGN_64, INT64_MAX}, {-1, 0x1p64, 0, UINT64_MAX}},
    };
    const bool is_unsigned = form % 2 == 1;
    const struct range *range = &ranges[is_64][is_unsigned];
    const double value = form < 2 ? (double)f32(*slot) : f64(*slot);
    if (__builtin_isnan(value)) {
        if (!saturates) return CR_WASM_INVALID_CONVERSION;
        *slot = 0;
    } else if (value <= range->below || value >= range->above) {
        if (!saturates) return CR_WASM_INTEGER_OVERFLOW;
        *slot = value < 0 ? range->least : range->greatest;
    } else {
        const uint64_t bits = is_unsigned ? (uint64_t)value : (uint64_t)(int64_t)value;
        *slot = is_64 ? bits : (uint32_t)bits;
    }
    return CR_WASM_OK;
}

enum cr_wasm_trap cr_wasm_float(uint32_t opcode, uint64_t *a, uint64_t b)
{
    if (opcode >= OP_I32_TRUNC_F32_S && opcode <= OP_I32_TRUNC_F64_U)
        return truncate_float(a, opcode - OP_I32_TRUNC_F32_S, false, false);
    if (opcode >= OP_I64_TRUNC_F32_S && opcode <= OP_I64_TRUNC_F64_U)
        return truncate_float(a, opcode - OP_I64_TRUNC_F32_S, true, false);
    if (opcode >= OP_I32_TRUNC_SAT_F32_S && opcode <= OP_I32_TRUNC_SAT_F64_U)
        return truncate_float(a, opcode - OP_I32_TRUNC_SAT_F32_S, false, true);
    if (opcode >= OP_I64_TRUNC_SAT_F32_S && opcode <= OP_I64_TRUNC_SAT_F64_U)
        return truncate_float(a, opcode - OP_I64_TRUNC_SAT_F32_S, true, true);
    *a = compute(opcode, *a, b);
    return CR_WASM_OK;
}

bool cr_wasm_self_test(void)
{
    /* Volatile, so that the processor computes them and not the compiler. */
    static const volatile struct {
        uint32_t opcode;
        uint64_t a, b, result;
    } cases[] = {
        /* Ties round to even, once down and once up. */
        {OP_F64_ADD, 0x4340000000000000, 0x3ff0000000000000, 0x4340000000000000},
        {OP_F64_ADD, 0x4340000000000001, 0x3ff0000000000000, 0x4340000000000002},
        {OP_F32_ADD, 0x4b800000, 0x3f800000, 0x4b800000},
        {OP_F32_ADD, 0x4b800001, 0x3f800000, 0x4b800002},
        /* Subnormal results and operands are not flushed to zero. */
        {OP_F64_MUL, 0x0010000000000000, 0x3fe0000000000000, 0x0008000000000000},
        {OP_F32_MUL, 0x00800000, 0x3f000000, 0x00400000},
        {OP_F64_GT, 1, 0, 1},
        {OP_F64_PROMOTE_F32, 1, 0, 0x36a0000000000000},
        /* A result is rounded once. */
        {OP_F64_ADD, 0x3ff0000000000000, 0x3ca0000000000001, 0x3ff0000000000001},
        {OP_F32_CONVERT_I64_U, 0x8000008000000001, 0, 0x5f000001},
        {OP_F64_SQRT, 0x4000000000000000, 0, 0x3ff6a09e667f3bcd},
        {OP_F32_DIV, 0x3f800000, 0x40400000, 0x3eaaaaab},
        /* NaNs, and the sign of zero. */
        {OP_F64_DIV, 0, 0, NAN_64},
        {OP_F32_ADD, 0xffa00001, 0, NAN_32},
        {OP_F64_MIN, 0, SIGN_64, SIGN_64},
    };
    for (size_t i = 0; i < CR_COUNT_OF(cases); i++)
        if (compute(cases[i].opcode, cases[i].a, cases[i].b) != cases[i].result) return false;
    return true;
}
