/* SPDX-License-Identifier: Apache-2.0 */
#include "store/history/transcriber.h"

#include <inttypes.h>
#include <stdlib.h>

#include "ledger/epochs/validators.h"
#include "os/report.h"
#include "store/history/commit_walk.h"
#include "store/history/history_internal.h"
#include "wire/features.h"

enum { STEP_BYTES = 1024 * 1024, STEP_COMMITS = 256 }; /* under one snapshot of the state */

struct cr_transcriber {
    struct cr_history *history;
    struct cr_state_reader *reader;
    struct cr_piece_writer *writer; /* NULL: no piece is begun */
    bool is_complete;               /* that piece is */
    bool drains, needs_proof;
    uint64_t unreadable;      /* a commit that could not be read; a piece ends before it */
    uint64_t summaries_epoch; /* this one and all later ones have summaries */
    struct cr_commit_walk walk;
};

/* ---- one commit ---- */

static enum cr_err add_tx(void *writer, const struct cr_history_item *item,
                          const struct cr_tx_place *place)
{
    (void)place;
    cr_piece_add(writer, item);
    return CR_OK;
}

static bool has_summaries(struct cr_transcriber *t, uint64_t epoch)
{
    struct cr_entry_committee committee;
    if (epoch < t->summaries_epoch &&
        cr_validators_stakes(t->history->genesis, cr_state_reader_state(t->reader), epoch,
                             &committee) &&
        cr_protocol_has(committee.protocol, CR_FEATURE_SUMMARIES))
        t->summaries_epoch = epoch;
    return epoch >= t->summaries_epoch;
}

/* Of a commit without transactions only the epoch is not in its row. So its record may be lost. */
static bool describe_empty(struct cr_transcriber *t, const struct cr_commit_row *row,
                           struct cr_handover_visit *visit)
{
    struct cr_ledger_head head;
    if (row->txs_count > 0 ||
        !cr_protocol_has(t->history->genesis->protocol, CR_FEATURE_SUMMARIES) ||
        row->index <= cr_log_floor(t->history->log).commit)
        return false;
    visit->commit.closing =
        cr_state_reader_old_head(t->reader, row->index, &head) && head.epoch.index == row->index;
    return true;
}

static enum cr_err add_commit(struct cr_transcriber *t, uint64_t index, bool *is_closing)
{
    const struct cr_summaries *chain = &t->writer->chain;
    struct cr_commit_row row;
    struct cr_handover_visit visit = {
        .reader = CR_HANDOVER_HISTORY, .each = add_tx, .context = t->writer, .commit.index = index};
    struct cr_ledger_head head;
    if (!cr_state_reader_commit(t->reader, index, &row)) return CR_ERR_CORRUPT;
    const enum cr_err err = cr_commit_walk_items(&t->walk, t->history->options.handover, &visit);
    if (err != CR_OK && !describe_empty(t, &row, &visit)) return err;
    struct cr_history_item end = {.commit = index,
                                  .timestamp_ms = row.timestamp_ms,
                                  .digest = row.digest,
                                  .txs_count = row.txs_count,
                                  .effects = row.effects_digest,
                                  .movements = cr_commit_walk_closing_movements(&t->walk, &row)};
    if (has_summaries(t, visit.commit.epoch)) end.state_root = row.state_root;
    const bool has_refused = row.txs_count != chain->log.size - chain->last.log_size;
    if (has_refused && cr_state_reader_old_head(t->reader, index, &head))
        end.results = head.results;
    cr_piece_add(t->writer, &end);
    *is_closing = visit.commit.closing;
    return CR_OK;
}

/* ---- one piece ---- */

/* The chain after a commit. An older version has stored no heads, so there may be only a digest.
 * Then digests are stated until a piece begins at a head. */
