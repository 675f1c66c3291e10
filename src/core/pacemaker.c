/* SPDX-License-Identifier: Apache-2.0 */
/* pacemaker.c: when to propose our next vertex (docs/spec/proposing.md 4). Local code: it changes
 * when this node proposes, never what is valid. */
#include "base/cover.h"
#include "core/core_internal.h"
#include "core/vertex_memory.h"

enum {
    GAPS_US = 10 * 1000, /* until the next look whether there are enough parents */
    QUIET_ROUNDS = 8,    /* rounds without a commit before the timeout grows */
    STALL_US = 10 * 1000 * 1000,
    IDLE_ROUNDS = 4,      /* that take the idle delay, before the pauses between them grow */
    PROMPT_ROUNDS = 3,    /* that commit a transaction; after a pause they follow without a delay */
    SILENCE_ROUNDS = 128, /* in `replace_ms`: twice the commits that a silence needs */
    AWAY_US = 3 * 1000 * 1000, /* without a connection: no vertex of this peer is waited for */
    GROUPED_DELAY_US_MAX = 200 * 1000, /* parents stay fresh for the four delays between groups */
    AGE_US_MAX = 90 * 1000 * 1000,     /* of the newest commit; clients accept 30 s more */
};

void cr_pacemaker_init(struct cr_core *core)
{
    core->pacemaker.timeout_us = core->config.round_timeout_us;
    core->pacemaker.wake_us = CR_NEVER;
    core->sync.wake_us = CR_NEVER;
}

/* How long to wait for leaders. In the last rounds of the window the wait doubles with every round:
 * a full window without a commit would stop the network for ever, so these rounds must last until
 * faulty nodes or links are back. */
static uint64_t timeout_us(const struct cr_core *core, uint32_t round)
{
    const uint64_t most = core->config.round_timeout_us_max;
    const uint32_t left = core->dag.window - (round - core->dag.gc_round);
    const uint32_t last = core->dag.window / 8 + 4;
    if (left >= last) return core->pacemaker.timeout_us;
    CR_COVER(window_almost_full);
    return most << (last - left);
}

uint64_t cr_pacemaker_wait_us(const struct cr_core *core)
{
    return timeout_us(core, core->pacemaker.waiting_round);
}

/* A stall: nothing is committed for too long. Meanwhile our vertices carry no transactions and
 * wait for all active validators. It ends only when half of the backlog is committed, so that it
 * does not begin again at once. */
static void check_stall(struct cr_core *core, uint32_t round)
{
    struct cr_pacemaker *pacemaker = &core->pacemaker;
    const uint32_t open = round - core->chain.leader_round;
    const uint32_t most = (core->dag.window - core->config.gc_depth) / 3;
    if (pacemaker->committed_us == 0) pacemaker->committed_us = core->now_us;
    const bool quiet = core->now_us - pacemaker->committed_us >= STALL_US;
    if (open > most || (open > QUIET_ROUNDS && quiet)) {
        if (!pacemaker->stalled) CR_COVER(stall_begins);
        pacemaker->stalled = true;
    } else if (pacemaker->stalled && open <= most / 2 && !quiet) {
        CR_COVER(stall_ends);
        pacemaker->stalled = false;
    }
}

/* The lowest round that we may propose: the one after our last, or the first one whose parents are
 * above the horizon, because lower ones cannot be referenced (docs/spec/proposing.md 4.1). 0: none
 * now. */
static uint32_t next_round(const struct cr_core *core)
{
    const uint32_t gc_round = core->dag.gc_round;
    uint32_t round = core->own.proposed + 1;
    /* Fast commits need the grandparents too, for the leader clause. */
    const uint32_t lowest = gc_round + (core->committee->row == CR_ROW_FAST ? 3 : 2);
    if (gc_round > 0 && round < lowest) {
        CR_COVER(jump_past_the_horizon);
        round = lowest;
    }
    return round - gc_round < core->dag.window - 1 ? round : 0;
}

