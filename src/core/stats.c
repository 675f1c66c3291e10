/* SPDX-License-Identifier: Apache-2.0 */
/* stats.c: statistics of a core, and a check of its invariants. */
#include <string.h>

#include "core/core_internal.h"

/* The highest commit index that more than F stake claims. */
static uint64_t claimed_by_honest(const struct cr_core *core)
{
    uint64_t best = core->chain.index;
    for (uint32_t p = 0; p < core->validators_count; p++) {
        const uint64_t claim = core->peers[p].claimed_index;
        if (claim > best && cr_sync_claimed_stake(core, claim) > core->committee->faulty)
            best = claim;
    }
    return best;
}

static uint32_t clock(const struct cr_core *core)
{
    uint32_t round = core->dag.highest > 0 ? core->dag.highest : 1;
    if (cr_dag_in_window(&core->dag, round) &&
        cr_core_quorum(core, &cr_dag_round(&core->dag, round)->present))
        round++;
    return round;
}

static struct cr_authors asked_for_ranges(const struct cr_core *core)
{
    struct cr_authors peers = {0};
    for (uint32_t i = 0; i < CR_SYNC_LANES; i++) {
        const struct cr_sync_request *request = &core->sync_requests.items[i];
        if (request->state != CR_SYNC_REQUEST_FREE) cr_authors_add(&peers, request->peer);
    }
    return peers;
}

static uint64_t waiting_bytes(const struct cr_core *core)
{
    uint64_t sum = 0;
    for (uint32_t a = 0; a < core->validators_count; a++)
        sum += core->dag.memory_by[a];
    return sum;
}

/* A newest round without a quorum is no pause: the network cannot go on. */
static bool is_pausing(const struct cr_core *core)
{
    const uint32_t highest = core->dag.highest;
    return cr_core_is_idle(core) && highest > 0 && clock(core) > highest;
}

void cr_core_stats(const struct cr_core *core, struct cr_core_stats *out)
{
    *out = (struct cr_core_stats){
        .epoch = core->committee->epoch,
        .closed = core->chain.closed,
        .round = core->own.round,
        .clock = clock(core),
        .gc_round = core->dag.gc_round,
        .leader_round = core->chain.leader_round,
        .commit_index = core->chain.index,
        .commit_digest = core->chain.digest,
        .commit_index_quorum = claimed_by_honest(core),
        .syncing = cr_sync_is_behind(core),
        .pausing = is_pausing(core),
        .stalled = core->pacemaker.stalled,
        .twin = core->own.twin,
        .lagging = core->own.unserved != 0 && core->own.unserved <= core->dag.gc_round,
        .vertices = core->dag.accepted,
        .suspended = core->dag.suspended,
        .missing = core->dag.missing,
        .waiting_bytes = waiting_bytes(core),
        .accepted_total = core->accepted_total,
        .proposed_total = core->proposed_total,
        .fetches_total = core->fetches_total,
        .syncs_total = core->syncs_total,
        .timeouts_total = core->timeouts_total,
        .sync_handovers_total = core->sync_handovers_total,
        .sync_forged_total = core->sync_forged_total,
        .sync_lanes = cr_sync_requests_count(core),
        .sync_peers = asked_for_ranges(core),
        .slots_fast = core->decider.fast,
        .slots_direct = core->decider.direct,
        .slots_indirect = core->decider.indirect,
        .slots_skipped = core->decider.skipped,
        .equivocations_total = core->equivocations_total,
        .barred = core->bars.authors,
        .stripped_total = core->stripped_total,
        .differences_total = core->attest.differences_total,
        .round_timeout_us = cr_pacemaker_wait_us(core),
        .suspended_leaders = cr_authors_without(core->committee->members, &core->schedule.allowed),
        .absent_leaders = core->schedule.absent,
        .bad_leaders = core->schedule.bad,
    };
    cr_signing_recovery_stats(core, &out->probe);
    memcpy(out->contradicting, core->attest.differing, sizeof out->contradicting);
    memcpy(out->verdicts, core->verdicts, sizeof out->verdicts);
    for (uint32_t p = 0; p < core->validators_count; p++) {
        out->last_round[p] = core->dag.last_round[p];
        out->ahead_ms[p] = core->peers[p].ahead_ms;
        if (core->peers[p].shows_time) cr_authors_add(&out->timed, p);
    }
}

/* The last leader round is left out, because only its leaders are committed yet. */
static uint64_t uptime_of(const struct cr_score *score, uint32_t seat)
{
    const uint64_t seen = score->counts.seen[seat];
    const uint32_t rounds = score->leader_round - score->counted_from;
    if (rounds <= 1) return seen > 0 ? CR_SCORE_ONE : 0;
    return cr_min(CR_SCORE_ONE, seen * CR_SCORE_ONE / (rounds - 1));
}

void cr_core_reputation_stats(const struct cr_core *core, struct cr_reputation_stats *out)
{
    const struct cr_score *score = &core->score;
    const cr_u128 bad_stake = cr_committee_stake_of(core->committee, &core->schedule.bad);
    *out = (struct cr_reputation_stats){
        .validators_count = core->validators_count,
        .scored = score->windows_total > 0,
        .median = core->schedule.median,
        .bad = core->schedule.bad,
        .bad_stake = (uint64_t)(bad_stake * CR_SCORE_ONE / core->committee->total),
        .windows_total = score->windows_total,
        .bad_changes_total = core->schedule.bad_changes_total,
    };
    for (uint32_t a = 0; a < core->validators_count; a++) {
        out->seats[a] = (struct cr_reputation_seat){
            .score = score->last_scores[a],
            .timely = score->last_parts[a].timely,
            .voted = score->last_parts[a].voted,
            .uptime = uptime_of(score, a),
            .slots_committed = core->decider.committed_by[a],
            .slots_skipped = core->decider.skipped_by[a],
        };
    }
}

void cr_core_check(const struct cr_core *core)
{
    const struct cr_dag *dag = &core->dag;
    CR_ASSERT(dag->gc_round == core->chain.gc_round);                         /* P7 */
    CR_ASSERT(core->chain.leader_round == core->decider.delivered);           /* P5 */
    CR_ASSERT(core->stored <= core->sequence);                                /* P1 */
    CR_ASSERT(core->own.round <= core->own.proposed);                         /* P1 */
    CR_ASSERT(dag->ready_count == 0 || core->accepts == CR_STEP_ACCEPTS_MAX); /* P2 */
    CR_ASSERT(core->executed_index <= core->chain.index);
    CR_ASSERT(cr_committee_stake_of(core->committee, &core->schedule.allowed) >=
              core->committee->quorum);          /* P8 */
    cr_dag_check(dag, core->chain.leader_round); /* P2, P3, P9 */
    cr_decider_check(&core->decider);            /* P4 */
    const uint64_t waiting_max = core->config.waiting_bytes_max;
    for (uint32_t a = 0; waiting_max > 0 && a < core->validators_count; a++)
        CR_ASSERT(dag->memory_by[a] <= waiting_max || dag->ready_count > 0);

    uint32_t payload = 0;
    for (uint32_t i = 1; i < dag->pool_end; i++) {
        const struct cr_dag_vertex *v = cr_dag_at(dag, i);
        if (v->state == CR_DAG_ACCEPTED && v->payload && !v->committed) payload++;
    }
    CR_ASSERT(payload == core->payload_pending);
}
