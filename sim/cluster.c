/* SPDX-License-Identifier: Apache-2.0 */
/* cluster.c: the main loop of the simulation, and the phases of a run. */
#include "cluster.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "checks/distance.h"
#include "checks/reorder.h"
#include "checks/service.h"
#include "crypto/hash.h"
#include "faults/absences.h"
#include "faults/faults.h"
#include "faults/operator.h"
#include "faults/owners.h"
#include "faults/programs.h"
#include "faults/strategies.h"
#include "heartbeats.h"
#include "host/wall_clock.h"

enum {
    /* A node may spend this share of its time waiting for distant leaders. Above it, a short
     * delay can suspend a leader, and then nobody waits for it. */
    FAR_PER_100 = 12,
    LATE_PER_100 = 45,      /* least commits while liars are late, per 100 while silent ... */
    LATE_COMMITS_MIN = 100, /* ... if there are so many: fewer are a matter of luck */
};

/* ---- what the plan decides ---- */

static void init_genesis(struct cr_sim *sim)
{
    const struct cr_sim_setup *setup = &sim->plan.setup;
    sim->genesis = cr_run_take(sizeof *sim->genesis);
    sim->genesis->validators_count = sim->nodes_count;
    sim->genesis->protocol = cr_max32(sim->plan.protocol, CR_PROTOCOL_1);
    sim->genesis->timestamp_ms = CR_SIM_EPOCH_MS;
    sim->genesis->id = cr_hash_of(&sim->seed, sizeof sim->seed);
    snprintf(sim->genesis->chain, sizeof sim->genesis->chain, "simulation");
    sim->genesis->params.gc_depth = setup->gc_depth;
    sim->genesis->params.epoch_rounds = setup->epoch_rounds;
    sim->genesis->params.epoch_ms = setup->epoch_ms;
    sim->genesis->params.round_delay_us = setup->round_delay_us;
    sim->genesis->params.idle_delay_us = setup->idle_delay_us;
    sim->genesis->params.checkpoint_commits = setup->checkpoint_commits;
    sim->genesis->params.tx_ttl_max = CR_TX_TTL_MAX;
    sim->genesis->params.payload_bytes_max = setup->payload_bytes_max;
    static const uint32_t score_windows[] = {1, 2, 3, 5, 8, CR_SCORE_WINDOW};
    struct cr_prng prng = cr_prng_stream(sim->seed, CR_PURPOSE_SETUP, 2);
    sim->genesis->params.score_window =
        score_windows[cr_prng_below(&prng, CR_COUNT_OF(score_windows))];
}

/* Their names and keys: accuse.c. */
static void init_committee(struct cr_sim *sim)
{
    uint64_t stakes[CR_SIM_NODES_MAX];
    struct cr_prng prng = cr_prng_stream(sim->seed, CR_PURPOSE_SETUP, 1);
    const uint64_t spread = sim->nodes_count < 7 ? 20 : 150;
    for (uint32_t i = 0; i < sim->nodes_count; i++)
        stakes[i] = sim->plan.setup.equal_stakes ? 1 : 100 + cr_prng_below(&prng, spread);
    if (cr_scenario_is_gain(sim->plan.scenario)) cr_strategy_stakes(&sim->plan, stakes);
    enum cr_err err =
        cr_committee_init(&sim->committee, &sim->genesis->id, 1, stakes, sim->nodes_count);
    if (err != CR_OK) { /* one stake is too large: use equal stakes */
        for (uint32_t i = 0; i < sim->nodes_count; i++)
            stakes[i] = 1;
        err = cr_committee_init(&sim->committee, &sim->genesis->id, 1, stakes, sim->nodes_count);
    }
    CR_ASSERT(err == CR_OK);
    for (uint32_t i = 0; i < sim->nodes_count; i++)
        sim->genesis->validators[i].stake = sim->committee.stake[i];
}

