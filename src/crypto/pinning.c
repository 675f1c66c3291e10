/* SPDX-License-Identifier: Apache-2.0 */
#include "crypto/pinning.h"

#include <openssl/crypto.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <sys/mman.h>

enum { KEY_PART_BYTES_MAX = 64 * 1024 }; /* not the table of scrypt */

static bool is_started;
static atomic_bool has_failed;
static _Thread_local bool is_pinning;

void cr_pin(const void *secret, size_t bytes)
{
    if (is_started && mlock(secret, bytes) != 0) has_failed = true;
}

static void *allocate(size_t bytes, const char *file, int line)
{
    (void)file, (void)line;
    if (!is_pinning || bytes > KEY_PART_BYTES_MAX) return malloc(bytes);
    void *memory = calloc(1, bytes);
    if (memory) cr_pin(memory, bytes);
    return memory;
}

void cr_pinning_start(void)
{
    is_started = true;
    has_failed = CRYPTO_set_mem_functions(allocate, NULL, NULL) != 1;
}

void cr_pinning_begin(void)
{
    is_pinning = true;
}

void cr_pinning_end(void)
{
    is_pinning = false;
}

bool cr_pinning_has_failed(void)
{
    return has_failed;
}
