/* SPDX-License-Identifier: Apache-2.0 */
/* node.c: the main loop of a validator. */
#include "node/node.h"

#include <errno.h>
#include <inttypes.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "config/genesis/genesis_file.h"
#include "crypto/verifier.h"
#include "node/byz.h"
#include "node/crash.h"
#include "node/node_internal.h"
#include "node/sandbox.h"
#include "os/clock.h"
#include "os/log_lines.h"
#include "os/machine.h"
#include "os/supervisor.h"
#include "store/state/state_on.h"

enum {
    STATUS_PERIOD_US = 100 * 1000,
    IDLE_STATUS_PERIOD_US = 500 * 1000,
    LAST_DRAFT_US = 5 * 1000 * 1000,
    LAST_FRAMES_US = 2 * 1000 * 1000,
    HISTORY_STEP_BYTES = 512 * 1024,
    CHORES_US = 20 * 1000, /* longer than a transaction takes among near validators */
};

static void on_disk(struct cr_node *node)
{
    struct cr_disk_item item;
    struct cr_store_failure failure;
    while (cr_disk_take(node->disk, &item)) {
        if (item.kind == CR_LOG_COMMIT) {
            cr_executor_logged(node->executor, item.tag, &item.position);
            continue;
        }
        if (!item.is_draft) cr_body_logged(&node->bodies, item.tag, &item.position);
        cr_host_on_logged(node->host, cr_body_get(&node->bodies, item.tag)->ref.round,
                          &item.position);
        cr_body_give(&node->bodies, item.tag);
    }
    cr_host_on_stored(node->host, cr_disk_durable(node->disk));
    if (cr_disk_failed(node->disk, &failure)) {
        node->exit_code = cr_node_refuse_store(&failure);
        node->stopping = true;
    }
}

static void take_signed_vertex(struct cr_node *node)
{
    /* The last vertex may be queued, and peers can work on it while this thread signs. */
    if (cr_signer_has_small(node->signer)) cr_net_flush(node->net, cr_now_us());
    struct cr_signer_job *job = cr_signer_done(node->signer);
    if (!job || cr_node_awaits_old_signer(node)) return;
    if (job->failed) {
        node->exit_code = cr_node_refuse(CR_EXIT_FAILED, "key", job->failure.text);
        node->stopping = true;
        return;
    }
    const struct cr_vertex described = {.header = job->header, .digest = job->digest};
    const bool is_draft = job->is_draft;
    cr_body_describe_own(cr_body_get(&node->bodies, job->body), &described);
    /* The step may propose again at once, so the signer must be free before it. */
    node->signed_header = job->header;
    const struct cr_event_vertex vertex = {
        .header = &node->signed_header, .digest = job->digest, .body = job->body};
    cr_signer_release(node->signer);
    if (is_draft)
        cr_host_on_drafted(node->host, &vertex);
    else
        cr_host_on_signed(node->host, &vertex);
}

/* Sends peers the answers that were read from the log. */
static void send_answers(struct cr_node *node)
{
    struct cr_log_answer answer;
    while (cr_log_server_take(node->log_server, &answer)) {
        if (answer.class == CR_NET_SYNC) node->counters.ranges_served++;
        if (answer.frame->bytes_count > CR_NET_SMALL_BYTES) answer.class = CR_NET_SYNC;
        /* If this fails, the peer repeats its request. */
        (void)!cr_net_send(node->net, answer.peer, answer.class, answer.frame);
        cr_net_block_give(answer.frame);
    }
}

static void on_waiting(struct cr_node *node)
{
    struct cr_mempool_stats stats;
    cr_mempool_stats(node->mempool, &stats);
    /* A roll call ends an idle pause as a transaction does. */
    const uint32_t waiting = stats.waiting + node->roll_caller.wants_round;
    cr_host_on_waiting(node->host, cr_host_is_member(node->view) ? waiting : 0);
}

