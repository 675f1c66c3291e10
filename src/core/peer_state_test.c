/* SPDX-License-Identifier: Apache-2.0 */
/* What a core does with PEER_STATE (docs/spec/peers.md), and how it judges clocks. */
#include "base/testing/unit.h"

#include "core/testing.h"

static const struct cr_peer_health suspected = {.suspected = true};
static uint32_t asked[64], owed[64], asked_count; /* FETCH and SYNC, in order */

static void watch(const struct cr_effect *effect)
{
    if (effect->kind != CR_EFFECT_FETCH && effect->kind != CR_EFFECT_SYNC) return;
    owed[asked_count] = effect->refs_owed;
    asked[asked_count++] = effect->peer;
}

static void start(void)
{
    on_effect = watch;
    asked_count = 0;
    start_core(0, 0);
}

static void tell(uint32_t peer, struct cr_peer_health health)
{
    step(&(struct cr_event){.kind = CR_EVENT_PEER_STATE, .peer = peer, .health = health});
}

/* All but validator 3 sign the proposed round, and the round delay passes. */
static void sign_round_without_3(void)
{
    const uint32_t round = proposal.round;
    sign_own();
    deliver_round(round, 1 << 1 | 1 << 2, ALL);
    wait_us(200);
}

static void a_suspected_leader_is_not_waited_for_until_it_signs(void **state)
{
    (void)state;
    start();
    sign_round_without_3();
    assert_int_equal(proposal.round, 1);
    tell(3, suspected);
    assert_int_equal(proposal.round, 2);
    deliver_round(1, 1 << 3, ALL);
    sign_round_without_3();
    assert_int_equal(proposal.round, 2);
    free_core();
}

static void suspicions_of_more_than_f_are_ignored(void **state)
{
    (void)state;
    start();
    tell(2, suspected);
    tell(3, suspected);
    sign_round_without_3();
    assert_int_equal(proposal.round, 1);
    tell(2, (struct cr_peer_health){0});
    assert_int_equal(proposal.round, 2);
    free_core();
}

/* Peer 1 references a vertex of 3 that is missing here. Only peer 1 owes it. */
static void failing_peers_are_asked_last_for_a_vertex(void **state)
{
    const struct cr_peer_health healths[] = {
        {.fails_ranges = true}, suspected, {.fails_fetches = true}};
    (void)state;
    for (uint32_t i = 0; i < CR_COUNT_OF(healths); i++) {
        start();
        tell(1, healths[i]);
        sign_round_without_3();
        digests[1][3] = (struct cr_hash){{7}};
        deliver_round(2, 1 << 1, ALL);
        for (uint32_t k = 0; k < 3; k++) {
            wait_us(2000);
            assert_int_equal(asked_count, k + 1);
            assert_int_equal(owed[k], asked[k] == 1);
        }
        assert_int_equal(asked[i == 0 ? 0 : 2], 1);
        assert_int_equal(asked[i == 0 ? 2 : 1], 3); /* an author may be withholding it */
        free_core();
    }
}

/* One range is requested. Peer 1 is the first choice. */
static void fall_behind(void)
{
    for (uint32_t peer = 1; peer < NODES; peer++)
        send_status(peer, 10);
    assert_int_equal(asked_count, 1);
}

static void a_range_leaves_a_suspected_peer_at_once(void **state)
{
    (void)state;
    start();
    tell(2, (struct cr_peer_health){.fails_ranges = true});
    fall_behind();
    tell(1, suspected);
    assert_true(asked_count == 2 && asked[0] == 1 && asked[1] == 3);
    free_core();
}

static void a_range_has_the_timeout_of_its_peer_even_if_all_fail(void **state)
{
    (void)state;
    start();
    for (uint32_t peer = 1; peer < NODES; peer++)
        tell(peer, (struct cr_peer_health){.fails_ranges = true, .range_timeout_us = 900000});
    fall_behind();
    wait_us(890000);
    assert_int_equal(asked_count, 1);
    wait_us(10000);
    assert_int_equal(asked_count, 2);
    free_core();
}

/* Under load, vertices come two seconds after ours, on which they build. */
static void a_late_vertex_is_no_wrong_clock(void **state)
{
    static const int32_t ahead_ms[NODES] = {0, 0, -5000, 5000},
                         proven_ms[NODES] = {0, 0, -5000, 3000};
    (void)state;
    start();
    step(&(struct cr_event){.kind = CR_EVENT_WAITING, .waiting = 1});
    sign_own();
    deliver_round(1, OTHERS, ALL);
    wait_us(2000000);
    for (uint32_t peer = 1; peer < NODES; peer++) {
        struct cr_header *header = write_header(2, peer, ALL);
        header->timestamp_ms += (uint64_t)ahead_ms[peer];
        deliver(header);
        assert_int_equal(core_stats().ahead_ms[peer], proven_ms[peer]);
    }
    free_core();
}

/* Rounds at full speed would let a flapping member fill the disks of an idle network. */
static void a_suspicion_wakes_an_idle_network_only_as_far_as_needed(void **state)
{
    struct cr_core_config config = usual_config();
    (void)state;
    config.idle_delay_us = 400000;
    config.silence.limit_ms = 4000;
    cr_authors_add(&config.silence.watched, 3);
    start_configured(&config, (struct cr_event){0}, 0);
    tell(3, suspected);
    sign_round_without_3();
    wait_us(30000);
    assert_int_equal(proposal.round, 1);
    wait_us(2000);
    assert_int_equal(proposal.round, 2);
    free_core();
}

/* Goal: the host learns the commit since which a watched member is silent. Method: validator 0
 * signs nothing, while the rounds of the others are 100 ms apart. */
static void a_silent_member_raises_the_alarm(void **state)
{
    (void)state;
    struct cr_core_config config = usual_config();
    config.silence.limit_ms = 4000;
    cr_authors_add(&config.silence.watched, SELF);
    start_configured(&config, (struct cr_event){0}, 0);
    for (uint32_t round = 1; cr_core_alarm_index(core) == 0; round++) {
        assert_true(round < 200);
        wait_us(100000);
        for (uint32_t author = 1; author < NODES; author++) {
            struct cr_header *header = write_header(round, author, round == 1 ? ALL : OTHERS);
            header->timestamp_ms += now_us / 1000;
            deliver(header);
        }
    }
    assert_true(commits > 1);
    assert_int_equal(cr_core_alarm_index(core), commits);
    free_core();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_suspicion_wakes_an_idle_network_only_as_far_as_needed),
        cmocka_unit_test(a_suspected_leader_is_not_waited_for_until_it_signs),
        cmocka_unit_test(suspicions_of_more_than_f_are_ignored),
        cmocka_unit_test(failing_peers_are_asked_last_for_a_vertex),
        cmocka_unit_test(a_range_leaves_a_suspected_peer_at_once),
        cmocka_unit_test(a_range_has_the_timeout_of_its_peer_even_if_all_fail),
        cmocka_unit_test(a_late_vertex_is_no_wrong_clock),
        cmocka_unit_test(a_silent_member_raises_the_alarm),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
