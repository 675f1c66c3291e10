/* SPDX-License-Identifier: Apache-2.0 */
#include "base/testing/unit.h"

#include "peer/peers.h"

#define MS     UINT64_C(1000)
#define SECOND UINT64_C(1000000)

static struct cr_prng prng = {5};

/* The longest of many pauses before `peer` is dialled again, when each attempt fails. */
static uint64_t longest_pause_us(struct cr_peer_record *peer, bool silent)
{
    uint64_t now_us = SECOND, longest_us = 0;
    for (uint32_t i = 0; i < 1000; i++) {
        cr_peer_plan_dial(peer, silent, &prng, now_us);
        assert_true(peer->dial_us >= now_us + 50 * MS);
        longest_us = cr_max(longest_us, peer->dial_us - now_us);
        now_us = peer->dial_us;
    }
    return longest_us;
}

/* A peer that refuses us is dialled every two seconds at least; one that is down, all the time. */
static void pauses_have_a_bound(void **state)
{
    (void)state;
    struct cr_peer_record refuses = {0}, down = {0};
    assert_int_equal(longest_pause_us(&refuses, false), 2 * SECOND);
    assert_int_equal(longest_pause_us(&down, true), 100 * MS);
}

/* After a connection has lasted five seconds, the backoff starts over. */
static void a_stable_connection_ends_the_back_off(void **state)
{
    (void)state;
    const uint64_t now_us = 100 * SECOND;
    uint64_t longest_us = 0;
    for (uint32_t i = 0; i < 1000; i++) {
        struct cr_peer_record peer = {.up_us = now_us - 5 * SECOND, .dial_pause_us = 2 * SECOND};
        cr_peer_plan_dial(&peer, false, &prng, now_us);
        longest_us = cr_max(longest_us, peer.dial_us - now_us);
    }
    assert_in_range(longest_us, 140 * MS, 150 * MS);
}

/* A peer that is cut off is not dialled before that ends. */
static void no_dialling_while_cut_off(void **state)
{
    (void)state;
    struct cr_peer_record peer = {0};
    assert_int_equal(cr_blame(&peer.score, CR_BLAME_FRAME, 1, 7 * SECOND), SECOND);
    cr_peer_plan_dial(&peer, false, &prng, 7 * SECOND);
    assert_int_equal(peer.dial_us, 8 * SECOND);
}

/* ---- the table: six peers of a committee of seven, connected after a second ---- */

static struct cr_peers peers;

static void connect_all(void)
{
    static const uint64_t stake[7] = {1, 1, 1, 1, 1, 1, 1};
    peers = (struct cr_peers){0};
    cr_peers_begin_epoch(&peers, stake, 7, 2);
    for (uint32_t peer = 1; peer < 7; peer++)
        cr_peers_connected(&peers, peer, SECOND);
}

static void silence_is_suspicious_unless_it_is_our_own(void **state)
{
    (void)state;
    connect_all();
    const uint64_t due_us = cr_peers_deadline_us(&peers) + SECOND;
    cr_peers_asked(&peers, 1, CR_REQUEST_RANGE, 7, SECOND);
    cr_peers_own_delay(&peers, SECOND);
    cr_peers_run(&peers, due_us - 1);
    assert_int_equal(peers.items[1].state, CR_PEER_ALIVE);
    assert_int_equal(peers.ends_total[CR_REQUEST_RANGE][CR_REQUEST_TIMED_OUT], 0);
    cr_peers_run(&peers, due_us);
    assert_int_equal(peers.items[1].state, CR_PEER_SUSPECTED);
    assert_int_equal(peers.items[0].state, CR_PEER_UNKNOWN);
    cr_peers_heard(&peers, 1, due_us + 1);
    assert_int_equal(peers.items[1].state, CR_PEER_ALIVE);
    assert_int_equal(peers.items[1].suspicions_total, 1);
}

/* Peers 1 to 3 are lost together, and 3 is also cut off. Peer 4 is lost much later. */
static void the_first_peer_that_is_back_ends_the_pause_of_the_others(void **state)
{
    (void)state;
    connect_all();
    cr_peers_heard(&peers, 4, 7 * SECOND);
    for (uint32_t peer = 1; peer <= 4; peer++) {
        cr_peers_disconnected(&peers, peer, 9 * SECOND);
        peers.items[peer].dial_us = 62 * SECOND;
    }
    peers.items[3].score.cut_until_us = 61 * SECOND;
    cr_peers_run(&peers, 9 * SECOND);
    cr_peers_connected(&peers, 1, 60 * SECOND);
    assert_int_equal(peers.items[2].dial_us, 60 * SECOND);
    assert_int_equal(peers.items[3].dial_us, 61 * SECOND);
    assert_int_equal(peers.items[4].dial_us, 62 * SECOND);
}

