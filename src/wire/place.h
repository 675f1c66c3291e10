/* SPDX-License-Identifier: Apache-2.0 */
/* place.h: a place in the agreed order. */
#ifndef CR_WIRE_PLACE_H
#define CR_WIRE_PLACE_H

#include "base/base.h"

struct cr_place {
    uint64_t commit;
    uint32_t position;
};

static inline bool cr_place_is_before(struct cr_place a, struct cr_place b)
{
    return a.commit != b.commit ? a.commit < b.commit : a.position < b.position;
}

#endif
