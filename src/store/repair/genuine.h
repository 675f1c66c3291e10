/* SPDX-License-Identifier: Apache-2.0 */
/* genuine.h: the checks of a vertex that a peer or a backup supplies for the log. */
#ifndef CR_STORE_REPAIR_GENUINE_H
#define CR_STORE_REPAIR_GENUINE_H

#include "ledger/ledger.h"

/* It decodes, and its payload is the one that its header names. */
bool cr_vertex_is_whole(const uint8_t *bytes, size_t count, struct cr_vertex *out);
/* `state` is in `epoch`; NULL stands for the genesis. A vertex of a later epoch passes only if its
 * author still has the same key. */
bool cr_vertex_is_signed(const struct cr_genesis *genesis, const struct cr_state *state,
                         uint64_t epoch, const struct cr_vertex *vertex);

#endif
