/* SPDX-License-Identifier: Apache-2.0 */
/* check.c: the invariants of the cluster. */
#include "checks/check.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "checks/service.h"
#include "cluster.h"
#include "crypto/hash.h"
#include "faults/programs.h"
#include "stored_state.h"
#include "wire/evidence.h"
#include "wire/features.h"

enum {
    INSTANT_US = 100 * 1000,        /* detects cores that wake up far too often */
    STEPS_IN_INSTANT_MAX = 12500,   /* for each node; a restart replays its window in one */
    DOUBLE_US = 8 * 1000 * 1000,    /* in which a double has heard of the first process */
    CONNECTED_US = 5 * 1000 * 1000, /* who came late at the start leads by then */
    BEHIND = 8,                     /* commits: as many as let a node catch up */
};

static const char *digest_text(const struct cr_hash *digest)
{
    static char text[4][17];
    static uint32_t next;
    char *out = text[next++ % 4];
    cr_hex_encode(digest->bytes, 8, out);
    return out;
}

static struct cr_check_commit *commit_at(struct cr_sim *sim, uint64_t index)
{
    struct cr_check *check = &sim->check;
    CR_ASSERT(index < UINT32_MAX);
    check->commits = cr_run_grow(check->commits, &check->commits_max, (uint32_t)index + 1,
                                 sizeof check->commits[0]);
    if (index >= check->commits_count) check->commits_count = (uint32_t)index + 1;
    return &check->commits[index];
}

/* ---- agreement ---- */

void cr_check_commit(struct cr_sim_node *node, const struct cr_commit *commit,
                     const struct cr_hash *digest)
{
    if (cr_sim_byz_is_liar(node->sim, node->self)) return;
    if (commit->index != node->commit_index + 1) {
        cr_run_fail("node %" PRIu32 " goes from commit %" PRIu64 " to commit %" PRIu64, node->self,
                    node->commit_index, commit->index);
    }
    if (cr_scenario_is_pauses(node->sim->plan.scenario)) cr_sim_service_on_commit(node);
    if (commit->epoch != node->config.epoch.number) {
        cr_run_fail("commit %" PRIu64 " of node %" PRIu32 " is of epoch %" PRIu64
                    ", its core of epoch %" PRIu64,
                    commit->index, node->self, commit->epoch, node->config.epoch.number);
    }
    if (cr_check_forks(node, commit, commit_at(node->sim, commit->index), digest)) return;
    const struct cr_check_commit *before = commit_at(node->sim, commit->index - 1);
    if (commit->index > 1 && !cr_hash_equal(&commit->previous, &before->digest)) {
        cr_run_fail("node %" PRIu32 ": commit %" PRIu64 " does not follow the one before it",
                    node->self, commit->index);
    }
    if (commit->leader_round <= before->leader_round && !before->closing) {
        cr_run_fail("node %" PRIu32 ": the leader round of commit %" PRIu64 " does not rise",
                    node->self, commit->index);
    }
    struct cr_check_commit *agreed = commit_at(node->sim, commit->index);
    if (!agreed->committed) {
        const struct cr_hash own = cr_commit_digest(commit);
        if (!cr_hash_equal(&own, digest)) {
            cr_run_fail("node %" PRIu32 " calls commit %" PRIu64 " %s, but its record hashes to %s",
                        node->self, commit->index, digest_text(digest), digest_text(&own));
        }
        agreed->committed = true;
        agreed->digest = *digest;
        agreed->leader_round = commit->leader_round;
        agreed->closing = commit->closing;
    }
    if (cr_hash_equal(&agreed->digest, digest)) return;
    cr_run_fail("FORK: commit %" PRIu64 " is %s (leader round %" PRIu32 ") at node %" PRIu32
                ", %s (leader round %" PRIu32 ") elsewhere",
                commit->index, digest_text(digest), commit->leader_round, node->self,
                digest_text(&agreed->digest), agreed->leader_round);
}

/* Returns a copy of the schedule after a commit that lives as long as the run. Nodes that agree get
 * the same copy. */
