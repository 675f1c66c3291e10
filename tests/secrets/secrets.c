/* SPDX-License-Identifier: Apache-2.0 */
/* For tools/secrets: signs under valgrind with the key and randomness marked as undefined, so that
 * valgrind reports any branch or address that depends on them. */
#include <stdio.h>
#include <stdlib.h>
#include <valgrind/memcheck.h>

#include "crypto/mldsa/known.h"
#include "crypto/mldsa/sign.h"

enum { SIGNATURES = 20 };

static uint8_t secret[CR_MLDSA_SECRET_BYTES_MAX], signature[CR_SIG_BYTES_MAX];

/* Any s1, s2 and t0 will do: the signature need not be valid. Only rho and tr have to be those of
 * the public key. */
static void make_secret(const struct cr_prepared_key *public)
{
    uint8_t *at = secret;
    memset(secret, 0, sizeof secret);
    memcpy(at, public->public.bytes, CR_MLDSA_RHO_BYTES);
    at += CR_MLDSA_RHO_BYTES;
    memset(at, 7, CR_MLDSA_K_BYTES);
    (void)VALGRIND_MAKE_MEM_UNDEFINED(at, CR_MLDSA_K_BYTES);
    at += CR_MLDSA_K_BYTES;
    memcpy(at, public->tr, CR_MLDSA_TR_BYTES);
    at += CR_MLDSA_TR_BYTES;
    /* Small coefficients: eta, eta - 1. */
    for (uint8_t *s = at; s < secret + public->params->secret_bytes; s++)
        *s = (s - at) % 3 == 0;
    (void)VALGRIND_MAKE_MEM_UNDEFINED(at, (size_t)(secret + public->params->secret_bytes - at));
}

/* Success or failure is not secret. */
static void need(bool good)
{
    (void)VALGRIND_MAKE_MEM_DEFINED(&good, sizeof good);
    if (!good) exit(1);
}

static void sign_with(const struct cr_mldsa_kernels *kernels, const struct cr_mldsa_known *known)
{
    static _Alignas(64) uint8_t public_memory[128 * 1024], secret_memory[64 * 1024];
    struct cr_prepared_key *public = (void *)public_memory;
    struct cr_signing_key *key = (void *)secret_memory;
    struct cr_mldsa_spoilt spoilt;
    uint8_t rnd[CR_MLDSA_RND_BYTES], message[4];
    cr_mldsa_spoil(known, CR_SPOIL_NOTHING, &spoilt);
    const struct cr_public_key *encoded = &spoilt.key;
    cr_mldsa_prepare(kernels, 1, &encoded, &public);
    make_secret(public);
    need(cr_mldsa_prepare_secret(public, secret, key));
    for (uint32_t i = 0; i < SIGNATURES; i++) {
        cr_store_le(message, i, 4);
        memset(rnd, (int)i, sizeof rnd);
        (void)VALGRIND_MAKE_MEM_UNDEFINED(rnd, sizeof rnd);
        const struct cr_mldsa_to_sign what = {.context = message,
                                              .context_bytes = sizeof message,
                                              .message = message,
                                              .message_bytes = sizeof message,
                                              .rnd = rnd};
        need(cr_mldsa_sign(key, &what, signature));
    }
    printf("secrets: %s, level %u: %d signatures\n", kernels->name, (unsigned)known->alg,
           SIGNATURES);
}

_Noreturn void cr_assert_failed(const char *cond, const char *file, int line)
{
    fprintf(stderr, "%s:%d: %s\n", file, line, cond);
    abort();
}

int main(void)
{
    const struct cr_mldsa_kernels *kernels = cr_mldsa_kernels_at(0);
    if (!kernels->for_secrets) return 1;
    for (uint32_t i = 0; i < 3; i++)
        sign_with(kernels, &cr_mldsa_known[i]);
    return 0;
}
