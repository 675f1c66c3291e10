/* SPDX-License-Identifier: Apache-2.0 */
/* roll_call.h: finds out which members sign now (docs/guides/upgrade.md#stop-a-node).
 *
 * A connection proves nothing, because its node may be catching up or have lost its signer. Nor
 * does the last round of an idle chain, which may be 30 s old. So a member begins two new rounds,
 * and counts those that sign the second. Peers of any version take part. Pure and local. */
#ifndef CR_PEER_ROLL_CALL_H
#define CR_PEER_ROLL_CALL_H

#include "base/authors.h"

enum {
    CR_ROLL_CALL_TRANSIT_US = 200 * 1000, /* so long, packets of a stopped peer may still arrive */
    CR_ROLL_CALL_US_MAX = 3 * 1000 * 1000,
};

/* What the node knows at one moment. It counts itself as connected and heard. */
struct cr_roll_facts {
    uint64_t now_us, epoch;
    bool can_propose;
    uint32_t round_delay_us;
    uint32_t quorum_round;       /* the highest one that a quorum has signed */
    struct cr_authors connected; /* members, without proven equivocators */
    uint32_t last_round[CR_VALIDATORS_MAX];
    /* Its last packet; 0 while it is suspected, or has not yet told its links. */
    uint64_t heard_us[CR_VALIDATORS_MAX];
    /* The members that it says it is not connected to. Version 0.5.0 and older name none. */
    struct cr_authors unlinked[CR_VALIDATORS_MAX];
};

struct cr_roll_call {
    uint64_t began_us, epoch;
    uint32_t round;    /* a member has to sign this one, or a later one */
    bool is_new_round; /* false: this node cannot propose, so the newest round has to do */
    bool has_quorum;   /* a quorum has signed that round */
    struct cr_authors connected, signing;
    struct cr_authors unlinked[CR_VALIDATORS_MAX]; /* as in the facts */
};

struct cr_roll_call cr_roll_call_begin(const struct cr_roll_facts *facts);
/* True: the call is over, because all connected members have signed or its time is up. */
bool cr_roll_call_step(struct cr_roll_call *call, const struct cr_roll_facts *facts);

#endif