static void schedule_plan(struct cr_sim *sim)
{
    for (uint32_t i = 0; i < sim->plan.entries_count; i++) {
        const struct cr_plan_entry *entry = &sim->plan.entries[i];
        cr_heap_push(&sim->heap, (struct cr_happening){.at_us = entry->from_us,
                                                       .kind = CR_HAPPENING_BEGIN,
                                                       .number = i});
        if (cr_sim_byz_goes_on(sim, i)) continue;
        cr_heap_push(&sim->heap, (struct cr_happening){
                                     .at_us = entry->to_us, .kind = CR_HAPPENING_END, .number = i});
    }
}

void cr_cluster_init(struct cr_sim *sim, const struct cr_sim_options *options,
                     const struct cr_plan *plan)
{
    memset(sim, 0, sizeof *sim);
    sim->options = options;
    sim->plan = *plan;
    sim->seed = plan->seed;
    sim->nodes_count = plan->nodes_count;
    sim->trace.print = options->trace;
    sim->trace.from_us = options->trace_from_us;
    init_genesis(sim);
    init_committee(sim);
    cr_sim_byz_init(sim);
    cr_sim_clients_init(sim);

    cr_sim_accuse_init(sim);
    cr_network_init(sim);
    sim->check.far = plan->scenario->steady && cr_distance_wait_per_100(sim) >= FAR_PER_100;
    cr_operator_init(sim);
    cr_owners_init(sim);
    cr_callers_init(sim);
    schedule_plan(sim);
}

/* ---- the loop ---- */

static void drop_item(const struct cr_happening *happening)
{
    if (happening->kind == CR_HAPPENING_FRAME || happening->kind == CR_HAPPENING_RELEASE ||
        happening->kind == CR_HAPPENING_ANSWER)
        cr_frame_give(happening->item);
    if (happening->kind == CR_HAPPENING_SEALED) cr_sim_body_give(happening->item);
}

static void at_host(struct cr_sim_node *node, const struct cr_happening *happening)
{
    switch (happening->kind) {
    case CR_HAPPENING_FRAME:
        cr_sim_node_on_frame(node, happening->peer, happening->item);
        cr_frame_give(happening->item);
        return;
    case CR_HAPPENING_TICK:
        node->tick_at_us = UINT64_MAX;
        return; /* cr_sim_node_run does the rest */
    case CR_HAPPENING_SIGNED: cr_sim_node_on_signed(node, happening->number); return;
    case CR_HAPPENING_SEALED: cr_sim_node_on_sealed(node, happening->item); return;
    case CR_HAPPENING_SYNCED: cr_sim_node_on_synced(node); return;
    case CR_HAPPENING_EXECUTE: cr_sim_node_on_execute(node); return;
    case CR_HAPPENING_BARS_SYNCED: cr_sim_node_on_bars_synced(node); return;
    case CR_HAPPENING_VERIFIED: return;
    case CR_HAPPENING_PEER_DOWN: cr_sim_node_on_peer(node, happening->peer, false); return;
    case CR_HAPPENING_ANSWER:
        cr_served_on_answer(node, happening->peer, happening->number, happening->item);
        return;
    case CR_HAPPENING_RELEASE: cr_sim_byz_release(node, happening->peer, happening->item); return;
    case CR_HAPPENING_CONNECT:
    case CR_HAPPENING_DETECT:
    case CR_HAPPENING_AGAIN:
    case CR_HAPPENING_BOOT:
    case CR_HAPPENING_SUBMIT:
    case CR_HAPPENING_COUNT:
    case CR_HAPPENING_CALL:
    case CR_HAPPENING_PACKET:
    case CR_HAPPENING_BEGIN:
    case CR_HAPPENING_END: break; /* these concern the cluster */
    }
    CR_UNREACHABLE();
}

