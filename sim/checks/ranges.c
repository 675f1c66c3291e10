/* SPDX-License-Identifier: Apache-2.0 */
#include "checks/ranges.h"

#include <inttypes.h>

#include "cluster.h"
#include "core/range.h"
#include "wire/payload.h"

static bool is_exempt(const struct cr_sim_node *node)
{
    return cr_sim_byz_is_liar(node->sim, node->self) || node->pending_crash != CR_CRASH_NONE;
}

void cr_ranges_begin(struct cr_sim_node *node)
{
    for (uint32_t lane = 0; lane < CR_SYNC_LANES; lane++)
        node->ranges.lanes[lane] = (struct cr_sim_range){0};
    node->ranges.refused_lane = CR_SYNC_LANES;
}

void cr_ranges_after_step(struct cr_sim_node *node, const struct cr_effects *effects)
{
    struct cr_sim_ranges *ranges = &node->ranges;
    for (uint32_t i = 0; i < effects->count; i++) {
        const struct cr_effect *effect = &effects->items[i];
        if (effect->kind == CR_EFFECT_GIVE) ranges->lanes[effect->range.lane].wanted = true;
        if (effect->kind != CR_EFFECT_SYNC) continue;
        ranges->lanes[effect->range.lane] =
            (struct cr_sim_range){.from_commit = effect->range.from_commit,
                                  .skip = effect->range.skip,
                                  .uncommitted = effect->range.commits == 0};
        if (ranges->refused_lane == effect->range.lane) ranges->refused_lane = CR_SYNC_LANES;
    }
}

/* ---- answers ---- */

static void check_answer(struct cr_sim_node *node, const struct cr_event *event)
{
    static struct cr_message message;
    const struct cr_sim_range *range = &node->ranges.lanes[event->range.lane];
    node->ranges.told = true;
    node->ranges.told_forged = event->range.forged;
    if (event->range.forged) return;
    CR_ASSERT(cr_message_decode(node->frame->bytes, node->frame->bytes_count, &message) == CR_OK);
    if (range->from_commit == message.from_commit && range->skip == message.skip &&
        range->uncommitted == message.leftovers)
        return;
    cr_run_fail("node %" PRIu32 " takes a range for the answer to another request", node->self);
}

static bool is_verifying(const struct cr_sim_node *node, uint32_t lane)
{
    const struct cr_sim_jobs *jobs = &node->jobs;
    for (uint32_t i = 0; i < jobs->count; i++) {
        const struct cr_sim_job *job = &jobs->items[jobs->first + i];
        if (job->lane == lane && job->request == node->ranges.lanes[lane].request) return true;
    }
    return false;
}

static void check_delivered(struct cr_sim_node *node, const struct cr_event *event)
{
    const uint32_t lane = event->range.lane;
    struct cr_sim_range *range = &node->ranges.lanes[lane];
    if (!range->wanted)
        cr_run_fail("node %" PRIu32 " delivers a range that its core does not want", node->self);
    if (is_verifying(node, lane) || node->ranges.refused_lane == lane)
        cr_run_fail("node %" PRIu32 " has not delivered all vertices of a range", node->self);
    if (event->range.forged != range->forged)
        cr_run_fail("node %" PRIu32 " is wrong about the signatures in a range", node->self);
    range->wanted = false;
}

void cr_ranges_before_step(struct cr_sim_node *node, const struct cr_event *event)
{
    if (is_exempt(node)) return;
    if (event->kind == CR_EVENT_RANGE) check_answer(node, event);
    if (event->kind == CR_EVENT_GIVEN) check_delivered(node, event);
}

void cr_ranges_before_frame(struct cr_sim_node *node, uint32_t peer)
{
    const struct cr_peer_score *score = &node->view->peers.items[peer].score;
    node->ranges.ignores = cr_blame_is_cut(score, cr_sim_node_local_us(node));
    node->ranges.unrequested = score->counts[CR_BLAME_UNASKED];
    node->ranges.requests = score->counts[CR_BLAME_REQUESTS];
    node->ranges.told = node->ranges.told_forged = false;
}

