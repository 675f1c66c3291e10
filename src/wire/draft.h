/* SPDX-License-Identifier: Apache-2.0 */
/* draft.h: how the log keeps an own vertex that is not signed yet (docs/spec/log.md, "Drafts"): as
 * a vertex of epoch 0, whose signature has the real epoch and then zeros. No chain has that epoch,
 * so every reader of the log passes over it, also an older program. */
#ifndef CR_WIRE_DRAFT_H
#define CR_WIRE_DRAFT_H

#include "wire/vertex.h"

/* The epoch of a draft; 0: this vertex is none. */
uint64_t cr_draft_epoch(const struct cr_vertex *vertex);
/* Both change an encoded vertex in place: into a draft, and back into one with a signature of
 * zeros. */
void cr_draft_make(uint8_t *vertex, size_t header_bytes);
void cr_draft_open(uint8_t *vertex, size_t header_bytes);

#endif
