/* SPDX-License-Identifier: Apache-2.0 */
/* level.c: the causes of a degraded level that lie in the peers and the chain
 * (docs/reference/degraded.md). */
#include "host/host_internal.h"

enum {
    MUTE_ROUNDS = 3,
    NO_COMMITS_US = 10 * 1000 * 1000,
    OWN_PAUSE_US = 5 * 1000 * 1000, /* between two updates: this process stood still */
};

static void sort_members(struct cr_host *host, const struct cr_core_stats *core, uint64_t now_us)
{
    struct cr_host_view *view = &host->view;
    const struct cr_authors *members = &view->committee.members;
    view->unreachable = view->mute = (struct cr_authors){0};
    for (uint32_t a = cr_authors_next(members, 0); a < CR_VALIDATORS_MAX;
         a = cr_authors_next(members, a + 1)) {
        const uint32_t round = core->last_round[a];
        const bool has_stopped =
            round == host->last_level.rounds[a] && round + MUTE_ROUNDS < core->clock;
        host->last_level.rounds[a] = round;
        if (a != view->self && !cr_peer_is_reachable(&view->peers.items[a], now_us))
            cr_authors_add(&view->unreachable, a);
        else if (has_stopped && !core->syncing)
            cr_authors_add(&view->mute, a);
    }
}

/* The next round needs this member, which may have signed it and has lost that vertex. */
static bool blocks_next_round(const struct cr_host *host, const struct cr_core_stats *core)
{
    const struct cr_host_view *view = &host->view;
    return cr_host_is_member(view) && !view->sent &&
           host->config.guard.epoch == view->epoch.number && host->start_round >= core->clock &&
           view->committee.stake[view->self] > view->committee.faulty;
}

static void note_progress(struct cr_host *host, const struct cr_core_stats *core, uint64_t now_us)
{
    const uint64_t executed_index = host->io.head(host->io.context)->index;
    /* One member can show a node without votes a vertex that the others never get. */
    const bool is_quiet = core->pausing || (!cr_host_is_member(&host->view) &&
                                            core->commit_index == core->commit_index_quorum);
    const bool none_is_due =
        is_quiet && executed_index == core->commit_index && !blocks_next_round(host, core);
    const bool stood_still =
        host->last_level.us == 0 || now_us - host->last_level.us > OWN_PAUSE_US;
    if (none_is_due || stood_still || executed_index != host->last_level.executed_index)
        host->view.progress_us = now_us;
    host->last_level.us = now_us;
    host->last_level.executed_index = executed_index;
}

void cr_host_update_level(struct cr_host *host, const struct cr_core_stats *core,
                          enum cr_reading readings[CR_CAUSES])
{
    struct cr_host_view *view = &host->view;
    const uint64_t now_us = cr_host_now_us(host);
    sort_members(host, core, now_us);
    note_progress(host, core, now_us);
    const uint64_t lost_stake = cr_committee_stake_of(&view->committee, &view->unreachable);
    readings[CR_CAUSE_HALTED] = cr_reading_if(view->halted);
    readings[CR_CAUSE_KEY_ELSEWHERE] = cr_reading_if(view->twin);
    readings[CR_CAUSE_NO_QUORUM] = cr_reading_if(lost_stake > view->committee.faulty);
    readings[CR_CAUSE_NO_COMMITS] = cr_reading_if(now_us - view->progress_us > NO_COMMITS_US);
    readings[CR_CAUSE_UNREACHABLE] = cr_reading_if(lost_stake > 0);
    readings[CR_CAUSE_NO_VERTICES] = cr_reading_if(!cr_authors_is_empty(&view->mute));
    readings[CR_CAUSE_CATCHING_UP] = cr_reading_if(core->syncing);
    if (core->lagging) readings[CR_CAUSE_LAGGING] = CR_READING_OVER;
    cr_degraded_update(&view->degraded, readings, now_us);
}
