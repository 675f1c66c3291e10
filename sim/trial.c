/* SPDX-License-Identifier: Apache-2.0 */
#include "trial.h"

#include <stdlib.h>
#include <string.h>

#include "testing.h"

enum {
    MS = 1000,
    STEP_US = 5 * MS,
    WARM_US = 3000 * MS, /* more than a gc depth of rounds */
    END_US_MIN = 2000 * MS,
    END_US_MAX = 60000 * MS,
    TXS_MAX = 200000,
    VERTEX_MEMORY_BYTES = 128 * 1024 * 1024, /* as in a node with default settings */
};

static uint64_t committed_us[CR_SIM_NODES_MAX], pause_us;

static void end_pause(const struct cr_sim_node *node, const struct cr_effect *commit)
{
    const struct cr_sim *sim = node->sim;
    (void)commit;
    if (!node->alive || cr_sim_byz_is_liar(sim, node->self)) return;
    pause_us = cr_max(pause_us, sim->now_us - committed_us[node->self]);
    committed_us[node->self] = sim->now_us;
}

static void add_liar(struct cr_sim *sim, uint32_t liar, bool serves)
{
    const enum cr_fault lie = serves ? CR_FAULT_COLLUDE : CR_FAULT_MUTE; /* CR_MOVE_HIDE */
    CR_ASSERT(liar < CR_SIM_NODES_MAX);
    sim->liars |= 1u << liar;
    sim->active[sim->plan.entries_count] = true;
    cr_plan_add(&sim->plan, lie, liar, UINT32_MAX, 0, UINT64_MAX);
    sim->network.uplinks[liar].kb_per_s = 0;
    for (uint32_t node = 0; node < sim->nodes_count; node++)
        sim->network.links[liar][node].delay_us = sim->network.links[node][liar].delay_us = MS;
}

static struct cr_sim *begin(const struct cr_trial *trial)
{
    static const struct cr_sim_hooks hooks = {.on_commit = end_pause};
    struct cr_testing_network network = cr_testing_wan;
    network.wide = false;
    network.delay_us = trial->delay_ms * MS;
    network.jitter_us = MS;
    network.payload_bytes_max = CR_TRIAL_PAYLOAD_BYTES;
    network.txs_count = 5000 + 100 * trial->open;
    memset(committed_us, 0, sizeof committed_us);
    struct cr_sim *sim = cr_testing_begin(trial->nodes, 1, &network, &hooks);
    for (uint32_t node = 0; node < trial->nodes; node++)
        sim->network.uplinks[node].kb_per_s = 125 * trial->megabits;
    sim->vertex_memory_bytes = VERTEX_MEMORY_BYTES;
    sim->without_have = trial->without_have;
    if (trial->narrow_megabits > 0) sim->network.uplinks[0].kb_per_s = 125 * trial->narrow_megabits;
    for (uint32_t i = 1; i <= (trial->nodes - 1) / 3 && trial->attack.victims > 0; i++)
        add_liar(sim, trial->nodes - i, trial->serves);
    for (uint32_t node = 0; node < trial->nodes - trial->crashed; node++)
        cr_testing_start(sim, node);
    return sim;
}

static void run_clients(struct cr_sim *sim, const struct cr_trial *trial)
{
    const struct cr_sim_clients *clients = &sim->clients;
    while (trial->open == 0 && clients->txs_count <= sim->now_us * trial->per_s / 1000000)
        cr_sim_clients_send_new(sim, clients->txs_count % trial->clients);
    while (clients->txs_count - clients->final_count < trial->open)
        cr_sim_clients_send_new(sim, clients->txs_count % trial->clients);
}

static void run_to_the_end(struct cr_sim *sim)
{
    const uint64_t from_us = sim->now_us;
    for (uint32_t i = 0; i < sim->plan.entries_count; i++)
        sim->plan.entries[i].fault = CR_FAULT_MUTE;
    while (
        sim->now_us < from_us + END_US_MAX &&
        (sim->now_us < from_us + END_US_MIN || sim->clients.final_count < sim->clients.txs_count))
        cr_cluster_run_until(sim, sim->now_us + STEP_US);
    /* A node that is behind has not ended its pause yet. */
    for (uint32_t node = 0; node < sim->nodes_count; node++) {
        const uint64_t last_us = committed_us[node];
        while (sim->nodes[node].alive && !cr_sim_byz_is_liar(sim, node) &&
               committed_us[node] == last_us && sim->now_us < from_us + END_US_MAX)
            cr_cluster_run_until(sim, sim->now_us + STEP_US);
        end_pause(&sim->nodes[node], NULL);
    }
}

static int compare_times(const void *a, const void *b)
{
    const uint32_t left = *(const uint32_t *)a, right = *(const uint32_t *)b;
    return (left > right) - (left < right);
}

static struct cr_trial_result sum_up(const struct cr_sim *sim, const struct cr_trial *trial)
{
    static uint32_t times_ms[TXS_MAX];
    struct cr_trial_result result = {.pause_ms = (uint32_t)(pause_us / MS)};
    uint32_t count = 0;
    CR_ASSERT(sim->clients.txs_count <= TXS_MAX);
    for (uint32_t i = 0; i < sim->clients.txs_count; i++) {
        const struct cr_client_tx *tx = &sim->clients.txs[i];
        const uint32_t ms =
            tx->final ? (uint32_t)((tx->final_us - tx->submit_us) / MS) : UINT32_MAX;
        if (tx->final && tx->final_us < WARM_US) continue;
        result.longest_ms = cr_max32(result.longest_ms, ms);
        if (tx->final && tx->final_us < WARM_US + (uint64_t)trial->ms * MS) times_ms[count++] = ms;
    }
    qsort(times_ms, count, sizeof times_ms[0], compare_times);
    result.txs_per_s = (uint32_t)((uint64_t)count * 1000 / trial->ms);
    result.median_ms = count > 0 ? times_ms[count / 2] : UINT32_MAX;
    return result;
}

struct cr_trial_result cr_trial_run(const struct cr_trial *trial)
{
    struct cr_sim *sim = begin(trial);
    struct cr_prng prng = cr_prng_stream(sim->seed, CR_PURPOSE_ADVERSARY, 0);
    for (uint64_t us = 0; us < WARM_US + (uint64_t)trial->ms * MS; us += STEP_US) {
        if (us <= WARM_US) pause_us = 0;
        run_clients(sim, trial);
        if (us >= WARM_US && sim->liars != 0) cr_large_attack_run(sim, &trial->attack, &prng);
        cr_cluster_run_until(sim, us + STEP_US);
    }
    run_to_the_end(sim);
    const struct cr_trial_result result = sum_up(sim, trial);
    cr_testing_end(sim);
    return result;
}
