/* SPDX-License-Identifier: Apache-2.0 */
#include "testing.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include "wire/features.h"

static struct cr_sim cluster;

/* A broken invariant ends the program: there is no next seed. */
_Noreturn void cr_run_fail(const char *format, ...)
{
    va_list arguments;
    fprintf(stderr, "at %.6f s: ", (double)cluster.now_us / 1e6);
    va_start(arguments, format);
    vfprintf(stderr, format, arguments);
    va_end(arguments);
    fprintf(stderr, "\n");
    abort();
}

const struct cr_testing_network cr_testing_lan = {.fast = true,
                                                  .round_delay_us = 4000,
                                                  .idle_delay_us = 4000,
                                                  .round_timeout_us = 38000,
                                                  .score_window = 20,
                                                  .delay_us = 200,
                                                  .jitter_us = 200};
const struct cr_testing_network cr_testing_wan = {.fast = true,
                                                  .round_delay_us = 25000,
                                                  .idle_delay_us = 25000,
                                                  .round_timeout_us = 80000,
                                                  .score_window = 100,
                                                  .wide = true};

static void set_links(const struct cr_testing_network *network)
{
    for (uint32_t from = 0; from < cluster.nodes_count; from++) {
        for (uint32_t to = 0; to < cluster.nodes_count; to++) {
            struct cr_link *link = &cluster.network.links[from][to];
            link->delay_us = network->delay_us;
            link->jitter_us = network->jitter_us;
        }
    }
}

static struct cr_sim_setup setup_of(const struct cr_testing_network *network)
{
    return (struct cr_sim_setup){
        .network_kind = network->wide ? CR_NETWORK_REGIONS : 0,
        .equal_stakes = 1,
        .gc_depth = network->gc_depth > 0 ? network->gc_depth : CR_GC_DEPTH,
        .round_window = network->round_window,
        .round_delay_us = network->round_delay_us,
        .idle_delay_us = network->idle_delay_us,
        .round_timeout_us = network->round_timeout_us,
        .epoch_rounds = network->epoch_rounds,
        .checkpoint_commits = 100,
        .payload_bytes_max =
            network->payload_bytes_max > 0 ? network->payload_bytes_max : 64 * 1024,
        .txs_count = network->txs_count > 0 ? network->txs_count : 100,
    };
}

struct cr_sim *cr_testing_begin(uint32_t nodes, uint64_t seed,
                                const struct cr_testing_network *network,
                                const struct cr_sim_hooks *hooks)
{
    static const struct cr_sim_options options = {.check_every = CR_SIM_CHECK_EVERY};
    static struct cr_plan plan;
    const uint64_t minute_us = UINT64_C(60) * 1000 * 1000; /* the state needs room for each epoch */
    plan =
        (struct cr_plan){.seed = seed,
                         .nodes_count = nodes,
                         .protocol = CR_PROTOCOL_NEWEST,
                         .fast = network->fast,
                         .scenario = cr_scenario_find("storm"), /* demands least */
                         .faults_until_us = network->epoch_rounds > 0 ? minute_us : UINT64_MAX / 2,
                         .setup = setup_of(network)};
    cr_cluster_init(&cluster, &options, &plan);
    cluster.hooks = hooks;
    cluster.genesis->params.score_window =
        network->score_window > 0 ? network->score_window : CR_SCORE_WINDOW;
    if (!network->wide) set_links(network);
    for (uint32_t i = 0; i < nodes; i++) {
        cr_sim_node_init(&cluster.nodes[i], &cluster, i);
        cluster.nodes[i].clock.rate_ppm = 0;
    }
    cr_twins_init(&cluster);
    return &cluster;
}

void cr_testing_end(struct cr_sim *sim)
{
    CR_ASSERT(sim == &cluster);
    cr_run_give_all();
}

void cr_testing_start(struct cr_sim *sim, uint32_t node)
{
    cr_sim_node_start(&sim->nodes[node]);
    for (uint32_t peer = 0; peer < sim->nodes_count; peer++) {
        if (peer != node) cr_network_connect(sim, node, peer);
    }
}

void cr_testing_start_all(struct cr_sim *sim)
{
    for (uint32_t i = 0; i < sim->nodes_count; i++)
        cr_testing_start(sim, i);
}

void cr_testing_stop(struct cr_sim *sim, uint32_t node)
{
    cr_sim_node_crash(&sim->nodes[node], false);
}

void cr_testing_run_without(struct cr_sim *sim, uint32_t first, uint64_t until_us)
{
    CR_ASSERT(sim->plan.entries_count == 0);
    for (uint32_t i = first; i < sim->nodes_count; i++) {
        cr_plan_add(&sim->plan, CR_FAULT_PAUSE, i, 1, sim->now_us, until_us);
        sim->active[i - first] = sim->nodes[i].paused = true;
    }
    cr_cluster_run_until(sim, until_us);
    for (uint32_t i = first; i < sim->nodes_count; i++)
        sim->active[i - first] = sim->nodes[i].paused = false;
    sim->plan.entries_count = 0;
}

void cr_testing_submit(struct cr_sim *sim, uint32_t count)
{
    cr_sim_clients_schedule(sim, count, sim->now_us, sim->now_us + 1);
    cr_cluster_run_until(sim, sim->now_us + 1);
    for (uint32_t i = 0; i < sim->nodes_count; i++)
        if (sim->nodes[i].alive) cr_sim_node_run(&sim->nodes[i]);
}

const struct cr_header *cr_testing_vertex(struct cr_sim *sim, struct cr_frame *frame)
{
    if (frame->bytes[0] != CR_MESSAGE_VERTEX) return NULL;
    const struct cr_arrival *arrival =
        cr_arrival_look(sim->arrivals, frame, frame->bytes + 1, frame->bytes_count - 1);
    return arrival->decoded ? &arrival->vertex.header : NULL;
}
