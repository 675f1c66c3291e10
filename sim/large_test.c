/* SPDX-License-Identifier: Apache-2.0 */
/* Attacks with large vertices that bench/payload_search has found, and the price of the rules
 * against them (docs/spec/payloads.md). All times are virtual. */
#include "base/testing/unit.h"

#include "testing.h"
#include "trial.h"

enum { FULL = CR_TRIAL_PAYLOAD_BYTES, SECOND_MS = 1000 };

static struct cr_trial usual(uint32_t nodes)
{
    return (struct cr_trial){.nodes = nodes,
                             .megabits = 100,
                             .delay_ms = 20,
                             .clients = nodes - (nodes - 1) / 3,
                             .per_s = 20,
                             .ms = 3 * SECOND_MS};
}

static void assert_harmless(struct cr_trial trial, struct cr_large_attack attack)
{
    trial.attack = attack;
    const struct cr_trial_result result = cr_trial_run(&trial);
    const uint32_t most_ms = trial.nodes <= 7 ? SECOND_MS : 2 * SECOND_MS;
    print_message("%u nodes: pause %u ms, longest wait %u ms\n", trial.nodes, result.pause_ms,
                  result.longest_ms);
    assert_in_range(result.pause_ms, 0, most_ms);
    assert_in_range(result.longest_ms, 0, most_ms);
}

static void a_burst_for_one_node_stops_nobody(void **state)
{
    (void)state;
    const struct cr_large_attack burst = {FULL, .victims = 1, .burst_rounds = 56,
                                          .is_chained = true, .assured = 1};
    for (uint32_t nodes = 4; nodes <= 13; nodes = 2 * nodes - 1) {
        struct cr_trial trial = usual(nodes);
        trial.ms = 100;
        assert_harmless(trial, burst);
    }
}

static void a_stream_for_one_node_does_not_silence_it(void **state)
{
    (void)state;
    assert_harmless(usual(7), (struct cr_large_attack){FULL / 2, .victims = 1, .burst_rounds = 1,
                                                       .is_chained = true});
}

static void changing_victims_soon_exhaust_the_credit(void **state)
{
    (void)state;
    assert_harmless(usual(7), (struct cr_large_attack){FULL, .victims = 1, .burst_rounds = 1,
                                                       .moving_rounds = 1, .assured = 5});
}

static void a_chain_of_small_payloads_exhausts_the_credit(void **state)
{
    (void)state;
    struct cr_trial trial = usual(7);
    trial.ms = 4 * SECOND_MS;
    trial.serves = true;
    assert_harmless(trial, (struct cr_large_attack){16 * 1024, .victims = 1, .burst_rounds = 51,
                                                    .moving_rounds = 43, .assured = 5,
                                                    .is_apart = true, .is_chained = true});
}

/* The liars are a quorum with their victims, and then fall silent. */
static void a_quorum_does_not_outrun_the_others(void **state)
{
    (void)state;
    for (uint32_t nodes = 4; nodes <= 13; nodes = 2 * nodes - 1) {
        assert_harmless(usual(nodes), (struct cr_large_attack){
                                          FULL, .victims = (nodes - 1) / 3 + 1, .burst_rounds = 1,
                                          .is_chained = true, .assured = nodes - (nodes - 1) / 3});
    }
}

/* Without a limit on their bytes, small payloads keep the other nodes behind for as long as the
 * attack lasts. */
static void small_payloads_do_not_outrun_the_others(void **state)
{
    (void)state;
    assert_harmless(usual(13), (struct cr_large_attack){32 * 1024, .victims = 5, .burst_rounds = 1,
                                                        .assured = 9, .is_chained = true});
}

/* All nodes get the vertices, but only one hears that the liars hold them. If it built on them all,
 * the others would refuse its vertex for a long time. */
static void selective_acknowledgements_stop_nobody(void **state)
{
    (void)state;
    assert_harmless(usual(7),
                    (struct cr_large_attack){FULL, .victims = 5, .burst_rounds = 40, .assured = 1,
                                             .is_apart = true, .is_chained = true});
}

/* The liars request its payloads, so that it has no credit, and neither acknowledge nor reference
 * them. It keeps its share and its turn. */
static void a_fast_author_under_attack_keeps_its_share(void **state)
{
    (void)state;
    struct cr_trial trial = usual(7);
    trial.megabits = 1000;
    trial.clients = 1;
    trial.open = 1024;
    trial.attack = (struct cr_large_attack){.victims = 5,
                                            .burst_rounds = 1,
                                            .request_rounds = 8,
                                            .is_chained = true,
                                            .ignores_one = true};
    const struct cr_trial_result result = cr_trial_run(&trial);
    assert_true(result.txs_per_s > 250);
    assert_in_range(result.pause_ms, 0, SECOND_MS);
}