static uint64_t pause_ends_us(const struct cr_sim *sim, uint32_t node)
{
    uint64_t end_us = sim->now_us;
    for (uint32_t i = 0; i < sim->plan.entries_count; i++) {
        const struct cr_plan_entry *entry = &sim->plan.entries[i];
        if (!sim->active[i] || entry->node != node) continue;
        if (entry->fault != CR_FAULT_PAUSE && entry->fault != CR_FAULT_SLEEP) continue;
        if (entry->to_us > end_us) end_us = entry->to_us;
    }
    return end_us;
}

/* Delivers a happening to one process. It is dropped if that process has ended, and delayed while
 * it is paused. */
static void dispatch_to_host(struct cr_sim *sim, const struct cr_happening *happening)
{
    struct cr_sim_node *node = &sim->nodes[happening->node];
    bool current = node->alive;
    if (happening->kind == CR_HAPPENING_FRAME) {
        current =
            current && cr_network_is_current(sim, node->self, happening->peer, happening->number);
    } else {
        current = current && happening->incarnation == node->incarnation;
    }
    if (happening->kind == CR_HAPPENING_PEER_DOWN) { /* ignore it if the peer is connected again */
        const bool again = cr_network_is_connected(sim, node->self, happening->peer) &&
                           cr_twins_is_heard(node, happening->peer);
        current = current && !again;
    }
    if (happening->kind == CR_HAPPENING_TICK) /* ignore it if the timer was set again */
        current =
            current && happening->number == node->tick_number && node->tick_at_us != UINT64_MAX;
    if (!current) {
        drop_item(happening);
    } else if (node->paused) {
        cr_heap_defer(&sim->heap, *happening, pause_ends_us(sim, node->self));
    } else {
        at_host(node, happening);
        cr_sim_node_run(node);
    }
}

static void dispatch(struct cr_sim *sim, const struct cr_happening *happening)
{
    switch (happening->kind) {
    case CR_HAPPENING_FRAME:
    case CR_HAPPENING_TICK:
    case CR_HAPPENING_SIGNED:
    case CR_HAPPENING_SEALED:
    case CR_HAPPENING_SYNCED:
    case CR_HAPPENING_EXECUTE:
    case CR_HAPPENING_VERIFIED:
    case CR_HAPPENING_BARS_SYNCED:
    case CR_HAPPENING_ANSWER:
    case CR_HAPPENING_RELEASE:
    case CR_HAPPENING_PEER_DOWN: dispatch_to_host(sim, happening); return;
    case CR_HAPPENING_CONNECT: cr_network_connect(sim, happening->node, happening->peer); return;
    case CR_HAPPENING_DETECT:
        cr_network_detect(sim, happening->node, happening->peer, happening->number);
        return;
    case CR_HAPPENING_AGAIN: cr_faults_again(sim, *happening); return;
    case CR_HAPPENING_PACKET: cr_network_send_packet(sim, happening->node); return;
    case CR_HAPPENING_BOOT: cr_faults_apply(sim); return;
    case CR_HAPPENING_SUBMIT:
        cr_sim_clients_submit(sim, happening->node, happening->number);
        return;
    case CR_HAPPENING_COUNT: cr_counter_attempt(sim, happening->number, happening->node); return;
    case CR_HAPPENING_CALL: cr_callers_send(sim, happening->node); return;
    case CR_HAPPENING_BEGIN: cr_faults_on_plan(sim, happening->number, true); return;
    case CR_HAPPENING_END: cr_faults_on_plan(sim, happening->number, false); return;
    }
    CR_UNREACHABLE();
}

void cr_cluster_run_until(struct cr_sim *sim, uint64_t until_us)
{
    while (sim->heap.count > 0 && sim->heap.items[0].at_us < until_us) {
        const struct cr_happening happening = cr_heap_take(&sim->heap);
        CR_ASSERT(happening.at_us >= sim->now_us);
        sim->now_us = happening.at_us;
        sim->happenings_total++;
        dispatch(sim, &happening);
        if (sim->crashes_pending) cr_faults_bury(sim);
    }
    sim->now_us = until_us;
}

