/* SPDX-License-Identifier: Apache-2.0 */
#include "node/upkeep/pruner.h"

#include <inttypes.h>
#include <stdlib.h>

#include "os/report.h"
#include "os/thread.h"
#include "store/state/snapshot.h"
#include "wire/commit_record.h"

struct cr_pruner {
    struct cr_log *log;
    struct cr_state_db *db;
    struct cr_state_reader *reader;
    struct cr_epochs *epochs;
    bool failed;             /* the last attempt did, and the log has said so */
    struct cr_thread thread; /* its lock protects the next two members */
    bool due;
    struct cr_retention retention;
    uint8_t record[CR_LOG_RECORD_BYTES_MAX];
};

/* The newest commit after `floor` that may go, by a binary search. Index 0: none. */
static struct cr_commit_row find_newest(struct cr_pruner *p, const struct cr_retention *retention,
                                        uint64_t floor, const struct cr_ledger_head *snapshots)
{
    struct cr_commit_row found = {.index = 0}, row;
    struct cr_log_stats log;
    cr_log_stats(p->log, &log);
    for (uint64_t goes = floor, stays = snapshots[CR_SNAPSHOTS - 1].index + 1; goes + 1 < stays;) {
        const uint64_t middle = goes + (stays - goes) / 2;
        if (!cr_state_reader_commit(p->reader, middle, &row)) break;
        const uint64_t bytes = (log.segments - row.position.segment) * CR_LOG_SEGMENT_BYTES;
        const bool is_beyond = bytes >= retention->keep_bytes ||
                               snapshots[0].timestamp_ms - row.timestamp_ms >= retention->keep_ms;
        if (is_beyond && row.position.sequence <= log.records) {
            goes = middle;
            found = row;
        } else {
            stays = middle;
        }
    }
    return found;
}

/* Raises *floor. False: no segment can be deleted. */
static bool find_floor(struct cr_pruner *p, const struct cr_retention *retention,
                       struct cr_log_floor *floor)
{
    struct cr_ledger_head snapshots[CR_SNAPSHOTS];
    struct cr_commit_record record;
    struct cr_commit_view commit;
    enum cr_log_kind kind;
    size_t count;
    if (cr_snapshots_list(p->db, snapshots) < CR_SNAPSHOTS) return false;
    /* Without its certificate, no peer takes a snapshot in place of the commits. */
    if (!cr_epochs_has(p->epochs, snapshots[0].epoch.number)) return false;
    if (cr_state_reader_begin(p->reader) != CR_OK) return false;
    const struct cr_commit_row row = find_newest(p, retention, floor->commit, snapshots);
    if (cr_state_reader_end(p->reader) != CR_OK || row.index == 0) return false;
    if (cr_log_read(p->log, &row.position, &kind, p->record, sizeof p->record, &count) != CR_OK ||
        cr_commit_record_open(p->record, count, &record, &commit) != CR_OK ||
        record.scan.segment <= floor->position.segment)
        return false;
    floor->commit = row.index;
    floor->position = record.scan; /* later commits contain vertices from here on */
    if (retention->trusted.number > 0) floor->trusted = retention->trusted;
    return true;
}

static void prune(struct cr_pruner *p, const struct cr_retention *retention)
{
    struct cr_log_floor floor = cr_log_floor(p->log);
    struct cr_store_failure failure;
    char quoted[sizeof failure.text];
    if (!find_floor(p, retention, &floor)) return;
    const bool failed = cr_log_prune(p->log, &floor, &failure) != CR_OK;
    if (!failed)
        cr_report(CR_LOG_LEVEL_INFO, "store", "pruned", "first_commit=%" PRIu64, floor.commit + 1);
    else if (!p->failed)
        cr_report(CR_LOG_LEVEL_WARN, "store", "not-pruned", "text=%s",
                  cr_report_quote(failure.text, quoted, sizeof quoted));
    p->failed = failed;
}

static void *work(void *context)
{
    struct cr_pruner *p = context;
    cr_thread_lock(&p->thread);
    for (;;) {
        while (!p->due && !p->thread.stopping)
            cr_thread_wait(&p->thread);
        if (p->thread.stopping) break;
        const struct cr_retention retention = p->retention;
        p->due = false;
        cr_thread_unlock(&p->thread);
        prune(p, &retention);
        cr_state_db_prune(p->db, cr_log_floor(p->log).commit); /* the index follows by itself */
        cr_thread_lock(&p->thread);
    }
    cr_thread_unlock(&p->thread);
    return NULL;
}

static void free_pruner(struct cr_pruner *p)
{
    cr_state_reader_close(p->reader);
    cr_thread_deinit(&p->thread);
    free(p);
}

struct cr_pruner *cr_pruner_start(struct cr_log *log, struct cr_state_db *db,
                                  struct cr_epochs *epochs)
{
    struct cr_pruner *p = calloc(1, sizeof *p);
    if (!p) return NULL;
    p->log = log;
    p->db = db;
    p->epochs = epochs;
    cr_thread_init(&p->thread);
    if (cr_state_reader_open(db, &p->reader) == CR_OK &&
        cr_thread_start(&p->thread, "cr-pruner", work, p))
        return p;
    free_pruner(p);
    return NULL;
}

void cr_pruner_stop(struct cr_pruner *p)
{
    if (!p) return;
    cr_thread_stop(&p->thread);
    free_pruner(p);
}

void cr_pruner_wake(struct cr_pruner *p, const struct cr_retention *retention)
{
    cr_thread_lock(&p->thread);
    p->retention = *retention;
    p->due = true;
    cr_thread_wake(&p->thread);
    cr_thread_unlock(&p->thread);
}
