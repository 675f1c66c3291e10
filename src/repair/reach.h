/* SPDX-License-Identifier: Apache-2.0 */
/* reach.h: up to which commit the log and the state of a node reach, and those that repairs have
 * set aside. Records behind damage count, too. Failures stay in the job; damage is none. */
#ifndef CR_REPAIR_REACH_H
#define CR_REPAIR_REACH_H

#include "repair/job.h"

struct cr_reached {
    uint64_t commit; /* 0: the files have none of this chain */
    uint64_t era;    /* 0 before the first recovery. A recovery commit begins its era */
    struct cr_hash digest;
    uint64_t repair; /* the number of the repair that keeps the files; 0: the node uses them */
    uint64_t epoch, time_ms; /* only of a state */
};

struct cr_reach {
    struct cr_reached log, state;
};

/* By era, and then by commit. */
bool cr_reached_is_before(const struct cr_reached *a, const struct cr_reached *b);
struct cr_reached cr_reach_newest(const struct cr_reach *reach);

/* Of the files of one repair, or with 0 of those in use. */
struct cr_reach cr_reach_find(struct cr_repair_job *job, const struct cr_hash *genesis_id,
                              uint64_t repair);
struct cr_reached cr_reach_find_state(struct cr_repair_job *job, const struct cr_hash *genesis_id,
                                      uint64_t repair);
/* The newest log and the newest state among all repairs. */
struct cr_reach cr_reach_find_aside(struct cr_repair_job *job, const struct cr_hash *genesis_id);
/* The node's log has the commits after this one. A log that is missing or has a damaged floor is
 * dealt with first, so it counts as whole. */
uint64_t cr_reach_find_floor(struct cr_repair_job *job, const struct cr_hash *genesis_id);

#endif
