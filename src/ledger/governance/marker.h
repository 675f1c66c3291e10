/* SPDX-License-Identifier: Apache-2.0 */
/* marker.h: an entry without name and body. It says that entries of its kind may restrict
 * transactions, and is never erased. Pure. */
#ifndef CR_LEDGER_GOVERNANCE_MARKER_H
#define CR_LEDGER_GOVERNANCE_MARKER_H

#include "ledger/entry.h"
#include "ledger/named_entry.h"

static inline bool cr_marker_is_set(const struct cr_state *state, enum cr_named_kind kind)
{
    struct cr_reader body;
    return cr_named_find(state, (struct cr_entry_name){.kind = kind}, &body);
}

static inline void cr_marker_set(const struct cr_state *state, enum cr_named_kind kind)
{
    uint8_t bytes[CR_ENTRY_BYTES_MAX] __attribute__((uninitialized));
    const struct cr_writer entry = cr_named_begin((struct cr_entry_name){.kind = kind}, bytes);
    if (!cr_marker_is_set(state, kind)) cr_named_put(state, &entry);
}

#endif
