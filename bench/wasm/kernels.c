/* SPDX-License-Identifier: Apache-2.0 */
/* kernels.c: ordinary programs for bench.c. clang compiles this file to WebAssembly once for each
 * KERNEL. Each returns a checksum. */
#include <stdint.h>

enum { COUNT = 4096 };

static uint32_t next_random(uint32_t *state)
{
    *state = *state * 1664525 + 1013904223;
    return *state >> 8;
}

static uint32_t rotate(uint32_t x, uint32_t bits)
{
    return x >> bits | x << (32 - bits);
}

/* The compression function of SHA-256, with other constants. */
uint32_t hash(void)
{
    static uint32_t constants[64], h[8];
    uint32_t state = 1, w[64];
    for (uint32_t i = 0; i < 64; i++)
        w[i] = constants[i] = next_random(&state);
    for (uint32_t block = 0; block < 1000; block++) {
        for (uint32_t i = 16; i < 64; i++)
            w[i] = w[i - 16] + (rotate(w[i - 15], 7) ^ rotate(w[i - 15], 18) ^ w[i - 15] >> 3) +
                   w[i - 7] + (rotate(w[i - 2], 17) ^ rotate(w[i - 2], 19) ^ w[i - 2] >> 10);
        uint32_t a = h[0], b = h[1], c = h[2], d = h[3], e = h[4], f = h[5], g = h[6], k = h[7];
        for (uint32_t i = 0; i < 64; i++) {
            const uint32_t t = k + (rotate(e, 6) ^ rotate(e, 11) ^ rotate(e, 25)) +
                               ((e & f) ^ (~e & g)) + constants[i] + w[i];
            const uint32_t u =
                (rotate(a, 2) ^ rotate(a, 13) ^ rotate(a, 22)) + ((a & b) ^ (a & c) ^ (b & c));
            k = g, g = f, f = e, e = d + t, d = c, c = b, b = a, a = t + u;
        }
        h[0] += a, h[1] += b, h[2] += c, h[3] += d, h[4] += e, h[5] += f, h[6] += g, h[7] += k;
        w[block % 16] = a;
    }
    return h[0];
}

static void quicksort(uint32_t *items, int32_t low, int32_t high)
{
    if (low >= high) return;
    const uint32_t pivot = items[(low + high) / 2];
    int32_t i = low, j = high;
    while (i <= j) {
        while (items[i] < pivot)
            i++;
        while (items[j] > pivot)
            j--;
        if (i > j) break;
        const uint32_t item = items[i];
        items[i++] = items[j];
        items[j--] = item;
    }
    quicksort(items, low, j);
    quicksort(items, i, high);
}

uint32_t sort(void)
{
    static uint32_t items[COUNT];
    uint32_t state = 1, sum = 0;
    for (uint32_t round = 0; round < 5; round++) {
        for (uint32_t i = 0; i < COUNT; i++)
            items[i] = next_random(&state);
        quicksort(items, 0, COUNT - 1);
        sum += items[COUNT / 3];
    }
    return sum;
}

/* Writes a random JSON value. It has less than 32 KiB at depth 4. */
static char *write_value(char *at, uint32_t *state, uint32_t depth)
{
    const uint32_t kind = depth == 4 ? 2 : next_random(state) % (depth == 0 ? 2 : 4);
    if (kind == 1) *at++ = '"';
    if (kind >= 2) *at++ = '[';
    for (uint32_t left = 1 + next_random(state) % 7; left > 0; left--) {
        if (kind < 2)
            *at++ = (char)((kind == 0 ? '1' : 'a') + next_random(state) % 9);
        else
            at = write_value(at, state, depth - 1);
        if (kind >= 2 && left > 1) *at++ = ',';
    }
    if (kind == 1) *at++ = '"';
    if (kind >= 2) *at++ = ']';
    return at;
}

static uint32_t parse_value(const char **text)
{
    uint32_t value = 0;
    switch (**text) {
    case '[':
        while (*(*text)++ != ']')
            value = value * 31 + parse_value(text);
        return value;
    case '"':
        for (++*text; *(*text)++ != '"';)
            value = value * 33 + (uint8_t)(*text)[-1];
        return value;
    default:
        while (**text >= '0' && **text <= '9')
            value = value * 10 + (uint32_t)(*(*text)++ - '0');
        return value;
    }
}

uint32_t parse(void)
{
    static char text[32768];
    uint32_t state = 1, sum = 0;
    for (uint32_t round = 0; round < 200; round++) {
        const char *at = text;
        *write_value(text, &state, 4) = 0;
        sum += parse_value(&at);
    }
    return sum;
}

__attribute__((export_name("run"))) uint32_t run(void)
{
    return KERNEL();
}
