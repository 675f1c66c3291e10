/* SPDX-License-Identifier: Apache-2.0 */
#include "base/testing/unit.h"

#include "peer/peer_score.h"

#define SECOND UINT64_C(1000000)

static struct cr_peer_score peers[CR_BLAMES_COUNT];

/* Goal: only faults that a correct peer never makes cut a peer off; all others are counted. */
static void only_own_faults_cut(void **state)
{
    (void)state;
    memset(peers, 0, sizeof peers);
    for (uint32_t reason = 0; reason < CR_BLAMES_COUNT; reason++) {
        const bool cuts =
            reason == CR_BLAME_FRAME || reason == CR_BLAME_SIGNATURE || reason == CR_BLAME_PAYLOAD;
        assert_int_equal(cr_blame(&peers[reason], reason, 1, SECOND) > 0, cuts);
        assert_int_equal(cr_blame_is_cut(&peers[reason], SECOND), cuts);
        assert_int_equal(peers[reason].counts[reason], 1);
        if (reason >= CR_BLAME_FRAME) assert_true(cr_blame_text(reason)[0] != 0);
    }
}

/* Goal: each pause is twice as long as the last one, up to ten minutes, for each peer alone. Faults
 * during a pause do not lengthen it, and after ten minutes without a fault the pauses begin again
 * at one second. */
static void pauses_double(void **state)
{
    (void)state;
    memset(peers, 0, sizeof peers);
    uint64_t now_us = 5 * SECOND;
    for (uint64_t expected = 1; expected < 2000; expected *= 2) {
        const uint64_t pause_us = cr_blame(&peers[3], CR_BLAME_SIGNATURE, 1, now_us);
        assert_true(pause_us == (expected < 600 ? expected : 600) * SECOND);
        assert_int_equal(cr_blame(&peers[3], CR_BLAME_FRAME, 1, now_us + pause_us - 1), 0);
        now_us += pause_us;
        assert_false(cr_blame_is_cut(&peers[3], now_us));
    }
    assert_true(cr_blame(&peers[4], CR_BLAME_FRAME, 1, now_us) == SECOND);
    now_us += 601 * SECOND;
    assert_true(cr_blame(&peers[3], CR_BLAME_FRAME, 1, now_us) == SECOND);
}

/* Goal: the verifications for one peer are limited, and another peer is not affected. */
static void checks_are_shared_out(void **state)
{
    (void)state;
    memset(peers, 0, sizeof peers);
    uint32_t taken = 0;
    while (cr_blame_may_check(&peers[1], SECOND))
        taken++;
    assert_int_equal(taken, CR_BLAME_CHECKS_BURST);
    assert_true(cr_blame_may_check(&peers[2], SECOND));
    taken = 0;
    while (cr_blame_may_check(&peers[1], SECOND + SECOND / 10))
        taken++;
    assert_int_equal(taken, CR_BLAME_CHECKS_PER_S / 10);
}

/* Goal: an author may have some invalid clients' signatures in its vertices; the budget refills
 * with time, and an author that exceeds it is cut off. */
static void failed_signatures_have_a_budget(void **state)
{
    (void)state;
    memset(peers, 0, sizeof peers);
    assert_int_equal(cr_blame(&peers[1], CR_BLAME_CLIENT, CR_BLAME_CLIENTS_BURST, SECOND), 0);
    assert_false(cr_blame_is_cut(&peers[1], SECOND));
    assert_int_equal(cr_blame(&peers[1], CR_BLAME_CLIENT, 2, 3 * SECOND),
                     0); /* two seconds later */
    assert_true(cr_blame(&peers[1], CR_BLAME_CLIENT, 1, 3 * SECOND) == SECOND);
    assert_true(cr_blame_is_cut(&peers[1], 3 * SECOND));
    assert_int_equal(cr_blame(&peers[2], CR_BLAME_CLIENT, 1, SECOND), 0);
    assert_true(cr_blame(&peers[3], CR_BLAME_CLIENT, UINT32_MAX, SECOND) == SECOND);
    assert_int_equal(peers[1].counts[CR_BLAME_CLIENT], CR_BLAME_CLIENTS_BURST + 3);
}

/* Goal: a peer that continues after thousands of refused requests is cut off; a short excess is
 * allowed. */
static void refusals_have_a_budget(void **state)
{
    (void)state;
    memset(peers, 0, sizeof peers);
    for (uint32_t i = 0; i < CR_BLAME_REQUESTS_BURST; i++)
        assert_int_equal(cr_blame(&peers[1], CR_BLAME_REQUESTS, 1, SECOND), 0);
    assert_int_equal(cr_blame(&peers[2], CR_BLAME_REQUESTS, 1, SECOND), 0);
    assert_true(cr_blame(&peers[1], CR_BLAME_REQUESTS, 1, SECOND) == SECOND);
    assert_true(cr_blame_is_cut(&peers[1], SECOND));
    assert_false(cr_blame_is_cut(&peers[2], SECOND));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_own_faults_cut),    cmocka_unit_test(pauses_double),
        cmocka_unit_test(checks_are_shared_out),  cmocka_unit_test(failed_signatures_have_a_budget),
        cmocka_unit_test(refusals_have_a_budget),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
