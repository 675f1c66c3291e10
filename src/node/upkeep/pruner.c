/* SPDX-License-Identifier: Apache-2.0 */
#include "node/upkeep/pruner.h"

#include <inttypes.h>

#include "os/report.h"
#include "store/state/snapshot.h"
#include "wire/commit_record.h"

#define MINUTE_US (UINT64_C(60) * 1000 * 1000)
#define WEEK_MS   (UINT64_C(7) * 24 * 60 * 60 * 1000)
#define GIB       (UINT64_C(1) << 30)

/* What keeps the log beyond its bound, and for how long that is normal. */
struct obstacle {
    const char *text; /* NULL: nothing */
    uint64_t patience_us;
};

static uint64_t less(uint64_t a, uint64_t b)
{
    return a - cr_min(a, b);
}

/* After a log was moved away, rows below the floor name segments that the new one does not have. */
static uint64_t bytes_from(const struct cr_pruner *p, const struct cr_log_position *position)
{
    struct cr_log_stats log;
    cr_log_stats(p->log, &log);
    return less(log.segments, position->segment) * CR_LOG_SEGMENT_BYTES;
}

/* The newest commit that is beyond the bound and may go, by a binary search; or else the floor. */
static uint64_t find_newest(struct cr_pruner *p, struct cr_bound bound,
                            const struct cr_ledger_head *snapshots)
{
    struct cr_commit_row row;
    uint64_t goes = cr_log_floor(p->log).commit;
    for (uint64_t stays = snapshots[CR_SNAPSHOTS - 1].index + 1; goes + 1 < stays;) {
        const uint64_t middle = goes + (stays - goes) / 2;
        if (!cr_state_reader_commit(p->reader, middle, &row)) break;
        const bool is_beyond = bytes_from(p, &row.position) >= bound.bytes ||
                               less(snapshots[0].timestamp_ms, row.timestamp_ms) >= bound.ms;
        if (is_beyond && row.position.sequence <= cr_log_durable(p->log))
            goes = middle;
        else
            stays = middle;
    }
    return goes;
}

/* Whether the log still has commits below its floor that have no piece, because their results were
 * lost with the state. A backup can execute them, and they may have no other copy. */
static bool has_stranded_commits(struct cr_pruner *p)
{
    const uint64_t missing = cr_history_missing(p->history);
    struct cr_log_position position = cr_log_floor(p->log).position;
    struct cr_commit_record record;
    struct cr_commit_view commit;
    enum cr_log_kind kind;
    size_t count;
    while (missing > 0 &&
           cr_log_next(p->log, &position, &kind, p->record, sizeof p->record, &count) == CR_OK) {
        if (kind != CR_LOG_COMMIT) continue;
        return cr_commit_record_open(p->record, count, &record, &commit) == CR_OK &&
               commit.head.index <= missing;
    }
    return false;
}

/* Sets `wanted` and `limits`. Returns the newest commit that may go now; index 0: none. The log
 * gives way first, so the history gets all bytes but those that the snapshots need. */
static struct cr_commit_row plan(struct cr_pruner *p, const struct cr_retention *retention,
                                 const struct cr_ledger_head *snapshots)
{
    struct cr_history_stats history;
    struct cr_commit_row row;
    cr_history_stats(p->history, &history);
    const struct cr_bound log = {
        cr_min(retention->log.ms, retention->all.ms),
        cr_min(retention->log.bytes, less(retention->all.bytes, history.bytes))};
    p->wanted = find_newest(p, log, snapshots);
    uint64_t secured = cr_min(p->wanted, cr_history_secured(p->history));
    if (secured > cr_log_floor(p->log).commit && !retention->is_disk_short &&
        has_stranded_commits(p))
        secured =
            cr_min(secured, find_newest(p, (struct cr_bound){WEEK_MS, UINT64_MAX}, snapshots));
    if (cr_state_reader_commit(p->reader, snapshots[CR_SNAPSHOTS - 1].index, &row))
        p->limits.bytes = less(retention->all.bytes, bytes_from(p, &row.position));
    const uint64_t index = cr_max(find_newest(p, retention->all, snapshots), secured);
    if (index <= cr_log_floor(p->log).commit || !cr_state_reader_commit(p->reader, index, &row))
        row.index = 0;
    return row;
}

