/* SPDX-License-Identifier: Apache-2.0 */
/* effects.c: passes events to the core and performs its effects. */
#include <string.h>

#include "host/host_internal.h"

static void propose(struct cr_host *host, const struct cr_effect *effect)
{
    const struct cr_host_payload wanted = {
        .arrived_us = cr_freshness_on_propose(&host->freshness, effect, cr_host_now_us(host)),
        .enough_bytes = cr_host_payload_room(host)};
    host->signing = host->view.spoken = true;
    host->io.propose(host->io.context, effect->header, wanted);
}

static void store(struct cr_host *host, const struct cr_effect *effect)
{
    struct cr_host_vertex vertex = {.body = effect->body,
                                    .sequence = effect->store.sequence,
                                    .own = effect->store.own,
                                    .is_draft =
                                        effect->store.own && host->draft.state == CR_DRAFT_STORING,
                                    .lost = effect->store.lost};
    if (vertex.own) {
        vertex.guard = (struct cr_guard_record){.epoch = host->view.epoch.number,
                                                .round = effect->store.round,
                                                .digest = effect->store.digest};
    }
    host->guard_lost = vertex.lost || (host->guard_lost && !vertex.own);
    host->stored = vertex.sequence;
    host->stores_open++;
    host->io.store(host->io.context, &vertex);
}

/* Sends a vertex that a peer has requested or, by its status, is missing. If it is lost on the way,
 * the peer requests it again, also from others. */
static void send_vertex(struct cr_host *host, uint32_t peer, uint32_t body)
{
    const struct cr_host_io *io = &host->io;
    struct cr_budget *budget = &host->view.peers.items[peer].budget;
    const uint64_t now_us = cr_host_now_us(host);
    if (io->is_under_way(io->context, peer, body)) return;
    if (cr_budget_open_us(budget, CR_COST_BYTES_SENT, now_us) == now_us) {
        const uint32_t bytes = io->send_vertex(io->context, peer, body);
        cr_budget_charge(budget, CR_COST_BYTES_SENT, bytes, now_us);
        if (bytes > 0) return;
    }
    /* Answers from the log have a budget of their own, and wait until it allows them. */
    if (!io->send_logged(io->context, peer, body)) cr_host_blame(host, peer, CR_BLAME_REQUESTS, 1);
}

static void request_vertices(struct cr_host *host, const struct cr_effect *effect)
{
    struct cr_message message = {.type = CR_MESSAGE_FETCH};
    /* The last one has the highest round, so the peer is least likely to have forgotten it. */
    const struct cr_ref *timed = NULL;
    CR_ASSERT(effect->refs_count <= CR_FETCH_REFS_MAX);
    for (uint32_t i = 0; i < effect->refs_count; i++) {
        if (cr_bars_forbid(host, &effect->refs[i])) continue;
        message.refs[message.refs_count++] = effect->refs[i];
        if (effect->refs_owed >> i & 1) timed = &effect->refs[i];
    }
    if (message.refs_count == 0) return;
    const bool sent = host->io.send(host->io.context, effect->peer, CR_STREAM_FETCH, &message);
    if (!sent || timed == NULL) return;
    cr_host_time_request(host, effect->peer, CR_REQUEST_FETCH, cr_host_vertex_tag(&timed->digest));
}

void cr_host_note_position(struct cr_host *host, uint32_t round,
                           const struct cr_log_position *position)
{
    const uint32_t slot = round % CR_ROUND_WINDOW;
    host->newest = *position;
    if (host->round_of_first[slot] == round && host->first_of_round[slot].sequence > 0) return;
    if (host->round_of_first[slot] > round) return;
    host->round_of_first[slot] = round;
    host->first_of_round[slot] = *position;
}

/* The position from which the log has all vertices above `gc_round`. */
static struct cr_log_position scan_from(const struct cr_host *host, uint32_t gc_round)
{
    struct cr_log_position scan = host->newest;
    for (uint32_t i = 0; i < CR_ROUND_WINDOW; i++) {
        if (host->round_of_first[i] > gc_round && host->first_of_round[i].sequence > 0 &&
            host->first_of_round[i].sequence < scan.sequence)
            scan = host->first_of_round[i];
    }
    return scan;
}

static uint32_t count_without_last_zeros(const uint8_t *bytes, uint32_t count)
{
    static const uint8_t zeros[32];
    while (count >= sizeof zeros && memcmp(bytes + count - sizeof zeros, zeros, sizeof zeros) == 0)
        count -= (uint32_t)sizeof zeros;
    while (count > 0 && bytes[count - 1] == 0)
        count--;
    return count;
}

static void commit(struct cr_host *host, const struct cr_effect *effect)
{
    const uint8_t *schedule = effect->commit.schedule->bytes;
    struct cr_commit_record record = {.schedule = schedule,
                                      .scan = scan_from(host, effect->commit.record.gc_round)};
    record.schedule_bytes = count_without_last_zeros(schedule, CR_SCHEDULE_STATE_BYTES);
    cr_freshness_on_commit(&host->freshness, &effect->commit.record, host->view.self);
    host->io.commit(host->io.context, effect, &record);
}

static void send_status(struct cr_host *host, const struct cr_effect *effect)
{
    struct cr_message message = {.type = CR_MESSAGE_STATUS, .status = effect->status};
    message.status.oldest_commit = cr_log_reader_floor(&host->io.log).commit + 1;
    (void)!host->io.send(host->io.context, effect->peer, CR_STREAM_CONSENSUS, &message);
}