/* Otherwise it would do the work of a second at once, with bytes that have left the caches. */
static void wake_historian(const struct cr_node *node)
{
    if (cr_handover_backlog(node->handover, CR_HANDOVER_HISTORY) >= HISTORY_STEP_BYTES)
        cr_historian_wake(node->historian);
}

static void run_commits(struct cr_node *node)
{
    struct cr_store_failure failure = {0};
    bool executed = false;
    const bool was_busy = cr_executor_is_busy(node->executor);
    if (cr_executor_run(node->executor, &executed, &failure) == CR_OK) {
        if (executed) cr_host_on_executed(node->host);
        if (executed) cr_api_announce(node->api, CR_NEWS_EXECUTED);
        if (executed && was_busy) cr_node_watch_space(node); /* under load, the only chance */
        if (executed && node->index) node->index_is_behind = true;
        if (executed) wake_historian(node);
        return;
    }
    node->exit_code = cr_node_refuse_store(&failure);
    node->stopping = true;
}

static void run_host(struct cr_node *node)
{
    struct cr_host_failure failure;
    if (cr_host_run(node->host, &failure) == CR_OK) return;
    node->exit_code = cr_node_refuse_host(node, &failure);
    node->stopping = true;
}

static bool is_status_due(const struct cr_node *node)
{
    return node->now_us - node->status_us >= STATUS_PERIOD_US;
}

/* Work that nobody waits for is put off and done together, so that it neither delays a transaction
 * nor wakes another thread each time. */
static bool has_chores(const struct cr_node *node)
{
    const bool has_stepped = node->monitor.step_began_us >= node->now_us; /* not for a heartbeat */
    return cr_disk_has_put_off(node->disk) || cr_executor_has_put_off(node->executor) ||
           node->index_is_behind || (has_stepped && is_status_due(node));
}

/* Tells the host if evidence was executed since the last status. */
static void watch_evidence(struct cr_node *node)
{
    struct cr_executor_stats executor;
    cr_executor_stats(node->executor, &executor);
    if (executor.evidence != node->figures.executor.evidence) cr_host_on_evidence(node->host);
}

/* The status comes last, because it shows the results of the others. */
static void do_periodic_chores(struct cr_node *node)
{
    const struct cr_host_view *view = node->view;
    cr_heap_tend(&node->heap, node->now_us, cr_clock_us(CLOCK_PROCESS_CPUTIME_ID));
    cr_node_watch_space(node);
    cr_monitor_update(node);
    watch_evidence(node);
    cr_node_hand_over(node);
    cr_roll_caller_ask_peers(node);
    cr_signaller_run(&node->signaller, node->now_us,
                     view->spoken && cr_host_is_member(view) && !view->halted);
    cr_node_update_status(node);
}

static void do_chores(struct cr_node *node)
{
    if (cr_disk_has_put_off(node->disk)) cr_disk_kick(node->disk);
    cr_executor_hurry(node->executor);
    if (node->index_is_behind) cr_index_wake(node->index);
    node->index_is_behind = false;
    if (is_status_due(node)) {
        cr_recorder_flush(node->recorder);
        cr_node_look_up_peers(node);
        cr_node_watch_keys(node);
        do_periodic_chores(node);
    }
    node->chores_us = node->status_us + IDLE_STATUS_PERIOD_US;
}

static void turn(struct cr_node *node)
{
    node->counters.wakeups++;
    cr_net_run(node->net, node->now_us);
    on_disk(node);
    if (!node->stopping) cr_node_run_drafts(node);
    cr_node_on_bars_synced(node);
    cr_node_take_verified(node);
    take_signed_vertex(node);
    cr_disk_kick_if_urgent(node->disk); /* it works while commits are executed */
    send_answers(node);
    cr_backfiller_send(node->backfiller);
    cr_mend_source_send(node->mend_source);
    cr_roll_caller_turn(node);
    on_waiting(node);
    run_commits(node);
    if (!node->stopping) run_host(node);
    if (!node->stopping) cr_cosigning_turn(node->cosigning);
    cr_node_watch_peers(node);
    cr_node_report_peers(node);
    cr_byz_turn(node);
    cr_disk_kick_if_urgent(node->disk);
    cr_net_flush(node->net, cr_now_us()); /* not node->now_us: the turn would count as delay */
    if (node->now_us >= node->chores_us) do_chores(node);
    if (has_chores(node)) node->chores_us = cr_min(node->chores_us, node->now_us + CHORES_US);
}

