/* SPDX-License-Identifier: Apache-2.0 */
/* node_bars.c: the callbacks of the host for its bars. */
#include "checks/copies.h"
#include "cluster.h"
#include "faults/fault_coverage.h"

static void *bar_memory(void *context, uint32_t place, size_t bytes)
{
    struct cr_sim_node *node = context;
    struct cr_sim_bar_memory *memory = &node->bar_memory[place];
    if (bytes > memory->bytes)
        *memory = (struct cr_sim_bar_memory){cr_run_take_aligned(bytes), bytes};
    return memory->start;
}

static bool read_bar(void *context, uint32_t place, uint8_t *bytes, size_t count)
{
    struct cr_sim_node *node = context;
    cr_bar_file_sync(&node->disk.bars); /* as the product does when it opens the file */
    cr_bar_file_read(&node->disk.bars, place, bytes, count);
    return true;
}

static bool write_bar(void *context, uint32_t place, size_t offset, const uint8_t *bytes,
                      size_t count)
{
    struct cr_sim_node *node = context;
    if (!cr_sim_node_may_write(node)) return true;
    cr_bar_file_write(&node->disk.bars, place, offset, bytes, count);
    cr_sim_node_count_operation(node);
    return true;
}

static void sync_bars(void *context)
{
    struct cr_sim_node *node = context;
    const uint64_t delay_us = 100 + cr_prng_below(&node->random, 3000) + node->faults.sync_extra_us;
    cr_heap_push(&node->sim->heap, (struct cr_happening){.at_us = node->sim->now_us + delay_us,
                                                         .kind = CR_HAPPENING_BARS_SYNCED,
                                                         .node = node->place,
                                                         .incarnation = node->incarnation});
}

void cr_sim_node_on_bars_synced(struct cr_sim_node *node)
{
    cr_bar_file_sync(&node->disk.bars);
    cr_sim_node_count_operation(node);
    cr_host_on_bars_synced(node->host);
}

static bool verify_head(void *context, const struct cr_vertex *head)
{
    (void)context;
    return cr_stub_vertex_is_signed(head);
}

static bool runs_without_bars(const struct cr_sim *sim, uint32_t node)
{
    for (uint32_t i = 0; i < sim->plan.entries_count; i++) {
        const struct cr_plan_entry *entry = &sim->plan.entries[i];
        if (entry->fault == CR_FAULT_NO_BARS && entry->node == node && sim->now_us < entry->to_us)
            return true;
    }
    return false;
}

static void send_bar(void *context, uint32_t peer, const uint8_t *frame, size_t count)
{
    struct cr_sim_node *node = context;
    if (node->pending_crash != CR_CRASH_NONE) return;
    cr_check_peer(node, peer);
    cr_copies_check_frame(node, peer, frame, count);
    cr_sim_node_send(node, peer, CR_STREAM_FETCH, cr_frame_of_bytes(frame, count));
}

void cr_sim_node_add_bars(struct cr_sim_node *node, struct cr_host_io *io)
{
    node->has_no_bars = runs_without_bars(node->sim, node->self);
    if (node->has_no_bars) {
        cr_act(CR_FAULT_NO_BARS, 0);
        return;
    }
    io->bar_memory = bar_memory;
    io->read_bar = read_bar;
    io->write_bar = write_bar;
    io->sync_bars = sync_bars;
    io->verify_head = verify_head;
    io->send_bar = send_bar;
}
