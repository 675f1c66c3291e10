/* SPDX-License-Identifier: Apache-2.0 */
/* replay.h: reads executed commits as items of the history, from a piece or else from the log. */
#ifndef CR_STORE_HISTORY_REPLAY_H
#define CR_STORE_HISTORY_REPLAY_H

#include "store/history/commit_walk.h"
#include "store/history/history.h"
#include "wire/place.h"

/* False ends the replay. Of the end of a commit only time, digest, `txs_count` and movements
 * are set. */
typedef bool cr_replay_each(void *context, const struct cr_history_item *item);

/* Set `cursor.history`, `walk.log` and `walk.reader`. Close the cursor after a series of calls. */
struct cr_replay {
    struct cr_history_cursor cursor;
    struct cr_commit_walk walk;
};

/* Visits the rest of one commit: the transactions from `from.position` on, and its end.
 * CR_ERR_EXISTS: `each` has ended it. Other errors: the commit is pruned or damaged. */
CR_MUST_CHECK enum cr_err cr_replay_commit(struct cr_replay *replay, struct cr_place from,
                                           cr_replay_each *each, void *context);

#endif
