/* SPDX-License-Identifier: Apache-2.0 */
/* Narrow uplinks carry each vertex about once (docs/spec/traffic.md). Set up: validators of the
 * profile `wan`, 40 ms apart, whose clients keep transactions open. */
#include "base/testing/unit.h"

#include "testing.h"

enum { NARROW = 1250, WIDE = 25000 }; /* kB/s */
enum { SECOND_US = 1000 * 1000, WARM_US = 2 * SECOND_US, RUN_US = 6 * SECOND_US };

struct load {
    uint32_t nodes, kb_per_s;
    uint32_t open;    /* transactions */
    uint32_t clients; /* the first so many nodes have them */
    uint32_t stall;   /* of 1,000 frames */
    uint32_t late_us; /* the vertices of the last node take so much longer, but to one peer */
};

struct figures {
    uint64_t percent; /* of the bytes that bring each committed vertex once to each peer */
    uint64_t txs_per_s;
    uint64_t pause_ms; /* the longest between two commits */
};

static struct load load;
static uint64_t needed_bytes, committed_us, pause_us;

static uint64_t delay_vertex(struct cr_sim *sim, uint32_t from, uint32_t to, struct cr_frame *frame)
{
    const struct cr_header *vertex = cr_testing_vertex(sim, frame);
    if (load.late_us == 0 || from != load.nodes - 1 || to == 1 || !vertex) return 0;
    sim->network.uplinks[from].flows[to].large_until_us = UINT64_MAX; /* it trickles */
    return load.late_us;
}

static void count_commit(const struct cr_sim_node *node, const struct cr_effect *effect)
{
    if (node->self != 0) return;
    for (uint32_t i = 0; i < effect->commit.record.vertices_count; i++)
        needed_bytes +=
            (uint64_t)node->bodies[effect->commit.bodies[i]]->vertex_bytes * (load.nodes - 1);
    pause_us = cr_max(pause_us, node->sim->now_us - committed_us);
    committed_us = node->sim->now_us;
}

static uint64_t run_load(struct cr_sim *sim, uint64_t until_us)
{
    uint64_t sent_bytes = 0;
    while (sim->now_us < until_us) {
        while (sim->clients.txs_count - sim->clients.final_count < load.open)
            cr_sim_clients_send_new(sim, sim->clients.txs_count % load.clients);
        cr_cluster_run_until(sim, sim->now_us + 5000);
    }
    for (uint32_t i = 0; i < load.nodes; i++)
        sent_bytes += sim->network.uplinks[i].bytes_total;
    return sent_bytes;
}

static struct figures measure(struct load wanted)
{
    static const struct cr_sim_hooks hooks = {.late_us = delay_vertex, .on_commit = count_commit};
    struct cr_testing_network network = cr_testing_wan;
    network.wide = false;
    network.delay_us = 40000;
    network.jitter_us = 1000;
    network.payload_bytes_max = 512 * 1024;
    network.txs_count = 20000;
    load = wanted;
    committed_us = 0;
    struct cr_sim *sim = cr_testing_begin(load.nodes, 1, &network, &hooks);
    for (uint32_t from = 0; from < load.nodes; from++) {
        sim->network.uplinks[from].kb_per_s = load.kb_per_s;
        for (uint32_t to = 0; to < load.nodes; to++)
            sim->network.links[from][to].stall = load.stall;
    }
    cr_testing_start_all(sim);
    const uint64_t warm_bytes = run_load(sim, WARM_US), warm_txs = sim->clients.final_count;
    needed_bytes = pause_us = 0;
    const uint64_t sent_bytes = run_load(sim, WARM_US + RUN_US) - warm_bytes;
    const struct figures figures = {100 * sent_bytes / cr_max(needed_bytes, 1),
                                    (sim->clients.final_count - warm_txs) * SECOND_US / RUN_US,
                                    cr_max(pause_us, sim->now_us - committed_us) / 1000};
    cr_testing_end(sim);
    print_message(
        "%u nodes, %u with clients: %u %% of the needed bytes, %u transactions/s, pause %u ms\n",
        load.nodes, load.clients, (unsigned)figures.percent, (unsigned)figures.txs_per_s,
        (unsigned)figures.pause_ms);
    return figures;
}