void cr_ranges_after_frame(struct cr_sim_node *node, uint32_t peer, const struct cr_frame *frame)
{
    static struct cr_message message;
    static struct cr_vertex scratch;
    static struct cr_claim claim;
    struct cr_sim_ranges *ranges = &node->ranges;
    const uint64_t *counts = node->view->peers.items[peer].score.counts;
    if (frame->bytes_count == 0 || frame->bytes[0] != CR_MESSAGE_RANGE || is_exempt(node)) return;
    if (ranges->ignores || counts[CR_BLAME_REQUESTS] > ranges->requests) return;
    if (cr_message_decode(frame->bytes, frame->bytes_count, &message) != CR_OK) return;
    if (ranges->owed[peer] == 0) {
        if (ranges->told || counts[CR_BLAME_UNASKED] == ranges->unrequested)
            cr_run_fail("node %" PRIu32 " takes a range that it has not requested", node->self);
        return;
    }
    ranges->owed[peer]--;
    if (message.records_count == 0 && !message.leftovers) return; /* it may have slices */
    const bool forged = !cr_range_is_refusal(&message) &&
                        !cr_range_check(&message, CR_SIM_RECORD_BYTES_MAX, &scratch, &claim);
    if (forged != ranges->told_forged)
        cr_run_fail("node %" PRIu32 " does not report that a range contradicts itself", node->self);
}

/* ---- verification ---- */

void cr_ranges_decode(struct cr_sim_node *node, const struct cr_hash *vertex)
{
    struct cr_sim_ranges *ranges = &node->ranges;
    if (ranges->refused_lane == CR_SYNC_LANES) return;
    if (!is_exempt(node) && !cr_hash_equal(vertex, &ranges->refused))
        cr_run_fail("node %" PRIu32 " loses a vertex that the verifier had no room for",
                    node->self);
    ranges->refused_lane = CR_SYNC_LANES;
}

void cr_ranges_verify(struct cr_sim_node *node, uint32_t lane, uint32_t request, bool room)
{
    struct cr_sim_ranges *ranges = &node->ranges;
    const struct cr_sim_jobs *jobs = &node->jobs;
    uint32_t verifying = 0;
    if (!room) {
        ranges->refused_lane = lane;
        ranges->refused = node->decoded->vertex.digest;
        return;
    }
    ranges->lanes[lane].request = request;
    if (!node->decoded->valid) ranges->lanes[lane].forged = true;
    for (uint32_t i = 0; i < jobs->count; i++)
        verifying += jobs->items[jobs->first + i].lane < CR_SYNC_LANES;
    if (verifying >= CR_HOST_RANGE_JOBS_MAX)
        cr_run_fail("node %" PRIu32 " verifies too many vertices of ranges at a time", node->self);
}

/* ---- the server ---- */

void cr_ranges_serve(struct cr_sim_node *node, const struct cr_message *answer)
{
    static struct cr_vertex vertex;
    const struct cr_sim *sim = node->sim;
    struct cr_commit_place commit;
    struct cr_payload walk =
        cr_payload_begin(answer->range, answer->range_bytes, answer->range_count);
    const uint8_t *bytes;
    uint32_t count;
    if (!answer->leftovers || answer->range_count == 0 || is_exempt(node) || node->forked) return;
    const struct cr_check_commit *before = &sim->check.commits[answer->from_commit - 1];
    const uint32_t horizon = before->closing ? 0 : before->gc_round;
    CR_ASSERT(cr_sim_executor_commit(&node->executor, answer->from_commit, &commit));
    while (cr_payload_next(&walk, &bytes, &count)) {
        CR_ASSERT(cr_vertex_decode(bytes, count, &vertex) == CR_OK);
        const struct cr_sim_disk_record *record = cr_sim_disk_vertex(&node->disk, &vertex.digest);
        const uint64_t position = (uint64_t)(record - node->disk.records) + 1;
        if (vertex.header.round > horizon && position < commit.position.sequence) continue;
        cr_run_fail("node %" PRIu32 " serves an uncommitted vertex that cannot have decided "
                    "commit %" PRIu64,
                    node->self, answer->from_commit);
    }
}
