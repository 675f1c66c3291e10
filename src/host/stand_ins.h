/* SPDX-License-Identifier: Apache-2.0 */
/* stand_ins.h: headers that take the place of committed vertices which the log of a lone member has
 * lost (docs/spec/lost-records.md). Its DAG is a chain with one vertex in each round, so all that a
 * core needs of an old one is known. A stand-in has no bytes, and is never sent or logged. */
#ifndef CR_HOST_STAND_INS_H
#define CR_HOST_STAND_INS_H

#include "consensus/committee.h"
#include "wire/vertex.h"

/* Begins as zeros, with `horizon` set. */
struct cr_stand_ins {
    uint32_t horizon, highest;
    bool is_no_chain;
    struct cr_chain_link {
        struct cr_hash digest; /* zero: no logged vertex names it */
        bool is_logged;
    } links[CR_ROUND_WINDOW]; /* from the horizon on */
};

/* Call it once for each logged vertex above the horizon. */
void cr_stand_ins_note(struct cr_stand_ins *chain, const struct cr_vertex *vertex);
/* Whether only vertices before the last committed leader are lost. The next commit takes its time
 * from that leader, and its transactions from later vertices. */
bool cr_stand_ins_suffice(const struct cr_stand_ins *chain, uint32_t leader_round);
/* Sets header and digest. False: the log has the vertex of this round. */
bool cr_stand_ins_make(const struct cr_stand_ins *chain, const struct cr_committee *committee,
                       uint32_t round, struct cr_vertex *out);

#endif
