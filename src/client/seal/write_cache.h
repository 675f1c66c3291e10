/* SPDX-License-Identifier: Apache-2.0 */
/* write_cache.h: the writes of proven transactions that a list has not reached yet. With it, a list
 * fetches each transaction once, in whichever order the rows were written.
 *
 * A list has each record once, so an entry is removed when it is used. A miss only costs requests,
 * so no function fails. */
#ifndef CR_CLIENT_SEAL_WRITE_CACHE_H
#define CR_CLIENT_SEAL_WRITE_CACHE_H

#include "receipt/sealed.h"

enum {
    CR_CACHED_WRITES_MAX = 500 * 1000,      /* of further ones it keeps only fingerprints */
    CR_FINGERPRINTS_MAX = 16 * 1000 * 1000, /* then it forgets these */
    CR_CACHED_VALUE_BYTES_MAX = 128 << 20,  /* further values wait in a temporary file */
    CR_SPILLED_BYTES_MAX = 2000 << 20,      /* further writes are kept without their values */
};

/* All zero: it is closed, and keeps nothing. */
struct cr_write_cache {
    json_t *entries;
    json_t *fingerprints; /* strings of them, by two further bytes of their hashes */
    size_t entries_max, fingerprints_count;
    size_t value_bytes, value_bytes_max;
    bool has_file;
    int file; /* it has no name, and only what the ledger shows to everybody */
    size_t file_bytes;
};

/* A PUT that is the last write of its key in a transaction. */
struct cr_proven_put {
    struct cr_hash author, transaction; /* a fingerprint names no transaction */
    uint64_t commit;
    bool has_value;
    size_t value_bytes;
    size_t file_end; /* of a value that waits in the file; else 0 */
    uint8_t value[CR_STATE_VALUE_BYTES_MAX];
};

/* It does nothing if the cache is open. With a maximum of 0 it keeps no values, and has no file. */
void cr_write_cache_open(struct cr_write_cache *cache, size_t value_bytes_max);
void cr_write_cache_close(struct cr_write_cache *cache);

/* The receipt is checked, and has its transaction. */
void cr_write_cache_add(struct cr_write_cache *cache, const struct cr_receipt *receipt);
bool cr_write_cache_take_put(struct cr_write_cache *cache, uint64_t commit,
                             struct cr_state_value key, const struct cr_hash *value_sha256,
                             struct cr_proven_put *out);
/* Whether it has the fingerprint of this PUT, for which it had no room. */
bool cr_write_cache_knows_put(const struct cr_write_cache *cache, uint64_t commit,
                              struct cr_state_value key, const struct cr_hash *value_sha256,
                              const struct cr_hash *author);
bool cr_write_cache_knows_give(const struct cr_write_cache *cache, uint64_t commit,
                               struct cr_state_value key, const struct cr_hash *transaction);

#endif
