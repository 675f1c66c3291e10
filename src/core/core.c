/* SPDX-License-Identifier: Apache-2.0 */
#include "core/core.h"

#include "base/cover.h"
#include "core/core_internal.h"
#include "wire/features.h"

static uint32_t window_of(const struct cr_core_config *config)
{
    return config->round_window != 0 ? config->round_window : CR_ROUND_WINDOW;
}

/* The most members that are F stake together, and at least one, which may equivocate by mistake. */
static uint32_t equivocators_max(const struct cr_committee *committee)
{
    struct cr_authors left = committee->members;
    uint64_t stake = 0;
    for (uint32_t count = 0;; count++) {
        uint32_t least = cr_authors_next(&left, 0);
        for (uint32_t a = least; a < CR_VALIDATORS_MAX; a = cr_authors_next(&left, a + 1)) {
            if (committee->stake[a] < committee->stake[least]) least = a;
        }
        stake += committee->stake[least];
        if (stake > committee->faulty) return cr_max32(count, 1);
        cr_authors_remove(&left, least);
    }
}

static void init_dag(struct cr_dag *dag, struct cr_arena *arena,
                     const struct cr_core_config *config)
{
    const struct cr_dag_size size = {.validators_count = config->committee->validators_count,
                                     .equivocators = equivocators_max(config->committee),
                                     .window = window_of(config)};
    cr_dag_init(dag, arena, &size, config->table_key);
}

/* The pool of the DAG is the last that an image needs (image.c). The rest is for single steps. */
static void take_memory(struct cr_core *core, struct cr_arena *arena)
{
    const struct cr_core_config *config = &core->config;
    const uint32_t n = core->validators_count, window = window_of(config);
    core->header = cr_arena_take(arena, 1, sizeof *core->header);
    core->holders.early =
        cr_arena_take(arena, (size_t)n * n * CR_EARLY_ROUNDS, sizeof(struct cr_hash));
    cr_score_init(&core->score, arena, config->committee,
                  config->score_window != 0 ? config->score_window : CR_SCORE_WINDOW, window);
    core->dag.window = window; /* all that the decider reads so far */
    cr_decider_init(&core->decider, arena, &core->dag, config->committee, &core->schedule);
    init_dag(&core->dag, arena, config);
    const uint32_t held_max = cr_dag_held_max(&core->dag);
    core->fetch_refs =
        cr_arena_take_raw(arena, (size_t)n * CR_FETCH_REFS_MAX, sizeof(struct cr_ref));
    core->fetch_counts = cr_arena_take(arena, n, sizeof(uint32_t));
    core->commit_refs_max = held_max + n * window; /* the leaders are named twice */
    core->commit_refs = cr_arena_take_raw(arena, core->commit_refs_max, sizeof(struct cr_ref));
    core->commit_bodies = cr_arena_take_raw(arena, held_max, sizeof(uint32_t));
    core->commit_schedules = cr_arena_take_raw(arena, window, sizeof(struct cr_schedule_state));
}

struct cr_core *cr_core_init(struct cr_arena *arena, const struct cr_core_config *config)
{
    const uint32_t n = config->committee->validators_count;
    const uint32_t window = window_of(config);
    CR_ASSERT(config->self < n || config->observer);
    CR_ASSERT(window <= CR_ROUND_WINDOW);
    CR_ASSERT(config->gc_depth >= 3); /* a wave: decisions read no deeper */
    CR_ASSERT(config->gc_depth + window / 4 + 4 <= window);
    CR_ASSERT(config->round_timeout_us > 0);
    CR_ASSERT(config->round_timeout_us <= config->round_timeout_us_max);

    struct cr_core *core = cr_arena_take(arena, 1, sizeof *core);
    struct cr_core plan = {
        .config = *config,
        .committee = config->committee,
        .self = config->self,
        .validators_count = n,
        .rounds_ahead = window / 4 < CR_ROUNDS_AHEAD ? window / 4 : CR_ROUNDS_AHEAD,
        .fetch_us = CR_NEVER,
        .status_us = CR_NEVER,
        .holders.tell_us = CR_NEVER,
        .sequence = config->sequence,
        .stored = config->sequence,
    };
    take_memory(&plan, arena);
    if (core == NULL) return NULL;
    const bool seated = config->self < n;
    if (!seated) CR_COVER(core_without_a_seat);
    if (seated && config->committee->stake[config->self] == 0) CR_COVER(core_without_a_voice);

