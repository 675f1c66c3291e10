/* SPDX-License-Identifier: Apache-2.0 */
/* event_id.h: how nodes and clients name a place in the order (docs/reference/http-events.md). */
#ifndef CR_JSON_EVENT_ID_H
#define CR_JSON_EVENT_ID_H

#include "wire/place.h"

enum {
    /* Positions above those of all transactions. */
    CR_POSITION_OF_COMMIT = 999999998,
    CR_POSITION_LAST = 999999999,
    CR_EVENT_ID_BYTES = 56,
};

struct cr_event_id {
    struct cr_place place;
    bool has_era;
    uint64_t era;
};

/* "COMMIT.POSITION.ERA". The era may be missing, and a commit alone stands for its end. */
bool cr_event_id_read(const char *text, size_t count, struct cr_event_id *out);
/* Returns `out`. */
const char *cr_event_id_write(struct cr_event_id id, char out[CR_EVENT_ID_BYTES]);

#endif
