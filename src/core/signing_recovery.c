/* SPDX-License-Identifier: Apache-2.0 */
/* signing_recovery.c: which rounds may our key have signed before this start, and is another
 * process signing with it (docs/spec/signing.md 4.8)? Answered before this node signs its first
 * vertex.
 *
 * LOST: a quorum without this node must answer a probe. Our last vertex had a quorum of parents, so
 * one of their authors is correct, remembers its own round, and is among those that answer. Hence
 * we have signed nothing above the highest answer plus one: the bound. Then the others must commit
 * a leader above the bound, which they can do without us; that shows that no earlier run of this
 * node has reached a later epoch. In the end this node probes once more: another process with our
 * key would have signed above the bound by now, and the others would know.
 *
 * KEPT: guard and log look complete, but may be an old copy. So the node does the same, with a
 * quorum that includes itself. Only if the chain stands without it does it trust its guard, and
 * sign the next round. A vertex of ours that is not in the log proves an old copy; then the memory
 * counts as LOST.
 *
 * An earlier run: this node before it was started the last time. */
#include <string.h>

#include "base/cover.h"
#include "core/core_internal.h"

enum {
    ASK_US_MIN = 100 * 1000,
    ASK_US_MAX = 2 * 1000 * 1000,
    STANDS_US = 1000 * 1000,     /* without a commit, and at least four timeouts */
    LISTEN_US = 2 * 1000 * 1000, /* LOST: in which a twin gets back the connections that we took */
    HURRIED_ROUNDS = 8, /* that a peer needs for a commit above its bound, with some slack */
};

void cr_signing_recovery_start(struct cr_core *core, const struct cr_event *start)
{
    struct cr_signing_recovery *recovery = &core->recovery;
    recovery->memory = start->memory;
    recovery->nonce = start->nonce;
    recovery->may_be_copy = start->memory == CR_MEMORY_KEPT;
    recovery->retry_us = core->now_us;
    recovery->start_horizon = core->dag.gc_round;
    if (start->memory != CR_MEMORY_LOST) return;
    CR_COVER(start_without_memory);
    recovery->was_lost = true;
    core->own.inherited = UINT32_MAX; /* an earlier run may have signed any vertex that comes */
}

/* A validator without stake probes as well: it may get stake later. A node that is not in the
 * committee has signed nothing that counts. */
static bool is_probing(const struct cr_core *core)
{
    return core->recovery.memory != CR_MEMORY_SURE && core->self < core->validators_count;
}

/* Whether a leader above everything that an earlier run can have signed is committed. */
static bool is_past_bound(const struct cr_core *core)
{
    return core->recovery.bound == 0 || core->chain.leader_round > core->recovery.bound;
}

static bool awaits_twin_check(const struct cr_core *core)
{
    return core->recovery.bound != 0 && !core->recovery.twin_asked;
}

bool cr_signing_recovery_is_over(const struct cr_core *core)
{
    return core->recovery.memory == CR_MEMORY_SURE && !awaits_twin_check(core);
}

/* If another process signs with our key, it has passed the bound like everyone else. */
static void start_twin_check(struct cr_core *core)
{
    struct cr_signing_recovery *recovery = &core->recovery;
    CR_COVER(bound_passed);
    recovery->twin_asked = true;
    recovery->answered_us = 0;
    recovery->memory = CR_MEMORY_KEPT;
    recovery->nonce = ~recovery->nonce; /* earlier answers say nothing about that */
    memset(recovery->answers, 0, sizeof recovery->answers);
    recovery->attempts = 0;
    recovery->retry_us = core->now_us;
}

/* The round after the highest one here may be signed by now, but no later one. */
static bool is_plausible(const struct cr_core *core, uint32_t peer)
{
    return core->recovery.answers[peer].round <= core->dag.highest + 1;
}

/* An answer counts only while it is plausible here. A faulty peer that names rounds far away has no
 * more effect than a silent one; a correct peer counts as soon as this node has caught up. */
