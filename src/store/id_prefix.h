/* SPDX-License-Identifier: Apache-2.0 */
/* id_prefix.h: a search for the ids that begin with some hexadecimal digits. */
#ifndef CR_STORE_ID_PREFIX_H
#define CR_STORE_ID_PREFIX_H

#include <string.h>

#include "store/batch.h"

enum { CR_PREFIX_DIGITS_MIN = 8, CR_PREFIX_IDS_MAX = 8 };

struct cr_id_prefix {
    struct cr_hash least; /* the digits, and then zeros */
    uint32_t digits;
    struct cr_hash ids[CR_PREFIX_IDS_MAX]; /* those found so far */
    uint32_t count;
};

/* Adds the id if it matches and is new. False: it does not match, or the list is full. */
static inline bool cr_id_prefix_add(struct cr_id_prefix *prefix, const uint8_t id[CR_HASH_BYTES])
{
    const uint32_t whole = prefix->digits / 2;
    if (prefix->count == CR_PREFIX_IDS_MAX || memcmp(id, prefix->least.bytes, whole) != 0 ||
        (prefix->digits % 2 == 1 && (id[whole] & 0xf0) != prefix->least.bytes[whole]))
        return false;
    for (uint32_t i = 0; i < prefix->count; i++)
        if (memcmp(prefix->ids[i].bytes, id, CR_HASH_BYTES) == 0) return true;
    memcpy(prefix->ids[prefix->count++].bytes, id, CR_HASH_BYTES);
    return true;
}

#endif
