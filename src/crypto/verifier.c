/* SPDX-License-Identifier: Apache-2.0 */
#include "crypto/verifier.h"

#include <stdatomic.h>
#include <stdlib.h>

#include "crypto/keys.h"
#include "crypto/mldsa/known.h"

enum { ALIGNMENT = _Alignof(struct cr_prepared_key) };

static const struct cr_mldsa_kernels *kernels; /* set by cr_verifier_start */
static struct cr_verifier verifier;
static bool fell_back;

/* Counters and a setting that nothing else depends on: relaxed. */
static _Atomic uint32_t cross_check_every;
static _Atomic uint64_t seen, cross_checks, mismatches;

/* NULL only for an unknown algorithm: running out of memory stops the process (mldsa.h). */
static struct cr_prepared_key *prepare(const struct cr_public_key *key)
{
    const size_t bytes = cr_mldsa_key_bytes(key->alg);
    if (bytes == 0) return NULL;
    /* Not aligned_alloc: in glibc it cannot reuse the block of a forgotten key, so the heap would
     * outgrow the keys. The byte before a key is its offset in the block. */
    uint8_t *block = malloc(bytes + ALIGNMENT);
    CR_ASSERT(block != NULL);
    const uint8_t offset = (uint8_t)(ALIGNMENT - (uintptr_t)block % ALIGNMENT);
    block[offset - 1] = offset;
    struct cr_prepared_key *made = (void *)(block + offset);
    cr_mldsa_prepare(kernels, 1, &key, &made);
    return made;
}

static void forget(struct cr_prepared_key *key)
{
    uint8_t *bytes = (uint8_t *)key;
    if (bytes) free(bytes - bytes[-1]);
}

static void cross_check(const struct cr_verify_item *item)
{
    struct cr_verify_item again = *item;
    struct cr_prepared_key *key = cr_verifier_openssl.prepare(&item->key->public);
    again.key = key; /* OpenSSL's prepared key: a different struct with the same name */
    cr_verifier_openssl.verify(&again, 1);
    cr_verifier_openssl.forget(key);
    atomic_fetch_add_explicit(&cross_checks, 1, memory_order_relaxed);
    if (again.valid != item->valid) atomic_fetch_add_explicit(&mismatches, 1, memory_order_relaxed);
}

static void verify(struct cr_verify_item *items, uint32_t count)
{
    cr_mldsa_verify(kernels, items, count);
    const uint32_t every = atomic_load_explicit(&cross_check_every, memory_order_relaxed);
    if (every == 0) return;
    const uint64_t first = atomic_fetch_add_explicit(&seen, count, memory_order_relaxed);
    for (uint32_t i = 0; i < count; i++) {
        if ((first + i) % every == 0 && items[i].key) cross_check(&items[i]);
    }
}

const struct cr_verifier *cr_verifier_start(const char *name)
{
    if (!name) name = getenv("CR_MLDSA_BACKEND");
    kernels = NULL;
    if (name && strcmp(name, cr_verifier_openssl.name) == 0) return &cr_verifier_openssl;
    const struct cr_mldsa_kernels *wanted = name ? cr_mldsa_kernels(name) : cr_mldsa_kernels_at(0);
    if (!wanted) return NULL;
    kernels = cr_mldsa_trusted(wanted);
    fell_back = kernels != wanted;
    verifier = (struct cr_verifier){.name = kernels->name,
                                    .lanes = kernels->lanes,
                                    .prepare = prepare,
                                    .forget = forget,
                                    .verify = verify};
    return &verifier;
}

const struct cr_mldsa_kernels *cr_verifier_secret_kernels(void)
{
    return kernels && kernels->for_secrets ? kernels : NULL;
}

void cr_verifier_cross_check(uint32_t every)
{
    atomic_store_explicit(&cross_check_every, every, memory_order_relaxed);
}

void cr_verifier_stats(struct cr_verifier_stats *out)
{
    *out = (struct cr_verifier_stats){
        .fell_back = fell_back,
        .cross_checks = atomic_load_explicit(&cross_checks, memory_order_relaxed),
        .mismatches = atomic_load_explicit(&mismatches, memory_order_relaxed)};
}
