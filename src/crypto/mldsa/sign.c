/* SPDX-License-Identifier: Apache-2.0 */
/* Lanes are used for Keccak in ExpandMask. The arithmetic uses the same kernels as verification.
 * Line numbers refer to algorithm 7. */
#include "crypto/mldsa/sign.h"
#include "crypto/mldsa/ball.h"
#include "crypto/mldsa/xof.h"

enum {
    N = CR_MLDSA_N,
    Q = CR_MLDSA_Q,
    /* A mask polynomial is 576 or 640 bytes of SHAKE256. */
    MASK_BLOCKS = 5,
    MASK_BYTES = MASK_BLOCKS * CR_SHAKE256_RATE + CR_MLDSA_UNPACK_SLACK,
    ATTEMPTS_MAX = 814,      /* FIPS 204, appendix C */
    STACK_BYTES = 16 * 1024, /* more than any function below needs */
};

/* Declassifies a value that the standard itself reveals. Under tools/secrets, valgrind treats
 * everything else derived from a secret as undefined (tests/secrets/reveal.h), and so reports
 * branches and addresses that depend on it. */
#if !defined(REVEAL)
#define REVEAL(object) (void)(object)
#endif

/* A signature in the making: all of it secret until it is accepted. */
struct work {
    const struct cr_signing_key *key;
    const struct cr_mldsa_params *p;
    const struct cr_mldsa_kernels *kernels;
    uint8_t rho[CR_MLDSA_MU_BYTES + 2]; /* rho'' and a number of 16 bits */
    uint8_t ctilde[CR_MLDSA_CTILDE_BYTES_MAX];
    struct cr_mldsa_ball ball;
    _Alignas(64) int32_t c[N];
    _Alignas(64) int32_t y[CR_MLDSA_L_MAX * N];           /* then z */
    _Alignas(64) int32_t y_ntt[(CR_MLDSA_L_MAX + 1) * N]; /* the last column is zero */
    _Alignas(64) int32_t w[CR_MLDSA_K_MAX * N];           /* then w - c s2 */
    _Alignas(64) uint8_t high[CR_MLDSA_K_MAX * N];        /* its high bits */
    uint8_t hints[CR_MLDSA_N];                            /* as they are encoded */
    /* These are not local variables: inlining could move them into the frame of cr_mldsa_sign,
     * which wipe_stack does not reach. */
    _Alignas(64) int32_t product[N]; /* c times a polynomial of the key */
    _Alignas(64) uint8_t changed[N]; /* high bits that c t0 changes */
    /* mu and then w1, as in verify.c. */
    _Alignas(64) uint8_t last[CR_MLDSA_MU_BYTES + CR_MLDSA_K_MAX * (N / 2) + CR_MLDSA_SLACK];
};

void cr_mldsa_wipe(void *bytes, size_t count)
{
    memset(bytes, 0, count);
    __asm__ volatile("" : : "r"(bytes) : "memory"); /* keeps the compiler from dropping the wipe */
}

/* Wipes the stack frames of functions that have returned. */
static __attribute__((noinline)) void wipe_stack(void)
{
    CR_SCRATCH uint8_t below[STACK_BYTES];
    cr_mldsa_wipe(below, sizeof below);
}

/* ---- the key ---- */

size_t cr_mldsa_signing_key_bytes(enum cr_alg alg)
{
    const struct cr_mldsa_params *p = cr_mldsa_params(alg);
    if (!p) return 0;
    return sizeof(struct cr_signing_key) + (size_t)(p->l + 2 * p->k) * N * sizeof(int32_t);
}

/* Algorithm 19, BitUnpack with b = `top`, for coefficients of `width` bits. False: a coefficient is
 * below -top. */
static bool unpack(const uint8_t *bytes, int32_t top, uint32_t width, int32_t w[N])
{
    uint32_t bits = 0, have = 0;
    int32_t least = 0;
    for (uint32_t i = 0; i < N; i++) {
        for (; have < width; have += 8)
            bits |= (uint32_t)*bytes++ << have;
        w[i] = top - (int32_t)(bits & ((1u << width) - 1));
        least |= w[i] + top; /* negative when w[i] < -top */
        bits >>= width;
        have -= width;
    }
    return least >= 0;
}

