/* SPDX-License-Identifier: Apache-2.0 */
/* On which large payloads a core builds, and what it tells and serves (docs/spec/payloads.md). */
#include "base/testing/unit.h"

#include "core/testing.h"

enum { KIB = 1024, FULL = 256 * KIB, HEAVY = 3, TIMEOUT_US = 20000, STATUS_US = 200000 };
enum { LIGHT = 1 << SELF | 1 << 1 | 1 << 2 };

static uint32_t haves, named; /* for peer 1: the messages, and their references */

static void count_haves(const struct cr_effect *effect)
{
    if (effect->kind != CR_EFFECT_FETCH || !effect->is_have || effect->peer != 1) return;
    haves++;
    named += effect->refs_count;
}

static void connect_peer(uint32_t peer, bool sends_have)
{
    step(&(struct cr_event){
        .kind = CR_EVENT_PEER, .peer = peer, .up = true, .sends_have = sends_have});
}

static int begin(void **state)
{
    struct cr_core_config config = usual_config();
    (void)state;
    config.payload_bytes_max = FULL;
    config.round_timeout_us = TIMEOUT_US;
    haves = named = 0;
    on_effect = count_haves;
    start_configured(&config, (struct cr_event){0}, 0);
    sign_own();
    for (uint32_t peer = 1; peer < NODES; peer++)
        connect_peer(peer, true);
    return 0;
}

static int end(void **state)
{
    (void)state;
    free_core();
    return 0;
}

static const struct cr_header *write_heavy(uint32_t round, uint32_t bytes)
{
    struct cr_header *header = write_header(round, HEAVY, ALL);
    header->payload_count = 1;
    header->payload_bytes = bytes;
    digests[round][HEAVY] = digest_of(header);
    return header;
}

/* The author loses its credit. */
static void deliver_by_detour(const struct cr_header *header)
{
    step(&(struct cr_event){
        .kind = CR_EVENT_VERTEX, .peer = 2, .vertex = {header, digest_of(header), ++bodies}});
}

static void send_ref(enum cr_event_kind kind, uint32_t peer, uint32_t round)
{
    const struct cr_ref ref = {round, HEAVY, digests[round][HEAVY]};
    step(&(struct cr_event){.kind = kind, .peer = peer, .refs = &ref, .refs_count = 1});
}

/* Validators 1 and 2 complete a round without the heavy author, and this node signs the next one.
 * Returns whether it references that author. */
static bool builds_after(uint32_t round)
{
    deliver_round(round, 1 << 1 | 1 << 2, LIGHT);
    wait_us(TIMEOUT_US);
    assert_int_equal(proposal.round, round + 1);
    sign_own();
    return cr_authors_has(&proposal.parents, HEAVY) || proposal.old_count > 0;
}

static void one_full_payload_is_taken_on_credit(void **state)
{
    (void)state;
    deliver(write_heavy(1, FULL));
    assert_true(builds_after(1));
    deliver(write_heavy(2, FULL));
    assert_false(builds_after(2));
}

static void without_credit_the_others_must_hold_the_payload(void **state)
{
    (void)state;
    deliver_by_detour(write_heavy(1, 40 * KIB));
    assert_false(builds_after(1));
    send_ref(CR_EVENT_HAVE, 1, 1);
    send_ref(CR_EVENT_HAVE, 2, 1);
    assert_true(builds_after(2));
}

static void small_detours_of_one_round_add_up(void **state)
{
    (void)state;
    deliver_by_detour(write_heavy(1, 20 * KIB));
    assert_true(builds_after(1));
    send_ref(CR_EVENT_FETCH, 1, 1);
    send_ref(CR_EVENT_FETCH, 2, 1);
    deliver(write_heavy(2, 40 * KIB));
    assert_false(builds_after(2));
}

/* The others complete the round at once. Returns how long this node then takes to sign the next. */
static uint32_t signs_after_ms(uint32_t round)
{
    uint32_t ms = 0;
    deliver_round(round, 1 << 1 | 1 << 2, LIGHT);
    for (; proposal.round == round; ms++)
        wait_us(1000);
    sign_own();
    return ms;
}

static void rounds_slow_down_while_a_payload_drifts_toward_the_horizon(void **state)
{
    (void)state;
    deliver_by_detour(write_heavy(1, FULL));
    for (uint32_t round = 1; round <= 7; round++)
        assert_false(builds_after(round));
    assert_true(signs_after_ms(8) < 20);
    assert_int_equal(signs_after_ms(9), 20);
    send_ref(CR_EVENT_HAVE, 1, 1);
    send_ref(CR_EVENT_HAVE, 2, 1);
    assert_true(builds_after(10));
    assert_true(signs_after_ms(11) < 20);
}