/* The uplinks are full before the attack begins. */
static void commits_go_on_under_full_load(void **state)
{
    static const struct {
        uint32_t clients, ms;
        struct cr_large_attack attack;
    } found[] = {
        {5, 4000, {FULL, .victims = 3, .burst_rounds = 1, .moving_rounds = 34, .assured = 3}},
        {1,
         4000,
         {FULL / 4, .victims = 3, .burst_rounds = 1, .request_rounds = 1, .assured = 1,
          .is_chained = true}},
        {1, 320, {FULL, .victims = 1, .burst_rounds = 3, .is_apart = true, .is_chained = true}},
    };
    (void)state;
    for (size_t i = 0; i < CR_COUNT_OF(found); i++) {
        struct cr_trial trial = usual(7);
        trial.open = 1024;
        trial.serves = true;
        trial.clients = found[i].clients;
        trial.ms = found[i].ms;
        trial.attack = found[i].attack;
        assert_in_range(cr_trial_run(&trial).pause_ms, 0, SECOND_MS);
    }
}

/* Signing every round would take 16 Mbit/s. */
static void a_member_with_a_narrow_uplink_is_heard(void **state)
{
    (void)state;
    struct cr_trial trial = usual(13);
    trial.delay_ms = 10;
    trial.narrow_megabits = 10;
    trial.clients = 1;
    trial.per_s = 2;
    trial.ms = 6 * SECOND_MS;
    assert_in_range(cr_trial_run(&trial).longest_ms, 0, SECOND_MS);
}

/* Nodes without HAVE count as holders, so nobody waits for them. */
static void a_lone_author_loses_nothing_by_the_limits(void **state)
{
    (void)state;
    struct cr_trial trial = usual(7);
    trial.clients = 1;
    trial.open = 128;
    trial.without_have = 0x7f;
    const uint32_t unlimited = cr_trial_run(&trial).txs_per_s;
    assert_true(unlimited > 300);
    for (trial.without_have = 0; trial.without_have <= 0xe; trial.without_have += 0xe)
        assert_true(cr_trial_run(&trial).txs_per_s >= unlimited * 9 / 10);
}

static void a_flood_of_haves_costs_bounded_work(void **state)
{
    enum { LIAR = 3, PER_MS = 20, FLOOD_MS = 3000 };
    static const struct cr_sim_hooks hooks = {0};
    struct cr_message have = {.type = CR_MESSAGE_HAVE, .refs_count = CR_FETCH_REFS_MAX};
    uint64_t steps[2], commits[2];
    (void)state;
    for (uint32_t i = 0; i < CR_FETCH_REFS_MAX; i++)
        have.refs[i] = (struct cr_ref){1u << i, 4 * i, {{(uint8_t)(1 + i)}}};
    for (uint32_t floods = 0; floods <= 1; floods++) {
        struct cr_sim *sim = cr_testing_begin(4, 1, &cr_testing_wan, &hooks);
        sim->liars = 1u << LIAR;
        cr_testing_start_all(sim);
        for (uint64_t ms = 1; ms <= FLOOD_MS; ms++) {
            for (uint32_t i = 0; i < floods * PER_MS; i++)
                cr_network_send(sim, LIAR, 0, CR_STREAM_FETCH, cr_frame_take(&have));
            cr_cluster_run_until(sim, ms * 1000);
        }
        steps[floods] = sim->trace.lines;
        commits[floods] = sim->nodes[0].commit_index;
        cr_testing_end(sim);
    }
    const uint64_t budget = CR_BUDGET_HAVES_PER_S * (FLOOD_MS + CR_BUDGET_BURST_MS) / 1000;
    assert_in_range(steps[1] - steps[0], budget / 2, budget * 11 / 10);
    assert_true(commits[1] >= commits[0] * 9 / 10);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_burst_for_one_node_stops_nobody),
        cmocka_unit_test(a_stream_for_one_node_does_not_silence_it),
        cmocka_unit_test(changing_victims_soon_exhaust_the_credit),
        cmocka_unit_test(a_chain_of_small_payloads_exhausts_the_credit),
        cmocka_unit_test(a_quorum_does_not_outrun_the_others),
        cmocka_unit_test(small_payloads_do_not_outrun_the_others),
        cmocka_unit_test(selective_acknowledgements_stop_nobody),
        cmocka_unit_test(a_fast_author_under_attack_keeps_its_share),
        cmocka_unit_test(commits_go_on_under_full_load),
        cmocka_unit_test(a_member_with_a_narrow_uplink_is_heard),
        cmocka_unit_test(a_lone_author_loses_nothing_by_the_limits),
        cmocka_unit_test(a_flood_of_haves_costs_bounded_work),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
