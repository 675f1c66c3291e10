/* SPDX-License-Identifier: Apache-2.0 */
/* sync_requests.c: requests ranges of old commits and brings them into the DAG (docs/spec/sync.md
 * 8.2).
 *
 * Up to CR_SYNC_LANES consecutive ranges are requested at a time, each from another peer while
 * there are enough. Answers arrive in any order and wait at the host. Their vertices go into the
 * DAG in the order of the chain, each range only when its records follow those before it.
 */
#include "base/cover.h"
#include "core/core_internal.h"

enum {
    PARTS_US = 2 * 1000 * 1000, /* all parts of a commit; doubled until there is a commit */
    CONFLICTS_MAX = 2,
};

static uint32_t lane_of(const struct cr_core *core, const struct cr_sync_request *request)
{
    return (uint32_t)(request - core->sync_requests.items);
}

static void send_request(struct cr_core *core, struct cr_sync_request *request, uint32_t peer)
{
    request->state = CR_SYNC_REQUEST_SENT;
    request->peer = peer;
    request->sent_us = core->now_us;
    request->deadline_us = core->now_us + cr_sync_peers_timeout_us(core, peer);
    struct cr_effect *sync = cr_core_emit(core, CR_EFFECT_SYNC);
    sync->peer = peer;
    sync->range.lane = lane_of(core, request);
    sync->range.from_commit = request->from;
    sync->range.commits = (uint32_t)(request->to - request->from + 1);
    sync->range.skip = request->skip;
    core->syncs_total++;
    CR_COVER(range_sync);
}

static void deliver_range(struct cr_core *core, struct cr_sync_request *request, bool confirmed)
{
    struct cr_effect *give = cr_core_emit(core, CR_EFFECT_GIVE);
    request->state = CR_SYNC_REQUEST_DELIVERING;
    give->range.lane = lane_of(core, request);
    give->range.confirmed = confirmed;
}

/* The ranges that were delivered above our last commit may be wrong: requests everything above it
 * again. Answers that wait at the host stay: their claims are checked when their turn comes. */
static void restart(struct cr_core *core)
{
    core->sync_requests.next_commit = core->chain.index + 1;
    core->sync_requests.conflicts = 0;
    core->sync_requests.adopting = 0;
    core->sync_requests.delivered_us = core->now_us;
    cr_sync_claims_reset(core);
}

void cr_sync_requests_exclude(struct cr_core *core, uint32_t p, uint64_t index)
{
    bool delivered = cr_sync_claims_forget(core, p);
    cr_sync_peers_exclude(core, p);
    for (uint32_t i = 0; i < CR_SYNC_LANES; i++) {
        struct cr_sync_request *request = &core->sync_requests.items[i];
        if (request->peer != p) continue;
        delivered = delivered || request->state == CR_SYNC_REQUEST_DELIVERING;
        request->state = CR_SYNC_REQUEST_FREE;
    }
    if (delivered) restart(core);
    core->sync_forged_total++;
    struct cr_effect *forged = cr_core_emit(core, CR_EFFECT_FORGED);
    forged->peer = p;
    forged->range.from_commit = index;
}

/* ---- requests ---- */

static bool has_better_peer(const struct cr_core *core, const struct cr_sync_request *request)
{
    if (!cr_authors_has(&core->suspected, request->peer)) return false;
    const uint32_t other = cr_sync_peers_fastest(core, request->from);
    return other < core->validators_count && !cr_sync_peers_is_avoided(core, other);
}

/* When a peer does not answer in time, is suspected or has disconnected, another one is asked. The
 * answer that comes first is taken. */
static void reassign_late_requests(struct cr_core *core)
{
    for (uint32_t i = 0; i < CR_SYNC_LANES; i++) {
        struct cr_sync_request *request = &core->sync_requests.items[i];
        if (request->state != CR_SYNC_REQUEST_SENT) continue;
        const bool gone = !core->peers[request->peer].up || has_better_peer(core, request);
        if (!gone && core->now_us < request->deadline_us) continue;
        if (!gone) cr_sync_peers_on_timeout(core, request);
        const uint32_t other = cr_sync_peers_fastest(core, request->from);
        if (other == core->validators_count) {
            request->deadline_us = core->now_us + cr_sync_peers_timeout_us(core, request->peer);
            if (gone) request->state = CR_SYNC_REQUEST_FREE;
            continue;
        }
        CR_COVER(range_handed_over);
        core->sync_handovers_total++;
        request->to = cr_min(request->to, core->peers[other].claimed_index);
        request->skip = 0; /* the other peer divides the commit into other parts */
        request->started_us = core->now_us;
        send_request(core, request, other);
    }
}