static void turn_without_core(struct cr_node *node)
{
    cr_net_run(node->net, node->now_us);
    send_answers(node);
    if (node->phase == CR_PHASE_STATE_SYNC)
        cr_node_run_state_sync(node);
    else
        cr_node_run_log_repair(node);
    cr_node_report_peers(node);
    cr_net_flush(node->net, cr_now_us());
    cr_node_look_up_peers(node);
    cr_node_watch_keys(node);
}

static uint64_t find_deadline(struct cr_node *node)
{
    if (!cr_node_has_core(node))
        return cr_min(cr_net_deadline_us(node->net), node->now_us + STATUS_PERIOD_US);
    if (cr_executor_is_ready(node->executor) || cr_node_has_verified(node) ||
        cr_signer_has_small(node->signer))
        return 0;
    return cr_min(cr_min(cr_host_deadline_us(node->host), cr_net_deadline_us(node->net)),
                  cr_min(node->chores_us, cr_node_drafts_deadline_us(node)));
}

/* ppoll: four descriptors need no epoll, and its timeout can be shorter than a millisecond on
 * every kernel. */
static void sleep_until_work(struct cr_node *node)
{
    struct pollfd fds[] = {{.fd = node->signal_fd, .events = POLLIN},
                           {.fd = node->wake_fd, .events = POLLIN},
                           {.fd = cr_net_fd(node->net), .events = POLLIN},
                           {.fd = cr_consensus_key_poll_fd(node->consensus_key), .events = POLLIN}};
    if (cr_net_wants_write(node->net)) fds[2].events |= POLLOUT;
    const uint64_t deadline = find_deadline(node), now_us = cr_now_us();
    const uint64_t wait_us = deadline > now_us ? deadline - now_us : 0;
    const struct timespec timeout = cr_timespec_of_us(wait_us);
    uint64_t ignored;
    const int count = ppoll(fds, CR_COUNT_OF(fds), &timeout, NULL);
    if (count < 0 && errno != EINTR) { /* a loop that cannot sleep takes a whole processor */
        node->exit_code = cr_node_refuse(CR_EXIT_FAILED, "system", strerror(errno));
        node->stopping = true;
    }
    if (count <= 0) return;
    if (fds[0].revents != 0) cr_node_read_signals(node);
    if (fds[1].revents != 0) (void)!read(node->wake_fd, &ignored, sizeof ignored);
}

static void turn_until_stop(struct cr_node *node, void (*each)(struct cr_node *node))
{
    while (!node->stopping) {
        sleep_until_work(node);
        node->now_us = cr_now_us();
        atomic_store_explicit(&node->turned_us, node->now_us, memory_order_relaxed);
        each(node);
        cr_supervisor_turn(node->now_us);
    }
    cr_supervisor_pause();
}

/* Sends the last vertex, so that peers have it if the log is lost. An older program would also skip
 * the round of a draft, so a clean stop leaves none. */
static void finish_vertex(struct cr_node *node)
{
    const uint64_t end_us = cr_now_us() + LAST_DRAFT_US;
    while (node->exit_code == CR_EXIT_OK && !node->consensus_key->is_away) {
        const bool is_durable = !cr_disk_has_own(node->disk);
        node->now_us = cr_now_us();
        on_disk(node);
        if (cr_host_has_draft(node->host)) cr_node_run_drafts(node);
        if ((is_durable && !cr_host_has_draft(node->host)) || node->now_us >= end_us) break;
        cr_disk_kick(node->disk);
        (void)poll(NULL, 0, 1);
    }
    cr_net_flush(node->net, cr_now_us());
}