static enum cr_err find_start(struct cr_transcriber *t, uint64_t commit, struct cr_summaries *out)
{
    struct cr_history_cursor cursor = {.history = t->history, .chain = out};
    struct cr_commit_row row = {0};
    struct cr_ledger_head head;
    const bool has_row = cr_state_reader_commit(t->reader, commit, &row);
    /* After a recovery, a head may be left of the abandoned branch. */
    if (cr_state_reader_old_head(t->reader, commit, &head) &&
        (!has_row || cr_hash_equal(&head.effects_digest, &row.effects_digest))) {
        cr_summaries_begin(out, &head);
        return CR_OK;
    }
    const enum cr_err err = cr_history_seek(&cursor, commit, CR_COMMIT_END);
    cr_history_cursor_close(&cursor);
    if (err == CR_OK && cr_hash_equal(&out->effects, &row.effects_digest)) return CR_OK;
    head = (struct cr_ledger_head){.index = commit, .effects_digest = row.effects_digest};
    cr_summaries_begin(out, &head);
    return err == CR_ERR_NOT_FOUND || err == CR_ERR_CORRUPT ? CR_OK : err;
}

static void drop_piece(struct cr_transcriber *t)
{
    cr_piece_writer_free(t->writer);
    t->writer = NULL;
    t->is_complete = false;
}

static enum cr_err begin_piece(struct cr_transcriber *t, uint64_t first)
{
    struct cr_summaries start;
    const enum cr_err err = find_start(t, first - 1, &start);
    if (err != CR_OK) return err;
    t->writer = cr_piece_create(&t->history->folder, "writing", &start);
    return t->writer ? CR_OK : CR_ERR_FULL;
}

static void leave_to_peers(struct cr_history *h, uint64_t last)
{
    pthread_mutex_lock(&h->lock);
    h->unreadable = last;
    h->is_settled = false;
    pthread_mutex_unlock(&h->lock);
}

/* The piece is written again up to the commit before. Then that commit is left to the peers. */
static void give_up(struct cr_transcriber *t, const struct cr_gap *gap, uint64_t commit)
{
    struct cr_history *h = t->history;
    drop_piece(t);
    if (commit <= cr_log_floor(h->log).commit) return;
    const bool is_again = t->unreadable == commit;
    t->unreadable = commit;
    if (!is_again) return;
    leave_to_peers(h, gap->is_repair ? gap->range.last : commit);
    if (t->needs_proof) return;
    cr_report(CR_LOG_LEVEL_ERROR, "store", "history-gap",
              "commit=%" PRIu64 " text=\"the log is damaged here; the history of this commit is "
              "fetched from a peer, if one has it\"",
              commit);
}

/* A piece that follows a gap gives no receipts. It ends where the next one can begin at a head. */
static bool can_resume(struct cr_transcriber *t, uint64_t commit)
{
    struct cr_ledger_head head;
    return t->unreadable > 0 && t->writer->chain.is_broken &&
           cr_state_reader_old_head(t->reader, commit, &head);
}

static enum cr_err add_commits(struct cr_transcriber *t, const struct cr_gap *gap,
                               uint64_t executed)
{
    const struct cr_piece_writer *w = t->writer;
    const uint64_t last = cr_min(executed, w->chain.last.index + STEP_COMMITS);
    const uint64_t bytes = w->bytes + STEP_BYTES;
    if (w->chain.last.index >= executed) return CR_ERR_NOT_FOUND;
    while (!t->is_complete && w->chain.last.index < last && w->bytes < bytes) {
        const uint64_t commit = w->chain.last.index + 1;
        bool may_end = false;
        const enum cr_err err = add_commit(t, commit, &may_end);
        if (err == CR_ERR_CORRUPT || err == CR_ERR_CHECKSUM || err == CR_ERR_NOT_FOUND) {
            give_up(t, gap, commit);
            return CR_OK;
        }
        if (err != CR_OK) return err;
        may_end = may_end || w->bytes >= t->history->options.piece_bytes ||
                  commit + 1 == t->unreadable || can_resume(t, commit);
        t->is_complete = commit == gap->range.last || (may_end && !gap->is_repair) || w->error != 0;
    }
    return CR_OK;
}