static void a_have_may_come_before_its_vertex(void **state)
{
    (void)state;
    const struct cr_header *header = write_heavy(1, FULL);
    send_ref(CR_EVENT_HAVE, 1, 1);
    send_ref(CR_EVENT_HAVE, 2, 1);
    deliver_by_detour(header);
    assert_true(builds_after(1));
}

static void a_have_for_another_copy_does_not_count(void **state)
{
    (void)state;
    (void)write_heavy(1, FULL - 1);
    send_ref(CR_EVENT_HAVE, 1, 1);
    send_ref(CR_EVENT_HAVE, 2, 1);
    deliver_by_detour(write_heavy(1, FULL));
    assert_false(builds_after(1));
}

static void a_peer_that_builds_on_a_payload_holds_it(void **state)
{
    (void)state;
    deliver_by_detour(write_heavy(1, FULL));
    assert_false(builds_after(1));
    deliver(write_header(2, 1, ALL));
    deliver(write_header(2, 2, LIGHT));
    wait_us(TIMEOUT_US);
    assert_int_equal(proposal.round, 3);
}

static void an_older_peer_gets_no_have_and_is_not_waited_for(void **state)
{
    (void)state;
    connect_peer(1, false);
    connect_peer(2, false);
    deliver_by_detour(write_heavy(1, FULL));
    assert_true(builds_after(1));
    assert_int_equal(haves, 0);
}

static void an_empty_vertex_weighs_as_much_as_its_history(void **state)
{
    (void)state;
    deliver_by_detour(write_heavy(1, FULL));
    assert_false(builds_after(1));
    deliver(write_header(2, HEAVY, ALL));
    assert_false(builds_after(2));
}

/* Validator 2 has crashed, and no HAVE of validator 1 arrives. */
static void a_payload_that_the_quorum_needs_is_taken_at_last(void **state)
{
    (void)state;
    deliver_by_detour(write_heavy(1, FULL));
    deliver_round(1, 1 << 1, ALL);
    wait_us(TIMEOUT_US / 2);
    assert_int_equal(proposal.round, 1);
    wait_us(TIMEOUT_US / 2);
    assert_int_equal(proposal.round, 2);
}

/* Signs 16 rounds, in each of which the author shows a full vertex. Returns how many of ours build
 * on one. */
static uint32_t count_built(bool has_quorum)
{
    uint32_t built = 0;
    for (uint32_t round = 1; round <= 16; round++) {
        deliver_by_detour(write_heavy(round, FULL));
        if (has_quorum) send_ref(CR_EVENT_HAVE, 1, round);
        built += builds_after(round);
    }
    return built;
}

static void a_quorum_that_outruns_a_member_gets_only_the_authors_turn(void **state)
{
    (void)state;
    assert_int_equal(count_built(true), 1);
}

static void a_turn_needs_a_quorum_of_holders(void **state)
{
    (void)state;
    assert_int_equal(count_built(false), 0);
}

static void two_full_payloads_are_the_most_although_all_hold_more(void **state)
{
    (void)state;
    for (uint32_t round = 1; round <= 3; round++) {
        deliver_by_detour(write_heavy(round, FULL));
        assert_false(builds_after(round));
    }
    deliver_by_detour(write_heavy(4, FULL));
    for (uint32_t round = 1; round <= 4; round++) {
        send_ref(CR_EVENT_HAVE, 1, round);
        send_ref(CR_EVENT_HAVE, 2, round);
    }
    assert_true(builds_after(4));
    assert_int_equal(proposal.old[0].round, 2);
}

static uint32_t payload_max;

static void note_payload_max(const struct cr_effect *effect)
{
    if (effect->kind == CR_EFFECT_PROPOSE) payload_max = effect->header->payload_bytes;
}

static void own_payloads_wait_until_the_others_build_on_them(void **state)
{
    (void)state;
    on_effect = note_payload_max;
    for (uint32_t round = 1; round <= 4; round++) {
        deliver_round(round, OTHERS, round <= 2 ? ALL : OTHERS);
        wait_us(TIMEOUT_US);
        assert_int_equal(proposal.round, round + 1);
        assert_int_equal(payload_max, round <= 2 ? FULL : 0);
        proposal.payload_bytes = payload_max;
        proposal.payload_count = payload_max > 0;
        sign_own();
    }
}

static void a_large_payload_is_served_only_by_who_has_built_on_it(void **state)
{
    (void)state;
    deliver(write_heavy(1, FULL));
    send_ref(CR_EVENT_FETCH, 1, 1);
    assert_int_equal(count_effects(CR_EFFECT_SEND), 0);
    assert_true(builds_after(1));
    send_ref(CR_EVENT_FETCH, 1, 1);
    assert_int_equal(count_effects(CR_EFFECT_SEND), 1);
}

