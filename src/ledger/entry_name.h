/* SPDX-License-Identifier: Apache-2.0 */
/* entry_name.h: the bytes whose hash is the key of an entry, for callers that hash many at once. */
#ifndef CR_LEDGER_ENTRY_NAME_H
#define CR_LEDGER_ENTRY_NAME_H

#include <string.h>

#include "ledger/entry.h"

enum { CR_ENTRY_NAME_BYTES_MAX = 5 + CR_STATE_KEY_BYTES_MAX };

/* Returns how many bytes it has written. */
static inline size_t cr_entry_name(enum cr_entry_kind kind, const uint8_t *name, size_t name_bytes,
                                   uint8_t out[CR_ENTRY_NAME_BYTES_MAX])
{
    CR_ASSERT(name_bytes <= CR_STATE_KEY_BYTES_MAX);
    memcpy(out, (uint8_t[]){'C', 'E', 'K', '1', (uint8_t)kind}, 5);
    if (name_bytes > 0)
        memmove(out + 5, name, name_bytes); /* gcc would make memcpy a slow rep movs */
    return 5 + name_bytes;
}

#endif