void cr_cluster_report_stuck(struct cr_sim *sim)
{
    cr_liveness_is_back(sim, true);
    for (uint32_t i = 0; i < sim->nodes_count; i++) {
        const struct cr_sim_node *node = &sim->nodes[i];
        const struct cr_core_stats *stats = &node->stats;
        fprintf(stderr,
                "  node %-2" PRIu32 " round %" PRIu32 " clock %" PRIu32 " gc %" PRIu32
                " leader %" PRIu32 " commit %" PRIu64 " executed %" PRIu64 " missing %" PRIu32
                " suspended %" PRIu32 " waiting %" PRIu32 "%s\n",
                i, stats->round, stats->clock, stats->gc_round, stats->leader_round,
                stats->commit_index, node->executed_index, stats->missing, stats->suspended,
                node->mempool_count, stats->syncing ? " syncing" : "");
    }
}

static void run_calm(struct cr_sim *sim)
{
    cr_cluster_run_until(sim, sim->now_us + CR_SIM_CALM_US);
    cr_liveness_begin_calm(sim);
    cr_cluster_run_until(sim, sim->now_us + CR_SIM_CALM_US);
    while (!cr_liveness_is_back(sim, false)) {
        if (!cr_liveness_may_wait(sim)) {
            cr_cluster_report_stuck(sim);
            cr_run_fail("SLOW: what was sent to a calm cluster is not final in time");
        }
        cr_cluster_run_until(sim, sim->now_us + 50000);
    }
    while (!cr_liveness_is_calm(sim))
        cr_cluster_run_until(sim, sim->now_us + 50000);
    cr_liveness_end_calm(sim);
}

static void run_until_back(struct cr_sim *sim, uint64_t since_us)
{
    while (!cr_liveness_is_back(sim, false)) {
        if (sim->now_us >= since_us + CR_SIM_HEAL_US) {
            cr_cluster_report_stuck(sim);
            cr_run_fail("STUCK: not everything is final and equal after %.0f s",
                        (double)CR_SIM_HEAL_US / 1e6);
        }
        cr_cluster_run_until(sim, sim->now_us + 50000);
        cr_check_price(sim);
    }
}

/* An epoch of protocol 1 may end by time alone. That stands still until nodes that have started
 * with wrong clocks believe the correction. */
static void run_until_upgraded(struct cr_sim *sim)
{
    const uint64_t until_us = sim->now_us + CR_WALL_PATIENCE_US + CR_SIM_HEAL_US;
    while (!cr_programs_have_upgraded(sim)) {
        if (sim->now_us >= until_us) {
            cr_cluster_report_stuck(sim);
            cr_run_fail("STUCK: all nodes signal protocol %" PRIu32 ", and it does not begin",
                        cr_plan_last_protocol(&sim->plan));
        }
        cr_cluster_run_until(sim, sim->now_us + 50000);
    }
}

/* A correct node that was jailed for its absence sends UNJAIL by itself. */
static void run_until_unjailed(struct cr_sim *sim)
{
    const uint64_t until_us = sim->now_us + CR_SIM_HEAL_US;
    for (uint32_t jailed = cr_sim_economy_staying_in_jail(sim, true); jailed != 0;
         jailed = cr_sim_economy_staying_in_jail(sim, false)) {
        if (sim->now_us >= until_us) {
            cr_cluster_report_stuck(sim);
            cr_run_fail("STUCK: node %d is correct, and stays in jail", __builtin_ctz(jailed));
        }
        cr_cluster_run_until(sim, sim->now_us + 50000);
    }
}

static uint32_t count_commits(struct cr_sim *sim, uint64_t from_us, uint64_t to_us)
{
    cr_cluster_run_until(sim, from_us);
    const uint32_t before = sim->check.commits_count;
    cr_cluster_run_until(sim, to_us);
    return sim->check.commits_count - before;
}