static bool counts(const struct cr_core *core, uint32_t peer)
{
    const struct cr_signing_answer *answer = &core->recovery.answers[peer];
    if (!answer->valid || answer->recovering) return false;
    /* The vertex of ours that it has accepted must arrive here, or fall below the horizon. */
    if (answer->round_of_ours > core->own.proposed && answer->round_of_ours > core->dag.gc_round)
        return false;
    return core->recovery.memory != CR_MEMORY_LOST || is_plausible(core, peer);
}

static struct cr_authors peers_that_count(const struct cr_core *core)
{
    struct cr_authors set = {0};
    for (uint32_t p = 0; p < core->validators_count; p++) {
        if (p != core->self && counts(core, p)) cr_authors_add(&set, p);
    }
    return set;
}

static bool is_enough(const struct cr_core *core, const struct cr_authors *answered)
{
    struct cr_authors set = *answered;
    if (core->recovery.memory == CR_MEMORY_KEPT) cr_authors_add(&set, core->self);
    return cr_core_quorum(core, &set);
}

static uint32_t bound_by(const struct cr_core *core, const struct cr_authors *answered)
{
    uint32_t highest = 0;
    for (uint32_t p = 0; p < core->validators_count; p++) {
        if (cr_authors_has(answered, p))
            highest = cr_max32(highest, core->recovery.answers[p].round);
    }
    return highest + 1;
}

static void set_bound(struct cr_core *core, uint32_t bound)
{
    struct cr_signing_recovery *recovery = &core->recovery;
    struct cr_own *own = &core->own;
    CR_COVER(signing_state_bounded);
    recovery->bound = bound;
    if (recovery->bound > own->proposed) own->proposed = recovery->bound;
    if (recovery->highest_seen > recovery->bound && !core->config.twin_expected) {
        CR_COVER(twin_met_at_start);
        cr_core_twin(core, recovery->highest_seen);
    }
    own->inherited = own->proposed;
}

static void send_probe(struct cr_core *core, uint32_t peer)
{
    struct cr_effect *effect = cr_core_emit(core, CR_EFFECT_SEND_PROBE);
    effect->peer = peer;
    effect->probe = (struct cr_probe){.nonce = core->recovery.nonce,
                                      .epoch = core->committee->epoch,
                                      .round = core->own.proposed};
}

void cr_signing_recovery_on_peer(struct cr_core *core, uint32_t peer)
{
    if (is_probing(core)) send_probe(core, peer);
}

static void send_probes(struct cr_core *core)
{
    struct cr_signing_recovery *recovery = &core->recovery;
    if (core->now_us >= recovery->retry_us) {
        uint64_t wait_us = ASK_US_MIN;
        for (uint32_t i = 0; i < recovery->attempts && wait_us < ASK_US_MAX; i++)
            wait_us *= 2;
        for (uint32_t p = 0; p < core->validators_count; p++) {
            if (p != core->self && core->peers[p].up && !counts(core, p)) send_probe(core, p);
        }
        recovery->attempts++;
        recovery->retry_us = core->now_us + wait_us;
    }
    recovery->wake_us = recovery->retry_us;
}

/* ---- KEPT ---- */

/* Nothing is retired by this bound yet: the chain may need those very rounds. */
static void guess_bound(struct cr_core *core, struct cr_authors answered)
{
    for (uint32_t p = 0; p < core->validators_count; p++) {
        if (!is_plausible(core, p)) cr_authors_remove(&answered, p);
    }
    if (!is_enough(core, &answered)) return;
    core->recovery.guess = cr_max32(bound_by(core, &answered), core->own.proposed);
}

/* When the chain has stood for long enough. Waiting is of no use if all members have answered, and
 * those that have not just started are no quorum. */
static uint64_t needed_us(const struct cr_core *core, const struct cr_authors *answered)
{
    const struct cr_signing_recovery *recovery = &core->recovery;
    struct cr_authors others = core->committee->members;
    cr_authors_remove(&others, core->self);
    const struct cr_authors silent = cr_authors_without(others, answered);
    const struct cr_authors running = cr_authors_without(others, &recovery->starting);
    if (cr_sync_is_behind(core)) return CR_NEVER;
    if (cr_authors_is_empty(&silent) && !cr_core_quorum(core, &running)) return 0;
    return cr_max(recovery->answered_us, core->pacemaker.committed_us) +
           cr_max(STANDS_US, UINT64_C(4) * core->config.round_timeout_us);
}

