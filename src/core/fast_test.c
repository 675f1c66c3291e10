/* SPDX-License-Identifier: Apache-2.0 */
/* One core of four in the row `fast`; the vertices of the others are written by hand. */
#include "base/testing/unit.h"

#include "core/testing.h"

enum { A = 1 << SELF, B = 1 << 1, C = 1 << 2, LIAR = 3, D = 1 << LIAR };

static int begin(void **state)
{
    (void)state;
    core_row = CR_ROW_FAST;
    start_core(0, 0);
    sign_own();
    deliver_round(1, OTHERS, ALL);
    wait_us(200);
    sign_own();
    return 0;
}

static int end(void **state)
{
    (void)state;
    free_core();
    return 0;
}

static void three_votes_commit(void **state)
{
    (void)state;
    deliver_round(2, B, ALL);
    assert_int_equal(commits, 0);
    deliver_round(2, C, ALL);
    assert_int_equal(commits, 1);
    assert_int_equal(core_stats().slots_fast, 4);
}

/* We and B have voted for the liar's first copy. It votes for a second one, and C is late. */
static void expose_liar(void)
{
    deliver_round(2, B, ALL);
    struct cr_header *copy = write_header(1, LIAR, ALL);
    copy->timestamp_ms++;
    deliver(copy);
    deliver_round(2, D, ALL);
    wait_us(1000000);
    assert_int_equal(proposal.round, 2);
}

static void an_exposed_leader_does_not_complete_the_quorum(void **state)
{
    (void)state;
    expose_liar();
    deliver_round(2, C, ALL);
    assert_int_equal(proposal.round, 3);
    assert_int_equal(proposal.parents.words[0], A | B | C);
}

/* C never signs round 2. B has found a vertex of the liar that exposes nothing, while our own
 * choice is the one that the liar itself builds on. */
static void parents_that_keep_the_clause_are_borrowed(void **state)
{
    struct cr_header harmless = *write_header(2, LIAR, ALL);
    struct cr_hash digest;
    (void)state;
    expose_liar();
    deliver_round(3, D, A | B | D);
    do {
        harmless.timestamp_ms++;
        digest = digest_of(&harmless);
    } while (cr_hash_compare(&digest, &digests[2][LIAR]) < 0);
    deliver(&harmless);
    assert_int_equal(proposal.round, 2);
    deliver_round(3, B, A | B | D);
    assert_int_equal(proposal.round, 3);
    assert_true(cr_hash_equal(&proposal.parent_digests[LIAR], &digest));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(three_votes_commit, begin, end),
        cmocka_unit_test_setup_teardown(an_exposed_leader_does_not_complete_the_quorum, begin, end),
        cmocka_unit_test_setup_teardown(parents_that_keep_the_clause_are_borrowed, begin, end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
