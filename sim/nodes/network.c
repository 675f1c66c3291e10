/* SPDX-License-Identifier: Apache-2.0 */
#include "network.h"

#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "kernel.h"
#include "net/net.h"
#include "os/machine.h"
#include "wire/state_message.h"

enum { HEARTBEAT_US = 50 * 1000, DELAY_US_MAX = 4000 };

struct frame {
    struct frame *next;
    uint64_t connection, due_us;
    size_t count;
    uint8_t bytes[];
};

struct stream {
    struct frame *first, *last;
    bool is_paused; /* until cr_net_resume */
};

/* Of a frame whose sender waits for it. */
struct acknowledgement {
    struct acknowledgement *next;
    struct cr_net_block *block;
    uint64_t due_us;
};

struct cr_net {
    struct acknowledgement *acknowledgements;
    struct cr_net_config config;
    struct cr_process *process;
    int fd;
    uint64_t ran_us;
    uint64_t known[CR_MACHINES]; /* the connections as the node knows them */
    struct stream incoming[CR_MACHINES][CR_NET_CLASSES];
};

/* The seat of a validator is the number of its machine. */
static struct cr_net *nets[CR_MACHINES];
static uint64_t connections[CR_MACHINES][CR_MACHINES], connections_total; /* numbers; 0: down */
static uint64_t isolated_until_us[CR_MACHINES], delay_us[CR_MACHINES], fetched_bytes[CR_MACHINES];
static enum cr_provider liar_provider;

void cr_network_set_provider(enum cr_provider provider)
{
    liar_provider = provider;
}

void cr_network_isolate(uint32_t machine, uint64_t for_us)
{
    isolated_until_us[machine] = cr_world.now_us + for_us;
}

void cr_network_delay(uint32_t machine, uint64_t by_us)
{
    delay_us[machine] = by_us;
}

uint64_t cr_network_fetched_bytes(uint32_t machine)
{
    return fetched_bytes[machine];
}

/* ---- connections ---- */

static bool accepts(uint32_t self, uint32_t peer)
{
    const struct cr_net *net = nets[self];
    return net && peer < net->config.peers_count && !net->process->is_killed &&
           cr_world.now_us >= isolated_until_us[self] &&
           !cr_blame_is_cut(&net->config.records->items[peer].score, cr_world.now_us);
}

void cr_net_disconnect(struct cr_net *net, uint32_t peer, const char *reason)
{
    (void)reason;
    connections[net->config.self][peer] = connections[peer][net->config.self] = 0;
}

static void update_connection(struct cr_net *net, uint32_t peer)
{
    const struct cr_net_callbacks *callbacks = &net->config.callbacks;
    const uint32_t self = net->config.self;
    if (!accepts(self, peer) || !accepts(peer, self))
        cr_net_disconnect(net, peer, NULL);
    else if (connections[self][peer] == 0)
        connections[self][peer] = connections[peer][self] = ++connections_total;
    if (net->known[peer] == connections[self][peer]) return;
    if (net->known[peer] != 0) {
        net->known[peer] = 0;
        callbacks->on_peer(callbacks->context, peer, false, "lost");
    }
    cr_net_resume(net, peer);
    net->known[peer] = connections[self][peer];
    if (net->known[peer] == 0) return;
    callbacks->on_peer(callbacks->context, peer, true, NULL);
    (void)cr_peers_measured(net->config.records, net->config.self, peer, DELAY_US_MAX);
}

/* ---- frames ---- */

/* Changes every second answer, so that the receiver gets past the first ones. False: it is not
 * sent. */
static bool falsify_answer(enum cr_provider provider, struct frame *frame)
{
    if (provider == CR_PROVIDER_HONEST || frame->bytes[0] != CR_STATE_ANSWER ||
        frame->count == CR_STATE_HEAD_BYTES || cr_draw(2) == 0)
        return true;
    /* Signatures and keys have most of the bytes, so prefer both ends. */
    const size_t body = frame->count - CR_STATE_HEAD_BYTES,
                 distance = cr_draw(cr_min(body, 16u << cr_draw(14)));
    const size_t at = CR_STATE_HEAD_BYTES + (cr_draw(2) == 0 ? distance : body - 1 - distance);
    cr_world.counts.lies++;
    if (provider == CR_PROVIDER_FLIPS) frame->bytes[at] ^= (uint8_t)(1u << cr_draw(8));
    if (provider == CR_PROVIDER_CUTS) frame->count = at;
    if (provider == CR_PROVIDER_REFUSES) frame->count = CR_STATE_HEAD_BYTES;
    return provider != CR_PROVIDER_STALLS;
}

