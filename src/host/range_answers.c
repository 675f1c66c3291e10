/* SPDX-License-Identifier: Apache-2.0 */
/* range_answers.c: checks and keeps answers with old commits, then verifies their vertices in the
 * order in which the core wants the answers. */
#include <string.h>

#include "base/cover.h"
#include "host/host_internal.h"

/* Finds the newest request that matches this answer. There can be several, because the core does
 * not say which it has given up. */
static struct cr_range_request *find_request(struct cr_range_requests *ranges,
                                             const struct cr_message *answer)
{
    struct cr_range_request *newest = NULL;
    for (uint32_t lane = 0; lane < CR_SYNC_LANES; lane++) {
        struct cr_range_request *request = &ranges->items[lane];
        if (request->open && request->from_commit == answer->from_commit &&
            request->skip == answer->skip && request->uncommitted == answer->leftovers &&
            (!newest || request->number > newest->number))
            newest = request;
    }
    return newest;
}

/* Checks an answer that is no refusal, and leaves only its vertices and whole records in `range`.
 * `request`: NULL unless its last part came from the same peer. */
static bool is_consistent(struct cr_host *host, struct cr_range_request *request,
                          struct cr_message *range)
{
    struct cr_range_requests *ranges = &host->ranges;
    const uint32_t items = range->range_count;
    if (!cr_ranges_join_slices(request, range)) return false;
    if (items > 0 && range->range_count == 0) { /* slices alone: the vertices follow */
        ranges->claim = (struct cr_claim){.from = range->from_commit};
        range->records_count = 0;
        return range->to_commit < range->from_commit;
    }
    return cr_range_check(range, host->config.record_bytes_max, &ranges->vertex, &ranges->claim);
}

/* Accepts an answer of any peer that owes one, because a peer that was given up may still be the
 * first to answer. The core learns of an answer that contradicts itself even if no request waits
 * for it. */
void cr_ranges_on_answer(struct cr_host *host, uint32_t peer, const struct cr_message *range)
{
    struct cr_range_requests *ranges = &host->ranges;
    struct cr_event event = {.kind = CR_EVENT_RANGE, .peer = peer};
    if (ranges->owed[peer] == 0) {
        cr_host_blame(host, peer, CR_BLAME_UNASKED, 1);
        return;
    }
    ranges->owed[peer]--;
    event.range.from_commit = range->from_commit;
    event.range.to_commit = range->to_commit;
    event.range.skip = range->skip;
    event.range.vertices = range->range_count;
    const bool refusal = cr_range_is_refusal(range);
    cr_peers_ended(&host->view.peers, peer, CR_REQUEST_RANGE, cr_host_range_tag(range),
                   refusal ? CR_REQUEST_REFUSED : CR_REQUEST_ANSWERED, cr_host_now_us(host));
    struct cr_range_request *request = find_request(ranges, range);
    struct cr_message plain = *range;
    event.range.forged =
        !refusal && !is_consistent(host, request && request->peer == peer ? request : NULL, &plain);
    /* The rest is requested from the sender of a part, who could take it over again and again. */
    if (request && request->peer != peer && range->to_commit < range->from_commit) request = NULL;
    if (!request && !event.range.forged) return;
    if (request) event.range.lane = (uint32_t)(request - ranges->items);
    if (!refusal && !event.range.forged) {
        request->open = false;
        request->peer = peer;
        request->is_closing = ranges->claim.closing && range->to_commit >= range->from_commit;
        memcpy(request->frame, plain.range, plain.range_bytes);
        request->vertices = cr_payload_begin(request->frame, plain.range_bytes, plain.range_count);
        cr_ranges_keep_records(request, &plain);
        event.range.claim = &ranges->claim;
    }
    cr_host_step(host, &event);
}

/* Gives the verifier as many vertices of one answer as it takes. Returns whether it has all of
 * them. */
