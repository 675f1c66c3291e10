/* SPDX-License-Identifier: Apache-2.0 */
/* range_answers.c: checks and keeps answers with old commits, then verifies their vertices in the
 * order in which the core wants the answers. */
#include <string.h>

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
    event.range.forged = !refusal && !cr_range_check(range, host->config.record_bytes_max,
                                                     &ranges->vertex, &ranges->claim);
    struct cr_range_request *request = find_request(ranges, range);
    /* The rest is requested from the sender of a part, who could take it over again and again. */
    if (request && request->peer != peer && range->to_commit < range->from_commit) request = NULL;
    if (!request && !event.range.forged) return;
    if (request) event.range.lane = (uint32_t)(request - ranges->items);
    if (!refusal && !event.range.forged) {
        request->open = false;
        request->peer = peer;
        memcpy(request->frame, range->range, range->range_bytes);
        request->vertices =
            cr_payload_begin(request->frame, range->range_bytes, range->range_count);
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

void cr_ranges_run(struct cr_host *host)
{
    struct cr_range_requests *ranges = &host->ranges;
    for (uint32_t i = 0; i < ranges->queue_count; i++) {
        if (!verify(host, ranges->queue[i])) break;
    }
    while (ranges->queue_count > 0 && host->io.has_room(host->io.context)) {
        const uint32_t lane = ranges->queue[0];
        const struct cr_range_request *request = &ranges->items[lane];
        if (!request->verifying_all || request->verifying > 0) return;
        ranges->queue_count--;
        memmove(ranges->queue, ranges->queue + 1, ranges->queue_count * sizeof ranges->queue[0]);
        struct cr_event event = {.kind = CR_EVENT_GIVEN};
        event.range.lane = lane;
        event.range.forged = request->forged;
        cr_host_step(host, &event);
    }
}