static void expect_acknowledgement(struct cr_net *net, struct cr_net_block *block)
{
    struct acknowledgement *ack = cr_world_take(sizeof *ack);
    const uint64_t path_us = delay_us[net->config.self] + DELAY_US_MAX + CR_MS;
    *ack = (struct acknowledgement){net->acknowledgements, block, cr_world.now_us + 2 * path_us};
    net->acknowledgements = ack;
    block->references++;
    cr_kernel_notify(net->fd, ack->due_us);
}

static void take_acknowledgements(struct cr_net *net, uint64_t now_us)
{
    for (struct acknowledgement **link = &net->acknowledgements, *ack; (ack = *link) != NULL;) {
        if (ack->due_us > now_us) {
            cr_kernel_notify(net->fd, ack->due_us);
            link = &ack->next;
            continue;
        }
        *link = ack->next;
        ack->block->is_on_its_way = false;
        cr_net_block_give(ack->block);
        free(ack);
    }
}

enum cr_err cr_net_send(struct cr_net *net, uint32_t peer, enum cr_net_class class,
                        struct cr_net_block *block)
{
    const uint32_t self = net->config.self;
    if (block->bytes_count > CR_FRAME_BYTES_MAX) return CR_ERR_TOO_BIG;
    if (net->known[peer] == 0) return CR_ERR_UNAVAILABLE;
    if (block->is_on_its_way) expect_acknowledgement(net, block);
    if (net->process->is_killed || net->known[peer] != connections[self][peer]) return CR_OK;
    struct frame *frame = cr_world_take(sizeof *frame + block->bytes_count);
    frame->connection = net->known[peer];
    /* Whole milliseconds, so that a turn of the receiver often takes several frames. */
    frame->due_us =
        ((cr_world.now_us + delay_us[self] + cr_draw(DELAY_US_MAX)) / CR_MS + 1) * CR_MS;
    frame->count = block->bytes_count;
    memcpy(frame->bytes, block->bytes, frame->count);
    if (self == CR_LIAR && !falsify_answer(liar_provider, frame)) {
        free(frame);
        return CR_OK;
    }
    if (class != CR_NET_CONSENSUS) fetched_bytes[peer] += frame->count;
    struct stream *stream = &nets[peer]->incoming[self][class];
    *(stream->first ? &stream->last->next : &stream->first) = frame;
    stream->last = frame;
    cr_kernel_notify(nets[peer]->fd, frame->due_us);
    return CR_OK;
}

static void drop_frame(struct stream *stream)
{
    struct frame *frame = stream->first;
    stream->first = frame->next;
    free(frame);
}

static void deliver_frames(struct cr_net *net, uint32_t peer, enum cr_net_class class)
{
    const struct cr_net_callbacks *callbacks = &net->config.callbacks;
    struct stream *stream = &net->incoming[peer][class];
    while (stream->first && !stream->is_paused) {
        const struct frame *frame = stream->first;
        if (frame->connection == connections[net->config.self][peer]) {
            if (frame->due_us > cr_world.now_us || frame->connection != net->known[peer]) {
                cr_kernel_notify(net->fd, frame->due_us);
                return;
            }
            stream->is_paused =
                !callbacks->on_frame(callbacks->context, peer, class, frame->bytes, frame->count);
        }
        if (!stream->is_paused) drop_frame(stream);
    }
}

void cr_net_resume(struct cr_net *net, uint32_t peer)
{
    for (uint32_t i = 0; i < CR_NET_CLASSES; i++)
        net->incoming[peer][i].is_paused = false;
    cr_kernel_notify(net->fd, cr_world.now_us + 100);
}