static void end_requests(uint32_t peer, uint32_t count, enum cr_request_end end, uint64_t now_us)
{
    for (uint32_t tag = 0; tag < count; tag++) {
        cr_peers_asked(&peers, peer, CR_REQUEST_RANGE, tag, SECOND);
        cr_peers_ended(&peers, peer, CR_REQUEST_RANGE, tag, end, now_us);
    }
}

static void at_most_f_stake_has_an_open_breaker(void **state)
{
    (void)state;
    connect_all();
    end_requests(6, 100, CR_REQUEST_REFUSED, SECOND);
    for (uint32_t failing = 1; failing < 6; failing++) {
        end_requests(failing, 5, CR_REQUEST_TIMED_OUT, SECOND + failing);
        for (uint32_t peer = 1; peer < 7; peer++) {
            assert_true(cr_peers_may_request(&peers, peer, CR_REQUEST_FETCH));
            assert_int_equal(cr_peers_may_request(&peers, peer, CR_REQUEST_RANGE),
                             peer != failing && peer != failing - 1);
        }
    }
}

static void a_half_open_breaker_has_one_probe_at_a_time(void **state)
{
    const struct cr_breaker *breaker = &peers.items[1].requests[CR_REQUEST_RANGE].breaker;
    (void)state;
    connect_all();
    end_requests(1, 5, CR_REQUEST_LOST, SECOND);
    cr_peers_run(&peers, 2 * SECOND);
    assert_true(cr_peers_may_request(&peers, 1, CR_REQUEST_RANGE));
    cr_peers_asked(&peers, 1, CR_REQUEST_RANGE, 7, 2 * SECOND);
    cr_peers_ended(&peers, 1, CR_REQUEST_RANGE, 8, CR_REQUEST_ANSWERED, 2 * SECOND);
    assert_false(cr_peers_may_request(&peers, 1, CR_REQUEST_RANGE));
    cr_peers_run(&peers, cr_peers_deadline_us(&peers));
    assert_int_equal(breaker->state, CR_BREAKER_OPEN);
    cr_peers_connected(&peers, 1, 3 * SECOND);
    assert_int_equal(breaker->state, CR_BREAKER_HALF_OPEN);
}

static void answers_just_in_time_raise_only_the_timeout_of_their_sender(void **state)
{
    (void)state;
    connect_all();
    end_requests(2, 1, CR_REQUEST_ANSWERED, SECOND + 10 * MS);
    for (uint32_t i = 0; i < 100; i++) {
        const uint64_t due_us = SECOND + cr_peers_timeout_us(&peers, 1, CR_REQUEST_RANGE);
        end_requests(1, 1, CR_REQUEST_ANSWERED, due_us - 1);
    }
    assert_int_equal(cr_peers_timeout_us(&peers, 1, CR_REQUEST_RANGE), 4 * SECOND);
    assert_int_equal(cr_peers_median_timeout_us(&peers, CR_REQUEST_RANGE), 200 * MS);
}

static void a_large_committee_is_watched_closely_only_by_neighbours(void **state)
{
    (void)state;
    peers = (struct cr_peers){.count = 8};
    assert_int_equal(cr_peers_measured(&peers, 0, 4, 0), 30 * 1000);
    peers.count = 32;
    for (uint32_t peer = 1; peer < 32; peer++) {
        const uint32_t ms = cr_peers_measured(&peers, 0, peer, 0) / 1000;
        assert_int_equal(ms, peer == 1 || peer == 31 ? 30 : 471);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(silence_is_suspicious_unless_it_is_our_own),
        cmocka_unit_test(the_first_peer_that_is_back_ends_the_pause_of_the_others),
        cmocka_unit_test(at_most_f_stake_has_an_open_breaker),
        cmocka_unit_test(a_half_open_breaker_has_one_probe_at_a_time),
        cmocka_unit_test(answers_just_in_time_raise_only_the_timeout_of_their_sender),
        cmocka_unit_test(pauses_have_a_bound),
        cmocka_unit_test(a_stable_connection_ends_the_back_off),
        cmocka_unit_test(no_dialling_while_cut_off),
        cmocka_unit_test(a_large_committee_is_watched_closely_only_by_neighbours),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
