/* SPDX-License-Identifier: Apache-2.0 */
/* sync.c: when to catch up with old commits, whose vertices peers have only in their logs, and when
 * to stop (docs/spec/sync.md 8).
 *
 * sync_requests.c requests ranges of commits and brings their vertices into the DAG, sync_peers.c
 * chooses the peers, and sync_claims.c finds those that lie. Nothing that they send is believed:
 * the vertices are signed, and their commits are decided here like any other.
 */
#include "base/cover.h"
#include "core/core_internal.h"

enum {
    STUCK_US = 10 * 1000 * 1000, /* without a commit: leave it to ordinary fetching for a while */
    LATER_EPOCH_US = 100 * 1000, /* without a commit while a peer is in a later epoch */
    PATIENCE_US_MIN = 100 * 1000,
    PATIENCE_US_MAX = 1000 * 1000,
};

uint64_t cr_sync_claimed_stake(const struct cr_core *core, uint64_t index)
{
    uint64_t stake = 0;
    for (uint32_t p = 0; p < core->validators_count; p++) {
        if (p != core->self && core->peers[p].claimed_index >= index)
            stake += core->committee->stake[p];
    }
    return stake;
}

/* The stake that claims to be in a later epoch: to have decided all commits of this one. */
static uint64_t stake_in_later_epoch(const struct cr_core *core)
{
    uint64_t stake = 0;
    for (uint32_t p = 0; p < core->validators_count; p++) {
        if (core->peers[p].epoch > core->committee->epoch) stake += core->committee->stake[p];
    }
    return stake;
}

/* Whether a correct peer has made this commit, or all of this epoch. */
static bool is_claimed(const struct cr_core *core, uint64_t index)
{
    const uint64_t faulty = core->committee->faulty;
    return cr_sync_claimed_stake(core, index) > faulty || stake_in_later_epoch(core) > faulty;
}

static bool behind_by(const struct cr_core *core, uint64_t commits)
{
    return is_claimed(core, core->chain.index + commits);
}

/* How long ordinary fetching has: before a rescue, and between two attempts. */
static uint64_t patience_us(const struct cr_core *core)
{
    const uint64_t us = UINT64_C(4) * core->config.round_timeout_us;
    return cr_min(cr_max(us, PATIENCE_US_MIN), PATIENCE_US_MAX);
}

static bool has_a_peer_more(const struct cr_core *core)
{
    for (uint32_t p = 0; p < core->validators_count; p++) {
        if (core->peers[p].up && core->peers[p].claimed_index > core->chain.index) return true;
    }
    return false;
}

/* A peer has had more commits for a while, and none is made here: what decided them may be in its
 * log only. The claim of a single peer is enough, because this node goes on proposing and fetching
 * meanwhile. */
static uint64_t rescue_at_us(struct cr_core *core)
{
    struct cr_sync *sync = &core->sync;
    if (!has_a_peer_more(core))
        sync->behind_us = 0;
    else if (sync->behind_us == 0)
        sync->behind_us = core->now_us;
    const uint64_t wait_us = patience_us(core);
    /* A vertex that is still arriving would come again with the range. */
    const uint64_t arriving_us = cr_min(core->patience.until_us, sync->behind_us + wait_us);
    const uint64_t at_us =
        sync->behind_us > 0 ? cr_max(sync->behind_us, arriving_us) + wait_us : CR_NEVER;
    return stake_in_later_epoch(core) > 0 ? cr_min(at_us, sync->moved_us + LATER_EPOCH_US) : at_us;
}

/* False: not needed, or not yet. */
static bool start_sync(struct cr_core *core)
{
    struct cr_sync *sync = &core->sync;
    const bool behind = behind_by(core, CR_SYNC_LAG);
    sync->wake_us = cr_max(behind ? 0 : rescue_at_us(core), sync->not_before_us);
    if (core->now_us < sync->wake_us) return false;
    if (!behind) CR_COVER(rescue);
    sync->active = true;
    sync->rescue = !behind;
    sync->start_index = core->chain.index;
    sync->moved_us = core->now_us;
    sync->skipped_round = 0;
    cr_sync_peers_start(core);
    cr_sync_requests_start(core);
    return true;
}

static bool is_over(const struct cr_core *core)
{
    if (core->sync.rescue) return core->chain.index > core->sync.start_index;
    return !behind_by(core, CR_SYNC_NEAR + 1);
}

static void stop_sync(struct cr_core *core, uint64_t pause_us)
{
    struct cr_sync *sync = &core->sync;
    sync->active = false;
    sync->not_before_us = core->now_us + pause_us;
    sync->wake_us = pause_us > 0 ? sync->not_before_us : CR_NEVER;
    cr_sync_requests_cancel(core);
    cr_fetch_expect(core, core->now_us); /* missing vertices were not fetched meanwhile */
}

void cr_sync_run(struct cr_core *core)
{
    struct cr_sync *sync = &core->sync;
    if (core->chain.index > sync->index) {
        sync->index = core->chain.index;
        sync->moved_us = core->now_us;
        sync->behind_us = 0;
        cr_sync_requests_on_progress(core);
    }
    if (core->halted || core->chain.closed) {
        sync->active = false;
        sync->wake_us = CR_NEVER;
        return;
    }
    if (!sync->active && !start_sync(core)) return;
    if (sync->rescue && behind_by(core, CR_SYNC_LAG)) sync->rescue = false;
    if (is_over(core)) {
        stop_sync(core, 0);
        cr_status_send_all(core); /* peers that are ahead answer with theirs (protocol 8.1) */
        return;
    }
    if (core->now_us - sync->moved_us >= STUCK_US) {
        CR_COVER(sync_stuck);
        stop_sync(core, STUCK_US);
        return;
    }
    if (!cr_sync_requests_run(core)) {
        stop_sync(core, patience_us(core)); /* what is left is new enough to be fetched */
        return;
    }
    /* The newest commits are decided by vertices that no range contains yet. With ranges alone a
     * node would follow the others at a distance for ever (sim/plans/trailing.plan). */
    sync->far = is_claimed(core, core->sync_requests.next_commit - 1 + CR_SYNC_LAG);
    sync->wake_us = cr_min(cr_sync_requests_wake_us(core), sync->moved_us + STUCK_US);
}

void cr_sync_on_commit(struct cr_core *core, uint64_t index, const struct cr_hash *digest)
{
    const uint32_t none = core->validators_count;
    for (uint32_t p = cr_sync_claims_find_false(core, index, digest); p != none;
         p = cr_sync_claims_find_false(core, index, digest))
        cr_sync_requests_exclude(core, p, index);
}

/* Only vertices above the last leader round can decide what is still open. A lower one that is
 * missing is either below the horizon of the commit that contains its children, and then perhaps no
 * node has it any more, or in the causal history of a commit, which then waits for it
 * (docs/spec/sync.md 8.3). */
void cr_sync_skip_unavailable(struct cr_core *core)
{
    struct cr_sync *sync = &core->sync;
    const uint32_t round = cr_sync_wait_above(core);
    cr_dag_stop_waiting(&core->dag, sync->skipped_round + 1, round);
    sync->skipped_round = round;
}
