/* SPDX-License-Identifier: Apache-2.0 */
/* index_keys.h: the keys of the rows of the index (docs/spec/rows.md). Internal to store/index. */
#ifndef CR_STORE_INDEX_INDEX_KEYS_H
#define CR_STORE_INDEX_INDEX_KEYS_H

#include <string.h>

#include "store/index/index_internal.h"

enum table {
    ROWS_EXTENT = 1, /* which commits were added */
    ROWS_RECORDS,    /* by key and commit */
    ROWS_OWNERS,     /* by owner, key and commit */
    ROWS_ACCOUNTS,   /* by account, commit and position */
    ROWS_SUMS,       /* the same */
    ROWS_CHANGES,    /* the same, but the oldest comes first */
    ROWS_REPLACED,   /* by key and version */
};

enum { ORDER_BYTES = 8, POSITION_BITS = 28 };

struct row_key {
    uint8_t bytes[CR_ROW_KEY_BYTES_MAX];
    uint32_t count;
};

static inline void add_bytes(struct row_key *key, const uint8_t *bytes, uint32_t count)
{
    CR_ASSERT(key->count + count <= sizeof key->bytes);
    memcpy(key->bytes + key->count, bytes, count);
    key->count += count;
}

/* Escapes a name so that keys sort by it even though more fields follow: a zero byte becomes 00 ff,
 * and the terminator is 00 00. */
static inline void add_name(struct row_key *key, const uint8_t *name, uint32_t count)
{
    static const uint8_t zero[2] = {0, 0xff}, end[2] = {0, 0};
    const uint8_t *at;
    while ((at = memchr(name, 0, count)) != NULL) {
        const uint32_t before = (uint32_t)(at - name);
        add_bytes(key, name, before);
        add_bytes(key, zero, sizeof zero);
        name += before + 1;
        count -= before + 1;
    }
    add_bytes(key, name, count);
    add_bytes(key, end, sizeof end);
}

/* Encodes `order` so that the newest row sorts first. */
static inline void add_order(struct row_key *key, uint64_t order)
{
    uint8_t bytes[ORDER_BYTES];
    cr_store_le(bytes, __builtin_bswap64(~order), sizeof bytes);
    add_bytes(key, bytes, sizeof bytes);
}

static inline struct row_key begin_key(enum table table, const struct cr_hash *account)
{
    struct row_key key;
    key.bytes[0] = (uint8_t)table;
    key.count = 1;
    if (account != NULL) add_bytes(&key, account->bytes, sizeof account->bytes);
    return key;
}

static inline struct row_key record_key(const struct cr_hash *owner, const uint8_t *name,
                                        uint32_t count, uint64_t commit)
{
    struct row_key key = begin_key(owner != NULL ? ROWS_OWNERS : ROWS_RECORDS, owner);
    add_name(&key, name, count);
    add_order(&key, commit);
    return key;
}

static inline struct row_key replaced_key(const uint8_t *name, uint32_t count, uint64_t version)
{
    struct row_key key = record_key(NULL, name, count, version);
    key.bytes[0] = ROWS_REPLACED;
    return key;
}

static inline uint64_t read_order(const struct cr_batch_record *row)
{
    return ~__builtin_bswap64(cr_load_le(row->key + row->key_bytes - ORDER_BYTES, ORDER_BYTES));
}

/* Decodes the name that add_name wrote at offset `at` of the key. */
static inline void read_name(const struct cr_batch_record *row, uint32_t at,
                             struct cr_index_key *out)
{
    out->count = 0;
    while (at + 2 + ORDER_BYTES <= row->key_bytes && out->count < CR_STATE_KEY_BYTES_MAX) {
        const uint8_t byte = row->key[at++];
        if (byte == 0 && row->key[at++] == 0) break;
        out->bytes[out->count++] = byte;
    }
}

#endif
