/* SPDX-License-Identifier: Apache-2.0 */
#include "base/unit.h"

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

/* A peer that refuses us is dialled every two seconds at least; one that is down, every second. */
static void pauses_have_a_bound(void **state)
{
    (void)state;
    struct cr_peer_record refuses = {0}, down = {0};
    assert_int_equal(longest_pause_us(&refuses, false), 2 * SECOND);
    assert_int_equal(longest_pause_us(&down, true), SECOND);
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

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(pauses_have_a_bound),
        cmocka_unit_test(a_stable_connection_ends_the_back_off),
        cmocka_unit_test(no_dialling_while_cut_off),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
