/* SPDX-License-Identifier: Apache-2.0 */
#include "store/history/replay.h"

struct visit {
    struct cr_place next;
    uint64_t timestamp_ms;
    cr_replay_each *each;
    void *context;
};

static enum cr_err replay_piece(struct cr_history_cursor *cursor, struct visit *visit)
{
    for (;; visit->next.position = cursor->item.position + 1) {
        const enum cr_err err = cr_history_seek(cursor, visit->next.commit, visit->next.position);
        if (err != CR_OK) return err;
        if (!visit->each(visit->context, &cursor->item)) return CR_ERR_EXISTS;
        if (!cursor->item.is_tx) return CR_OK;
    }
}

static bool is_in_log(const struct cr_commit_walk *walk, uint64_t commit)
{
    return !walk->log || commit > cr_log_floor(walk->log).commit;
}

static enum cr_err visit_tx(struct cr_commit_walk *walk, const struct cr_tx *tx,
                            const struct cr_tx_place *place)
{
    const struct visit *visit = walk->context;
    struct cr_history_item item;
    (void)place;
    if (walk->position < visit->next.position) return CR_OK;
    const enum cr_err err = cr_commit_walk_item(walk, tx, visit->timestamp_ms, &item);
    /* A transaction whose row was pruned meanwhile looks like a copy. */
    if (err != CR_OK) return err == CR_ERR_NOT_FOUND && is_in_log(walk, walk->commit) ? CR_OK : err;
    return visit->each(visit->context, &item) ? CR_OK : CR_ERR_EXISTS;
}

static enum cr_err replay_log(struct cr_commit_walk *walk, struct visit *visit)
{
    struct cr_commit_row row;
    if (!is_in_log(walk, visit->next.commit) ||
        !cr_state_reader_commit(walk->reader, visit->next.commit, &row))
        return CR_ERR_NOT_FOUND;
    visit->timestamp_ms = row.timestamp_ms;
    walk->visit = visit_tx;
    walk->context = visit;
    const enum cr_err err = row.txs_count > 0 ? cr_commit_walk(walk, row.index) : CR_OK;
    if (err != CR_OK) return err;
    const struct cr_history_item end = {.commit = row.index,
                                        .timestamp_ms = row.timestamp_ms,
                                        .digest = row.digest,
                                        .txs_count = row.txs_count,
                                        .movements = cr_commit_walk_closing_movements(walk, &row)};
    return visit->each(visit->context, &end) ? CR_OK : CR_ERR_EXISTS;
}

enum cr_err cr_replay_commit(struct cr_replay *replay, struct cr_place from, cr_replay_each *each,
                             void *context)
{
    struct visit visit = {.next = from, .each = each, .context = context};
    const enum cr_err err = replay_piece(&replay->cursor, &visit);
    return err == CR_OK || err == CR_ERR_EXISTS ? err : replay_log(&replay->walk, &visit);
}