/* Whether the others have gone on without waiting for our vertex of this round. */
static bool is_behind(const struct cr_core *core, uint32_t round)
{
    const uint32_t deciding_rounds = core->committee->row == CR_ROW_FAST ? 1 : 2;
    return core->chain.leader_round > 0 && round < core->chain.leader_round + deciding_rounds;
}

/* The round to propose in place of `next`. Missing rounds are signed one by one for a timeout,
 * because each counts for our uptime. A disk that has not caught up by then may never do so.
 *
 * A vertex of round r votes for round r - 1 and certifies round r - 2. It may be left out only if
 * round r - 2 is decided: otherwise no leader might ever get a quorum of certificates. */
static uint32_t skip_decided_rounds(struct cr_core *core, uint32_t next)
{
    struct cr_pacemaker *pacemaker = &core->pacemaker;
    if (!is_behind(core, next)) {
        pacemaker->behind_us = 0;
        return next;
    }
    if (pacemaker->behind_us == 0) pacemaker->behind_us = core->now_us;
    const bool has_time = core->now_us - pacemaker->behind_us < core->config.round_timeout_us;
    const bool may_be_signed = core->recovery.trusts_guard && core->proposed_total == 0;
    if (has_time && !may_be_signed && core->own.proposed >= core->dag.gc_round) return next;
    if (core->dag.gap_round > core->dag.gc_round) cr_dag_mark_gaps(&core->dag);
    uint32_t round = core->chain.leader_round + 3;
    while (round > next && !cr_parents_have_quorum(core, round))
        round--;
    if (round > next) CR_COVER(decided_rounds_skipped);
    return round;
}

/* Whether a vertex with these parents would certify or skip this leader vertex. */
static bool settles(const struct cr_core *core, const struct cr_dag_vertex *b,
                    const struct cr_authors *parents)
{
    const struct cr_authors votes = cr_authors_and(*parents, &b->voters);
    const struct cr_authors others = cr_authors_without(*parents, &b->voters);
    return cr_core_quorum(core, &votes) || cr_core_quorum(core, &others);
}

/* The same for all leader vertices two rounds below that are still open. */
static bool settles_all(const struct cr_core *core, uint32_t round,
                        const struct cr_authors *parents)
{
    const struct cr_dag *dag = &core->dag;
    if (round == 2 || !cr_dag_in_window(dag, round - 2)) return true;
    for (uint32_t a = 0; a < dag->validators_count; a++) {
        if (!cr_authors_has(&core->schedule.allowed, a)) continue;
        if (cr_dag_is_equivocator(dag, a)) continue;
        if (cr_decider_slot(&core->decider, round - 2, a) != CR_DECISION_NONE) continue;
        const struct cr_dag_vertex *b = cr_dag_slot_first(dag, round - 2, a);
        for (; b != NULL; b = cr_dag_slot_next(dag, b)) {
            if (b->state == CR_DAG_ACCEPTED && !settles(core, b, parents)) return false;
        }
    }
    return true;
}

/* Whether authors that have not equivocated are a quorum in the round before. References to an
 * equivocator spread its vertices, so it should not be needed (docs/spec/proposing.md 4.2). */
static bool trusted_quorum(const struct cr_core *core, const struct cr_authors *present)
{
    struct cr_authors trusted = *present;
    for (uint32_t a = 0; a < core->validators_count; a++) {
        if (cr_dag_is_equivocator(&core->dag, a)) cr_authors_remove(&trusted, a);
    }
    return cr_core_quorum(core, &trusted);
}

/* The authors whose missing vertices of the round before would help: leaders, or else voters.
 * Known equivocators and authors that are given up are not waited for. A vertex that is too heavy
 * counts as missing. */
