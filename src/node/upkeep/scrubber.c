/* SPDX-License-Identifier: Apache-2.0 */
#include "node/upkeep/scrubber.h"

#include <stdlib.h>

#include "os/clock.h"
#include "os/report.h"
#include "os/thread.h"

enum { PARTS = CR_BUCKETS }; /* part k: bucket k, and the segments k, k + PARTS, ... */

struct cr_scrubber {
    struct cr_log *log;
    struct cr_state_reader *reader;
    uint64_t part_us;
    struct cr_thread thread;
    uint8_t record[CR_LOG_RECORD_BYTES_MAX];
};

static void ignore_entry(void *context, const struct cr_hash *key,
                         const struct cr_state_value *value)
{
    (void)context, (void)key, (void)value;
}

static void scrub_state(struct cr_scrubber *s, uint32_t bucket)
{
    const struct cr_state *state = cr_state_reader_state(s->reader);
    if (cr_state_reader_begin(s->reader) != CR_OK) return;
    state->scan(state->context, bucket, ignore_entry, NULL);
    (void)!cr_state_reader_end(s->reader); /* the next execution reports a condemned state */
}

static void scrub_log(struct cr_scrubber *s, uint32_t part)
{
    struct cr_log_stats stats;
    cr_log_stats(s->log, &stats);
    for (uint32_t segment = part; segment < stats.segments; segment += PARTS) {
        if (cr_log_segment_is_intact(s->log, segment, s->record)) continue;
        cr_report(
            CR_LOG_LEVEL_ERROR, "store", "log-damaged",
            "segment=%u text=\"this node cannot serve all of its old commits; check its disk, and "
            "see docs/guides/incidents.md, Lost disk\"",
            segment);
    }
}

/* False: the thread must end. */
static bool await_turn(struct cr_scrubber *s)
{
    const uint64_t until_us = cr_now_us() + s->part_us;
    cr_thread_lock(&s->thread);
    while (!s->thread.stopping && cr_thread_wait_until(&s->thread, until_us))
        continue;
    const bool stopping = s->thread.stopping;
    cr_thread_unlock(&s->thread);
    return !stopping;
}

static void *work(void *context)
{
    struct cr_scrubber *s = context;
    /* By the wall clock, so that a restart goes on near the part where the last process was. */
    for (uint64_t turn = cr_wall_ms() * 1000 / s->part_us; await_turn(s); turn++) {
        scrub_state(s, (uint32_t)(turn % PARTS));
        scrub_log(s, (uint32_t)(turn % PARTS));
    }
    return NULL;
}

static void free_scrubber(struct cr_scrubber *s)
{
    cr_state_reader_close(s->reader);
    cr_thread_deinit(&s->thread);
    free(s);
}

struct cr_scrubber *cr_scrubber_start(struct cr_log *log, struct cr_state_db *db,
                                      uint64_t period_us)
{
    struct cr_scrubber *s = calloc(1, sizeof *s);
    if (!s) return NULL;
    s->log = log;
    s->part_us = period_us / PARTS + 1;
    cr_thread_init(&s->thread);
    if (cr_state_reader_open(db, &s->reader) == CR_OK &&
        cr_thread_start(&s->thread, "cr-scrubber", work, s))
        return s;
    free_scrubber(s);
    return NULL;
}

void cr_scrubber_stop(struct cr_scrubber *s)
{
    if (!s) return;
    cr_thread_stop(&s->thread);
    free_scrubber(s);
}
