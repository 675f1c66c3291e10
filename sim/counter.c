/* SPDX-License-Identifier: Apache-2.0 */
#include "counter.h"

#include <inttypes.h>

#include "base/cover.h"
#include "cluster.h"
#include "faults/operator.h"
#include "wire/features.h"

enum {
    ACCOUNT = CR_SIM_OPERATOR + 1, /* among the clients */
    FIRST_NUMBER = 200000,         /* above those of the transactions of operator and owners */
    PAUSE_US = 3 * 1000 * 1000,    /* the longest between two attempts of a client */
    TICK_US = 100 * 1000, /* attempts begin at its multiples, so that they meet in one commit */
};

static const uint8_t name[] = {'c', 'o', 'u', 'n', 't', 'e', 'r'};

struct reading {
    uint64_t number, version; /* zeros: there is no record */
};

static struct reading read_counter(const struct cr_sim_executor *executor)
{
    struct cr_record record;
    if (!cr_ledger_find_record(&executor->host.state, name, sizeof name, &record))
        return (struct reading){0};
    CR_ASSERT(record.value_bytes == sizeof(uint64_t));
    return (struct reading){cr_load_le(record.value, sizeof(uint64_t)), record.version};
}

static struct cr_prng chance(const struct cr_sim *sim, uint32_t client)
{
    return cr_prng_stream(sim->seed, CR_PURPOSE_COUNTER, sim->now_us << 8 | client);
}

static void try_later(struct cr_sim *sim, uint32_t client)
{
    struct cr_prng prng = chance(sim, client);
    const uint64_t tick = (sim->now_us + cr_prng_below(&prng, PAUSE_US)) / TICK_US + 1;
    if (tick * TICK_US >= sim->plan.faults_until_us) return;
    cr_heap_push(&sim->heap,
                 (struct cr_happening){.at_us = tick * TICK_US,
                                       .kind = CR_HAPPENING_COUNT,
                                       .node = (uint32_t)cr_prng_below(&prng, sim->nodes_count),
                                       .number = client});
}

void cr_counter_schedule(struct cr_sim *sim)
{
    for (uint32_t client = 0; client < sim->plan.counters; client++)
        try_later(sim, client);
}

static bool can_serve(const struct cr_sim_node *node)
{
    return node->alive && !node->paused && !node->forked &&
           !cr_sim_byz_is_liar(node->sim, node->self) &&
           cr_protocol_reaches(node->view->committee.protocol, CR_PROTOCOL_2);
}

void cr_counter_attempt(struct cr_sim *sim, uint32_t client, uint32_t node)
{
    struct cr_sim_counter *counter = &sim->counter;
    struct cr_client_tx tx = {.submit_us = sim->now_us, .counter_client = client + 1};
    uint8_t value[sizeof(uint64_t)];
    if (counter->sent == CR_SIM_COUNTER_TXS_MAX) return;
    if (!can_serve(&sim->nodes[node])) {
        try_later(sim, client);
        return;
    }
    const struct reading reading = read_counter(&sim->nodes[node].executor);
    const struct cr_op ops[] = {{.type = CR_OP_CHECK,
                                 .key = name,
                                 .key_bytes = sizeof name,
                                 .amount = reading.version,
                                 .flags = {reading.version == 0}},
                                {.type = CR_OP_PUT,
                                 .key = name,
                                 .key_bytes = sizeof name,
                                 .value = value,
                                 .value_bytes = sizeof value}};
    cr_store_le(value, reading.number + 1, sizeof value);
    counter->read[client] = reading.number;
    cr_operator_make_tx(sim, &sim->clients.keys[ACCOUNT], FIRST_NUMBER + counter->sent++, ops,
                        CR_COUNT_OF(ops), &tx);
    cr_sim_clients_send(sim, &tx, node);
}

void cr_counter_on_result(struct cr_sim *sim, uint32_t client,
                          const struct cr_ledger_tx_result *result)
{
    struct cr_sim_counter *counter = &sim->counter;
    if (result->result == CR_RESULT_OK) {
        CR_COVER(counter_increased);
        counter->successes++;
        counter->last_success = result->commit_index;
    } else if (result->result == CR_RESULT_CHECK_FAILED &&
               counter->read[client] != counter->successes) {
        if (counter->last_success == result->commit_index) CR_COVER(counter_contended_in_a_commit);
        counter->refusals++;
    } else {
        cr_run_fail("COUNTER: client %" PRIu32 " has read %" PRIu64 ", and gets %s after %" PRIu32
                    " successes",
                    client, counter->read[client], cr_result_label(result->result),
                    counter->successes);
    }
    try_later(sim, client);
}

void cr_counter_check(const struct cr_sim_executor *executor)
{
    const struct cr_sim_counter *counter = &executor->sim->counter;
    const uint64_t index = cr_ledger_head(executor->ledger)->index;
    if (counter->sent == 0 || index < counter->last_success) return;
    const uint64_t number = read_counter(executor).number;
    if (number == counter->successes) return;
    cr_run_fail("COUNTER: node %" PRIu32 " has %" PRIu64 " after commit %" PRIu64 " and %" PRIu32
                " successes",
                executor->node, number, index, counter->successes);
}