    *core = plan;
    core->decider.dag = &core->dag;
    core->decider.schedule = &core->schedule;
    cr_schedule_init(&core->schedule, core->committee);
    if (cr_protocol_has(core->committee->protocol, CR_FEATURE_REPUTATION))
        cr_schedule_begin(&core->schedule, config->reputation);
    cr_chain_init(&core->chain, core->committee, config->gc_depth);
    cr_chain_begin(&core->chain, &config->epoch,
                   cr_chain_rounds(core->committee, config->epoch_rounds, config->epoch_ms,
                                   config->round_delay_us),
                   config->epoch_ms);
    cr_chain_watch(&core->chain, &core->config.silence, &core->score.counts.silence);
    cr_attest_own(core, CR_ATTESTED_COMMIT, core->chain.index, &core->chain.digest);
    core->recovery.wake_us = CR_NEVER;
    cr_pacemaker_init(core);
    return core;
}

/* The most effects of one step. Up to CR_STEP_ACCEPTS_MAX vertices are accepted (STORE). Every held
 * vertex may be committed, in at most `window` commits, and dropped, own ones with a REQUEUE
 * before. The arriving one adds EVIDENCE of two kinds, and a DROP. PEER, STATUS and FETCH add
 * SENDs. Each part that acts on time adds a message per peer. Sync adds a FORGED per claim, two
 * SYNCs and a GIVE per request, and two more SYNCs. */
static uint32_t effects_max(uint32_t n, uint32_t window, uint32_t held)
{
    return CR_STEP_ACCEPTS_MAX + 2 * held + window + 6 * n + CR_STATUS_PUSH_MAX + CR_HELP_MAX +
           CR_FETCH_REFS_MAX + CR_UNASKED_MAX + CR_SYNC_CLAIMS_KEPT + 5 * CR_SYNC_LANES + 18;
}

void cr_effects_init(struct cr_arena *arena, struct cr_effects *effects,
                     const struct cr_core_config *config)
{
    const uint32_t n = config->committee->validators_count;
    const uint32_t window = window_of(config);
    struct cr_arena measure;
    struct cr_dag dag;
    cr_arena_init_measure(&measure);
    init_dag(&dag, &measure, config);
    const uint32_t max = effects_max(n, window, cr_dag_held_max(&dag));
    *effects = (struct cr_effects){
        .count_max = max,
        .items = cr_arena_take_raw(arena, max, sizeof(struct cr_effect)),
    };
}

/* ---- acceptance, commits, the horizon ---- */

static void store(struct cr_core *core, struct cr_dag_vertex *v, bool own)
{
    struct cr_effect *effect = cr_core_emit(core, CR_EFFECT_STORE);
    effect->body = v->body;
    effect->store.sequence = ++core->sequence;
    effect->store.own = own;
    effect->store.lost =
        core->recovery.is_copy && v->author == core->self && core->proposed_total == 0;
    effect->store.round = v->round;
    effect->store.digest = v->digest;
    v->stored = true;
}

static void accept(struct cr_core *core, struct cr_dag_vertex *v)
{
    cr_dag_accept(&core->dag, v);
    core->accepted_total++;
    core->accepts += !v->stored;
    core->undecided = true;
    if (!cr_decider_accept(&core->decider, v)) core->verdicts[CR_VERDICT_LEADER_CLAUSE]++;
    if (!v->stored) store(core, v, false);
    if (v->payload && !v->committed) {
        cr_caution_on_payload(core, v);
        core->payload_pending++;
    }
    if (v->author == core->self) {
        cr_dag_mark_own(&core->dag, v);
        cr_load_on_own_vertex(core, v->payload_bytes);
        if (v->round > core->own.round) core->own.round = v->round;
        if (v->round > core->own.proposed) core->own.proposed = v->round;
    }
    cr_holders_on_accept(core, v, cr_load_share(core, v->author));
    if (core->dag.refetch != 0) cr_fetch_expect(core, core->now_us);
    if (core->started) cr_fetch_help(core, v);
    if (core->started) cr_fetch_relay(core, v);
}

