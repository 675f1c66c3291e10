/* SPDX-License-Identifier: Apache-2.0 */
/* node.c: passes the events of a node to its host. */
#include "node.h"

#include <string.h>

#include "cluster.h"
#include "faults/fault_coverage.h"
#include "faults/programs.h"
#include "heartbeats.h"

/* ---- clocks ---- */

static uint64_t local_at(const struct cr_sim_node_clock *clock, uint64_t virtual_us)
{
    const int64_t passed_us = (int64_t)(virtual_us - clock->since_us);
    return clock->local_us + (uint64_t)(passed_us + passed_us * clock->rate_ppm / 1000000);
}

uint64_t cr_sim_node_local_us(const struct cr_sim_node *node)
{
    return local_at(&node->clock, node->sim->now_us);
}

uint64_t cr_sim_node_wall_ms(const struct cr_sim_node *node)
{
    const struct cr_sim_node_clock *clock = &node->clock;
    const int64_t passed_us = (int64_t)(node->sim->now_us - clock->wall_from_us);
    const int64_t wall_us = (int64_t)clock->wall_from_us + passed_us * clock->wall_rate;
    return (uint64_t)((int64_t)CR_SIM_EPOCH_MS + wall_us / 1000 + node->wall_offset_ms);
}

/* The first virtual time at which this node's clock has reached `wanted_us`. */
static uint64_t virtual_us(const struct cr_sim_node *node, uint64_t wanted_us)
{
    const struct cr_sim_node_clock *clock = &node->clock;
    if (wanted_us >= UINT64_MAX / 4000000) return UINT64_MAX;
    if (wanted_us <= clock->local_us) return clock->since_us;
    const uint64_t rate = (uint64_t)(1000000 + clock->rate_ppm);
    uint64_t at_us = clock->since_us + (wanted_us - clock->local_us) * 1000000 / rate;
    while (local_at(clock, at_us) < wanted_us)
        at_us++;
    return at_us;
}

/* Schedules the next TICK. */
static void set_timer(struct cr_sim_node *node)
{
    uint64_t at_us = virtual_us(node, cr_host_deadline_us(node->host));
    if (at_us == UINT64_MAX) {
        node->tick_at_us = UINT64_MAX;
        return;
    }
    if (at_us < node->sim->now_us) at_us = node->sim->now_us;
    if (at_us == node->tick_at_us) return;
    node->tick_at_us = at_us;
    cr_heap_push(&node->sim->heap, (struct cr_happening){.at_us = at_us,
                                                         .kind = CR_HAPPENING_TICK,
                                                         .node = node->place,
                                                         .incarnation = node->incarnation,
                                                         .number = ++node->tick_number});
}

void cr_sim_node_set_clock(struct cr_sim_node *node, int64_t rate_ppm, int64_t wall_rate)
{
    struct cr_sim_node_clock *clock = &node->clock;
    if (clock->wall_rate != wall_rate) {
        clock->wall_from_us = node->sim->now_us;
        clock->wall_rate = wall_rate;
    }
    if (clock->rate_ppm == rate_ppm) return;
    clock->local_us = cr_sim_node_local_us(node);
    clock->since_us = node->sim->now_us;
    clock->rate_ppm = rate_ppm;
    if (node->alive) set_timer(node);
}

/* ---- frames ---- */

static void hold(struct cr_sim_held *held, struct cr_frame *frame)
{
    held->frames =
        cr_run_grow(held->frames, &held->count_max, held->count + 1, sizeof(struct cr_frame *));
    held->frames[held->count++] = cr_frame_share(frame);
}

