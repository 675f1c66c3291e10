/* SPDX-License-Identifier: Apache-2.0 */
/* bar_upkeep.c: tells the core about the bars, writes them, and repeats what peers may have
 * missed. */
#include <string.h>

#include "base/cover.h"
#include "host/host_internal.h"

enum {
    TURN_US = 100 * 1000,
    REPEAT_US = 250 * 1000,   /* between two repeats of one bar */
    PATIENCE_US = 250 * 1000, /* without a commit, before all are asked to repeat; then longer */
    PATIENCE_US_MAX = 2 * 1000 * 1000,
};

static bool is_running(const struct cr_host *host, const struct cr_host_bar *place)
{
    return place->state >= CR_BAR_PROVEN && place->name.epoch == host->view.epoch.number;
}

/* A member with an older program takes no part, so it counts as faulty beside the equivocators.
 * Faulty members alone cannot suspend the bars by posing as older. */
void cr_bars_tell_core(struct cr_host *host)
{
    const struct cr_committee *committee = &host->view.committee;
    struct cr_host_bars *bars = host->bars;
    struct cr_event event = {.kind = CR_EVENT_BARS};
    if (host->io.bar_memory == NULL) return;
    for (uint32_t i = 0; i < bars->end; i++) {
        if (is_running(host, &bars->places[i]))
            cr_authors_add(&event.bars.authors, bars->places[i].name.author);
    }
    const struct cr_authors older = cr_authors_and(host->view.older, &committee->members);
    const struct cr_authors outside = cr_authors_or(older, &event.bars.authors);
    event.bars.in_force = cr_authors_is_empty(&older) ||
                          cr_committee_stake_of(committee, &outside) <= committee->faulty;
    if (bars->told.kind == event.kind && bars->told.bars.in_force == event.bars.in_force &&
        memcmp(&bars->told.bars.authors, &event.bars.authors, sizeof event.bars.authors) == 0)
        return;
    bars->told = event;
    cr_host_step(host, &event);
}

static void follow_core(const struct cr_host *host, struct cr_host_bar *place)
{
    struct cr_core_stats core;
    cr_core_stats(host->view.core, &core);
    cr_bar_list_set_rounds(host, place, core.leader_round, core.gc_round);
}

/* There is only one list, so it waits until it can count. Just after a start, members with older
 * programs have not connected yet. */
static bool may_count(const struct cr_host *host)
{
    const struct cr_committee *committee = &host->view.committee;
    struct cr_authors able = cr_authors_without(host->view.up, &host->view.older);
    if (host->view.self < committee->validators_count) cr_authors_add(&able, host->view.self);
    return host->bars->told.bars.in_force &&
           cr_committee_stake_of(committee, &able) >= committee->quorum;
}

static void make_list(struct cr_host *host, struct cr_host_bar *place)
{
    const bool may_begin = !is_running(host, place) || may_count(host);
    if (place->state == CR_BAR_PROVEN && may_begin) {
        if (is_running(host, place)) follow_core(host, place); /* other bars have made commits */
        cr_bar_list_begin(host, place);
        place->state = CR_BAR_LISTING;
    }
    if (place->state == CR_BAR_LISTING && host->durable_told >= place->stored) {
        cr_bar_list_end(host, place);
        place->state = CR_BAR_ACTIVE;
    }
}

static void tell_listed(struct cr_host *host, struct cr_bar *bar)
{
    struct cr_ref refs[CR_VALIDATORS_MAX];
    while (host->io.has_room(host->io.context)) {
        struct cr_event event = {.kind = CR_EVENT_LISTED, .refs = refs};
        event.refs_count = cr_bar_take_listed(bar, refs, CR_COUNT_OF(refs));
        if (event.refs_count == 0) return;
        cr_host_step(host, &event);
    }
}

/* Whether it is time to ask all peers again, because a message may have been lost. */
static bool is_stuck(struct cr_host_bars *bars, const struct cr_core_stats *core, uint64_t now_us)
{
    if (core->commit_index != bars->progress.index || core->pausing ||
        bars->progress.since_us == 0) {
        bars->progress.index = core->commit_index;
        bars->progress.since_us = now_us;
        bars->progress.patience_us = PATIENCE_US;
    }
    if (now_us - bars->progress.since_us < bars->progress.patience_us) return false;
    bars->progress.since_us = now_us;
    bars->progress.patience_us = cr_min(2 * bars->progress.patience_us, PATIENCE_US_MAX);
    return true;
}

static void repeat(struct cr_host_bar *place, uint64_t now_us)
{
    if (cr_authors_is_empty(&place->due) || now_us < place->repeat_us) return;
    cr_bar_repeat(place->bar, &place->due, place->due_proof);
    place->due = (struct cr_authors){0};
    place->due_proof = CR_BAR_PROOF;
    place->repeat_us = now_us + REPEAT_US;
}

/* All changes share one sync. */
static bool write_changes(struct cr_host *host)
{
    const struct cr_host_io *io = &host->io;
    struct cr_host_bars *bars = host->bars;
    if (bars->is_syncing) return true;
    for (uint32_t i = 0; i < bars->end; i++) {
        struct cr_bar *bar = bars->places[i].bar;
        size_t offset, count;
        if (bar == NULL || !cr_bar_begin_write(bar, &offset, &count)) continue;
        if (!io->write_bar(io->context, i, offset, cr_bar_record(bar)->bytes + offset, count))
            return false;
        bars->is_syncing = true;
    }
    if (bars->is_syncing) io->sync_bars(io->context);
    return true;
}

void cr_host_on_bars_synced(struct cr_host *host)
{
    struct cr_host_bars *bars = host->bars;
    CR_ASSERT(bars->is_syncing);
    bars->is_syncing = false;
    bars->is_pending = true;
    for (uint32_t i = 0; i < bars->end; i++) {
        if (bars->places[i].bar != NULL) cr_bar_end_write(bars->places[i].bar);
    }
}

bool cr_bars_run(struct cr_host *host, uint64_t now_us)
{
    struct cr_host_bars *bars = host->bars;
    struct cr_core_stats core;
    if (bars->end == 0 && !bars->is_pending) return true;
    if (!host->io.has_room(host->io.context)) {
        bars->wake_us = now_us + TURN_US / 100;
        return true;
    }
    bars->is_pending = false;
    if (now_us >= bars->wake_us) {
        bars->wake_us = now_us + TURN_US;
        cr_bars_drop_ended(host);
    }
    cr_core_stats(host->view.core, &core);
    const bool asks = is_stuck(bars, &core, now_us);
    if (asks) bars->told.kind = 0; /* the core looks again at the copies that wait */
    cr_bars_tell_core(host);
    for (struct cr_host_bar *place = bars->places; place < bars->places + bars->end; place++) {
        if (place->bar == NULL) continue;
        if (is_running(host, place)) {
            cr_bar_list_set_rounds(host, place, core.leader_round, core.gc_round);
            tell_listed(host, place->bar);
        }
        make_list(host, place);
        if (asks && is_running(host, place)) {
            CR_COVER(bar_repeated_for_a_stuck_node);
            place->due = host->view.up;
            place->due_proof = CR_BAR_PROOF_STUCK;
        }
        repeat(place, now_us);
    }
    return write_changes(host);
}

uint64_t cr_bars_deadline_us(const struct cr_host *host)
{
    return host->bars->end > 0 ? host->bars->wake_us : UINT64_MAX;
}