/* Gives a body back to the host. An own vertex that is not committed never will be. */
static void give_back(struct cr_core *core, const struct cr_dag_vertex *v)
{
    if (cr_dag_has_bytes(v) && v->author == core->self && !v->committed) {
        if (!core->ended) CR_COVER(own_vertex_requeued);
        if (core->ended) CR_COVER(own_vertex_void_at_an_epochs_end);
        cr_core_emit(core, CR_EFFECT_REQUEUE)->body = v->body;
    }
    if (cr_dag_has_body(v)) cr_core_drop(core, v->body, CR_VERDICT_RELEASED);
}

static void release(struct cr_core *core, struct cr_dag_vertex *v)
{
    if (v->state == CR_DAG_ACCEPTED && v->payload && !v->committed) core->payload_pending--;
    if (v->state == CR_DAG_SUSPENDED) CR_COVER(suspended_below_the_horizon);
    give_back(core, v);
    cr_dag_release(&core->dag, v);
}

static void raise_horizon(struct cr_core *core)
{
    struct cr_dag *dag = &core->dag;
    while (dag->gc_round < core->chain.gc_round) {
        const struct cr_dag_round *round = cr_dag_round(dag, dag->gc_round + 1);
        while (round->first != 0)
            release(core, cr_dag_at(dag, round->first));
        cr_dag_raise_horizon(dag);
    }
}

static const struct cr_dag_vertex *committed(const struct cr_core *core, const struct cr_ref *ref)
{
    const struct cr_dag_vertex *v = cr_dag_find(&core->dag, ref->round, ref->author, &ref->digest);
    CR_ASSERT(v != NULL);
    return v;
}

/* Computes the leaders of the next commit from this one. */
static void reschedule(struct cr_core *core, const struct cr_chain_commit *made)
{
    const struct cr_commit *record = &made->record;
    struct cr_authors leaders = {0};
    uint64_t scores[CR_VALIDATORS_MAX];
    for (uint32_t i = 0; i < record->vertices_count; i++) {
        const struct cr_dag_vertex *v = committed(core, &record->vertices[i]);
        cr_score_vertex(&core->score, v->round, v->author, &v->parents);
    }
    for (uint32_t i = 0; i < record->leaders_count; i++)
        cr_authors_add(&leaders, record->leaders[i].author);
    cr_schedule_advance(&core->schedule, &made->in_time);
    if (cr_score_commit(&core->score, &leaders, record->leader_round, record->gc_round, scores))
        cr_schedule_judge(&core->schedule, scores);
}

static void announce(struct cr_core *core, const struct cr_chain_commit *commit,
                     const struct cr_schedule_state *schedule)
{
    struct cr_effect *effect = cr_core_emit(core, CR_EFFECT_COMMIT);
    effect->commit.record = commit->record;
    effect->commit.digest = commit->digest;
    effect->commit.bodies = commit->bodies;
    effect->commit.schedule = schedule;
    effect->commit.ends_window = core->score.commits == 0;
    const uint32_t pending = core->payload_pending;
    for (uint32_t i = 0; i < commit->record.vertices_count; i++) {
        if (committed(core, &commit->record.vertices[i])->payload) core->payload_pending--;
        const struct cr_ref *ref = &commit->record.vertices[i];
        const bool in_time = commit->record.leader_round - ref->round <= core->config.gc_depth / 2;
        if (ref->author == core->self && in_time) core->own.unserved = 0;
    }
    cr_backlog_on_commit(core, core->payload_pending < pending);
}

/* Makes one commit, if one is decided. It raises the horizon, which may free suspended vertices, so
 * the caller accepts these before the next commit. */