/* False: the host has no room for it now. */
static bool give_frame(struct cr_sim_node *node, uint32_t peer, struct cr_frame *frame)
{
    static struct cr_message message;
    if (cr_sim_byz_is_liar(node->sim, node->self) && frame->bytes[0] == CR_MESSAGE_FETCH &&
        cr_message_decode(frame->bytes, frame->bytes_count, &message) == CR_OK)
        cr_sim_byz_answer(node, peer, &message);
    node->frame = frame;
    cr_ranges_before_frame(node, peer);
    const bool taken = cr_host_on_frame(node->host, peer, frame->bytes, frame->bytes_count);
    node->frame = NULL;
    if (taken) cr_ranges_after_frame(node, peer, frame);
    cr_check_blame(node, peer);
    return taken;
}

void cr_sim_node_on_frame(struct cr_sim_node *node, uint32_t peer, struct cr_frame *frame)
{
    struct cr_sim_held *held = &node->held[peer];
    if (!cr_sim_node_knows(node, peer)) return;
    if (held->count > 0 || !give_frame(node, peer, frame)) hold(held, frame);
    cr_certs_check(node);
}

static void give_held(struct cr_sim_node *node, uint32_t peer)
{
    struct cr_sim_held *held = &node->held[peer];
    uint32_t taken = 0;
    while (taken < held->count && give_frame(node, peer, held->frames[taken]))
        cr_frame_give(held->frames[taken++]);
    held->count -= taken;
    memmove(held->frames, held->frames + taken, held->count * sizeof(struct cr_frame *));
}

void cr_sim_node_forget_held(struct cr_sim_node *node, uint32_t peer)
{
    struct cr_sim_held *held = &node->held[peer];
    while (held->count > 0)
        cr_frame_give(held->frames[--held->count]);
}

/* ---- peers ---- */

static void tell_peer(struct cr_sim_node *node, uint32_t peer, bool up)
{
    node->peers_up[peer] = up;
    cr_served_forget(node, peer);
    node->ranges.owed[peer] = 0;
    cr_sim_node_forget_held(node, peer);
    if (cr_sim_node_knows(node, peer)) cr_host_on_peer(node->host, peer, up);
}

void cr_sim_node_on_peer(struct cr_sim_node *node, uint32_t peer, bool up)
{
    /* Down, or up again before we have noticed that it was down. */
    if (node->peers_up[peer]) tell_peer(node, peer, false);
    if (up) tell_peer(node, peer, true);
}

/* Tells the host of connected peers that have become validators since they connected. */
static void meet_peers(struct cr_sim_node *node)
{
    for (uint32_t peer = 0; peer < node->sim->nodes_count; peer++) {
        if (node->peers_up[peer] && cr_sim_node_knows(node, peer) &&
            !cr_authors_has(&node->view->up, peer))
            cr_host_on_peer(node->host, peer, true);
    }
}

/* ---- our own work ---- */

void cr_sim_node_on_sealed(struct cr_sim_node *node, struct cr_sim_body *body)
{
    const struct cr_vertex *vertex = cr_sim_body_look(node->sim->arrivals, body);
    const uint32_t handle = cr_sim_node_handle_take(node, body);
    const struct cr_event_vertex own = {&vertex->header, vertex->digest, handle};
    if (cr_sim_has_signer(node))
        cr_host_on_drafted(node->host, &own);
    else
        cr_host_on_signed(node->host, &own);
}

void cr_sim_node_on_synced(struct cr_sim_node *node)
{
    if (node->faults.sync_fails) {
        cr_act(CR_FAULT_SYNC_ERROR, 0);
        cr_sim_node_crash_soon(node, CR_CRASH_POWER,
                               node->faults.repaired_us); /* the page cache is lost, too */
        return;
    }
    struct cr_sim_disk *disk = &node->disk;
    const struct cr_guard_record *guard = &disk->sync_guard;
    const bool follows =
        cr_sim_disk_guard_may_follow(&disk->guard_durable, guard->epoch, guard->round);
    if (disk->syncing == CR_SIM_DISK_SYNC_LOG)
        node->stored_durable = cr_sim_disk_sync_end(disk);
    else
        cr_sim_disk_guard_end(disk);
    cr_sim_node_count_operation(node);
    if (disk->syncing == CR_SIM_DISK_SYNC_GUARD) {
        cr_sim_node_await_sync(node);
        if (!follows) return; /* a jump: the vertex waits for the guard */
    } else {
        cr_sim_node_sync_disk(node);
    }
    cr_host_on_stored(node->host, node->stored_durable);
}

