/* SPDX-License-Identifier: Apache-2.0 */
/* emit.c: effects that several files of the core emit, and questions that several files ask. This
 * file calls none of the others, so that they do not have to call each other in a circle. */
#include <string.h>

#include "core/core_internal.h"

enum { AWAKE_DIVISOR = 8 }; /* this share of `replace_ms` without a vertex ends the pauses */

struct cr_effect *cr_core_emit(struct cr_core *core, enum cr_effect_kind kind)
{
    struct cr_effects *effects = core->effects;
    CR_ASSERT(effects->count < effects->count_max);
    struct cr_effect *effect = &effects->items[effects->count++];
    memset(effect, 0, sizeof *effect);
    effect->kind = kind;
    return effect;
}

struct cr_effect *cr_core_drop(struct cr_core *core, uint32_t body, enum cr_verdict verdict)
{
    struct cr_effect *drop = cr_core_emit(core, CR_EFFECT_DROP);
    drop->body = body;
    drop->verdict = verdict;
    core->verdicts[verdict]++;
    return drop;
}

void cr_core_halt(struct cr_core *core, const char *reason)
{
    if (core->halted) return;
    core->halted = true;
    cr_core_emit(core, CR_EFFECT_HALT)->reason = reason;
}

void cr_core_twin(struct cr_core *core, uint32_t round)
{
    core->own.twin = true;
    cr_core_emit(core, CR_EFFECT_TWIN)->round = round;
}

bool cr_core_quorum(const struct cr_core *core, const struct cr_authors *set)
{
    return cr_committee_stake_of(core->committee, set) >= core->committee->quorum;
}

/* A lost connection counts for `replace_ms` at most. By then the commits show whether the member is
 * silent, and one broken link must not keep the network busy for ever. */
static bool is_newly_suspected(const struct cr_core *core, uint32_t p)
{
    if (core->peers[p].up) return cr_authors_has(&core->suspected, p);
    return core->now_us - core->peers[p].down_us < UINT64_C(1000) * core->config.silence.limit_ms;
}

/* Only commits can show that a member is silent, and an idle network makes two in a minute. */
static bool awaits_replacement(const struct cr_core *core)
{
    const struct cr_authors *watched = &core->config.silence.watched;
    for (uint32_t p = cr_authors_next(watched, 0); p < core->validators_count;
         p = cr_authors_next(watched, p + 1))
        if (p != core->self && is_newly_suspected(core, p)) return true;
    return cr_chain_has_silent(&core->chain, AWAKE_DIVISOR);
}

uint64_t cr_core_alarm_index(const struct cr_core *core)
{
    return core->score.counts.silence.alarm_index;
}

/* Nothing to order that we know of, neither at our host nor in the DAG, and nobody to replace. */
bool cr_core_is_idle(const struct cr_core *core)
{
    return core->waiting == 0 && core->payload_pending == 0 && !awaits_replacement(core);
}

bool cr_sync_is_behind(const struct cr_core *core)
{
    return core->sync.active && !core->sync.rescue;
}

/* A peer that is a few commits ahead has forgotten the lowest rounds, and we may need its vertex to
 * make these commits. In sync the same holds for all rounds that no undecided slot can need. */
uint32_t cr_sync_wait_above(const struct cr_core *core)
{
    const uint32_t depth = core->config.gc_depth, leader_round = core->chain.leader_round;
    if (core->sync.active) return leader_round;
    return leader_round + depth / 4 > depth ? leader_round + depth / 4 - depth : 0;
}

struct cr_pending_walk cr_pending_begin(const struct cr_core *core)
{
    return (struct cr_pending_walk){
        .dag = &core->dag, .round = core->dag.highest + 1, .left = core->payload_pending};
}

struct cr_dag_vertex *cr_pending_next(struct cr_pending_walk *walk)
{
    while (walk->left > 0) {
        if (walk->next == 0) {
            walk->next = cr_dag_round(walk->dag, --walk->round)->first;
            continue;
        }
        struct cr_dag_vertex *v = cr_dag_at(walk->dag, walk->next);
        walk->next = v->round_next;
        if (v->state != CR_DAG_ACCEPTED || !v->payload || v->committed) continue;
        walk->left--;
        return v;
    }
    return NULL;
}
