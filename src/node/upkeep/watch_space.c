/* SPDX-License-Identifier: Apache-2.0 */
/* watch_space.c: reacts before the disk is full. As free space shrinks, the node warns, prunes,
 * refuses clients' transactions, and stops before a write can fail (docs/reference/storage.md, Full
 * disk). */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/statvfs.h>

#include "node/node_internal.h"
#include "os/clock.h"
#include "os/machine.h"
#include "store/state/mend.h"
#include "wire/features.h"

#define MIB    (UINT64_C(1) << 20)
#define DAY_MS (UINT64_C(24) * 60 * 60 * 1000)
#define SECOND (UINT64_C(1000) * 1000)

static bool may_prune(const struct cr_node *node)
{
    const struct cr_committee *committee = &node->view->committee;
    if (!cr_node_may_drop_history(node) ||
        !cr_protocol_has(committee->protocol, CR_FEATURE_SUMMARIES))
        return false;
    if (node->view->halted) return false; /* the log is evidence */
    /* A lone validator has only its log to repair its state from. */
    return cr_authors_count(&committee->members) > 1;
}

/* A full disk shortens the log, but never the history. */
static void keep_history(struct cr_node *node)
{
    const struct cr_config *config = node->config;
    const bool is_short = node->space >= CR_SPACE_SHORT;
    struct cr_retention retention = {
        .may_prune = may_prune(node),
        .is_disk_short = is_short,
        .log = {config->log_days * DAY_MS, is_short ? 0 : config->log_bytes},
        .all = {config->keep_days * DAY_MS, config->keep_bytes}};
    if (!retention.may_prune) retention.all = (struct cr_bound){UINT64_MAX, UINT64_MAX};
    if (!cr_host_awaits_trusted(node->host)) retention.trusted = config->trusted_epoch;
    cr_historian_tick(node->historian, &retention, is_short);
    cr_backfiller_tick(node->backfiller);
}

/* Which disk is filling up, what takes its space, and what to do. */
static void describe(const struct cr_node *node, char *out, size_t out_bytes)
{
    const struct cr_node_counters *c = &node->counters;
    struct cr_log_stats log;
    struct cr_history_stats history;
    cr_log_stats(node->log, &log);
    cr_history_stats(node->history, &history);
    (void)snprintf(
        out, out_bytes,
        "%" PRIu64 " of %" PRIu64 " MiB are free on the disk of %s%s, where the log takes "
        "%" PRIu64 ", the history %" PRIu64 " and the state %" PRIu64
        " MiB: make space, or move this folder to "
        "a larger disk (storage.path)%s",
        c->disk_free_bytes / MIB, c->disk_bytes / MIB, node->config->data, c->disk_folder,
        (log.segments - cr_log_floor(node->log).position.segment) * (uint64_t)CR_LOG_SEGMENT_BYTES /
            MIB,
        history.bytes / MIB, c->state_bytes / MIB,
        may_prune(node) ? "; storage.keep_bytes limits log and history" : "");
}

static void act(struct cr_node *node)
{
    char text[CR_PATH_BYTES_MAX + 320], quoted[sizeof text + 16];
    const enum cr_space space = node->space;
    if (space < CR_SPACE_NONE && !cr_space_is_due(&node->space_warned, space, node->now_us)) return;
    describe(node, text, sizeof text);
    if (space < CR_SPACE_NONE) {
        cr_report(CR_LOG_LEVEL_WARN, "store", "disk-fills", "refuses_clients=%s text=%s",
                  space == CR_SPACE_REFUSES ? "yes" : "no",
                  cr_report_quote(text, quoted, sizeof quoted));
        return;
    }
    node->exit_code = cr_node_refuse(CR_EXIT_IO, "disk-full", text);
    node->stopping = true;
}

static void watch_state(struct cr_node *node)
{
    struct cr_node_counters *c = &node->counters;
    const struct cr_save_failures *failures = cr_state_db_save_failures(node->db);
    char quoted[600];
    cr_snapshots_poll(node->db);
    if (failures->count > c->saves_failed && failures->last.err != CR_OK) {
        cr_report(CR_LOG_LEVEL_ERROR, "store", "not-saved", "text=%s",
                  cr_report_quote(failures->last.text, quoted, sizeof quoted));
    }
    c->state = cr_state_db_figures(node->db);
    c->saves_failed = failures->count;
    node->save_failure = failures->last;
    const struct cr_log_repairer repairs = cr_backfiller_repairs(node->backfiller);
    c->records_repaired = node->repaired_before + repairs.repaired;
    c->records_lost = repairs.job.lost;
    /* Both count what a read of the scrubber repairs. */
    c->damage_found = cr_max(cr_scrubber_findings(node->scrubber), cr_mend_damage_count(node->db));
    c->scrubs = cr_scrubber_passes(node->scrubber);
    if (node->figures.status.ready || node->figures.status.following)
        cr_state_db_release_aside(node->db);
}

