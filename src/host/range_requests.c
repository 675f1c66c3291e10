/* SPDX-License-Identifier: Apache-2.0 */
/* range_requests.c: the requests for old commits, and the order in which the core wants their
 * answers. */
#include "host/host_internal.h"

void cr_ranges_init(struct cr_arena *arena, struct cr_range_requests *ranges)
{
    for (uint32_t lane = 0; lane < CR_SYNC_LANES; lane++) {
        uint8_t *frame = cr_arena_take_raw(arena, 1, CR_FRAME_BYTES_MAX);
        uint8_t *records = cr_arena_take_raw(arena, 1, 4 + CR_LOG_RECORD_BYTES_MAX);
        if (ranges)
            ranges->items[lane] =
                (struct cr_range_request){.frame = frame, .records.bytes = records};
    }
}

/* Resets a lane: its answer and its vertices at the verifier are ignored. */
static void renew(struct cr_range_requests *ranges, uint32_t lane)
{
    struct cr_range_request *request = &ranges->items[lane];
    *request = (struct cr_range_request){
        .number = ++ranges->newest, .frame = request->frame, .records = request->records};
    uint32_t kept = 0;
    for (uint32_t i = 0; i < ranges->queue_count; i++) {
        if (ranges->queue[i] != lane) ranges->queue[kept++] = ranges->queue[i];
    }
    ranges->queue_count = kept;
}

void cr_ranges_void(struct cr_host *host)
{
    for (uint32_t lane = 0; lane < CR_SYNC_LANES; lane++)
        renew(&host->ranges, lane);
    host->ranges.owe_cert = (struct cr_authors){0};
}

void cr_ranges_request(struct cr_host *host, const struct cr_effect *effect)
{
    struct cr_range_request *request = &host->ranges.items[effect->range.lane];
    const struct cr_message message = {.type = CR_MESSAGE_SYNC,
                                       .from_commit = effect->range.from_commit,
                                       .to_commit =
                                           effect->range.from_commit + effect->range.commits - 1,
                                       .skip = effect->range.skip};
    renew(&host->ranges, effect->range.lane);
    request->open = true;
    request->peer = effect->peer;
    request->from_commit = message.from_commit;
    request->skip = message.skip;
    request->uncommitted = effect->range.commits == 0;
    if (!host->io.send(host->io.context, effect->peer, CR_STREAM_SYNC, &message)) return;
    host->ranges.owed[effect->peer]++;
    cr_host_time_request(host, effect->peer, CR_REQUEST_RANGE, cr_host_range_tag(&message));
}

void cr_ranges_take(struct cr_host *host, const struct cr_effect *give)
{
    struct cr_range_requests *ranges = &host->ranges;
    struct cr_range_request *request = &ranges->items[give->range.lane];
    CR_ASSERT(!request->open && ranges->queue_count < CR_SYNC_LANES);
    ranges->queue[ranges->queue_count++] = give->range.lane;
    request->is_confirmed = give->range.confirmed;
    /* Nobody has confirmed the uncommitted vertices at the end of an epoch. */
    if (request->is_confirmed) request->vertices.count_left = request->named;
}

/* Call it before the core gets the vertex. */
bool cr_ranges_on_verified(struct cr_host *host, const struct cr_host_verified *verified)
{
    if (verified->lane == CR_SYNC_LANES) return false;
    struct cr_range_request *request = &host->ranges.items[verified->lane];
    host->ranges.verifying--;
    if (request->number != verified->request) return false;
    request->verifying--;
    if (verified->fault != 0) request->forged = true;
    return request->is_confirmed;
}