/* Peer 1 has signed later rounds without the chain, so it seems to miss all of it. */
static void an_answer_leaves_out_ancestors_that_the_peer_holds(void **state)
{
    (void)state;
    deliver(write_heavy(1, 40 * KIB));
    assert_true(builds_after(1));
    deliver(write_heavy(2, 40 * KIB));
    assert_true(builds_after(2));
    send_ref(CR_EVENT_HAVE, 1, 1);
    send_ref(CR_EVENT_FETCH, 1, 2);
    assert_int_equal(count_effects(CR_EFFECT_SEND), 1);
    send_ref(CR_EVENT_FETCH, 2, 2);
    assert_int_equal(count_effects(CR_EFFECT_SEND), 2);
}

static void an_author_whose_payload_was_served_loses_its_credit(void **state)
{
    (void)state;
    deliver(write_heavy(1, 40 * KIB));
    assert_true(builds_after(1));
    send_ref(CR_EVENT_FETCH, 1, 1);
    deliver(write_heavy(2, 40 * KIB));
    assert_false(builds_after(2));
}

static void a_peer_without_stake_cannot_take_the_credit_away(void **state)
{
    (void)state;
    deliver(write_heavy(1, 40 * KIB));
    assert_true(builds_after(1));
    cr_authors_remove(&committee.members, 1);
    send_ref(CR_EVENT_FETCH, 1, 1);
    cr_authors_add(&committee.members, 1);
    deliver(write_heavy(2, 40 * KIB));
    assert_true(builds_after(2));
}

static void a_relay_waits_for_the_peer_to_confirm_it(void **state)
{
    (void)state;
    deliver(write_heavy(1, 50 * KIB));
    assert_true(builds_after(1));
    send_ref(CR_EVENT_FETCH, 1, 1);
    for (uint32_t round = 2; round <= 4; round++) {
        if (round == 4) send_ref(CR_EVENT_HAVE, 1, 2);
        if (round == 4) send_ref(CR_EVENT_HAVE, 1, 3);
        deliver(write_heavy(round, 50 * KIB));
        assert_int_equal(count_effects(CR_EFFECT_SEND), round != 3);
        (void)builds_after(round);
    }
}

static void few_transactions_need_no_have(void **state)
{
    (void)state;
    deliver(write_heavy(1, 8 * KIB));
    assert_true(builds_after(1));
    wait_us(STATUS_US);
    wait_us(TIMEOUT_US);
    assert_int_equal(haves, 0);
}

static void payloads_share_a_have_which_is_repeated(void **state)
{
    (void)state;
    deliver_round(1, 1 << 1 | 1 << 2, ALL);
    wait_us(TIMEOUT_US);
    sign_own();
    deliver_by_detour(write_heavy(1, FULL));
    deliver_by_detour(write_heavy(2, FULL));
    assert_int_equal(haves, 0);
    wait_us(cr_core_deadline_us(core) - now_us);
    assert_true(haves == 1 && named == 2);
    wait_us(UINT64_C(5) * STATUS_US);
    wait_us(cr_core_deadline_us(core) - now_us);
    assert_true(haves == 2 && named == 4);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(one_full_payload_is_taken_on_credit),
        TEST(without_credit_the_others_must_hold_the_payload),
        TEST(small_detours_of_one_round_add_up),
        TEST(rounds_slow_down_while_a_payload_drifts_toward_the_horizon),
        TEST(a_have_may_come_before_its_vertex),
        TEST(a_have_for_another_copy_does_not_count),
        TEST(a_peer_that_builds_on_a_payload_holds_it),
        TEST(an_older_peer_gets_no_have_and_is_not_waited_for),
        TEST(an_empty_vertex_weighs_as_much_as_its_history),
        TEST(a_payload_that_the_quorum_needs_is_taken_at_last),
        TEST(a_quorum_that_outruns_a_member_gets_only_the_authors_turn),
        TEST(a_turn_needs_a_quorum_of_holders),
        TEST(two_full_payloads_are_the_most_although_all_hold_more),
        TEST(own_payloads_wait_until_the_others_build_on_them),
        TEST(a_large_payload_is_served_only_by_who_has_built_on_it),
        TEST(an_answer_leaves_out_ancestors_that_the_peer_holds),
        TEST(an_author_whose_payload_was_served_loses_its_credit),
        TEST(a_peer_without_stake_cannot_take_the_credit_away),
        TEST(a_relay_waits_for_the_peer_to_confirm_it),
        TEST(few_transactions_need_no_have),
        TEST(payloads_share_a_have_which_is_repeated),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
