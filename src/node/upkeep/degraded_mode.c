/* SPDX-License-Identifier: Apache-2.0 */
#include "node/upkeep/degraded_mode.h"

#include <stdio.h>

#include "node/node_internal.h"
#include "os/clock.h"

enum {
    SECOND_US = 1000 * 1000,
    MEMPOOL_PERCENT_MAX = 50,
    SIGNATURES_US_MAX = 200 * 1000,
    SYNC_US_MAX = 20 * 1000,
    LINE_US = 5 * SECOND_US,
    FINALITY_ROUNDS_MAX = 160, /* round delays: 4 s in the profile wan */
    TARGET_PERCENT = 30,       /* of the limit of finality, under overload */
};

/* ---- figures ---- */

static void measure_disk(struct cr_node *node)
{
    struct cr_degraded_mode *mode = &node->degraded;
    struct cr_disk_stats disk;
    cr_disk_stats(node->disk, &disk);
    const bool waits = cr_disk_room(node->disk) < CR_DISK_ITEMS_MAX;
    if (!waits || disk.syncs != mode->disk_syncs || mode->disk_moved_us == 0)
        mode->disk_moved_us = node->now_us;
    mode->disk_syncs = disk.syncs;
    mode->disk_hung_us = node->now_us - mode->disk_moved_us;
    if (mode->disk_hung_us < SECOND_US) mode->disk_hung_us = 0;
    if (node->now_us - mode->syncs_before_us < SECOND_US) return;

    struct cr_histogram recent = disk.sync_us;
    recent.count -= mode->syncs_before.count;
    for (uint32_t i = 0; i < CR_HISTOGRAM_BUCKETS; i++)
        recent.buckets[i] -= mode->syncs_before.buckets[i];
    if (recent.count == 0) return;
    /* An idle node syncs twice a minute, and one slow sync does not make a slow disk. */
    const uint64_t p99_us = cr_histogram_quantile(&recent, 99000);
    mode->sync_p99_us = cr_min(p99_us, mode->last_p99_us);
    mode->last_p99_us = p99_us;
    mode->syncs_before = disk.sync_us;
    mode->syncs_before_us = node->now_us;
}

static uint64_t finality_us_max(const struct cr_node *node)
{
    return cr_max(SECOND_US, (uint64_t)FINALITY_ROUNDS_MAX * node->view->params.round_delay_us);
}

/* A node without votes cannot propose what is left in its mempool, so that does not count. */
static void measure_clients(struct cr_node *node)
{
    struct cr_degraded_mode *mode = &node->degraded;
    struct cr_mempool_stats mempool;
    struct cr_verify_stats verify;
    cr_mempool_stats(node->mempool, &mempool);
    cr_verify_stats(node->verify, &verify);
    mode->signatures_us = verify.backlog_us;
    mode->finality_us = node->now_us - cr_min(mempool.oldest_us, node->now_us);
    mode->mempool_percent = cr_max(mempool.bytes * 100 / node->config->mempool_bytes,
                                   (uint64_t)mempool.txs * 100 / node->config->mempool_txs);
    if (!cr_host_is_member(node->view)) mode->finality_us = mode->mempool_percent = 0;
    const struct cr_inflow_figures figures = {
        .target_us = finality_us_max(node) * TARGET_PERCENT / 100,
        .oldest_us = mode->finality_us,
        .final_bytes_total = mempool.final_bytes_total,
        .refused_total = atomic_load_explicit(&mode->refused_total, memory_order_relaxed)};
    cr_inflow_update(&mode->inflow, &figures, node->now_us);
}

static enum cr_reading read_space(const struct cr_node *node, enum cr_space limit)
{
    if (node->space >= limit) return CR_READING_OVER;
    return node->space_near >= limit ? CR_READING_NEAR : CR_READING_FINE;
}

/* With few rounds a second the core does not notice it. */
static bool lags_for_its_disk(const struct cr_node *node, const struct cr_core_stats *core)
{
    const struct cr_degraded_mode *mode = &node->degraded;
    return cr_host_is_member(node->view) && core->round + 1 < core->clock &&
           cr_max(mode->sync_p99_us, mode->disk_hung_us) > finality_us_max(node) / 2;
}