/* Not on the stream of our vertices, where it would wait behind them. */
static void send_have(struct cr_host *host, const struct cr_effect *effect)
{
    struct cr_message message = {.type = CR_MESSAGE_HAVE, .refs_count = effect->refs_count};
    memcpy(message.refs, effect->refs, effect->refs_count * sizeof *effect->refs);
    (void)!host->io.send(host->io.context, effect->peer, CR_STREAM_FETCH, &message);
}

static void accuse_forger(struct cr_host *host, const struct cr_effect *effect)
{
    cr_host_blame(host, effect->peer, CR_BLAME_FORGED, 1);
    cr_host_tell(host, &(struct cr_host_news){.kind = CR_HOST_FORGED_RANGE,
                                              .seat = effect->peer,
                                              .number = effect->range.from_commit});
}

static void perform(struct cr_host *host, const struct cr_effect *effect)
{
    const struct cr_host_io *io = &host->io;
    switch (effect->kind) {
    case CR_EFFECT_PROPOSE: propose(host, effect); return;
    case CR_EFFECT_STORE: store(host, effect); return;
    case CR_EFFECT_BROADCAST:
        host->view.sent = true;
        io->broadcast(io->context, effect->body);
        cr_bars_on_own_vertex(host, host->view.signed_round);
        return;
    case CR_EFFECT_SEND: send_vertex(host, effect->peer, effect->body); return;
    case CR_EFFECT_SEND_STATUS: send_status(host, effect); return;
    case CR_EFFECT_FETCH: (effect->is_have ? send_have : request_vertices)(host, effect); return;
    case CR_EFFECT_SYNC: cr_ranges_request(host, effect); return;
    case CR_EFFECT_GIVE: cr_ranges_take(host, effect); return;
    case CR_EFFECT_FORGED: accuse_forger(host, effect); return;
    case CR_EFFECT_COMMIT: commit(host, effect); return;
    case CR_EFFECT_DROP:
        if (effect->payload_only)
            io->strip(io->context, effect->body);
        else
            io->release(io->context, effect->body, effect->verdict);
        return;
    case CR_EFFECT_REQUEUE: io->requeue(io->context, effect->body); return;
    case CR_EFFECT_EVIDENCE:
        io->read_conflict(io->context, effect->body, effect->body_other);
        return;
    case CR_EFFECT_HALT:
        host->view.halted = true;
        io->halt(io->context, effect->reason);
        return;
    case CR_EFFECT_TWIN:
        host->view.twin = true;
        io->twin(io->context, effect->round);
        return;
    case CR_EFFECT_SEND_PROBE:
        (void)!io->send(io->context, effect->peer, CR_STREAM_CONSENSUS,
                        &(struct cr_message){.type = CR_MESSAGE_PROBE, .probe = effect->probe});
        return;
    case CR_EFFECT_SEND_PROBE_REPLY:
        (void)!io->send(io->context, effect->peer, CR_STREAM_CONSENSUS,
                        &(struct cr_message){.type = CR_MESSAGE_PROBE_REPLY,
                                             .probe_reply = effect->probe_reply});
        return;
    }
    CR_UNREACHABLE();
}

void cr_host_step(struct cr_host *host, struct cr_event *event)
{
    const struct cr_host_io *io = &host->io;
    CR_ASSERT(!host->stepping);
    host->stepping = true;
    event->now_us = cr_host_now_us(host);
    event->wall_ms = cr_wall_clock_read(&host->wall_clock, event->now_us, io->wall_ms(io->context));
    if (io->before_step) io->before_step(io->context, event);
    cr_core_step(host->view.core, event, &host->effects);
    if (io->after_step) io->after_step(io->context, event, &host->effects);
    for (uint32_t i = 0; i < host->effects.count; i++)
        perform(host, &host->effects.items[i]);
    host->stepping = false;
}

/* ---- results of effects ---- */

void cr_host_on_logged(struct cr_host *host, uint32_t round, const struct cr_log_position *position)
{
    host->stores_open--;
    cr_host_note_position(host, round, position);
}

void cr_host_on_signed(struct cr_host *host, const struct cr_event_vertex *vertex)
{
    struct cr_event event = {.kind = CR_EVENT_SEALED, .vertex = *vertex};
    host->signing = false;
    host->view.signed_round = vertex->header->round;
    cr_host_step(host, &event);
}

/* Tells the core what its next vertex attests. Checkpoint 0 is the genesis, whose state root no
 * vertex attests. */
void cr_host_on_executed(struct cr_host *host)
{
    const struct cr_ledger_head *head = host->io.head(host->io.context);
    struct cr_event event = {.kind = CR_EVENT_EXECUTED};
    if (head->index == 0) return;
    event.executed.index = head->index;
    event.executed.effects_digest = head->effects_digest;
    event.executed.checkpoint_index = head->checkpoint_index;
    if (head->checkpoint_index > 0) event.executed.state_root = head->state_root;
    cr_host_step(host, &event);
}

void cr_host_on_waiting(struct cr_host *host, uint32_t transactions)
{
    struct cr_event event = {.kind = CR_EVENT_WAITING, .waiting = transactions};
    if (transactions == host->waiting_told) return;
    host->waiting_told = transactions;
    cr_host_step(host, &event);
}
