/* SPDX-License-Identifier: Apache-2.0 */
#include "wire/draft.h"

#include <string.h>

#include "wire/cursor.h"

enum { EPOCH_AT = 8, EPOCH_BYTES = 8, SIGNATURE_AFTER = 3 /* algorithm and length */ };

uint64_t cr_draft_epoch(const struct cr_vertex *vertex)
{
    if (vertex->header.epoch != 0) return 0;
    if (vertex->signature_bytes != CR_MLDSA65_SIG_BYTES) return 0;
    return cr_load_le(vertex->signature, EPOCH_BYTES);
}

static void move_epoch(uint8_t *to, uint8_t *from)
{
    memcpy(to, from, EPOCH_BYTES);
    memset(from, 0, EPOCH_BYTES);
}

void cr_draft_make(uint8_t *vertex, size_t header_bytes)
{
    uint8_t *signature = vertex + header_bytes + SIGNATURE_AFTER;
    memset(signature, 0, CR_MLDSA65_SIG_BYTES);
    move_epoch(signature, vertex + EPOCH_AT);
}

void cr_draft_open(uint8_t *vertex, size_t header_bytes)
{
    move_epoch(vertex + EPOCH_AT, vertex + header_bytes + SIGNATURE_AFTER);
}