static void listen_with_kept_guard(struct cr_core *core, const struct cr_authors *answered)
{
    struct cr_signing_recovery *recovery = &core->recovery;
    if (recovery->answered_us == 0) recovery->answered_us = core->now_us + 1;
    if (recovery->guess == 0) guess_bound(core, *answered);
    if (recovery->guess != 0 && core->chain.leader_round > recovery->guess) {
        set_bound(core, recovery->guess);
        start_twin_check(core);
        send_probes(core);
        return;
    }
    const uint64_t at_us = needed_us(core, answered);
    if (core->now_us < at_us) {
        send_probes(core);
        recovery->wake_us = cr_min(recovery->wake_us, at_us);
        return;
    }
    CR_COVER(guard_trusted);
    recovery->trusts_guard = true;
    recovery->memory = CR_MEMORY_SURE;
}

void cr_signing_recovery_run(struct cr_core *core)
{
    struct cr_signing_recovery *recovery = &core->recovery;
    recovery->wake_us = CR_NEVER;
    if (awaits_twin_check(core) && is_past_bound(core)) {
        if (core->now_us >= recovery->listen_until_us)
            start_twin_check(core);
        else
            recovery->wake_us = recovery->listen_until_us;
    }
    if (!is_probing(core) || core->own.twin || core->chain.closed) return;
    const struct cr_authors answered = peers_that_count(core);
    if (!is_enough(core, &answered)) {
        recovery->answered_us = 0;
        send_probes(core);
    } else if (recovery->may_be_copy && !recovery->twin_asked) {
        listen_with_kept_guard(core, &answered);
    } else {
        if (recovery->memory == CR_MEMORY_LOST) set_bound(core, bound_by(core, &answered));
        recovery->listen_until_us = core->now_us + LISTEN_US;
        recovery->memory = CR_MEMORY_SURE;
    }
}

/* The answer covers everything that this node has signed, in earlier runs, too. A vertex that is
 * not sent yet may be left out: no earlier run of the peer can have built on it. */
void cr_signing_recovery_on_probe(struct cr_core *core, const struct cr_event *event)
{
    const uint32_t peer = event->peer;
    CR_ASSERT(peer < core->validators_count && peer != core->self);
    /* The peer needs a commit before it signs, also while there is nothing to order. */
    core->pacemaker.idle_rounds = 0;
    if (core->committee->stake[peer] > 0) core->pacemaker.hurried_rounds = HURRIED_ROUNDS;
    cr_authors_add(&core->recovery.starting, peer);
    const bool lost = core->recovery.memory == CR_MEMORY_LOST;
    const bool same = event->probe.epoch == core->committee->epoch;
    const uint32_t known = core->dag.last_round[peer];
    const uint32_t forgotten = core->recovery.start_horizon;
    const uint32_t theirs = !same ? 0 : known > forgotten ? known : forgotten;
    uint32_t round = core->own.round;
    if (!lost && core->own.inherited > round) round = core->own.inherited;
    struct cr_effect *effect = cr_core_emit(core, CR_EFFECT_SEND_PROBE_REPLY);
    effect->peer = peer;
    effect->probe_reply = (struct cr_probe_reply){
        .nonce = event->probe.nonce,
        .epoch = core->committee->epoch,
        .round = round,
        .round_of_receiver = theirs,
        .recovering = lost || core->own.twin || core->config.observer,
    };
    if (theirs <= event->probe.round || !cr_dag_in_window(&core->dag, theirs)) return;
    const struct cr_dag_vertex *v = cr_dag_slot_first(&core->dag, theirs, peer);
    if (v == NULL || v->state != CR_DAG_ACCEPTED) return;
    CR_COVER(lost_vertex_shown);
    struct cr_effect *send = cr_core_emit(core, CR_EFFECT_SEND);
    send->peer = peer;
    send->body = v->body;
}

