/* SPDX-License-Identifier: Apache-2.0 */
/* team.h: threads that share the parts of a job. Pure code is given a team and starts no thread
 * itself. What it computes must not depend on which member does a part, or when. */
#ifndef CR_BASE_TEAM_H
#define CR_BASE_TEAM_H

#include <stdint.h>

enum { CR_TEAM_PARTS_MAX = 16 };

/* `member` is below the size of the team, and does one part at a time. The caller is member 0. */
typedef void cr_team_job(void *job, uint32_t part, uint32_t member);

struct cr_team {
    uint32_t size;
    /* Calls `each` once for each part, and returns when all have ended. One job at a time. */
    void (*run)(struct cr_team *team, cr_team_job *each, void *job, uint32_t parts);
};

#endif