/* The first commits that are needed and not requested: from the returned one up to `to`. */
static uint64_t first_gap(const struct cr_sync_requests *requests, uint64_t *to)
{
    uint64_t from = requests->next_commit;
    for (bool moved = true; moved;) {
        moved = false;
        for (uint32_t i = 0; i < CR_SYNC_LANES; i++) {
            const struct cr_sync_request *request = &requests->items[i];
            if (request->state == CR_SYNC_REQUEST_FREE) continue;
            if (request->from > from || request->to < from) continue;
            from = request->to + 1;
            moved = true;
        }
    }
    *to = requests->last_commit;
    for (uint32_t i = 0; i < CR_SYNC_LANES; i++) {
        const struct cr_sync_request *request = &requests->items[i];
        if (request->state != CR_SYNC_REQUEST_FREE && request->from > from && request->from <= *to)
            *to = request->from - 1;
    }
    return from;
}

/* A free request for a range that begins with `from`; NULL: none. The next commit is needed most:
 * the request for the highest commits is given up for it. */
static struct cr_sync_request *find_free(struct cr_sync_requests *requests, uint64_t from)
{
    struct cr_sync_request *last = NULL;
    for (uint32_t i = 0; i < CR_SYNC_LANES; i++) {
        struct cr_sync_request *request = &requests->items[i];
        if (request->state == CR_SYNC_REQUEST_FREE) return request;
        if (request->state == CR_SYNC_REQUEST_DELIVERING) continue;
        if (last == NULL || request->from > last->from) last = request;
    }
    return from == requests->next_commit ? last : NULL;
}

/* The others may have decided their commits by votes in vertices that no commit contains and no
 * node has in memory any more. Every peer is asked for them in turn: to have none is no fault. */
static void request_uncommitted(struct cr_core *core)
{
    struct cr_sync_requests *requests = &core->sync_requests;
    const uint64_t from = core->chain.index + 1;
    if (!requests->needs_uncommitted) return;
    struct cr_sync_request *request = find_free(requests, requests->next_commit);
    if (request == NULL) return;
    const uint32_t peer = cr_sync_peers_next(core, from);
    if (peer == core->validators_count) return;
    CR_COVER(uncommitted_requested);
    requests->needs_uncommitted = false;
    *request = (struct cr_sync_request){
        .from = from, .to = from - 1, .uncommitted = true, .started_us = core->now_us};
    send_request(core, request, peer);
}

static void request_next_ranges(struct cr_core *core)
{
    struct cr_sync_requests *requests = &core->sync_requests;
    for (;;) {
        uint64_t to;
        const uint64_t from = first_gap(requests, &to);
        struct cr_sync_request *request = find_free(requests, from);
        if (request == NULL || from > to) return;
        const uint32_t peer = cr_sync_peers_fastest(core, from);
        if (peer == core->validators_count) return;
        to = cr_sync_peers_range_end(core, peer, from, to);
        if (from <= core->sync_confirm.confirmed) to = cr_min(to, core->sync_confirm.confirmed);
        *request = (struct cr_sync_request){.from = from, .to = to, .started_us = core->now_us};
        send_request(core, request, peer);
    }
}

/* ---- answers ---- */

/* False: the claim contradicts our own commits, and `peer` is excluded. The vertices of the answer
 * are delivered all the same, and nothing else of it is used: their signed headers may prove that
 * more than F contradict us, which halts this node. */
static bool check_claim(struct cr_core *core, struct cr_sync_request *request, uint32_t peer,
                        const struct cr_claim *claim)
{
    uint64_t index;
    if (cr_sync_claims_check(core, peer, claim, &index)) return true;
    cr_sync_requests_exclude(core, peer, index);
    if (core->halted) return false;
    request->peer = peer;
    request->part = false;
    deliver_range(core, request, false);
    return false;
}