static const struct cr_schedule_state *keep_schedule(struct cr_sim *sim, uint64_t index,
                                                     const struct cr_schedule_state *schedule)
{
    const struct cr_schedule_state *agreed = commit_at(sim, index)->schedule;
    if (agreed != NULL && memcmp(agreed, schedule, sizeof *agreed) == 0) return agreed;
    struct cr_schedule_state *copy = cr_run_take_raw(sizeof *copy);
    *copy = *schedule;
    return copy;
}

void cr_check_clock(struct cr_sim_node *node, uint64_t wall_ms)
{
    struct cr_check *check = &node->sim->check;
    if (cr_sim_byz_is_liar(node->sim, node->self) || wall_ms <= check->latest_ms) return;
    check->latest_ms = wall_ms;
}

/* Liars cannot bring the time of the chain beyond the clocks of correct nodes. In protocol 1 they
 * can in round 1, and then it never falls. */
static void check_time(const struct cr_sim_node *node, const struct cr_commit *commit)
{
    struct cr_check *check = &node->sim->check;
    const bool has_risen =
        commit->timestamp_ms > cr_max(check->time_ms, node->sim->genesis->timestamp_ms);
    check->time_ms = commit->timestamp_ms;
    if (commit->timestamp_ms <= check->latest_ms || !has_risen) return;
    if (node->sim->plan.expect != CR_EXPECT_HELD) return;
    if (!cr_protocol_has(node->view->committee.protocol, CR_FEATURE_AGREED_LIMITS) &&
        commit->leader_round == 1)
        return;
    cr_run_fail("commit %" PRIu64 " is %" PRIu64 " ms ahead of the clocks of all correct nodes",
                commit->index, commit->timestamp_ms - check->latest_ms);
}

void cr_check_order(struct cr_sim_node *node, const struct cr_effect *effect)
{
    if (cr_sim_byz_is_liar(node->sim, node->self) || node->forked) return;
    const struct cr_commit *commit = &effect->commit.record;
    struct cr_check_commit *agreed = commit_at(node->sim, commit->index);
    const bool first = agreed->schedule == NULL;
    const struct cr_schedule_state *schedule =
        keep_schedule(node->sim, commit->index, effect->commit.schedule);
    if (first) agreed->schedule = schedule;
    if (agreed->schedule != schedule) {
        cr_run_fail("after commit %" PRIu64 " node %" PRIu32 " has other leaders than the others",
                    commit->index, node->self);
    }
    if (!first) return;
    check_time(node, commit);
    cr_check_dates(node, effect);
    cr_sim_economy_on_commit(node->sim, commit);
    cr_gain_on_commit(node, commit);
    const struct cr_check_commit *before = commit_at(node->sim, commit->index - 1);
    agreed->gc_round = commit->gc_round;
    cr_check_vertices(node, effect, before->closing ? 0 : before->gc_round);
}

void cr_check_peer(const struct cr_sim_node *node, uint32_t peer)
{
    if (peer < node->sim->nodes_count && node->peers_up[peer]) return;
    cr_run_fail("node %" PRIu32 " sends to node %" PRIu32 ", which is not connected", node->self,
                peer);
}

void cr_check_executed(const struct cr_sim_executor *executor)
{
    struct cr_sim *sim = executor->sim;
    const uint32_t node = executor->node;
    const struct cr_ledger_head *head = cr_ledger_head(executor->ledger);
    if (cr_sim_byz_is_liar(sim, node) || sim->nodes[node].forked) return;
    struct cr_check_commit *agreed = commit_at(sim, head->index);
    if (!agreed->executed) {
        agreed->executed = true;
        agreed->effects_digest = head->effects_digest;
        agreed->checkpoint_index = head->checkpoint_index;
        agreed->state_root = head->state_root;
        cr_sim_economy_check(executor);
        cr_counter_check(executor);
        cr_callers_check(executor);
    }
    if (!cr_hash_equal(&agreed->effects_digest, &head->effects_digest)) {
        cr_run_fail("effects of commit %" PRIu64 " are %s at node %" PRIu32 ", %s elsewhere",
                    head->index, digest_text(&head->effects_digest), node,
                    digest_text(&agreed->effects_digest));
    }
    if (agreed->checkpoint_index != head->checkpoint_index ||
        !cr_hash_equal(&agreed->state_root, &head->state_root)) {
        cr_run_fail("after commit %" PRIu64 " node %" PRIu32 " has state root %s of commit %" PRIu64
                    ", others have %s of commit %" PRIu64,
                    head->index, node, digest_text(&head->state_root), head->checkpoint_index,
                    digest_text(&agreed->state_root), agreed->checkpoint_index);
    }
}

