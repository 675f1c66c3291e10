/* SPDX-License-Identifier: Apache-2.0 */
/* Floods of copies that were made by hand (docs/spec/copies.md). The last F nodes are liars. The
 * scenario `collusion` searches for others. */
#include "base/testing/unit.h"

#include "faults/attack.h"
#include "testing.h"
#include "wire/bar_message.h"
#include "wire/evidence.h"

#define MS     UINT64_C(1000)
#define SECOND (1000 * MS)

static struct cr_sim *sim;
static struct cr_prng prng;
static uint32_t correct; /* their count */
static bool hides;       /* the processes of the liars reach no correct node */
static bool holds_certificates;
static struct {
    uint64_t epoch;
    uint32_t count;
} list; /* the last one of node 0 */
static uint32_t bars_from_1_to_0;
static uint32_t largest_commit; /* its vertices */

static uint64_t late_us(struct cr_sim *cluster, uint32_t from, uint32_t to, struct cr_frame *frame)
{
    struct cr_bar_message bar;
    (void)cluster;
    if (cr_bar_message_decode(frame->bytes, frame->bytes_count, &bar) && bar.kind == CR_BAR_LIST &&
        bar.sender == 0) {
        list.epoch = bar.epoch;
        list.count = cr_bar_list_count(bar.body);
    }
    bars_from_1_to_0 += from == 1 && to == 0 && frame->bytes[0] == CR_BAR_MESSAGE;
    if (holds_certificates && frame->bytes[0] == CR_MESSAGE_EPOCH_VOTE) return UINT32_MAX;
    return hides && from >= correct && to < correct ? UINT32_MAX : 0;
}

static void on_commit(const struct cr_sim_node *node, const struct cr_effect *effect)
{
    (void)node;
    largest_commit = cr_max32(largest_commit, effect->commit.record.vertices_count);
}

static void begin(uint32_t nodes, uint32_t epoch_rounds)
{
    static const struct cr_sim_hooks hooks = {.late_us = late_us, .on_commit = on_commit};
    struct cr_testing_network network = cr_testing_wan;
    network.wide = false;
    network.delay_us = 1000;
    network.epoch_rounds = epoch_rounds;
    correct = nodes - (nodes - 1) / 3;
    hides = true;
    holds_certificates = false;
    list.epoch = list.count = 0;
    prng = cr_prng_stream(1, CR_PURPOSE_ADVERSARY, 0);
    sim = cr_testing_begin(nodes, 1, &network, &hooks);
    sim->liars = (1u << nodes) - (1u << correct);
}

static int end(void **state)
{
    (void)state;
    cr_testing_end(sim);
    return 0;
}

static void run_for(uint64_t us)
{
    cr_cluster_run_until(sim, sim->now_us + us);
}

static void run_to_round(uint32_t round)
{
    while (sim->nodes[0].stats.clock < round) {
        assert_true(sim->now_us < 60 * SECOND);
        run_for(MS);
    }
}

/* In this network, two seconds have 80 rounds. */
static void expect_commits(void)
{
    uint64_t before[CR_SIM_NODES_MAX] = {0};
    for (uint32_t i = 0; i < correct; i++)
        before[i] = sim->nodes[i].commit_index;
    run_for(2 * SECOND);
    for (uint32_t i = 0; i < correct; i++) {
        if (sim->nodes[i].alive) assert_true(sim->nodes[i].commit_index >= before[i] + 20);
    }
}

static struct cr_attack attack_on(uint32_t victim)
{
    struct cr_attack attack;
    assert_true(cr_attack_begin(&attack, sim, victim, &prng));
    return attack;
}

static void show(struct cr_attack *attack, uint32_t first)
{
    const bool hid = hides;
    hides = false;
    cr_attack_show(attack, first);
    hides = hid;
}

/* Shows a node a chain of the last liar. Each of its vertices builds on a chain of the first. */
static void plant(uint32_t victim, uint32_t chains, uint32_t length)
{
    struct cr_attack attack = attack_on(victim);
    uint32_t tip = CR_MAP_NONE;
    for (uint32_t round = attack.round - chains; round < attack.round; round++) {
        const uint32_t first = sim->adversary.forged_count;
        struct cr_forgery forgery = {.author = sim->nodes_count - 1, .round = round};
        cr_forgery_build_on(&forgery, tip);
        cr_forgery_build_on(&forgery, cr_attack_forge_chain(&attack, correct, round - 1, length));
        tip = cr_attack_forge(&attack, &forgery);
        show(&attack, first);
    }
}

/* Shows a node a new chain of each liar. */
static void show_chains(uint32_t victim, uint32_t length)
{
    struct cr_attack attack = attack_on(victim);
    for (uint32_t liar = correct; liar < sim->nodes_count; liar++) {
        const uint32_t first = sim->adversary.forged_count;
        (void)cr_attack_forge_chain(&attack, liar, attack.round - 1, length);
        show(&attack, first);
    }
}