/* A chain that still has protocol 1 needs no history while it keeps its whole log. */
static enum cr_err add_some(struct cr_transcriber *t, const struct cr_gap *gap)
{
    struct cr_ledger_head head;
    if (!cr_state_reader_head(t->reader, &head) || (cr_hash_is_zero(&head.results) && !t->drains) ||
        head.index < gap->range.first)
        return CR_ERR_NOT_FOUND;
    /* Without its floor, a log seems to have all pruned commits. No file is begun for these. */
    if (t->needs_proof &&
        !cr_state_reader_commit(t->reader, gap->range.first, &(struct cr_commit_row){0})) {
        leave_to_peers(t->history, gap->range.first);
        return CR_OK;
    }
    const enum cr_err err = t->writer ? CR_OK : begin_piece(t, gap->range.first);
    return err == CR_OK ? add_commits(t, gap, head.index) : err;
}

static enum cr_err end_piece(struct cr_transcriber *t, struct cr_store_failure *failure)
{
    enum cr_err err = CR_OK;
    CR_ASSERT(t->writer != NULL);
    if (t->needs_proof && t->writer->chain.is_broken)
        leave_to_peers(t->history, t->writer->chain.last.index);
    else
        err = cr_history_add(t->history, t->writer, CR_FROM_LOG, failure);
    drop_piece(t);
    return err;
}

/* The floor of the log may have risen into the piece, if the operator keeps little. */
static bool fills(const struct cr_piece_writer *w, const struct cr_gap *gap)
{
    const uint64_t next = w->chain.last.index + 1;
    return w->first <= gap->range.first && gap->range.first <= next && next <= gap->range.last;
}

enum cr_err cr_transcriber_step(struct cr_transcriber *t, struct cr_store_failure *failure)
{
    const struct cr_gap gap = cr_history_gap_in_log(t->history);
    if (t->writer && !fills(t->writer, &gap)) drop_piece(t);
    enum cr_err err = cr_state_reader_begin(t->reader);
    if (err == CR_OK) {
        err = add_some(t, &gap);
        const enum cr_err read = cr_state_reader_end(t->reader);
        if (read != CR_OK) err = read;
    }
    if (err == CR_OK && t->is_complete) return end_piece(t, failure);
    if (err == CR_OK || err == CR_ERR_NOT_FOUND) return err;
    drop_piece(t);
    return cr_store_fail(failure, err, "cannot read the commits from %" PRIu64 " on for '%s': %s",
                         gap.range.first, t->history->path, cr_err_text(err));
}

static enum cr_err write_all(struct cr_transcriber *t, struct cr_store_failure *failure)
{
    enum cr_err err = CR_OK;
    while (err == CR_OK)
        err = cr_transcriber_step(t, failure);
    if (err != CR_ERR_NOT_FOUND) return err;
    return t->writer ? end_piece(t, failure) : CR_OK;
}

enum cr_err cr_transcriber_drain(struct cr_transcriber *t, struct cr_store_failure *failure)
{
    t->drains = true;
    return write_all(t, failure);
}

enum cr_err cr_transcriber_rescue(struct cr_transcriber *t, struct cr_store_failure *failure)
{
    t->needs_proof = true;
    return write_all(t, failure);
}

struct cr_transcriber *cr_transcriber_new(struct cr_history *history, struct cr_state_db *db)
{
    struct cr_transcriber *t = calloc(1, sizeof *t);
    if (!t || cr_state_reader_open(db, &t->reader) != CR_OK) {
        free(t);
        return NULL;
    }
    t->history = history;
    t->summaries_epoch =
        cr_protocol_has(history->genesis->protocol, CR_FEATURE_SUMMARIES) ? 0 : UINT64_MAX;
    t->walk.log = history->log;
    t->walk.reader = t->reader;
    return t;
}

void cr_transcriber_free(struct cr_transcriber *t)
{
    if (!t) return;
    drop_piece(t);
    cr_state_reader_close(t->reader);
    free(t);
}