static bool has_frames_in_flight(const struct cr_node *node)
{
    for (uint32_t peer = 0; peer < node->view->committee.validators_count; peer++) {
        struct cr_net_peer_stats stats;
        if (!cr_authors_has(&node->view->up, peer)) continue;
        cr_net_peer_stats(node->net, peer, &stats);
        if (stats.queued_bytes > 0) return true;
    }
    return false;
}

/* A connection that is closed loses what was not acknowledged. This node may have committed with
 * its last vertex, and then the peers need that one to make the same commit. */
static void deliver_last_frames(struct cr_node *node)
{
    const uint64_t end_us = cr_now_us() + LAST_FRAMES_US;
    while (has_frames_in_flight(node) && cr_now_us() < end_us) {
        (void)poll(NULL, 0, 1);
        cr_net_run(node->net, cr_now_us());
        cr_net_flush(node->net, cr_now_us());
    }
}

static int loop(struct cr_node *node)
{
    node->now_us = node->commit_us = cr_now_us();
    if (!cr_host_start(node->host))
        return cr_node_refuse(CR_EXIT_FAILED, "randomness", "the system has no random numbers");
    if (node->view->skips_round) {
        cr_report(
            CR_LOG_LEVEL_WARN, "node", "round-skipped",
            "round=%u text=\"the signer has signed a vertex that the log does not have: the data "
            "is old, or somebody else has used the signer; see docs/guides/signer.md\"",
            node->signed_by_signer.round);
    }
    if (node->signed_by_signer.epoch > node->view->epoch.number) {
        cr_report(CR_LOG_LEVEL_WARN, "node", "signer-ahead",
                  "epoch=%" PRIu64 " text=\"the signer signs no vertex before this epoch\"",
                  node->signed_by_signer.epoch);
    }
    cr_state_db_stagger_saves(node->db, node->view->self);
    cr_node_look_up_peers(node);
    do_periodic_chores(node);
    atomic_store_explicit(&node->accepting, true, memory_order_release);
    turn_until_stop(node, turn);
    finish_vertex(node);
    atomic_store_explicit(&node->accepting, false, memory_order_release);
    if (!node->view->twin) deliver_last_frames(node);
    if (node->exit_code == CR_EXIT_OK && node->view->halted) return CR_EXIT_HALT;
    if (node->exit_code == CR_EXIT_OK && node->view->twin) return CR_EXIT_TWIN;
    return node->exit_code;
}

/* Call it before any thread is created: threads inherit the signal mask. Without SIGPIPE and
 * SIGXFSZ, a write to a closed pipe or beyond the file size limit returns an error. Programs that
 * rotate logs send SIGHUP and SIGUSR1, and a terminal that is closed sends SIGHUP: they must not
 * end a validator. */
static void set_signals(void)
{
    sigset_t blocked;
    sigemptyset(&blocked);
    sigaddset(&blocked, SIGTERM);
    sigaddset(&blocked, SIGINT);
    sigaddset(&blocked, SIGHUP);
    pthread_sigmask(SIG_BLOCK, &blocked, NULL);
    signal(SIGPIPE, SIG_IGN);
    signal(SIGXFSZ, SIG_IGN);
    signal(SIGUSR1, SIG_IGN);
    signal(SIGUSR2, SIG_IGN);
}

/* Runs one phase, and sets the next. */
static int run_phase(const struct cr_config *config, uint32_t before, bool has_new_data,
                     enum cr_phase *phase, uint64_t *repaired)
{
    struct cr_node *node = calloc(1, sizeof *node);
    if (!node) return cr_node_refuse(CR_EXIT_FAILED, "memory", "out of memory");
    node->config = config;
    node->phase = *phase;
    node->phases_before = before;
    node->repaired_before = *repaired;
    node->has_new_data = has_new_data && before == 0;
    node->wake_fd = node->signal_fd = -1;
    snprintf(node->figures.status.not_ready_because, sizeof node->figures.status.not_ready_because,
             "recovering the log"); /* until the first cr_node_update_status */
    pthread_mutex_init(&node->submit_lock, NULL);
    pthread_mutex_init(&node->status_lock, NULL);
    if (!config->core_dumps) cr_crash_forbid_dumps();
    cr_verifier_cross_check(config->cross_check);