/* Applies the NTT and reduces to |w| < q, as `row` requires. Avoids w % q: some compilers emit a
 * division, whose time depends on w. With t = round(w / 2^23), w - t q is (w - t 2^23) + t (2^23 -
 * q): at most 2^22 + 10 (2^13 - 1) for |w| < CR_MLDSA_NTT_BOUND. */
static void transform(const struct cr_mldsa_kernels *kernels, int32_t w[N])
{
    kernels->ntt(w);
    for (uint32_t i = 0; i < N; i++)
        w[i] -= ((w[i] + (1 << 22)) >> 23) * Q;
}

bool cr_mldsa_prepare_secret(const struct cr_prepared_key *public, const uint8_t *secret,
                             struct cr_signing_key *out)
{
    const struct cr_mldsa_params *p = public->params;
    const uint8_t *tr = secret + CR_MLDSA_RHO_BYTES + CR_MLDSA_K_BYTES;
    const uint8_t *from = tr + CR_MLDSA_TR_BYTES;
    bool good = memcmp(secret, public->public.bytes, CR_MLDSA_RHO_BYTES) == 0 &&
                memcmp(tr, public->tr, CR_MLDSA_TR_BYTES) == 0;
    out->public = public;
    out->is_suspect = false;
    memcpy(out->k, secret + CR_MLDSA_RHO_BYTES, sizeof out->k);
    memcpy(out->tr, tr, sizeof out->tr);
    for (uint32_t i = 0; i < p->l + 2 * p->k; i++) {
        int32_t *w = out->polynomials + (size_t)i * N;
        const bool is_t0 = i >= p->l + p->k;
        const int32_t top = is_t0 ? 1 << (CR_MLDSA_D - 1) : p->eta;
        const uint32_t width = is_t0 ? CR_MLDSA_D : p->eta_bits;
        good &= unpack(from, top, width, w);
        from += (size_t)N / 8 * width;
        transform(public->kernels, w);
    }
    CR_ASSERT(from == secret + p->secret_bytes);
    wipe_stack();
    REVEAL(good);
    return good;
}

/* ---- hashes ---- */

struct output {
    uint8_t *to;
    size_t count;
};

static bool take_output(void *context, const uint8_t *block)
{
    const struct output *output = context;
    memcpy(output->to, block, output->count);
    return false;
}

static bool next_only(void *source, uint32_t lane, struct cr_xof_job *job)
{
    struct cr_xof_job *only = source;
    (void)lane;
    if (!only->take) return false;
    *job = *only;
    only->take = NULL;
    return true;
}

/* Computes H of the parts of `job`, with at most one block of output. */
static void hash(const struct work *w, struct cr_xof_job *job, struct output output)
{
    job->rate = CR_SHAKE256_RATE;
    job->take = take_output;
    job->context = &output;
    cr_xof_run(w->kernels, 1, next_only, job);
}

/* Lines 6 and 7. */
static void begin(struct work *w, const struct cr_mldsa_to_sign *what)
{
    const struct cr_signing_key *key = w->key;
    const uint8_t prefix[2] = {0, (uint8_t)what->context_bytes};
    struct cr_xof_job mu = {.parts_count = 4,
                            .parts = {{key->tr, sizeof key->tr},
                                      {prefix, sizeof prefix},
                                      {what->context, what->context_bytes},
                                      {what->message, what->message_bytes}}};
    hash(w, &mu, (struct output){w->last, CR_MLDSA_MU_BYTES});
    struct cr_xof_job rho = {.parts_count = 3,
                             .parts = {{key->k, sizeof key->k},
                                       {what->rnd, CR_MLDSA_RND_BYTES},
                                       {w->last, CR_MLDSA_MU_BYTES}}};
    hash(w, &rho, (struct output){w->rho, CR_MLDSA_MU_BYTES});
}

/* ---- lines 11 and 12: y and w ---- */

struct mask {
    uint8_t seed[CR_MLDSA_MU_BYTES + 2];
    uint32_t blocks;
    uint8_t bytes[MASK_BYTES];
};

struct masks {
    const struct work *w;
    uint32_t first, given;
    struct mask of[CR_MLDSA_L_MAX];
};

static bool take_mask(void *context, const uint8_t *block)
{
    struct mask *mask = context;
    memcpy(mask->bytes + (size_t)CR_SHAKE256_RATE * mask->blocks, block, CR_SHAKE256_RATE);
    return ++mask->blocks < MASK_BLOCKS;
}