/* CR_ERR_NOT_FOUND: that would delete no segment. */
static enum cr_err raise_floor(struct cr_pruner *p, const struct cr_retention *retention,
                               const struct cr_commit_row *row)
{
    struct cr_log_floor floor = cr_log_floor(p->log);
    struct cr_commit_record record;
    struct cr_commit_view commit;
    enum cr_log_kind kind;
    size_t count;
    if (row->index == 0 ||
        cr_log_read(p->log, &row->position, &kind, p->record, sizeof p->record, &count) != CR_OK ||
        cr_commit_record_open(p->record, count, &record, &commit) != CR_OK ||
        record.scan.segment <= floor.position.segment)
        return CR_ERR_NOT_FOUND;
    floor.commit = row->index;
    floor.position = record.scan; /* later commits contain vertices from here on */
    if (retention->trusted.number > 0) floor.trusted = retention->trusted;
    const enum cr_err err = cr_log_prune(p->log, &floor, &p->failure);
    if (err == CR_OK)
        cr_report(CR_LOG_LEVEL_INFO, "store", "pruned", "first_commit=%" PRIu64, floor.commit + 1);
    return err;
}

static struct obstacle wait_for_snapshots(const struct cr_pruner *p,
                                          const struct cr_retention *retention)
{
    const struct cr_log_floor floor = cr_log_floor(p->log);
    if (less(bytes_from(p, &floor.position), GIB) <=
        cr_min(retention->log.bytes, retention->all.bytes))
        return (struct obstacle){0};
    return (struct obstacle){"the log is beyond its bound, but there is no new snapshot; look for "
                             "failed saves, and whether epochs end",
                             180 * MINUTE_US};
}

/* Only the age counts, so that a backup has the small pieces before they are merged. Otherwise it
 * would keep some commits twice. */
static uint64_t find_aged(struct cr_pruner *p, const struct cr_retention *retention,
                          const struct cr_ledger_head *snapshots)
{
    if (!cr_epochs_has(p->epochs, snapshots[0].epoch.number) ||
        cr_state_reader_begin(p->reader) != CR_OK)
        return 0;
    const uint64_t aged =
        find_newest(p, (struct cr_bound){retention->log.ms, UINT64_MAX}, snapshots);
    return cr_state_reader_end(p->reader) == CR_OK ? aged : 0;
}

static struct obstacle prune(struct cr_pruner *p, const struct cr_retention *retention)
{
    struct cr_ledger_head snapshots[CR_SNAPSHOTS];
    const uint32_t count = cr_snapshots_list(p->db, snapshots);
    p->wanted = 0;
    p->aged = retention->may_prune || count < CR_SNAPSHOTS ? 0 : find_aged(p, retention, snapshots);
    p->limits = (struct cr_history_limits){.bytes = retention->all.bytes};
    if (count > 0) p->limits.since_ms = less(snapshots[0].timestamp_ms + 1, retention->all.ms);
    if (!retention->may_prune) return (struct obstacle){0};
    if (count < CR_SNAPSHOTS || cr_state_reader_begin(p->reader) != CR_OK)
        return wait_for_snapshots(p, retention);
    const struct cr_commit_row row = plan(p, retention, snapshots);
    if (cr_state_reader_end(p->reader) != CR_OK) return wait_for_snapshots(p, retention);
    /* Without its certificate, no peer takes a snapshot in place of the commits. */
    if (row.index > 0 && !cr_epochs_has(p->epochs, snapshots[0].epoch.number)) {
        return (struct obstacle){"the epoch of the newest snapshot has no certificate; bring back "
                                 "the validators that are away",
                                 MINUTE_US};
    }
    const enum cr_err err = raise_floor(p, retention, &row);
    if (err != CR_ERR_NOT_FOUND) return (struct obstacle){err == CR_OK ? NULL : p->failure.text, 0};
    if (p->wanted <= cr_max(row.index, cr_log_floor(p->log).commit))
        return wait_for_snapshots(p, retention);
    return (struct obstacle){"the oldest commits of the log are not in the history yet; see the "
                             "events history-failed and history-incomplete",
                             MINUTE_US};
}

void cr_pruner_run(struct cr_pruner *p, const struct cr_retention *retention, uint64_t now_us)
{
    char quoted[sizeof p->failure.text];
    const struct obstacle obstacle = prune(p, retention);
    cr_state_db_prune(p->db, cr_log_floor(p->log).commit); /* the index follows by itself */
    if (obstacle.text != p->obstacle) p->since_us = now_us;
    p->obstacle = obstacle.text;
    const bool was_stalled = p->is_stalled;
    p->is_stalled = obstacle.text && now_us - p->since_us >= obstacle.patience_us;
    if (!p->is_stalled || (was_stalled && now_us - p->told_us < 60 * MINUTE_US)) return;
    p->told_us = now_us;
    cr_report(CR_LOG_LEVEL_WARN, "store", "not-pruned", "text=%s",
              cr_report_quote(obstacle.text, quoted, sizeof quoted));
}