static bool commit(struct cr_core *core)
{
    if (core->halted || core->chain.closed || !core->undecided) return false;
    const uint32_t round = cr_decider_run(&core->decider);
    if (core->decider.conflict != NULL) cr_core_halt(core, core->decider.conflict);
    if (round == 0) {
        core->undecided = false;
        return false;
    }
    struct cr_chain_commit made = {
        .refs = core->commit_refs + core->commit_refs_used,
        .refs_max = core->commit_refs_max - core->commit_refs_used,
        .bodies = core->commit_bodies + core->commit_bodies_used,
    };
    if (!cr_chain_append(&core->chain, &core->dag, &core->decider, round, &made)) {
        core->undecided = false; /* until the missing vertices are accepted */
        return false;
    }
    if (!cr_sync_confirm_commit(core, made.record.index, &made.digest))
        cr_core_halt(core, "more than a third of the stake has confirmed another commit than ours");
    core->commit_refs_used += made.record.leaders_count + made.record.vertices_count;
    core->commit_bodies_used += made.record.vertices_count;
    if (core->commits == 1) CR_COVER(two_commits_in_a_step);
    if (core->commits == 8) CR_COVER(catch_up_burst);

    cr_decider_deliver(&core->decider, round);
    reschedule(core, &made);
    CR_ASSERT(core->commits < core->dag.window);
    struct cr_schedule_state *schedule = &core->commit_schedules[core->commits++];
    cr_schedule_save(&core->schedule, &core->score, schedule);
    announce(core, &made, schedule);
    cr_attest_on_commit(core);
    cr_sync_on_commit(core, made.record.index, &made.digest);
    raise_horizon(core);
    cr_pacemaker_on_commit(core);
    return true;
}

static void settle(struct cr_core *core, bool may_commit)
{
    do {
        cr_sync_skip_unavailable(core);
        while (core->accepts < CR_STEP_ACCEPTS_MAX) {
            struct cr_dag_vertex *v = cr_dag_next_ready(&core->dag);
            if (v == NULL) break;
            accept(core, v);
        }
    } while (may_commit && commit(core));
}

/* ---- the other events ---- */

static void on_restore_head(struct cr_core *core, const struct cr_core_head *head)
{
    CR_ASSERT(!core->started);
    CR_ASSERT(core->chain.leader_round == 0 && core->dag.accepted == 0);
    core->chain.index = head->commit_index;
    core->chain.digest = head->commit_digest;
    core->chain.leader_round = head->leader_round;
    core->chain.gc_round = head->gc_round;
    core->chain.timestamp_ms = head->timestamp_ms;
    core->decider.delivered = head->leader_round;
    cr_attest_own(core, CR_ATTESTED_COMMIT, head->commit_index, &head->commit_digest);
    cr_dag_start_at(&core->dag, head->gc_round);
    const enum cr_err err = cr_schedule_load(&core->schedule, &core->score, head->leader_round,
                                             head->gc_round, &head->schedule);
    CR_ASSERT(err == CR_OK); /* what we saved, under the checksum of the host */
    core->chain.closed = cr_chain_ends(&core->chain, head->leader_round, head->timestamp_ms);
}

/* Scores must know all vertices up to the head before the next commit, and an old one can lie in
 * the log behind those that decide it. So commits wait for START, or for a vertex beyond the
 * window, which was logged after all of them. */
static void on_restore_vertex(struct cr_core *core, const struct cr_event *event)
{
    const uint32_t round = event->vertex.header->round;
    if (round > core->dag.gc_round && !cr_dag_in_window(&core->dag, round)) settle(core, true);
    cr_arrival_restore(core, event);
}

/* The log must hold all committed vertices above the horizon. If some were missing, this node would
 * fetch them, take them for new and commit them twice: better to stop here. */
static void check_restored(const struct cr_core *core)
{
    const struct cr_dag *dag = &core->dag;
    bool leader = core->chain.leader_round == 0;
    for (uint32_t i = 1; i < dag->pool_end; i++) {
        const struct cr_dag_vertex *v = cr_dag_at(dag, i);
        if (v->state == CR_DAG_FREE || !v->committed) continue;
        CR_ASSERT(v->state == CR_DAG_ACCEPTED);
        if (v->round == core->chain.leader_round) leader = true;
        for (uint32_t a = 0; a < dag->validators_count; a++) {
            const struct cr_dag_vertex *to = cr_dag_ref(dag, v, a);
            CR_ASSERT(to == NULL || to->committed);
        }
    }
    CR_ASSERT(leader);
}