static void all_members_fill_their_uplinks_without_copies(void **state)
{
    (void)state;
    for (uint32_t n = 4; n <= 10; n += 3) {
        const struct figures got =
            measure((struct load){.nodes = n, .kb_per_s = NARROW, .open = 512, .clients = n});
        assert_in_range(got.percent, 90, 115);
        assert_in_range(got.txs_per_s, 250, 560);
        assert_in_range(got.pause_ms, 0, 500);
    }
}

static void one_member_has_all_clients(void **state)
{
    (void)state;
    for (uint32_t n = 4; n <= 10; n += 3) {
        const struct figures got =
            measure((struct load){.nodes = n, .kb_per_s = NARROW, .open = 512, .clients = 1});
        assert_in_range(got.percent, 90, 130);
        assert_in_range(got.txs_per_s * (n - 1), 220, 450);
    }
}

static void frames_stall_as_after_a_loss(void **state)
{
    (void)state;
    const struct figures got = measure(
        (struct load){.nodes = 4, .kb_per_s = NARROW, .open = 512, .clients = 4, .stall = 50});
    assert_in_range(got.percent, 90, 120);
    assert_in_range(got.txs_per_s, 250, 560);
}

static void an_author_that_trickles_stops_nobody(void **state)
{
    (void)state;
    for (uint32_t late_us = 50000; late_us < SECOND_US; late_us *= 3) {
        const struct figures got = measure((struct load){
            .nodes = 4, .kb_per_s = WIDE, .open = 64, .clients = 4, .late_us = late_us});
        assert_true(got.txs_per_s > 250);
        assert_in_range(got.pause_ms, 0, 500);
    }
}

/* The first STATUS of a connection gets vertices in spite of a queue. Returns the copies. */
static uint32_t request_all(struct cr_sim *sim)
{
    struct cr_host *host = sim->nodes[0].host;
    const struct cr_uplink_stream *copies =
        &sim->network.uplinks[0].flows[1].streams[CR_STREAM_FETCH];
    struct cr_frame *status = cr_frame_take(&(struct cr_message){
        .type = CR_MESSAGE_STATUS,
        .status = {.epoch = cr_host_view(host)->committee.epoch, .oldest_commit = 1}});
    cr_host_on_peer(host, 1, true);
    assert_true(cr_host_on_frame(host, 1, status->bytes, status->bytes_count));
    cr_frame_give(status);
    return copies->count - copies->next;
}

/* Two of four nodes stop, so no new vertex is made. */
static void no_copy_queues_behind_another(void **state)
{
    static const struct cr_sim_hooks hooks = {0};
    struct cr_sim *sim = cr_testing_begin(4, 1, &cr_testing_wan, &hooks);
    (void)state;
    sim->network.uplinks[0].kb_per_s = NARROW;
    cr_testing_start_all(sim);
    cr_cluster_run_until(sim, SECOND_US);
    cr_testing_stop(sim, 2);
    cr_testing_stop(sim, 3);
    for (uint32_t turn = 0; turn < 2; turn++) {
        cr_cluster_run_until(sim, sim->now_us + WARM_US);
        const uint32_t copies = request_all(sim);
        assert_true(copies > 0);
        assert_int_equal(request_all(sim), copies);
    }
    cr_testing_end(sim);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(all_members_fill_their_uplinks_without_copies),
        cmocka_unit_test(one_member_has_all_clients),
        cmocka_unit_test(frames_stall_as_after_a_loss),
        cmocka_unit_test(an_author_that_trickles_stops_nobody),
        cmocka_unit_test(no_copy_queues_behind_another),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