static void say(uint32_t from, uint32_t to, const struct cr_bar_message *message)
{
    static uint8_t bytes[CR_BAR_BYTES_MAX];
    cr_network_send(sim, from, to, CR_STREAM_CONSENSUS,
                    cr_frame_of_bytes(bytes, cr_bar_message_encode(message, bytes)));
}

static void stop_liars(void)
{
    run_for(100 * MS);
    for (uint32_t liar = correct; liar < sim->nodes_count; liar++)
        cr_testing_stop(sim, liar);
}

/* A binary tree of copies by the first two liars, with a root by `author`. */
/* NOLINTNEXTLINE(misc-no-recursion): `depth` bounds it */
static uint32_t forge_tree(struct cr_attack *attack, uint32_t author, uint32_t round,
                           uint32_t depth)
{
    struct cr_forgery forgery = {.author = author, .round = round};
    for (uint32_t liar = correct; depth > 1 && liar < correct + 2; liar++)
        cr_forgery_build_on(&forgery, forge_tree(attack, liar, round - 1, depth - 1));
    return cr_attack_forge(attack, &forgery);
}

/* Each of seven correct nodes is shown a tree of 2,047 copies, root first. A node has room for
 * 7,680 copies: for its own tree, but not for all. Without bars the chain stalls. */
static void the_others_go_on_after_more_copies_than_fit(void **state)
{
    (void)state;
    begin(10, 0);
    /* This turns off the bound on copies, which would end a run without bars before its stall. */
    sim->plan.expect = CR_EXPECT_NOTICED;
    cr_testing_start_all(sim);
    run_to_round(20);
    for (uint32_t victim = 0; victim < correct; victim++) {
        struct cr_attack attack = attack_on(victim);
        const uint32_t first = sim->adversary.forged_count;
        (void)forge_tree(&attack, sim->nodes_count - 1, attack.round - 1, 11);
        hides = false;
        for (uint32_t i = sim->adversary.forged_count; i > first; i--)
            cr_attack_show_part(&attack, i - 1, i);
        hides = true;
    }
    stop_liars();
    expect_commits();
}

static void others_get_what_one_has_built_on(void **state)
{
    (void)state;
    begin(7, 0);
    cr_testing_start_all(sim);
    run_to_round(100);
    plant(0, 24, 20);
    for (uint32_t i = 0; i < 4 * (correct - 1); i++)
        show_chains(1 + i % (correct - 1), 60);
    stop_liars();
    expect_commits();
    assert_true(sim->copies.most >= 2);
}

static void restarts_keep_the_lists(void **state)
{
    (void)state;
    begin(7, 0);
    cr_testing_start_all(sim);
    run_to_round(100);
    for (uint32_t i = 0; i < correct; i++)
        plant(i, 24, 20);
    for (uint32_t restart = 0; restart < 5; restart++) {
        run_for((1 + 10 * restart) * MS);
        for (uint32_t i = 0; i < sim->nodes_count; i++) {
            if (sim->nodes[i].alive) cr_sim_node_crash(&sim->nodes[i], true);
        }
        for (uint32_t i = 0; i < correct; i++)
            cr_testing_start(sim, i);
    }
    run_for(2 * SECOND);
    expect_commits();
}

/* The last of four has signed one round twice, and is correct otherwise. Another one is down. */
static void a_barred_validator_completes_a_quorum(void **state)
{
    (void)state;
    begin(4, 0);
    hides = false;
    cr_testing_start_all(sim);
    run_to_round(20);
    cr_testing_stop(sim, 1);
    show_chains(0, 1);
    run_for(SECOND);
    assert_true(cr_authors_has(&sim->nodes[2].stats.barred, 3));
    expect_commits();
}

/* A node that is behind may still need what has fallen below the horizon here. */
static void a_list_reaches_below_the_horizon(void **state)
{
    (void)state;
    begin(4, 0);
    hides = false;
    cr_testing_start_all(sim);
    run_to_round(150);
    show_chains(0, 1);
    run_for(100 * MS);
    assert_true(sim->nodes[0].stats.gc_round > 80);
    assert_in_range(list.count, 145, 152);
}