static struct cr_authors awaited_for(struct cr_core *core, uint32_t round,
                                     const struct cr_authors *given_up)
{
    const struct cr_dag *dag = &core->dag;
    if (round == 1) return (struct cr_authors){0};
    const struct cr_authors heavy = cr_parents_too_heavy(core, round);
    const struct cr_authors usable =
        cr_authors_without(cr_dag_round(dag, round - 1)->present, &heavy);
    const struct cr_authors *present = &usable;
    struct cr_authors awaited = cr_authors_without(core->committee->members, present);
    awaited = cr_authors_without(awaited, given_up);
    for (uint32_t a = 0; a < dag->validators_count; a++) {
        if (!cr_dag_is_equivocator(dag, a) || !cr_authors_has(&awaited, a)) continue;
        CR_COVER(equivocator_not_waited_for);
        cr_authors_remove(&awaited, a);
    }
    if (!trusted_quorum(core, present)) return awaited;
    const struct cr_authors leaders = cr_authors_and(awaited, &core->schedule.allowed);
    if (!cr_authors_is_empty(&leaders)) return leaders;
    return settles_all(core, round, present) ? leaders : awaited;
}

/* Our clock, corrected by those of the others: half of the stake is not ahead of it. The agreed
 * time follows that, and a single wrong clock does not end the pauses of everybody. */
static uint64_t common_wall_ms(const struct cr_core *core)
{
    const struct cr_committee *committee = core->committee;
    int64_t median_ms = INT64_MAX;
    uint64_t total = 0;
    for (uint32_t p = 0; p < core->validators_count; p++)
        if (p == core->self || core->peers[p].shows_time) total += committee->stake[p];
    for (uint32_t p = 0; p < core->validators_count; p++) {
        const int64_t ahead_ms = core->peers[p].ahead_ms; /* 0 for ourselves */
        uint64_t stake = 0;
        if (ahead_ms >= median_ms || (p != core->self && !core->peers[p].shows_time)) continue;
        for (uint32_t other = 0; other < core->validators_count; other++) {
            const struct cr_peer *peer = &core->peers[other];
            if ((other == core->self || peer->shows_time) && peer->ahead_ms <= ahead_ms)
                stake += committee->stake[other];
        }
        if (stake >= total - total / 2) median_ms = ahead_ms;
    }
    return core->wall_ms + (uint64_t)median_ms;
}

/* The newest commit has the time of the round before its leaders, so it ages by all pauses from
 * there to `round`. These are three after a fast commit, and more after any other. */
static uint64_t pause_us_max(const struct cr_core *core, uint32_t round)
{
    const uint64_t open = round - cr_min(round, core->chain.leader_round);
    return AGE_US_MAX / (open + 1);
}

/* How long a round may be put off without delaying the end of the epoch: 0 if the number of its
 * rounds, at the idle delay, ends it before its time does. */
static uint64_t epoch_left_us(const struct cr_core *core, uint32_t round)
{
    const struct cr_chain *chain = &core->chain;
    const uint64_t rounds = chain->end_round > round ? chain->end_round - round : 0;
    const uint64_t now_ms = common_wall_ms(core);
    const uint64_t left_ms = chain->end_ms > now_ms ? chain->end_ms - now_ms : 0;
    if (chain->end_round != UINT32_MAX && rounds * core->config.idle_delay_us / 1000 < left_ms)
        return 0;
    return cr_min(left_ms, pause_us_max(core, round) / 1000) * 1000;
}

static bool has_begun(const struct cr_core *core, uint32_t round)
{
    return core->pacemaker.announced_round == round ||
           !cr_authors_is_empty(&cr_dag_round(&core->dag, round)->present);
}

/* Whether this round has a vertex of every author that has one in the round before. */
static bool is_complete(const struct cr_core *core, uint32_t round)
{
    for (uint32_t a = 0; a < core->validators_count; a++) {
        if (core->dag.last_round[a] + 1 == round) return false;
    }
    return true;
}

/* Rounds come in groups, in which the later ones commit the first. That one has place 0. */
static uint32_t place_in_group(const struct cr_core *core, uint32_t round)
{
    return round % (core->committee->row == CR_ROW_FAST ? 2 : 3);
}

/* A whole group may be proposed one round delay before its first round is due. */
static uint64_t advance_us_max(const struct cr_core *core, uint32_t round)
{
    if (core->config.round_delay_us > GROUPED_DELAY_US_MAX) return 0;
    return (place_in_group(core, round) + 1) * (uint64_t)core->config.round_delay_us;
}

