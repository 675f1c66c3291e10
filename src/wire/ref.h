/* SPDX-License-Identifier: Apache-2.0 */
/* ref.h: the encoding of a vertex reference in commits and FETCH: round u32 | author u16 |
 * digest[32]. Well-formed if author < CR_VALIDATORS_MAX. */
#ifndef CR_WIRE_REF_H
#define CR_WIRE_REF_H

#include "wire/cursor.h"
#include "wire/vertex.h"

/* `encoded` holds count x CR_REF_BYTES bytes. */
bool cr_refs_are_well_formed(const uint8_t *encoded, size_t count);
void cr_load_refs(const uint8_t *encoded, size_t count, struct cr_ref *out);
/* Asserts that the reference is well-formed. */
void cr_write_ref(struct cr_writer *writer, const struct cr_ref *ref);

#endif
