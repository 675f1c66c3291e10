/* SPDX-License-Identifier: Apache-2.0 */
/* follow_rule.h: whom a follower asks next, and which events it delivers (docs/spec/following.md).
 * Pure. The libraries for JavaScript and Python have the same function, and
 * tests/vectors/follow.json binds all three. */
#ifndef CR_CLIENT_FOLLOW_RULE_H
#define CR_CLIENT_FOLLOW_RULE_H

#include <jansson.h>

#include "base/authors.h"
#include "json/event_id.h"

/* In place of a kept commit: the client's context is older than the recovery, or the node names no
 * commit. Their order is that in which reports are preferred. */
#define CR_KEPT_OUTDATED INT64_C(-1)
#define CR_KEPT_UNNAMED  INT64_MAX

enum cr_source_state {
    CR_SOURCE_UNASKED,
    CR_SOURCE_ASKED,
    CR_SOURCE_LATE,
    CR_SOURCE_PAGE,
    CR_SOURCE_RECOVERED, /* it reports a recovery since the position */
    CR_SOURCE_REFUSED,   /* for a reason that lasts, such as pruning */
    CR_SOURCE_FAILED,
};

/* A node, and what it has said in this round. */
struct cr_follow_source {
    enum cr_source_state state;
    uint64_t weight;
    uint32_t seat;    /* sources with one seat count once; CR_VALIDATORS_MAX: it shares none */
    bool is_avoided;  /* it has hung in an earlier call */
    bool is_repeated; /* it was asked twice in this round */
    struct cr_place searched; /* by its earlier pages, it has no further event up to here */
    /* of a page */
    json_t *events; /* in order, and after `searched` and the position */
    struct cr_event_id next;
    bool more, is_stale;
    /* of a recovery, and of a refusal */
    int64_t kept_commit;
    char problem[32];
};

struct cr_follow_survey {
    uint64_t needed; /* weight */
    bool is_strict;  /* unconfirmed events do not count */
    bool compares;   /* else the client believes one node in its reads */
    bool has_after;  /* else the round finds the present */
    struct cr_event_id after;
    uint32_t wait_seconds; /* for news */
    struct cr_authors nodes;
    struct cr_follow_source sources[CR_VALIDATORS_MAX];
};

struct cr_follow_verdict {
    enum {
        CR_FOLLOW_ASK, /* one of `nodes`, which may hold the request for `wait_seconds` */
        CR_FOLLOW_WAIT,
        /* the ends of a round */
        CR_FOLLOW_DELIVER, /* `nodes` confirm `count` events of `node`; move to `after` */
        CR_FOLLOW_UNSERVED,
        CR_FOLLOW_RECOVERED,
        CR_FOLLOW_REFUSED,
    } step;
    struct cr_authors nodes;
    uint32_t wait_seconds, node;
    size_t count;
    struct cr_event_id after;
    bool is_confirmed;
    bool is_ahead; /* `node` has an event that another node has yet to reach */
    bool more;
    struct cr_authors overruled;
    struct cr_authors reports; /* whose recovery or refusal the caller may pass on */
    struct cr_place searched[CR_VALIDATORS_MAX]; /* for the next round */
};

void cr_follow_judge(const struct cr_follow_survey *survey, struct cr_follow_verdict *verdict);
/* Of an item of `events`. */
struct cr_place cr_follow_place_of(const json_t *event);

#endif
