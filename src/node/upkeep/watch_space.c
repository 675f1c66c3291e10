/* SPDX-License-Identifier: Apache-2.0 */
/* watch_space.c: reacts before the disk is full. As free space shrinks, the node warns, prunes,
 * refuses clients' transactions, and stops before a write can fail (docs/guides/disk.md, Full
 * disk). */
#include <inttypes.h>
#include <stdio.h>
#include <sys/statvfs.h>

#include "node/node_internal.h"

#define MIB    (UINT64_C(1) << 20)
#define DAY_MS (UINT64_C(24) * 60 * 60 * 1000)
#define SECOND (UINT64_C(1000) * 1000)

static bool may_prune(const struct cr_node *node)
{
    const struct cr_committee *committee = &node->view->committee;
    if (!cr_node_may_drop_history(node) || committee->protocol < CR_PROTOCOL_2) return false;
    if (node->view->halted) return false; /* the log is evidence */
    /* A lone validator has only its log to repair its state from. */
    return cr_authors_count(&committee->members) > 1;
}

static void prune(struct cr_node *node)
{
    const struct cr_config *config = node->config;
    struct cr_retention retention = {.keep_ms = config->keep_days * DAY_MS,
                                     .keep_bytes = config->keep_bytes};
    if (node->space >= CR_SPACE_SHORT) retention.keep_bytes = 0;
    if (!cr_host_awaits_trusted(node->host)) retention.trusted = config->trusted_epoch;
    if (may_prune(node)) cr_pruner_wake(node->pruner, &retention);
}

/* Which disk is filling up, what takes its space, and what to do. */
static void describe(const struct cr_node *node, char *out, size_t out_bytes)
{
    const struct cr_node_counters *c = &node->counters;
    struct cr_log_stats log;
    cr_log_stats(node->log, &log);
    (void)snprintf(out, out_bytes,
                   "%" PRIu64 " of %" PRIu64 " MiB are free on the disk of %s, where the log takes "
                   "%" PRIu64 " and the state %" PRIu64 " MiB: make space, or move this folder to "
                   "a larger disk (storage.path)%s",
                   c->disk_free_bytes / MIB, c->disk_bytes / MIB, node->config->data,
                   (log.segments - cr_log_floor(node->log).position.segment) *
                       (uint64_t)CR_LOG_SEGMENT_BYTES / MIB,
                   c->state_bytes / MIB,
                   may_prune(node) ? "; storage.keep_bytes limits the log" : "");
}

static void act(struct cr_node *node)
{
    char text[CR_PATH_BYTES_MAX + 256], quoted[sizeof text + 16];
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

void cr_node_watch_space(struct cr_node *node)
{
    struct cr_node_counters *c = &node->counters;
    struct statvfs disk;
    uint64_t save_bytes;
    if (node->space_us != 0 && node->now_us - node->space_us < SECOND) return;
    node->space_us = node->now_us;
    cr_snapshots_poll(node->db);
    prune(node);
    c->state_bytes = cr_state_db_bytes(node->db, &save_bytes);
    if (node->index) {
        struct cr_index_stats index;
        cr_index_stats(node->index, &index);
        c->state_bytes += index.bytes;
    }
    if (statvfs(node->config->data, &disk) != 0 || disk.f_blocks == 0) return;
    c->disk_bytes = (uint64_t)disk.f_blocks * disk.f_frsize;
    c->disk_free_bytes = (uint64_t)disk.f_bavail * disk.f_frsize;
    c->state_bytes_max = c->state_bytes + c->disk_free_bytes;
    /* A save of the index must not take the space that the log needs. */
    const uint64_t spare = c->disk_free_bytes > save_bytes ? c->disk_free_bytes - save_bytes : 0;
    node->space = cr_space_of(spare, c->disk_bytes);
    node->space_near = cr_space_of(spare / 3 * 2, c->disk_bytes);
    act(node);
}