static bool next_mask(void *source, uint32_t lane, struct cr_xof_job *job)
{
    struct masks *masks = source;
    (void)lane;
    if (masks->given == masks->w->p->l) return false;
    struct mask *mask = &masks->of[masks->given];
    mask->blocks = 0;
    memcpy(mask->seed, masks->w->rho, CR_MLDSA_MU_BYTES);
    cr_store_le(mask->seed + CR_MLDSA_MU_BYTES, masks->first + masks->given++, 2);
    *job = (struct cr_xof_job){.rate = CR_SHAKE256_RATE,
                               .parts_count = 1,
                               .parts = {{mask->seed, sizeof mask->seed}},
                               .take = take_mask,
                               .context = mask};
    return true;
}

/* ExpandMask (algorithm 34), and its transform. */
static void expand_mask(struct work *w, uint32_t first)
{
    const struct cr_mldsa_params *p = w->p;
    CR_SCRATCH struct masks masks;
    masks.w = w;
    masks.first = first;
    masks.given = 0;
    cr_xof_run(w->kernels, p->l, next_mask, &masks);
    for (uint32_t i = 0; i < p->l; i++)
        /* Y needs no norm check. */
        (void)w->kernels->unpack_z(p, masks.of[i].bytes, w->y + (size_t)i * N);
    memcpy(w->y_ntt, w->y, (size_t)p->l * N * sizeof(int32_t));
    for (uint32_t i = 0; i < p->l; i++)
        w->kernels->ntt(w->y_ntt + (size_t)i * N);
    cr_mldsa_wipe(&masks, sizeof masks);
}

/* Lines 12 to 17: w, c~ and c. */
static void commit(struct work *w)
{
    const struct cr_mldsa_params *p = w->p;
    const int32_t *rows = w->key->public->rows;
    uint8_t *out = w->last + CR_MLDSA_MU_BYTES;
    for (uint32_t i = 0; i < p->k; i++, out += cr_mldsa_w1_bytes(p)) {
        int32_t *row = w->w + (size_t)i * N;
        uint8_t *w1 = w->high + (size_t)i * N;
        w->kernels->row(rows + (size_t)i * (p->l + 1) * N, w->y_ntt, p->l + 1, row);
        w->kernels->ntt_inverse(row);
        w->kernels->high_bits(p, row, w1);
        w->kernels->pack_w1(p, w1, out);
    }
    struct cr_xof_job job = {.parts_count = 1, .parts = {{w->last, (size_t)(out - w->last)}}};
    hash(w, &job, (struct output){w->ctilde, p->ctilde_bytes});
    REVEAL(w->ctilde); /* a challenge of a rejected attempt says nothing about the key */
    cr_mldsa_ball_begin(&w->ball, p->tau, w->c);
    struct cr_xof_job ball = {.rate = CR_SHAKE256_RATE,
                              .parts_count = 1,
                              .parts = {{w->ctilde, p->ctilde_bytes}},
                              .take = cr_mldsa_ball_take,
                              .context = &w->ball};
    cr_xof_run(w->kernels, 1, next_only, &ball);
    w->kernels->ntt(w->c);
}

/* ---- lines 18 to 28: the rejection checks ---- */

/* w->product = c times a polynomial of the key, in [0, q). */
static void multiply_by_c(struct work *w, uint32_t polynomial)
{
    w->kernels->row(w->key->polynomials + (size_t)polynomial * N, w->c, 1, w->product);
    w->kernels->ntt_inverse(w->product);
}

/* From (-q, q) to [0, q); from [0, q) to (-q/2, q/2]. */
static inline int32_t positive(int32_t a)
{
    return a + (a >> 31 & Q);
}

static inline int32_t centered(int32_t a)
{
    return a - (((Q - 1) / 2 - a) >> 31 & Q);
}

/* Negative unless |a| < bound. */
static inline int32_t beyond(int32_t a, int32_t bound)
{
    return (bound - 1 - a) | (bound - 1 + a);
}

/* z = y + c s1. Timing may reveal which coefficient is too large, but must not reveal its sign. */
static bool z_is_short(struct work *w)
{
    for (uint32_t i = 0; i < w->p->l; i++) {
        int32_t *z = w->y + (size_t)i * N, bad = 0;
        multiply_by_c(w, i);
        for (uint32_t j = 0; j < N; j++) {
            z[j] += centered(w->product[j]);
            bad |= beyond(z[j], w->p->gamma1 - w->p->beta);
        }
        REVEAL(bad);
        if (bad < 0) return false;
    }
    return true;
}

