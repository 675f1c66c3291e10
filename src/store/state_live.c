/* SPDX-License-Identifier: Apache-2.0 */
/* state_live.c: counts the bytes of live entries in each file. */
#include "store/state_internal.h"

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
        space->delta[slot] = 0;
        space->touched[slot] = false;
    }
    space->touched_count = 0;
}
