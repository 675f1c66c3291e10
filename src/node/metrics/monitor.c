/* SPDX-License-Identifier: Apache-2.0 */
#include <string.h>

#include "ledger/governance/proposals.h"
#include "node/node_internal.h"
#include "os/clock.h"

enum { SAMPLE_PERIOD_US = 1000 * 1000 };

/* ---- the last rounds ---- */

/* NULL: it is too old. */
static struct cr_node_round *find_round(struct cr_node_dag *dag, uint32_t number)
{
    struct cr_node_round *round = &dag->rounds[number % CR_ROUNDS_SHOWN];
    if (round->number < number) *round = (struct cr_node_round){.number = number};
    return round->number == number ? round : NULL;
}

static struct cr_node_round *note_vertex(struct cr_node_dag *dag, const struct cr_ref *vertex)
{
    struct cr_node_round *round = find_round(dag, vertex->round);
    dag->last_round[vertex->author] = cr_max32(dag->last_round[vertex->author], vertex->round);
    if (round) cr_authors_add(&round->proposed, vertex->author);
    return round;
}

void cr_monitor_on_vertex(struct cr_monitor *monitor, const struct cr_ref *vertex,
                          const struct cr_authors *parents)
{
    struct cr_node_round *round = note_vertex(&monitor->measures.dag, vertex);
    if (round) round->parents[vertex->author] = *parents;
}

void cr_monitor_on_conflict(struct cr_monitor *monitor, const struct cr_ref *vertex)
{
    struct cr_node_round *round = note_vertex(&monitor->measures.dag, vertex);
    if (round) cr_authors_add(&round->equivocated, vertex->author);
}

static void note_leaders(struct cr_node_dag *dag, const struct cr_commit *commit)
{
    struct cr_node_round *round = find_round(dag, commit->leader_round);
    dag->decided = commit->leader_round;
    for (uint32_t i = 0; round && i < commit->leaders_count; i++)
        cr_authors_add(&round->committed, commit->leaders[i].author);
}

/* ---- the core ---- */

static void read_core(struct cr_node *node)
{
    struct cr_reputation_stats stats;
    cr_core_reputation_stats(node->view->core, &stats);
    cr_meter_add_core(&node->monitor.measures.meter, &stats);
}

static void time_own_vertices(struct cr_node *node, const struct cr_commit *commit)
{
    struct cr_monitor *monitor = &node->monitor;
    for (uint32_t i = 0; i < commit->vertices_count; i++) {
        const struct cr_ref *vertex = &commit->vertices[i];
        const struct cr_proposed *proposed = &monitor->proposed[vertex->round % CR_ROUND_WINDOW];
        if (vertex->author == node->view->self && proposed->round == vertex->round)
            cr_histogram_add(&monitor->measures.commit_us, monitor->step_began_us - proposed->us);
    }
}

void cr_monitor_before_step(struct cr_node *node)
{
    node->monitor.step_began_us = cr_now_us();
}

void cr_monitor_add_counters(struct cr_core_stats *sum, const struct cr_core_stats *more)
{
    sum->accepted_total += more->accepted_total;
    sum->proposed_total += more->proposed_total;
    sum->fetches_total += more->fetches_total;
    sum->syncs_total += more->syncs_total;
    sum->timeouts_total += more->timeouts_total;
    sum->sync_handovers_total += more->sync_handovers_total;
    sum->sync_forged_total += more->sync_forged_total;
    sum->equivocations_total += more->equivocations_total;
    sum->stripped_total += more->stripped_total;
    sum->differences_total += more->differences_total;
    sum->slots_fast += more->slots_fast;
    sum->slots_direct += more->slots_direct;
    sum->slots_indirect += more->slots_indirect;
    sum->slots_skipped += more->slots_skipped;
    for (uint32_t i = 0; i < CR_VERDICTS_COUNT; i++)
        sum->verdicts[i] += more->verdicts[i];
}

void cr_monitor_after_step(void *context, const struct cr_event *event,
                           const struct cr_effects *effects)
{
    struct cr_node *node = context;
    struct cr_monitor *monitor = &node->monitor;
    bool has_scored = false;
    for (uint32_t i = 0; i < effects->count; i++) {
        const struct cr_effect *effect = &effects->items[i];
        if (effect->kind == CR_EFFECT_PROPOSE) {
            monitor->proposed[effect->header->round % CR_ROUND_WINDOW] =
                (struct cr_proposed){effect->header->round, monitor->step_began_us};
        } else if (effect->kind == CR_EFFECT_COMMIT) {
            time_own_vertices(node, &effect->commit.record);
            note_leaders(&monitor->measures.dag, &effect->commit.record);
            has_scored |= effect->commit.ends_window;
        }
    }
    if (has_scored)
        cr_histogram_add(&monitor->measures.meter.scoring_us, cr_now_us() - monitor->step_began_us);
    if (event->kind != CR_EVENT_CLOSE) return;
    read_core(node);
    struct cr_core_stats last;
    cr_core_stats(node->view->core, &last);
    cr_monitor_add_counters(&monitor->ended, &last);
    cr_meter_end_core(&monitor->measures.meter);
    memset(monitor->proposed, 0, sizeof monitor->proposed);
}

/* ---- the state ---- */

/* Fees and transfers change the state with every commit; a sample in each second follows them. */
static bool is_sample_due(const struct cr_node *node, const struct cr_ledger_head *head)
{
    const struct cr_monitor *monitor = &node->monitor;
    const struct cr_meter *meter = &monitor->measures.meter;
    if (head->epoch.number != node->view->committee.epoch) return false; /* between two cores */
    if (meter->is_stale || meter->epoch.value != head->epoch.number) return true;
    return head->index != monitor->sampled_index &&
           node->now_us - monitor->sampled_us >= SAMPLE_PERIOD_US;
}

/* After a failed read the old values stay; the executor reports a damaged state. */
static void sample_state(struct cr_node *node, const struct cr_ledger_head *head)
{
    struct cr_monitor *monitor = &node->monitor;
    if (cr_state_reader_begin(node->reader) != CR_OK) return;
    const struct cr_state *state = cr_state_reader_state(node->reader);
    const uint64_t proposals_open = cr_proposals_count_open(state);
    const bool is_read = cr_economy_sample_read(node->genesis, state, head, &node->view->committee,
                                                &monitor->sample);
    if (cr_state_reader_end(node->reader) != CR_OK || !is_read) return;
    cr_meter_add_sample(&monitor->measures.meter, &monitor->sample);
    monitor->measures.proposals_open = proposals_open;
    monitor->sampled_index = head->index;
    monitor->sampled_us = node->now_us;
}

void cr_monitor_update(struct cr_node *node)
{
    const struct cr_ledger_head *head = cr_executor_head(node->executor);
    cr_executor_set_meter(node->executor, &node->monitor.measures.meter);
    if (is_sample_due(node, head)) sample_state(node, head);
    read_core(node);
    node->monitor.measures.round_delay_us = node->view->params.round_delay_us;
}
