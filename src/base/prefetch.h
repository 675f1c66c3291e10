/* SPDX-License-Identifier: Apache-2.0 */
/* prefetch.h: begins to load memory into the cache, so that several misses overlap. */
#ifndef CR_BASE_PREFETCH_H
#define CR_BASE_PREFETCH_H

#include "base/base.h"

/* `count` is at least 1. Not a call: gcc drops one that has no effect. */
__attribute__((always_inline)) static inline void cr_prefetch(const void *bytes, size_t count)
{
    for (size_t at = 0; at < count; at += 64)
        __builtin_prefetch((const uint8_t *)bytes + at);
    __builtin_prefetch((const uint8_t *)bytes + count - 1);
}

/* The same into the second level, which has room for more loads at a time. For many places. */
__attribute__((always_inline)) static inline void cr_prefetch_far(const void *bytes, size_t count)
{
    for (size_t at = 0; at < count; at += 64)
        __builtin_prefetch((const uint8_t *)bytes + at, 0, 2);
    __builtin_prefetch((const uint8_t *)bytes + count - 1, 0, 2);
}

#endif