/* ---- one vertex, disk first ---- */

static void count_round(struct cr_check *check, uint64_t epoch, uint32_t round)
{
    if (epoch < check->newest_epoch) return;
    if (epoch > check->newest_epoch) {
        check->newest_epoch = epoch;
        check->newest_round = 0;
    }
    if (round <= check->newest_round) return;
    check->rounds_total += round - check->newest_round;
    check->newest_round = round;
}

static struct cr_hash round_key(uint64_t epoch, uint32_t round)
{
    const uint64_t name[2] = {epoch, round};
    return cr_hash_of(name, sizeof name);
}

const struct cr_hash *cr_check_sent(const struct cr_sim *sim, uint32_t author, uint64_t epoch,
                                    uint32_t round)
{
    const struct cr_hash key = round_key(epoch, round);
    const uint32_t at = cr_map_find(&sim->check.sent[author].rounds, &key);
    return at == CR_MAP_NONE ? NULL : &sim->check.sent[author].digests[at];
}

/* A node has trusted an old guard that nobody could show to be old (docs/spec/signing.md 4.8). No
 * rule can prevent that it signs a round twice, or that it meets a forgotten vertex of its own and
 * stops signing. From then on it counts as a liar. */
static bool excuse_old_guard(struct cr_sim_node *node)
{
    if (node->has_trusted_guard) node->sim->liars |= 1u << node->self;
    return node->has_trusted_guard;
}

/* Returns whether this vertex has been on the wire before. */
static bool check_one_voice(struct cr_sim_node *node, const struct cr_sim_body *own)
{
    struct cr_check *check = &node->sim->check;
    const struct cr_hash key = round_key(own->epoch, own->round);
    const uint32_t at = cr_map_find(&check->sent[node->self].rounds, &key);
    count_round(check, own->epoch, own->round);
    if (at == CR_MAP_NONE && cr_twins_is_double(node)) {
        cr_run_fail("DOUBLE: the second process of node %" PRIu32 " has signed round %" PRIu32,
                    node->self, own->round);
    }
    if (at == CR_MAP_NONE) {
        const uint32_t count = check->sent[node->self].count++;
        struct cr_hash **digests = &check->sent[node->self].digests;
        *digests = cr_run_grow(*digests, &check->sent[node->self].count_max, count + 1,
                               sizeof(struct cr_hash));
        (*digests)[count] = own->digest;
        cr_map_put(&check->sent[node->self].rounds, &key, count);
        return false;
    }
    const struct cr_hash *sent = &check->sent[node->self].digests[at];
    if (cr_hash_equal(sent, &own->digest)) return true;
    if (excuse_old_guard(node)) return false;
    cr_run_fail("EQUIVOCATION: node %" PRIu32 " sends %s for round %" PRIu32
                " and has sent %s before",
                node->self, digest_text(&own->digest), own->round, digest_text(sent));
}

/* Genesis is nowhere, and what lies below our horizon need not be here any more. */
static void check_durable(struct cr_sim_node *node, const struct cr_sim_body *own, uint32_t author,
                          uint32_t round, const struct cr_hash *digest)
{
    if (round == 0 || round <= node->stats.gc_round) return;
    if (cr_sim_disk_is_durable(&node->disk, digest)) return;
    cr_run_fail("node %" PRIu32 " sends its vertex of round %" PRIu32 " before v%" PRIu32
                "@%" PRIu32 ", which it refers to, is durable",
                node->self, own->round, author, round);
}

void cr_check_twin(struct cr_sim_node *node, uint32_t round)
{
    if (cr_sim_byz_is_liar(node->sim, node->self) || excuse_old_guard(node)) return;
    if (!cr_twins_is_double(node)) {
        cr_run_fail("node %" PRIu32 " takes its own vertex of round %" PRIu32 " for another's",
                    node->self, round);
    }
    node->sim->check.doubles_total++;
}

/* Exempt: runs in which epochs end, since each core probes again, and who has signed nothing yet
 * because it is still behind: the two processes take each other's connections away. */
