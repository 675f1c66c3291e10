/* SPDX-License-Identifier: Apache-2.0 */
/* guard_record.h: what a validator's key has signed last. The file: store/keys/guard.h. */
#ifndef CR_WIRE_GUARD_RECORD_H
#define CR_WIRE_GUARD_RECORD_H

#include "base/base.h"

struct cr_guard_record {
    uint64_t epoch;
    uint32_t round; /* 0: nothing signed yet */
    struct cr_hash digest;
    uint64_t log_sequence; /* everything up to here was durable when this was written */
    bool lost; /* the key may have signed more: this record is a copy or replaces a lost one */
};

/* False: the record names no vertex and only marks its round as signed
 * (docs/spec/proposing.md 4.5). */
static inline bool cr_guard_names_vertex(const struct cr_guard_record *record)
{
    return !cr_hash_is_zero(&record->digest);
}

#endif
