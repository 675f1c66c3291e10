/* SPDX-License-Identifier: Apache-2.0 */
#include "uplink.h"

#include <string.h>

#include "cluster.h"

enum {
    PACKET_BYTES = 1400,
    QUEUE_BYTES_MAX = 16 * 1024 * 1024,
    SHARES_US = 500 * 1000, /* until the connections get other shares */
};

static void drop_acked(struct cr_uplink_stream *stream, uint64_t now_us)
{
    uint32_t count = 0;
    while (count < stream->count && stream->frames[count].acked_us <= now_us)
        cr_frame_give(stream->frames[count++].frame);
    if (count == 0) return;
    stream->count -= count;
    stream->next -= (uint32_t)cr_min(count, stream->next);
    memmove(stream->frames, stream->frames + count, stream->count * sizeof *stream->frames);
}

static struct cr_uplink_flow *flow_of(struct cr_sim *sim, uint32_t from, uint32_t to)
{
    struct cr_uplink_flow *flow = &sim->network.uplinks[from].flows[to];
    for (uint32_t i = 0; i < CR_STREAMS; i++)
        drop_acked(&flow->streams[i], sim->now_us);
    return flow;
}

static void send_next_at(struct cr_sim *sim, uint32_t from, uint64_t at_us)
{
    sim->network.uplinks[from].is_running = true;
    cr_heap_push(&sim->heap,
                 (struct cr_happening){.at_us = at_us, .kind = CR_HAPPENING_PACKET, .node = from});
}

void cr_uplink_put(struct cr_sim *sim, uint32_t from, uint32_t to, enum cr_stream stream,
                   struct cr_frame *frame)
{
    struct cr_uplink_stream *s = &flow_of(sim, from, to)->streams[stream];
    if (s->left_bytes > QUEUE_BYTES_MAX) {
        sim->network.overflows_total++;
        cr_frame_give(frame);
        return;
    }
    s->frames = cr_run_grow(s->frames, &s->count_max, s->count + 1, sizeof *s->frames);
    s->frames[s->count++] = (struct cr_uplink_frame){frame, frame->bytes_count, UINT64_MAX};
    s->left_bytes += frame->bytes_count;
    if (!sim->network.uplinks[from].is_running) send_next_at(sim, from, sim->now_us);
}

void cr_uplink_forget(struct cr_sim *sim, uint32_t from, uint32_t to)
{
    struct cr_uplink_flow *flow = flow_of(sim, from, to);
    for (uint32_t i = 0; i < CR_STREAMS; i++) {
        drop_acked(&flow->streams[i], UINT64_MAX);
        flow->streams[i].left_bytes = 0;
    }
}

/* CR_STREAMS: nothing is left. */
static uint32_t choose_stream(const struct cr_uplink_flow *flow)
{
    uint32_t first = CR_STREAMS;
    for (uint32_t i = 0; i < CR_STREAMS; i++) {
        if (flow->streams[i].next == flow->streams[i].count) continue;
        if (flow->streams[i].left_bytes <= CR_SMALL_FRAME_BYTES) return i;
        if (first == CR_STREAMS) first = i;
    }
    return first;
}

/* One share is up to twice another. nodes_count: nothing is left. */
static uint32_t choose_peer(struct cr_sim *sim, uint32_t from)
{
    struct cr_uplink *uplink = &sim->network.uplinks[from];
    const uint64_t line = (uint64_t)(from + 1) << 48;
    struct cr_prng shares =
        cr_prng_stream(sim->seed, CR_PURPOSE_LINKS, line | sim->now_us / SHARES_US * 2);
    struct cr_prng turn =
        cr_prng_stream(sim->seed, CR_PURPOSE_LINKS, line | (uplink->packets_total++ * 2 + 1));
    uint32_t chosen = sim->nodes_count;
    uint64_t total = 0;
    for (uint32_t to = 0; to < sim->nodes_count; to++) {
        const uint64_t share = 100 + cr_prng_below(&shares, 101);
        if (choose_stream(&uplink->flows[to]) == CR_STREAMS) continue;
        total += share;
        if (cr_prng_below(&turn, total) < share) chosen = to;
    }
    return chosen;
}

struct cr_uplink_sent cr_uplink_send_packet(struct cr_sim *sim, uint32_t from)
{
    struct cr_uplink *uplink = &sim->network.uplinks[from];
    struct cr_uplink_sent sent = {.to = choose_peer(sim, from)};
    uplink->is_running = false;
    if (sent.to == sim->nodes_count) return sent;
    struct cr_uplink_flow *flow = &uplink->flows[sent.to];
    sent.stream = (enum cr_stream)choose_stream(flow);
    struct cr_uplink_stream *stream = &flow->streams[sent.stream];
    struct cr_uplink_frame *first = &stream->frames[stream->next];
    const uint32_t bytes = (uint32_t)cr_min(first->left_bytes, PACKET_BYTES);
    const uint64_t there_us = sim->now_us + sim->network.links[from][sent.to].delay_us;
    const uint64_t back_us = there_us + sim->network.links[sent.to][from].delay_us;
    first->left_bytes -= bytes;
    stream->left_bytes -= bytes;
    uplink->bytes_total += bytes;
    send_next_at(sim, from, sim->now_us + (uint64_t)bytes * 1000 / uplink->kb_per_s);
    if (first->frame->bytes_count > CR_TRAFFIC_BULK_BYTES) {
        if (flow->large_until_us < sim->now_us) flow->large_from_us = there_us;
        flow->large_until_us = there_us + cr_traffic_pause_us(back_us - sim->now_us);
    }
    if (first->left_bytes > 0) return sent;
    first->acked_us = back_us;
    stream->next++;
    sent.frame = cr_frame_share(first->frame);
    return sent;
}

struct cr_traffic cr_uplink_traffic(struct cr_sim *sim, uint32_t self, uint32_t peer)
{
    const struct cr_uplink_flow *in = &sim->network.uplinks[peer].flows[self];
    const uint64_t kb_per_s = sim->network.uplinks[self].kb_per_s;
    struct cr_traffic traffic = {.is_arriving = in->large_from_us <= sim->now_us &&
                                                sim->now_us < in->large_until_us};
    if (kb_per_s == 0) return traffic;
    const struct cr_uplink_stream *own = &flow_of(sim, self, peer)->streams[CR_STREAM_CONSENSUS];
    traffic.bytes_per_s = 1000 * kb_per_s / (sim->nodes_count - 1);
    traffic.is_narrow = true;
    traffic.unsent_bytes = own->left_bytes;
    return traffic;
}

bool cr_uplink_holds(struct cr_sim *sim, uint32_t from, uint32_t to, const struct cr_frame *frame)
{
    const struct cr_uplink_flow *flow = flow_of(sim, from, to);
    for (const struct cr_uplink_stream *s = flow->streams; s < flow->streams + CR_STREAMS; s++) {
        for (uint32_t i = 0; i < s->count; i++) {
            if (s->frames[i].frame == frame &&
                (i >= s->next || frame->bytes_count > CR_SMALL_FRAME_BYTES))
                return true;
        }
    }
    return false;
}