void cr_check_double(const struct cr_sim_node *node, uint64_t lived_us)
{
    const struct cr_sim_setup *setup = &node->sim->plan.setup;
    if (lived_us < DOUBLE_US || setup->epoch_rounds > 0 || setup->epoch_ms > 0) return;
    const bool behind =
        node->stats.syncing || node->stats.commit_index_quorum >= node->stats.commit_index + BEHIND;
    if (behind && node->stats.proposed_total == 0) return;
    cr_run_fail("DOUBLE: the second process of node %" PRIu32 " has not found the first one",
                node->self);
}

void cr_check_wire(struct cr_sim_node *node, const struct cr_sim_body *own)
{
    if (cr_sim_byz_is_liar(node->sim, node->self)) return;
    if (check_one_voice(node, own)) return; /* of an earlier life, from the log or from a peer */
    const bool was_drafted = cr_hash_equal(&node->signer.last.digest, &own->digest);
    if (!was_drafted && !cr_sim_disk_is_durable(&node->disk, &own->digest)) {
        cr_run_fail("node %" PRIu32 " sends its vertex of round %" PRIu32 " before it is durable",
                    node->self, own->round);
    }
    const struct cr_guard_record *guard = &node->disk.guard_durable;
    if (!guard->lost && !cr_sim_disk_guard_may_follow(guard, own->epoch, own->round)) {
        cr_run_fail("node %" PRIu32 " sends its vertex of round %" PRIu32
                    ", but its guard stands at %" PRIu32,
                    node->self, own->round, guard->round);
    }
    const struct cr_header *header = &cr_sim_body_look(node->sim->arrivals, own)->header;
    for (uint32_t author = 0; author < node->sim->nodes_count; author++) {
        if (!cr_authors_has(&header->parents, author)) continue;
        check_durable(node, own, author, own->round - 1, &header->parent_digests[author]);
    }
    for (uint32_t i = 0; i < header->old_count; i++)
        check_durable(node, own, header->old[i].author, header->old[i].round,
                      &header->old[i].digest);
}

static bool conflict(const struct cr_sim_body *a, const struct cr_sim_body *b)
{
    static struct cr_vertex vertices[2];
    cr_sim_body_decode(a, &vertices[0]);
    cr_sim_body_decode(b, &vertices[1]);
    return !cr_hash_equal(&a->digest, &b->digest) &&
           cr_header_conflict(&vertices[0].header, &vertices[1].header) != CR_CONFLICT_NONE;
}

void cr_check_evidence(struct cr_sim_node *node, const struct cr_sim_body *a,
                       const struct cr_sim_body *b)
{
    struct cr_sim *sim = node->sim;
    if (cr_sim_byz_is_liar(sim, node->self)) return;
    if (!conflict(a, b))
        cr_run_fail("node %" PRIu32 " calls two vertices evidence that do not conflict",
                    node->self);
    if (!cr_sim_byz_is_liar(sim, a->author))
        cr_run_fail("node %" PRIu32 " holds evidence against node %" PRIu32 ", which is correct",
                    node->self, a->author);
    sim->check.evidence_total++;
}

void cr_check_forged(struct cr_sim_node *node, uint32_t peer, uint64_t index)
{
    struct cr_sim *sim = node->sim;
    if (cr_sim_byz_is_liar(sim, node->self)) return;
    /* Where more than F lie, two correct nodes may have made different commits. */
    if (!cr_sim_byz_is_liar(sim, peer) && sim->plan.expect == CR_EXPECT_HELD) {
        cr_run_fail("node %" PRIu32 " blames node %" PRIu32 ", which is correct, for a forged "
                    "commit %" PRIu64,
                    node->self, peer, index);
    }
    sim->check.forged_total++;
}

void cr_check_drop(struct cr_sim_node *node, const struct cr_sim_body *body,
                   enum cr_verdict verdict)
{
    CR_ASSERT((uint32_t)verdict < CR_VERDICTS_COUNT);
    node->sim->check.verdicts[verdict]++;
    if (verdict < CR_VERDICT_CROWDED) return;                  /* nobody's fault */
    if (verdict == CR_VERDICT_CROWDED && node->waited) return; /* others have taken its room */
    if (verdict == CR_VERDICT_GENESIS && cr_programs_strays(node->sim) > 0) return;
    if (cr_sim_byz_is_liar(node->sim, node->self) || cr_sim_byz_is_liar(node->sim, body->author))
        return;
    cr_run_fail("node %" PRIu32 " refuses v%" PRIu32 "@%" PRIu32 " (%s), though both are correct",
                node->self, body->author, body->round, cr_verdict_text(verdict));
}

