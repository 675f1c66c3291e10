/* SPDX-License-Identifier: Apache-2.0 */
/* commit_set.h: a set of commits with few gaps, such as those that a history has. */
#ifndef CR_STORE_HISTORY_COMMIT_SET_H
#define CR_STORE_HISTORY_COMMIT_SET_H

#include "store/history/history.h"

enum { CR_COMMIT_SET_RANGES_MAX = 256 };

struct cr_commit_set {
    uint32_t count;
    struct cr_commit_range ranges[CR_COMMIT_SET_RANGES_MAX]; /* ascending, with gaps between */
};

/* `range` may be empty. A set that is full loses its newest range. */
void cr_commit_set_add(struct cr_commit_set *set, struct cr_commit_range range);
/* Removes the commits that `other` does not have. */
void cr_commit_set_intersect(struct cr_commit_set *set, const struct cr_commit_set *other);
/* The oldest commits of `all` that its subset `part` does not have. False: the sets are equal. */
bool cr_commit_set_find_missing(const struct cr_commit_set *part, const struct cr_commit_set *all,
                                struct cr_commit_range *out);
/* The newest range that begins with `commit` or before it. Zeros: there is none. */
struct cr_commit_range cr_commit_set_find(const struct cr_commit_set *set, uint64_t commit);

/* The commits up to `last` that are in intact pieces, and for which cr_history_has holds. */
void cr_commit_set_of_history(struct cr_history *history, uint64_t last, struct cr_commit_set *out);

#endif