/* A vertex is durable in the log before the guard names it. So if the log is behind the guard, it
 * has lost vertices, perhaps one that the guard does not name yet. A guard that names a round
 * without a vertex was written before anything of that round. */
uint32_t cr_core_signed_round(uint32_t guarded, bool names_vertex, uint32_t logged,
                              uint32_t gc_round)
{
    if (logged >= guarded) return logged;
    if (!names_vertex || guarded <= gc_round) return guarded; /* the log need not have it */
    CR_COVER(log_behind_the_guard);
    return guarded + 1;
}

static void on_start(struct cr_core *core, const struct cr_event *start)
{
    const uint32_t signed_round = start->signed_round;
    CR_ASSERT(!core->started);
    check_restored(core);
    core->started = true;
    if (core->chain.leader_round > 0) CR_COVER(restart_from_a_head);
    if (start->has_draft) {
        core->own.proposal = CR_PROPOSAL_SEALING;
        core->own.is_drafted = true;
        core->own.proposed = core->header->round = signed_round;
    }
    core->own.has_whole_log = signed_round <= core->own.proposed && start->memory != CR_MEMORY_LOST;
    if (signed_round > core->own.proposed) {
        CR_COVER(restart_with_a_burned_round);
        core->own.proposed = signed_round;
    }
    /* An observer signs in a later epoch: every vertex of its key here is of an earlier run. */
    core->own.inherited = core->config.observer ? UINT32_MAX : core->own.proposed;
    cr_signing_recovery_start(core, start);
    core->status_us = core->now_us;
    core->sync.index = core->chain.index;
    core->sync.moved_us = core->now_us;
    for (uint32_t p = 0; p < core->validators_count; p++)
        core->peers[p].down_us = core->now_us;
}

/* Whether our vertex, which the host has just signed, may still be sent. */
static enum cr_verdict judge_sealed(const struct cr_core *core,
                                    const struct cr_event_vertex *sealed)
{
    const uint32_t round = sealed->header->round;
    if (core->chain.closed) return CR_VERDICT_OLD;
    if (round <= core->dag.gc_round) return CR_VERDICT_OLD;   /* sealing took too long */
    if (round <= core->recovery.bound) return CR_VERDICT_OLD; /* a draft of an earlier run */
    /* Meanwhile a vertex of an earlier run came, or another process signs with our key. */
    if (core->own.twin || round < core->own.proposed) return CR_VERDICT_CROWDED;
    const struct cr_dag_vertex *same = cr_dag_find(&core->dag, round, core->self, &sealed->digest);
    if (same != NULL && same->state != CR_DAG_MISSING) return CR_VERDICT_KNOWN; /* from a peer */
    const bool is_taken = cr_dag_slot(&core->dag, round, core->self)->held > 0;
    return is_taken ? CR_VERDICT_CROWDED : CR_VERDICT_OK;
}

static void on_drafted(struct cr_core *core, const struct cr_event_vertex *draft)
{
    CR_ASSERT(core->own.proposal == CR_PROPOSAL_SEALING && !core->own.is_drafted);
    struct cr_effect *effect = cr_core_emit(core, CR_EFFECT_STORE);
    effect->body = draft->body;
    effect->store.sequence = core->own.sequence = ++core->sequence;
    effect->store.own = core->own.is_drafted = true;
    effect->store.round = draft->header->round;
    effect->store.digest = draft->digest;
}

/* Our vertex is durable: only now may it be sent or referenced. */
static void send_own(struct cr_core *core, struct cr_dag_vertex *v)
{
    CR_ASSERT(core->stored >= core->own.sequence);
    cr_dag_unhold(&core->dag, v);
    core->sent_us[v->round % CR_ROUND_WINDOW] = core->now_us;
    cr_core_emit(core, CR_EFFECT_BROADCAST)->body = v->body;
}

