/* SPDX-License-Identifier: Apache-2.0 */
/* standing_rule.h: how early a client asks a node, and whether it waits for the node
 * (docs/spec/client-pool.md#a-nodes-standing). Pure; tests/vectors/standing.json binds it. */
#ifndef CR_CLIENT_STANDING_RULE_H
#define CR_CLIENT_STANDING_RULE_H

#include <stdbool.h>
#include <stdint.h>

#define CR_AVOID_US (30 * UINT64_C(1000000))

enum cr_standing_event {
    CR_STANDING_CURRENT,     /* it has answered a request or a probe */
    CR_STANDING_STALE,       /* the same, but it says that it may be behind */
    CR_STANDING_SERVED,      /* that answer was not for a probe */
    CR_STANDING_UNREACHABLE, /* there is no connection, or it serves another chain */
    CR_STANDING_SILENT,      /* it has answered nothing for too long */
    CR_STANDING_LATE,        /* one request has taken too long */
    CR_STANDING_OUTVOTED,    /* it has differed from the others, as an honest node may */
    CR_STANDING_OVERRULED,   /* it has differed from the others, as no honest node does */
};

/* A client asks the nodes of a lower rank first. */
enum cr_rank {
    CR_RANK_HEALTHY = 0,
    CR_RANK_STALE,
    CR_RANK_DEMOTED,
    CR_RANK_OVERRULED,
    CR_RANK_ABSENT,
};

/* A node begins with all zero. Only cr_standing_note changes it. */
struct cr_standing {
    bool is_down, is_suspected, is_stale; /* until its next answer */
    uint64_t suspected_until_us;
    uint64_t late_until_us; /* a request was late, and none has been answered since */
    uint64_t demoted_until_us, overruled_until_us;
};

/* Returns whether to tell the user, which is true for one overruled answer in an hour. */
bool cr_standing_note(struct cr_standing *standing, enum cr_standing_event event, uint64_t now_us);
/* Whether nobody should wait for the node only to confirm what another node has said. */
bool cr_standing_is_avoided(const struct cr_standing *standing, uint64_t now_us);
enum cr_rank cr_standing_rank(const struct cr_standing *standing, uint64_t now_us);
/* Whether the link is to blame when `count` nodes, which together have this weight, are slow. */
bool cr_standing_blames_link(uint64_t count, uint64_t weight, uint64_t needed);

#endif
