/* SPDX-License-Identifier: Apache-2.0 */
#include "faults/absences.h"

#include <inttypes.h>

#include "cluster.h"
#include "faults/faults.h"

enum {
    EPOCHS = 8, /* enough for the jail, and for the votes to follow */
    STEP_US = 50 * 1000,
    LONGEST_US = 10 * 1000 * 1000, /* of a running chain, if epochs are long */
};

/* A third of them is down from the start. */
static bool is_due(const struct cr_sim_node *node)
{
    const struct cr_sim *sim = node->sim;
    struct cr_prng prng = cr_prng_stream(sim->seed, CR_PURPOSE_ABSENCE, node->self);
    if (sim->now_us >= sim->plan.faults_until_us) return false;
    return cr_prng_below(&prng, 3) == 0 ||
           sim->now_us >= cr_prng_below(&prng, sim->plan.faults_until_us / 2);
}

/* It has signed nothing in this epoch, and no node is in a later one. */
static bool is_at_newest_beginning(const struct cr_sim_node *node)
{
    const struct cr_sim *sim = node->sim;
    const uint64_t epoch = node->view->epoch.number;
    if (epoch == CR_GENESIS_EPOCH) return sim->now_us == 0;
    return node->committee_before.epoch + 1 == epoch && sim->economy.running <= epoch;
}

static bool is_within_f(const struct cr_committee *committee, uint32_t nodes)
{
    uint64_t stake = 0;
    for (uint32_t seat = 0; seat < committee->validators_count; seat++)
        if (nodes >> seat & 1) stake += committee->stake[seat];
    return stake <= committee->faulty;
}

void cr_absences_begin_epoch(struct cr_sim_node *node)
{
    struct cr_sim *sim = node->sim;
    const uint32_t own = 1u << node->self, down = sim->absent | own;
    if (!(sim->plan.absent & own) || !is_due(node) || !is_at_newest_beginning(node)) return;
    if (!is_within_f(&node->view->committee, down) || !is_within_f(&node->committee_before, down))
        return;
    cr_trace_note(sim, node->self, "is absent from epoch", node->view->epoch.number);
    sim->absent = down;
    cr_sim_node_crash_soon(node, CR_CRASH_KILLED, sim->now_us);
}

static void await_commit(struct cr_sim *sim)
{
    const uint32_t commits = sim->check.commits_count;
    const uint64_t until_us = sim->now_us + CR_SIM_HEAL_US;
    while (sim->check.commits_count == commits) {
        if (sim->now_us >= until_us) {
            cr_cluster_report_stuck(sim);
            cr_run_fail("STOPPED: epoch %" PRIu64 " makes no commit while nodes 0x%" PRIx32
                        " are absent",
                        sim->economy.running, sim->absent);
        }
        cr_cluster_run_until(sim, sim->now_us + STEP_US);
    }
}

void cr_absences_outlast(struct cr_sim *sim)
{
    if (sim->absent == 0) return;
    await_commit(sim);
    const uint64_t last = sim->economy.running + EPOCHS, until_us = sim->now_us + LONGEST_US;
    while (sim->economy.running <= last && sim->now_us < until_us)
        await_commit(sim);
    sim->economy.totals.outlasted++;
    sim->absent = 0;
    cr_faults_apply(sim);
}