static void on_sealed(struct cr_core *core, const struct cr_event_vertex *sealed)
{
    struct cr_own *own = &core->own;
    CR_ASSERT(own->proposal == CR_PROPOSAL_SEALING);
    CR_ASSERT(sealed->header->author == core->self);
    CR_ASSERT(sealed->header->round == core->header->round);
    const enum cr_verdict verdict = judge_sealed(core, sealed);
    const bool is_durable = own->is_drafted;
    own->is_drafted = false;
    if (verdict != CR_VERDICT_OK) {
        CR_COVER(sealed_too_late);
        cr_core_emit(core, CR_EFFECT_REQUEUE)->body = sealed->body;
        cr_core_drop(core, sealed->body, verdict);
        own->proposal = CR_PROPOSAL_NONE;
        return;
    }
    struct cr_dag_vertex *v = cr_arrival_take_own(core, sealed);
    store(core, v, !is_durable);
    if (is_durable) {
        own->proposal = CR_PROPOSAL_NONE;
        send_own(core, v);
        return;
    }
    own->pending = v->id;
    own->sequence = core->sequence;
    own->proposal = CR_PROPOSAL_STORING;
}

static void on_stored(struct cr_core *core, uint64_t sequence)
{
    struct cr_own *own = &core->own;
    CR_ASSERT(sequence >= core->stored);
    CR_ASSERT(sequence <= core->sequence);
    core->stored = sequence;
    if (own->proposal != CR_PROPOSAL_STORING || sequence < own->sequence) return;
    if (own->twin) return; /* it may be the second vertex of its round: it is never sent */

    own->proposal = CR_PROPOSAL_NONE;
    struct cr_dag_vertex *v = cr_dag_get(&core->dag, own->pending);
    if (v == NULL) { /* it fell below the horizon meanwhile */
        CR_COVER(horizon_took_the_own_vertex);
        return;
    }
    send_own(core, v);
}

static void on_executed(struct cr_core *core, const struct cr_event *event)
{
    CR_ASSERT(event->executed.index <= core->chain.index);
    CR_ASSERT(event->executed.checkpoint_index <= event->executed.index);
    core->executed_index = event->executed.index;
    core->effects_digest = event->executed.effects_digest;
    core->checkpoint_index = event->executed.checkpoint_index;
    core->state_root = event->executed.state_root;
    cr_attest_own(core, CR_ATTESTED_EFFECTS, core->executed_index, &core->effects_digest);
    cr_attest_own(core, CR_ATTESTED_ROOT, core->checkpoint_index, &core->state_root);
}

static void on_peer(struct cr_core *core, const struct cr_event *event)
{
    CR_ASSERT(event->peer < core->validators_count);
    CR_ASSERT(event->peer != core->self);
    cr_authors_remove(&core->holders.telling, event->peer);
    if (event->up && event->sends_have) cr_authors_add(&core->holders.telling, event->peer);
    struct cr_peer *peer = &core->peers[event->peer];
    if (peer->up && !event->up) peer->down_us = core->now_us;
    peer->up = event->up;
    peer->fresh = event->up;
    /* A peer that has just started may need some rounds before it can sign. And when a peer is
     * lost, new commits soon show the operator that the others continue. */
    core->pacemaker.idle_rounds = 0;
    if (!event->up || !core->started) return;
    cr_status_send(core, event->peer);
    cr_signing_recovery_on_peer(core, event->peer);
}

/* If more than F stake is suspected, the fault is probably that of this node: none of it counts. */
static void on_peer_state(struct cr_core *core, const struct cr_event *event)
{
    CR_ASSERT(event->peer < core->validators_count);
    struct cr_peer *peer = &core->peers[event->peer];
    struct cr_authors all = {0};
    if (!peer->health.suspected) peer->suspected_round = core->dag.last_round[event->peer];
    if (peer->health.is_arriving || peer->health.has_queue) peer->busy_us = core->now_us;
    peer->health = event->health;
    for (uint32_t p = 0; p < core->validators_count; p++) {
        if (core->peers[p].health.suspected) cr_authors_add(&all, p);
    }
    const bool too_many = cr_committee_stake_of(core->committee, &all) > core->committee->faulty;
    core->suspected = too_many ? (struct cr_authors){0} : all;
}

static void on_close(struct cr_core *core)
{
    CR_ASSERT(core->chain.closed);
    CR_ASSERT(core->own.proposal != CR_PROPOSAL_SEALING);
    core->started = false;
    core->ended = true;
    for (uint32_t i = 1; i < core->dag.pool_end; i++)
        give_back(core, cr_dag_at(&core->dag, i));
}