/* Without a certificate, some node may still be in the epoch, and need the lists to close it. */
static void an_epoch_has_lists_until_it_is_certified(void **state)
{
    (void)state;
    static uint8_t proof[CR_EVIDENCE_BYTES_MAX];
    struct cr_bar_message message = {CR_BAR_PROOF, CR_GENESIS_EPOCH, 3, .body = proof};
    begin(4, 40);
    hides = false;
    holds_certificates = true;
    cr_testing_start_all(sim);
    run_to_round(20);
    struct cr_attack attack = attack_on(0);
    for (uint32_t copy = 0; copy < 2; copy++)
        (void)cr_attack_forge_chain(&attack, 3, 10, 1);
    const struct cr_frame *a = sim->adversary.forged[0].frame, *b = sim->adversary.forged[1].frame;
    message.body_bytes = cr_evidence_encode(a->bytes + 1, a->bytes_count - 1, b->bytes + 1,
                                            b->bytes_count - 1, proof);
    run_for(SECOND);
    assert_int_equal(sim->nodes[0].view->epoch.number, CR_GENESIS_EPOCH + 1);
    say(3, 1, &message);
    run_for(100 * MS);
    assert_int_equal(list.epoch, CR_GENESIS_EPOCH);
    assert_in_range(list.count, 40, 43);
    run_for(SECOND);
    assert_true(sim->accusations.executed_total > 0);
}

static void a_liar_causes_no_repeats_among_the_others(void **state)
{
    (void)state;
    begin(4, 0);
    cr_testing_start_all(sim);
    run_to_round(20);
    show_chains(0, 1);
    show_chains(0, 1);
    run_for(SECOND);
    sim->nodes[3].alive = hides = false; /* it stays connected */
    bars_from_1_to_0 = 0;
    for (uint32_t i = 0; i < 8; i++) {
        say(3, 1,
            &(struct cr_bar_message){CR_BAR_PROOF_STUCK, CR_GENESIS_EPOCH, 3, 0,
                                     (const uint8_t *)"", 1});
        run_for(SECOND / 4);
    }
    assert_true(cr_authors_has(&sim->nodes[1].stats.barred, 3));
    assert_int_equal(bars_from_1_to_0, 0);
}

/* As many as ten barred authors cause in a fast network. */
static void votes_without_news_keep_no_correct_peer_out(void **state)
{
    (void)state;
    uint8_t vote[CR_BAR_VOTE_BYTES];
    cr_bar_vote_store(vote, 0, &(struct cr_bar_vote){CR_BAR_ECHO, 3, 1000, {{1}}});
    begin(4, 0);
    cr_testing_start_all(sim);
    run_to_round(5);
    for (uint32_t i = 0; i < 5000; i++) {
        say(1, 0,
            &(struct cr_bar_message){CR_BAR_VOTES, CR_GENESIS_EPOCH, 3, 0, vote, sizeof vote});
        run_for(200);
    }
    assert_int_equal(sim->nodes[0].view->peers.items[1].score.counts[CR_BLAME_REQUESTS], 0);
    expect_commits();
}

/* Each node builds on other copies, so one commit has more vertices than a record in a range. The
 * lists are gone with the epoch. */
static void one_archive_brings_a_new_node_through_a_flood(void **state)
{
    (void)state;
    enum { NEW = 0, ARCHIVE = 1, EPOCH_ROUNDS = 150 };
    begin(10, EPOCH_ROUNDS);
    cr_testing_start_all(sim);
    run_to_round(100);
    for (uint32_t i = 0; i < correct; i++)
        show_chains(i, 60);
    run_for(UINT64_C(2) * EPOCH_ROUNDS * cr_testing_wan.round_delay_us);
    assert_true(sim->copies.most >= correct - 1);
    const uint64_t epoch = sim->nodes[ARCHIVE].view->epoch.number;
    assert_true(epoch >= CR_GENESIS_EPOCH + 2);
    for (uint32_t i = 0; i < sim->nodes_count; i++) {
        if (i != ARCHIVE) cr_testing_stop(sim, i);
    }
    cr_sim_disk_wipe(&sim->nodes[NEW].disk);
    largest_commit = 0;
    cr_testing_start(sim, NEW);
    run_for(10 * SECOND);
    assert_int_equal(sim->nodes[NEW].view->epoch.number, epoch);
    assert_true(largest_commit * CR_REF_BYTES > CR_SIM_RECORD_BYTES_MAX);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(the_others_go_on_after_more_copies_than_fit, end),
        cmocka_unit_test_teardown(others_get_what_one_has_built_on, end),
        cmocka_unit_test_teardown(restarts_keep_the_lists, end),
        cmocka_unit_test_teardown(a_barred_validator_completes_a_quorum, end),
        cmocka_unit_test_teardown(a_list_reaches_below_the_horizon, end),
        cmocka_unit_test_teardown(an_epoch_has_lists_until_it_is_certified, end),
        cmocka_unit_test_teardown(a_liar_causes_no_repeats_among_the_others, end),
        cmocka_unit_test_teardown(votes_without_news_keep_no_correct_peer_out, end),
        cmocka_unit_test_teardown(one_archive_brings_a_new_node_through_a_flood, end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