void cr_sim_node_on_execute(struct cr_sim_node *node)
{
    const uint64_t evidence = node->sim->accusations.executed_total;
    node->executing = false;
    cr_sim_executor_run(&node->executor);
    if (cr_programs_is_over(node) || node->pending_crash != CR_CRASH_NONE) return;
    node->executed_index = cr_ledger_head(node->executor.ledger)->index;
    cr_sim_node_execute_later(node);
    if (node->sim->accusations.executed_total > evidence) cr_host_on_evidence(node->host);
    cr_programs_signal(node);
    cr_host_on_executed(node->host);
}

void cr_sim_node_submit(struct cr_sim_node *node, uint32_t tx)
{
    node->mempool = cr_run_grow(node->mempool, &node->mempool_max, node->mempool_count + 1,
                                sizeof node->mempool[0]);
    node->mempool[node->mempool_count++] = (struct cr_sim_waiting){tx, cr_sim_node_local_us(node)};
}

/* ---- what is due ---- */

/* Passes the oldest vertex at the verifier to the host. False: there is none, or it is not verified
 * yet. */
static bool take_verified(struct cr_sim_node *node)
{
    struct cr_sim_jobs *jobs = &node->jobs;
    if (jobs->count == 0) return false;
    const struct cr_sim_job job = jobs->items[jobs->first];
    if (job.due_us > node->sim->now_us) {
        if (jobs->woken_us == job.due_us) return false;
        jobs->woken_us = job.due_us;
        cr_heap_push(&node->sim->heap, (struct cr_happening){.at_us = job.due_us,
                                                             .kind = CR_HAPPENING_VERIFIED,
                                                             .node = node->place,
                                                             .incarnation = node->incarnation});
        return false;
    }
    jobs->first++;
    if (--jobs->count == 0) jobs->first = 0;
    const struct cr_vertex *vertex = cr_sim_body_look(node->sim->arrivals, node->bodies[job.body]);
    node->waited = job.due_us > job.since_us || job.lane < CR_SYNC_LANES;
    cr_host_on_verified(node->host, &(struct cr_host_verified){.peer = job.peer,
                                                               .lane = job.lane,
                                                               .request = job.request,
                                                               .fault = job.fault,
                                                               .vertex = {.header = &vertex->header,
                                                                          .digest = vertex->digest,
                                                                          .body = job.body}});
    if (job.fault != 0) {
        node->counters.bad_signatures++;
        cr_sim_node_handle_give(node, job.body);
    }
    cr_check_blame(node, job.peer);
    return true;
}

void cr_sim_node_run(struct cr_sim_node *node)
{
    struct cr_host_failure failure;
    for (bool more = true; more && node->pending_crash == CR_CRASH_NONE;) {
        while (node->pending_crash == CR_CRASH_NONE && take_verified(node))
            ;
        if (node->pending_crash != CR_CRASH_NONE) return;
        cr_heartbeats_run(node);
        cr_host_on_waiting(node->host, node->mempool_count);
        if (node->pending_crash == CR_CRASH_NONE && cr_host_run(node->host, &failure) != CR_OK)
            cr_run_fail("node %u cannot begin the next epoch", node->self);
        meet_peers(node);
        const uint32_t resumed = node->resumed;
        node->resumed = 0;
        for (uint32_t peer = 0; peer < node->sim->nodes_count; peer++) {
            if ((resumed >> peer) & 1) give_held(node, peer);
        }
        more = resumed != 0 || (node->jobs.count > 0 &&
                                node->jobs.items[node->jobs.first].due_us <= node->sim->now_us);
    }
    if (node->pending_crash != CR_CRASH_NONE) return;
    set_timer(node);
    cr_check_step(node);
}
