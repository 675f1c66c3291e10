/* SPDX-License-Identifier: Apache-2.0 */
/* waits.c: limits how long late leaders delay our vertices (docs/spec/proposing.md 4.3). A
 * validator that we wait for is charged for the time, and each vertex of ours forgives a part of
 * the charge. So all waits together are a bounded part of our time, whatever validators are late,
 * and when. Local code: it only changes when this node proposes. */
#include "base/cover.h"
#include "core/core_internal.h"

enum { LATE_ROUNDS = 2 }; /* how old the newest vertex of a validator is that is late, but there */

void cr_waits_begin(struct cr_core *core, const struct cr_authors *awaited)
{
    core->waits.awaited = *awaited;
    core->waits.since_us = core->now_us;
}

/* The awaited validators share the charge, so that the sum of all charges is the time lost. */
void cr_waits_end(struct cr_core *core)
{
    struct cr_waits *waits = &core->waits;
    const struct cr_authors awaited = waits->awaited;
    if (cr_authors_is_empty(&awaited)) return;
    uint64_t rest_us = core->now_us - waits->since_us;
    uint32_t count = cr_authors_count(&awaited);
    for (uint32_t a = cr_authors_next(&awaited, 0); a < CR_VALIDATORS_MAX;
         a = cr_authors_next(&awaited, a + 1)) {
        const uint64_t part_us = rest_us / count--;
        waits->owed_us[a] += part_us;
        rest_us -= part_us;
    }
    waits->awaited = (struct cr_authors){0};
}

static uint64_t owed_by(const struct cr_core *core, const struct cr_authors *set)
{
    uint64_t sum_us = 0;
    for (uint32_t a = cr_authors_next(set, 0); a < CR_VALIDATORS_MAX;
         a = cr_authors_next(set, a + 1))
        sum_us += core->waits.owed_us[a];
    return sum_us;
}

/* The validators that owe most: so many that the others owe less than `enough_us`, but not more
 * than F stake. */
static struct cr_authors greatest_debtors(const struct cr_core *core, uint64_t enough_us)
{
    const struct cr_committee *committee = core->committee;
    const uint64_t *owed_us = core->waits.owed_us;
    struct cr_authors rest = core->committee->members, set = {0};
    uint64_t stake = 0, rest_us = owed_by(core, &rest);
    while (rest_us >= enough_us) {
        uint32_t most = CR_VALIDATORS_MAX;
        for (uint32_t a = cr_authors_next(&rest, 0); a < CR_VALIDATORS_MAX;
             a = cr_authors_next(&rest, a + 1)) {
            if (owed_us[a] == 0 || stake + committee->stake[a] > committee->faulty) continue;
            if (most == CR_VALIDATORS_MAX || owed_us[a] > owed_us[most]) most = a;
        }
        if (most == CR_VALIDATORS_MAX) break;
        cr_authors_add(&set, most);
        cr_authors_remove(&rest, most);
        stake += committee->stake[most];
        rest_us -= owed_us[most];
    }
    return set;
}

static void forgive(struct cr_core *core, const struct cr_authors *debtors, uint64_t us)
{
    uint64_t *owed_us = core->waits.owed_us;
    for (uint32_t a = cr_authors_next(debtors, 0); a < CR_VALIDATORS_MAX;
         a = cr_authors_next(debtors, a + 1)) {
        const uint64_t part_us = us < owed_us[a] ? us : owed_us[a];
        owed_us[a] -= part_us;
        us -= part_us;
    }
}

/* Whether we have lately gone on without leaders, and all of them were in time for a quorum. Then
 * they are far from us rather than late, and their fast commits need our vote. */
static bool is_vote_missed(const struct cr_core *core, uint32_t round)
{
    const struct cr_dag *dag = &core->dag;
    bool is_missed = false;
    if (core->committee->row != CR_ROW_FAST) return false;
    for (uint32_t r = round - 2; r > dag->gc_round + 1; r--) {
        const struct cr_dag_vertex *own = cr_dag_slot_first(dag, r, core->self);
        if (own == NULL) continue;
        const struct cr_authors left = cr_authors_without(core->schedule.allowed, &own->parents);
        for (uint32_t a = cr_authors_next(&left, 0); a < CR_VALIDATORS_MAX;
             a = cr_authors_next(&left, a + 1)) {
            const struct cr_dag_vertex *b = cr_dag_slot_first(dag, r - 1, a);
            if (b == NULL || !cr_core_quorum(core, &b->voters)) return false;
            is_missed = true;
        }
    }
    return is_missed;
}

/* Each vertex of ours forgives a third of the time that a round takes without late leaders: once
 * to the validators that were in time for it, and once to those that were late but still send
 * vertices. So a distant leader is waited for again when it gets faster, and a crashed one is
 * not. While nothing is committed the timeout grows, and what is forgiven grows with it. */
void cr_waits_forgive(struct cr_core *core, uint32_t round)
{
    const struct cr_pacemaker *pacemaker = &core->pacemaker;
    const struct cr_authors *in_time = &cr_dag_round(&core->dag, round - 1)->present;
    const uint64_t round_us = pacemaker->quorum_us + core->config.round_delay_us;
    const uint64_t us = round_us / 3 * pacemaker->timeout_us / core->config.round_timeout_us;
    struct cr_authors there = {0};
    for (uint32_t a = 0; a < core->validators_count; a++) {
        if (core->dag.last_round[a] + LATE_ROUNDS >= round) cr_authors_add(&there, a);
    }
    there = cr_authors_without(there, in_time);
    const uint64_t unused_us = us - cr_min(us, owed_by(core, &there));
    if (is_vote_missed(core, round)) forgive(core, in_time, unused_us);
    forgive(core, in_time, us);
    forgive(core, &there, us);
}

/* All validators together may owe two timeouts, so that a short fault of one node does not exclude
 * it. Above that the greatest debtors are given up, until the others owe less than one timeout. */
struct cr_authors cr_waits_given_up(const struct cr_core *core, uint64_t *left_us)
{
    const uint64_t timeout_us = core->pacemaker.timeout_us;
    struct cr_authors set = {0};
    uint64_t limit_us = 2 * timeout_us;
    uint64_t owed_us = owed_by(core, &core->committee->members);
    if (owed_us >= limit_us) {
        CR_COVER(leader_given_up);
        limit_us = timeout_us;
        set = greatest_debtors(core, limit_us);
        owed_us -= owed_by(core, &set);
    }
    *left_us = owed_us < limit_us ? limit_us - owed_us : 0;
    return set;
}
