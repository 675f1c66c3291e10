/* SPDX-License-Identifier: Apache-2.0 */
/* follow.h: events, each once and in order (docs/spec/following.md).
 *
 * A call is one round of asking, and can be started again for the next. It sends the requests and
 * checks the pages; follow_rule.h says whom it asks and what counts. */
#ifndef CR_CLIENT_FOLLOW_H
#define CR_CLIENT_FOLLOW_H

#include "client/call.h"
#include "client/follow_changes.h"
#include "client/follow_rule.h"

struct cr_follow_order {
    const char *query; /* "limit=1000&prefix=a", without `after`; is copied */
    bool has_after;    /* else the first round finds the present, and has no events */
    struct cr_event_id after;
    uint32_t wait_seconds;
};
/* The call ends with CR_OK, also without events. CR_ERR_UNAVAILABLE: no node serves them now.
 * Else most nodes refuse, and the call has one such answer. CR_ERR_MALFORMED: the query.
 * CR_ERR_PERMISSION: the token. CR_ERR_NOT_FOUND: they have pruned the next commit.
 * CR_ERR_MISMATCH: a recovery has come since `after`. NULL: out of memory. */
struct cr_call *cr_follow_start(struct cr_client *client, const struct cr_follow_order *order);
/* cr_call_next_change then leaves out the changes to other records. */
void cr_follow_set_prefix(struct cr_call *call, const struct cr_record_key *prefix);
/* The next round of a call that is done. After a failure it begins with a pause. */
void cr_follow_again(struct cr_call *call, uint32_t wait_seconds);

struct cr_follow_page {
    json_t *events;           /* borrowed: [{"id", "event", "data"}]; NULL: none */
    struct cr_event_id after; /* no event up to here is missing */
    struct cr_place searched; /* the same, but one node's word if no other answers */
    bool more;                /* a node has further commits */
    const char *stale;        /* as in the header Creto-Stale, if only such nodes answer */
};
struct cr_follow_page cr_follow_page_of(const struct cr_call *call);

#endif
