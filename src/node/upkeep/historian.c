/* SPDX-License-Identifier: Apache-2.0 */
#include "node/upkeep/historian.h"

#include <stdlib.h>

#include "node/upkeep/summarist.h"
#include "os/clock.h"
#include "os/report.h"
#include "os/thread.h"
#include "store/history/transcriber.h"

#define SECOND_US (UINT64_C(1000) * 1000)
#define RETRY_US  (5 * SECOND_US)
#define REPORT_US (600 * SECOND_US)
#define WEEK_MS   (UINT64_C(7) * 24 * 60 * 60 * 1000)

struct orders {
    bool is_new, is_space_short;
    struct cr_retention retention;
};

struct cr_historian {
    struct cr_history *history;
    struct cr_transcriber *transcriber;
    uint64_t scrub_ms;
    uint64_t write_us, check_us, merge_us; /* after a failure: when to try again */
    uint64_t report_us;                    /* when the next failure may be reported */
    uint64_t measure_us, measure_pause_us;
    struct cr_thread thread; /* its lock protects the next four members */
    struct cr_history_growth growth;
    struct orders orders;
    bool is_woken, is_stalled;
    struct cr_pruner pruner;
    struct cr_summarist summarist;
};

/* Whether a job has done something. After a failure it pauses until *retry_us. */
static bool has_worked(struct cr_historian *h, enum cr_err err,
                       const struct cr_store_failure *failure, uint64_t *retry_us)
{
    char quoted[sizeof failure->text];
    const uint64_t now_us = cr_now_us();
    if (err == CR_OK || err == CR_ERR_NOT_FOUND) return err == CR_OK;
    *retry_us = now_us + RETRY_US;
    if (now_us < h->report_us) return false;
    h->report_us = now_us + REPORT_US;
    cr_report(CR_LOG_LEVEL_ERROR, "store", "history-failed", "text=%s",
              cr_report_quote(failure->text, quoted, sizeof quoted));
    return false;
}

static bool write_some(struct cr_historian *h, const struct orders *orders)
{
    struct cr_store_failure failure;
    if (cr_now_us() < h->write_us) return false;
    if (orders->is_space_short && cr_history_secured(h->history) >= h->pruner.wanted) return false;
    return has_worked(h, cr_transcriber_step(h->transcriber, &failure), &failure, &h->write_us);
}

static bool check_some(struct cr_historian *h)
{
    struct cr_store_failure failure;
    if (cr_now_us() < h->check_us) return false;
    const uint64_t commit = cr_max(h->pruner.wanted, h->pruner.aged);
    const enum cr_err err = cr_history_check(h->history, h->pruner.reader, commit, &failure);
    return has_worked(h, err, &failure, &h->check_us);
}

static bool merge_some(struct cr_historian *h, const struct orders *orders)
{
    struct cr_store_failure failure;
    if (cr_now_us() < cr_max(h->merge_us, h->check_us) || orders->is_space_short) return false;
    return has_worked(h, cr_history_merge(h->history, h->pruner.aged, &failure), &failure,
                      &h->merge_us);
}

/* Soon after a start, and then ever more rarely. */
static void measure_growth(struct cr_historian *h)
{
    if (cr_now_us() < h->measure_us) return;
    h->measure_pause_us = cr_min(2 * h->measure_pause_us + SECOND_US, REPORT_US);
    h->measure_us = cr_now_us() + h->measure_pause_us;
    const struct cr_history_growth growth =
        cr_history_growth_since(h->history, cr_wall_ms() - WEEK_MS);
    cr_thread_lock(&h->thread);
    h->growth = growth;
    cr_thread_unlock(&h->thread);
}

/* False: there is nothing to do until the next tick. */
static bool work_once(struct cr_historian *h, const struct orders *orders)
{
    const bool is_copying =
        cr_summarist_step(&h->summarist, h->pruner.epochs, h->history, h->pruner.reader);
    if (orders->is_new) cr_pruner_run(&h->pruner, &orders->retention, cr_now_us());
    measure_growth(h);
    bool worked =
        cr_history_trim(h->history, h->pruner.limits) || check_some(h) || merge_some(h, orders);
    worked = cr_epochs_note_places(h->pruner.epochs) || worked;
    worked = write_some(h, orders) || worked;
    return cr_history_scrub(h->history, cr_wall_ms(), h->scrub_ms) || worked || is_copying;
}

static void *work(void *context)
{
    struct cr_historian *h = context;
    bool is_busy = false;
    cr_thread_lock(&h->thread);
    while (!h->thread.stopping) {
        const struct orders orders = h->orders;
        if (!is_busy && !orders.is_new && !h->is_woken) {
            cr_thread_wait(&h->thread);
            continue;
        }
        h->orders.is_new = h->is_woken = false;
        cr_thread_unlock(&h->thread);
        is_busy = work_once(h, &orders);
        const uint64_t retry_us = cr_max(h->write_us, h->check_us);
        cr_thread_lock(&h->thread);
        h->is_stalled = h->pruner.is_stalled || (retry_us > 0 && cr_now_us() < retry_us + RETRY_US);
    }
    cr_thread_unlock(&h->thread);
    return NULL;
}

struct cr_historian *cr_historian_start(struct cr_history *history, struct cr_log *log,
                                        struct cr_state_db *db, struct cr_epochs *epochs,
                                        uint64_t scrub_ms)
{
    struct cr_historian *h = calloc(1, sizeof *h);
    if (!h) return NULL;
    h->history = h->pruner.history = history;
    h->pruner.log = log;
    h->pruner.db = db;
    h->pruner.epochs = epochs;
    h->scrub_ms = scrub_ms;
    h->transcriber = cr_transcriber_new(history, db);
    cr_thread_init(&h->thread);
    if (h->transcriber && cr_state_reader_open(db, &h->pruner.reader) == CR_OK &&
        cr_thread_start(&h->thread, "cr-historian", work, h))
        return h;
    cr_historian_stop(h);
    return NULL;
}

void cr_historian_stop(struct cr_historian *h)
{
    if (!h) return;
    cr_thread_stop(&h->thread);
    cr_thread_deinit(&h->thread);
    cr_transcriber_free(h->transcriber);
    cr_state_reader_close(h->pruner.reader);
    free(h);
}

void cr_historian_tick(struct cr_historian *h, const struct cr_retention *retention,
                       bool is_space_short)
{
    cr_thread_lock(&h->thread);
    h->orders = (struct orders){true, is_space_short, *retention};
    cr_thread_wake(&h->thread);
    cr_thread_unlock(&h->thread);
}

void cr_historian_wake(struct cr_historian *h)
{
    cr_thread_lock(&h->thread);
    h->is_woken = true;
    cr_thread_wake(&h->thread);
    cr_thread_unlock(&h->thread);
}

bool cr_historian_is_stalled(struct cr_historian *h)
{
    cr_thread_lock(&h->thread);
    const bool is_stalled = h->is_stalled;
    cr_thread_unlock(&h->thread);
    return is_stalled;
}

struct cr_history_growth cr_historian_growth(struct cr_historian *h)
{
    cr_thread_lock(&h->thread);
    const struct cr_history_growth growth = h->growth;
    cr_thread_unlock(&h->thread);
    return growth;
}
