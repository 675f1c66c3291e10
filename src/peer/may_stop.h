/* SPDX-License-Identifier: Apache-2.0 */
/* may_stop.h: whether the chain goes on if one node stops now (docs/guides/upgrade.md#stop-a-node).
 *
 * It does if the other members that sign are a quorum, by the votes of this epoch and by those of
 * the next, which can begin at any moment. A standby or a jailed seat signs nothing, so it counts
 * in neither. Nor does a member that lacks connections to a quorum of the others that count: it may
 * sign only because the node that stops passes vertices on. Pure and local. */
#ifndef CR_PEER_MAY_STOP_H
#define CR_PEER_MAY_STOP_H

#include "peer/roll_call.h"

enum cr_stop_reason {
    CR_STOP_UNKNOWN = 0,
    /* no */
    CR_STOP_ALWAYS_NEEDED, /* even all others together are no quorum */
    CR_STOP_NEEDED,
    CR_STOP_NEEDED_NEXT, /* by the votes of the next epoch */
    /* yes */
    CR_STOP_QUORUM_REMAINS,
    CR_STOP_NO_VOTES,
};

struct cr_stop_question {
    uint32_t seat;   /* that is to stop; CR_VALIDATORS_MAX: the node has none */
    bool is_current; /* the node that answers is ready or following */
    uint64_t epoch;
    uint64_t votes[CR_VALIDATORS_MAX], next_votes[CR_VALIDATORS_MAX];
    struct cr_authors rekeyed; /* seats that have another consensus key in the next epoch */
    struct cr_roll_call call;  /* that began after the question; zeros: none has ended */
};

/* The figures are those of the epoch that decides; zeros if the reason needs none. */
struct cr_stop_answer {
    enum cr_stop_reason reason;
    uint64_t remaining, quorum;
    struct cr_authors missing; /* the other seats with votes that do not count */
    struct cr_authors cut_off; /* those of them that sign, but lack connections */
};

struct cr_stop_answer cr_may_stop(const struct cr_stop_question *question);
bool cr_stop_is_allowed(enum cr_stop_reason reason);
const char *cr_stop_reason_name(enum cr_stop_reason reason);

#endif