/* Liars are late in the first half of the run and silent in the second. The first half of each part
 * does not count, because a validator that delays others is not given up at once. */
static void run_late(struct cr_sim *sim)
{
    const uint64_t part_us = sim->plan.faults_until_us / 4;
    const uint32_t late = count_commits(sim, part_us, 2 * part_us);
    const uint32_t silent = count_commits(sim, 3 * part_us, 4 * part_us);
    if (silent < LATE_COMMITS_MIN) return;
    if ((uint64_t)late * 100 < (uint64_t)silent * LATE_PER_100)
        cr_run_fail("SLOW: %" PRIu32 " commits while liars are late, %" PRIu32 " while silent",
                    late, silent);
}

static void run_minority(struct cr_sim *sim)
{
    const uint64_t until_us = sim->plan.faults_until_us;
    struct cr_sim_service service;
    cr_cluster_run_until(sim, cr_min(CR_SERVICE_FROM_US, until_us));
    cr_sim_service_init(&service, sim);
    while (sim->now_us + CR_SERVICE_STEP_US <= until_us) {
        cr_cluster_run_until(sim, sim->now_us + CR_SERVICE_STEP_US);
        cr_sim_service_check(&service, sim);
    }
}

void cr_cluster_run(struct cr_sim *sim)
{
    const uint64_t faults_until_us = sim->plan.faults_until_us;
    const uint32_t last = 10 + 2 * sim->nodes_count; /* transactions sent after the faults */
    for (uint32_t i = 0; i < sim->nodes_count; i++)
        cr_sim_node_init(&sim->nodes[i], sim, i);
    cr_twins_init(sim);
    cr_sim_clients_schedule(sim, sim->plan.setup.txs_count, 1, faults_until_us);
    cr_sim_clients_schedule(sim, last, faults_until_us, faults_until_us + 1000000);
    cr_operator_schedule(sim, faults_until_us);
    cr_owners_schedule(sim, faults_until_us);
    cr_counter_schedule(sim);
    cr_callers_schedule(sim);
    cr_faults_apply(sim); /* starts all nodes */

    if (cr_scenario_is_late(sim->plan.scenario)) run_late(sim);
    if (cr_scenario_is_minority(sim->plan.scenario)) run_minority(sim);
    cr_cluster_run_until(sim, faults_until_us + 1);
    for (uint32_t i = 0; i < sim->plan.entries_count; i++)
        CR_ASSERT(!sim->active[i] || cr_sim_byz_goes_on(sim, i));
    if (sim->plan.expect != CR_EXPECT_HELD) {
        while (!cr_check_is_over(sim) && sim->now_us < faults_until_us + CR_SIM_HEAL_US)
            cr_cluster_run_until(sim, sim->now_us + 50000);
        cr_check_expected(sim);
        return;
    }
    cr_sim_clients_resubmit(sim);
    cr_absences_outlast(sim);
    const uint64_t healed_us = sim->now_us - 1;
    run_until_back(sim, healed_us);
    run_until_upgraded(sim);
    run_until_unjailed(sim);
    while (cr_scenario_is_suspicious(sim->plan.scenario) && !cr_heartbeats_have_recovered(sim))
        cr_cluster_run_until(sim, sim->now_us + 50000);
    if (cr_liveness_has_calm(sim)) run_calm(sim);
    const uint64_t newest = cr_certs_newest(sim);
    while (!cr_certs_are_complete(sim, newest, sim->now_us >= healed_us + CR_SIM_CERTS_US))
        cr_cluster_run_until(sim, sim->now_us + 50000);
    run_until_back(sim, sim->now_us); /* a liar may have been reported just now */
    cr_check_end(sim);
    if (cr_scenario_is_gain(sim->plan.scenario)) cr_gain_check(sim);
    cr_trace_end(sim);
    if (sim->options->shuffles > 0) cr_reorder_check(sim, sim->options->shuffles);
}
