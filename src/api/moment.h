/* SPDX-License-Identifier: Apache-2.0 */
/* moment.h: the commit whose state an answer shows, and the clock of its estimates. A client sets
 * them by the parameters `at` and `time`, so that all honest nodes give it the same answer
 * (docs/spec/answers.md). */
#ifndef CR_API_MOMENT_H
#define CR_API_MOMENT_H

#include "api/transport.h"
#include "store/state/state.h"

enum { CR_TIME_SKEW_MS_MAX = 10 * 1000 }; /* between `time` and the node's clock */

/* For which commits a route answers. */
enum cr_reach {
    CR_REACH_NONE,   /* it takes neither parameter */
    CR_REACH_RECENT, /* those whose state the node still has */
    CR_REACH_ANY,    /* older ones too, from the rows, the index or the history */
};

struct cr_request_moment {
    enum cr_reach reach;
    bool has_at;
    uint64_t at;
    uint64_t wall_ms; /* 0: the time of the commit counts */
    bool has_commit;  /* false: the answer names the newest one */
    uint64_t commit;
    bool is_too_old; /* for a route of CR_REACH_RECENT */
};

/* Sets request->moment, before each turn of its route. False: a parameter is malformed. */
CR_MUST_CHECK bool cr_moment_parse(struct cr_request *request, enum cr_reach reach);
#define CR_MOMENT_FORM "'at' is the index of a commit, and 'time' a Unix time in milliseconds"

/* False: the commit is not executed yet. Then the request waits or is refused, and its route
 * returns *served. Call it without a snapshot. */
CR_MUST_CHECK bool cr_moment_await(struct cr_request *request, uint64_t commit,
                                   enum cr_served *served);
void cr_moment_show(struct cr_request *request, uint64_t commit);
/* Takes a new snapshot back to the commit of the answer. If there is none yet, the snapshot sets
 * it. If it is too old, the snapshot stays the newest. False: the route cannot use that one. */
CR_MUST_CHECK bool cr_moment_enter(struct cr_request *request, struct cr_state_reader *reader);
enum cr_served cr_moment_refuse_old(struct cr_request *request);

#endif
