/* SPDX-License-Identifier: Apache-2.0 */
#include "store/state/fingerprint.h"

#include <string.h>

#include "crypto/hash.h"

enum {
    BEGINNING_BYTES = sizeof(struct cr_state_beginning),
    KEY_BYTES = 64 - BEGINNING_BYTES - 1, /* so that all of it is one block of BLAKE3 */
};
#define SECRET_NAME "secret"

void cr_fingerprints_add(struct cr_fingerprints *fingerprints, const struct cr_hash *key,
                         struct cr_state_value entry, uint64_t *out)
{
    uint8_t *block = fingerprints->blocks[fingerprints->count];
    memset(block, 0, sizeof fingerprints->blocks[0]);
    memcpy(block, key->bytes + CR_HASH_BYTES - KEY_BYTES, KEY_BYTES);
    block[KEY_BYTES] = (uint8_t)cr_min(entry.count, BEGINNING_BYTES);
    if (entry.count > 0) memcpy(block + KEY_BYTES + 1, entry.bytes, block[KEY_BYTES]);
    fingerprints->out[fingerprints->count++] = out;
    if (fingerprints->count == CR_FINGERPRINTS_MAX) cr_fingerprints_flush(fingerprints);
}

void cr_fingerprints_flush(struct cr_fingerprints *fingerprints)
{
    const uint8_t *blocks[CR_FINGERPRINTS_MAX];
    struct cr_hash hashes[CR_FINGERPRINTS_MAX];
    for (uint32_t i = 0; i < CR_FINGERPRINTS_MAX; i++)
        blocks[i] = fingerprints->blocks[i];
    cr_hash_blocks(&fingerprints->secret, blocks, fingerprints->count, hashes);
    for (uint32_t i = 0; i < fingerprints->count; i++)
        *fingerprints->out[i] = cr_load_le(hashes[i].bytes, 8);
    fingerprints->count = 0;
}

/* Any bytes will do, except the zeros that a loss of power may leave. */
bool cr_fingerprints_load_secret(struct cr_fingerprints *fingerprints, const struct cr_files *io,
                                 int folder)
{
    struct cr_hash secret;
    const int fd = cr_files_open(io, folder, SECRET_NAME, O_RDONLY);
    if (fd < 0) return false;
    const ssize_t got = cr_files_read(io, fd, secret.bytes, sizeof secret.bytes, 0);
    cr_files_close(io, fd);
    if (got != sizeof secret.bytes || cr_hash_is_zero(&secret)) return false;
    fingerprints->secret = secret;
    return true;
}

void cr_fingerprints_save_secret(const struct cr_fingerprints *fingerprints,
                                 const struct cr_files *io, int folder)
{
    const int fd = cr_files_open(io, folder, SECRET_NAME, O_WRONLY | O_CREAT | O_TRUNC);
    if (fd < 0) return;
    if (cr_files_write(io, fd, fingerprints->secret.bytes, CR_HASH_BYTES, 0))
        (void)!cr_files_sync(io, fd); /* the next save syncs the folder */
    cr_files_close(io, fd);
}