static void on_refusal(struct cr_core *core, struct cr_sync_request *request, uint32_t peer)
{
    CR_COVER(range_refused);
    if (peer != request->peer) return; /* another one was asked since */
    /* A peer need not have uncommitted vertices. */
    if (!request->uncommitted) cr_sync_peers_pause(core, peer, CR_SYNC_PAUSE_US);
    request->state = CR_SYNC_REQUEST_FREE;
}

/* The commits of this range belong to the next epoch of the peer. For the next commit of ours that
 * is a refusal. Otherwise it shows where our epoch ends: nothing above is requested. */
static void on_other_epoch(struct cr_core *core, struct cr_sync_request *request, uint32_t peer)
{
    CR_COVER(range_of_another_epoch);
    if (request->from <= core->sync_requests.next_commit) {
        on_refusal(core, request, peer);
        return;
    }
    core->sync_requests.last_commit = request->from - 1;
    request->state = CR_SYNC_REQUEST_FREE;
}

void cr_sync_requests_on_range(struct cr_core *core, const struct cr_event *event)
{
    struct cr_sync_requests *requests = &core->sync_requests;
    const struct cr_claim *claim = event->range.claim;
    const uint32_t peer = event->peer;
    if (event->range.forged) {
        CR_COVER(range_contradicts_itself);
        cr_sync_requests_exclude(core, peer, event->range.from_commit);
        return;
    }
    if (!core->sync.active || event->range.lane >= CR_SYNC_LANES) return;
    struct cr_sync_request *request = &requests->items[event->range.lane];
    if (request->state != CR_SYNC_REQUEST_SENT || event->range.from_commit != request->from ||
        event->range.skip != request->skip)
        return;
    if (claim == NULL) {
        on_refusal(core, request, peer);
        return;
    }
    if (!check_claim(core, request, peer, claim)) return;
    if (claim->count > 0 && claim->epoch != core->committee->epoch) {
        on_other_epoch(core, request, peer);
        return;
    }
    cr_sync_peers_on_answer(core, peer, request, event->range.to_commit);
    request->state = CR_SYNC_REQUEST_ANSWERED;
    request->peer = peer;
    request->part = event->range.to_commit < request->from;
    if (!request->part) request->to = event->range.to_commit;
    request->uncommitted = request->uncommitted && request->part;
    request->vertices = event->range.vertices;
    request->claim = *claim;
    if (claim->closing && !request->part) requests->last_commit = request->to;
    if (request->from > requests->next_commit) CR_COVER(range_out_of_order);
}

/* ---- delivery ---- */

/* Two ranges do not fit together: one of the two peers has lied, and this node cannot know which.
 * Another peer is asked. If its range does not fit either, all that was delivered is in doubt. */
static void on_conflict(struct cr_core *core, struct cr_sync_request *request)
{
    struct cr_sync_requests *requests = &core->sync_requests;
    CR_COVER(range_conflict);
    cr_sync_claims_keep(core, request, false);
    cr_sync_peers_pause(core, request->peer, CR_SYNC_PAUSE_US);
    request->state = CR_SYNC_REQUEST_FREE;
    if (++requests->conflicts < CONFLICTS_MAX) return;
    CR_COVER(range_conflict_with_all);
    cr_sync_claims_pause_senders(core, requests->next_commit - 1, CR_SYNC_PAUSE_US);
    restart(core);
}

static struct cr_sync_request *next_answered(struct cr_sync_requests *requests)
{
    for (uint32_t i = 0; i < CR_SYNC_LANES; i++) {
        struct cr_sync_request *request = &requests->items[i];
        const bool next =
            request->from <= requests->next_commit && request->to >= requests->next_commit;
        if (request->state == CR_SYNC_REQUEST_ANSWERED && (next || request->uncommitted))
            return request;
    }
    return NULL;
}

