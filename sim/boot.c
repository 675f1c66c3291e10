/* SPDX-License-Identifier: Apache-2.0 */
/* boot.c: starts a simulated process, ends it, and starts it again from what is left on its
 * disk. */
#include <string.h>

#include "cluster.h"
#include "faults/programs.h"
#include "stored_state.h"

/* ---- memory ---- */

/* In three quarters of the seeds the memory has room for 2, 4 or 8 full payloads per author. In the
 * others it has no limit, or room for 16 if clients send more than the payloads carry. */
static uint64_t limit_memory(const struct cr_sim *sim)
{
    if (sim->vertex_memory_bytes > 0) return sim->vertex_memory_bytes;
    struct cr_prng prng = cr_prng_stream(sim->seed, CR_PURPOSE_SETUP, 7);
    const uint64_t kind = cr_prng_below(&prng, 4);
    if (kind == 3 && !cr_scenario_is_loaded(sim->plan.scenario)) return UINT64_MAX / 2;
    const uint64_t payload = sim->genesis->params.payload_bytes_max;
    return UINT64_C(2) * sim->nodes_count * (payload << kind);
}

/* In half of the seeds nobody is cut off, because a liar that is cut off does no harm for at least
 * a second. */
static struct cr_host_config configure(const struct cr_sim_node *node)
{
    const struct cr_sim *sim = node->sim;
    const bool lies = cr_sim_byz_is_liar(sim, node->self);
    struct cr_prng prng = cr_prng_stream(sim->seed, CR_PURPOSE_SETUP, 8);
    const uint64_t bytes = limit_memory(sim);
    return (struct cr_host_config){
        .genesis = sim->genesis,
        .key = &sim->genesis->validators[node->self].consensus_key,
        .validators = node->validators,
        .guard = node->disk.guard_durable,
        .signer = &node->signer.at_start,
        .vertex_bytes_min = bytes,
        .vertex_bytes_max = bytes,
        .record_bytes_max = CR_SIM_RECORD_BYTES_MAX,
        .round_timeout_us = sim->plan.setup.round_timeout_us,
        .round_window = sim->plan.setup.round_window,
        .twin_expected = lies,
        /* The second process of a liar signs without asking what its key has signed. */
        .trusts_itself = node->place >= sim->nodes_count && lies,
        .never_cuts = cr_prng_next(&prng) & 1,
    };
}

static void make_host(struct cr_sim_node *node)
{
    const struct cr_host_config config = configure(node);
    struct cr_host_io io = cr_sim_node_io(node);
    cr_sim_node_add_bars(node, &io);
    cr_sim_node_add_signer_io(&io);
    struct cr_arena arena;
    if (!node->host_memory) {
        cr_arena_init_measure(&arena);
        (void)cr_host_init(&arena, &config, &io);
        node->host_bytes = arena.bytes_used;
        node->host_memory = cr_run_take_aligned(node->host_bytes);
    }
    cr_arena_init(&arena, node->host_memory, node->host_bytes);
    node->host = cr_host_init(&arena, &config, &io);
    node->view = cr_host_view(node->host);
}

void cr_sim_node_init(struct cr_sim_node *node, struct cr_sim *sim, uint32_t self)
{
    *node = (struct cr_sim_node){
        .sim = sim, .self = self, .place = (uint32_t)(node - sim->nodes), .tick_at_us = UINT64_MAX};
    struct cr_prng prng = cr_prng_stream(sim->seed, CR_PURPOSE_SETUP, 1000 + node->place);
    node->drift_ppm = (int64_t)cr_prng_below(&prng, 401) - 200;
    node->clock = (struct cr_sim_node_clock){.rate_ppm = node->drift_ppm, .wall_rate = 1};
    node->wall_skew_ms = (int64_t)cr_prng_below(&prng, 201) - 100;
    node->validators = cr_run_take_raw(CR_VALIDATORS_MAX * sizeof *node->validators);
    node->committee_before = sim->committee;
    const struct cr_hash owner =
        cr_public_key_account(&sim->genesis->validators[self].consensus_key);
    cr_sim_disk_init(&node->disk, &sim->genesis->id, &owner);
    cr_sim_executor_init(&node->executor, sim, self, &node->disk);
    node->executor.stored = cr_stored_state_new(node);
    make_host(node);
}

/* ---- crash ---- */

static void forget_bodies(struct cr_sim_node *node)
{
    node->handles_free_count = 0;
    for (uint32_t handle = 0; handle < node->bodies_count; handle++) {
        if (node->bodies[handle]) cr_sim_body_give(node->bodies[handle]);
        node->bodies[handle] = NULL;
    }
    node->bodies_count = 0;
    node->jobs.first = node->jobs.count = 0;
    node->jobs.woken_us = 0;
}