/* ---- bounds ---- */

static void check_bounds(struct cr_sim_node *node)
{
    const struct cr_sim *sim = node->sim;
    const struct cr_core_stats *stats = &node->stats;
    const uint32_t window = node->config.round_window ? node->config.round_window : CR_ROUND_WINDOW;
    const uint32_t liars = (uint32_t)__builtin_popcount(sim->liars);
    const uint32_t slots = window * sim->nodes_count * (1 + liars);
    const uint32_t live = node->bodies_count - node->handles_free_count;
    if (stats->vertices > slots || stats->suspended > slots || stats->missing > slots ||
        live > slots * 2) {
        cr_run_fail("node %" PRIu32 " keeps too much: %" PRIu32 " vertices, %" PRIu32
                    " suspended, %" PRIu32 " missing, %" PRIu32 " bodies; slots: %" PRIu32,
                    node->self, stats->vertices, stats->suspended, stats->missing, live, slots);
    }
    const uint64_t bytes_max =
        node->config.waiting_bytes_max * node->view->committee.validators_count;
    if (bytes_max > 0 && stats->waiting_bytes > bytes_max) {
        cr_run_fail("node %" PRIu32 " keeps too much: %" PRIu64 " bytes wait, more than %" PRIu64,
                    node->self, stats->waiting_bytes, bytes_max);
    }
    struct cr_core_stats *peak = &node->sim->check.peak;
    if (stats->vertices > peak->vertices) peak->vertices = stats->vertices;
    if (stats->suspended > peak->suspended) peak->suspended = stats->suspended;
    if (stats->missing > peak->missing) peak->missing = stats->missing;
}

static void check_counters(const struct cr_sim_node *node)
{
    const struct cr_core_stats *stats = &node->stats;
    const struct cr_sim_node_orders *orders = &node->orders;
    if (stats->proposed_total == orders->proposals && stats->fetches_total == orders->fetches &&
        stats->syncs_total == orders->syncs)
        return;
    cr_run_fail("node %" PRIu32 " counts %" PRIu64 " proposals, %" PRIu64 " fetches, %" PRIu64
                " syncs; it has ordered %" PRIu64 ", %" PRIu64 ", %" PRIu64,
                node->self, stats->proposed_total, stats->fetches_total, stats->syncs_total,
                orders->proposals, orders->fetches, orders->syncs);
}

void cr_check_blame(const struct cr_sim_node *node, uint32_t peer)
{
    static const uint32_t faults[] = {CR_BLAME_FRAME, CR_BLAME_SIGNATURE, CR_BLAME_PAYLOAD,
                                      CR_BLAME_REQUESTS};
    const struct cr_sim *sim = node->sim;
    const struct cr_peer_score *score = &node->view->peers.items[peer].score;
    if (cr_sim_byz_is_liar(sim, node->self) || cr_sim_byz_is_liar(sim, peer)) return;
    if (sim->plan.expect != CR_EXPECT_HELD || node->forked) return;
    for (uint32_t i = 0; i < CR_COUNT_OF(faults); i++) {
        if (score->counts[faults[i]] > 0)
            cr_run_fail("node %" PRIu32 " blames node %" PRIu32 " (%s), though both are correct",
                        node->self, peer, cr_blame_text(faults[i]));
    }
}

void cr_check_count_step(struct cr_sim_node *node)
{
    const struct cr_sim *sim = node->sim;
    struct cr_check *check = &node->sim->check;
    if (check->instant != sim->now_us / INSTANT_US) check->steps_in_instant = 0;
    check->instant = sim->now_us / INSTANT_US;
    if (++check->steps_in_instant > (uint64_t)sim->nodes_count * STEPS_IN_INSTANT_MAX) {
        cr_run_fail("node %" PRIu32 " spins: virtual time hardly moves", node->self);
    }
}