/* Notes what the records of a range say. Returns whether all its commits are confirmed. */
static bool confirm_range(struct cr_core *core, const struct cr_sync_request *request)
{
    const struct cr_claim *claim = &request->claim;
    cr_sync_confirm_extend(core, request->peer, claim);
    if (claim->count == 0 || !core->bars.are_run) return false;
    const uint64_t last = claim->from + claim->count - 1;
    if (!cr_sync_is_confirmed(core, last, &claim->digests[claim->count - 1])) return false;
    if (claim->from <= cr_max(core->chain.index, core->sync_requests.adopting) + 1)
        core->sync_requests.adopting = last;
    return true;
}

/* Delivers the ranges that follow those delivered before. They may lie beyond the window of the
 * DAG: the host keeps the order, and the commits before them will have made room. */
static void deliver_answers(struct cr_core *core)
{
    struct cr_sync_requests *requests = &core->sync_requests;
    for (struct cr_sync_request *request = next_answered(requests); request != NULL;
         request = next_answered(requests)) {
        /* Again: commits may have been decided here since the answer came. */
        if (!check_claim(core, request, request->peer, &request->claim)) continue;
        if (!cr_sync_claims_follow(core, &request->claim)) {
            on_conflict(core, request);
            continue;
        }
        requests->delivered_us = core->now_us;
        if (request->from > core->chain.index + 1) CR_COVER(range_delivered_ahead);
        cr_sync_claims_keep(core, request, true);
        if (!request->part) requests->next_commit = request->to + 1;
        deliver_range(core, request, confirm_range(core, request));
        if (request->part && !request->uncommitted) return;
    }
}

/* The vertices up to commit `given` have come, and have confirmed commits that are not made here.
 * Copies in them were refused, or wait for lists: so these commits are requested once more. */
static void request_confirmed(struct cr_core *core, uint64_t given)
{
    const uint64_t next = core->chain.index + 1;
    if (cr_authors_is_empty(&core->bars.authors) || core->sync_confirm.confirmed < next) return;
    if (given < next || core->sync_requests.next_commit <= next) return;
    if (core->sync_requests.adopting >= next) return;
    CR_COVER(confirmed_range_requested);
    restart(core);
}

void cr_sync_requests_on_given(struct cr_core *core, const struct cr_event *event)
{
    if (event->range.lane >= CR_SYNC_LANES) return;
    struct cr_sync_request *request = &core->sync_requests.items[event->range.lane];
    if (!core->sync.active || request->state != CR_SYNC_REQUEST_DELIVERING) return;
    if (event->range.forged) {
        CR_COVER(range_badly_signed);
        cr_sync_requests_exclude(core, request->peer, request->from);
        return;
    }
    if (!request->part) request_confirmed(core, request->to);
    if (!request->part || request->from <= core->chain.index || !core->peers[request->peer].up) {
        request->state = CR_SYNC_REQUEST_FREE;
        return;
    }
    if (core->now_us - request->started_us >= core->sync_requests.parts_us) {
        CR_COVER(range_in_too_many_parts);
        cr_sync_peers_pause(core, request->peer, CR_SYNC_PAUSE_US);
        core->sync_requests.parts_us *= 2;
        request->state = CR_SYNC_REQUEST_FREE;
        return;
    }
    CR_COVER(range_in_parts);
    request->skip += request->vertices;
    send_request(core, request, request->peer);
}

/* ---- all requests ---- */

void cr_sync_requests_start(struct cr_core *core)
{
    core->sync_requests.last_commit = UINT64_MAX;
    core->sync_requests.parts_us = PARTS_US;
    restart(core);
}

void cr_sync_requests_on_progress(struct cr_core *core)
{
    core->sync_requests.conflicts = 0;
    core->sync_requests.needs_uncommitted = false;
    core->sync_requests.parts_us = PARTS_US;
}

void cr_sync_requests_cancel(struct cr_core *core)
{
    for (uint32_t i = 0; i < CR_SYNC_LANES; i++)
        core->sync_requests.items[i].state = CR_SYNC_REQUEST_FREE;
}

uint32_t cr_sync_requests_count(const struct cr_core *core)
{
    uint32_t open = 0;
    for (uint32_t i = 0; i < CR_SYNC_LANES; i++)
        open += core->sync_requests.items[i].state != CR_SYNC_REQUEST_FREE;
    return open;
}