void cr_sim_node_crash_soon(struct cr_sim_node *node, enum cr_pending_crash pending,
                            uint64_t until_us)
{
    const uint64_t end_us = node->sim->plan.faults_until_us;
    if (node->pending_crash != CR_CRASH_NONE) return; /* it is already about to end */
    node->pending_crash = pending;
    node->down_until_us = until_us < end_us ? until_us : end_us;
    node->sim->crashes_pending = true;
}

void cr_sim_node_crash(struct cr_sim_node *node, bool power_lost)
{
    CR_ASSERT(node->alive);
    node->pending_crash = CR_CRASH_NONE;
    struct cr_prng prng = cr_prng_stream(node->sim->seed, CR_PURPOSE_CRASH,
                                         (uint64_t)node->place << 32 | node->incarnation);
    cr_check_sum(node);
    node->alive = false;
    node->paused = false;
    node->incarnation++;
    for (uint32_t peer = 0; peer < node->sim->nodes_count; peer++) {
        if (peer != node->self && cr_twins_is_heard(node, peer))
            cr_network_disconnect(node->sim, node->self, peer);
        node->peers_up[peer] = false;
        cr_sim_node_forget_held(node, peer);
    }
    node->resumed = 0;
    node->accused = 0;
    memset(node->offenders, 0, sizeof node->offenders);
    node->signalled = 0;
    node->restored_round = 0;
    forget_bodies(node);
    cr_sim_executor_forget(&node->executor);
    node->mempool_count = 0;
    node->executing = false;
    node->tick_at_us = UINT64_MAX;
    node->stored_last = node->stored_durable = 0;
    cr_sim_disk_crash(&node->disk, &prng, !power_lost);
    if (node->executor.stored) cr_stored_state_crash(node->executor.stored, power_lost);
}

/* ---- start ---- */

/* Recovers from the log like a real node. False: a fault of the plan, or a protocol that the
 * program does not know, ends the process during the recovery. */
static bool recover(struct cr_sim_node *node)
{
    static void *memory;
    struct cr_arena arena;
    struct cr_host_failure failure;
    const size_t bytes = cr_host_recovery_bytes();
    if (!memory) memory = cr_run_keep_aligned(bytes);
    cr_arena_init(&arena, memory, bytes);
    const enum cr_err err = cr_host_recover(node->host, &arena, &failure);
    if (node->pending_crash != CR_CRASH_NONE) return false;
    if (err != CR_OK) {
        cr_run_fail("node %u does not start: problem %d, %s, log record %llu%s%s", node->self,
                    (int)failure.problem, cr_err_text(failure.err),
                    (unsigned long long)failure.sequence, failure.what ? ": " : "",
                    failure.what ? failure.what : "");
    }
    return true;
}

/* The state may be missing, or be at any commit that the log has. */
static uint64_t choose_persisted(struct cr_sim_node *node, struct cr_prng *prng)
{
    const uint64_t newest = cr_sim_disk_commits_durable(&node->disk);
    const uint64_t lot = cr_prng_below(prng, 4);
    if (lot == 0) return 0;
    return lot == 1 ? newest : cr_prng_below(prng, newest + 1);
}

void cr_sim_node_start(struct cr_sim_node *node)
{
    CR_ASSERT(!node->alive);
    struct cr_prng prng =
        cr_prng_stream(node->sim->seed, CR_PURPOSE_CRASH,
                       UINT64_C(1) << 60 | (uint64_t)node->place << 32 | node->incarnation);
    node->alive = true;
    if (node->incarnation > 0) node->counters.restarts++;
    if (node->disk.rotten != 0) { /* the log is damaged: the operator begins with an empty one */
        cr_trace_note(node->sim, node->self, "data damaged", node->incarnation);
        cr_sim_disk_wipe(&node->disk);
    }
    const bool strayed = cr_programs_start(node);
    cr_served_start(node);
    node->votes = (struct cr_sim_votes){.started_us = node->sim->now_us};
    struct cr_stored_state *stored = node->executor.stored;
    const uint64_t lot = stored ? cr_stored_state_open(stored) : choose_persisted(node, &prng);
    cr_sim_executor_rebuild(&node->executor,
                            strayed ? cr_sim_disk_commits_durable(&node->disk) : lot);
    if (stored) cr_stored_state_start(stored);
    if (cr_programs_is_over(node) || node->pending_crash != CR_CRASH_NONE) return;
    node->random = prng;
    node->signer.at_start = node->signer.last;
    make_host(node);
    node->commit_index = cr_sim_disk_commits_durable(&node->disk);
    if (!recover(node)) return;
    node->executed_index = cr_ledger_head(node->executor.ledger)->index;
    cr_sim_accuse_check_start(node);
    if (!cr_host_start(node->host)) cr_run_fail("node %u has no random numbers", node->self);
    if (node->pending_crash != CR_CRASH_NONE) return;
    cr_sim_node_run(node);
    for (uint32_t peer = 0; peer < node->sim->nodes_count; peer++) {
        if (peer != node->self) cr_network_connect_later(node->sim, node->self, peer);
    }
}
