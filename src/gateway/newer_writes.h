/* SPDX-License-Identifier: Apache-2.0 */
/* newer_writes.h: finds the records that other transactions have written since a recovery, and
 * protects them from the undone writes of the sequence.
 *
 * A write can replace only a record of its own account, so the events of that account are enough.
 * Unlike the state they also show deletes, and unlike the history they need no index. */
#ifndef CR_GATEWAY_NEWER_WRITES_H
#define CR_GATEWAY_NEWER_WRITES_H

#include "client/follow.h"
#include "gateway/sequence.h"

enum cr_search {
    CR_SEARCH_RUNS,
    CR_SEARCH_FAILED,   /* `fault` says why */
    CR_SEARCH_COMPLETE, /* up to the time of its start */
    CR_SEARCH_TOO_LATE, /* the events are pruned, or all undone transactions have expired */
};

/* Its owner sets the first three members, and zeroes the rest. */
struct cr_newer_writes {
    struct cr_client *client;
    struct cr_journal *journal;
    struct cr_hash account;

    struct cr_call *call; /* it has no user. NULL: no search runs */
    const char *fault;
    struct cr_event_id searched; /* the next search of this era goes on from here */
    uint64_t expired_commit;     /* after it no undone transaction can execute */
    bool has_present;
    struct cr_place present;
};

/* False: out of memory. */
bool cr_newer_writes_search(struct cr_newer_writes *newer, const struct cr_sequence *sequence);
/* Its call is done. */
enum cr_search cr_newer_writes_take_answer(struct cr_newer_writes *newer);
void cr_newer_writes_stop(struct cr_newer_writes *newer);

#endif