void cr_signing_recovery_on_reply(struct cr_core *core, const struct cr_event *event)
{
    const struct cr_probe_reply *reply = &event->probe_reply;
    struct cr_signing_recovery *recovery = &core->recovery;
    CR_ASSERT(event->peer < core->validators_count && event->peer != core->self);
    if (!is_probing(core) || reply->nonce != recovery->nonce) return;
    if (reply->epoch > core->committee->epoch) return; /* this node must get to that epoch first */
    const bool same = reply->epoch == core->committee->epoch;
    if (reply->recovering) CR_COVER(answer_of_one_that_recovers);
    recovery->answers[event->peer] = (struct cr_signing_answer){
        .valid = true,
        .recovering = reply->recovering,
        .round = same ? reply->round : 0, /* it has signed nothing in our epoch yet */
        .round_of_ours = same ? reply->round_of_receiver : 0,
    };
}

bool cr_signing_recovery_explains(struct cr_core *core, uint32_t round)
{
    struct cr_signing_recovery *recovery = &core->recovery;
    if (!recovery->may_be_copy || core->proposed_total > 0) return false;
    CR_COVER(memory_proved_old);
    CR_ASSERT(round > core->own.inherited);
    recovery->memory = CR_MEMORY_LOST;
    recovery->may_be_copy = false;
    recovery->is_copy = recovery->was_lost = true;
    recovery->trusts_guard = recovery->twin_asked = false;
    recovery->bound = 0;
    core->own.inherited = UINT32_MAX;
    return true;
}

/* Its parents include vertices that their authors, more than F stake, had not signed when they
 * answered our probe. */
bool cr_signing_recovery_is_later(const struct cr_core *core, const struct cr_header *header)
{
    struct cr_authors younger = {0};
    if (cr_signing_recovery_is_over(core)) return false;
    for (uint32_t p = 0; p < core->validators_count; p++) {
        const struct cr_signing_answer *answer = &core->recovery.answers[p];
        if (answer->valid && !answer->recovering && answer->round + 1 < header->round &&
            cr_authors_has(&header->parents, p))
            cr_authors_add(&younger, p);
    }
    if (cr_committee_stake_of(core->committee, &younger) <= core->committee->faulty) return false;
    CR_COVER(vertex_signed_after_our_start);
    return true;
}

void cr_signing_recovery_stats(const struct cr_core *core, struct cr_probe_stats *out)
{
    const struct cr_signing_recovery *recovery = &core->recovery;
    struct cr_authors reachable = {0};
    const bool has_answers = recovery->memory == CR_MEMORY_KEPT && recovery->answered_us > 0;
    *out = (struct cr_probe_stats){.memory = recovery->memory,
                                   .open = is_probing(core) && !has_answers,
                                   .lost = recovery->was_lost,
                                   .listening = has_answers || awaits_twin_check(core),
                                   .bound = has_answers ? recovery->guess : recovery->bound,
                                   .trusts_guard = recovery->trusts_guard};
    if (out->open) out->answered = peers_that_count(core);
    /* The core of the next epoch must probe again if this node has signed nothing in this one: the
     * guard may still be an old copy. And if this epoch ends below the bound, an earlier run may
     * have signed in the next one. */
    if (recovery->trusts_guard && core->proposed_total == 0) out->memory = CR_MEMORY_KEPT;
    if (awaits_twin_check(core))
        out->memory = is_past_bound(core) ? CR_MEMORY_KEPT : CR_MEMORY_LOST;
    if (!out->open) return;
    if (recovery->memory != CR_MEMORY_LOST) cr_authors_add(&reachable, core->self);
    for (uint32_t p = 0; p < core->validators_count; p++) {
        if (p != core->self && !recovery->answers[p].recovering) cr_authors_add(&reachable, p);
    }
    out->hopeless = !cr_core_quorum(core, &reachable);
}
