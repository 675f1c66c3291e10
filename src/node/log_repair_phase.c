/* SPDX-License-Identifier: Apache-2.0 */
/* log_repair_phase.c: a node that cannot start with its log fetches the damaged records first
 * (docs/spec/log.md, "Repair"). Meanwhile it signs nothing, but serves its intact records, because
 * a peer may be doing the same. */
#include <stdio.h>
#include <stdlib.h>

#include "node/node_internal.h"
#include "os/clock.h"

enum { TICK_US = 100 * 1000, REPORT_US = 10 * 1000 * 1000 };

void cr_node_mark_unrepaired(const struct cr_node *node, bool is_unrepaired)
{
    const struct cr_files *io = &cr_files_system;
    char path[CR_PATH_BYTES_MAX + 32];
    (void)snprintf(path, sizeof path, "%s/log/" CR_LOG_UNREPAIRED, node->config->data);
    /* It only changes the advice of a command, and each start sets it right. */
    if (!is_unrepaired) {
        (void)cr_files_remove(io, CR_NO_FOLDER, path);
        return;
    }
    const int fd = cr_files_open(io, CR_NO_FOLDER, path, O_WRONLY | O_CREAT);
    if (fd >= 0) cr_files_close(io, fd);
}

int cr_node_open_log_repair(struct cr_node *node)
{
    struct cr_host_failure failure;
    struct cr_arena arena;
    void *memory = aligned_alloc(64, cr_host_recovery_bytes());
    if (!memory) return cr_node_refuse(CR_EXIT_FAILED, "memory", "out of memory");
    cr_arena_init(&arena, memory, cr_host_recovery_bytes());
    node->replay_told_us = node->status_us = cr_now_us();
    /* It fails as the start did, and so the log learns which segment is damaged. */
    enum cr_err err = cr_host_replay(node->host, &arena, &failure);
    free(memory);
    if (err == CR_OK || cr_node_may_repair(&failure))
        err = cr_host_start_without_core(node->host, &failure);
    return err == CR_OK ? CR_EXIT_OK : cr_node_refuse_host(node, &failure);
}

static void show_progress(struct cr_node *node)
{
    struct cr_node_status *status = &node->figures.status;
    pthread_mutex_lock(&node->status_lock);
    status->syncing = true;
    status->peers_up = cr_authors_count(&node->view->up);
    (void)snprintf(status->not_ready_because, sizeof status->not_ready_because, "%s",
                   node->rotation.is_stranded
                       ? "needs records of its log from peers, but no handshake succeeds: "
                         "see 'creto init --epochs' in docs/guides/keys.md"
                       : "waits for its peers to supply damaged records of its log");
    (void)snprintf(
        status->advice, sizeof status->advice,
        "if this persists although its peers are running, stop it and run 'creto repair --from "
        "BACKUP', or else 'creto repair --set-aside log'");
    cr_degraded_mode_without_core(node, status->not_ready_because);
    status->degraded = node->degraded.shown;
    cr_node_gather_peers(node, &node->figures);
    pthread_mutex_unlock(&node->status_lock);
    if (node->now_us < node->status_us + REPORT_US) return;
    node->status_us = node->now_us;
    cr_report(CR_LOG_LEVEL_INFO, "node", "not-ready", "because=\"%s\"", status->not_ready_because);
}

void cr_node_run_log_repair(struct cr_node *node)
{
    cr_backfiller_send(node->backfiller);
    if (node->now_us < node->chores_us) return;
    node->chores_us = node->now_us + TICK_US;
    const struct cr_log_repairer done = cr_backfiller_repairs(node->backfiller);
    if (done.err != CR_OK) {
        node->exit_code = cr_node_refuse_store(&done.job.failure);
    } else if (done.repaired > 0) { /* a start that meets another hole comes back here */
        node->next_phase = CR_PHASE_AFTER_SYNC;
    } else if (done.attempts > 0 && done.job.postponed == 0) {
        node->next_phase = CR_PHASE_WITHOUT_COPY;
    } else {
        cr_backfiller_tick(node->backfiller);
        show_progress(node);
        return;
    }
    node->stopping = true;
}