/* Each folder may be a link to a disk of its own. The fullest one counts. False: none is known. */
static bool measure_disks(struct cr_node *node, uint64_t save_bytes)
{
    const char *const *folders = cr_data_folders;
    struct cr_node_counters *c = &node->counters;
    struct statvfs data = {0};
    uint64_t least = UINT64_MAX;
    for (uint32_t i = 0; i < CR_COUNT_OF(cr_data_folders); i++) {
        char path[CR_PATH_BYTES_MAX + 32];
        struct statvfs disk;
        (void)snprintf(path, sizeof path, "%s%s", node->config->data, folders[i]);
        if (statvfs(path, &disk) != 0 || disk.f_blocks == 0) continue;
        const uint64_t bytes = (uint64_t)disk.f_blocks * disk.f_frsize;
        const uint64_t free_bytes = (uint64_t)disk.f_bavail * disk.f_frsize;
        const bool is_state = strcmp(folders[i], "/state") == 0;
        if (i == 0) data = disk;
        /* A save of the index must not take the space that the log needs. */
        const uint64_t spare = free_bytes - (is_state ? cr_min(free_bytes, save_bytes) : 0);
        const enum cr_space space = cr_space_of(spare, bytes);
        if (is_state) c->state_bytes_max = c->state_bytes + free_bytes;
        const bool is_fuller = space == node->space ? spare < least : space > node->space;
        if (least != UINT64_MAX && !is_fuller) continue;
        least = spare;
        c->disk_folder =
            disk.f_fsid == data.f_fsid && disk.f_blocks == data.f_blocks ? "" : folders[i];
        c->disk_bytes = bytes;
        c->disk_free_bytes = free_bytes;
        node->space = space;
        node->space_near = cr_space_of(spare / 3 * 2, bytes);
    }
    return least != UINT64_MAX;
}

static void watch_shortage(struct cr_node *node)
{
    char quoted[600];
    node->shortage = cr_shortage_find(node->config);
    node->counters.disk_level = cr_max(node->space, node->shortage.level);
    node->counters.shortage_bps = node->shortage.used_bps;
    if (!cr_space_is_due(&node->shortage_warned, node->shortage.level, node->now_us)) return;
    cr_report(CR_LOG_LEVEL_WARN, "store", "disk-fills", "refuses_clients=no text=%s",
              cr_report_quote(node->shortage.text, quoted, sizeof quoted));
}

static void watch_proofs(struct cr_node *node)
{
    struct cr_store_failure *append = &node->append_failure;
    const bool has_worked = append->err == CR_OK;
    char quoted[600];
    cr_epochs_reserve_vote(node->epochs);
    append->err = cr_epochs_last_append(node->epochs, append);
    if (has_worked && append->err != CR_OK) {
        cr_report(CR_LOG_LEVEL_ERROR, "store", "proof-not-stored", "text=%s",
                  cr_report_quote(append->text, quoted, sizeof quoted));
    }
    /* A former member makes no further attempt that would clear the failure. */
    if (node->vote_epoch < node->view->epoch.number) node->vote_failure.err = CR_OK;
    node->counters.proofs_failing = append->err != CR_OK || node->vote_failure.err != CR_OK;
}

/* A log that may be pruned gives way to the rest, so its growth does not count. */
static void forecast(struct cr_node *node, uint64_t state_bytes)
{
    struct cr_node_counters *c = &node->counters;
    struct cr_log_stats log;
    struct cr_history_stats history;
    if (c->forecast_us != 0 && node->now_us - c->forecast_us < 5 * SECOND) return;
    c->forecast_us = node->now_us;
    cr_log_stats(node->log, &log);
    cr_history_stats(node->history, &history);
    const bool prunes = may_prune(node);
    const uint64_t reserve = cr_space_limit(CR_SPACE_REFUSES, c->disk_bytes);
    c->forecast = cr_forecast_of(&(struct cr_node_usage){
        .age_ms = cr_wall_ms() - cr_min(cr_wall_ms(), node->genesis->timestamp_ms),
        .recent = cr_historian_growth(node->historian),
        .members = cr_authors_count(&node->view->committee.members),
        .history_bytes = history.bytes,
        .state_bytes = state_bytes,
        .entries = c->state.entries,
        .loaded_bytes = c->state.loaded_bytes,
        .budget_bytes = c->state.budget_bytes,
        .unpruned_bytes = prunes ? 0 : log.bytes,
        .keep_bytes = prunes ? node->config->keep_bytes : UINT64_MAX,
        .keep_ms = prunes ? node->config->keep_days * DAY_MS : UINT64_MAX,
        .disk_room = c->disk_free_bytes - cr_min(c->disk_free_bytes, reserve),
        .memory_room = cr_machine_memory_room()});
}

void cr_node_watch_space(struct cr_node *node)
{
    struct cr_node_counters *c = &node->counters;
    uint64_t save_bytes;
    if (node->space_us != 0 && node->now_us - node->space_us < SECOND) return;
    if (cr_executor_is_busy(node->executor)) return;
    node->space_us = node->now_us;
    watch_state(node);
    keep_history(node);
    const uint64_t state_bytes = c->state_bytes = cr_state_db_bytes(node->db, &save_bytes);
    if (node->index) {
        struct cr_index_stats index;
        cr_index_stats(node->index, &index);
        cr_index_wake(node->index); /* the history may have grown without an execution */
        c->state_bytes += index.bytes;
    }
    if (measure_disks(node, save_bytes)) act(node);
    if (node->space >= CR_SPACE_SHORT) cr_state_db_free_pages_early(node->db);
    watch_shortage(node);
    watch_proofs(node);
    forecast(node, state_bytes);
}