/* While there are transactions, a group begins when it is due at some member, and its other rounds
 * follow at once. A round that is early leaves nobody out, so a member that is distant, or does not
 * group its rounds, has the whole delay and is not charged for it. */
static uint64_t earliest_busy_us(const struct cr_core *core, uint32_t round)
{
    const uint64_t due_us = core->pacemaker.due_us;
    if (place_in_group(core, round) == 0 && !has_begun(core, round)) return due_us;
    if (!is_complete(core, round - 1)) return due_us;
    return due_us - cr_min(due_us, advance_us_max(core, round));
}

/* After some idle rounds each one begins later than the one before: nobody waits for them, and each
 * costs room in every log. The first vertex of a round ends the wait of everybody: its author may
 * have received a transaction since, and cannot propose again before that round has a quorum. */
static uint64_t earliest_idle_us(const struct cr_core *core, uint32_t round)
{
    const struct cr_core_config *config = &core->config;
    const uint64_t proposed_us = core->own.proposed_us;
    const uint32_t idle_rounds = core->pacemaker.idle_rounds;
    if (core->pacemaker.hurried_rounds > 0) return proposed_us + config->round_delay_us;
    if (has_begun(core, round)) {
        CR_COVER(pause_ended_by_a_vertex);
        return proposed_us + config->round_delay_us;
    }
    if (!cr_core_is_idle(core)) { /* a member may have to be replaced */
        const uint64_t step_us = UINT64_C(1000) * config->silence.limit_ms / SILENCE_ROUNDS;
        return proposed_us + cr_max(config->round_delay_us, cr_min(step_us, config->idle_delay_us));
    }
    const uint64_t first_us = proposed_us + config->idle_delay_us;
    /* With equal delays the genesis asks for rounds at a constant rate. */
    if (idle_rounds <= IDLE_ROUNDS || config->idle_delay_us == config->round_delay_us)
        return first_us;
    const uint32_t doublings = (uint32_t)cr_min(idle_rounds - IDLE_ROUNDS, 16);
    const uint64_t pause_us =
        cr_min((uint64_t)config->idle_delay_us << doublings, pause_us_max(core, round));
    const uint64_t end_us = core->now_us + epoch_left_us(core, round);
    return cr_max(first_us, cr_min(proposed_us + pause_us, end_us));
}

static uint64_t earliest_us(const struct cr_core *core, uint32_t round)
{
    if (core->own.proposed_us == 0) return 0;
    if (core->waiting > 0 || core->payload_pending > 0) return earliest_busy_us(core, round);
    return cr_max(core->pacemaker.due_us, earliest_idle_us(core, round));
}

/* How many bytes of transactions our next vertex may carry. */
static uint32_t payload_max(const struct cr_core *core, uint32_t round)
{
    const struct cr_dag *dag = &core->dag;
    const bool behind = is_behind(core, round) && dag->highest > round + 2;
    if (behind) CR_COVER(empty_round_to_catch_up);
    if (behind || core->pacemaker.stalled) return 0;
    uint64_t open_bytes = 0;
    for (uint32_t r = dag->gc_round + 1; r < round; r++) {
        const struct cr_dag_vertex *own = cr_dag_slot_first(dag, r, core->self);
        if (own != NULL && !own->committed) open_bytes += own->payload_bytes;
    }
    return cr_vertex_memory_payload(core->config.open_bytes_max, open_bytes,
                                    cr_load_own_payload_max(core));
}

/* Each round is due one delay after the one before, however early that was proposed. So on average
 * there is at most one round in each delay. A late round puts off the next, except that a pause
 * saves up delays for the rounds after it. A node that catches up owes no more delays than those
 * that it follows can. Call it for each proposal. */