void cr_check_step(struct cr_sim_node *node)
{
    struct cr_sim *sim = node->sim;
    struct cr_check *check = &sim->check;
    cr_core_stats(node->view->core, &node->stats);
    if (cr_sim_byz_is_liar(sim, node->self)) return;
    check_bounds(node);
    check_counters(node);
    if (node->stats.commit_index != node->commit_index) {
        cr_run_fail("node %" PRIu32 " stands at commit %" PRIu64 " but has delivered %" PRIu64,
                    node->self, node->stats.commit_index, node->commit_index);
    }
    if (sim->plan.scenario->steady && sim->plan.setup.changes == 0 && sim->now_us > CONNECTED_US &&
        !check->far && !cr_authors_is_empty(&node->stats.suspended_leaders))
        cr_run_fail("node %" PRIu32 " has suspended a leader without a fault", node->self);
    if (check->steps_until_walk-- > 0) return;
    check->steps_until_walk = sim->options->check_every;
    cr_core_check(node->view->core);
}

/* ---- the price ---- */

void cr_check_sum(struct cr_sim_node *node)
{
    struct cr_core_stats *sum = &node->sim->check.sum;
    const struct cr_core_stats *stats = &node->stats;
    sum->accepted_total += stats->accepted_total;
    sum->proposed_total += stats->proposed_total;
    sum->fetches_total += stats->fetches_total;
    sum->syncs_total += stats->syncs_total;
    sum->timeouts_total += stats->timeouts_total;
    sum->slots_fast += stats->slots_fast;
    sum->slots_direct += stats->slots_direct;
    sum->slots_indirect += stats->slots_indirect;
    sum->slots_skipped += stats->slots_skipped;
}

void cr_check_price(struct cr_sim *sim)
{
    const uint64_t n = sim->nodes_count;
    const uint64_t rounds = sim->check.rounds_total;
    const bool steady = sim->plan.scenario->steady;
    const uint64_t frames_max =
        n * (n - 1) *
        (steady ? CR_SIM_FRAMES_STEADY * rounds + 100 : CR_SIM_FRAMES_FAULTY * rounds + 2000);
    if (sim->network.frames_correct > frames_max) {
        cr_run_fail("STORM: %" PRIu64 " frames for %" PRIu64 " rounds, more than %" PRIu64,
                    sim->network.frames_correct, rounds, frames_max);
    }
    uint64_t decoded = 0;
    for (uint32_t i = 0; i < sim->nodes_count; i++) {
        if (!cr_sim_byz_is_liar(sim, i)) decoded += sim->nodes[i].counters.vertices_decoded;
    }
    /* Liars make others ask, and answer, for nothing. */
    const uint64_t idle = sim->liars != 0 ? 2000 : 1000;
    const uint64_t decoded_max =
        n * n * (CR_SIM_VERTICES_FAULTY * rounds + idle) + sim->check.flooded;
    if (decoded > decoded_max) {
        cr_run_fail("STORM: %" PRIu64 " vertices received for %" PRIu64
                    " rounds, more than %" PRIu64,
                    decoded, rounds, decoded_max);
    }
}

void cr_check_canary(const struct cr_sim *sim)
{
    cr_u128 active = 0;
    for (uint32_t i = 0; i < sim->plan.entries_count; i++) {
        if (sim->active[i]) active |= (cr_u128)1 << sim->plan.entries[i].fault;
    }
    const cr_u128 canary = sim->options->canary;
    if (canary != 0 && (active & canary) == canary)
        cr_run_fail("CANARY: the faults that --canary names are there at the same time");
}

void cr_check_end(struct cr_sim *sim)
{
    cr_check_price(sim);
    cr_sim_accuse_check_end(sim);
    for (uint32_t i = 0; i < sim->nodes_count; i++) {
        if (cr_sim_byz_is_liar(sim, i)) continue;
        cr_check_sum(&sim->nodes[i]);
        cr_core_check(sim->nodes[i].view->core);
        cr_ledger_check(sim->nodes[i].executor.ledger);
        cr_counter_check(&sim->nodes[i].executor);
        if (sim->nodes[i].executor.stored) cr_stored_state_compare(sim->nodes[i].executor.stored);
    }
}