/* Whether ranges up to the end of the epoch were delivered: no later commit can decide these. */
static bool has_all_commits(const struct cr_core *core)
{
    return cr_sync_claims_closing(core, core->sync_requests.next_commit - 1);
}

/* Commits that were made here meanwhile are not needed from peers. */
static void cancel_old_requests(struct cr_core *core)
{
    struct cr_sync_requests *requests = &core->sync_requests;
    requests->next_commit = cr_max(requests->next_commit, core->chain.index + 1);
    /* The epoch goes on after the commit that was said to be its last one. */
    if (requests->next_commit > requests->last_commit && !has_all_commits(core))
        requests->last_commit = UINT64_MAX;
    for (uint32_t i = 0; i < CR_SYNC_LANES; i++) {
        struct cr_sync_request *request = &requests->items[i];
        const bool old = request->uncommitted ? request->from <= core->chain.index
                                              : request->to < requests->next_commit;
        if (request->state != CR_SYNC_REQUEST_DELIVERING && old)
            request->state = CR_SYNC_REQUEST_FREE;
    }
}

/* When the delivered ranges count as useless if no commit comes of them. At the end of the epoch
 * that is at once, unless uncommitted vertices are on their way. CR_NEVER: there are none, or one
 * is still being delivered. */
static uint64_t useless_from_us(const struct cr_core *core)
{
    const struct cr_sync_requests *requests = &core->sync_requests;
    if (requests->next_commit <= core->chain.index + 1) return CR_NEVER;
    const bool all = has_all_commits(core);
    for (uint32_t i = 0; i < CR_SYNC_LANES; i++) {
        const struct cr_sync_request *request = &requests->items[i];
        if (request->state == CR_SYNC_REQUEST_DELIVERING) return CR_NEVER;
        if (all && request->uncommitted && request->state != CR_SYNC_REQUEST_FREE) return CR_NEVER;
    }
    if (all) return requests->delivered_us;
    return cr_max(core->sync.moved_us, requests->delivered_us) + CR_SYNC_NO_PROGRESS_US;
}

/* Ranges were delivered and no commit came of them: pauses the peers that sent those for the next
 * commits, or the one that sent the end of the epoch without all uncommitted vertices. */
static void check_progress(struct cr_core *core)
{
    struct cr_sync_requests *requests = &core->sync_requests;
    const uint64_t useless_us = useless_from_us(core);
    const bool has_bars = !cr_authors_is_empty(&core->bars.authors);
    const uint64_t ahead_max = has_bars ? CR_SYNC_CONFIRM_LAG : 2 * CR_SYNC_COMMITS_MAX;
    const bool far = requests->next_commit > core->chain.index + ahead_max;
    if (useless_us == CR_NEVER || (!far && core->now_us < useless_us)) return;
    CR_COVER(range_without_commits);
    if (has_all_commits(core))
        cr_sync_claims_pause_senders(core, requests->next_commit - 1, CR_SYNC_NO_PROGRESS_US);
    else
        cr_sync_claims_pause_useless(core);
    requests->needs_uncommitted = true;
    restart(core);
}

bool cr_sync_requests_run(struct cr_core *core)
{
    struct cr_sync_requests *requests = &core->sync_requests;
    cancel_old_requests(core);
    check_progress(core);
    reassign_late_requests(core);
    deliver_answers(core);
    request_uncommitted(core);
    request_next_ranges(core);
    if (cr_sync_requests_count(core) > 0) return true;
    if (requests->next_commit <= core->chain.index + 1) return true;
    if (cr_sync_peers_any(core, requests->next_commit)) return true;
    requests->needs_uncommitted = true;
    return false;
}

uint64_t cr_sync_requests_wake_us(const struct cr_core *core)
{
    uint64_t wake_us = useless_from_us(core);
    bool unused = false; /* a request for which no peer can be asked now */
    for (uint32_t i = 0; i < CR_SYNC_LANES; i++) {
        const struct cr_sync_request *request = &core->sync_requests.items[i];
        if (request->state == CR_SYNC_REQUEST_FREE) unused = true;
        if (request->state == CR_SYNC_REQUEST_SENT) wake_us = cr_min(wake_us, request->deadline_us);
    }
    return unused ? cr_min(wake_us, cr_sync_peers_wake_us(core)) : wake_us;
}