static bool verify(struct cr_host *host, uint32_t lane)
{
    struct cr_range_requests *ranges = &host->ranges;
    struct cr_range_request *request = &ranges->items[lane];
    const uint8_t *bytes;
    uint32_t count;
    while (!request->verifying_all && ranges->verifying < CR_HOST_RANGE_JOBS_MAX) {
        const struct cr_payload before = request->vertices;
        if (!cr_payload_next(&request->vertices, &bytes, &count)) {
            request->verifying_all = true;
            break;
        }
        const enum cr_host_taken taken =
            cr_host_verify_vertex(host, request->peer, bytes, count, lane);
        if (taken == CR_HOST_TAKEN) {
            request->verifying++;
            ranges->verifying++;
        }
        if (taken == CR_HOST_NO_ROOM) {
            request->vertices = before;
            break;
        }
    }
    return request->verifying_all;
}

/* No vertex attests a closing commit. Only the certificate of the next epoch confirms it, if one
 * peer is all that has it. */
static void request_cert(struct cr_host *host, uint32_t peer)
{
    struct cr_core_stats core;
    cr_core_stats(host->view.core, &core);
    if (core.closed || !cr_authors_has(&host->view.up, peer)) return;
    const struct cr_message request = {.type = CR_MESSAGE_EPOCH_CERT,
                                       .epoch_cert.epoch = {.number = core.epoch + 1, .index = 1}};
    if (host->io.send(host->io.context, peer, CR_STREAM_SYNC, &request))
        cr_authors_add(&host->ranges.owe_cert, peer);
}

void cr_ranges_on_cert(struct cr_host *host, uint32_t peer, const struct cr_epoch_cert *cert)
{
    const struct cr_committee *committee = &host->view.committee;
    if (cert->epoch.number != committee->epoch + 1 || !cr_authors_has(&host->ranges.owe_cert, peer))
        return;
    cr_authors_remove(&host->ranges.owe_cert, peer);
    const struct cr_hash origin = cr_epoch_origin(&host->config.genesis->id, &cert->epoch);
    struct cr_event event = {
        .kind = CR_EVENT_CERTIFIED,
        .certified = {.index = cert->epoch.index, .digest = cert->epoch.digest}};
    for (uint32_t i = 0; i < cert->votes_count; i++) {
        const uint8_t *vote = cert->votes + (size_t)i * CR_EPOCH_VOTE_BYTES;
        const uint32_t seat = (uint32_t)cr_load_le(vote, 2);
        if (!cr_authors_has(&committee->members, seat)) return;
        if (!host->io.verify_epoch(host->io.context, cert->epoch.number, seat, &origin, vote + 2)) {
            cr_host_blame(host, peer, CR_BLAME_SIGNATURE, 1);
            return;
        }
        cr_authors_add(&event.certified.signers, seat);
        if (cr_committee_stake_of(committee, &event.certified.signers) <= committee->faulty)
            continue;
        CR_COVER(closing_commit_certified);
        cr_host_step(host, &event);
        return;
    }
}

void cr_ranges_run(struct cr_host *host)
{
    struct cr_range_requests *ranges = &host->ranges;
    for (uint32_t i = 0; i < ranges->queue_count; i++) {
        if (!verify(host, ranges->queue[i])) break;
    }
    while (ranges->queue_count > 0 && host->io.has_room(host->io.context)) {
        const uint32_t lane = ranges->queue[0];
        struct cr_range_request *request = &ranges->items[lane];
        if (!request->verifying_all || request->verifying > 0) return;
        if (cr_ranges_adopt_next(host, request)) continue;
        if (request->is_closing && !request->is_confirmed) request_cert(host, request->peer);
        ranges->queue_count--;
        memmove(ranges->queue, ranges->queue + 1, ranges->queue_count * sizeof ranges->queue[0]);
        struct cr_event event = {.kind = CR_EVENT_GIVEN};
        event.range.lane = lane;
        event.range.forged = request->forged;
        cr_host_step(host, &event);
    }
}
