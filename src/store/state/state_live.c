/* SPDX-License-Identifier: Apache-2.0 */
/* state_live.c: counts the bytes of live entries in each file, and notes which ones have died. */
#include <stdlib.h>

#include "store/state/state_internal.h"

enum { BYTES_PER_BIT = 32, BITS_BYTES = CR_BATCH_FILE_BYTES / BYTES_PER_BIT / 8 };

static void note_dead(struct cr_state_space *space, uint64_t place)
{
    uint8_t **bits = &space->dead[cr_place_file(place) % CR_STATE_FILES_MAX];
    const uint32_t bit = cr_place_offset(place) / BYTES_PER_BIT;
    if (*bits == NULL && space->dead_bytes_left >= BITS_BYTES) {
        *bits = calloc(BITS_BYTES, 1);
        if (*bits != NULL) space->dead_bytes_left -= BITS_BYTES;
    }
    if (*bits != NULL) (*bits)[bit / 8] |= (uint8_t)(1u << bit % 8);
}

void cr_state_space_prefetch(const struct cr_state_space *space, uint64_t place)
{
    const uint8_t *bits = space->dead[cr_place_file(place) % CR_STATE_FILES_MAX];
    if (bits != NULL) __builtin_prefetch(&bits[cr_place_offset(place) / BYTES_PER_BIT / 8]);
}

bool cr_state_is_known_dead(const struct cr_state_space *space, uint64_t place)
{
    const uint8_t *bits = space->dead[cr_place_file(place) % CR_STATE_FILES_MAX];
    const uint32_t bit = cr_place_offset(place) / BYTES_PER_BIT;
    return bits != NULL && (bits[bit / 8] >> bit % 8 & 1) != 0;
}

void cr_state_forget_dead(struct cr_state_space *space, uint32_t slot)
{
    if (space->dead[slot] == NULL) return; /* leaves untouched pages of the array so */
    free(space->dead[slot]);
    space->dead[slot] = NULL;
    space->dead_bytes_left += BITS_BYTES;
}

static void add_bytes(struct cr_state_space *space, uint64_t place, int64_t sign)
{
    const uint32_t slot = cr_place_file(place) % CR_STATE_FILES_MAX;
    if (place == 0) return;
    if (!space->touched[slot]) {
        space->touched[slot] = true;
        space->touched_slots[space->touched_count++] = slot;
    }
    space->delta[slot] += sign * cr_place_bytes(place);
}

void cr_state_space_replace(struct cr_state_db *db, uint64_t old_place, uint64_t new_place)
{
    add_bytes(&db->space, old_place, -1);
    add_bytes(&db->space, new_place, 1);
    if (old_place != 0) note_dead(&db->space, old_place);
}

void cr_state_space_end(struct cr_state_db *db, bool keep)
{
    struct cr_state_space *space = &db->space;
    for (uint32_t i = 0; i < space->touched_count; i++) {
        const uint32_t slot = space->touched_slots[i];
        if (keep) {
            space->live[slot] += (uint64_t)space->delta[slot];
            space->live_total += (uint64_t)space->delta[slot];
            space->changed[slot] = db->executions;
        }
        if (!keep || space->live[slot] == 0) cr_state_forget_dead(space, slot);
        space->delta[slot] = 0;
        space->touched[slot] = false;
    }
    space->touched_count = 0;
}