static void schedule_next_round(struct cr_core *core, uint32_t round)
{
    struct cr_pacemaker *pacemaker = &core->pacemaker;
    const uint64_t delay_us = core->config.round_delay_us;
    if (pacemaker->pausing) pacemaker->prompt_rounds = PROMPT_ROUNDS;
    if (pacemaker->prompt_rounds > 0) pacemaker->prompt_rounds--;
    pacemaker->pausing = false;
    const uint64_t saved_us = cr_min(pacemaker->prompt_rounds * delay_us, core->now_us);
    const uint64_t counted_us = cr_max(pacemaker->due_us, core->now_us - saved_us);
    pacemaker->due_us = cr_min(counted_us, core->now_us + advance_us_max(core, round)) + delay_us;
}

/* A transaction that is committed needs no further round, so the pauses grow at once after it. Call
 * it for each proposal. */
static void count_idle_rounds(struct cr_core *core)
{
    uint32_t *rounds = &core->pacemaker.idle_rounds;
    if (core->waiting > 0 || core->payload_pending > 0)
        *rounds = IDLE_ROUNDS + 1;
    else
        *rounds = cr_core_is_idle(core) ? *rounds + 1 : 0;
}

static void propose(struct cr_core *core, uint32_t round)
{
    struct cr_header *header = core->header;
    struct cr_pacemaker *pacemaker = &core->pacemaker;
    cr_header_clear(header);
    if (core->dag.gap_round > core->dag.gc_round) cr_dag_mark_gaps(&core->dag);
    header->epoch = core->committee->epoch;
    header->round = round;
    header->author = core->self;
    header->validators_count = core->validators_count;
    header->timestamp_ms = core->wall_ms;
    header->gc_round = core->dag.gc_round;
    cr_attest_state(core, header);
    uint64_t parents_ms;
    if (!cr_parents_choose(core, round, header, &parents_ms)) {
        CR_COVER(parents_with_gaps);
        pacemaker->wake_us = core->now_us + GAPS_US;
        return;
    }
    header->payload_bytes =
        (uint32_t)cr_min(payload_max(core, round), cr_caution_on_proposal(core, round));

    const uint64_t quiet_since = cr_max(core->chain.leader_round, pacemaker->grown_round);
    if (round >= quiet_since + QUIET_ROUNDS) {
        const uint64_t grown = pacemaker->timeout_us + pacemaker->timeout_us / 2;
        CR_COVER(timeout_grown);
        pacemaker->timeout_us = cr_min(grown, core->config.round_timeout_us_max);
        pacemaker->grown_round = round;
    }
    if (round > 1) cr_waits_forgive(core, round);
    count_idle_rounds(core);
    /* The pause of the others goes on if our last vertex had to stay empty (duty 15). */
    const bool ends_pause =
        pacemaker->pausing || (pacemaker->prompt_rounds > 0 && core->payload_pending == 0);
    schedule_next_round(core, round);
    if (pacemaker->hurried_rounds > 0) pacemaker->hurried_rounds--;
    core->own.proposal = CR_PROPOSAL_SEALING;
    core->own.proposed = round;
    core->own.proposed_us = core->now_us;
    if (core->own.unserved == 0) core->own.unserved = round;
    core->proposed_total++;
    struct cr_effect *effect = cr_core_emit(core, CR_EFFECT_PROPOSE);
    effect->header = header;
    effect->parents_ms = parents_ms;
    /* The others then sign and sync their vertices while we do, and not after ours has come. */
    if (ends_pause && core->waiting > 0) cr_status_send_all(core);
}

/* The parents of this round have a quorum now. */
static void note_quorum(struct cr_core *core, uint32_t round)
{
    struct cr_pacemaker *pacemaker = &core->pacemaker;
    if (pacemaker->waiting_round == round) return;
    pacemaker->waiting_round = round;
    pacemaker->since_us = core->now_us;
    if (core->own.proposed_us == 0) return;
    const uint64_t took =
        cr_min(core->now_us - core->own.proposed_us, core->config.round_timeout_us_max);
    /* The shortest recent time. With an average, nodes that are late on purpose could raise the
     * limit for what late nodes may cost. */
    if (pacemaker->quorum_us == 0 || took < pacemaker->quorum_us)
        pacemaker->quorum_us = took;
    else
        pacemaker->quorum_us += (took - pacemaker->quorum_us) / 16;
}