static void take_readings(const struct cr_node *node, const struct cr_core_stats *core,
                          enum cr_reading readings[CR_CAUSES])
{
    const struct cr_degraded_mode *mode = &node->degraded;
    readings[CR_CAUSE_LAGGING] = cr_reading_if(lags_for_its_disk(node, core));
    readings[CR_CAUSE_DISK_FULL] = read_space(node, CR_SPACE_REFUSES);
    readings[CR_CAUSE_DISK_SHORT] = read_space(node, CR_SPACE_SHORT);
    readings[CR_CAUSE_OVERLOADED] =
        cr_reading_if(node->now_us - mode->inflow.refused_us < SECOND_US);
    readings[CR_CAUSE_SLOW_FINALITY] = cr_reading_of(mode->finality_us, finality_us_max(node));
    readings[CR_CAUSE_SLOW_DISK] =
        cr_reading_of(cr_max(mode->sync_p99_us, mode->disk_hung_us), SYNC_US_MAX);
    readings[CR_CAUSE_SIGNATURES] = cr_reading_of(mode->signatures_us, SIGNATURES_US_MAX);
    readings[CR_CAUSE_MEMPOOL] = cr_reading_of(mode->mempool_percent, MEMPOOL_PERCENT_MAX);
}

/* ---- what operators see ---- */

/* The members that the text of a cause names. */
static struct cr_authors seats_of(const struct cr_host_view *view, uint32_t c)
{
    if (c == CR_CAUSE_UNREACHABLE) return view->unreachable;
    return c == CR_CAUSE_NO_VERTICES ? view->mute : (struct cr_authors){0};
}

/* A cause is logged when it begins or names another member. Unless the level rises, that waits for
 * LINE_US after its last line. */
static void report_cause(struct cr_node *node, uint32_t c)
{
    struct cr_cause_told *told = &node->degraded.told[c];
    const enum cr_degraded level = node->view->degraded.level;
    const struct cr_authors seats = seats_of(node->view, c),
                            more = cr_authors_without(seats, &told->seats);
    if (told->active && cr_authors_is_empty(&more)) return;
    if (level <= node->degraded.shown.level && node->now_us - told->us < LINE_US) return;
    *told = (struct cr_cause_told){.active = true, .seats = seats, .us = node->now_us};
    cr_report(CR_LOG_LEVEL_WARN, "node", "degraded",
              "degraded_level=%u name=%s cause=%s text=\"%s\"", level, cr_degraded_name(level),
              cr_cause_name(c), node->degraded.shown.causes[c].text);
}

static void show_cause(struct cr_node *node, const struct cr_core_stats *core, uint32_t c,
                       uint64_t wall_ms)
{
    const struct cr_degraded_state *state = &node->view->degraded;
    struct cr_node_cause *shown = &node->degraded.shown.causes[c];
    if (state->causes[c].active) {
        cr_degraded_describe(node, core, (enum cr_cause)c, shown->text, sizeof shown->text);
        report_cause(node, c);
    } else {
        node->degraded.told[c].active = false;
    }
    if (shown->active) shown->ended_ms = wall_ms;
    shown->active = state->causes[c].active;
    if (shown->active || state->causes[c].ended_us == 0) shown->ended_ms = 0;
}

static void set_level(struct cr_node *node, enum cr_degraded level, uint64_t wall_ms)
{
    struct cr_node_degraded *shown = &node->degraded.shown;
    if (level < shown->level)
        cr_report(CR_LOG_LEVEL_INFO, "node", "degraded", "degraded_level=%u name=%s", level,
                  cr_degraded_name(level));
    if (level != shown->level || shown->since_ms == 0) shown->since_ms = wall_ms;
    shown->level = level;
    atomic_store_explicit(&node->degraded.read_only, level >= CR_DEGRADED_READ_ONLY,
                          memory_order_relaxed);
    cr_api_set_level(node->api, level);
}

void cr_degraded_mode_update(struct cr_node *node, const struct cr_core_stats *core)
{
    struct cr_degraded_mode *mode = &node->degraded;
    const uint64_t wall_ms = cr_wall_ms();
    enum cr_reading readings[CR_CAUSES];
    measure_disk(node);
    measure_clients(node);
    take_readings(node, core, readings);
    cr_host_update_level(node->host, core, readings);
    for (uint32_t c = 0; c < CR_CAUSES; c++)
        show_cause(node, core, c, wall_ms);
    set_level(node, node->view->degraded.level, wall_ms);
    atomic_store_explicit(&mode->window_bytes, mode->inflow.window_bytes, memory_order_relaxed);
    cr_log_server_slow_snapshots(node->log_server, cr_degraded_is_loaded(&node->view->degraded));
}

void cr_degraded_mode_without_core(struct cr_node *node, const char *text)
{
    struct cr_node_cause *shown = &node->degraded.shown.causes[CR_CAUSE_NO_COMMITS];
    shown->active = true;
    (void)snprintf(shown->text, sizeof shown->text, "%s", text);
    set_level(node, cr_cause_level(CR_CAUSE_NO_COMMITS), cr_wall_ms());
}
