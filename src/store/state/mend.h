/* SPDX-License-Identifier: Apache-2.0 */
/* mend.h: an open state repairs a damaged page or entry in place, in the thread that has read it
 * (docs/spec/pages.md#damage). It corrects one wrong bit, makes a page again from its entries, and
 * asks its peers for the rest. */
#ifndef CR_STORE_STATE_MEND_H
#define CR_STORE_STATE_MEND_H

#include "store/state/state.h"
#include "wire/cursor.h"

enum { CR_MEND_REQUEST_BYTES = 4 + CR_HASH_BYTES };

struct cr_mend_peers {
    void *context;
    /* Sends a request of CR_STATE_HISTORY to one peer after another, and waits, until `accepts`
     * returns true for an answer. One thread at a time calls it. False: none was accepted. */
    bool (*ask)(void *context, uint64_t number, const uint8_t request[CR_MEND_REQUEST_BYTES],
                bool (*accepts)(void *argument, struct cr_reader answer), void *argument);
};

/* Zeros: there are none. It waits until no thread asks the former ones. */
void cr_mend_use_peers(struct cr_state_db *db, struct cr_mend_peers peers);

/* How often reads have met damage since the state was opened. Any thread. */
uint64_t cr_mend_damage_count(const struct cr_state_db *db);

bool cr_mend_is_request(struct cr_reader request);
/* Answers from the present state, or from a snapshot. False: neither has that subtree. For the
 * thread that calls cr_snapshot_read. */
bool cr_mend_serve(struct cr_state_db *db, uint64_t number, struct cr_reader request,
                   struct cr_writer *out);

/* `creto repair` and `creto backup new` leave this file in the folder of a damaged state. The
 * scrubber then reads all of that state at once. */
#define CR_STATE_SUSPECT "suspect"

#endif