    int code = cr_node_open(node);
    if (code == CR_EXIT_OK && !node->stopping && cr_node_has_core(node))
        code = cr_node_check_era(node);
    if (code == CR_EXIT_OK && !cr_node_has_core(node)) {
        turn_until_stop(node, turn_without_core);
        code = node->exit_code;
    } else if (code == CR_EXIT_OK && !node->stopping) {
        char id[2 * CR_HASH_BYTES + 1];
        cr_hex_encode(node->genesis->id.bytes, CR_HASH_BYTES, id);
        cr_node_print_plan(node);
        cr_report(CR_LOG_LEVEL_INFO, "node", "started",
                  "version=%s chain=%s genesis_id=%s validator=%s validators=%u quorum=%" PRIu64
                  " api=http://%s",
                  CR_VERSION, node->genesis->chain, id, cr_node_name(node),
                  node->view->committee.validators_count, node->view->committee.quorum,
                  config->api_listen);
        code = loop(node);
    }
    node->exit_code = code;
    *phase = node->signalled ? CR_PHASE_NONE : node->next_phase;
    if (node->backfiller) *repaired += cr_backfiller_repairs(node->backfiller).repaired;
    cr_node_close(node);
    code = node->exit_code;
    free(node);
    return code;
}

static void check_buffers(void)
{
    const uint32_t bytes = cr_machine_udp_buffer_bytes();
    if (bytes >= CR_UDP_BUFFER_BYTES) return;
    cr_report(CR_LOG_LEVEL_WARN, "net", "small-buffers",
              "bytes=%u text=\"under load packets are lost; %s\"", bytes, CR_UDP_BUFFER_ADVICE);
}

static void check_memory(const struct cr_config *config)
{
    const struct cr_memory_plan plan = cr_shortage_of_memory(config);
    if (plan.advice[0] == 0) return;
    cr_report(CR_LOG_LEVEL_WARN, "node", "little-memory",
              "bytes=%" PRIu64 " budget_bytes=%" PRIu64 " text=\"%s\"", plan.bytes,
              plan.budget_bytes, plan.advice);
}

static int run(const struct cr_config *config, bool has_new_data)
{
    int code = CR_EXIT_OK;
    enum cr_phase phase = CR_PHASE_FIRST;
    uint64_t repaired = 0;
    check_buffers();
    check_memory(config);
    for (uint32_t i = 0; code == CR_EXIT_OK && phase != CR_PHASE_NONE; i++)
        code = run_phase(config, i, has_new_data, &phase, &repaired);
    if (code == CR_EXIT_OK) cr_report(CR_LOG_LEVEL_INFO, "node", "stopped", "code=0");
    return code;
}

int cr_node_run(const struct cr_config *config)
{
    set_signals();
    cr_heap_prepare();
    cr_report_level(config->log_level);
    const bool is_confined = config->sandbox && !config->core_dumps;
    /* Without its keys the start fails, and the home may be a bare mount point. */
    const bool has_keys = access(config->keys, F_OK) == 0;
    /* The right to make it later would also cover the configuration beside it. */
    const bool has_new_data = is_confined && has_keys && mkdir(config->data, 0700) == 0;
    if (has_keys) cr_access_prepare(config);
    cr_log_lines_hold(); /* a thread that starts before the sandbox would stay outside it */
    if (is_confined)
        cr_sandbox_enter(config->keys, config->data);
    else
        cr_report(CR_LOG_LEVEL_INFO, "node", "not-confined", "text=\"by its configuration\"");
    const int code = cr_log_lines_start(STDERR_FILENO)
                         ? run(config, has_new_data)
                         : cr_node_refuse(CR_EXIT_FAILED, "threads", "cannot start a thread");
    if (has_new_data) (void)rmdir(config->data); /* only if it was never used */
    cr_log_lines_flush();
    return code;
}
