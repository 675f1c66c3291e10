/* SPDX-License-Identifier: Apache-2.0 */
#include "host/freshness.h"

/* By the timestamps of the parents. That needs clocks that agree. */
static uint64_t limit_by_parents(const struct cr_effect *propose, uint64_t now_us)
{
    const uint64_t wall_ms = propose->header->timestamp_ms;
    const uint64_t age_ms = wall_ms - cr_min(propose->parents_ms, wall_ms);
    if (age_ms <= CR_FRESH_MS) return UINT64_MAX;
    return age_ms - CR_FRESH_MS < now_us / 1000 ? now_us - (age_ms - CR_FRESH_MS) * 1000 : 0;
}

/* By our own committed vertices. That takes longer, and works with any clocks. */
static uint64_t limit_by_commits(const struct cr_freshness *f)
{
    return f->passed_us > 0 ? f->passed_us + UINT64_C(1000) * CR_FRESH_MS : 0;
}

uint64_t cr_freshness_on_propose(struct cr_freshness *f, const struct cr_effect *propose,
                                 uint64_t now_us)
{
    f->proposed_us[propose->header->round % CR_ROUND_WINDOW] = now_us;
    return cr_max(limit_by_parents(propose, now_us), limit_by_commits(f));
}

/* A vertex of an earlier process finds an older time or none, which is safe. */
void cr_freshness_on_commit(struct cr_freshness *f, const struct cr_commit *commit, uint32_t self)
{
    uint64_t *committed_us = &f->committed_us[commit->index % CR_FRESH_COMMITS];
    f->passed_us = cr_max(f->passed_us, *committed_us);
    for (uint32_t i = 0; i < commit->vertices_count; i++) {
        const struct cr_ref *vertex = &commit->vertices[i];
        if (vertex->author != self) continue;
        *committed_us = cr_max(*committed_us, f->proposed_us[vertex->round % CR_ROUND_WINDOW]);
    }
}