/* Computes w - c s2 and its high bits. True if the low bits are within their bound. */
static bool low_is_short(struct work *w)
{
    const struct cr_mldsa_params *p = w->p;
    for (uint32_t i = 0; i < p->k; i++) {
        int32_t *r = w->w + (size_t)i * N, bad = 0;
        uint8_t *high = w->high + (size_t)i * N;
        multiply_by_c(w, p->l + i);
        for (uint32_t j = 0; j < N; j++)
            r[j] = positive(r[j] - w->product[j]);
        w->kernels->high_bits(p, r, high);
        for (uint32_t j = 0; j < N; j++)
            bad |= beyond(centered(r[j] - high[j] * 2 * p->gamma2), p->gamma2 - p->beta);
        REVEAL(bad);
        if (bad < 0) return false;
    }
    return true;
}

/* MakeHint (algorithm 39) and HintBitPack (algorithm 20): where c t0 changes the high bits. From
 * here on z is as good as public, and so are the hints. */
static bool make_hints(struct work *w)
{
    const struct cr_mldsa_params *p = w->p;
    int32_t *ct = w->product;
    uint8_t *changed = w->changed;
    uint32_t count = 0;
    memset(w->hints, 0, sizeof w->hints);
    for (uint32_t i = 0; i < p->k; i++) {
        const int32_t *r = w->w + (size_t)i * N;
        int32_t bad = 0;
        multiply_by_c(w, p->l + p->k + i);
        for (uint32_t j = 0; j < N; j++) {
            const int32_t t = centered(ct[j]);
            bad |= beyond(t, p->gamma2);
            ct[j] = positive(positive(r[j] + t) - Q);
        }
        REVEAL(bad);
        if (bad < 0) return false;
        w->kernels->high_bits(p, ct, changed);
        for (uint32_t j = 0; j < N; j++)
            changed[j] ^= w->high[(size_t)i * N + j];
        REVEAL(w->changed);
        for (uint32_t j = 0; j < N; j++) {
            if (changed[j] == 0) continue;
            if (count == p->omega) return false;
            w->hints[count++] = (uint8_t)j;
        }
        w->hints[p->omega + i] = (uint8_t)count;
    }
    return true;
}

/* ---- the result ---- */

/* Algorithm 17, BitPack with a = gamma1 - 1, b = gamma1. */
static void pack_z(const struct cr_mldsa_params *p, const int32_t z[N], uint8_t *out)
{
    uint64_t bits = 0;
    uint32_t have = 0;
    for (uint32_t i = 0; i < N; i++) {
        bits |= (uint64_t)(uint32_t)(p->gamma1 - z[i]) << have;
        for (have += p->z_bits; have >= 8; have -= 8, bits >>= 8)
            *out++ = (uint8_t)bits;
    }
}

/* Algorithm 26, sigEncode. */
static void encode(const struct work *w, uint8_t *out)
{
    const struct cr_mldsa_params *p = w->p;
    memcpy(out, w->ctilde, p->ctilde_bytes);
    out += p->ctilde_bytes;
    for (uint32_t i = 0; i < p->l; i++, out += cr_mldsa_z_bytes(p))
        pack_z(p, w->y + (size_t)i * N, out);
    memcpy(out, w->hints, p->omega + p->k);
}

static bool sign(struct work *w, uint8_t *signature)
{
    for (uint32_t attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
        expand_mask(w, attempt * w->p->l);
        commit(w);
        if (!z_is_short(w) || !low_is_short(w) || !make_hints(w)) continue;
        encode(w, signature);
        return true;
    }
    return false;
}

bool cr_mldsa_sign(const struct cr_signing_key *key, const struct cr_mldsa_to_sign *what,
                   uint8_t *signature)
{
    CR_SCRATCH struct work w;
    CR_ASSERT(what->context_bytes <= CR_MLDSA_CONTEXT_BYTES_MAX);
    w.key = key;
    w.p = key->public->params;
    w.kernels = key->public->kernels;
    memset(w.y_ntt + (size_t)w.p->l * N, 0, N * sizeof(int32_t));
    begin(&w, what);
    const bool made = sign(&w, signature);
    cr_mldsa_wipe(&w, sizeof w);
    wipe_stack();
    return made;
}