/* The leaders of a confirmed commit need no decision here. The commit is then made like any other,
 * and must get the confirmed digest. */
static void on_adopt(struct cr_core *core, const struct cr_event *event)
{
    if (core->halted || core->chain.closed || event->adopted.index != core->chain.index + 1) return;
    if (!cr_sync_is_confirmed(core, event->adopted.index, &event->adopted.digest)) return;
    cr_decider_adopt(&core->decider, event->adopted.leaders, event->adopted.leaders_count);
    core->undecided = true;
}

static void dispatch(struct cr_core *core, const struct cr_event *event)
{
    switch (event->kind) {
    case CR_EVENT_RESTORE_HEAD: on_restore_head(core, event->head); return;
    case CR_EVENT_RESTORE_VERTEX: on_restore_vertex(core, event); return;
    case CR_EVENT_START: on_start(core, event); return;
    case CR_EVENT_TICK: return;
    case CR_EVENT_VERTEX: cr_arrival_receive(core, event); return;
    case CR_EVENT_DRAFTED: on_drafted(core, &event->vertex); return;
    case CR_EVENT_SEALED: on_sealed(core, &event->vertex); return;
    case CR_EVENT_STORED: on_stored(core, event->sequence); return;
    case CR_EVENT_EXECUTED: on_executed(core, event); return;
    case CR_EVENT_WAITING: core->waiting = event->waiting; return;
    case CR_EVENT_PEER: on_peer(core, event); return;
    case CR_EVENT_PEER_STATE: on_peer_state(core, event); return;
    case CR_EVENT_STATUS: cr_status_receive(core, event->peer, &event->status); return;
    case CR_EVENT_FETCH: cr_fetch_answer(core, event); return;
    case CR_EVENT_HAVE: cr_holders_on_have(core, event); return;
    case CR_EVENT_RANGE: cr_sync_requests_on_range(core, event); return;
    case CR_EVENT_CLOSE: on_close(core); return;
    case CR_EVENT_PROBE: cr_signing_recovery_on_probe(core, event); return;
    case CR_EVENT_PROBE_REPLY: cr_signing_recovery_on_reply(core, event); return;
    case CR_EVENT_GIVEN: cr_sync_requests_on_given(core, event); return;
    case CR_EVENT_BARS: cr_copies_on_bars(core, event); return;
    case CR_EVENT_LISTED: cr_copies_on_listed(core, event); return;
    case CR_EVENT_CERTIFIED: cr_sync_confirm_certify(core, event); return;
    case CR_EVENT_ADOPT: on_adopt(core, event); return;
    case CR_EVENT_REFUTED:
        cr_core_halt(core, "more than a third of the stake says that its past is another one");
        return;
    }
    CR_UNREACHABLE();
}

void cr_core_step(struct cr_core *core, const struct cr_event *event, struct cr_effects *effects)
{
    CR_ASSERT(event->now_us >= core->now_us);
    CR_ASSERT(!core->ended);
    effects->count = 0;
    core->effects = effects;
    core->now_us = event->now_us;
    core->wall_ms = event->wall_ms;
    core->commit_refs_used = 0;
    core->commit_bodies_used = 0;
    core->commits = 0;
    core->helped = 0;
    core->accepts = 0;

    dispatch(core, event);
    if (!core->ended) settle(core, core->started);
    if (core->started) {
        cr_sync_run(core);
        cr_signing_recovery_run(core);
        cr_pacemaker_run(core);
        cr_fetch_run(core);
        cr_status_run(core);
        cr_holders_run(core);
    }
    core->effects = NULL;
}

uint64_t cr_core_deadline_us(const struct cr_core *core)
{
    if (!core->started) return CR_NEVER;
    if (core->dag.ready_count > 0) return core->now_us; /* more than one step could accept */
    const uint64_t wishes[] = {core->pacemaker.wake_us, core->fetch_us,
                               core->sync.wake_us,      core->status_us,
                               core->recovery.wake_us,  core->holders.tell_us};
    uint64_t first = CR_NEVER;
    for (size_t i = 0; i < CR_COUNT_OF(wishes); i++) {
        if (wishes[i] < first) first = wishes[i];
    }
    return first;
}
