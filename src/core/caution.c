/* SPDX-License-Identifier: Apache-2.0 */
/* caution.c: a node sends smaller payloads while those of others disturb the rounds
 * (docs/spec/payloads.md). Uplinks that are full with correct payloads have no room for the ones
 * that an attack makes them pass on. Local code: it only changes the size of our vertices. */
#include "core/core_internal.h"

enum {
    SLOW_ROUND_US = 120 * 1000,
    OVERDUE_US = 200 * 1000,
    CAUTIOUS_ROUNDS = 64,
    CAUTIOUS_BYTES = 64 * 1024, /* in each round, on average */
};

/* An idle network is not slow, so only the time in which a payload has waited counts. */
static uint64_t busy_us_since(const struct cr_core *core, uint64_t since_us)
{
    if (core->payload_pending == 0) return 0;
    return core->now_us - cr_max(since_us, core->caution.busy_us);
}

/* In a network that is only slow, each round brings a commit. */
static bool is_commit_overdue(const struct cr_core *core)
{
    const uint64_t committed_us = core->pacemaker.committed_us;
    return committed_us <= core->own.proposed_us && busy_us_since(core, committed_us) > OVERDUE_US;
}

static bool is_disturbed(struct cr_core *core, uint32_t round)
{
    if (round == 1) return false;
    if (!cr_load_all_have_credit(core)) return true;
    const struct cr_authors heavy = cr_parents_too_heavy(core, round);
    return !cr_authors_is_empty(&heavy);
}

uint32_t cr_caution_on_proposal(struct cr_core *core, uint32_t round)
{
    struct cr_caution *caution = &core->caution;
    const uint32_t full = core->config.payload_bytes_max;
    if (busy_us_since(core, core->own.proposed_us) > SLOW_ROUND_US && is_disturbed(core, round))
        caution->until_round = round + CAUTIOUS_ROUNDS;
    const bool is_overdue = is_commit_overdue(core);
    if (is_overdue && is_disturbed(core, round)) return 0;
    if (round >= caution->until_round && !is_overdue) {
        caution->saved_bytes = 0;
        return full;
    }
    cr_load_reduce_shares(core, CAUTIOUS_BYTES);
    /* What is not used is saved, so that a large transaction gets its turn. */
    caution->saved_bytes = (uint32_t)cr_min(caution->saved_bytes + CAUTIOUS_BYTES, full);
    return caution->saved_bytes;
}

void cr_caution_on_payload(struct cr_core *core, const struct cr_dag_vertex *v)
{
    struct cr_caution *caution = &core->caution;
    if (core->payload_pending == 0) caution->busy_us = core->now_us;
    if (v->author == core->self)
        caution->saved_bytes -= (uint32_t)cr_min(caution->saved_bytes, v->payload_bytes);
}