/* The vertices of a peer that has no connection with us come late, if at all. */
static bool is_away(const struct cr_core *core, uint32_t a)
{
    const struct cr_peer *peer = &core->peers[a];
    return a != core->self && !peer->up && core->now_us - peer->down_us >= AWAY_US;
}

/* A new vertex refutes the suspicion, so a false one costs a leader one round at most. */
static bool seems_dead(const struct cr_core *core, uint32_t a)
{
    return cr_authors_has(&core->suspected, a) &&
           core->dag.last_round[a] == core->peers[a].suspected_round;
}

/* Whether to wait for leaders before this round is proposed. In a stall every validator that still
 * sends vertices is waited for. */
static bool waits_for_leaders(struct cr_core *core, uint32_t round)
{
    const struct cr_dag *dag = &core->dag;
    struct cr_pacemaker *pacemaker = &core->pacemaker;
    uint64_t left_us;
    struct cr_authors given_up = cr_waits_given_up(core, &left_us);
    uint64_t latest_us = pacemaker->since_us + timeout_us(core, round);
    if (!pacemaker->stalled) latest_us = cr_min(latest_us, core->now_us + left_us);
    for (uint32_t a = 0; a < dag->validators_count; a++) {
        if (is_away(core, a) || seems_dead(core, a)) cr_authors_add(&given_up, a);
        const bool sends = dag->last_round[a] + QUIET_ROUNDS >= round;
        if (pacemaker->stalled && sends) cr_authors_remove(&given_up, a);
        if (dag->last_round[a] >= round) cr_authors_add(&given_up, a); /* it has skipped */
    }
    const struct cr_authors awaited = awaited_for(core, round, &given_up);
    if (cr_authors_is_empty(&awaited)) return false;
    if (core->now_us >= latest_us) {
        CR_COVER(leader_timeout);
        core->timeouts_total++;
        return false;
    }
    cr_waits_begin(core, &awaited);
    pacemaker->wake_us = latest_us;
    return true;
}

void cr_pacemaker_run(struct cr_core *core)
{
    struct cr_pacemaker *pacemaker = &core->pacemaker;
    pacemaker->wake_us = CR_NEVER;
    cr_waits_end(core);
    if (core->halted || core->chain.closed || core->config.observer) return;
    if (core->own.twin || !cr_signing_recovery_is_over(core) || cr_sync_is_behind(core)) return;
    if (core->own.proposal != CR_PROPOSAL_NONE || core->dag.ready_count > 0) return;
    const uint32_t next = next_round(core);
    if (next == 0) return;
    const uint32_t round = skip_decided_rounds(core, next);
    if (round > 1 && !cr_core_quorum(core, &cr_dag_round(&core->dag, round - 1)->present)) return;

    note_quorum(core, round);
    check_stall(core, round);
    const uint64_t backlog_us = cr_backlog_wait_us(core);
    if (backlog_us != 0) {
        pacemaker->wake_us = backlog_us;
        return;
    }
    if (round > next || cr_core_quorum(core, &cr_dag_round(&core->dag, round)->present)) {
        CR_COVER(others_have_moved_on);
        propose(core, round);
        return;
    }
    const uint64_t begin_us = earliest_us(core, round);
    if (core->now_us < begin_us) {
        pacemaker->pausing = cr_core_is_idle(core);
        pacemaker->wake_us = begin_us;
        return;
    }
    if (waits_for_leaders(core, round)) return;
    propose(core, round);
}

void cr_pacemaker_on_commit(struct cr_core *core)
{
    struct cr_pacemaker *pacemaker = &core->pacemaker;
    if (pacemaker->timeout_us > core->config.round_timeout_us) CR_COVER(timeout_shrunk);
    const uint64_t shrunk = pacemaker->timeout_us - pacemaker->timeout_us / 4;
    pacemaker->timeout_us = cr_max(shrunk, core->config.round_timeout_us);
    pacemaker->committed_us = core->now_us;
}
