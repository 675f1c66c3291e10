/* SPDX-License-Identifier: Apache-2.0 */
#include "served.h"

#include <inttypes.h>

#include "cluster.h"

enum {
    ANSWERS_MAX = 64, /* that wait; a node has room for more (src/node/peers/log_server.h) */
    ANSWER_US = 100,  /* of processor time, and for each record: */
    RECORD_US = 12,
};

void cr_served_start(struct cr_sim_node *node)
{
    for (uint32_t peer = 0; peer < CR_SIM_NODES_MAX; peer++)
        node->served[peer] = (struct cr_served){.since_us = node->sim->now_us};
}

void cr_served_forget(struct cr_sim_node *node, uint32_t peer)
{
    node->served[peer].connection++;
    node->served[peer].waiting = 0;
}

/* The rates are those of docs/spec/bounds.md, whatever the budget does. */
static void check(const struct cr_sim_node *node, uint32_t peer, enum cr_cost cost, uint64_t last,
                  uint64_t now_us)
{
    static const uint64_t per_s[CR_COSTS] = {
        [CR_COST_REQUESTS] = CR_BUDGET_REQUESTS_PER_S,
        [CR_COST_USELESS] = CR_BUDGET_USELESS_PER_S,
        [CR_COST_BYTES_SENT] = CR_BUDGET_SENT_PER_S,
        [CR_COST_BYTES_READ] = CR_BUDGET_READ_PER_S,
        [CR_COST_BUSY_US] = CR_BUDGET_BUSY_PERCENT * UINT64_C(10000),
    };
    const struct cr_served *served = &node->served[peer];
    const uint64_t ms = (now_us - served->since_us) / 1000 + 1 + CR_BUDGET_BURST_MS;
    if (cr_sim_byz_is_liar(node->sim, node->self)) return;
    if (served->spent[cost] <= per_s[cost] * ms / 1000 + last) return;
    cr_run_fail("GREED: node %" PRIu32 " has spent %" PRIu64 " on requests of node %" PRIu32
                " (cost %d) in %" PRIu64 " ms",
                node->self, served->spent[cost], peer, (int)cost, ms);
}

static void spend(struct cr_sim_node *node, uint32_t peer, enum cr_cost cost, uint64_t amount,
                  uint64_t now_us)
{
    node->served[peer].spent[cost] += amount;
    check(node, peer, cost, amount, now_us);
}

void cr_served_message(struct cr_sim_node *node, uint32_t peer)
{
    spend(node, peer, CR_COST_REQUESTS, 1, node->sim->now_us);
}

void cr_served_sent(struct cr_sim_node *node, uint32_t peer, uint32_t bytes)
{
    spend(node, peer, CR_COST_BYTES_SENT, bytes, node->sim->now_us);
}

bool cr_served_has_room(const struct cr_sim_node *node, uint32_t peer)
{
    return node->served[peer].waiting < ANSWERS_MAX;
}

static void charge(struct cr_sim_node *node, uint32_t peer, enum cr_cost cost, uint64_t amount,
                   uint64_t now_us)
{
    cr_budget_charge(&node->served[peer].log, cost, amount, now_us);
    spend(node, peer, cost, amount, now_us);
}

/* A peer waits for its earlier answers and for its budget, and takes turns with the others. */
void cr_served_answer(struct cr_sim_node *node, uint32_t peer, uint32_t read,
                      struct cr_frame *frame)
{
    struct cr_served *served = &node->served[peer];
    const uint64_t busy_us = ANSWER_US + (uint64_t)read * RECORD_US;
    uint64_t at_us = cr_max(served->free_us, node->sim->now_us);
    at_us = cr_budget_open_us(&served->log, CR_COST_BYTES_READ, at_us);
    at_us = cr_budget_open_us(&served->log, CR_COST_BUSY_US, at_us);
    for (uint32_t other = 0; other < CR_SIM_NODES_MAX; other++) {
        if (other == peer || node->served[other].waiting > 0) at_us += busy_us;
    }
    charge(node, peer, CR_COST_BYTES_READ, frame->bytes_count, at_us);
    charge(node, peer, CR_COST_BUSY_US, busy_us, at_us);
    served->free_us = at_us;
    served->waiting++;
    cr_heap_push(&node->sim->heap, (struct cr_happening){.at_us = at_us,
                                                         .kind = CR_HAPPENING_ANSWER,
                                                         .node = node->place,
                                                         .incarnation = node->incarnation,
                                                         .peer = peer,
                                                         .number = served->connection,
                                                         .item = frame});
}

void cr_served_on_answer(struct cr_sim_node *node, uint32_t peer, uint32_t connection,
                         struct cr_frame *frame)
{
    if (node->served[peer].connection != connection) {
        cr_frame_give(frame);
        return;
    }
    node->served[peer].waiting--;
    const bool vertex = frame->bytes[0] == CR_MESSAGE_VERTEX;
    cr_sim_node_send(node, peer, vertex ? CR_STREAM_FETCH : CR_STREAM_SYNC, frame);
}