void cr_net_run(struct cr_net *net, uint64_t now_us)
{
    uint64_t ignored;
    (void)!read(net->fd, &ignored, sizeof ignored);
    net->ran_us = now_us;
    take_acknowledgements(net, cr_world.now_us);
    for (uint32_t peer = 0; peer < CR_MACHINES; peer++) {
        if (peer == net->config.self) continue;
        update_connection(net, peer);
        if (net->known[peer] != 0) cr_peers_heard(net->config.records, peer, cr_world.now_us);
        for (uint32_t i = 0; i < CR_NET_CLASSES; i++)
            deliver_frames(net, peer, (enum cr_net_class)i);
    }
}

/* ---- the rest of net/net.h ---- */

uint32_t cr_machine_udp_buffer_bytes(void)
{
    return CR_UDP_BUFFER_BYTES;
}

enum cr_err cr_net_open(const struct cr_net_config *config, struct cr_net **out,
                        struct cr_net_failure *failure)
{
    struct cr_net *net = cr_world_take(sizeof *net);
    (void)failure;
    *net = (struct cr_net){.config = *config, .process = cr_threads_process(), .fd = eventfd(0, 0)};
    if (config->self == CR_NET_NOBODY) net->config.self = net->process->machine;
    CR_ASSERT(net->config.self == net->process->machine && !nets[net->config.self]);
    *out = nets[net->config.self] = net;
    return CR_OK;
}

void cr_net_close(struct cr_net *net)
{
    if (!net) return;
    for (uint32_t peer = 0; peer < CR_MACHINES; peer++) {
        cr_net_disconnect(net, peer, NULL);
        for (uint32_t i = 0; i < CR_NET_CLASSES; i++) {
            while (net->incoming[peer][i].first)
                drop_frame(&net->incoming[peer][i]);
        }
    }
    take_acknowledgements(net, UINT64_MAX);
    nets[net->config.self] = NULL;
    close(net->fd);
    free(net);
}

struct cr_net_block *cr_net_offered_block(const struct cr_net *net)
{
    (void)net;
    return NULL;
}

int cr_net_fd(const struct cr_net *net)
{
    return net->fd;
}

uint64_t cr_net_deadline_us(const struct cr_net *net)
{
    return net->ran_us + (cr_world.is_sweep ? 4 * HEARTBEAT_US : HEARTBEAT_US);
}

bool cr_net_wants_write(const struct cr_net *net)
{
    (void)net;
    return false;
}

void cr_net_flush(struct cr_net *net, uint64_t now_us)
{
    (void)net, (void)now_us;
}

void cr_net_extend(struct cr_net *net, uint32_t peers_count, uint32_t self)
{
    CR_ASSERT(peers_count <= CR_MACHINES && (self == net->config.self || self == CR_NET_NOBODY));
    net->config.peers_count = peers_count;
}

enum cr_err cr_net_use_key(struct cr_net *net, const struct cr_secret_key *key,
                           struct cr_net_failure *failure)
{
    (void)net, (void)key, (void)failure;
    return CR_OK;
}

void cr_net_drop_replaced_keys(struct cr_net *net)
{
    (void)net;
}

bool cr_net_is_under_way(const struct cr_net *net, uint32_t peer, const struct cr_net_block *block)
{
    (void)net, (void)peer, (void)block;
    return false;
}

struct cr_traffic cr_net_traffic(const struct cr_net *net, uint32_t peer)
{
    (void)net, (void)peer;
    return (struct cr_traffic){0};
}

void cr_net_peer_stats(const struct cr_net *net, uint32_t peer, struct cr_net_peer_stats *out)
{
    *out = (struct cr_net_peer_stats){.up = net->known[peer] != 0, .rtt_us = DELAY_US_MAX};
    for (uint32_t i = 0; nets[peer] && i < CR_NET_CLASSES; i++) {
        const struct stream *stream = &nets[peer]->incoming[net->config.self][i];
        for (const struct frame *frame = stream->first; frame; frame = frame->next)
            if (frame->connection == net->known[peer]) out->queued_bytes += frame->count;
    }
}

void cr_net_stats(const struct cr_net *net, struct cr_net_stats *out)
{
    (void)net;
    *out = (struct cr_net_stats){0};
}
